//! Administrators: they change users and clients at any node, and write every answer into the
//! history.

use std::future::Future;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context, ensure};
use data_encoding::BASE32_NOPAD;
use tokio::time::{sleep, timeout};
use watchword_admin::{Admin, AdminError};
use watchword_api::{
    self as api, BlockSpec, BypassSpec, ClientEdit, ClientProtocol, ClientSpec, ClientView,
    DeviceKind, DeviceSpec, DryRun, ImportRow, LdapClientChange, PhoneSpec, PolicyChange,
    RadiusChange, RowOutcome, SettingsEdit, UnblockReason, UserEdit, UserSpec,
};
use watchword_cluster::ProposeError;
use watchword_core::user::device::Contact;

use crate::cluster_setup::cheap_hash;
use crate::environment::distance::patience;
use crate::environment::host::Host;
use crate::history::{ChangeRequest, Class, End, Field, Person, SharedHistory};
use crate::peer::directory::{self, CORP};
use crate::peer::phone::Phone;
use crate::peer::provider::{APP_URL, providers};
use crate::scenario::{CLOCK_ERROR_SECONDS_MAX, Scenario, challenge_seconds};
use crate::workload::nas::{LoginStyle, RunFlags, secret};
use crate::workload::{role_changes, source_runs};

/// How many administrators there are.
pub(crate) const OPERATORS: usize = 3;
/// A client of which each administrator changes another field, and its address.
const SHARED: &str = "shared";
const NOWHERE: &str = "192.0.2.1";
/// How long the client waits whose users approve logins.
const GIVES_UP_MS: u64 = 3_000;
/// How long binds share an answer. It is short, so that a run has several bursts of one user.
const BURST_MS: u64 = 1_000;
/// How long an administrator waits for an answer.
const TIMEOUT: Duration = Duration::from_secs(1);
/// The number of users of each class.
const USERS: [(Class, usize); 11] = [
    (Class::Plain, 6),
    (Class::Raced, 2),
    (Class::Victim, 4),
    (Class::Managed, 4 * OPERATORS),
    (Class::Bypassed, OPERATORS),
    (Class::Clocked, 3),
    (Class::Asked, 4),
    (Class::Bursting, 2),
    (Class::Texted, 4),
    (Class::Called, 4),
    (Class::Known, 8),
];

