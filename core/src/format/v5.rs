//! Format 5, released as d1a78b4. It never changes.

use core::net::IpAddr;
use std::sync::Arc;

use ipnet::IpNet;
use smol_str::SmolStr;

use super::layout::{additions, layouts};
use crate::access::Access;
use crate::access::role::Grant;
use crate::alone::JournalItem;
use crate::campaign::outreach::{CampaignCode, EmailState, NewCode, Outreach};
use crate::campaign::{Campaign, CampaignStatus, Goal, Progress};
use crate::client::{
    ClaimType, ClientPolicy, ExemptionScope, FirstFactor, LdapClient, MappedAttribute,
    NameIdFormat, SamlClient, SecondFactor, Source, UserExemption,
};
use crate::command::{
    AddNote, AddTotals, AdvanceMeasuredTime, ChoosePassword, Command, Countable,
    DisconnectDecision, DisconnectResult, DisconnectUser, EndDrill, EndLapsedGrants, FollowUp,
    ForgetGateway, HoldUser, IncompleteLogin, InviteApp, IssueLetter, LoginClaim, NewPassword,
    NoteAccounting, NoteActivity, NoteCoverage, NoteDrillRequests, NoteGateways, NotePasskeySynced,
    NoteProgress, NoteReportMailed, PutCampaign, RecordIncidents, Refusal, RemindCampaign,
    RemoveCampaign, RemoveNote, RestoreUser, Revert, ReviewDisconnects, SettleAuditNotices,
    SettleDisconnects, SkipPrompt, StagedTransaction, StartDrill, StopDrill, Text, TrackEmails,
    Transaction, Typed,
};
use crate::factor::Factor;
use crate::gateway::{
    AccountingEvent, AccountingReport, DisconnectOutcome, DisconnectRule, DisconnectTarget, Drill,
    DrillEnd, DrillEnding, DrillRequest, DrillVerdict, GatewayResult, GatewaySession, Handling,
    IgnoredSignIn, RadiusGateway, RecentDisconnect, SessionAttribute, SessionDescription,
    SessionKey, SessionStatus, SessionValue, Sighting, SignInKey, Trial, TrialStage,
};
use crate::history::notice::{AlertRoutes, AuditNotice, AuditTopic};
use crate::history::record::Event;
use crate::history::retention::{Retention, RetentionHold};
use crate::history::{Digest, Segment};
use crate::id::{
    AccessId, CampaignId, ClientId, DeviceId, DirectoryId, GroupId, ObjectId, PolicyId, ProviderId,
    RequestId, SourceId, TokenId, UserId,
};
use crate::incident::{Incident, IncidentDelivery};
use crate::login::access::evidence::Evidence;
use crate::login::access::gap::Exception;
use crate::login::access::requirement::Requirement;
use crate::login::attempt::{Acceptance, Attempt, Reason};
use crate::login::lockout::admission::Entrance;
use crate::login::lockout::denied_input::{DeniedInput, InputMark};
use crate::login::lockout::guess_budget::Guesses;
use crate::login::lockout::recent_guesses::RecentGuesses;
use crate::login::memory::habits::Habits;
use crate::node::NodeId;
use crate::provider::{ProviderEntry, ProviderFields};
use crate::report::coverage::Coverage;
use crate::report::privilege::{Privilege, PrivilegeHolder, Tenure};
use crate::report::totals::{Series, TotalsBatch};
use crate::revert::{Edit, NextStep, RecordKey, Reversal, Slot, SlotKind, Trace};
use crate::sync::{RunCounts, SyncSource};
use crate::time::Timestamp;
use crate::user::activation::Activation;
use crate::user::annotation::{Annotations, Note};
use crate::user::deleted::DeletedUser;
use crate::user::device::Totp;
use crate::user::method_kind::MethodKind;
use crate::user::name::UserName;
use crate::user::name_index::FullName;
use crate::user::recovery::AccessPass;
use crate::user::strength::{AttestationFailure, PasskeyRule, PasskeyTraits};
use crate::user::{Bypass, User};
use crate::web::{ClientSession, EntraLink};

