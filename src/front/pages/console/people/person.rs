//! One person: why sign-ins fail, and the next step beside it.

use axum::extract::Path;
use axum::routing::get;
use watchword_api::{
    AddPhone, AlertKind, AssignToken, AttemptQuery, AttemptView, AuditQuery, AuditView, DeviceType,
    DeviceView, Diagnose, DismissFraudReport, EnrolledBy, ListAttempts, ListBrowsers, ListChanges,
    ListUserExemptions, NumberOrigin, RecoveryView, RemoveMethod, ShowUser, UserExemptionQuery,
    UserState, UserView,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, CardColumns, Cell, Live, Table, Tabs, Text, Tone, View, capital,
};
use crate::console::people::help_desk::HelpActions;
use crate::console::people::{
    access, access_pass, account, annotation, browsers, exemption, finding, guesses, help_call,
    help_desk, memberships, verification,
};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;
use crate::console::shared::url::{address, segment};
use crate::console::{alerts, audit, campaign, sign_ins};

pub(crate) fn routes() -> Vec<Route> {
    vec![Route::new("/people/named/{name}", ShowUser::NEEDS, get(show)).with_alerts()]
}

pub(crate) fn page_of(name: &str) -> String {
    // Browsers read these as steps in the path. With an empty domain, a name means the same.
    let domain = if [".", ".."].contains(&name) { "@" } else { "" };
    format!("people/named/{}", segment(&format!("{name}{domain}")))
}

/// A person, and the address of the person's page.
pub(crate) struct PersonRecord {
    pub(crate) user: UserView,
    pub(crate) page: String,
}

impl PersonRecord {
    pub(crate) async fn load(cx: &ConsoleRequest, name: &str) -> Result<Self, PageError> {
        let user = cx.call(ShowUser { user: name.into() }).await?.record;
        Ok(Self { page: page_of(&user.username), user })
    }

    /// The name for a request to the API.
    pub(crate) fn username(&self) -> String {
        self.user.username.clone()
    }

    pub(crate) fn name(&self) -> &str {
        shown_name(&self.user)
    }

    pub(crate) fn method(&self, id: &str) -> Result<&DeviceView, PageError> {
        let found = self.user.devices.iter().find(|device| device.id == id);
        found.ok_or_else(|| {
            PageError::NotFound(format!("This method is no longer registered for {}.", self.name()))
        })
    }

    pub(crate) fn link(&self, label: &str, page: &str) -> Action {
        Action::link(label, format!("{}/{page}", self.page))
    }

    pub(crate) fn post(&self, label: &str, page: &str) -> Action {
        Action::post(label, format!("{}/{page}", self.page))
    }

    /// A button for an action of [`super::help_desk`].
    pub(crate) fn button(&self, label: &str, act: &str) -> Action {
        self.post(label, "help").field("act", act)
    }
}

/// The button that ends the alert about the fraud reports of the user `name`.
pub(crate) fn dismiss_fraud(name: &str) -> Action {
    Action::post("Dismiss fraud report", format!("{}/help", page_of(name)))
        .field("act", "dismiss-fraud")
}