/// Adds the settings, clients and users.
pub(crate) async fn populate(
    scenario: &Scenario,
    at: &Host,
    nas: &[String],
    (history, fingerprint): (&SharedHistory, String),
) -> anyhow::Result<()> {
    let edit = SettingsEdit {
        changes: [
            ("lockout.passcode_failures".to_owned(), Some(scenario.failures_max.to_string())),
            ("lockout.password_failures".to_owned(), Some(scenario.failures_max.to_string())),
            ("hotp.look_ahead".to_owned(), Some("100".to_owned())),
            // With that look-ahead, a few wrong passcodes would use up the default.
            ("lockout.guess_budget".to_owned(), Some("1000000".to_owned())),
            ("clock.error_seconds_max".to_owned(), Some(CLOCK_ERROR_SECONDS_MAX.to_string())),
            // Both times are short. A clock may be wrong by more.
            ("lockout.minutes".to_owned(), Some("1".to_owned())),
            ("lockout.reset_minutes".to_owned(), Some("1".to_owned())),
            ("challenge.seconds".to_owned(), Some(challenge_seconds().to_string())),
            ("text.message".to_owned(), Some("{passcode}".to_owned())),
            ("app.url".to_owned(), Some(APP_URL.to_owned())),
        ]
        .into(),
        ..SettingsEdit::default()
    };
    let clients: Vec<_> = LoginStyle::ALL
        .into_iter()
        .enumerate()
        .zip(nas)
        .map(|((number, login_style), address)| {
            let (name, addresses) = (format!("nas{number}"), vec![address.clone()]);
            let mut client = ClientSpec::radius(name, addresses, secret(number, true));
            let first_factor = match login_style {
                LoginStyle::Directory => CORP,
                _ if login_style.has_password() => "local",
                _ => "none",
            };
            client.policy.first_factor = Some(first_factor.into());
            client.policy.require_user_match = Some(login_style != LoginStyle::Directory);
            // Some users approve when it has given up.
            if login_style == LoginStyle::PasscodeOnly {
                client.policy.timeout_ms = Some(GIVES_UP_MS);
            }
            client
        })
        .chain([shared_client()])
        .chain([application(nas)?])
        .collect();
    let directory = directory::directory(fingerprint.clone());
    let rows = invent_users(&USERS, history, scenario.seed)?;
    let asked = |person: &Person| matches!(person.class, Class::Asked | Class::Bursting);
    let of_class = |class| -> Vec<_> {
        let history = history.borrow();
        let people = history.people.iter().filter(|one| one.class == class);
        people.map(|one| (one.name.clone(), one.number())).collect()
    };
    let names = [Class::Asked, Class::Bursting].map(of_class).concat();
    let phones = [(Class::Texted, Contact::Text), (Class::Called, Contact::Call)];
    let phones = phones.map(|(class, contact)| (of_class(class), contact));
    let populated = at.run(async move |node| {
        node.admin.call(api::EditSettings { query: DryRun::default(), body: edit }).await?;
        node.admin.call(api::AddDirectory { body: directory }).await?;
        for client in clients {
            node.admin.call(api::AddApplication { body: client }).await?;
        }
        role_changes::appoint(&node.admin).await?;
        source_runs::add_source(&node.cluster).await?;
        let outcomes =
            node.admin.call(api::ImportUsers { query: Default::default(), body: rows }).await?;
        ensure!(outcomes.iter().all(|outcome| *outcome == RowOutcome::Added), "{outcomes:?}");
        for provider in providers(fingerprint) {
            node.admin.call(api::PutProvider { body: provider }).await?;
        }
        for (users, contact) in phones {
            for (name, number) in users {
                let (number, extension) = (format!("+{number}"), String::new());
                let phone = PhoneSpec { number, extension, contact, label: String::new() };
                node.admin.call(api::AddPhone { user: name.clone(), body: phone }).await?;
            }
        }
        let mut apps = Vec::new();
        for (name, _) in names {
            let phone = Phone::enrol(&node, &name).await?;
            phone.subscribe(&node, &phone.subscription(&name)).await?;
            apps.push(Rc::new(phone));
        }
        Ok(apps)
    });
    let apps = populated.await.context("the founder runs")??;
    let mut history = history.borrow_mut();
    for (person, phone) in history.people.iter_mut().filter(|one| asked(one)).zip(apps) {
        person.phone = Some(phone);
    }
    Ok(())
}

/// Adds so many users of each class to the history, and returns the rows that import them.
pub(crate) fn invent_users(
    users: &[(Class, usize)],
    history: &SharedHistory,
    seed: u64,
) -> anyhow::Result<Vec<ImportRow>> {
    let mut random = fastrand::Rng::with_seed(seed);
    let mut rows = Vec::new();
    for &(class, count) in users {
        for number in 0..count {
            let name = match class {
                Class::Known => directory::name(number),
                _ => format!("{class:?}-{number}").to_lowercase(),
            };
            let person = Person::new(&name, class, &mut random);
            rows.push(ImportRow {
                user: UserSpec {
                    username: name,
                    password_hash: Some(cheap_hash(&person.password())?),
                    ..UserSpec::default()
                },
                device: (!has_phone(class)).then(|| DeviceSpec {
                    key: Some(BASE32_NOPAD.encode(&person.key)),
                    ..DeviceSpec::new(match class {
                        Class::Clocked => DeviceKind::Totp,
                        _ => DeviceKind::Hotp,
                    })
                }),
                phone: None,
            });
            history.borrow_mut().people.push(person);
        }
    }
    Ok(rows)
}

