//! A company with three nodes, a directory, an SMS provider, three applications and four gateways.

use std::cell::{Cell, RefCell};

use watchword_admin::BackgroundTask;
use watchword_api::{self as api, ClientSpec};
use watchword_core::id::ObjectId;
use watchword_core::user::device::Contact;

use crate::harness::{
    LdapDirectory, Nas, Outcome as _, ProviderLog, Scene, User, ldap_password, text, texts,
};

pub(super) const NODES: usize = 3;
pub(super) const DIRECTORY: &str = "ad";
/// The users of each application.
pub(super) const USERS: u16 = 6;
/// She signs in only when a test makes her.
pub(super) const CALLER: &str = "anna";

/// The gateways, in the order of [`Site::gateways`].
const GATEWAYS: [(&str, Application); 4] = [
    ("vpn-1", Application::Vpn),
    ("vpn-2", Application::Vpn),
    ("wlc-1", Application::Wifi),
    ("desktops-1", Application::Desktops),
];
/// So many of the first gateways are busy enough for their silence to be noticed within minutes.
pub(super) const BUSY_GATEWAYS: usize = 3;
pub(super) const WIFI_GATEWAY: usize = 2;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Application {
    /// Directory password and hardware token.
    Vpn,
    /// Directory password alone, for synced users.
    Wifi,
    /// Directory password and SMS.
    Desktops,
}

pub(super) struct Site {
    pub(super) at: Scene,
    pub(super) directory: LdapDirectory,
    pub(super) carrier: ProviderLog,
    pub(super) gateways: Vec<Gateway>,
    /// The tokens of the VPN's users, each with its counter.
    pub(super) tokens: Vec<(User, Cell<u64>)>,
}

pub(super) struct Gateway {
    pub(super) name: &'static str,
    pub(super) application: Application,
    /// The address that its application has for it.
    pub(super) address: String,
    /// The address and the secret that it uses now.
    pub(super) nas: RefCell<Nas>,
    pub(super) signs: Cell<bool>,
    /// The node that it asks first.
    pub(super) node: Cell<usize>,
}

impl Application {
    const ALL: [Self; 3] = [Self::Vpn, Self::Wifi, Self::Desktops];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Vpn => "vpn",
            Self::Wifi => "wifi",
            Self::Desktops => "desktops",
        }
    }

    pub(super) fn secret(self) -> String {
        format!("the shared secret of {}", self.name())
    }

    pub(super) fn username(self, number: u16) -> String {
        format!("{}-user-{number}", self.name())
    }
}

/// The number that the provider dials for a user of the desktops.
pub(super) fn phone_number(user: u16) -> String {
    format!("49302273000{user}")
}

/// The node that a gateway asks while all is well.
pub(super) fn home_node(gateway: usize) -> usize {
    gateway % NODES
}

impl Site {
    pub(super) async fn set_up(at: Scene) -> Self {
        let directory = at.ldap_directory(1).await;
        let carrier = at.carrier().await;
        at.groups(&["staff", "board"]).await;
        at.user(CALLER).in_groups(&["staff"]).with_hotp().await;
        let mut tokens = Vec::new();
        for number in 0..USERS {
            let name = Application::Vpn.username(number);
            tokens.push((at.user(&name).in_groups(&["staff"]).with_hotp().await, Cell::new(0)));
            let name = Application::Desktops.username(number);
            at.user(&name).await;
            at.add_phone(&name, &format!("+{}", phone_number(number)), Contact::Text).await;
            let name = Application::Wifi.username(number);
            at.company().put(number, &format!("{name}@{DIRECTORY}"));
            let entry = ObjectId(u128::from(number).to_be_bytes());
            directory.set_password(&entry.to_uuid(), &ldap_password(&name));
        }
        let rules = Some(vec![api::RuleSpec::default()]);
        let fields = api::SourceEdit { preset: text("openldap"), rules, ..Default::default() };
        let body = api::SourceSpec { directory: DIRECTORY.to_owned(), fields };
        at.perform(api::AddSource { body }).await.done();

        let mut gateways = Vec::new();
        for (number, (name, application)) in GATEWAYS.into_iter().enumerate() {
            let nas = Nas::start(&at, name).await.knowing(&application.secret());
            gateways.push(Gateway {
                name,
                application,
                address: nas.address().to_owned(),
                nas: RefCell::new(nas),
                signs: Cell::new(true),
                node: Cell::new(home_node(number)),
            });
        }
        let site = Self { at, directory, carrier, gateways, tokens };
        site.sync().await;
        for application in Application::ALL {
            site.add(application).await;
        }
        for node in site.at.nodes() {
            node.run(async |node| drop(tokio::spawn(node.admin.run(BackgroundTask::Alerts)))).await;
        }
        site
    }

    pub(super) async fn sync(&self) {
        let run = api::RunSource { name: DIRECTORY.to_owned(), body: api::RunSpec::default() };
        self.at.perform(run).await.done();
    }

    async fn add(&self, application: Application) {
        let gateways = self.gateways.iter().filter(|gateway| gateway.application == application);
        let addresses = gateways.map(|gateway| gateway.address.clone()).collect();
        let name = application.name().to_owned();
        let mut body = ClientSpec::radius(name, addresses, application.secret());
        body.policy.first_factor = text(DIRECTORY);
        match application {
            Application::Vpn => body.policy.groups = texts(&["staff"]),
            Application::Wifi => body.policy.second_factor = text("none"),
            Application::Desktops => {}
        }
        self.at.perform(api::AddApplication { body }).await.done();
    }
}
