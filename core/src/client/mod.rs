//! Clients: VPN gateways and other programs that ask on a user's behalf.

mod adfs;
pub(crate) mod capabilities;
pub mod dictionary;
mod duration;
mod eap;
pub(crate) mod former_name;
pub(crate) mod index;
mod ldap;
mod privacyidea;
pub mod reply_rule;
mod rules;
mod single_value;
mod user_exemption;
mod user_source;
mod web;

use std::borrow::Cow;
use std::sync::{Arc, LazyLock};

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

pub use crate::client::adfs::AdfsClient;
pub use crate::client::capabilities::GatewayMark;
pub use crate::client::eap::EapMethod;
pub use crate::client::index::{ClientKey, ClientList};
pub use crate::client::ldap::{LdapClient, LdapDefaultChange, LookupAccount};
pub use crate::client::privacyidea::PrivacyIdeaClient;
use crate::client::reply_rule::{AttributeId, ReplyPolicy};
pub use crate::client::rules::{Expiring, Expiry, PolicyRules, SharedPolicy};
pub use crate::client::user_exemption::{ExemptionScope, UserExemption};
pub(crate) use crate::client::web::check_guid;
pub(crate) use crate::client::web::matches_pattern;
pub use crate::client::web::{
    ClaimType, ConsumerService, EntraClient, MappedAttribute, MfaClass, NameFormat, NameIdFormat,
    OidcClient, OidcSecret, PreviousOidcSecret, ProxyClient, SamlClient, UserAttribute, WebClient,
    WebProtocol, is_guid,
};
use crate::factor::Factor;
use crate::gateway::DisconnectRule;
use crate::id::{ClientId, DirectoryId, PolicyId, UserId};
use crate::login::access::old_server::OldServer;
use crate::login::attempt::Asker;
use crate::login::memory::remembered::LoginKey;
use crate::sealed::Sealed;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::user::strength::PasskeyRule;

/// One client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Client {
    /// Unique name, for people.
    pub name: Arc<str>,
    /// Log index of the last change. A decision names it to show which version it relies on.
    pub revision: u64,
    /// How users are authenticated for it.
    pub policy: ClientPolicy,
    /// How long it waits, and how often it may ask.
    pub pace: Pace,
    /// The protocol it speaks.
    pub kind: ClientKind,
    /// The oldest revision whose requests still count. `None`: only those of the present one do.
    pub valid_since: Option<u64>,
}

impl Client {
    /// When the secret that it has replaced ends, or has ended.
    pub fn previous_secret_until(&self) -> Option<Timestamp> {
        match self.web().map(|web| &web.protocol) {
            Some(WebProtocol::Oidc(oidc)) => Some(oidc.secret?.previous?.until),
            Some(_) => None,
            None => Some(self.radius()?.previous_secret.as_ref()?.until),
        }
    }
}

/// How long a client waits, and how often it may ask.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pace {
    /// How long it waits for an answer, in milliseconds.
    pub timeout_ms: u64,
    /// How many requests per second one node accepts from it; `None`: no limit.
    pub rate_per_second: Option<u32>,
}

impl Default for Pace {
    /// Time for a client that sends a request three times, some seconds apart, and no limit.
    fn default() -> Self {
        Self { timeout_ms: 10_000, rate_per_second: None }
    }
}