/// Makes the client of which each administrator changes another field.
pub(crate) fn shared_client() -> ClientSpec {
    ClientSpec::radius(SHARED.to_owned(), vec![NOWHERE.to_owned()], secret(0, true))
}

/// Makes the LDAP application, which runs on the host of one of the RADIUS clients.
fn application(addresses: &[String]) -> anyhow::Result<ClientSpec> {
    let mut hosts = LoginStyle::ALL.into_iter().zip(addresses);
    let (_, address) = hosts.find(|(style, _)| *style == LoginStyle::Inline).context("a host")?;
    let ldap = LdapClientChange {
        addresses: Some(vec![address.clone()]),
        burst_ms: Some(BURST_MS),
        require_tls: Some(false),
        ..LdapClientChange::default()
    };
    let policy = PolicyChange { first_factor: Some("local".into()), ..PolicyChange::default() };
    Ok(ClientSpec { name: "wiki".to_owned(), protocol: ClientProtocol::Ldap(ldap), policy })
}

/// Whether the user logs in by phone and has no token.
fn has_phone(class: Class) -> bool {
    matches!(class, Class::Asked | Class::Bursting | Class::Texted | Class::Called)
}

/// An administrator. Each one changes other users.
pub(crate) struct Operator {
    number: usize,
    hosts: Rc<Vec<Rc<Host>>>,
    history: SharedHistory,
    flags: Rc<RunFlags>,
    random: fastrand::Rng,
    /// Users of whom nobody knows whether they are kept out.
    uncertain: Vec<usize>,
    shut: Vec<usize>,
    added: u64,
    version: u64,
    /// Whether this administrator may rotate a client's secret.
    rotates: bool,
}

impl Operator {
    /// Makes an administrator who has done nothing yet.
    pub(crate) fn new(
        number: usize,
        hosts: Rc<Vec<Rc<Host>>>,
        history: SharedHistory,
        flags: Rc<RunFlags>,
        seed: u64,
    ) -> Self {
        let random = fastrand::Rng::with_seed(seed);
        let (uncertain, shut) = (Vec::new(), Vec::new());
        Self {
            number,
            hosts,
            history,
            flags,
            random,
            uncertain,
            shut,
            added: 0,
            version: 0,
            rotates: true,
        }
    }

    /// The same administrator for a cluster that has no client of [`LoginStyle::Rotated`].
    pub(crate) fn without_rotation(self) -> Self {
        Self { rotates: false, ..self }
    }

    /// Requests one change after the other.
    pub(crate) async fn run(mut self) -> turmoil::Result {
        // Each begins at another node, so that all nodes have their turn soon.
        let mut turn = 2 * self.number;
        loop {
            let pause = self.random.u64(20..250);
            sleep(self.flags.pause(pause)).await;
            let running: Vec<_> =
                self.hosts.iter().filter(|host| host.running.borrow().is_some()).cloned().collect();
            if running.is_empty() || self.flags.is_over.get() {
                continue;
            }
            if self.flags.is_calm.get() {
                // One change and one read at each node in turn.
                let host = running[turn % running.len()].clone();
                turn += 1;
                for wish in [self.write(), self.read()].into_iter().flatten() {
                    self.fulfil(wish, &host).await;
                }
                continue;
            }
            let (Some(host), Some(wish)) = (self.random.choice(running), self.choose()) else {
                continue;
            };
            self.fulfil(wish, &host).await;
        }
    }

    /// Returns this administrator's users of a class.
    fn own(&self, class: Class) -> Vec<usize> {
        let history = self.history.borrow();
        let people = history.people.iter().enumerate();
        let of_class = people.filter(|(_, person)| person.class == class);
        let own = of_class.skip(self.number).step_by(OPERATORS);
        own.map(|(number, _)| number).collect()
    }