additions! { V5:
    struct Access {
        evidence: Option<Arc<Evidence>>,
    }

    struct ClientSession {
        evidence: Option<Arc<Evidence>>,
    }

    struct Bypass {
        used_in: Option<u64>,
    }

    struct AccessPass {
        first_attempt: u64,
        wrong_passwords: u32,
    }

    struct Totp {
        deviation: i32,
    }

    struct Guesses {
        recent: Option<RecentGuesses>,
    }

    struct ProviderFields {
        gets_updates: bool,
    }

    struct ClientPolicy {
        disconnect: Option<Arc<DisconnectRule>>,
    }

    struct LoginClaim {
        node: Option<NodeId>,
        gateway_session: Option<Arc<SessionDescription>>,
    }

    struct FollowUp {
        other_claim: bool,
    }

    struct Attempt {
        node: Option<NodeId>,
    }

    struct IncompleteLogin {
        node: Option<NodeId>,
    }

    struct Event {
        trace: Option<Arc<Trace>>,
    }

    struct Segment {
        audit_before: Option<Digest>,
        measured_until: Timestamp,
    }

    struct Activation {
        campaign: Option<CampaignCode>,
        chooses_password: bool,
    }

    struct InviteApp {
        chooses_password: bool,
    }

    struct SyncSource {
        usernames: Arc<[(ObjectId, FullName)]>,
    }

    struct LdapClient {
        shares_passcodes: bool,
    }

    struct MappedAttribute {
        claim_type: Option<ClaimType>,
    }

    struct SamlClient {
        other_name_id_formats: Arc<[NameIdFormat]>,
    }

    struct PasskeyTraits {
        attestation_failure: Option<AttestationFailure>,
    }

    struct RunCounts {
        groups: u64,
    }

    enum FirstFactor {
        2 => UserSource(Arc<[Source]>),
    }

    enum Text {
        128 => CampaignName,
        129 => Note,
    }

    enum Countable {
        128 => Campaigns,
        129 => Notes,
    }

    enum JournalItem {
        8 => GatewaySession(Box<GatewaySession>),
    }

    enum Refusal {
        260 => DrillDuration,
        261 => DrillRunning(u64),
        262 => DrillNotRunning,
        263 => DrillLeavesNoNode,
        264 => OversightNeedsOwner,
        265 => NotRestorable,
        266 => RevertWouldOpen,
        267 => CampaignUnknown,
        268 => CampaignExists(Arc<str>),
        269 => CampaignInvalid(Arc<str>),
        270 => UserHeld(Arc<str>),
        271 => NoteUnknown,
        272 => NoPasswordChoice(Arc<str>),
    }

    enum Typed {
        7 => Guess(InputMark),
        8 => Mistake(InputMark),
        9 => Repeat(InputMark),
    }

    enum Entrance {
        4 => AccessPass,
    }

    enum Reason {
        64 => PasskeySynced,
    }

    enum Command {
        251 => EndLapsedGrants(EndLapsedGrants),
        252 => NoteActivity(NoteActivity),
        253 => NotePasskeySynced(NotePasskeySynced),
        254 => RecordIncidents(RecordIncidents),
        255 => Transaction(Transaction),
        256 => NoteGateways(NoteGateways),
        257 => ForgetGateway(ForgetGateway),
        258 => StartDrill(StartDrill),
        259 => StopDrill(StopDrill),
        260 => EndDrill(EndDrill),
        261 => NoteDrillRequests(NoteDrillRequests),
        262 => NoteAccounting(NoteAccounting),
        263 => DisconnectUser(DisconnectUser),
        264 => ReviewDisconnects(ReviewDisconnects),
        265 => SettleDisconnects(SettleDisconnects),
        266 => AdvanceMeasuredTime(AdvanceMeasuredTime),
        267 => SettleAuditNotices(SettleAuditNotices),
        268 => RestoreUser(RestoreUser),
        269 => Revert(Revert),
        270 => AddTotals(AddTotals),
        271 => NoteCoverage(NoteCoverage),
        272 => NoteReportMailed(NoteReportMailed),
        273 => PutCampaign(PutCampaign),
        274 => RemoveCampaign(RemoveCampaign),
        275 => RemindCampaign(RemindCampaign),
        276 => IssueLetter(IssueLetter),
        277 => TrackEmails(TrackEmails),
        278 => NoteProgress(NoteProgress),
        279 => SkipPrompt(SkipPrompt),
        280 => AddNote(AddNote),
        281 => RemoveNote(RemoveNote),
        282 => HoldUser(HoldUser),
        283 => ChoosePassword(ChoosePassword),
    }
}