/// How the users of one client are authenticated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientPolicy {
    /// Who checks the password.
    pub first_factor: FirstFactor,
    /// True: an unknown user is refused. False: for an unknown user, the first factor is enough.
    pub require_user_match: bool,
    /// How password and passcode share one field.
    pub passcode_input: PasscodeInput,
    /// The name by which users know what they log in to. Empty: they see the client's name.
    pub application: Arc<str>,
    /// The second factor that the client demands.
    pub second_factor: SecondFactor,
    /// Other second factors for the users of some groups. The first entry with a group of the user
    /// counts.
    pub second_factor_of: Arc<[GroupFactor]>,
    /// Users who come from these networks need no second factor.
    pub trusted_networks: Arc<[IpNet]>,
    /// Whether a user who has shown both factors recently needs only the first one. `None`: the
    /// user always needs both.
    pub remembering: Option<RememberRule>,

    /// Whether the login shows a number that the user must repeat in the app. For this, the client
    /// must support challenges.
    pub number_matching: bool,
    /// The users who need no second factor nevertheless.
    pub exemptions: Exemptions,
    /// Whether a passkey that verifies its user needs no password.
    pub passkey_alone: bool,
    /// How long a browser may replace the second factor, in milliseconds. Zero: not at all.
    pub remember_browser_ms: u64,
    /// The entry of the catalogue from which it began. Empty: none.
    pub catalogue_entry: Arc<str>,
    /// The server that checks the logins of users who have never had a device.
    pub old_server: Option<OldServer>,
    /// Where its RADIUS requests have the user's address. `None`: [`AddressAttribute::USUAL`].
    pub address_attribute: Option<AddressAttribute>,
    /// The EAP methods that the nodes offer, the preferred one first. Empty: they pass EAP on to a
    /// directory.
    pub eap: Arc<[EapMethod]>,
    /// The groups whose users may log in, sorted; see [`Client::allowed_groups`].
    pub allowed_groups: Arc<[Arc<str>]>,
    /// Users who come from these networks are refused before their password is checked.
    pub denied_networks: Arc<[IpNet]>,
    /// When its exemptions end. The others never do.
    pub expiries: Arc<[Expiry]>,
    /// The shared policy whose [rules](PolicyRules) it has. `None`: it has its own.
    pub shared: Option<PolicyId>,
    /// Which passkeys count.
    pub passkeys: PasskeyRule,
    /// How its gateways are asked to end sessions. `None`: they are not, and no sessions are recorded.
    pub disconnect: Option<Arc<DisconnectRule>>,
}

/// The RADIUS attribute in which a client sends the user's address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AddressAttribute {
    /// The attribute.
    pub id: AttributeId,
    /// Whether its value is the 4 or 16 bytes of an IP address. Otherwise it is text.
    pub is_binary: bool,
}

impl AddressAttribute {
    /// Calling-Station-Id, RFC 2865 section 5.31.
    pub const USUAL: Self = Self { id: AttributeId::Standard(31), is_binary: false };
}

/// The users who need only the first factor although the client demands a second one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Exemptions {
    /// Disabled users. Without this exemption, the client refuses them.
    pub disabled: bool,
    /// Users who have neither a token nor an app, if no provider accepts their text or call.
    pub undelivered: bool,
    /// Users who have never had a device, until this time.
    pub unenrolled_until: Option<Timestamp>,
}

/// A group, and the second factor that a client demands of its users.
pub type GroupFactor = (Arc<str>, SecondFactor);

/// The second factor that a client demands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SecondFactor {
    /// Nothing.
    None,
    /// Any that the user has, except answers to questions.
    Any,
    /// One of these, each listed once. If a node must ask the user, it does so in the first of
    /// these ways that is possible.
    Only(Arc<[Factor]>),
}

impl SecondFactor {
    /// Whether the client accepts `factor`.
    pub fn allows(&self, factor: Factor) -> bool {
        match self {
            Self::None => false,
            // Others can look up or guess the answers, so an administrator must allow them
            // explicitly.
            Self::Any => factor != Factor::Questions,
            Self::Only(factors) => factors.contains(&factor),
        }
    }
}

/// How long, and where, a login with both factors counts for later logins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RememberRule {
    /// How long it counts, in milliseconds. The logins that it helps do not extend this time.
    pub for_ms: u64,
    /// Where it counts.
    pub scope: Scope,
}

/// Where a login with both factors counts for later logins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Scope {
    /// At every client that has this scope.
    User,
    /// At the same client.
    Client,
    /// At the same client, for a user who comes from the same place.
    Address,
}