    /// Chooses a field that no other administrator writes. The others may write other fields of the
    /// same client at the same time.
    fn field(&mut self) -> Option<Field> {
        match self.random.bool() {
            true => Some(Field::Client(self.number)),
            false => Some(Field::Name(*self.own(Class::Plain).first()?)),
        }
    }

    fn write(&mut self) -> Option<ChangeRequest> {
        self.version += 1;
        Some(ChangeRequest::Write(self.field()?, self.version))
    }

    fn read(&mut self) -> Option<ChangeRequest> {
        Some(ChangeRequest::Read(self.field()?))
    }

    fn choose(&mut self) -> Option<ChangeRequest> {
        match self.random.u8(0..100) {
            0..15 => {
                self.added += 1;
                Some(ChangeRequest::Add(format!("added-{}-{}", self.number, self.added)))
            }
            15..35 => self.write(),
            35..55 => self.read(),
            55..88 => {
                let mut managed = self.own(Class::Managed);
                managed.retain(|one| !self.uncertain.contains(one));
                let one = self.random.choice(managed)?;
                Some(if self.shut.contains(&one) {
                    ChangeRequest::Open(one)
                } else {
                    ChangeRequest::Shut(one)
                })
            }
            88..95 => Some(ChangeRequest::Bypass(*self.own(Class::Bypassed).first()?)),
            _ if self.rotates && !self.flags.is_rotated.get() => {
                let nas = LoginStyle::ALL.iter().position(|one| *one == LoginStyle::Rotated)?;
                Some(ChangeRequest::Rotate(nas))
            }
            _ => None,
        }
    }

    async fn fulfil(&mut self, wish: ChangeRequest, host: &Host) {
        let number = self.history.borrow_mut().invoke(wish.clone(), host.number);
        if matches!(wish, ChangeRequest::Rotate(_)) {
            self.flags.is_rotated.set(true);
        }
        let person = match wish {
            ChangeRequest::Shut(one) | ChangeRequest::Open(one) => Some(one),
            _ => None,
        };
        let name = |one: usize| self.history.borrow().people[one].name.clone();
        let way = self.random.u8(0..100);
        let end = match wish.clone() {
            ChangeRequest::Add(name) => {
                let spec = UserSpec { username: name, ..UserSpec::default() };
                ask(host, async move |admin| {
                    admin.call(api::AddUser { body: spec }).await.map(|_| None)
                })
                .await
            }
            ChangeRequest::Write(Field::Client(field), version) => {
                let edit = ClientEdit { policy: keep(field, version), ..ClientEdit::default() };
                ask(host, async move |admin| {
                    admin
                        .call(api::EditApplication { name: SHARED.to_owned(), body: edit })
                        .await
                        .map(|_| None)
                })
                .await
            }
            ChangeRequest::Read(Field::Client(field)) => {
                ask(host, async move |admin| {
                    Ok(Some(kept(
                        field,
                        &admin.call(api::ShowApplication { name: SHARED.to_owned() }).await?.record,
                    )))
                })
                .await
            }
            ChangeRequest::Write(Field::Name(one), version) => {
                let (name, full_name) = (name(one), Some(version.to_string()));
                let edit = UserEdit { full_name, ..UserEdit::default() };
                ask(host, async move |admin| {
                    admin.call(api::EditUser { user: name, body: edit }).await.map(|_| None)
                })
                .await
            }
            ChangeRequest::Read(Field::Name(one)) => {
                let name = name(one);
                ask(host, async move |admin| {
                    Ok(Some(
                        admin
                            .call(api::ShowUser { user: name.clone() })
                            .await?
                            .record
                            .full_name
                            .parse()
                            .unwrap_or(0),
                    ))
                })
                .await
            }
            ChangeRequest::Shut(one) => {
                let name = name(one);
                ask(host, async move |admin| shut(&admin, &name, way).await.map(|()| None)).await
            }
            ChangeRequest::Open(one) => {
                let name = name(one);
                ask(host, async move |admin| {
                    admin
                        .call(api::UnblockUser {
                            user: name.clone(),
                            query: UnblockReason::default(),
                        })
                        .await?;
                    let edit = UserEdit { enabled: Some(true), ..UserEdit::default() };
                    admin.call(api::EditUser { user: name.clone(), body: edit }).await.map(|_| None)
                })
                .await
            }
            ChangeRequest::Bypass(one) => {
                let name = name(one);
                let spec = BypassSpec { reason: "locked out".to_owned(), seconds: None };
                ask(host, async move |admin| {
                    admin.call(api::BypassUser { user: name, body: spec }).await.map(|_| None)
                })
                .await
            }
            // Only users do that.
            ChangeRequest::Answer { .. } => End::Refused,
            ChangeRequest::Rotate(nas) => {
                let secret = Some(secret(nas, false));
                let radius = RadiusChange { secret, ..RadiusChange::default() };
                let protocol = Some(ClientProtocol::Radius(radius));
                let edit = ClientEdit { protocol, ..ClientEdit::default() };
                let name = format!("nas{nas}");
                ask(host, async move |admin| {
                    admin.call(api::EditApplication { name, body: edit }).await.map(|_| None)
                })
                .await
            }
        };
        match (person, end) {
            (Some(one), End::Done(_)) => {
                self.shut.retain(|other| *other != one);
                if matches!(wish, ChangeRequest::Shut(_)) {
                    self.shut.push(one);
                }
            }
            // This change may still happen at any time, so leave the user alone from now on.
            (Some(one), End::Unknown | End::Refused) => self.uncertain.push(one),
            (None, _) => {}
        }
        self.history.borrow_mut().end(number, end);
    }
}

