//! Format 4, released as 2f9dcf6. It never changes.

use std::sync::Arc;

use ipnet::IpNet;
use smol_str::SmolStr;

use super::layout::{additions, layouts};
use crate::access::Access;
use crate::access::permission::Permission;
use crate::access::revocation::Issuer;
use crate::access::role::Grant;
use crate::alone::JournalItem;
use crate::client::{
    ClientPolicy, ExemptionScope, Exemptions, Expiring, Expiry, GroupFactor, LdapClient,
    MappedAttribute, MfaClass, NameFormat, OidcClient, PolicyRules, ProxyClient, RememberRule,
    SamlClient, SecondFactor, SharedPolicy, UserAttribute, UserExemption, WebClient,
};
use crate::command::{
    AddGroup, Countable, ExemptUser, GrantGroupRoles, LinkGroup, NoteTest, PutPolicy, RecordDigest,
    RecordVersion, RemoveGroup, RemovePolicy, RenameGroup, RequestRun, SyncGroups, SyncPeople,
    Text, UserChange,
};
use crate::command::{
    ApproveRecovery, AskForPasskey, ConfirmCall, EndCall, IssueAccessPass, LoginClaim,
    NoteVerification, Proof, RequestRecovery, ResetGuesses, RevokeAccessPass, SetAttestationRoots,
    Typed,
};
use crate::command::{
    AssignApplicationName, Command, DismissFraudReport, EndLapsedSessions, IncompleteLogin,
    OpenPortalSession, RecordIncomplete, Refusal, SetEapCertificate, SettleLogouts,
};
use crate::data_key::Secret;
use crate::factor::Factor;
use crate::factor::recovery::RecoveryDigest;
use crate::group::{Group, GroupOrigin};
use crate::https::{Acme, AcmeChallenge, AcmeKeyType, Https, HttpsCertificate};
use crate::id::{
    AccessId, ClientId, DeviceId, GroupId, ObjectId, PolicyId, RequestId, SourceId, UserId,
};
use crate::login::attempt::{Acceptance, Attempt, Exemption, Reason};
use crate::login::browser::Browser;
use crate::login::challenge::burst::BurstAnswer;
use crate::login::lockout::admission::Entrance;
use crate::login::lockout::guess_budget::Guesses;
use crate::login::lockout::stored_passcode::StoredPasscodes;
use crate::login::lockout::{Lockout, PasswordMark, WrongPasswords};
use crate::login::memory::habits::Habits;
use crate::node::NodeId;
use crate::sparse::Sparse;
use crate::sync::{
    Departure, Linking, PersonProblem, RecentDepartures, RunTicket, ScimGroup, SourceLimits,
    SourceLink, SourcePerson, SyncRule, SyncSource, SyncedAttribute, Turnover,
};
use crate::time::Timestamp;
use crate::user::Profile;
use crate::user::User;
use crate::user::attribute::{Attribute, Attributes};
use crate::user::device::{Device, Passkey};
use crate::user::name::UserName;
use crate::user::naming::application::{PinnedName, Reservation};
use crate::user::notice::NoticeKind;
use crate::user::recovery::{AccessPass, CallerCheck, HelpCall};
use crate::user::strength::{EnrolledBy, PasskeyGrade, PasskeyModel, PasskeyRule, PasskeyTraits};
use crate::web::{ClientSession, PendingLogout};

