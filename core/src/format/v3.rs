//! Format 3, released as b681ed8. It never changes.
//!
//! `#[moved]` marks the fields that format 2 keeps in twins and side tables.

mod alone;
mod backup;
mod eap;
mod https;
mod import;
mod mail;
mod moving;
mod password;
mod setup;
mod sync;
mod vote;
mod web;

use core::net::IpAddr;
use std::sync::Arc;

use ipnet::IpNet;

use super::layout::{additions, layouts};
use crate::access::Access;
use crate::access::permission::Permission;
use crate::access::receipt::{EarlierKeys, KeptAnswer, Nonce, Receipt};
use crate::access::revocation::Issuer;
use crate::alone::DecidedAlone;
use crate::client::AddressAttribute;
use crate::client::EapMethod;
use crate::client::capabilities::AddressCapabilities;
use crate::client::reply_rule::{ReplyFilter, ReplyPolicy, ReplyRule};
use crate::client::{
    AdfsClient, Client, ClientKind, ClientPolicy, LdapClient, LookupAccount, PrivacyIdeaClient,
    RadiusClient, RadsecClient, Source, WebClient,
};
use crate::command::{AddFirstOwner, AddOwnerLink, NoteMailTest, ShowSetupList};
use crate::command::{
    AddSource, AddUser, AdmitNode, AnswerChallenge, Applied, ApproveLeavers, ClientFields, Command,
    Conclude, Countable, CreateToken, EditSource, EndRun, Finding, FirstProof, FollowUp, InviteApp,
    InvitePeople, KeepAnswer, LearnClient, LoginClaim, LoginOrigin, NodeChange, NoteInvited,
    OpenRequest, PutClient, PutScimGroup, RadiusFields, RecordDigest, RecordVersion, RedeemLogin,
    Refusal, RemoveApp, RemoveScimGroup, RemoveSource, RenameDevice, RequestRun, StartChallenge,
    SweepLeavers, SyncPeople, Text, UnlinkUser, UseKey,
};
use crate::command::{AdvanceDevice, BarImport, ImportDevice};
use crate::command::{AdvanceOrder, PutCertificate, RenewCertificate, SetAcme};
use crate::command::{ChallengeReport, EndTicket, NoteVerification};
use crate::command::{ChangePassword, NewPassword, RenewPassword};
use crate::command::{ChangeSigningKey, EndClientSession, EnterClient, OpenSession, RefreshTokens};
use crate::command::{ClaimReminder, StartReminders};
use crate::command::{ForgetBrowsers, Proof, RememberBrowser};
use crate::command::{HandIn, ReclaimLeases, RenewLease, ReturnLease, SetDeputy};
use crate::command::{LinkEntraByName, SetEntraLink};
use crate::command::{NoteAlerts, NoteTest};
use crate::command::{NoteBackup, NoteDownload, ScheduleBackups, StopBackups};
use crate::data_key::Secret;
use crate::directory::{Ldap, Trust};
use crate::factor::Factor;
use crate::factor::recovery::RecoveryDigest;
use crate::id::{
    AccessId, BrowserId, ClientId, DeviceId, DirectoryId, ObjectId, ProviderId, RequestId,
    SigningKeyId, SourceId, UserId,
};
use crate::login::access::old_server::OldServer;
use crate::login::attempt::{Acceptance, Asker, Attempt, Reason};
use crate::login::browser::{Browser, BrowserName, System};
use crate::login::challenge::ChallengeRef;
use crate::login::challenge::burst::{BurstAnswer, Follower};
use crate::login::challenge::open_challenge::{LoginMark, OpenChallenge, SmsDigest};
use crate::login::challenge::unfinished::{LoginProgress, PasswordDue};
use crate::login::memory::redemption::Redemption;
use crate::login::memory::remembered_browser::{BrowserDigest, RememberedBrowser};
use crate::node::{JoinToken, Node, NodeId, VotePolicy};
use crate::provider::{Gateway, MailOptions, OAuth, OAuthGrant, ProviderFields, WebhookFormat};
use crate::sealed::{KeyId, Sealed};
use crate::sync::{DirectoryPreset, PersonOutcome, SourceLink};
use crate::time::Timestamp;
use crate::user::activation::Activation;
use crate::user::device::{Device, Kind, Passkey, PhoneOrigin};
use crate::user::import::ImportMark;
use crate::user::name_index::FullName;
use crate::user::notice::{Notice, NoticeAuthor, NoticeKind, RemovedMethod};
use crate::user::{Bypass, Method, Password, User};
use crate::web::WebSession;

