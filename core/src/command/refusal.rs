//! The reasons for which a command is refused, and the checks that many commands share.

use std::fmt;
use std::sync::Arc;

use smol_str::SmolStr;

use crate::access::permission::Permission;
use crate::limits::{DICTIONARY_BYTES_MAX, NODES_MAX, TEXT_BYTES_MAX};
use crate::node::NodeId;
use crate::settings::SettingError;

/// The reason why a change was refused.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The name is taken.
    #[error("user {0:?} exists already")]
    UserExists(Arc<str>),
    /// No such user.
    #[error("there is no such user")]
    UserUnknown,
    /// The id is in use: ids are random, so the proposer is broken.
    #[error("the id is in use")]
    IdTaken,
    /// No such device.
    #[error("there is no such device")]
    DeviceUnknown,
    /// The token is enrolled or in stock already.
    #[error("token {0:?} is enrolled, or in stock, already")]
    SerialTaken(Arc<str>),
    /// An import must not bring back what somebody has taken away.
    #[error("it was deleted here, or is switched off in a file that was imported before")]
    ImportBarred,
    /// Without a serial number, nobody could find the token again.
    #[error("only a token with a serial number can lie in stock")]
    SerialMissing,
    /// The token must first be put back into stock.
    #[error("the token belongs to another user; release it first")]
    DeviceTaken,
    /// The user has this phone already, and it would ring twice.
    #[error("the user already has this number with the same way to answer")]
    NumberTaken,
    /// A login asks the questions of one device only.
    #[error("the user has questions already; revoke them first")]
    QuestionsTaken,
    /// A parameter of the device is out of range.
    #[error("the device's parameters are out of range")]
    DeviceMalformed,
    /// The two passcodes lie behind what has been used already.
    #[error("these passcodes were already used or skipped")]
    ResyncBehind,
    /// The two passcodes lie too far ahead.
    #[error("these passcodes are too far from what is expected")]
    ResyncTooFar,
    /// The name is taken.
    #[error("client {0:?} exists already")]
    ClientExists(Arc<str>),
    /// No such client.
    #[error("there is no such client")]
    ClientUnknown,
    /// Another client has the very same address range.
    #[error(
        "{address} already belongs to application {client:?}; if several RADIUS clients share it, \
         such as behind a load balancer, mark it as a shared address"
    )]
    AddressTaken {
        /// The range.
        address: Arc<str>,
        /// The client that has it.
        client: Arc<str>,
    },
    /// Another client has the same certificate.
    #[error("client {0:?} is known by the same certificate already")]
    CertificateTaken(Arc<str>),
    /// The certificate could identify no client.
    #[error("name a client's certificate either by its digests, or by its names and its issuer")]
    CertificateMalformed,
    /// The client's parameters make no sense.
    #[error("a client needs a name and at least one address")]
    ClientMalformed,
    /// Neither factor would be asked for.
    #[error("a client that checks the first factor itself needs a second factor here")]
    NothingDemanded,
    /// The client would remember both factors for too short or too long a time.
    #[error("a login can be remembered for 1 second to 1 day")]
    RememberingTooLong,
    /// How long a client waits, or how often it asks, is out of range.
    #[error("a client waits for 1 s to 120 s, and may send at least one request per second")]
    ClientPace,
    /// The earlier secret would stay valid for too long.
    #[error("a replaced shared secret stays valid for 90 days at most")]
    PreviousSecretTooLong,
    /// The name is taken.
    #[error("directory {0:?} exists already")]
    DirectoryExists(Arc<str>),
    /// In a list of first factors, this name means something else.
    #[error("a directory cannot be called \"none\" or \"local\", and its name holds no comma")]
    DirectoryNameReserved,
    /// No such directory.
    #[error("there is no such directory")]
    DirectoryUnknown,
    /// A client asks it.
    #[error(
        "client {0:?} asks this directory, for passwords or as its old server; change that first"
    )]
    DirectoryInUse(Arc<str>),
    /// The directory's parameters make no sense.
    #[error(
        "a directory needs a server and a timeout of 100 ms to 30 s (RADIUS: 120 s); one that is asked by LDAP needs certificates \
         to believe, and {{user}} in the name that users bind by or the filter that finds them; winbind the absolute \
         path of ntlm_auth and 1 to 64 helpers"
    )]
    DirectoryMalformed,
    /// No such dictionary.
    #[error("there is no such dictionary")]
    DictionaryUnknown,
    /// It does not fit into an entry.
    #[error("a dictionary has {DICTIONARY_BYTES_MAX} bytes at most; add its parts one by one")]
    DictionaryTooLong,
    /// Another administrator changed them first.
    #[error("the dictionaries were changed meanwhile; nothing was changed, try again")]
    DictionariesChanged,
    /// A reply rule cannot be sent in an accept.
    #[error(
        "a reply rule is made of whole attributes that have a value, and of none that the protocol itself writes \
         (User-Password, CHAP, State, Proxy-State, EAP-Message, Message-Authenticator, MS-CHAP and its keys)"
    )]
    ReplyRuleMalformed,
    /// The recording is empty or too long.
    #[error("a recording must not be empty, and lasts 12 seconds at most")]
    RecordingLength,
    /// There is no such recording.
    #[error("there is no such recording")]
    RecordingUnknown,
    /// The activation code is wrong, used or expired.
    #[error("the activation code is wrong, was used already, or has expired")]
    ActivationUnknown,
    /// An activation code would be valid for too short or too long a time.
    #[error(
        "an invitation lasts from one minute to 30 days, or to one day until an upgrade is finished"
    )]
    ActivationTooLong,
    /// No login waits for this answer.
    #[error("the login was answered already, or is over")]
    ChallengeUnknown,
    /// There is time left to answer.
    #[error("the login can still be answered")]
    ChallengeOpen,
    /// The name is taken.
    #[error("provider {0:?} exists already")]
    ProviderExists(Arc<str>),
    /// No such provider.
    #[error("there is no such provider")]
    ProviderUnknown,
    /// The provider's parameters make no sense.
    #[error(
        "a provider that takes texts by HTTP needs {{to}} and {{text}} in its address or in what is sent there; \
         one of Web Push an account, and the push services that may be asked; one of calls by HTTP an account; one of mail authorities to believe"
    )]
    ProviderMalformed,
    /// The password of the provider's account is too long.
    #[error("a provider's password is too long")]
    ProviderPassword,
    /// The provider may take too long, or has no time at all.
    #[error("a provider's timeout is 100 ms to 30 s")]
    ProviderTimeout,
    /// The user or an administrator has set another PIN meanwhile.
    #[error("the PIN was changed meanwhile")]
    PinReplaced,
    /// The user or an administrator has set another password meanwhile.
    #[error("the password was changed meanwhile")]
    PasswordReplaced,
    /// The PIN is too short or too long.
    #[error("a PIN has 4 to 16 digits")]
    PinMalformed,
    /// The directory's reply is too long, or would be held for too long.
    #[error("the directory's answer is too long to store")]
    ReplyMalformed,
    /// A setting was refused.
    #[error("{0}")]
    Setting(SettingError),
    /// The settings have changed meanwhile.
    #[error("the settings are at revision {0} now")]
    RevisionPassed(u64),
    /// A text is empty where it must not be, too long, or holds control characters.
    #[error("{0} is missing, holds control characters, or has more than {TEXT_BYTES_MAX} bytes")]
    TextMalformed(Text),
    /// A bound of [`crate::limits`] is reached.
    #[error("there can be no more than {max} {what}")]
    TooMany {
        /// The things of which there are too many.
        what: Countable,
        /// The bound.
        max: u64,
    },
    /// The command belongs to a feature level that is not enabled.
    #[error("feature level {0} is not enabled; when all nodes are upgraded, finish the upgrade")]
    FeatureDisabled(u32),
    /// There is an authority already.
    #[error("the cluster is founded already")]
    FoundedAlready,
    /// A key or certificate is missing or too long.
    #[error("a key or certificate is missing or too long")]
    KeyMalformed,
    /// A token needs a time and a number of uses within bounds.
    #[error("a token admits 1 to {NODES_MAX} nodes, for a week at most")]
    TokenMalformed,
    /// No such token: revoked, or another cluster's.
    #[error("the token is unknown: it was revoked, or belongs to another cluster")]
    TokenUnknown,
    /// The token has expired.
    #[error("the token has expired; make a new one with: watchword token create")]
    TokenExpired,
    /// The token has admitted all the nodes that it was made for.
    #[error(
        "the token is used up; get a new line from “Add a node” in the console, or with: watchword token create"
    )]
    TokenUsed,
    /// No such node.
    #[error("there is no node {0}")]
    NodeUnknown(NodeId),
    /// The node was removed and cannot come back under its id.
    #[error("node {0} was removed; empty its data directory and join again")]
    NodeRemoved(NodeId),
    /// A cluster without voters could decide nothing.
    #[error("node {0} is the only voter and cannot be removed")]
    LastVoter(NodeId),
    /// Two nodes cannot share an address.
    #[error("{address} is the address of node {node} already")]
    NodeAddressTaken {
        /// The address.
        address: Arc<str>,
        /// The node that has it.
        node: NodeId,
    },
    /// The proposer has sealed something under a key that is no longer the current one.
    #[error("the data key was replaced meanwhile; nothing was changed, try again")]
    DataKeyReplaced,
    /// An earlier replacement of the data key must be finished first.
    #[error(
        "an earlier replacement of the data key is not finished; run: watchword rekey --rotate"
    )]
    RotationUnfinished,
    /// The nodes that hold the new key are not exactly the members of the cluster.
    #[error("node {0} was admitted or removed while the data key was handed out; try again")]
    NodesChanged(NodeId),
    /// An earlier key is still needed.
    #[error("{0} secrets are sealed under an earlier data key; run: watchword rekey --rotate")]
    SealedOtherwise(u64),
    /// Another token admitted the node, or it is the founder.
    #[error(
        "another token admitted node {0}, which has this key; if that join was never finished, remove \
         node {0}, empty the data directory, and join again"
    )]
    NodeAdmittedOtherwise(NodeId),
    /// Another administrator changed the record first.
    #[error("somebody else has changed it meanwhile; nothing was changed, try again")]
    ChangedMeanwhile,
    /// Directories treat both names as one.
    #[error(
        "users {name:?} and {other:?} are one person to directories; delete or rename one of them first"
    )]
    OnePerson {
        /// The one.
        name: SmolStr,
        /// The other.
        other: SmolStr,
    },
    /// Somebody has the same name without a domain. It may be the same person.
    #[error(
        "user {other:?} exists already; if {name} is somebody else, first say which domain the other is from: \
         watchword user alias add {other} {other}@DOMAIN"
    )]
    NameShared {
        /// The new name.
        name: SmolStr,
        /// The user who has the same name.
        other: SmolStr,
    },
    /// It is no further name of the user.
    #[error("the user has no further name {0:?}")]
    NameUnknown(Arc<str>),
    /// Without this name, nobody could tell the user from another.
    #[error("the user needs the name {0:?}, because somebody else has the same without the domain")]
    NameNeeded(Arc<str>),
    /// The request came so long ago that nobody knows whether its change was made.
    #[error(
        "nobody remembers whether this change was made; look, and make it again if it is missing"
    )]
    RequestForgotten,
    /// The command changes nothing for an administrator.
    #[error("this is no change of an administrator")]
    NoChange,
    /// The administrator may not do this, or not for this user.
    #[error("this needs the permission {0}; a role or key for some groups covers only their users")]
    NotPermitted(Permission),
    /// The actor is no administrator, or is disabled, blocked or locked.
    #[error("only an administrator who may log in can do this")]
    NoAdministrator,
    /// There must be an owner, once there was one.
    #[error("this is the last owner; make somebody else an owner first")]
    LastOwner,
    /// An owner could sign in before the change, and none could after it.
    #[error(
        "no owner could sign in after this change; first give an owner a password and a second factor that the console accepts"
    )]
    OwnersShutOut,
    /// The link for the first owner was used, or an owner was made in another way.
    #[error("there is an owner already, so no link can make the first one")]
    OwnerExists,
    /// The link for the first owner is wrong, has expired or was replaced.
    #[error("this link is incomplete, has expired, or was replaced by a newer one")]
    OwnerLinkUnknown,
    /// An owner may do everything.
    #[error("an owner cannot be limited to groups")]
    OwnerLimited,
    /// An owner must be able to log in.
    #[error("the user is disabled, and cannot be an owner")]
    OwnerDisabled,
    /// Every cluster has the role.
    #[error("the role {0:?} cannot be changed; make one with another name")]
    RoleBuiltIn(Arc<str>),
    /// No such role.
    #[error("there is no role {0:?}")]
    RoleUnknown(Arc<str>),
    /// Somebody has the role.
    #[error("somebody has the role {0:?}; take it away first")]
    RoleInUse(Arc<str>),
    /// Only programs have keys.
    #[error("client {0:?} is no program: only clients of the kinds sdk and privacyidea have keys")]
    ClientHasNoKeys(Arc<str>),
    /// A key would count for too short or too long a time.
    #[error("a key counts for a minute to ten years, or until somebody removes it")]
    KeyLasts,
    /// No such key or session.
    #[error("there is no such key or session, or it has ended")]
    AccessUnknown,
    /// The person has not just shown both factors.
    #[error("nobody was let in by this login")]
    SignInUnknown,
    /// Something could replace a factor of administrators.
    #[error(
        "administrators sign in with a password that the nodes check and a second factor, and nothing may replace \
         one of them"
    )]
    ConsoleNeedsBoth,
    /// Anybody could sign in under any name.
    #[error("people sign in to the portal with a password that the nodes check")]
    PortalNeedsPassword,
    /// An administrator does not offer it to this user.
    #[error("this is not offered here")]
    NotOffered,
    /// The second factor was shown too long ago.
    #[error("show your second factor again first")]
    SecondFactorNeeded,
    /// Without it, the user could not log in.
    #[error("this is the last method; replace it, or say that it is lost")]
    LastMethod,
    /// It has ended, or has worked already.
    #[error("there is no such enrolment, or it has ended")]
    EnrolmentUnknown,
    /// Somebody has objected already, or the time is over.
    #[error("this link was used already, or has expired")]
    NoticeUnknown,
    /// The setting `portal.open` says so for this user.
    #[error("the portal is closed")]
    PortalClosed,
    /// The setting `portal.apps_max` allows no further app.
    #[error("there are too many smartphones; replace one")]
    TooManyApps,
    /// The name is taken.
    #[error("source {0:?} exists already")]
    SourceExists(Arc<str>),
    /// No such source.
    #[error("there is no such source")]
    SourceUnknown,
    /// Something about the source makes no sense, as the sentence says.
    #[error("{0}")]
    SourceInvalid(Arc<str>),
    /// The source with this name changes nobody for now.
    #[error("source {0:?} is paused; resume it first")]
    SourcePaused(Arc<str>),
    /// The source with this name needs the directory or client.
    #[error("source {0:?} needs this; remove the source first")]
    UsedBySource(Arc<str>),
    /// Another run has written since this one began, or the source was changed.
    #[error("the source was changed or another run has taken over, so this run no longer counts")]
    RunSuperseded,
    /// Only the user's source can change this.
    #[error("source {name:?} decides {what}; change it there, or unlink the user first")]
    OwnedBySource {
        /// The name of the source.
        name: Arc<str>,
        /// What was to be changed, as in "this user's groups".
        what: Arc<str>,
    },
    /// The user has no source.
    #[error("the user does not come from a source")]
    NotLinked,
    /// The name is taken.
    #[error("group {0:?} exists already")]
    GroupExists(Arc<str>),
    /// No such SCIM group.
    #[error("there is no such group")]
    GroupUnknown,
    /// The settings of an LDAP client do not fit together.
    #[error("{0}")]
    LdapClientInvalid(Arc<str>),
    /// The settings of an AD FS client do not fit together.
    #[error("{0}")]
    AdfsClientInvalid(Arc<str>),
    /// A web application or a signing key cannot be changed in this way.
    #[error("{0}")]
    WebInvalid(Arc<str>),
    /// The cluster's certificate cannot be changed in this way.
    #[error("{0}")]
    CertificateInvalid(Arc<str>),
    /// Another leader or an administrator has changed the ACME order meanwhile.
    #[error("the order of the certificate has changed meanwhile")]
    OrderSuperseded,
    /// The login, or another one for the same sign-in, has let somebody in already.
    #[error("this login or this sign-in was redeemed already")]
    RedeemedAlready,
    /// The attempt is no recent accept of this user at this client.
    #[error("this application has no such accepted login of this user in the last five minutes")]
    NotRedeemable,
    /// A client cannot have this rule for passkeys or browsers.
    #[error("{0}")]
    BrowserPolicyInvalid(Arc<str>),
    /// A client cannot have this old server, as the sentence says.
    #[error("{0}")]
    OldServerInvalid(Arc<str>),
    /// The user has no remembered browser with this id.
    #[error("no such browser is remembered")]
    BrowserUnknown,
    /// The client remembers no browsers, or the session has not just begun with an everyday method.
    #[error(
        "a browser is remembered only where the application allows it, right after a sign-in with \
         a second factor other than recovery codes or questions"
    )]
    BrowserNotRemembered,
    /// Two nodes cannot share a name.
    #[error("node {node} is called {name} already; choose another name, or first remove that node")]
    NodeNameTaken {
        /// The name.
        name: Arc<str>,
        /// The node that has it.
        node: NodeId,
    },
    /// The schedule of backups cannot be changed like this, as the sentence says.
    #[error("{0}")]
    ScheduleInvalid(Arc<str>),
    /// A node cannot have this name, site, role, vote or priority, as the sentence says.
    #[error("{0}")]
    NodeInvalid(Arc<str>),
    /// A site cannot go on alone like this, as the sentence says.
    #[error("{0}")]
    LeaseInvalid(Arc<str>),
    /// Another command has overtaken that of a deputy.
    #[error("the lease has changed meanwhile")]
    LeaseChanged,
}