impl Scope {
    /// Returns the key under which a login of `user` at `client` from `place` is remembered. `None`
    /// if the scope needs the place, but nobody knows it.
    pub fn key(self, user: UserId, client: ClientId, place: Option<&str>) -> Option<LoginKey> {
        Some(LoginKey {
            user,
            client: (self != Self::User).then_some(client),
            remote: if self == Self::Address { place?.into() } else { "".into() },
        })
    }
}

impl ClientPolicy {
    /// The policy of a new client: it admits only known users, with both factors each time.
    pub fn new(first_factor: FirstFactor) -> Self {
        Self {
            first_factor,
            require_user_match: true,
            passcode_input: PasscodeInput::Auto,
            application: "".into(),
            second_factor: SecondFactor::Any,
            second_factor_of: [].into(),
            trusted_networks: [].into(),
            remembering: None,

            number_matching: false,
            exemptions: Exemptions::default(),
            passkey_alone: false,
            remember_browser_ms: 0,
            catalogue_entry: "".into(),
            old_server: None,
            address_attribute: None,
            eap: [].into(),
            allowed_groups: [].into(),
            denied_networks: [].into(),
            expiries: [].into(),
            shared: None,
            passkeys: PasskeyRule::default(),
            disconnect: None,
        }
    }

    /// The same second factors, for somebody whose password was right already. One is always needed.
    fn second_alone(&self) -> Self {
        let demanded = |factor: &SecondFactor| match factor {
            SecondFactor::None => SecondFactor::Any,
            other => other.clone(),
        };
        let groups = self.second_factor_of.iter();
        Self {
            application: self.application.clone(),
            second_factor: demanded(&self.second_factor),
            second_factor_of: groups
                .map(|(group, factor)| (group.clone(), demanded(factor)))
                .collect(),
            number_matching: self.number_matching,
            denied_networks: self.denied_networks.clone(),
            passkeys: self.passkeys.clone(),
            ..Self::new(FirstFactor::None)
        }
    }

    /// Whether a rule lets somebody in without a second factor.
    pub fn has_waivers(&self) -> bool {
        let groups = self.second_factor_of.iter().map(|(_, demanded)| demanded);
        groups.chain([&self.second_factor]).any(|demanded| *demanded == SecondFactor::None)
            || !self.require_user_match
            || !self.trusted_networks.is_empty()
            || self.remembering.is_some()
            || self.remember_browser_ms > 0
            || self.exemptions != Exemptions::default()
    }

    /// Whether logins may go to this directory.
    pub fn asks(&self, directory: DirectoryId) -> bool {
        self.first_factor.sources().contains(&Source::Directory(directory))
            || self.old_server.is_some_and(|old| old.directory == directory)
    }

    /// Returns the second factor that the client demands of `user`.
    pub fn second_factor_for(&self, user: &User) -> &SecondFactor {
        self.override_for(user).map_or(&self.second_factor, |(_, demanded)| demanded)
    }

    /// Whether it requires no second factor of everybody, or of some group.
    pub(crate) fn has_password_only_rule(&self) -> bool {
        let mut overrides = self.second_factor_of.iter().map(|(_, methods)| methods);
        self.second_factor == SecondFactor::None || overrides.any(|it| *it == SecondFactor::None)
    }

    /// The first override for a group of `user`, or a stricter one that is held for the user.
    pub fn override_for(&self, user: &User) -> Option<&GroupFactor> {
        if self.second_factor_of.is_empty() {
            return None;
        }
        let own = self.second_factor_of.iter().find(|(group, _)| user.is_in(group));
        self.held_override(user, own).or(own)
    }