async fn show(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = match PersonRecord::load(&cx, &name).await {
        Err(PageError::Refused { .. }) if cx.is_limited(ShowUser::NEEDS) => {
            let why = "This user is not in a group that your role covers. Contact the help desk \
                       that is responsible for the user.";
            return Ok(cx.deny(why));
        }
        loaded => loaded?,
    };
    let cx = if person.user.protected { cx.only_showing() } else { cx };
    let user = || Some(person.username());
    let attempts = |limit, events| {
        let query = AttemptQuery { user: user(), limit: Some(limit), events, ..Default::default() };
        cx.call_if_allowed(ListAttempts { query: AttemptQuery { final_only: true, ..query } })
    };
    let query = AuditQuery { user: user(), limit: Some(5), ..AuditQuery::default() };
    let (
        attempts,
        confirmations,
        changes,
        remembered,
        connections,
        applications,
        exemptions,
        additions,
        mut frauds,
        recovery,
    ) = futures::try_join!(
        attempts(finding::LISTED, false),
        attempts(8, true),
        cx.call_if_allowed(ListChanges { query }),
        cx.call_if_allowed(ListBrowsers { user: person.username() }),
        cx.call_if_allowed(watchword_api::ListConnections { user: person.username() }),
        access::load(&cx, &person),
        cx.call_if_allowed(ListUserExemptions { query: UserExemptionQuery { user: user() } }),
        additions(&cx, &person),
        alerts::of_kind(&cx, AlertKind::Fraud),
        help_call::load(&cx, &name),
    )?;
    let log_start = attempts.as_ref().and_then(|page| page.complete_since.clone());
    let [attempts, confirmations] = [attempts, confirmations].map(|all| all.map(|all| all.items));
    let user = &person.user;
    frauds.retain(|alert| alert.subject == user.username);
    let mut view = View::new(person.name())
        .state(state_pill(user))
        .beside(actions(&cx, &person, &recovery, !frauds.is_empty()))
        .with(tabs(&cx, &person));
    if let Some(id) = cx.query.given("verification") {
        let then = (help_call::THEN, help_call::then(&cx));
        let from = address("verification", [("user", &*user.username), ("verification", id), then]);
        view =
            view.with(Live::once(from, verification::progress(&cx, &user.username, id, 0).await?));
    }
    let latest = attempts.as_deref().unwrap_or_default();
    let counted = finding::since_last_accept(&cx, user, latest).await?;
    let view =
        view.with_all(alerts::notices(&cx, &frauds)).with_all(finding::findings(user, &counted));
    let view =
        view.with_all(guesses::notice(&cx, &person)).with_all(guesses::checked_twice(&person));
    let view = view.with_all(annotation::hold_notice(&person));
    let view = view.with_all(user.protected.then(|| {
        Text::notice(
            Tone::Plain,
            "This user is an administrator.",
            "Only an owner can make changes.",
        )
    }));
    let pass = recovery.access_pass.as_ref().or(recovery.used_access_pass.as_ref());
    let wide = [
        pass.map(|pass| access_pass::card(&cx, &person, pass)),
        Some(methods(&cx, &person, &additions)),
        campaign::user_card(&cx, &person),
        crate::console::gateway::connection::card(&cx, &person, &connections.unwrap_or_default()),
        attempts.map(|all| {
            let table =
                sign_ins::table_of_user(&all).otherwise(no_sign_ins(user, log_start.as_deref()));
            Card::new("Recent sign-ins").with(table)
        }),
        access::card(&cx, &person, &applications),
        exemption::card(&cx, &person, &exemptions.unwrap_or_default()),
        changes.map(|all| Card::new("Recent changes").with(audit::table(&cx, &all.items, false))),
    ];
    let confirmations = confirmations.filter(|all| !all.is_empty());
    let narrow = [
        Some(account::profile_card(&cx, &person)),
        annotation::card(&cx, &person),
        memberships::card(&cx, &person),
        browsers::card(&cx, &person, &remembered.unwrap_or_default()),
        confirmations.map(|all| Card::new("Confirmations").with(confirmed(&all))),
    ];
    cx.show(view.with(CardColumns {
        wide: wide.into_iter().flatten().collect(),
        narrow: narrow.into_iter().flatten().collect(),
    }))
}

/// The audit log entries that may name the administrators who have added the user's methods.
async fn additions(
    cx: &ConsoleRequest,
    person: &PersonRecord,
) -> Result<Vec<AuditView>, PageError> {
    if person.user.devices.iter().all(|it| it.enrolled_by != Some(EnrolledBy::Administrator)) {
        return Ok(Vec::new());
    }
    let query = AuditQuery {
        user: Some(person.username()),
        action: Some("device.a".to_owned()),
        ..AuditQuery::default()
    };
    Ok(cx.call_if_allowed(ListChanges { query }).await?.map(|page| page.items).unwrap_or_default())
}

/// Who has added `device`: by name, if `additions` have that.
fn added_by<'a>(device: &DeviceView, additions: &'a [AuditView]) -> Option<&'a str> {
    let is_about = |entry: &&AuditView| {
        entry.time >= device.created
            && entry
                .fields
                .iter()
                .any(|it| it.field == "id" && it.after.as_ref() == Some(&device.id))
    };
    let entry = additions
        .iter()
        .rfind(is_about)
        .filter(|_| device.enrolled_by == Some(EnrolledBy::Administrator));
    entry.map(|entry| entry.by.as_str()).or(device.enrolled_by_label())
}

/// An empty log must not suggest that the user has never signed in. It begins at `log_start`.
fn no_sign_ins(user: &UserView, log_start: Option<&str>) -> String {
    match (&user.last_sign_in, log_start.filter(|start| **start > *user.created)) {
        (Some(last), _) => format!("Last sign-in: {last}. Its record has expired."),
        (None, Some(start)) => format!("No sign-ins since {start}, when the sign-in log begins."),
        (None, None) => "No sign-ins yet.".to_owned(),
    }
}

