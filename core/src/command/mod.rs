//! Everything that can be written into the log.
//!
//! A released variant or struct is never edited: a new shape is a new variant at the end. One file
//! per group holds the data of its commands and what each does to the state.

mod about;
mod access;
mod attempt;
mod challenge;
mod change;
mod client;
mod data_key;
mod device;
mod dictionary;
mod directory;
mod enrolment;
mod feature;
mod guarded;
mod name;
mod node;
mod notice;
mod provider;
mod recording;
mod role;
mod setting;
mod user;

use core::net::IpAddr;
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use smol_str::SmolStr;

pub use access::{NewKey, NewSession};
pub use attempt::{Conclude, Finding, FirstProof, Proof};
pub use challenge::{Open, Opened, Report, Unreached};
pub use change::Change;
pub use client::{ClientFields, PutClient, RadiusFields};
pub use data_key::Resealed;
pub use device::{ActivateApp, NewDevice};
pub use dictionary::PutDictionary;
pub use directory::PutDirectory;
pub use enrolment::{NewEnrolment, NewMethod};
pub(crate) use feature::FIRST_FEATURE_LEVEL;
pub use feature::{EXACT_FEATURE_LEVEL, FEATURE_LEVEL};
pub use guarded::{Guarded, RecordDigest, Seen};
pub use node::{Admit, Found, NodeChange};
pub use provider::PutProvider;
pub use user::{NewPassword, NewPin, NewUser, ShownBy, UserChange};

use crate::access::permission::Permission;
use crate::access::role::Grant;
use crate::client::RadiusHabits;
use crate::history::record::Signed;
use crate::id::{
    AccessId, ChallengeId, ClientId, DeviceId, DirectoryId, EnrolmentId, ProviderId, TokenId,
    UserId,
};
use crate::limits::{DICTIONARY_BYTES_MAX, NODES_MAX};
use crate::login::attempt::{Attempt, Verdict};
use crate::login::held_reply::HeldReply;
use crate::login::open_challenge::{LoginMark, TextDigest};
use crate::mutant::Mutant;
use crate::node::NodeId;
use crate::recording::{Recording, Spoken};
use crate::sealed::{KeyId, Sealed};
use crate::settings::{SettingError, Value};
use crate::state::State;
use crate::time::Timestamp;
use crate::user::activation::CodeDigest;
use crate::user::app_token;
use crate::user::name_index::FullName;

/// One log entry: what to do, and when the leader proposed it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The leader's clock. `apply` clamps it so that the state's time never runs backwards.
    pub time: Timestamp,
    /// The command.
    pub command: Command,
}