additions! { V4:
    struct User {
        has_unvouched_mail: bool,
    }
    struct Access {
        withheld: Arc<[Permission]>,
        voucher: Option<EnrolledBy>,
    }
    struct Lockout {
        passwords: Option<WrongPasswords>,
    }
    struct LoginClaim {
        entrance: Entrance,
        typed: Typed,
    }
    struct Device {
        enrolled_by: Option<EnrolledBy>,
    }
    struct Passkey {
        traits: Option<PasskeyTraits>,
    }
    struct NoteVerification {
        first_attempt: Option<u64>,
    }
    enum Proof {
        64 => AccessPass { digest: RecoveryDigest },
    }
    enum Acceptance {
        64 => AccessPass,
    }
    enum NoticeKind {
        64 => AccessPass,
        65 => Guessing,
        66 => GuessBudgetSpent,
    }
    enum JournalItem {
        6 => Guess { user: UserId, cost: u32 },
        7 => BlindGuess { user: UserId, cost: u32 },
    }
    struct Acme {
        key_type: AcmeKeyType,
    }
    enum AcmeChallenge {
        2 => Dns,
    }
    struct Attempt {
        delay_ms: u32,
        has_local_password: bool,
    }
    struct BurstAnswer {
        remote: SmolStr,
    }
    struct Https {
        eap_certificate: Option<HttpsCertificate>,
    }
    enum Secret {
        64 => EapKey,
    }
    struct RequestRun {
        relinking: Linking,
    }
    struct SyncSource {
        relinking: Linking,
        limits: SourceLimits,
        attributes: Arc<[SyncedAttribute]>,
    }
    struct SyncRule {
        excludes: bool,
    }
    struct SyncPeople {
        turnover_to_come: Vec<(GroupId, Turnover)>,
    }
    struct SourcePerson {
        member_of: Vec<ObjectId>,
    }
    struct SourceLink {
        local_groups: Arc<[Arc<str>]>,
        departures: Arc<[Departure]>,
    }
    struct ScimGroup {
        feeds: Option<GroupId>,
    }
    struct Grant {
        via: Option<GroupId>,
    }
    struct Profile {
        valid_until: Option<Timestamp>,
        attributes: Sparse<Attributes>,
    }
    struct UserChange {
        valid_until: Option<Option<Timestamp>>,
        attributes: Option<Attributes>,
    }
    struct LdapClient {
        allows_listing: bool,
    }
    struct WebClient {
        group_filter: Arc<[Arc<str>]>,
        signals_phishing_resistance: bool,
    }
    struct OidcClient {
        has_full_claims: bool,
        attributes: Arc<[MappedAttribute]>,
        audience: Arc<str>,
        access_token_seconds: Option<u32>,
        id_token_seconds: Option<u32>,
        refresh_repeat_seconds: u32,
        backchannel_logout_uri: Arc<str>,
    }
    struct SamlClient {
        name_format: Option<NameFormat>,
        mfa_class: MfaClass,
        logout_url: Arc<str>,
    }
    struct ProxyClient {
        attributes: Arc<[MappedAttribute]>,
    }
    enum UserAttribute {
        6 => GivenName,
        7 => Surname,
        8 => Sid,
        9 => DirectoryId,
        10 => ImmutableId,
        11 => Attribute(Arc<str>),
        12 => Fixed(Arc<str>),
    }
    struct ClientSession {
        repeatable_until: Option<Timestamp>,
    }
    struct ClientPolicy {
        allowed_groups: Arc<[Arc<str>]>,
        denied_networks: Arc<[IpNet]>,
        expiries: Arc<[Expiry]>,
        shared: Option<PolicyId>,
        passkeys: PasskeyRule,
    }
    enum Exemption {
        3 => User,
    }
    enum RecordVersion {
        64 => Policy(PolicyId, Option<RecordDigest>),
        65 => AttestationRoots([u8; 32]),
    }
    enum Text {
        64 => PolicyName,
    }
    enum Countable {
        64 => AllGroups,
        65 => AllowedGroups,
        66 => DeniedNetworks,
        67 => Policies,
        68 => UserExemptions,
        69 => PasskeyModels,
        70 => AttestationRoots,
    }
    enum NoteTest {
        2 => SignIn { user: Option<UserId>, name: SmolStr },
        3 => Directory { user: Option<UserId>, name: SmolStr },
    }
    enum PersonProblem {
        9 => NameOutsideDomains(Arc<str>),
        10 => MailOutsideDomains(Arc<str>),
    }
    enum Reason {
        54 => PromptUnanswered,
        55 => DirectoryUnavailable,
        56 => ClusterUnavailable,
        57 => NodeFailed,
        58 => DomainUnknown,
        59 => NetworkDenied,
        60 => AccountEnded,
        61 => GuessBudgetSpent,
        62 => Inactive,
        63 => Throttled,
    }
    enum Refusal {
        232 => ApplicationNameTaken(Arc<str>),
        233 => OwnFactorNeeded,
        234 => GroupInUse { name: Arc<str>, by: Arc<str> },
        235 => GroupSynced(Arc<str>),
        236 => GroupMirrored(Arc<str>),
        237 => RoleNotForGroups(Arc<str>),
        238 => OwnerEnds,
        239 => PolicyUnknown,
        240 => PolicyExists(Arc<str>),
        241 => PolicyInUse(Arc<str>),
        242 => PolicyUnfit { client: Arc<str>, why: Arc<str> },
        243 => BuiltInLimited,
        244 => ExemptionImpossible(Arc<str>),
        245 => ExemptionUnknown,
        246 => PasskeyNeeded,
        247 => CallerUnverified,
        248 => TwoPeopleNeeded,
        249 => HelpCallUnknown,
        250 => AccessPassUnknown,
        251 => AccessPassMalformed,
    }
    enum Command {
        205 => RecordIncomplete(RecordIncomplete),
        206 => DismissFraudReport(DismissFraudReport),
        207 => OpenPortalSession(OpenPortalSession),
        208 => AssignApplicationName(AssignApplicationName),
        215 => SetEapCertificate(SetEapCertificate),
        216 => AddGroup(AddGroup),
        217 => RenameGroup(RenameGroup),
        218 => LinkGroup(LinkGroup),
        219 => RemoveGroup(RemoveGroup),
        220 => GrantGroupRoles(GrantGroupRoles),
        221 => SyncGroups(SyncGroups),
        222 => PutPolicy(PutPolicy),
        223 => RemovePolicy(RemovePolicy),
        224 => ExemptUser(ExemptUser),
        240 => ApproveRecovery(ApproveRecovery),
        241 => AskForPasskey(AskForPasskey),
        242 => ConfirmCall(ConfirmCall),
        243 => EndCall(EndCall),
        244 => IssueAccessPass(IssueAccessPass),
        245 => RequestRecovery(RequestRecovery),
        246 => ResetGuesses(ResetGuesses),
        247 => RevokeAccessPass(RevokeAccessPass),
        248 => SetAttestationRoots(SetAttestationRoots),
        249 => EndLapsedSessions(EndLapsedSessions),
        250 => SettleLogouts(SettleLogouts),
    }
}