    /// Whether users must show the same under both policies. Who may log in is checked at each use of a
    /// session or token, so it does not count here.
    pub(crate) fn asks_alike(&self, other: &Self) -> bool {
        let Self { application, allowed_groups, expiries, shared, .. } = self.clone();
        *self == Self { application, allowed_groups, expiries, shared, ..other.clone() }
    }

    /// Whether a user who comes from `place` needs no second factor. False if the place is unknown.
    pub fn trusts(&self, place: Option<&str>) -> bool {
        place.and_then(|place| network_of(&self.trusted_networks, place)).is_some()
    }

    /// The denied network that `address` is in. An address counts even if the client has not signed it.
    pub fn denies(&self, address: &str) -> Option<IpNet> {
        network_of(&self.denied_networks, address)
    }
}

/// The first of `networks` that has `address`, if that is an IP address.
pub(crate) fn network_of(networks: &[IpNet], address: &str) -> Option<IpNet> {
    if networks.is_empty() {
        return None;
    }
    let address = address.parse::<core::net::IpAddr>().ok()?.to_canonical();
    networks.iter().find(|network| network.contains(&address)).copied()
}

/// Who checks the first factor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FirstFactor {
    /// The client. It sends only the passcode.
    None,
    /// The first of these sources that knows the user.
    Sources(Arc<[Source]>),
    /// The directory from which the user is synced, or else Watchword itself. The state keeps the list of
    /// all of these up to date; see [`State::user_sources`].
    UserSource(Arc<[Source]>),
}

/// Something that can check a user's password.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// Watchword itself.
    Local,
    /// A directory.
    Directory(DirectoryId),
}

impl FirstFactor {
    /// Only Watchword's own passwords.
    pub fn local() -> Self {
        Self::Sources([Source::Local].into())
    }

    /// Returns the sources to ask, in order. None if the client checks the first factor itself.
    pub fn sources(&self) -> &[Source] {
        match self {
            Self::None => &[],
            Self::Sources(sources) | Self::UserSource(sources) => sources,
        }
    }

    /// Those among them that are asked about `user`.
    pub fn sources_for(&self, state: &State, user: &User) -> &[Source] {
        let Self::UserSource(sources) = self else { return self.sources() };
        let own = state.own_source(user);
        sources.iter().find(|source| **source == own).map_or(&[], std::slice::from_ref)
    }
}

impl Source {
    /// Words with another meaning in a list of sources. No directory can have these names.
    pub const RESERVED: [&str; 2] = ["none", "local"];
}

/// How password and passcode arrive when Watchword checks both.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum PasscodeInput {
    /// Any of the following forms: the node recognises it by the text.
    Auto,
    /// The password alone. A challenge asks for the passcode.
    Challenge,
    /// `password,passcode`.
    Separator,
    /// The passcode directly after the password. The node knows its length from the user's devices.
    Appended,
}

/// The protocol a client speaks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientKind {
    /// RADIUS over UDP.
    Radius(RadiusClient),
    /// RADIUS over TLS (RFC 6614).
    Radsec(RadsecClient),
    /// The API for programs. Its keys are in [`crate::access`].
    Sdk,
    /// LDAP.
    Ldap(LdapClient),
    /// privacyIDEA's protocol.
    PrivacyIdea(PrivacyIdeaClient),
    /// The API, from the adapter of an AD FS farm. It has keys, too.
    Adfs(AdfsClient),
    /// One of the protocols of web applications.
    Web(WebClient),
}

impl ClientKind {
    /// Whether the client calls the API: it has keys, and can ask for a result at any time.
    pub fn calls_api(&self) -> bool {
        matches!(self, Self::Sdk | Self::Adfs(_))
    }

    /// What an accept carries, if the client speaks RADIUS.
    pub fn reply(&self) -> Option<&ReplyPolicy> {
        match self {
            Self::Radius(RadiusClient { reply, .. }) | Self::Radsec(RadsecClient { reply, .. }) => {
                Some(reply)
            }
            Self::Sdk | Self::Ldap(_) | Self::PrivacyIdea(_) | Self::Adfs(_) | Self::Web(_) => None,
        }
    }

