//! The reasons for which a command is refused, and the checks that many commands share.

use std::fmt;
use std::sync::Arc;

use smol_str::SmolStr;

use crate::access::permission::Permission;
use crate::limits::{DICTIONARY_BYTES_MAX, DRILL_MS, NODES_MAX, TEXT_BYTES_MAX};
use crate::node::NodeId;
use crate::settings::SettingError;

/// The reason why a change was refused.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The name is taken.
    #[error("user {0:?} already exists")]
    UserExists(Arc<str>),
    /// No such user.
    #[error("user not found")]
    UserUnknown,
    /// The id is in use: ids are random, so the proposer is broken.
    #[error("the ID is already in use")]
    IdTaken,
    /// No such device.
    #[error("method not found")]
    DeviceUnknown,
    /// The token is enrolled or in stock already.
    #[error("hardware token {0:?} already exists")]
    SerialTaken(Arc<str>),
    /// An import must not bring back what somebody has taken away.
    #[error("it was deleted in Watchword, or is disabled in a previously imported file")]
    ImportBarred,
    /// The file may be older than that decision.
    #[error("an import does not {0}")]
    ImportRestricted(Arc<str>),
    /// Two tokens with one key would accept each passcode twice.
    #[error(
        "another token already has this secret key, which would allow passcode reuse; use a new \
         key, or reassign that token"
    )]
    TokenKeyTaken,
    /// Somebody else may have the token.
    #[error(
        "a token with this secret key was revoked, or its user was deleted; use a new key, or add the \
         token with --revive"
    )]
    TokenKeyRevoked,
    /// Somebody else may know the key.
    #[error("this API key was revoked and cannot be added again; use a new one")]
    ApiKeyRevoked,
    /// Somebody else may know the secret.
    #[error("this secret was replaced and cannot be used again; use a new one")]
    ClientSecretRevoked,
    /// Without a serial number, nobody could find the token again.
    #[error("an unassigned hardware token requires a serial number")]
    SerialMissing,
    /// The token must first be put back into stock.
    #[error("the hardware token is assigned to another user; unassign it first")]
    DeviceTaken,
    /// The user has this phone already, and it would ring twice.
    #[error("the user already has this phone number with the same verification method")]
    NumberTaken,
    /// A login asks the questions of one device only.
    #[error("the user already has security questions; revoke them first")]
    QuestionsTaken,
    /// A parameter of the device is out of range.
    #[error("the method's parameters are out of range")]
    DeviceMalformed,
    /// The two passcodes lie behind what has been used already.
    #[error("these passcodes were already used or skipped")]
    ResyncBehind,
    /// The two passcodes lie too far ahead.
    #[error("these passcodes are outside the resync window")]
    ResyncTooFar,
    /// The name is taken.
    #[error("application {0:?} already exists")]
    ClientExists(Arc<str>),
    /// No such client.
    #[error("application not found")]
    ClientUnknown,
    /// Another client has the very same address range.
    #[error(
        "{address} is already used by application {client:?}; if several RADIUS clients share \
         it, for example behind a load balancer, mark it as a shared address"
    )]
    AddressTaken {
        /// The range.
        address: Arc<str>,
        /// The client that has it.
        client: Arc<str>,
    },
    /// Another client has the same certificate.
    #[error("application {0:?} already uses this certificate")]
    CertificateTaken(Arc<str>),
    /// The certificate could identify no client.
    #[error("specify the client certificate either by fingerprint, or by name and issuer")]
    CertificateMalformed,
    /// The client's parameters make no sense.
    #[error("an application requires a name and at least one IP address")]
    ClientMalformed,
    /// Neither factor would be asked for.
    #[error(
        "an application that performs primary authentication itself must require a second factor"
    )]
    NothingDemanded,
    /// The client would remember both factors for too short or too long a time.
    #[error("the duration for remembered sign-ins must be between 1 second and 1 day")]
    RememberingTooLong,
    /// How long a client waits, or how often it asks, is out of range.
    #[error(
        "the application timeout must be between 1 and 120 seconds, and the rate limit at least \
         1 request per second"
    )]
    ClientPace,
    /// The earlier secret would stay valid for too long.
    #[error("the previous shared secret can remain valid for at most 90 days")]
    PreviousSecretTooLong,
    /// The name is taken.
    #[error("directory {0:?} already exists")]
    DirectoryExists(Arc<str>),
    /// In a list of first factors, this name means something else.
    #[error("a directory name cannot be \"none\" or \"local\", or contain a comma")]
    DirectoryNameReserved,
    /// No such directory.
    #[error("directory not found")]
    DirectoryUnknown,
    /// A client asks it.
    #[error(
        "application {0:?} uses this directory for primary authentication or as its legacy MFA \
         server; change the application first"
    )]
    DirectoryInUse(Arc<str>),
    /// The directory's parameters make no sense.
    #[error(
        "a directory requires a server and a timeout between 100 ms and 30 s (RADIUS: 120 s); \
         LDAP also requires trusted certificates, and {{user}} in the bind template or user \
         filter; winbind requires the absolute path to ntlm_auth and 1 to 64 helpers"
    )]
    DirectoryMalformed,
    /// No such dictionary.
    #[error("dictionary not found")]
    DictionaryUnknown,
    /// It does not fit into an entry.
    #[error(
        "the dictionary exceeds {DICTIONARY_BYTES_MAX} bytes; split it and add each part separately"
    )]
    DictionaryTooLong,
    /// Another administrator changed them first.
    #[error("the dictionaries were modified by another request; no changes were made, try again")]
    DictionariesChanged,
    /// A reply rule cannot be sent in an accept.
    #[error(
        "a reply rule must contain only complete attributes with values, and no reserved \
         attributes (User-Password, CHAP, State, Proxy-State, EAP-Message, \
         Message-Authenticator, MS-CHAP and its keys)"
    )]
    ReplyRuleMalformed,
    /// The recording is empty or too long.
    #[error("a recording cannot be empty or longer than 12 seconds")]
    RecordingLength,
    /// There is no such recording.
    #[error("recording not found")]
    RecordingUnknown,
    /// The activation code is wrong, used or expired.
    #[error("the activation code is invalid, already used or expired")]
    ActivationUnknown,
    /// An activation code would be valid for too short or too long a time.
    #[error(
        "the invitation lifetime must be between 1 minute and 30 days (1 day until the cluster \
         upgrade is finished)"
    )]
    ActivationTooLong,
    /// No login waits for this answer.
    #[error("the sign-in request was already answered or has expired")]
    ChallengeUnknown,
    /// There is time left to answer.
    #[error("the sign-in request is still pending")]
    ChallengeOpen,
    /// The name is taken.
    #[error("provider {0:?} already exists")]
    ProviderExists(Arc<str>),
    /// No such provider.
    #[error("provider not found")]
    ProviderUnknown,
    /// The provider's parameters make no sense.
    #[error(
        "an HTTP SMS provider requires {{to}} and {{text}} in its URL or request body; a Web \
         Push provider requires an account and allowed push services; an HTTP voice provider \
         requires an account; an SMTP server requires trusted CA certificates"
    )]
    ProviderMalformed,
    /// The password of the provider's account is too long.
    #[error("the provider password is too long")]
    ProviderPassword,
    /// The provider may take too long, or has no time at all.
    #[error("the provider timeout must be between 100 ms and 30 s")]
    ProviderTimeout,
    /// The user or an administrator has set another PIN meanwhile.
    #[error("the PIN was changed by another request")]
    PinReplaced,
    /// The user or an administrator has set another password meanwhile.
    #[error("the password was changed by another request")]
    PasswordReplaced,
    /// The PIN is too short or too long.
    #[error("the PIN must be 4 to 16 digits")]
    PinMalformed,
    /// The directory's reply is too long, or would be held for too long.
    #[error("the directory response is too large to store")]
    ReplyMalformed,
    /// A setting was refused.
    #[error("{0}")]
    Setting(SettingError),
    /// The settings have changed meanwhile.
    #[error("the settings were modified by another request and are now at revision {0}")]
    RevisionPassed(u64),
    /// A text is empty where it must not be, too long, or holds control characters.
    #[error("{0} is missing, contains control characters, or exceeds {TEXT_BYTES_MAX} bytes")]
    TextMalformed(Text),
    /// A bound of [`crate::limits`] is reached.
    #[error("limit reached: at most {max} {what}")]
    TooMany {
        /// The things of which there are too many.
        what: Countable,
        /// The bound.
        max: u64,
    },
    /// The command belongs to a feature level that is not enabled.
    #[error("feature level {0} is not enabled; upgrade all nodes, then finish the upgrade")]
    FeatureDisabled(u32),
    /// There is an authority already.
    #[error("the cluster is already initialised")]
    FoundedAlready,
    /// A key or certificate is missing or too long.
    #[error("a key or certificate is missing or too long")]
    KeyMalformed,
    /// A token needs a time and a number of uses within bounds.
    #[error("a join token must allow 1 to {NODES_MAX} nodes and expire within 7 days")]
    TokenMalformed,
    /// No such token: revoked, or another cluster's.
    #[error("join token not found; it was revoked or belongs to another cluster")]
    TokenUnknown,
    /// The token has expired.
    #[error("the join token has expired; create a new one with: watchword token create")]
    TokenExpired,
    /// The token has admitted all the nodes that it was made for.
    #[error(
        "the join token has already been used; create a new one in the console, or with: \
         watchword token create"
    )]
    TokenUsed,
    /// No such node.
    #[error("node {0} not found")]
    NodeUnknown(NodeId),
    /// The node was removed and cannot come back under its id.
    #[error("node {0} was removed; empty its data directory and join again")]
    NodeRemoved(NodeId),
    /// A cluster without voters could decide nothing.
    #[error("node {0} is the only voter and cannot be removed")]
    LastVoter(NodeId),
    /// Two nodes cannot share an address.
    #[error("{address} is already used by node {node}")]
    NodeAddressTaken {
        /// The address.
        address: Arc<str>,
        /// The node that has it.
        node: NodeId,
    },
    /// The proposer has sealed something under a key that is no longer the current one.
    #[error(
        "the data encryption key was rotated during the request; no changes were made, try again"
    )]
    DataKeyReplaced,
    /// An earlier replacement of the data key must be finished first.
    #[error("a previous data encryption key rotation is incomplete; run: watchword rekey --rotate")]
    RotationUnfinished,
    /// The nodes that hold the new key are not exactly the members of the cluster.
    #[error(
        "node {0} joined or was removed while the data encryption key was being distributed; try \
     again"
    )]
    NodesChanged(NodeId),
    /// An earlier key is still needed.
    #[error(
        "{0} secrets are still encrypted with a previous data encryption key; run: watchword \
         rekey --rotate"
    )]
    SealedOtherwise(u64),
    /// Another token admitted the node, or it is the founder.
    #[error(
        "node {0} already joined with this key and a different join token; if that join did not \
         complete, remove node {0}, empty the data directory and join again"
    )]
    NodeAdmittedOtherwise(NodeId),
    /// Another administrator changed the record first.
    #[error("the record was modified by another request; no changes were made, try again")]
    ChangedMeanwhile,
    /// Directories treat both names as one.
    #[error(
        "users {name:?} and {other:?} map to the same directory account; delete or rename one \
         of them first"
    )]
    OnePerson {
        /// The one.
        name: SmolStr,
        /// The other.
        other: SmolStr,
    },
    /// Somebody has the same name without a domain. It may be the same person.
    #[error(
        "user {other:?} already exists; if {name} is a different user, first add the existing \
         user's domain: watchword user alias add {other} {other}@DOMAIN"
    )]
    NameShared {
        /// The new name.
        name: SmolStr,
        /// The user who has the same name.
        other: SmolStr,
    },
    /// It is no further name of the user.
    #[error("alias {0:?} not found for this user")]
    NameUnknown(Arc<str>),
    /// An enabled user has this application name.
    #[error("applications already know another user as {0:?}; disable or rename that user first")]
    ApplicationNameTaken(Arc<str>),
    /// Without this name, nobody could tell the user from another.
    #[error(
        "alias {0:?} is required because another user has the same username without the domain"
    )]
    NameNeeded(Arc<str>),
    /// The request came so long ago that nobody knows whether its change was made.
    #[error(
        "the result of this change is no longer available; check whether it was applied before \
         you try again"
    )]
    RequestForgotten,
    /// The command changes nothing for an administrator.
    #[error("the request is not an administrative change")]
    NoChange,
    /// The administrator may not do this, or not for this user.
    #[error(
        "permission {0} is required; a role or API key that is limited to groups applies only \
         to members of those groups"
    )]
    NotPermitted(Permission),
    /// The session was opened by factors that a lesser role could have supplied.
    #[error(
        "a directory password with an SMS or a voice call is not enough for this action; sign in \
         with an app, a hardware token or a passkey, or ask an owner for an invitation to add one"
    )]
    OwnFactorNeeded,
    /// The owner of an API key has lost the right to it.
    #[error(
        "this API key is on hold because its owner lost access; another administrator must take \
         it over, or replace it"
    )]
    KeyHeld,
    /// The actor's roles are held after a long gap.
    #[error("your administrator role is on hold until an owner has reviewed the restore")]
    RolesAwaitReview,
    /// The same for an API key.
    #[error("this API key is on hold until an owner has reviewed the restore")]
    KeyAwaitsReview,
    /// The same for adding a method.
    #[error("until an owner has reviewed the restore, adding a method requires a new invitation")]
    EnrolmentAwaitsReview,
    /// No long gap waits for its review.
    #[error("no restore needs a review")]
    NoOpenReview,
    /// Only an owner can review a gap.
    #[error("{0} is not an owner; assign that role first, or name another user")]
    ReviewerNotOwner(Arc<str>),
    /// The outage plan cannot be set like this.
    #[error("{0}")]
    OutagePlanInvalid(Arc<str>),
    /// The directory has no outage plan.
    #[error("the directory has no outage plan")]
    OutagePlanUnknown,
    /// An emergency cannot be extended.
    #[error("an emergency is already active for this directory")]
    EmergencyActive,
    /// There is no emergency to stop.
    #[error("no emergency is active for this directory")]
    EmergencyInactive,
    /// The actor is no administrator, or is disabled, blocked or locked.
    #[error("this action requires an administrator who is allowed to sign in")]
    NoAdministrator,
    /// There must be an owner, once there was one.
    #[error("at least one owner is required; assign the owner role to another user first")]
    LastOwner,
    /// An owner could sign in before the change, and none could after it.
    #[error(
        "this change would lock out all owners; first give an owner a password and a second \
         factor that the console allows (with a directory password, not SMS or a voice call), and \
         do not deny the networks from which owners sign in"
    )]
    OwnersShutOut,
    /// The link for the first owner was used, or an owner was made in another way.
    #[error("an owner already exists, so the setup link is no longer valid")]
    OwnerExists,
    /// The link for the first owner is wrong, has expired or was replaced.
    #[error("this link is incomplete, expired or replaced by a newer link")]
    OwnerLinkUnknown,
    /// An owner may do everything.
    #[error("the owner role cannot be limited to groups")]
    OwnerLimited,
    /// An owner must be able to log in.
    #[error("a disabled user cannot be an owner")]
    OwnerDisabled,
    /// Every cluster has the role.
    #[error("built-in role {0:?} cannot be modified; create a role with a different name")]
    RoleBuiltIn(Arc<str>),
    /// No such role.
    #[error("role {0:?} not found")]
    RoleUnknown(Arc<str>),
    /// Somebody has the role.
    #[error("role {0:?} is in use; remove its assignments first")]
    RoleInUse(Arc<str>),
    /// Only programs have keys.
    #[error(
        "application {0:?} does not support API keys; only applications of type sdk or privacyidea do"
    )]
    ClientHasNoKeys(Arc<str>),
    /// A key would count for too short or too long a time.
    #[error("the API key lifetime must be between 1 minute and 10 years, or unlimited")]
    KeyLasts,
    /// No such key or session.
    #[error("API key or session not found, or expired")]
    AccessUnknown,
    /// The person has not just shown both factors.
    #[error("no matching successful sign-in was found")]
    SignInUnknown,
    /// Something could replace a factor of administrators.
    #[error(
        "the console requires both a password verified by Watchword and a second factor; \
         neither can be skipped"
    )]
    ConsoleNeedsBoth,
    /// Anybody could sign in under any name.
    #[error("the portal requires a password verified by Watchword")]
    PortalNeedsPassword,
    /// An administrator does not offer it to this user.
    #[error("this option is not enabled for this user")]
    NotOffered,
    /// The second factor was shown too long ago.
    #[error("verify your second factor again to continue")]
    SecondFactorNeeded,
    /// Without it, the user could not log in.
    #[error("the only remaining method cannot be removed; replace it or report it as lost")]
    LastMethod,
    /// It has ended, or has worked already.
    #[error("enrolment not found or expired")]
    EnrolmentUnknown,
    /// Somebody has objected already, or the time is over.
    #[error("this link has already been used or has expired")]
    NoticeUnknown,
    /// The setting `portal.open` says so for this user.
    #[error("the portal is disabled")]
    PortalClosed,
    /// The setting `portal.apps_max` allows no further app.
    #[error("the maximum number of smartphones has been reached; replace an existing one")]
    TooManyApps,
    /// The name is taken.
    #[error("sync source {0:?} already exists")]
    SourceExists(Arc<str>),
    /// No such source.
    #[error("sync source not found")]
    SourceUnknown,
    /// Something about the source makes no sense, as the sentence says.
    #[error("{0}")]
    SourceInvalid(Arc<str>),
    /// The source with this name changes nobody for now.
    #[error("sync source {0:?} is paused; resume it first")]
    SourcePaused(Arc<str>),
    /// The source with this name needs the directory or client.
    #[error("in use by sync source {0:?}; remove the sync source first")]
    UsedBySource(Arc<str>),
    /// Another run has written since this one began, or the source was changed.
    #[error("this sync was cancelled because the sync source changed or another sync started")]
    RunSuperseded,
    /// Only the user's source can change this.
    #[error(
        "sync source {name:?} manages {what}; make the change in the source, or unlink the user \
         first"
    )]
    OwnedBySource {
        /// The name of the source.
        name: Arc<str>,
        /// What was to be changed, as in "this user's groups".
        what: Arc<str>,
    },
    /// The user has no source.
    #[error("the user is not linked to a sync source")]
    NotLinked,
    /// The name is taken.
    #[error("group {0:?} already exists")]
    GroupExists(Arc<str>),
    /// No such group.
    #[error("group not found")]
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
    #[error("the certificate order was modified by another request")]
    OrderSuperseded,
    /// The login, or another one for the same sign-in, has let somebody in already.
    #[error("this sign-in has already been redeemed")]
    RedeemedAlready,
    /// The attempt is no recent accept of this user at this client.
    #[error(
        "no matching successful sign-in found for this user and application in the last 5 minutes"
    )]
    NotRedeemable,
    /// A client cannot have this rule for passkeys or browsers.
    #[error("{0}")]
    BrowserPolicyInvalid(Arc<str>),
    /// A client cannot have this old server, as the sentence says.
    #[error("{0}")]
    OldServerInvalid(Arc<str>),
    /// The user has no remembered browser with this id.
    #[error("remembered browser not found")]
    BrowserUnknown,
    /// The client remembers no browsers, or the session has not just begun with an everyday method.
    #[error(
        "a browser can be remembered only if the application allows it, and only immediately \
         after a sign-in with a second factor other than a recovery code or security questions"
    )]
    BrowserNotRemembered,
    /// Two nodes cannot share a name.
    #[error(
        "the name {name} is already used by node {node}; choose a different name or remove that \
         node first"
    )]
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
    #[error("the lease was modified by another request")]
    LeaseChanged,
    /// Something refers to the group.
    #[error("group {name:?} is in use by {by}; remove it there first")]
    GroupInUse {
        /// The group.
        name: Arc<str>,
        /// One of the things that refer to it.
        by: Arc<str>,
    },
    /// The members of this group come from a directory.
    #[error("group {0:?} is synced from a directory; add members there")]
    GroupSynced(Arc<str>),
    /// The group with this name mirrors that group of the source already.
    #[error("this group is already synced as {0:?}")]
    GroupMirrored(Arc<str>),
    /// The role has a permission of owners.
    #[error(
        "a group cannot have role {0:?} if it can manage administrators, create backups or read keys; assign it to individual users"
    )]
    RoleNotForGroups(Arc<str>),
    /// An owner's end date could leave the cluster without one.
    #[error("an owner cannot have an end date")]
    OwnerEnds,
    /// No such shared policy.
    #[error("policy not found")]
    PolicyUnknown,
    /// The name is taken.
    #[error("policy {0:?} already exists")]
    PolicyExists(Arc<str>),
    /// These clients use the policy.
    #[error("the policy is in use by {0}; assign another policy there first")]
    PolicyInUse(Arc<str>),
    /// A client that uses the policy cannot have its new rules.
    #[error("application {client:?} uses this policy: {why}")]
    PolicyUnfit {
        /// The client.
        client: Arc<str>,
        /// The client's own refusal.
        why: Arc<str>,
    },
    /// The console and the portal have no list of groups.
    #[error(
        "the console and the portal cannot be limited to groups; use roles, or the portal.open setting for a group"
    )]
    BuiltInLimited,
    /// Nothing replaces the second factor at the client with this name.
    #[error("application {0:?} does not allow user exemptions")]
    ExemptionImpossible(Arc<str>),
    /// The user is not exempt there.
    #[error("exemption not found")]
    ExemptionUnknown,
    /// The session has shown only a weaker method.
    #[error("this change requires a passkey; verify with your passkey, or contact your help desk")]
    PasskeyNeeded,
    /// The setting `recovery.verify_caller` demands a verification first.
    #[error("verify the caller first, or request a second administrator's approval")]
    CallerUnverified,
    /// The duration of a drill is out of range.
    #[error("a drill must last between {} seconds and {} hours", DRILL_MS.start() / 1000, DRILL_MS.end() / 3_600_000)]
    DrillDuration,
    /// Only one drill runs at a time.
    #[error("drill {0} is still running; wait until it ends, or stop it")]
    DrillRunning(u64),
    /// There is nothing to stop.
    #[error("no drill is running")]
    DrillNotRunning,
    /// A drill must not cause an outage.
    #[error(
        "no other node is ready to answer RADIUS requests; add a node, or check the status of the other nodes"
    )]
    DrillLeavesNoNode,
    /// The change would shorten a log's life, or silence a recipient.
    #[error(
        "only an owner can shorten log retention, or remove or redirect the recipients of alerts, \
         notices and logs"
    )]
    OversightNeedsOwner,
    /// The user was erased, or deleted too long ago.
    #[error("this user can no longer be restored")]
    NotRestorable,
    /// A revert would take the last allowed group from a client.
    #[error(
        "reverting would leave the application without allowed groups, which allows all users; \
         add another group first"
    )]
    RevertWouldOpen,
    /// There is no such campaign.
    #[error("the campaign does not exist")]
    CampaignUnknown,
    /// Another campaign has this name.
    #[error("a campaign named {0:?} already exists")]
    CampaignExists(Arc<str>),
    /// The campaign cannot work like this.
    #[error("{0}")]
    CampaignInvalid(Arc<str>),
    /// The user is protected from deletion, for this reason.
    #[error("the user is on hold ({0}); release the hold first")]
    UserHeld(Arc<str>),
    /// The user has no such note.
    #[error("the note does not exist")]
    NoteUnknown,
    /// An invitation cannot let this user choose a password, for this reason.
    #[error("the invitation cannot let the user choose a password: {0}")]
    NoPasswordChoice(Arc<str>),
    /// A recovery is requested by one person, and approved by another.
    #[error("a recovery must be requested by one signed-in administrator and approved by another")]
    TwoPeopleNeeded,
    /// No verification or request is open for the user.
    #[error("no such verification or recovery request is pending; it may have expired")]
    HelpCallUnknown,
    /// The user has no temporary access pass.
    #[error("temporary access pass not found")]
    AccessPassUnknown,
    /// The time or the uses of a pass are out of range.
    #[error(
        "a temporary access pass must last between 10 minutes and 7 days, and allow 1 to 100 uses"
    )]
    AccessPassMalformed,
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
    /// The name of a shared policy.
    PolicyName,
    /// The name of a campaign.
    CampaignName,
    /// A note on a user.
    Note,
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Profile => "a name, email address or group",
            Self::Reason => "the reason",
            Self::Label => "the label",
            Self::Serial => "the serial number",
            Self::ClientName => "the application name",
            Self::Application => "the application display name",
            Self::Address => "the address",
            Self::NasIdentifier => "a NAS-Identifier",
            Self::DirectoryName => "the directory name",
            Self::BindName => "a name in the directory settings",
            Self::Filter => "the filter",
            Self::DictionaryName => "the dictionary name",
            Self::ProviderName => "the provider name",
            Self::Sender => "the sender",
            Self::Account => "the account name",
            Self::Question => "a security question",
            Self::Answer => "the expected provider response",
            Self::RoleName => "the role name",
            Self::Explanation => "the message to the user",
            Self::SourceName => "the sync source name",
            Self::PolicyName => "the policy name",
            Self::CampaignName => "the campaign name",
            Self::Note => "the note",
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
    /// Groups of the cluster.
    AllGroups,
    /// Groups that may use one client.
    AllowedGroups,
    /// Networks that one policy denies.
    DeniedNetworks,
    /// Shared policies.
    Policies,
    /// Exemptions of single users.
    UserExemptions,
    /// The models of authenticators that a policy allows.
    PasskeyModels,
    /// The certificates that attestations lead to.
    AttestationRoots,
    /// Campaigns.
    Campaigns,
    /// Notes on one user.
    Notes,
    /// Blocked gateways of the cluster.
    BlockedGateways,
}