/// What a call to the help desk usually needs, and a menu with the rest.
fn actions(
    cx: &ConsoleRequest,
    person: &PersonRecord,
    recovery: &RecoveryView,
    has_fraud_report: bool,
) -> Actions {
    let HelpActions { usual, rare } = help_desk::actions(cx, person, recovery);
    let dismiss = dismiss_fraud(&person.user.username);
    let dismiss = dismiss.when(has_fraud_report && cx.may::<DismissFraudReport>());
    let mut usual = usual.into_iter().chain(dismiss);
    let main = usual.next().map(Action::first);
    let rare = rare
        .into_iter()
        .chain(guesses::action(cx, person))
        .chain(annotation::actions(cx, person))
        .chain(account::actions(cx, person));
    Actions::small(main.into_iter().chain(usual)).with_menu("More actions", "", rare)
}

fn tabs(cx: &ConsoleRequest, person: &PersonRecord) -> Tabs {
    let of_user = |page| address(page, [("user", &*person.user.username)]);
    let tabs = [
        Some(("Overview", person.page.clone())),
        cx.may::<ListAttempts>().then(|| ("Sign-ins", of_user("sign-ins"))),
        cx.may::<Diagnose>().then(|| ("Diagnose", of_user(sign_ins::diagnosis::PAGE))),
        cx.may::<ListChanges>().then(|| ("Audit log", of_user("audit"))),
    ];
    Tabs::new("User", tabs.into_iter().flatten(), &person.page)
}

pub(crate) fn shown_name(user: &UserView) -> &str {
    if user.full_name.is_empty() { &user.username } else { &user.full_name }
}

/// The state with its reason, as a button carries it.
pub(crate) fn state_of(user: &UserView) -> String {
    format!("{} {}", user.state, user.state_detail.as_deref().unwrap_or_default()).trim().to_owned()
}

pub(crate) fn is_enrolled(user: &UserView) -> bool {
    user.devices.iter().any(is_everyday)
}

pub(crate) fn is_everyday(device: &DeviceView) -> bool {
    !matches!(device.kind, DeviceType::Recovery | DeviceType::Questions)
}

/// Whether the user has an invitation whose email no mail server has accepted yet.
pub(crate) fn has_unsent_invitation(user: &UserView) -> bool {
    let of_source = user.source.as_ref().is_some_and(|it| it.invitation_unsent);
    user.invited_until.is_some() && (of_source || user.invitation_unsent.is_some())
}

/// Whether the person can sign in, in a word.
pub(crate) fn state_pill(user: &UserView) -> Cell {
    match user.state {
        UserState::Enabled if user.expired => Cell::pill(Tone::Bad, "expired"),
        UserState::Enabled if user.inactive_since.is_some() => {
            Cell::pill(Tone::Bad, "disabled for inactivity")
        }
        UserState::Enabled if user.guesses.as_ref().is_some_and(|guesses| guesses.left == 0) => {
            Cell::pill(Tone::Warn, "guess budget used up")
        }
        UserState::Enabled if user.bypass_until.is_some() => {
            Cell::pill(Tone::Warn, "bypass active")
        }
        UserState::Enabled if !is_enrolled(user) && has_unsent_invitation(user) => {
            Cell::pill(Tone::Warn, "invitation not sent")
        }
        UserState::Enabled if !is_enrolled(user) && user.invited_until.is_some() => {
            Cell::pill(Tone::Plain, "invited")
        }
        UserState::Enabled if !is_enrolled(user) => Cell::pill(Tone::Warn, "not enrolled"),
        UserState::Enabled if user.unreachable => {
            Cell::pill(Tone::Warn, "no SMS or voice provider")
        }
        UserState::Enabled => Cell::pill(Tone::Good, "active"),
        UserState::Locked => Cell::pill(Tone::Bad, "locked out"),
        UserState::Disabled => Cell::pill(Tone::Plain, "disabled"),
        UserState::Blocked => Cell::pill(Tone::Bad, "blocked"),
    }
}

fn confirmed(attempts: &[AttemptView]) -> Table {
    let row = |one: &AttemptView| {
        let result = if one.accepted { "Confirmed" } else { one.reason_label() };
        vec![Cell::text(&one.time).note(&one.text), Cell::pill(Tone::of(one.accepted), result)]
    };
    Table::new(&["Time", "Result"], attempts.iter().rev().map(row))
}