layouts! { V5:
    enum ClaimType {
        0 => Text,
        1 => List,
        2 => Boolean,
        3 => Number,
    }

    enum AttestationFailure {
        0 => Missing,
        1 => UnsupportedFormat,
        2 => UnknownRoot,
        3 => Expired,
        4 => InvalidCertificate,
        5 => InvalidSignature,
    }

    struct Evidence {
        client: ClientId,
        by: Option<Acceptance>,
        attempt: u64,
        time: Timestamp,
        address: SmolStr,
        allowed: SecondFactor,
        passkeys: PasskeyRule,
    }

    struct Requirement {
        allowed: SecondFactor,
        passkeys: PasskeyRule,
    }

    struct EndLapsedGrants(Vec<UserId>)

    struct NoteActivity {
        user: UserId,
    }

    struct NotePasskeySynced {
        device: DeviceId,
    }

    struct RecordIncidents {
        removed: Vec<u64>,
        changed: Vec<(u64, Incident)>,
    }

    struct Transaction {
        id: RequestId,
        base: u64,
        part: u32,
        parts: u32,
        changes: Vec<Command>,
        bindings: Vec<([u8; 16], Option<[u8; 16]>)>,
    }

    struct StagedTransaction {
        so_far: Transaction,
        until: Timestamp,
    }

    struct Incident {
        alert: Arc<str>,
        since: Timestamp,
        occurrences: u32,
        is_active: bool,
        deliveries: Vec<IncidentDelivery>,
    }

    struct IncidentDelivery {
        recipient: u64,
        occurrences: u32,
        sent: Timestamp,
        is_resolved: bool,
    }

    struct DeniedInput {
        mark: InputMark,
        reason: Reason,
        seen: Timestamp,
    }

    struct RecentGuesses {
        suspicion_ms: u64,
        is_alarmed: bool,
        uncorrected: u32,
        uncorrected_cost: u32,
        refunded_ms: u64,
    }

    struct RadiusGateway {
        client: ClientId,
        address: IpAddr,
    }

    struct Sighting {
        node: NodeId,
        time: Timestamp,
    }

    struct NoteGateways {
        node: NodeId,
        gateways: Vec<RadiusGateway>,
    }

    struct ForgetGateway(RadiusGateway)

    struct Drill {
        number: u64,
        target: Arc<str>,
        silenced: Arc<[NodeId]>,
        watched: Arc<[NodeId]>,
        since: Timestamp,
        until: Timestamp,
        end: Option<DrillEnd>,
    }

    struct DrillEnd {
        time: Timestamp,
        ending: DrillEnding,
        results: Arc<[GatewayResult]>,
    }

    enum DrillEnding {
        0 => Completed,
        1 => Stopped,
        2 => NodeFailed(NodeId),
        3 => NodeRestarted(NodeId),
    }

    struct GatewayResult {
        gateway: RadiusGateway,
        application: Arc<str>,
        verdict: DrillVerdict,
        delayed: u32,
        failed: u32,
        interrupted: u32,
    }

    enum DrillVerdict {
        0 => FailedOver(u64),
        1 => DidNotFailOver,
        2 => Unaffected,
        3 => Inconclusive,
        4 => SentNothing,
    }

    struct Trial {
        stage: TrialStage,
        delayed: u32,
        failed: u32,
        slowest_ms: Option<u64>,
    }

    enum TrialStage {
        0 => Unaffected,
        1 => Ignored(Timestamp),
        2 => Spared { since: Timestamp, at: Timestamp },
        3 => Moved { at: Timestamp, took_ms: u64 },
        4 => Failed,
    }

    struct SignInKey {
        gateway: RadiusGateway,
        user: u64,
    }

    struct IgnoredSignIn {
        since: Timestamp,
        deadline: Timestamp,
        answered: Option<Timestamp>,
    }

    struct DrillRequest {
        key: SignInKey,
        age_ms: u32,
        handling: Handling,
    }

    enum Handling {
        0 => Answered,
        1 => Ignored(u32),
    }

    struct StartDrill {
        target: Arc<str>,
        silenced: Arc<[NodeId]>,
        watched: Arc<[NodeId]>,
        for_ms: u64,
    }

    struct StopDrill {
        drill: u64,
    }

    struct EndDrill {
        drill: u64,
        node: NodeId,
        ending: DrillEnding,
        age_ms: u64,
    }

    struct NoteDrillRequests {
        drill: u64,
        node: NodeId,
        requests: Vec<DrillRequest>,
    }

    struct DisconnectRule {
        attributes: Arc<[SessionAttribute]>,
        target: DisconnectTarget,
        port: u16,
        limit: u32,
    }

    enum DisconnectTarget {
        0 => Source,
        1 => NasAddress,
        2 => Fixed(IpAddr),
    }

    enum SessionAttribute {
        0 => UserName,
        1 => EapIdentity,
        2 => SessionId,
        3 => AuditSessionId,
        4 => CallingStation,
        5 => FramedAddress,
        6 => NasAddress,
        7 => NasIdentifier,
    }

    struct SessionValue {
        attribute: SessionAttribute,
        bytes: Arc<[u8]>,
    }

    struct SessionDescription {
        gateway: IpAddr,
        values: Vec<SessionValue>,
    }

    struct SessionKey {
        user: UserId,
        number: u64,
    }

    struct GatewaySession {
        key: SessionKey,
        evidence: Evidence,
        node: Option<NodeId>,
        description: Arc<SessionDescription>,
        is_confirmed: bool,
        status: SessionStatus,
        updated: Timestamp,
    }

    enum SessionStatus {
        0 => Connected,
        1 => Stopped,
        2 => Held(u64),
        3 => Pending,
        4 => Finished(DisconnectOutcome),
    }

    enum DisconnectOutcome {
        0 => Disconnected,
        1 => NotFound,
        2 => Rejected(Option<u32>),
        3 => NoAnswer,
        4 => Unidentified,
        5 => Dismissed,
    }

    struct RecentDisconnect {
        user: UserId,
        time: Timestamp,
    }

    struct NoteAccounting(Vec<AccountingReport>)

    struct AccountingReport {
        client: ClientId,
        user: UserId,
        event: AccountingEvent,
        description: SessionDescription,
    }

    enum AccountingEvent {
        0 => Start,
        1 => Interim,
        2 => Stop,
    }

    struct DisconnectUser {
        user: UserId,
    }

    struct ReviewDisconnects {
        client: ClientId,
        version: u64,
        decision: DisconnectDecision,
    }

    enum DisconnectDecision {
        0 => Approve,
        1 => Dismiss,
    }

    struct SettleDisconnects(Vec<DisconnectResult>)

    struct DisconnectResult {
        session: SessionKey,
        queued: Timestamp,
        outcome: DisconnectOutcome,
    }

    struct AdvanceMeasuredTime {
        to: Timestamp,
    }

    struct Retention {
        sign_in_days: u64,
        audit_days: u64,
    }

    struct RetentionHold {
        former: Retention,
        until: Timestamp,
        measured_until: Timestamp,
    }

    struct AuditNotice {
        topic: AuditTopic,
        routes: Arc<AlertRoutes>,
        measured: Timestamp,
    }

    enum AuditTopic {
        0 => Roles,
        1 => Keys,
        2 => Exemptions,
        3 => Exports,
        4 => Recipients,
        5 => MailServer,
        6 => Erasure,
        7 => Retention,
        8 => Silenced,
    }

    struct AlertRoutes {
        mail: Vec<Arc<str>>,
        webhook: Arc<str>,
        webhooks: Vec<ProviderEntry>,
        mail_servers: Vec<ProviderEntry>,
    }

    struct SettleAuditNotices(Vec<u64>)

    struct RestoreUser {
        user: UserId,
        name: Option<UserName>,
    }

    struct DeletedUser {
        user: User,
        deleted: Timestamp,
        measured: Timestamp,
        groups: Vec<(Arc<str>, GroupId)>,
        token_labels: Vec<(DeviceId, Arc<str>)>,
        grants: Vec<Grant>,
        exemptions: Vec<(ExemptionScope, UserExemption)>,
        entra_links: Vec<EntraLink>,
        guesses: Option<Guesses>,
        habits: Option<Habits>,
        application_name: SmolStr,
    }

    struct AddTotals {
        counted: u64,
        batch: Box<TotalsBatch>,
    }

    struct TotalsBatch {
        next: u64,
        until: Timestamp,
        gap: Option<(Timestamp, Timestamp)>,
        counts: Vec<(u32, Series, i32)>,
        returns: Vec<(u32, u32, u32)>,
        sign_ins: Vec<(UserId, Timestamp)>,
        uses: Vec<(DeviceId, Timestamp)>,
    }

    struct Series {
        client: ClientId,
        code: SmolStr,
    }

    struct NoteCoverage {
        day: u32,
        coverage: Arc<Coverage>,
    }

    struct Coverage {
        passkey: u32,
        app: u32,
        phone: u32,
        unenrolled: u32,
        methods: Vec<(Factor, u32)>,
    }

    struct NoteReportMailed {
        until: u32,
    }

    struct Tenure {
        holder: PrivilegeHolder,
        name: SmolStr,
        privilege: Privilege,
        by: SmolStr,
        since: Option<Timestamp>,
        until: Option<Timestamp>,
    }

    enum PrivilegeHolder {
        0 => User(UserId),
        1 => Client(ClientId),
    }

    enum Privilege {
        0 => Role(Grant),
        1 => Exemption { scope: ExemptionScope, scope_name: Arc<str>, reason: Arc<str> },
        2 => Exception(Exception),
    }

    enum Exception {
        0 => PasswordOnly,
        1 => Group(Arc<str>),
        2 => TrustedNetwork(IpNet),
        3 => UnknownUsers,
        4 => DisabledUsers,
        5 => Unenrolled,
        6 => Undelivered,
        7 => Remembered,
        8 => Browser,
        9 => OldServer,
        10 => Burst,
    }

    struct Trace {
        subject: Option<RecordKey>,
        reversal: Reversal,
        edits: Vec<Edit>,
        sign_in: Option<u64>,
        is_privileged: bool,
        reverts: Option<u64>,
    }

    enum Reversal {
        0 => Traced,
        1 => NoEffect,
        2 => Manual(NextStep),
    }

    enum NextStep {
        0 => Compare,
        1 => Recreate,
        2 => Reenrol,
        3 => ResetPassword,
        4 => ResetPin,
        5 => ReplaceSecret,
        6 => ReplaceTokens,
        7 => ReplaceAllSecrets,
        8 => CheckNodes,
        9 => Permanent,
        10 => RestoreUser,
        11 => ReviewOthers,
    }

    struct Edit {
        slot: Slot,
        kind: SlotKind,
        before: Option<Arc<[u8]>>,
        after: Option<Arc<[u8]>>,
    }

    struct Slot {
        record: RecordKey,
        field: SmolStr,
        item: Option<Arc<[u8]>>,
    }

    enum SlotKind {
        0 => Plain,
        1 => Compound,
        2 => Opaque(NextStep),
        3 => Marker,
    }

    enum RecordKey {
        0 => User(UserId),
        1 => HardwareToken(DeviceId),
        2 => Client(ClientId),
        3 => Policy(PolicyId),
        4 => Group(GroupId),
        5 => Role(Arc<str>),
        6 => Setting(Arc<str>),
        7 => Key(AccessId),
        8 => JoinToken(TokenId),
        9 => Provider(ProviderId),
        10 => Directory(DirectoryId),
        11 => Source(SourceId),
        12 => Campaign(CampaignId),
    }

    struct Revert {
        record: u64,
        edits: Vec<Edit>,
    }

    struct Campaign {
        name: Arc<str>,
        groups: Arc<[Arc<str>]>,
        goal: Goal,
        starts: Timestamp,
        deadline: Timestamp,
        text: Arc<str>,
        reminder_days: u32,
        grace_clients: Arc<[ClientId]>,
    }

    enum Goal {
        0 => Enrol,
        1 => Add(Arc<[MethodKind]>),
        2 => Replace(MethodKind),
        3 => Retire { retired: MethodKind, wanted: Arc<[MethodKind]> },
    }

    enum MethodKind {
        0 => Passkey,
        1 => App,
        2 => Authenticator,
        3 => Token,
        4 => Text,
        5 => Call,
    }

    struct CampaignStatus {
        reminded: Option<Timestamp>,
        emails: u32,
        progress: Arc<[Progress]>,
    }

    struct Progress {
        time: Timestamp,
        done: u32,
        remaining: u32,
    }

    struct Outreach {
        email: Option<(Timestamp, EmailState)>,
        emails: u32,
        printed: Option<Timestamp>,
        skipped: Option<Timestamp>,
        skips: u32,
    }

    enum EmailState {
        0 => Claimed,
        1 => Sent,
        2 => Rejected,
    }

    struct CampaignCode {
        campaign: CampaignId,
        seed: [u8; 16],
    }

    struct NewCode {
        digest: [u8; 32],
        seed: [u8; 16],
    }

    struct PutCampaign {
        id: CampaignId,
        campaign: Campaign,
    }

    struct RemoveCampaign {
        campaign: CampaignId,
    }

    struct RemindCampaign {
        campaign: CampaignId,
    }

    struct IssueLetter {
        campaign: CampaignId,
        user: UserId,
        code: NewCode,
    }

    struct TrackEmails {
        campaign: CampaignId,
        results: Vec<(UserId, EmailState)>,
        claims: Vec<(UserId, NewCode)>,
    }

    struct NoteProgress {
        campaign: CampaignId,
        done: u32,
        remaining: u32,
    }

    struct SkipPrompt {
        user: UserId,
    }

    struct Annotations {
        notes: Vec<Note>,
        hold: Option<Note>,
    }

    struct Note {
        number: u64,
        text: Arc<str>,
        by: Arc<str>,
        time: Timestamp,
    }

    struct AddNote {
        user: UserId,
        text: Arc<str>,
        by: Arc<str>,
    }

    struct RemoveNote {
        user: UserId,
        number: u64,
    }

    struct HoldUser {
        user: UserId,
        reason: Option<Arc<str>>,
        by: Arc<str>,
    }

    struct ChoosePassword {
        digest: [u8; 32],
        user: UserId,
        password: NewPassword,
    }
}

/// The settings that it adds. A node of an earlier level would refuse them.
pub(super) const SETTINGS: &[&str] = &[
    "alert.heartbeat_url",
    "alert.repeat_hours",
    "audit.days",
    "audit.notices",
    "report.mail",
    "report.schedule",
];