    pub(crate) fn reply_mut(&mut self) -> Option<&mut ReplyPolicy> {
        match self {
            Self::Radius(RadiusClient { reply, .. }) | Self::Radsec(RadsecClient { reply, .. }) => {
                Some(reply)
            }
            Self::Sdk | Self::Ldap(_) | Self::PrivacyIdea(_) | Self::Adfs(_) | Self::Web(_) => None,
        }
    }
}

/// The part of a client that only RADIUS over TLS needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RadsecClient {
    /// How nodes recognise it.
    pub certificate: ClientCertificate,
    /// What an accept carries.
    pub reply: ReplyPolicy,
}

impl RadsecClient {
    /// A client whose accepts carry what a RADIUS target has sent, and nothing else.
    pub fn new(certificate: ClientCertificate) -> Self {
        Self { certificate, reply: ReplyPolicy::default() }
    }
}

/// How nodes recognise the certificate of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientCertificate {
    /// Its SHA-256 digest is in this list. Its content does not matter.
    Fingerprints(Arc<[[u8; 32]]>),
    /// It was issued for one of `names`, by one of `authorities`.
    Names {
        /// The authorities, each as a DER certificate.
        authorities: Arc<[Arc<[u8]>]>,
        /// Names or addresses of hosts.
        names: Arc<[Arc<str>]>,
    },
}

/// The part of a client that only RADIUS over UDP needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RadiusClient {
    /// The addresses from which it sends. If ranges of several clients contain an address, the
    /// smallest range counts.
    pub addresses: Arc<[IpNet]>,
    /// The shared secret, sealed for the client's id.
    pub secret: Sealed,
    /// The shared secret before this one, while it is still valid.
    pub previous_secret: Option<PreviousSecret>,
    /// Whether a request without Message-Authenticator is dropped (CVE-2024-3596).
    pub require_message_authenticator: Requirement,
    /// Whether a request with Proxy-State but without Message-Authenticator is dropped.
    pub limit_proxy_state: Requirement,
    /// What accepted logins from any of its addresses have shown. From feature level 2 on, `auto`
    /// looks at each address for itself: see [`crate::State::capabilities`].
    pub capabilities: RadiusCapabilities,
    /// What an accept carries.
    pub reply: ReplyPolicy,
    /// Whether other clients may send from its addresses, with other secrets.
    pub shared_address: bool,
    /// Its requests carry one of these as NAS-Identifier. Empty: any, or none.
    pub nas_identifiers: Arc<[Arc<str>]>,
}

impl RadiusClient {
    /// Whether its addresses alone do not identify it, as behind a load balancer.
    pub fn shares_addresses(&self) -> bool {
        self.shared_address || !self.nas_identifiers.is_empty()
    }

    /// Returns the shared secrets that are valid at `now`.
    pub fn secrets(&self, now: Timestamp) -> impl Iterator<Item = &Sealed> {
        let previous = self.previous_secret.as_ref().filter(|previous| previous.until > now);
        [&self.secret].into_iter().chain(previous.map(|previous| &previous.secret))
    }
}

/// A replaced shared secret. It stays valid while some devices do not know the new one yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PreviousSecret {
    /// The secret, sealed for the client's id.
    pub secret: Sealed,
    /// The time at which it becomes invalid.
    pub until: Timestamp,
}

/// A demand on each request of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Requirement {
    /// Always.
    Yes,
    /// Never.
    No,
    /// As soon as an accepted login has shown that the sender can meet the demand.
    Auto,
}

impl Requirement {
    /// Whether the demand applies. `shown` says whether the sender has met it before.
    pub fn in_force(self, shown: bool) -> bool {
        match self {
            Self::Yes => true,
            Self::No => false,
            Self::Auto => shown,
        }
    }
}