/// Makes an edit that writes `version` into an administrator's own field of a client.
fn keep(field: usize, version: u64) -> PolicyChange {
    let mut policy = PolicyChange::default();
    match field {
        0 => policy.application = Some(version.to_string()),
        1 => policy.remember_seconds = Some(version),
        _ => policy.rate = u32::try_from(version).ok(),
    }
    policy
}

/// Returns the version in that field.
fn kept(field: usize, client: &ClientView) -> u64 {
    match field {
        0 => client.application.parse().unwrap_or(0),
        1 => client.remember_seconds,
        _ => client.rate.into(),
    }
}

/// Keeps a user out in one of several ways.
async fn shut(admin: &Admin, name: &str, way: u8) -> Result<(), AdminError> {
    match way {
        0..45 => {
            let edit = UserEdit { enabled: Some(false), ..UserEdit::default() };
            admin.call(api::EditUser { user: name.to_owned(), body: edit }).await.map(drop)
        }
        45..90 => {
            let spec = BlockSpec { reason: "a stolen phone".to_owned(), ..BlockSpec::default() };
            admin.call(api::BlockUser { user: name.to_owned(), body: spec }).await.map(drop)
        }
        _ => {
            for device in admin.call(api::ShowUser { user: name.to_owned() }).await?.record.devices
            {
                admin.call(api::RemoveMethod { id: device.id.clone() }).await?;
            }
            Ok(())
        }
    }
}

/// Does something as an administrator at `host`.
async fn ask<F: Future<Output = Result<Option<u64>, AdminError>> + 'static>(
    host: &Host,
    work: impl FnOnce(Admin) -> F + 'static,
) -> End {
    let answer = timeout(patience(TIMEOUT), host.run(move |node| work(node.admin))).await;
    match answer.ok().flatten() {
        Some(Ok(version)) => End::Done(version),
        Some(Err(AdminError::Refused(_))) => End::Refused,
        Some(Err(AdminError::Propose(error))) if !matches!(error, ProposeError::OutcomeUnknown) => {
            End::Refused
        }
        // Also if the change has succeeded, but not the read after it.
        Some(Err(_)) | None => End::Unknown,
    }
}
