//! How users sign in at each front, and how they use what they get there. Nothing here knows the model's
//! verdict.

mod built_in;
mod forward_auth;
mod ldap;
mod oidc;
mod page;
mod radius;
mod rest;

use std::cell::Cell;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Result, bail};
use watchword_api::PolicyChange;

pub(super) use self::oidc::sid_in;
use self::oidc::{Tokens, Wiki};
use super::model::{App, Person, Place, Source};
use crate::harness::{
    LdapConnection, LdapDirectory, LogoutEndpoint, Nas, Question, Scene, minutes, text,
};

/// Its name at the node.
pub(super) const LDAP_DIRECTORY: &str = "ad";
/// Lifetimes end hours away from the time at which the company works, so that no result depends on a tick.
const WEB_SESSION_HOURS: u64 = 100;
const OFFLINE_HOURS: u64 = 200 * 24 + 5;

pub(crate) struct Fronts {
    at: Scene,
    pub(super) ldap_directory: LdapDirectory,
    /// The RADIUS directory's passwords, by username.
    directory: Rc<RefCell<BTreeMap<String, String>>>,
    vpn: Nas,
    shop_key: String,
    wiki: Wiki,
    pub(super) logouts: LogoutEndpoint,
}

/// What a user types.
#[derive(Clone)]
pub(crate) struct Input {
    pub(super) password: String,
    /// A passcode or a temporary access pass.
    pub(super) code: Option<String>,
    /// Whether the code is sent with the password, if the front allows both ways.
    pub(super) is_one_step: bool,
    /// Whether the node has decided nothing, as when a prompt has found the user without a code.
    is_abandoned: Cell<bool>,
    /// Whether that is because the node has dropped the request.
    is_unanswered: Cell<bool>,
}

/// An accepted sign-in.
pub(crate) struct Entry {
    /// Whether the node had got a code when it accepted.
    pub(super) took_code: bool,
    pub(super) credentials: Vec<Credential>,
}

/// What the holder of a grant has.
pub(crate) enum Credential {
    Bind(LdapConnection),
    /// An offline refresh token, and the latest access token.
    Tokens(Tokens),
    /// The wiki's own session, which lasts until its back-channel logout.
    ApplicationSession {
        sid: String,
    },
    Cookie(String),
    PortalSession(String),
    ConsoleSession(String),
}

impl Fronts {
    /// Adds the directories and the applications.
    pub(super) async fn add(at: &Scene) -> Result<Self> {
        at.set("web.session_hours", &WEB_SESSION_HOURS.to_string()).await;
        ldap::add(at).await;
        let ldap_directory = at.ldap_directory(1).await;
        ldap_directory.know_only_listed();
        let directory: Rc<RefCell<BTreeMap<String, String>>> = Rc::default();
        let passwords = directory.clone();
        at.directory(move |name, typed| {
            passwords.borrow().get(name).is_some_and(|password| password == typed).then(Vec::new)
        })
        .await;
        for app in [App::Portal, App::Console] {
            at.edit_client(app.name(), use_all_sources).await?;
        }
        forward_auth::add(at).await;
        let logouts = at.logout_endpoint(App::Wiki.name()).await;
        Ok(Self {
            at: at.clone(),
            ldap_directory,
            directory,
            vpn: at.client_with(App::Vpn.name(), use_all_sources).await,
            shop_key: rest::add(at).await?,
            wiki: Wiki::add(at, &logouts).await?,
            logouts,
        })
    }

    pub(super) fn add_to_directory(&self, person: &Person) {
        if person.source == Source::Ldap {
            return self.ldap_directory.set_password(&person.name, &person.password);
        }
        self.directory.borrow_mut().insert(person.name.clone(), person.password.clone());
    }

    /// The VPN gateway sends a request that the node cannot read.
    pub(super) fn send_with_wrong_secret(&self, name: &str) {
        self.vpn.knowing("the secret of another gateway").send(&Question::login(name, "unread"));
    }

    /// `None`: the user does not get in.
    pub(super) async fn sign_in(
        &self,
        app: App,
        name: &str,
        place: Place,
        input: &Input,
    ) -> Result<Option<Entry>> {
        match app {
            App::Vpn => radius::sign_in(&self.at, &self.vpn, name, place, input).await,
            App::Mail => ldap::sign_in(&self.at, name, input).await,
            App::Shop => rest::sign_in(&self.at, &self.shop_key, name, place, input).await,
            App::Wiki => self.wiki.sign_in(name, place, input).await,
            App::Intranet => forward_auth::sign_in(&self.at, name, place, input).await,
            App::Portal | App::Console => built_in::sign_in(&self.at, app, name, input).await,
        }
    }

    /// Uses `credential`, and returns whether that worked.
    pub(super) async fn works(&self, credential: &mut Credential) -> Result<bool> {
        match credential {
            Credential::Bind(connection) => Ok(ldap::is_bound(connection).await),
            Credential::Tokens(tokens) => self.wiki.accepts(tokens).await,
            Credential::ApplicationSession { .. } => bail!("only the wiki knows its sessions"),
            Credential::Cookie(cookie) => forward_auth::accepts(&self.at, cookie).await,
            Credential::PortalSession(secret) | Credential::ConsoleSession(secret) => {
                built_in::accepts(&self.at, secret).await
            }
        }
    }
}

impl Input {
    pub(super) fn new(password: String, code: Option<String>, is_one_step: bool) -> Self {
        Self {
            password,
            code,
            is_one_step,
            is_abandoned: Cell::default(),
            is_unanswered: Cell::default(),
        }
    }

    pub(super) fn is_unanswered(&self) -> bool {
        self.is_unanswered.get()
    }

    pub(super) fn is_abandoned(&self) -> bool {
        self.is_abandoned.get()
    }

    /// What the user enters at a prompt.
    fn answer(&self) -> Option<&str> {
        self.is_abandoned.set(self.code.is_none());
        self.code.as_deref()
    }

    /// Everything in the password field.
    fn in_one_field(&self) -> String {
        match &self.code {
            Some(code) => format!("{},{code}", self.password),
            None => self.password.clone(),
        }
    }
}

impl fmt::Display for Input {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.code {
            Some(code) if !self.is_one_step => write!(formatter, "{:?}, {code:?}", self.password),
            _ => write!(formatter, "{:?}", self.in_one_field()),
        }
    }
}

impl Credential {
    pub(super) fn kind(&self) -> &'static str {
        match self {
            Self::Bind(_) => "bind",
            Self::Tokens(_) => "offline token",
            Self::ApplicationSession { .. } => "application session",
            Self::Cookie(_) => "cookie",
            Self::PortalSession(_) => "portal session",
            Self::ConsoleSession(_) => "console session",
        }
    }

    /// `None`: it does not expire.
    pub(super) fn lifetime(&self) -> Option<Duration> {
        match self {
            Self::Bind(_) | Self::ApplicationSession { .. } => None,
            Self::Tokens(_) => Some(minutes(OFFLINE_HOURS * 60)),
            Self::Cookie(_) => Some(minutes(WEB_SESSION_HOURS * 60)),
            Self::PortalSession(_) => Some(minutes(60)),
            Self::ConsoleSession(_) => Some(minutes(12 * 60)),
        }
    }
}

fn use_all_sources(policy: &mut PolicyChange) {
    policy.first_factor = text("local,ad,corp");
}