/// What accepted logins have shown about a RADIUS client. Only an accepted login proves that the
/// request came from somebody who knows the shared secret.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RadiusCapabilities {
    /// It signs requests with Message-Authenticator.
    pub signs: bool,
    /// It sends requests without Proxy-State, so it is no proxy.
    pub is_no_proxy: bool,
}

impl RadiusCapabilities {
    /// Returns the capabilities that at least one of the two has.
    #[must_use]
    pub fn or(self, other: Self) -> Self {
        Self {
            signs: self.signs || other.signs,
            is_no_proxy: self.is_no_proxy || other.is_no_proxy,
        }
    }
}

/// The client by which people sign in to the nodes' own pages, and administrators to the command
/// line. It is there from feature level 2 on, and has no record until somebody edits it.
pub const CONSOLE: ClientId = ClientId(*b"watchwordconsole");

/// The name of [`CONSOLE`].
pub const CONSOLE_NAME: &str = "console";

/// [`CONSOLE`] before anybody has edited it.
pub(crate) static CONSOLE_CLIENT: LazyLock<Arc<Client>> = LazyLock::new(|| {
    Arc::new(Client {
        name: CONSOLE_NAME.into(),
        revision: 0,
        policy: ClientPolicy {
            passcode_input: PasscodeInput::Challenge,
            number_matching: true,
            ..ClientPolicy::new(FirstFactor::local())
        },
        pace: Pace::default(),
        kind: ClientKind::Sdk,
        valid_since: None,
    })
});

/// The client by which people sign in to look after their own methods. It is there like [`CONSOLE`].
pub const PORTAL: ClientId = ClientId(*b"watchword-portal");

/// The name of [`PORTAL`].
pub const PORTAL_NAME: &str = "portal";

/// The end of 9999. An exemption that lasts until then has no end.
pub const FOR_EVER: Timestamp = Timestamp(253_402_300_799_000);

/// [`PORTAL`] before anybody has edited it.
static PORTAL_CLIENT: LazyLock<Arc<Client>> = LazyLock::new(|| {
    Arc::new(Client { name: PORTAL_NAME.into(), ..Client::clone(&CONSOLE_CLIENT) })
});

/// The same in the releases up to 1.1, where the password was enough to add a first method.
static OPEN_PORTAL_CLIENT: LazyLock<Arc<Client>> = LazyLock::new(|| {
    let mut portal = Client::clone(&PORTAL_CLIENT);
    portal.policy.exemptions.unenrolled_until = Some(FOR_EVER);
    Arc::new(portal)
});

impl State {
    /// [`built_in`], with the defaults of the enabled feature level.
    pub fn unedited_client(&self, id: ClientId) -> Option<&'static Arc<Client>> {
        if id == PORTAL && !self.rules().guards_first_method {
            return Some(&OPEN_PORTAL_CLIENT);
        }
        built_in(id)
    }
}

/// The clients that every cluster has, before anybody has edited them.
pub fn built_in(id: ClientId) -> Option<&'static Arc<Client>> {
    match id {
        CONSOLE => Some(&CONSOLE_CLIENT),
        PORTAL => Some(&PORTAL_CLIENT),
        _ => None,
    }
}

/// How a method is tried. Nothing replaces that, and there is only this method.
static TRIAL_POLICY: LazyLock<ClientPolicy> = LazyLock::new(|| {
    let factors =
        [Factor::App, Factor::Call, Factor::Text, Factor::Totp, Factor::Hotp, Factor::Passkey];
    let second_factor = SecondFactor::Only(factors.into());
    ClientPolicy { second_factor, ..ClientPolicy::new(FirstFactor::None) }
});

/// How a caller is verified without the app. A passkey cannot be shown over the phone, and others can
/// look up the answers to questions.
static HELP_DESK_POLICY: LazyLock<ClientPolicy> = LazyLock::new(|| {
    let factors = [Factor::Totp, Factor::Hotp, Factor::Text, Factor::Call, Factor::Recovery];
    let second_factor = SecondFactor::Only(factors.into());
    ClientPolicy { second_factor, ..ClientPolicy::new(FirstFactor::None) }
});