additions! { V3:
    struct User {
        #[moved] names: Arc<[FullName]>,
        link: Option<Arc<SourceLink>>,
    }
    struct Device {
        #[moved] token: Option<Arc<Device>>,
        issuer: Option<Box<Issuer>>,
        origin: Option<PhoneOrigin>,
        imported: Option<Arc<ImportMark>>,
    }
    enum Kind {
        6 => ScratchCodes { key: Sealed, codes: Arc<[RecoveryDigest]> },
    }
    struct Password {
        is_temporary: bool,
    }
    struct NewPassword {
        is_temporary: bool,
    }
    enum FirstProof {
        109 => Expired { directory: DirectoryId, revision: u64, is_reset: bool },
        113 => Passkey { source: Source, revision: u64 },
        140 => Session { sid: AccessId },
    }
    enum LoginProgress {
        109 => PasswordDue(PasswordDue),
    }
    enum Method {
        4 => Passkey as passkey,
    }
    enum ChallengeReport {
        11 => Left,
    }
    struct Passkey {
        transports: Arc<[Arc<str>]>,
    }
    enum Asker {
        5 => HelpDesk,
    }
    enum Reason {
        48 => CounterFell,
        49 => EntryUnknown,
        50 => EntryMismatch,
        51 => NotInGroup,
        52 => NotItsTurn,
        53 => NeedsCluster,
    }
    enum Acceptance {
        16 => Burst,
        113 => PasskeyAlone(DeviceId),
        114 => Browser,
        115 => OldServer,
        140 => Session,
    }
    enum Proof {
        113 => Browser { digest: BrowserDigest },
        115 => OldServer { directory: DirectoryId, revision: u64 },
        140 => Session { sid: AccessId },
    }
    struct ClientPolicy {
        passkey_alone: bool,
        remember_browser_ms: u64,
        catalogue_entry: Arc<str>,
        old_server: Option<OldServer>,
        address_attribute: Option<AddressAttribute>,
        eap: Arc<[EapMethod]>,
    }
    enum ClientKind {
        3 => Ldap(LdapClient),
        4 => PrivacyIdea(PrivacyIdeaClient),
        5 => Adfs(AdfsClient),
        6 => Web(WebClient),
    }
    enum ClientFields {
        3 => Ldap(LdapClient),
        4 => PrivacyIdea(PrivacyIdeaClient),
        5 => Adfs(AdfsClient),
        6 => Web(WebClient),
    }
    enum Gateway {
        9 => Webhook { origin: Arc<str>, format: WebhookFormat, trust: Trust },
    }
    struct ProviderFields {
        mail: MailOptions,
    }
    struct Activation {
        #[moved] replaces: Option<DeviceId>,
        issuer: Option<Issuer>,
        portal_only_from: Option<Timestamp>,
    }
    struct Bypass {
        issuer: Option<Issuer>,
    }
    struct Notice {
        more: Arc<[NoticeKind]>,
        author: Option<NoticeAuthor>,
        removed: Arc<[RemovedMethod]>,
    }
    enum NoticeKind {
        4 => PinRemoved,
        5 => Password,
        6 => Mail,
        7 => Renamed { name: Arc<str> },
    }
    struct JoinToken {
        issuer: Option<Issuer>,
        for_witness: bool,
    }
    struct CreateToken {
        for_witness: bool,
    }
    struct Node {
        name: Option<Arc<str>>,
        site: Option<Arc<str>>,
        is_witness: bool,
    }
    struct AdmitNode {
        name: Option<Arc<str>>,
        host_name: Option<Arc<str>>,
        site: Option<Arc<str>>,
        is_witness: bool,
    }
    struct NodeChange {
        name: Option<Arc<str>>,
        site: Option<Arc<str>>,
        vote: Option<VotePolicy>,
    }
    struct OpenChallenge {
        #[moved] explanation: Option<Arc<str>>,
        followers: Arc<[Follower]>,
    }
    struct Client {
        #![earlier(crate::format::v1::ReplyInPolicy)]
        #[moved] valid_since: Option<u64>,
    }
    struct PutClient {
        #![earlier(crate::format::v1::ReplyInPolicy)]
    }
    struct RadiusClient {
        #[moved] reply: ReplyPolicy,
        shared_address: bool,
        nas_identifiers: Arc<[Arc<str>]>,
    }
    struct RadiusFields {
        #[moved] reply: ReplyPolicy,
        shared_address: bool,
        nas_identifiers: Arc<[Arc<str>]>,
    }
    struct RadsecClient {
        #[moved] reply: ReplyPolicy,
    }
    struct AddUser {
        #[moved] aliases: Vec<FullName>,
    }
    struct InviteApp {
        #[moved] replaces: Option<DeviceId>,
    }
    struct OpenSession {
        replaces: Option<AccessId>,
    }
    struct Access {
        browser: Browser,
        web: Option<Arc<WebSession>>,
    }
    struct Attempt {
        browser: Browser,
        is_of_session: bool,
        alone: Option<Arc<DecidedAlone>>,
    }
    struct LoginClaim {
        follow_up: FollowUp,
        browser: Browser,
        note: Option<u64>,
    }
    struct Conclude {
        #[moved] mark: Option<LoginMark>,
    }
    struct StartChallenge {
        #[moved] explanation: Option<Arc<str>>,
    }
    struct AnswerChallenge {
        #[moved] sms: Option<SmsDigest>,
    }
    struct LearnClient {
        #[moved] origin: Option<LoginOrigin>,
        gateway: u64,
    }
    struct AddressCapabilities {
        gateway: u64,
    }
    struct UseKey {
        request_keys: Vec<Sealed>,
    }
    enum Secret {
        60 => HttpsKey,
        61 => AcmeAccountKey,
        62 => AcmeCertificateKey,
        40 => BackupPassphrase,
        63 => SigningKey(SigningKeyId),
    }
    enum Refusal {
        93 => OwnersShutOut,
        190 => ImportBarred,
        170 => OwnerExists,
        171 => OwnerLinkUnknown,
        94 => SourceExists(Arc<str>),
        95 => SourceUnknown,
        96 => SourceInvalid(Arc<str>),
        97 => SourcePaused(Arc<str>),
        98 => UsedBySource(Arc<str>),
        99 => RunSuperseded,
        100 => OwnedBySource { name: Arc<str>, what: Arc<str> },
        101 => NotLinked,
        102 => GroupExists(Arc<str>),
        103 => GroupUnknown,
        104 => LdapClientInvalid(Arc<str>),
        230 => CertificateInvalid(Arc<str>),
        231 => OrderSuperseded,
        109 => PasswordReplaced,
        110 => AdfsClientInvalid(Arc<str>),
        111 => RedeemedAlready,
        112 => NotRedeemable,
        113 => NodeNameTaken { name: Arc<str>, node: NodeId },
        160 => ScheduleInvalid(Arc<str>),
        114 => NodeInvalid(Arc<str>),
        115 => BrowserPolicyInvalid(Arc<str>),
        116 => BrowserUnknown,
        117 => BrowserNotRemembered,
        180 => OldServerInvalid(Arc<str>),
        140 => WebInvalid(Arc<str>),
        200 => LeaseInvalid(Arc<str>),
        201 => LeaseChanged,
    }
    enum Text {
        18 => SourceName,
        19 => NasIdentifier,
    }
    enum Countable {
        26 => SyncSources,
        27 => Rules,
        28 => BatchPeople,
        29 => ScimGroups,
        30 => LookupAccounts,
        31 => NasIdentifiers,
    }
    enum Applied {
        8 => Synchronised(Vec<PersonOutcome>),
    }
    enum Permission {
        20 => Provision,
    }
    enum RecordVersion {
        5 => Source(SourceId, Option<RecordDigest>),
    }
    struct Ldap {
        domain: Arc<str>,
        preset: Option<DirectoryPreset>,
    }
    enum Command {
        #![earlier(crate::format::v2::Twins)]
        80 => OpenRequest(OpenRequest),
        81 => KeepAnswer(KeepAnswer),
        82 => AddSource(AddSource),
        83 => EditSource(EditSource),
        84 => RemoveSource(RemoveSource),
        85 => RequestRun(RequestRun),
        86 => SyncPeople(SyncPeople),
        87 => EndRun(EndRun),
        88 => ApproveLeavers(ApproveLeavers),
        89 => SweepLeavers(SweepLeavers),
        90 => InvitePeople(InvitePeople),
        91 => NoteInvited(NoteInvited),
        92 => UnlinkUser(UnlinkUser),
        93 => PutScimGroup(PutScimGroup),
        94 => RemoveScimGroup(RemoveScimGroup),
        230 => PutCertificate(PutCertificate),
        231 => SetAcme(SetAcme),
        232 => RenewCertificate(RenewCertificate),
        233 => AdvanceOrder(AdvanceOrder),
        100 => RedeemLogin(RedeemLogin),
        170 => AddOwnerLink(AddOwnerLink),
        171 => AddFirstOwner(AddFirstOwner),
        172 => ShowSetupList(ShowSetupList),
        173 => NoteMailTest(NoteMailTest),
        113 => RememberBrowser(RememberBrowser),
        114 => ForgetBrowsers(ForgetBrowsers),
        109 => RenewPassword(RenewPassword),
        110 => ChangePassword(ChangePassword),
        101 => EndTicket(EndTicket),
        174 => NoteVerification(NoteVerification),
        175 => NoteAlerts(NoteAlerts),
        176 => NoteTest(NoteTest),
        119 => RemoveApp(RemoveApp),
        160 => ScheduleBackups(ScheduleBackups),
        161 => StopBackups(StopBackups),
        162 => NoteBackup(NoteBackup),
        163 => NoteDownload(NoteDownload),
        129 => RenameDevice(RenameDevice),
        180 => ImportDevice(ImportDevice),
        181 => AdvanceDevice(AdvanceDevice),
        182 => BarImport(BarImport),
        123 => StartReminders(StartReminders),
        124 => ClaimReminder(ClaimReminder),
        140 => EnterClient(EnterClient),
        141 => RefreshTokens(RefreshTokens),
        142 => EndClientSession(EndClientSession),
        143 => ChangeSigningKey(ChangeSigningKey),
        150 => SetEntraLink(SetEntraLink),
        151 => LinkEntraByName(LinkEntraByName),
        200 => SetDeputy(SetDeputy),
        201 => ReclaimLeases(ReclaimLeases),
        202 => RenewLease(RenewLease),
        203 => ReturnLease(ReturnLease),
        204 => HandIn(HandIn),
    }
}