/// Everything that can change the state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    /// Adds a user, with devices.
    AddUser(Box<NewUser>),
    /// Changes what an administrator may edit.
    ChangeUser {
        /// The user.
        user: UserId,
        /// The change.
        change: UserChange,
    },
    /// Removes a user and all devices.
    DeleteUser {
        /// The user.
        user: UserId,
    },
    /// Refuses every attempt of the user until unblocked, or until a time.
    BlockUser {
        /// The user.
        user: UserId,
        /// The reason.
        reason: Arc<str>,
        /// The administrator who does it.
        by: Arc<str>,
        /// How long, in milliseconds; `None` for ever.
        for_ms: Option<u64>,
    },
    /// Lifts a block and any lock.
    UnblockUser {
        /// The user.
        user: UserId,
        /// The reason, which may be empty.
        reason: Arc<str>,
        /// The administrator who does it.
        by: Arc<str>,
    },
    /// Lets the user log in once without a second factor.
    GrantBypass {
        /// The user.
        user: UserId,
        /// The reason.
        reason: Arc<str>,
        /// The administrator who does it.
        by: Arc<str>,
        /// How long, in milliseconds.
        for_ms: u64,
    },
    /// Enrols a device, or puts a token in stock.
    AddDevice {
        /// The owner. `None`: the token goes into stock.
        user: Option<UserId>,
        /// The device.
        device: NewDevice,
    },
    /// Gives a token in stock to a user, or puts a user's back.
    AssignDevice {
        /// The device.
        device: DeviceId,
        /// The new owner. `None`: the token goes back into stock.
        user: Option<UserId>,
    },
    /// Removes a device.
    RevokeDevice {
        /// The device.
        device: DeviceId,
    },
    /// Moves a device to the place that two consecutive passcodes have shown; both are used up.
    ResyncDevice {
        /// The device.
        device: DeviceId,
        /// Time step or counter of the first of the two passcodes.
        first: u64,
    },
    /// Adds a client.
    AddClient(PutClient),
    /// Replaces a client.
    EditClient(PutClient),
    /// Removes a client.
    RemoveClient {
        /// The client.
        client: ClientId,
    },
    /// Records what an accepted login has shown about a RADIUS client.
    LearnClient {
        /// The client.
        client: ClientId,
        /// The habits to add.
        habits: RadiusHabits,
    },
    /// Adds a directory.
    AddDirectory(PutDirectory),
    /// Replaces a directory.
    EditDirectory(PutDirectory),
    /// Removes a directory.
    RemoveDirectory {
        /// The directory.
        directory: DirectoryId,
    },
    /// Records that a server of a RADIUS target signs answers that need not be signed.
    LearnServer {
        /// The directory.
        directory: DirectoryId,
        /// The revision of the directory whose server it is.
        revision: u64,
        /// Its number.
        server: u8,
    },
    /// Changes settings, all or none.
    ChangeSettings {
        /// The administrator who does it.
        by: Arc<str>,
        /// The revision of the settings that the change was made against, if that matters.
        if_revision: Option<u64>,
        /// Key and new value; `None` goes back to the default.
        changes: Vec<(Arc<str>, Option<Value>)>,
    },
    /// Allows the commands of a newer feature level. Proposed only when every member understands
    /// it.
    EnableFeature {
        /// The level.
        level: u32,
    },
    /// Decides an attempt.
    Conclude(Conclude),
    /// Holds a directory's reply until the challenge is answered.
    HoldReply(HeldReply),
    /// Founds the cluster: its certificate authority and first node.
    Found(Box<Found>),
    /// Makes a token that admits nodes.
    CreateToken {
        /// Drawn at random by the proposer.
        token: TokenId,
        /// The token's public key, a DER SubjectPublicKeyInfo.
        public_key: Arc<[u8]>,
        /// How long it admits nodes, in milliseconds.
        for_ms: u64,
        /// How many nodes it admits.
        uses: u32,
    },
    /// Takes a token back.
    RevokeToken {
        /// The token.
        token: TokenId,
    },
    /// Admits a node that has shown a token.
    AdmitNode(Box<Admit>),
    /// Marks a node as removed, for ever.
    RemoveNode {
        /// The node.
        node: NodeId,
    },
    /// Changes what an administrator may edit of a node.
    EditNode {
        /// The node.
        node: NodeId,
        /// The change.
        change: NodeChange,
    },
    /// Continues with one node alone after a majority was lost: all others are removed, and a new
    /// epoch begins. Never proposed, only written by `recover` into the store of that node.
    Recover {
        /// The node that stays.
        node: NodeId,
    },
    /// Changes nothing: after it, every node takes the digest of its state.
    Checkpoint,
    /// Makes another data key the current one. Every node already holds it. Secrets that are sealed
    /// under the earlier key are refused from then on.
    UseKey {
        /// The key.
        key: KeyId,
        /// Its number: one more than that of the key before.
        generation: u64,
        /// The nodes that have the key.
        holders: Vec<NodeId>,
    },
    /// Seals secrets under the current data key that were sealed under an earlier one.
    Reseal {
        /// The secrets.
        items: Vec<Resealed>,
    },
    /// Drops the earlier data keys.
    RetireKeys {
        /// Number of the current one.
        generation: u64,
    },
    /// Adds or replaces a dictionary.
    PutDictionary(PutDictionary),
    /// Removes a dictionary.
    RemoveDictionary {
        /// The name of the dictionary.
        name: Arc<str>,
        /// The revision of the dictionaries at which the proposer checked that no other needs
        /// this one.
        if_revision: u64,
    },
    /// Stores a code that enrols an app.
    InviteApp {
        /// Digest of the code.
        digest: CodeDigest,
        /// The user whose app it will be.
        user: UserId,
        /// The administrator who does it.
        by: Arc<str>,
        /// How long the code is valid, in milliseconds.
        for_ms: u64,
    },
    /// Enrols an app by a code.
    ActivateApp(Box<ActivateApp>),
    /// Makes a login wait until its user has answered elsewhere.
    OpenChallenge(Box<Open>),
    /// Decides a login that waits.
    AnswerChallenge {
        /// The challenge.
        challenge: ChallengeId,
        /// The user's answer.
        answer: Report,
    },
    /// Adds a provider of texts or calls.
    AddProvider(Box<PutProvider>),
    /// Replaces a provider.
    EditProvider(Box<PutProvider>),
    /// Removes a provider.
    RemoveProvider {
        /// The provider.
        provider: ProviderId,
    },
    /// Sets how to wake an app when a login waits for its user.
    SubscribeApp {
        /// The app.
        device: DeviceId,
        /// How, sealed for the device's id.
        push: Sealed,
    },
    /// Records that an administrator gets the keys of devices. The node hands them out only after
    /// this.
    ExportDevices {
        /// The devices.
        devices: Vec<DeviceId>,
        /// The administrator who gets them.
        by: Arc<str>,
    },
    /// Sets the PIN that a user has chosen. In a call, this approves the login as well.
    RenewPin {
        /// The user.
        user: UserId,
        /// Revision of the PIN that the user has shown.
        old: u64,
        /// The login that has shown it.
        shown_by: ShownBy,
        /// The new one.
        pin: NewPin,
    },
    /// Decides several attempts, each as if it came alone. This lets refusals share an entry.
    ConcludeAll(Vec<Conclude>),
    /// Removes a way to wake an app, if the app still has it.
    UnsubscribeApp {
        /// The app.
        device: DeviceId,
        /// How it was woken.
        push: Sealed,
    },
    /// Adds or replaces a recording.
    PutRecording {
        /// The prompt and its language.
        spoken: Spoken,
        /// The sound.
        sound: Recording,
    },
    /// Removes a recording.
    RemoveRecording {
        /// The prompt and its language.
        spoken: Spoken,
    },
    /// Makes a change if the record on which it rests is still the same. From feature level 2 on.
    IfUnchanged(Box<Guarded>),
    /// Puts the state's time back to the time of this entry, because clocks that ran ahead stamped
    /// earlier entries.
    CorrectTime,
    /// Decides a login that waits, like [`Command::AnswerChallenge`], by a text. A provider may
    /// deliver the text twice. From feature level 2 on.
    AnswerByText {
        /// The challenge.
        challenge: ChallengeId,
        /// The user's answer.
        answer: Report,
        /// A digest of the text, which counts only once.
        text: TextDigest,
    },
    /// Decides an attempt, like [`Command::Conclude`]. The client may ask for the same login with
    /// another request. From feature level 2 on.
    ConcludeLogin {
        /// What the node has found.
        conclude: Conclude,
        /// Shows which requests are the same login: a keyed hash of the client, the user and
        /// everything that the client says about the session.
        mark: LoginMark,
    },
    /// Records what an accepted login has shown about one address of a RADIUS client. From feature
    /// level 2 on.
    LearnAddress {
        /// The client.
        client: ClientId,
        /// The revision of the client at the time of the login.
        revision: u64,
        /// The address that the login came from.
        address: IpAddr,
        /// The habits to add for this address.
        habits: RadiusHabits,
    },
    /// Adds a user, like [`Command::AddUser`], who has further names. From feature level 2 on.
    AddNamedUser {
        /// The user.
        user: Box<NewUser>,
        /// The further names.
        names: Vec<FullName>,
    },
    /// Changes the further names of a user. From feature level 2 on.
    ChangeNames {
        /// The user.
        user: UserId,
        /// Names to add.
        add: Vec<FullName>,
        /// Names to take away.
        remove: Vec<FullName>,
    },
    /// Makes a change for somebody, once. From feature level 2 on.
    Change(Box<Change>),
    /// Adds or replaces a role. From feature level 2 on.
    PutRole {
        /// Its name.
        name: Arc<str>,
        /// What it allows.
        permissions: Vec<Permission>,
    },
    /// Removes a role. From feature level 2 on.
    RemoveRole {
        /// Its name.
        name: Arc<str>,
    },
    /// Gives a user roles in place of those before. From feature level 2 on.
    GrantRoles {
        /// The user.
        user: UserId,
        /// The roles. None: the user is no administrator any more.
        grants: Vec<Grant>,
    },
    /// Records that several nodes have signed the history. From feature level 2 on.
    SignHistory(Box<Signed>),
    /// Gives a program a key. From feature level 2 on.
    AddKey(NewKey),
    /// Signs somebody in. From feature level 2 on.
    OpenSession(NewSession),
    /// Ends a key or a session. From feature level 2 on.
    EndAccess {
        /// The key or session.
        access: AccessId,
    },
    /// Ends all sessions of a user. From feature level 2 on.
    EndSessions {
        /// The user.
        user: UserId,
    },
    /// Records that a key was used. Nodes do that once a day at most. From feature level 2 on.
    NoteUse {
        /// The key.
        access: AccessId,
    },
    /// Makes a login wait, like [`Command::OpenChallenge`], and tells its user something about it.
    /// From feature level 2 on.
    OpenExplained {
        /// The login.
        open: Box<Open>,
        /// The text for the user.
        text: Arc<str>,
    },
    /// Removes a user, if there still is one, and has the nodes erase their records about the person.
    /// From feature level 2 on.
    ErasePerson {
        /// The user.
        user: UserId,
    },
    /// Lets a user try a method, which counts as soon as it has worked. From feature level 2 on.
    BeginEnrolment(Box<NewEnrolment>),
    /// Forgets a method that a user was trying. From feature level 2 on.
    CancelEnrolment {
        /// The method.
        enrolment: EnrolmentId,
    },
    /// Removes a device that its user has lost, even if it is the last. From feature level 2 on.
    LoseDevice {
        /// The device.
        device: DeviceId,
    },
    /// Gives a user recovery codes or questions in place of the earlier ones. From feature level 2 on.
    RenewSheet {
        /// The user.
        user: UserId,
        /// The new codes or questions.
        device: NewDevice,
    },
    /// Somebody has shown a second factor again, in a session. From feature level 2 on.
    ShowAgain {
        /// The session.
        session: AccessId,
        /// Number of the attempt.
        attempt: u64,
    },
    /// Records that somebody was told of a change. From feature level 2 on.
    NoteTold {
        /// The number of the notice.
        notice: u64,
    },
    /// Somebody who was told of a change has not made it: undoes it, and blocks the account. From
    /// feature level 2 on.
    Object {
        /// The number of the notice.
        notice: u64,
    },
    /// An app has made the key of the passcodes that it shows. From feature level 2 on.
    GiveAppKey {
        /// The app.
        device: DeviceId,
        /// The key, sealed for the device's id.
        key: Sealed,
    },
    /// A user says that a login was somebody else's. From feature level 2 on.
    DisownLogin {
        /// The user.
        user: UserId,
        /// The session in which the user says so. All others end.
        session: AccessId,
        /// Which login it was, for the record.
        reason: Arc<str>,
    },
    /// Invites a user to enrol an app in the place of a device, which ends when the app is there. From
    /// feature level 2 on.
    InviteInstead {
        /// Digest of the code.
        digest: CodeDigest,
        /// The user.
        user: UserId,
        /// The administrator who invites.
        by: Arc<str>,
        /// How long the code counts, in milliseconds.
        for_ms: u64,
        /// The user's old phone.
        old: DeviceId,
    },
    /// Records how much of the history the syslog server has. From feature level 2 on.
    NoteForwarded {
        /// The number of the first record that it lacks.
        next: u64,
    },
    /// Ends the code of a user's invitation. From feature level 2 on.
    WithdrawInvitation {
        /// The user.
        user: UserId,
    },
}