/// The kind of a method, in people's words.
pub(crate) fn kind_of(device: &DeviceView) -> &str {
    match device.kind {
        DeviceType::Totp | DeviceType::Hotp if device.serial.is_some() => "hardware token",
        DeviceType::Totp | DeviceType::Hotp => "authenticator app",
        DeviceType::Recovery => "recovery codes",
        DeviceType::App => "Watchword app",
        DeviceType::Text => "SMS",
        DeviceType::Call => "voice call",
        DeviceType::Questions => "security questions",
        other => other.as_str(),
    }
}

/// What tells a method from the person's others.
pub(crate) fn name_of(device: &DeviceView) -> String {
    let which = device.number.as_ref().or(device.serial.as_ref()).unwrap_or(&device.label);
    capital(format!("{} {which}", kind_of(device)).trim())
}

/// How far a method resists phishing.
fn strength(device: &DeviceView) -> Cell {
    let passkey = device.passkey.iter().flat_map(|passkey| {
        let model = passkey.model.as_ref().map(|model| format!("model {model}"));
        let failure = passkey.attestation_failure.map(|it| it.text().to_owned());
        [capital(passkey.grade_label())].into_iter().chain(model).chain(failure)
    });
    let waiting = device
        .waits_until
        .as_ref()
        .map(|time| format!("Not accepted where a passkey is required until {time}"));
    let cell = if waiting.is_some() {
        Cell::pill(Tone::Warn, "waiting")
    } else if device.passkey.is_some() {
        Cell::pill(Tone::Good, "phishing-resistant")
    } else {
        Cell::text("Standard")
    };
    cell.note(waiting.into_iter().chain(passkey).collect::<Vec<_>>().join(" · "))
}

fn methods(cx: &ConsoleRequest, person: &PersonRecord, additions: &[AuditView]) -> Card {
    let source = person.user.source.as_ref();
    let row = |device: &DeviceView| {
        let seconds = i64::from(device.drift_steps.unwrap_or(0))
            * i64::from(device.period_seconds.unwrap_or(0));
        // A phone or a token is named by its number. The portal labels a phone with its last digits.
        let is_numbered = device.number.is_some() || device.serial.is_some();
        let is_named = !device.label.is_empty() && !device.label.starts_with('…');
        let notes = [
            (is_numbered && is_named).then(|| format!("“{}”", device.label)),
            (seconds.abs() >= 60).then(|| {
                format!(
                    "clock drift: {} min {}",
                    seconds.abs() / 60,
                    if seconds > 0 { "ahead" } else { "behind" }
                )
            }),
            source
                .filter(|_| device.origin == Some(NumberOrigin::Source))
                .map(|source| format!("from {}", source.name)),
            device.codes_left.map(|left| format!("{left} remaining")),
            (device.used == Some(false)).then(|| "never used".to_owned()),
            device.last_used.as_ref().map(|time| format!("last used {time}")),
        ];
        let link = |label, page| person.link(label, &address(page, [("method", &*device.id)]));
        let actions = [
            link("Resync", "resync").when(device.algorithm.is_some()),
            person.button("Test", "test").field("method", &device.id).when(device.number.is_some()),
            link("Rename", "rename")
                .when(!matches!(device.kind, DeviceType::Recovery | DeviceType::Questions)),
            Some(link("Remove", "remove")),
        ];
        let actions = actions
            .into_iter()
            .flatten()
            .filter(|_| cx.may::<RemoveMethod>())
            .map(|action| action.about(name_of(device)));
        vec![
            Cell::text(name_of(device))
                .aside(notes.into_iter().flatten().collect::<Vec<_>>().join(" · ")),
            strength(device),
            Cell::text(&device.created)
                .note(added_by(device, additions).map(|by| format!("by {by}")).unwrap_or_default()),
            Cell::menu(&name_of(device), actions),
        ]
    };
    let more = [
        person.link("Assign hardware token", "token").when(cx.may::<AssignToken>()),
        person.link("Add phone", "phone").when(cx.may::<AddPhone>()),
    ];
    let columns = ["Method", "Strength", "Added", "Actions"];
    let table = Table::new(&columns, person.user.devices.iter().map(row));
    Card::new("Methods")
        .offering(more.into_iter().flatten())
        .with(table.otherwise("No methods registered."))
}