/// A text that was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Text {
    /// A user's name, mail address or group.
    Profile,
    /// The reason of a block or bypass.
    Reason,
    /// The label of a device.
    Label,
    /// The serial number of a device.
    Serial,
    /// The name of a client.
    ClientName,
    /// The application that users of a client log in to.
    Application,
    /// The address of a node or server.
    Address,
    /// The name that a RADIUS gateway gives itself.
    NasIdentifier,
    /// The name of a directory.
    DirectoryName,
    /// A name to bind by, or to search below.
    BindName,
    /// A search filter.
    Filter,
    /// The name of a dictionary.
    DictionaryName,
    /// The name of a provider.
    ProviderName,
    /// The sender that users see.
    Sender,
    /// The name of an account.
    Account,
    /// A question.
    Question,
    /// The answer of a provider that has taken a text.
    Answer,
    /// The name of a role.
    RoleName,
    /// What a program tells the user of a login.
    Explanation,
    /// The name of a source.
    SourceName,
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Profile => "a name, mail address or group",
            Self::Reason => "the reason",
            Self::Label => "the label",
            Self::Serial => "the serial number",
            Self::ClientName => "the client's name",
            Self::Application => "the application's name",
            Self::Address => "the address",
            Self::NasIdentifier => "a NAS-Identifier",
            Self::DirectoryName => "the directory's name",
            Self::BindName => "a name in the directory",
            Self::Filter => "the filter",
            Self::DictionaryName => "the dictionary's name",
            Self::ProviderName => "the provider's name",
            Self::Sender => "the sender",
            Self::Account => "the account's name",
            Self::Question => "a question",
            Self::Answer => "what the provider answers",
            Self::RoleName => "the role's name",
            Self::Explanation => "the text for the user",
            Self::SourceName => "the source's name",
        })
    }
}