impl fmt::Display for Countable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Users => "users",
            Self::Groups => "groups per user",
            Self::Devices => "methods per user",
            Self::Clients => "applications",
            Self::TrustedNetworks => "trusted networks per application",
            Self::Addresses => "IP addresses per application",
            Self::SettingChanges => "settings per change",
            Self::Nodes => "nodes",
            Self::Tokens => "join tokens",
            Self::Reseals => "secrets per re-encryption batch",
            Self::Directories => "directories",
            Self::Servers => "servers per directory",
            Self::Trusted => "trusted certificates per directory",
            Self::Sources => "primary authentication sources per application",
            Self::Dictionaries => "dictionaries",
            Self::FactorGroups => "group policies per application",
            Self::ReplyRules => "reply rules per application",
            Self::ReplyBytes => "bytes of reply rules per application",
            Self::FilteredAttributes => "attributes per reply filter",
            Self::Providers => "providers",
            Self::Recordings => "recordings",
            Self::Names => "aliases per user",
            Self::Roles => "roles",
            Self::Administrators => "administrators",
            Self::Grants => "roles per administrator",
            Self::Keys => "API keys",
            Self::SyncSources => "sync sources",
            Self::Rules => "rules per sync source",
            Self::BatchPeople => "users per batch",
            Self::ScimGroups => "groups per SCIM client",
            Self::LookupAccounts => "service accounts per application",
            Self::NasIdentifiers => "NAS-Identifiers per application",
            Self::AllGroups => "groups",
            Self::AllowedGroups => "allowed groups per application",
            Self::DeniedNetworks => "denied networks per policy",
            Self::Policies => "policies",
            Self::UserExemptions => "user exemptions",
            Self::PasskeyModels => "passkey models per policy",
            Self::AttestationRoots => "attestation roots",
            Self::Campaigns => "campaigns",
            Self::Notes => "notes per user",
            Self::BlockedGateways => "blocked gateways",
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