/// The result of an entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Applied {
    /// It carried no command (the first entry of a term, a membership change).
    Nothing,
    /// It succeeded.
    Done,
    /// It would have broken a rule and changed nothing.
    Refused(Refusal),
    /// It decided an attempt, or repeats an earlier decision on the same request.
    Concluded(Decision),
    /// The attempt was examined against a state that has changed since. Nothing was decided; the
    /// node examines it again.
    Stale,
    /// The node has this id.
    Admitted(NodeId),
    /// The login waits for its user.
    Opened(Opened),
    /// It decided these attempts, in order; `None`: as [`Applied::Stale`].
    ConcludedAll(Vec<Option<Decision>>),
}

/// A decided attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Decision {
    /// The verdict.
    pub verdict: Verdict,
    /// Number of the attempt in the record.
    pub attempt: u64,
    /// True when an earlier entry decided it and this one changed nothing.
    pub repeated: bool,
    /// Whether a directory's reply is held for it; see [`crate::login::held_reply`].
    pub has_reply: bool,
}

impl Decision {
    /// A repeated answer to a request that was decided earlier, as attempt number `attempt`.
    pub fn again(attempt: u64, earlier: &Attempt) -> Self {
        let Attempt { verdict, has_reply, .. } = *earlier;
        Self { verdict, attempt, repeated: true, has_reply }
    }
}