layouts! { V3:
    enum Issuer {
        0 => Host,
        1 => User,
        2 => Administrator(UserId),
        3 => Key(AccessId),
    }
    struct RemoveApp {
        device: DeviceId,
        even_if_last: bool,
    }
    struct OpenRequest {
        request: RequestId,
        key: KeyId,
        nonce: Nonce,
    }
    struct KeepAnswer {
        request: RequestId,
        nonce: Nonce,
        about: Option<UserId>,
        answer: Sealed,
    }
    struct Receipt {
        request: RequestId,
        nonce: Nonce,
        index: u64,
        until: Timestamp,
        answer: KeptAnswer,
    }
    enum KeptAnswer {
        0 => Missing,
        1 => Sealed { about: Option<UserId>, answer: Sealed },
        2 => Erased,
    }
    struct EarlierKeys {
        keys: Vec<Sealed>,
        until: Timestamp,
    }
    enum WebhookFormat {
        0 => Json,
        1 => Teams,
        2 => Slack,
        3 => PagerDuty,
    }
    struct MailOptions {
        ehlo_name: Arc<str>,
        oauth: Option<OAuth>,
    }
    struct OAuth {
        grant: OAuthGrant,
        token_url: Arc<str>,
        client_id: Arc<str>,
        scope: Arc<str>,
    }
    enum OAuthGrant {
        0 => ClientSecret,
        1 => ServiceAccount,
    }
    struct ReplyPolicy {
        rules: Arc<[ReplyRule]>,
        filter: ReplyFilter,
    }
    struct Browser {
        name: Option<BrowserName>,
        system: Option<System>,
    }
    enum BrowserName {
        0 => Edge,
        1 => Opera,
        2 => Samsung,
        3 => Firefox,
        4 => Chrome,
        5 => Safari,
    }
    enum System {
        0 => Windows,
        1 => IPhone,
        2 => IPad,
        3 => Android,
        4 => ChromeOs,
        5 => Mac,
        6 => Linux,
    }
    struct FollowUp {
        new_pin: bool,
        passcode: bool,
    }
    struct LdapClient {
        addresses: Arc<[IpNet]>,
        lookup_accounts: Arc<[LookupAccount]>,
        burst_ms: u64,
        require_tls: bool,
        tell_reasons: bool,
    }
    struct PrivacyIdeaClient {
        addresses: Arc<[IpNet]>,
    }
    enum LookupAccount {
        0 => Entry { dn: Arc<str>, object: Option<ObjectId> },
        1 => User(UserId),
    }
    struct AdfsClient {
        host: Arc<str>,
        is_after_password: bool,
    }
    struct NoteAlerts {
        sent: Arc<[u64]>,
    }
    enum NoteTest {
        0 => Phone(DeviceId),
        1 => Provider(ProviderId),
    }
    struct EndTicket {
        ticket: ChallengeRef,
    }
    struct NoteVerification {
        user: UserId,
        result: Arc<str>,
    }
    struct RedeemLogin {
        client: ClientId,
        user: Option<UserId>,
        redemption: Redemption,
    }
    struct RenameDevice {
        device: DeviceId,
        label: Arc<str>,
    }
    struct Redemption {
        attempt: u64,
        sign_in: RequestId,
        request: RequestId,
    }
    struct RememberBrowser {
        id: BrowserId,
        digest: BrowserDigest,
        user: UserId,
        session: AccessId,
    }
    struct ForgetBrowsers {
        user: UserId,
        browser: Option<BrowserId>,
    }
    struct RememberedBrowser {
        id: BrowserId,
        user: UserId,
        client: ClientId,
        digest: BrowserDigest,
        attempt: u64,
        factor: Factor,
        browser: Browser,
        from: Arc<str>,
        since: Timestamp,
        until: Timestamp,
        used: Option<Timestamp>,
    }
    struct Follower {
        unanswered: LoginClaim,
        first: FirstProof,
    }
    struct BurstAnswer {
        user: UserId,
        client: ClientId,
        client_revision: u64,
        finding: Finding,
        since: Timestamp,
    }
    struct LoginOrigin {
        revision: u64,
        address: IpAddr,
    }
}

/// The settings that it adds. A node of an earlier level would refuse them.
pub(super) const SETTINGS: &[&str] = &[
    "cluster.dead_voter_seconds",
    "cluster.preferred_site",
    "invitation.days",
    "notify.address",
    "notify.changes_by_others",
    "notify.enrol_message",
    "notify.password",
    "notify.pin_removed",
    "notify.renamed",
    "passkey.origins",
    "passkey.seconds",
    "password.length_min",
    "password.self_service",
    "prompt.approve",
    "prompt.call",
    "prompt.ended",
    "prompt.next_passcode",
    "prompt.no_passkey",
    "prompt.refused",
    "prompt.reply",
    "reminder.days",
    "sign_in.seconds",
    "soap.enabled",
    "syslog.framing",
    "syslog.transport",
    "text.help_desk_message",
    "user.time_zone",
    "web.session_hours",
];