/// Something whose number is bounded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Countable {
    /// Users of the cluster.
    Users,
    /// Groups of one user.
    Groups,
    /// Devices of one user.
    Devices,
    /// Clients of the cluster.
    Clients,
    /// Networks whose users one client trusts.
    TrustedNetworks,
    /// Addresses of one client.
    Addresses,
    /// Settings in one change.
    SettingChanges,
    /// Nodes of the cluster.
    Nodes,
    /// Tokens that admit nodes.
    Tokens,
    /// Secrets in one reseal.
    Reseals,
    /// Directories of the cluster.
    Directories,
    /// Servers of one directory.
    Servers,
    /// Certificates or digests that servers are recognised by.
    Trusted,
    /// Sources of first factors of one client.
    Sources,
    /// Dictionaries of the cluster.
    Dictionaries,
    /// Groups for which one client demands other second factors.
    FactorGroups,
    /// Reply rules of one client.
    ReplyRules,
    /// Octets of all reply rules of one client.
    ReplyBytes,
    /// Attributes that one client's reply filter names.
    FilteredAttributes,
    /// Providers of the cluster.
    Providers,
    /// Recordings of the cluster.
    Recordings,
    /// Further names of one user.
    Names,
    /// Roles of the cluster.
    Roles,
    /// Administrators of the cluster.
    Administrators,
    /// Roles of one administrator.
    Grants,
    /// Keys of programs.
    Keys,
    /// Sources of people.
    SyncSources,
    /// Rules of one source.
    Rules,
    /// People in one batch of a source.
    BatchPeople,
    /// Groups of one SCIM client.
    ScimGroups,
    /// Lookup accounts of one LDAP client.
    LookupAccounts,
    /// NAS-Identifiers of one RADIUS client.
    NasIdentifiers,
}