/// The reason why a change was refused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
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
    /// Without a serial number, nobody could find the token again.
    #[error("only a token with a serial number can lie in stock")]
    SerialMissing,
    /// The token must first be put back into stock.
    #[error("the token belongs to another user; release it first")]
    DeviceTaken,
    /// The user has this telephone already, and it would ring twice.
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
    #[error("{address} belongs to client {client:?} already")]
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
    #[error("client {0:?} asks this directory; give it another first factor before")]
    DirectoryInUse(Arc<str>),
    /// The directory's parameters make no sense.
    #[error(
        "a directory needs a server and a timeout of 100 ms to 30 s; one that is asked by LDAP needs certificates \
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
    #[error("an activation code is valid for one minute to one day")]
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
    #[error("{0} is missing, too long or holds control characters")]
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
    #[error("feature level {0} is not enabled")]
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
    #[error("the token is used up; make a new one with: watchword token create")]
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
    #[error("client {0:?} is no program: only clients that `client add sdk` has made have keys")]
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
}

/// A text that was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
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
        })
    }
}

/// Something whose number is bounded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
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
        })
    }
}

/// The entry's place in the log, and its time.
#[derive(Clone, Copy)]
pub(crate) struct Moment {
    /// Log index of the entry.
    pub(crate) index: u64,
    /// The state's time, clamped.
    pub(crate) now: Timestamp,
    /// The time that the leader's clock gave the entry. It may be earlier than that of the entry
    /// before. `apply` judges passcodes by this time: after a clock that was ahead is corrected,
    /// the clamped time is wrong until the right time reaches it.
    pub(crate) stamped: Timestamp,
}