layouts! { V4:
    enum AcmeKeyType {
        0 => EcdsaP256,
        1 => Rsa2048,
    }
    struct RecordIncomplete(Vec<IncompleteLogin>)
    struct IncompleteLogin {
        request: RequestId,
        time: Timestamp,
        client: ClientId,
        username: SmolStr,
        user: Option<UserId>,
        remote: SmolStr,
        browser: Browser,
        reason: Reason,
    }
    struct DismissFraudReport {
        user: UserId,
    }
    struct OpenPortalSession {
        id: AccessId,
        digest: [u8; 32],
        parent: AccessId,
    }
    struct AssignApplicationName {
        user: UserId,
        name: SmolStr,
    }
    struct SetEapCertificate {
        certificate: Option<HttpsCertificate>,
    }
    struct SourceLimits {
        domains: Arc<[Arc<str>]>,
        groups: Option<Arc<[Arc<str>]>>,
    }
    struct StoredPasscodes {
        token: DeviceId,
        client: ClientId,
        moving_factors: Arc<[u64]>,
        index: u64,
    }
    struct PinnedName {
        name: SmolStr,
        account: UserName,
    }
    struct Group {
        name: Arc<str>,
        origin: Option<GroupOrigin>,
        grants: Arc<[Grant]>,
        members: u32,
        departures: RecentDepartures,
    }
    struct GroupOrigin {
        source: SourceId,
        object: ObjectId,
        name: Arc<str>,
        dn: Arc<str>,
        is_missing: bool,
    }
    struct RecentDepartures {
        since: Timestamp,
        count: u32,
    }
    struct Departure {
        group: GroupId,
        hold: u64,
    }
    struct Turnover {
        joins: u32,
        departures: u32,
    }
    struct AddGroup {
        id: GroupId,
        name: Arc<str>,
        origin: Option<GroupOrigin>,
    }
    struct RenameGroup {
        group: GroupId,
        name: Arc<str>,
    }
    struct LinkGroup {
        group: GroupId,
        origin: GroupOrigin,
    }
    struct RemoveGroup {
        group: GroupId,
    }
    struct GrantGroupRoles {
        group: GroupId,
        grants: Vec<Grant>,
    }
    struct SyncGroups {
        source: SourceId,
        run: RunTicket,
        node: NodeId,
        groups: Vec<GroupOrigin>,
    }
    struct SharedPolicy {
        name: Arc<str>,
        rules: PolicyRules,
    }
    struct PolicyRules {
        require_user_match: bool,
        second_factor: SecondFactor,
        second_factor_of: Arc<[GroupFactor]>,
        trusted_networks: Arc<[IpNet]>,
        denied_networks: Arc<[IpNet]>,
        remembering: Option<RememberRule>,
        remember_browser_ms: u64,
        exemptions: Exemptions,
        expiries: Arc<[Expiry]>,
        passkeys: PasskeyRule,
    }
    struct Expiry {
        of: Expiring,
        until: Timestamp,
    }
    enum Expiring {
        0 => PasswordOnly,
        1 => Group(Arc<str>),
        2 => TrustedNetwork(IpNet),
        3 => UnknownUsers,
        4 => DisabledUsers,
        5 => Undelivered,
    }
    struct PutPolicy {
        id: PolicyId,
        policy: SharedPolicy,
    }
    struct RemovePolicy {
        policy: PolicyId,
    }
    struct UserExemption {
        until: Option<Timestamp>,
        reason: Arc<str>,
        by: Arc<str>,
    }
    enum ExemptionScope {
        0 => Client(ClientId),
        1 => Policy(PolicyId),
    }
    struct ExemptUser {
        user: UserId,
        scope: ExemptionScope,
        exemption: Option<UserExemption>,
    }
    struct ApproveRecovery {
        user: UserId,
        since: Timestamp,
    }
    struct AskForPasskey {
        user: UserId,
        number: u32,
    }
    struct ConfirmCall {
        user: UserId,
        session: AccessId,
        number: u32,
    }
    struct EndCall {
        user: UserId,
    }
    struct IssueAccessPass {
        user: UserId,
        digest: RecoveryDigest,
        for_ms: u64,
        uses: u32,
        reason: Arc<str>,
        by: Arc<str>,
    }
    struct RequestRecovery {
        user: UserId,
        reason: Arc<str>,
    }
    struct ResetGuesses {
        user: UserId,
        reason: Arc<str>,
    }
    struct RevokeAccessPass {
        user: UserId,
    }
    struct SetAttestationRoots {
        roots: Vec<Arc<[u8]>>,
    }
    struct WrongPasswords {
        unfamiliar: u32,
        is_closed: bool,
        recent: [u8; 12],
    }
    enum Entrance {
        0 => Password,
        1 => Session,
        2 => PasskeyAndPassword,
        3 => Proven,
    }
    enum Typed {
        0 => Plain,
        1 => Password(PasswordMark),
        2 => Response,
        3 => NoGuess,
        4 => TwoPasscodes,
        5 => DirectoryPassword(PasswordMark),
        6 => BlindGuess,
    }
    struct Guesses {
        spent: u32,
        blind: u32,
        count: u32,
        last: Timestamp,
    }
    struct Habits {
        origins: Arc<[u32]>,
        active: Timestamp,
    }
    struct PasskeyTraits {
        model: PasskeyModel,
        is_syncable: bool,
        is_synced: bool,
        attested_by: Option<[u8; 32]>,
    }
    enum PasskeyGrade {
        0 => Any,
        1 => DeviceBound,
        2 => Attested,
    }
    struct PasskeyRule {
        grade: PasskeyGrade,
        models: Arc<[PasskeyModel]>,
    }
    enum EnrolledBy {
        0 => Administrator,
        1 => Import,
        2 => Source,
        3 => Password,
        4 => Invitation,
        5 => LaterInvitation,
        6 => AccessPass,
        7 => Method(Factor),
        8 => Passkey(PasskeyGrade),
    }
    struct AccessPass {
        digest: RecoveryDigest,
        until: Timestamp,
        uses_left: u32,
        reason: Arc<str>,
        by: Arc<str>,
        issuer: Issuer,
    }
    struct HelpCall {
        helper: Issuer,
        since: Timestamp,
        check: CallerCheck,
        cleared: Option<Timestamp>,
    }
    enum CallerCheck {
        0 => Method,
        1 => Passkey { number: u32 },
        2 => Approval { reason: Arc<str> },
    }
    struct Attribute {
        name: SmolStr,
        value: SmolStr,
    }
    struct SyncedAttribute {
        name: Arc<str>,
        from: Arc<str>,
    }
    enum NameFormat {
        0 => Unspecified,
        1 => Uri,
        2 => Basic,
    }
    enum MfaClass {
        0 => Refeds,
        1 => Microsoft,
        2 => Password,
    }
    struct PendingLogout {
        client: ClientId,
        user: UserId,
        sid: AccessId,
        since: Timestamp,
    }
    struct EndLapsedSessions(Vec<(UserId, ClientId)>)
    struct SettleLogouts(Vec<PendingLogout>)
    enum Reservation {
        0 => User(UserId),
        1 => Namesake([u8; 16]),
        2 => Nobody,
    }
}

/// The settings that it adds. A node of an earlier level would refuse them.
pub(super) const SETTINGS: &[&str] = &[
    "app.previous_url",
    "console.idle_minutes",
    "eap.tls13",
    "invitation.needs_password",
    "ldap.port",
    "ldap.tls_port",
    "lockout.guess_budget",
    "lockout.spray_names",
    "notify.access_pass",
    "notify.guess_budget",
    "notify.guessing",
    "notify.waiting",
    "passkey.wait_hours",
    "prompt.two_passcodes",
    "recovery.verify_caller",
    "sync.syncrepl",
    "user.inactive_days",
    "user.realms",
];