/// How an event is confirmed, whatever logins at the client need: in an app, which shows the text.
/// Nothing replaces that.
static EVENT_POLICY: LazyLock<ClientPolicy> = LazyLock::new(|| ClientPolicy {
    second_factor: SecondFactor::Only([Factor::App].into()),
    ..ClientPolicy::new(FirstFactor::None)
});

impl Client {
    /// Whether a request still counts that a node took from this client at `revision`: no change since then
    /// has replaced its secret or removed its address. `apply` checks all other changes for each login.
    pub fn accepts_revision(&self, revision: u64) -> bool {
        self.valid_since.map_or(revision == self.revision, |since| revision >= since)
    }

    /// The groups whose users may log in. Empty: everybody may. A web application has them in
    /// [`WebClient::groups`], where earlier releases look.
    pub fn allowed_groups(&self) -> &Arc<[Arc<str>]> {
        self.web().map_or(&self.policy.allowed_groups, |web| &web.groups)
    }

    /// Whether `user` is in a group that may log in here.
    pub fn is_open_to(&self, user: &User) -> bool {
        let groups = self.allowed_groups();
        let own = &user.profile.groups;
        // Only web applications may have them in any order.
        if own.len() < groups.len() && self.web().is_none() {
            return own.iter().any(|group| groups.binary_search(group).is_ok());
        }
        groups.is_empty() || groups.iter().any(|group| user.is_in(group))
    }

    /// How users are authenticated for `asker`, who is this client.
    pub fn policy_for(&self, asker: Asker) -> Cow<'_, ClientPolicy> {
        match asker {
            // The help desk reads a number to its caller. So nobody approves who is not on that call.
            Asker::Event(CONSOLE) => {
                Cow::Owned(ClientPolicy { number_matching: true, ..EVENT_POLICY.clone() })
            }
            Asker::Event(_) => Cow::Borrowed(&EVENT_POLICY),
            Asker::HelpDesk => Cow::Borrowed(&HELP_DESK_POLICY),
            Asker::Trial(_) => Cow::Borrowed(&TRIAL_POLICY),
            Asker::StepUp(_) => Cow::Owned(self.policy.second_alone()),
            Asker::Client(_) | Asker::AdminTest => Cow::Borrowed(&self.policy),
        }
    }

    /// Returns the part that only RADIUS over UDP needs.
    pub fn radius(&self) -> Option<&RadiusClient> {
        match &self.kind {
            ClientKind::Radius(radius) => Some(radius),
            ClientKind::Radsec(_)
            | ClientKind::Sdk
            | ClientKind::Ldap(_)
            | ClientKind::PrivacyIdea(_)
            | ClientKind::Adfs(_)
            | ClientKind::Web(_) => None,
        }
    }

    pub(crate) fn radius_mut(&mut self) -> Option<&mut RadiusClient> {
        match &mut self.kind {
            ClientKind::Radius(radius) => Some(radius),
            ClientKind::Radsec(_)
            | ClientKind::Sdk
            | ClientKind::Ldap(_)
            | ClientKind::PrivacyIdea(_)
            | ClientKind::Adfs(_)
            | ClientKind::Web(_) => None,
        }
    }

    /// Returns how nodes recognise its certificate, if it uses RADIUS over TLS.
    pub fn certificate(&self) -> Option<&ClientCertificate> {
        match &self.kind {
            ClientKind::Radsec(radsec) => Some(&radsec.certificate),
            ClientKind::Radius(_)
            | ClientKind::Sdk
            | ClientKind::Ldap(_)
            | ClientKind::PrivacyIdea(_)
            | ClientKind::Adfs(_)
            | ClientKind::Web(_) => None,
        }
    }
}