impl Command {
    /// The feature level that must be enabled before this command may be proposed.
    pub fn feature_level(&self) -> u32 {
        match self {
            Self::AddUser(_)
            | Self::ChangeUser { .. }
            | Self::DeleteUser { .. }
            | Self::BlockUser { .. }
            | Self::UnblockUser { .. }
            | Self::GrantBypass { .. }
            | Self::AssignDevice { .. }
            | Self::RevokeDevice { .. }
            | Self::ResyncDevice { .. }
            | Self::RemoveClient { .. }
            | Self::LearnClient { .. }
            | Self::AddDirectory(_)
            | Self::EditDirectory(_)
            | Self::RemoveDirectory { .. }
            | Self::LearnServer { .. }
            | Self::PutDictionary(_)
            | Self::RemoveDictionary { .. }
            | Self::ChangeSettings { .. }
            | Self::EnableFeature { .. }
            | Self::ConcludeAll(_)
            | Self::HoldReply(_)
            | Self::InviteApp { .. }
            | Self::ActivateApp(_)
            | Self::RemoveProvider { .. }
            | Self::SubscribeApp { .. }
            | Self::UnsubscribeApp { .. }
            | Self::PutRecording { .. }
            | Self::RemoveRecording { .. }
            | Self::RenewPin { .. }
            | Self::ExportDevices { .. }
            | Self::Found(_)
            | Self::CreateToken { .. }
            | Self::RevokeToken { .. }
            | Self::AdmitNode(_)
            | Self::RemoveNode { .. }
            | Self::EditNode { .. }
            | Self::Recover { .. }
            | Self::Checkpoint
            | Self::UseKey { .. }
            | Self::Reseal { .. }
            | Self::RetireKeys { .. } => 1,
            Self::AddClient(put) | Self::EditClient(put) => put.feature_level(),
            Self::AnswerChallenge { answer, .. } => answer.feature_level(),
            Self::AddDevice { device, .. } => device.kind.feature_level(),
            Self::Conclude(conclude) => conclude.feature_level(),
            Self::OpenChallenge(open) => {
                open.first.feature_level().max(open.unanswered.feature_level())
            }
            Self::AddProvider(put) | Self::EditProvider(put) => put.fields.gateway.feature_level(),
            Self::IfUnchanged(_)
            | Self::AnswerByText { .. }
            | Self::CorrectTime
            | Self::ConcludeLogin { .. }
            | Self::LearnAddress { .. }
            | Self::AddNamedUser { .. }
            | Self::ChangeNames { .. }
            | Self::Change(_)
            | Self::PutRole { .. }
            | Self::RemoveRole { .. }
            | Self::GrantRoles { .. }
            | Self::SignHistory(_)
            | Self::AddKey(_)
            | Self::OpenSession(_)
            | Self::EndAccess { .. }
            | Self::EndSessions { .. }
            | Self::NoteUse { .. }
            | Self::OpenExplained { .. }
            | Self::ErasePerson { .. }
            | Self::BeginEnrolment(_)
            | Self::CancelEnrolment { .. }
            | Self::LoseDevice { .. }
            | Self::DisownLogin { .. }
            | Self::RenewSheet { .. }
            | Self::ShowAgain { .. }
            | Self::NoteTold { .. }
            | Self::InviteInstead { .. }
            | Self::WithdrawInvitation { .. }
            | Self::NoteForwarded { .. }
            | Self::Object { .. }
            | Self::GiveAppKey { .. } => EXACT_FEATURE_LEVEL,
        }
    }