impl fmt::Display for Countable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Users => "users",
            Self::Groups => "groups of one user",
            Self::Devices => "devices of one user",
            Self::Clients => "clients",
            Self::TrustedNetworks => "trusted networks of one client",
            Self::Addresses => "addresses of one client",
            Self::SettingChanges => "settings in one change",
            Self::Nodes => "nodes",
            Self::Tokens => "tokens",
            Self::Reseals => "secrets in one reseal",
            Self::Directories => "directories",
            Self::Servers => "servers of one directory",
            Self::Trusted => "trusted certificates of one directory",
            Self::Sources => "sources of first factors of one client",
            Self::Dictionaries => "dictionaries",
            Self::FactorGroups => "groups with second factors of their own at one client",
            Self::ReplyRules => "reply rules of one client",
            Self::ReplyBytes => "bytes in all reply rules of one client",
            Self::FilteredAttributes => "attributes in one reply filter",
            Self::Providers => "providers",
            Self::Recordings => "recordings",
            Self::Names => "further names of one user",
            Self::Roles => "roles",
            Self::Administrators => "administrators",
            Self::Grants => "roles of one administrator",
            Self::Keys => "keys of programs",
            Self::SyncSources => "sources",
            Self::Rules => "rules of one source",
            Self::BatchPeople => "people in one batch",
            Self::ScimGroups => "groups of one SCIM client",
            Self::LookupAccounts => "lookup accounts of one client",
            Self::NasIdentifiers => "NAS-Identifiers of one client",
        })
    }
}

/// Checks a text that people wrote: bounded, no control characters, not empty if `required`.
pub(super) fn check_text(text: &str, required: bool, what: Text) -> Result<(), Refusal> {
    let fits = text.len() <= TEXT_BYTES_MAX && !text.chars().any(char::is_control);
    if fits && !(required && text.trim().is_empty()) {
        Ok(())
    } else {
        Err(Refusal::TextMalformed(what))
    }
}

/// Checks that `count` does not exceed `max`.
pub(crate) fn check_count(count: usize, max: usize, what: Countable) -> Result<(), Refusal> {
    if count <= max { Ok(()) } else { Err(Refusal::TooMany { what, max: max as u64 }) }
}