    /// The device that it takes from a user.
    pub(crate) fn removed_device(&self) -> Option<DeviceId> {
        match self.unguarded() {
            Self::RevokeDevice { device }
            | Self::LoseDevice { device }
            | Self::AssignDevice { device, user: None } => Some(*device),
            _ => None,
        }
    }

    /// The change itself, without the condition under which it is made.
    pub(crate) fn unguarded(&self) -> &Self {
        match self {
            Self::IfUnchanged(guarded) => guarded.command.unguarded(),
            command => command,
        }
    }

    /// Applies the command. Every change of the state passes here.
    pub(crate) fn apply(&self, state: &mut State, at: Moment) -> Applied {
        if self.feature_level() > state.feature_level {
            return Applied::Refused(Refusal::FeatureDisabled(self.feature_level()));
        }
        if !data_key::permits(state, self) && !Mutant::AdmitOtherKeys.is_active() {
            return Applied::Refused(Refusal::DataKeyReplaced);
        }
        let done = match self {
            Self::AddUser(new) => user::add(state, at, new),
            Self::AddNamedUser { user, names } => name::add_user(state, at, user, names),
            Self::ChangeNames { user, add, remove } => name::change(state, *user, add, remove),
            Self::Change(change) => return change::apply(state, at, change),
            Self::PutRole { name, permissions } => role::put(state, name, permissions),
            Self::RemoveRole { name } => role::remove(state, name),
            Self::GrantRoles { user, grants } => role::grant(state, *user, grants),
            Self::SignHistory(signed) => state.sign_history(signed),
            Self::AddKey(new) => access::add_key(state, at, new),
            Self::OpenSession(new) => access::open_session(state, at, new),
            Self::EndAccess { access } => access::end(state, at, *access),
            Self::EndSessions { user } => access::end_sessions(state, at, *user),
            Self::NoteUse { access } => {
                state.accesses.note_use(*access, at.now);
                Ok(())
            }
            Self::ChangeUser { user, change } => user::change(state, at, *user, change),
            Self::BeginEnrolment(new) => enrolment::begin(state, at, new),
            Self::CancelEnrolment { enrolment } => enrolment::cancel(state, *enrolment),
            Self::LoseDevice { device } => device::revoke(state, *device),
            Self::RenewSheet { user, device } => device::renew(state, at, *user, device),
            Self::ShowAgain { session, attempt } => {
                access::show_again(state, at, *session, *attempt)
            }
            Self::NoteTold { notice } => {
                state.notices.note_told(*notice);
                Ok(())
            }
            Self::DisownLogin { user, session, .. } => notice::disown(state, at, *user, *session),
            Self::Object { notice } => notice::object(state, at, *notice),
            Self::DeleteUser { user } => user::delete(state, at, *user),
            Self::ErasePerson { user } => user::erase(state, at, *user),
            Self::BlockUser { user, reason, by, for_ms } => {
                user::block(state, at, *user, reason, by, *for_ms)
            }
            Self::UnblockUser { user, reason, by } => user::unblock(state, at, *user, reason, by),
            Self::GrantBypass { user, reason, by, for_ms } => {
                user::grant_bypass(state, at, *user, reason, by, *for_ms)
            }
            Self::AddDevice { user, device } => device::add(state, at, *user, device),
            Self::AssignDevice { device, user } => device::assign(state, *device, *user),
            Self::RevokeDevice { device } => device::revoke(state, *device),
            Self::ResyncDevice { device, first } => device::resync(state, at, *device, *first),
            Self::AddClient(client) => client::add(state, at, client),
            Self::EditClient(client) => client::edit(state, at, client),
            Self::RemoveClient { client } => client::remove(state, at, *client),
            Self::LearnClient { client, habits } => client::learn(state, at, *client, *habits),
            Self::LearnAddress { client, revision, address, habits } => {
                client::learn_address(state, at, (*client, *revision), *address, *habits)
            }
            Self::AddDirectory(put) => directory::add(state, at, put),
            Self::EditDirectory(put) => directory::edit(state, at, put),
            Self::RemoveDirectory { directory } => directory::remove(state, at, *directory),
            Self::LearnServer { directory, revision, server } => {
                directory::learn(state, at, *directory, *revision, *server)
            }
            Self::PutDictionary(put) => dictionary::put(state, at, put),
            Self::RemoveDictionary { name, if_revision } => {
                dictionary::remove(state, at, name, *if_revision)
            }
            Self::ChangeSettings { by, if_revision, changes } => {
                setting::change(state, at, by, *if_revision, changes)
            }
            Self::EnableFeature { level } => feature::enable(state, *level),
            Self::Conclude(conclude) => return attempt::conclude(state, at, conclude),
            Self::ConcludeLogin { conclude, mark } => {
                return attempt::conclude_login(state, at, conclude, *mark);
            }
            Self::ConcludeAll(all) => return attempt::conclude_all(state, at, all),
            Self::HoldReply(reply) => attempt::hold(state, at, reply),
            Self::InviteApp { digest, user, by, for_ms } => {
                device::invite(state, at, *digest, (*user, by), *for_ms, None)
            }
            Self::InviteInstead { digest, user, by, for_ms, old } => {
                device::invite(state, at, *digest, (*user, by), *for_ms, Some(*old))
            }
            Self::WithdrawInvitation { user } => device::withdraw_invitation(state, *user),
            Self::NoteForwarded { next } => {
                // An earlier leader's entry may come late.
                state.forwarded = state.forwarded.map(|known| known.max(*next));
                Ok(())
            }
            Self::ActivateApp(new) => device::activate(state, at, new),
            Self::OpenChallenge(open) => return challenge::open(state, at, open),
            Self::OpenExplained { open, text } => {
                return challenge::open_explained(state, at, open, text);
            }
            Self::AnswerChallenge { challenge, answer } => {
                return challenge::answer(state, at, *challenge, *answer);
            }
            Self::AnswerByText { challenge, answer, text } => {
                let is_new = state.heard_texts.hear(*text, at.now) || Mutant::HearAgain.is_active();
                return match is_new {
                    true => challenge::answer(state, at, *challenge, *answer),
                    false => Applied::Done,
                };
            }
            Self::AddProvider(put) => provider::add(state, at, put),
            Self::EditProvider(put) => provider::edit(state, at, put),
            Self::RemoveProvider { provider } => provider::remove(state, *provider),
            Self::PutRecording { spoken, sound } => recording::put(state, *spoken, sound),
            Self::RemoveRecording { spoken } => recording::remove(state, *spoken),
            Self::ExportDevices { devices, by } => device::export(state, at, devices, by),
            Self::SubscribeApp { device, push } => device::subscribe(state, *device, push),
            Self::GiveAppKey { device, key } => app_token::give(state, at, *device, key),
            Self::UnsubscribeApp { device, push } => device::unsubscribe(state, *device, push),
            Self::RenewPin { user, old, shown_by, pin } => {
                return user::renew_pin(state, at, *user, (*old, *shown_by), pin)
                    .unwrap_or_else(Applied::Refused);
            }
            Self::Found(found) => node::found(state, at, found),
            Self::CreateToken { token, public_key, for_ms, uses } => {
                node::create_token(state, at, *token, public_key, *for_ms, *uses)
            }
            Self::RevokeToken { token } => node::revoke_token(state, *token),
            Self::AdmitNode(admit) => {
                return node::admit(state, at, admit).unwrap_or_else(Applied::Refused);
            }
            Self::RemoveNode { node } => node::remove(state, at, *node),
            Self::EditNode { node, change } => node::edit(state, *node, change),
            Self::Recover { node } => {
                node::recover(state, at, *node);
                Ok(())
            }
            Self::IfUnchanged(guarded) => return guarded::apply(state, at, guarded),
            Self::Checkpoint => Ok(()),
            Self::CorrectTime => {
                state.put_back(at.stamped);
                Ok(())
            }
            Self::UseKey { key, generation, holders } => {
                data_key::use_key(state, at, *key, *generation, holders)
            }
            Self::Reseal { items } => data_key::reseal(state, at, items),
            Self::RetireKeys { generation } => data_key::retire(state, at, *generation),
        };
        done.map_or_else(Applied::Refused, |()| Applied::Done)
    }
}

/// Checks a text that people wrote: bounded, no control characters, not empty if `required`.
fn check_text(text: &str, required: bool, what: Text) -> Result<(), Refusal> {
    let fits = text.len() <= crate::limits::TEXT_BYTES_MAX && !text.chars().any(char::is_control);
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
