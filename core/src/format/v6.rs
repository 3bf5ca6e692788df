//! Format 6. It is open until the next release, so new fields, variants and types go here.
//!
//! A field or variant of an earlier type goes into `additions!`, and a new type into `layouts!`. A new
//! variant takes a free tag. [`super::layout`] explains both macros, and [`super::holds`] what stands
//! after `where`.

use core::net::IpAddr;
use std::sync::Arc;

use smol_str::SmolStr;

use crate::access::Access;
use crate::access::key_owner::KeyOwner;
use crate::access::permission::Permission;
use crate::access::role::Grant;
use crate::backup::{BackupSchedule, Backups, NodeBackups};
use crate::campaign::Campaign;
use crate::campaign::outreach::{EmailState, NewCode, Outreach};
use crate::client::{
    Client, ExemptionScope, LdapClient, PolicyRules, SamlClient, UserExemption, WebClient,
};
use crate::command::IncompleteLogin;
use crate::command::NoteRecoveryKeyShown;
use crate::command::{
    AppliedRecord, Change, ChangeOrigin, Command, DecideLinks, DiscardToken, EndOtherSessions,
    FingerprintedSecret, FinishReview, NameReviewer, NoteFingerprints, NoteKeyOwners, Refusal,
    RequestInvitation, TakeOverKey, Transaction, UseKey, UserChange,
};
use crate::command::{BlockGateway, Countable, ReportGateways, UnblockGateway};
use crate::command::{
    CloseGap, ConfirmRecoveryKey, NoteBackup, NoteJournal, ScheduleBackups, StartBackups,
};
use crate::command::{FirstProof, ForgetPasswords, NoteOutage, StorePassword};
use crate::command::{InviteApp, LoginClaim, QueueFraudReport, RetryMessages, TrackMessages};
use crate::command::{LearnGatewayHabits, RecordGatewayFaults};
use crate::command::{NoteExport, NoteExposure, Reinstate, RemoveGroup};
use crate::command::{RemoveOutagePlan, SetOutagePlan, StartEmergency, StopEmergency};
use crate::data_key::Secret;
use crate::fingerprint::{FormerToken, SecretFingerprint};
use crate::format::layout::{additions, layouts};
use crate::gap::review::{Review, ReviewItem};
use crate::gap::{Gap, GapCause, GapState, TotpFence};
use crate::gateway::GatewayIdentity;
use crate::gateway::{AccountingEvent, GatewaySession};
use crate::gateway::{Coverage, GatewayFault, GatewayFaultCause, GatewayHabits};
use crate::gateway::{GatewayDetails, GatewayReport, RadiusGateway, ShownSecret, Sighting};
use crate::history::Digest;
use crate::history::free_text::TextPiece;
use crate::history::notice::AuditTopic;
use crate::history::record::Salt;
use crate::id::{
    AccessId, CampaignId, ClientId, DeviceId, DirectoryId, GroupId, ObjectId, PolicyId, ProviderId,
    SourceId, UserId,
};
use crate::login::attempt::{Attempt, Reason};
use crate::node::NodeId;
use crate::outage::{
    Barrier, Emergency, EmergencyEnd, EndCause, OutagePlan, OutageStart, Outages, StoredPassword,
};
use crate::outbox::limits::SendingLimits;
use crate::outbox::usage::{BulkRun, ProviderUsage};
use crate::outbox::{
    FraudDetails, MessageId, MessageRecord, MessageStatus, Outbox, Priority, SendOutcome, Topic,
};
use crate::persistent_map::OrdMap;
use crate::provider::ProviderFields;
use crate::revert::RecordKey;
use crate::rewind::{UserLoss, Withheld, WithheldId};
use crate::sealed::Sealed;
use crate::settings::Value;
use crate::state::State;
use crate::sync::{
    LinkCandidate, LinkDecision, Linking, PersonProblem, Presence, SourceLink, SourcePerson,
    SourceRecord,
};
use crate::time::Timestamp;
use crate::user::User;
use crate::user::activation::Activation;
use crate::user::erasure::identity::{Identity, UndoneImport};
use crate::user::first_method::InvitationRequests;
use crate::user::import::UsedUp;
use crate::user::name_index::FullName;
use crate::user::notice::NoticeAuthor;
use crate::user::restriction::UserRestrictions;
use crate::user::unconfirmed::{FileDigest, Narrowing, Unconfirmed};
use crate::web::EntraAccount;

additions! { V6:
    enum RecordKey {
        529 => OutagePlan(DirectoryId),
    }

    enum Command {
        300 => DecideLinks(DecideLinks),
        320 => NoteFingerprints(NoteFingerprints),
        321 => DiscardToken(DiscardToken),
        340 => RequestInvitation(RequestInvitation),
        341 => EndOtherSessions(EndOtherSessions),
        380 => TakeOverKey(TakeOverKey),
        381 => NoteKeyOwners(NoteKeyOwners),
        400 => StartBackups(StartBackups),
        401 => NoteJournal(NoteJournal),
        402 => ConfirmRecoveryKey(ConfirmRecoveryKey),
        403 => CloseGap(CloseGap),
        411 => NameReviewer(NameReviewer),
        412 => FinishReview(FinishReview),
        430 => Reinstate(Reinstate),
        431 => NoteExposure(NoteExposure),
        470 => NoteRecoveryKeyShown(NoteRecoveryKeyShown),
        480 => TrackMessages(TrackMessages),
        481 => RetryMessages(RetryMessages),
        482 => QueueFraudReport(QueueFraudReport),
        510 => SetOutagePlan(SetOutagePlan),
        511 => RemoveOutagePlan(RemoveOutagePlan),
        512 => StartEmergency(StartEmergency),
        513 => StopEmergency(StopEmergency),
        514 => NoteOutage(NoteOutage),
        515 => StorePassword(StorePassword),
        516 => ForgetPasswords(ForgetPasswords),
        540 => ReportGateways(ReportGateways),
        541 => BlockGateway(BlockGateway),
        542 => UnblockGateway(UnblockGateway),
        550 => RecordGatewayFaults(RecordGatewayFaults),
        551 => LearnGatewayHabits(LearnGatewayHabits),
        580 => NoteExport(NoteExport),
    }

    enum Permission {
        470 => MirrorBackups,
    }

    enum Presence {
        300 => Vanished,
    }

    enum PersonProblem {
        300 => AwaitsConfirmation(Arc<str>) where [text],
    }

    struct SourcePerson {
        password_changed: Option<Timestamp> where [times: "the directory's clock sets it"],
    }

    struct SourceLink {
        held_groups: Arc<[Arc<str>]> where [groups: State::follow_in_holds],
        recent_departures: Arc<[(GroupId, Timestamp)]> where [times: SourceLink::corrected],
        stays_disabled: bool,
        needs_confirmation: bool,
        password_changed: Option<Timestamp> where [times: "the directory's clock sets it"],
        is_password_renewed: bool,
    }

    struct SourceRecord {
        candidates: OrdMap<UserId, Arc<LinkCandidate>> where [text],
    }

    struct Change {
        origin: ChangeOrigin,
        file: Option<FileDigest>,
        job: Option<Arc<str>> where [text],
        ticket: Option<Arc<str>> where [text],
    }

    enum AuditTopic {
        570 => MfaDisabled,
    }

    struct UserChange {
        confirmed_group: Option<Arc<str>> where [groups: "the state keeps only the group's id"],
    }

    struct User {
        was_leaver: bool,
    }

    enum Refusal {
        320 => TokenKeyTaken,
        321 => TokenKeyRevoked,
        322 => ApiKeyRevoked,
        323 => ClientSecretRevoked,
        324 => ImportRestricted(Arc<str>) where [text],
        380 => KeyHeld,
        410 => RolesAwaitReview,
        411 => KeyAwaitsReview,
        412 => EnrolmentAwaitsReview,
        413 => NoOpenReview,
        414 => ReviewerNotOwner(Arc<str>) where [text],
        510 => OutagePlanInvalid(Arc<str>) where [text],
        511 => OutagePlanUnknown,
        512 => EmergencyActive,
        513 => EmergencyInactive,
    }

    enum Reason {
        410 => AwaitingSync,
        480 => NotInDirectory,
        543 => GatewayBlocked,
    }

    struct UseKey {
        fingerprint_key: Option<Sealed> where [secrets: "the new key has sealed it"],
        recovery_key: Option<Sealed> where [secrets: "the new key has sealed it"],
    }

    struct Transaction {
        records: Vec<([u8; 16], AppliedRecord)>,
        revision: Option<u64>,
    }

    struct Activation {
        requests: Option<InvitationRequests> where [times: State::correct_time],
        seed: Option<[u8; 16]>,
        nominal_expiry: Option<Timestamp> where [times: State::correct_time],
        repeats: u32,
    }

    struct InviteApp {
        seed: Option<[u8; 16]>,
        email: Option<Priority>,
    }

    struct RemoveGroup {
        only_if_empty: bool,
    }

    struct ProviderFields {
        limits: SendingLimits,
    }

    struct Outreach {
        sent: Option<Timestamp> where [times: State::correct_time],
    }

    enum EmailState {
        480 => Unconfirmed,
    }

    enum NoticeAuthor {
        480 => Job,
    }

    enum FirstProof {
        510 => Stored { directory: DirectoryId, revision: u64, serial: u32 },
    }

    enum Secret {
        510 => StoredPassword(UserId),
    }

    struct Attempt {
        gateway: Option<Arc<GatewayIdentity>> where [text],
        is_emergency: bool,
    }

    struct IncompleteLogin {
        gateway: Option<Arc<GatewayIdentity>> where [text],
        is_emergency: bool,
    }

    struct LoginClaim {
        gateway: Option<Arc<GatewayIdentity>> where [text],
        test: Option<Arc<str>> where [text],
        is_emergency: bool,
    }

    struct WebClient {
        launch_url: Arc<str> where [text],
    }

    struct LdapClient {
        prompts_each_bind: bool,
    }

    struct SamlClient {
        signing_certificates: Arc<[Arc<[u8]>]>,
    }

    struct GatewaySession {
        predates_restart: bool,
    }

    struct BackupSchedule {
        is_key_unsaved: bool,
    }

    struct ScheduleBackups {
        is_generated: bool,
    }

    struct NodeBackups {
        proved: Option<Timestamp> where [times: Backups::restart],
        journal_failure: Option<(Timestamp, Arc<str>)> where [times: Backups::restart, text],
    }

    struct NoteBackup {
        is_proved: bool,
    }

    struct Sighting {
        via: Option<IpAddr>,
    }

    enum Countable {
        540 => BlockedGateways,
    }

    enum AccountingEvent {
        360 => Restart,
    }
}

layouts! { V6:
    enum TextPiece {
        0 => Gap(Arc<str>) where [text],
        1 => Word(Arc<str>, Salt) where [text],
        2 => Erased(Digest),
    }

    struct NoteExport {
        what: Arc<str> where [text],
        permission: Permission,
        filter: Arc<str> where [text],
        user: Arc<str> where [text],
    }

    struct GatewayIdentity {
        address: IpAddr,
        name: SmolStr where [text],
        nas_address: Option<IpAddr>,
    }

    struct LinkCandidate {
        key: ObjectId,
        name: Arc<str> where [text],
        full_name: Arc<str> where [text],
        dn: Arc<str> where [text],
        decision: Option<LinkDecision>,
    }

    enum LinkDecision {
        0 => Link(Linking),
        1 => Separate,
    }

    struct DecideLinks {
        source: SourceId,
        pairs: Vec<(UserId, ObjectId)>,
        decision: LinkDecision,
    }

    struct TotpFence {
        stop: Timestamp where [times: State::lower_totp_fence],
        window_steps: u64,
        drift_steps_max: u64,
    }

    struct Review {
        earlier_gaps: u64,
        owner: Option<UserId>,
        keys: OrdMap<[u8; 32], Option<Timestamp>> where [times: Review::correct_time],
        last_seen: OrdMap<UserId, Timestamp> where [times: Review::correct_time],
        signed_in: OrdMap<UserId, Timestamp> where [times: Review::correct_time],
        syncing_since: Option<Timestamp> where [times: Review::correct_time],
    }

    enum ReviewItem {
        0 => LegacyServer(ClientId),
        1 => UserRoles(UserId),
        2 => GroupRoles(GroupId),
        3 => Key(AccessId),
    }

    struct NameReviewer {
        user: UserId,
    }

    struct FinishReview {
        version: u64,
        keep: Vec<ReviewItem>,
    }

    struct SecretFingerprint([u8; 16])

    struct NoteExposure {}

    struct Reinstate {
        item: WithheldId,
    }

    enum Withheld {
        0 => Setting(Arc<str>, Option<Value>) where [groups: State::rename_in_withheld],
        1 => Policy(PolicyId, Box<PolicyRules>)
            where [times: State::correct_durations, groups: State::rename_in_withheld],
        2 => Application(ClientId),
        3 => ApplicationRules(ClientId, Box<Client>) where [
            times: State::correct_durations,
            secrets: "the copy has none",
            groups: State::rename_in_withheld
        ],
        4 => Source(SourceId),
        5 => Campaign(CampaignId, Box<Campaign>)
            where [times: "an administrator chooses the dates", groups: State::rename_in_withheld],
        6 => Role(Arc<str>, Arc<[Permission]>) where [text],
        7 => GroupRole(GroupId, Grant) where [groups: State::rename_in_withheld],
        8 => Key(AccessId, Box<Access>)
            where [times: "the key ends when it would have", groups: State::rename_in_withheld],
        9 => Token(DeviceId),
        10 => User(UserId, UserLoss)
            where [times: "see `UserLoss`", groups: State::rename_in_withheld],
        11 => Gateway(RadiusGateway),
    }

    enum UserLoss {
        0 => Deleted(Option<Arc<SourceLink>>)
            where [times: "`Reinstate` dates the link anew", groups: State::rename_in_withheld],
        1 => Disabled,
        2 => Blocked(Timestamp) where [times: "a block whose time was corrected stays"],
        3 => EndDate(Option<Timestamp>) where [times: "an administrator chooses the date"],
        4 => Password,
        5 => Pin,
        6 => Method(DeviceId),
        7 => Membership(GroupId),
        8 => StrictGroup(GroupId),
        9 => Role(Grant) where [groups: State::rename_in_withheld],
        10 => Exemption(ExemptionScope, UserExemption)
            where [times: State::correct_durations, text],
        11 => EntraAccount(EntraAccount) where [text],
        12 => Alias(FullName) where [text],
    }

    struct FormerToken {
        used: UsedUp,
        is_revoked: bool,
        is_reserved: bool,
    }

    struct NoteFingerprints {
        items: Vec<FingerprintedSecret> where [secrets: "they are only compared"],
        completes: Option<u64>,
    }

    struct NoteRecoveryKeyShown {}

    struct DiscardToken {
        device: DeviceId,
    }

    struct FingerprintedSecret {
        secret: Secret,
        seal: Sealed where [secrets: "it is only compared"],
        fingerprint: SecretFingerprint,
    }

    struct AppliedRecord {
        values: Arc<[[u8; 8]]>,
        versions: Arc<[[u8; 8]]>,
    }

    enum ChangeOrigin {
        0 => Manual,
        1 => Import,
        2 => OverwritingImport,
    }

    struct UserRestrictions {
        removed_from: Vec<GroupId>,
        added_to: Vec<GroupId>,
        ends_by: Option<Timestamp> where [times: "an administrator chooses the date"],
        former_contacts: Vec<[u8; 16]>,
        last_phones: Vec<[u8; 16]>,
    }

    struct Identity {
        names: Vec<([u8; 16], SmolStr)> where [text],
        full_name: Option<[u8; 16]>,
        contacts: Vec<[u8; 16]>,
    }

    struct UndoneImport {
        identity: Identity where [text],
        until: u64,
    }

    struct FileDigest([u8; 16])

    enum Narrowing {
        0 => Disabled,
        1 => EndDate,
        2 => Membership(GroupId),
    }

    struct Unconfirmed {
        narrowing: Narrowing,
        file: Option<FileDigest>,
    }

    struct InvitationRequests {
        seed: [u8; 16],
        latest: Timestamp where [times: State::correct_time],
        count: u32,
    }

    struct RequestInvitation {
        user: UserId,
        node: NodeId,
        code: NewCode,
    }

    struct EndOtherSessions {
        user: UserId,
        session: AccessId,
    }

    struct StartBackups {
        recovery_key: Sealed where [secrets: Secret::BackupPassphrase],
    }

    struct NoteJournal {
        node: NodeId,
        failure: Option<Arc<str>> where [text],
    }

    struct ConfirmRecoveryKey {
        revision: u64,
    }

    struct CloseGap {
        node: NodeId,
        gap: Gap where [times: GapState::correct_time, text],
    }

    struct Gap {
        cause: GapCause,
        last_known: Timestamp where [times: GapState::correct_time],
        stopped_at: Option<Timestamp> where [times: GapState::correct_time],
        noticed: Timestamp where [times: GapState::correct_time],
        doubts: Vec<Arc<str>> where [text],
        source: Arc<str> where [text],
    }

    enum GapCause {
        0 => Restore,
        1 => Recovery,
        2 => CopiedDirectory,
    }

    enum KeyOwner {
        0 => Pending,
        1 => Present(UserId),
        2 => Former(UserId),
    }

    struct TakeOverKey {
        key: AccessId,
    }

    struct TrackMessages {
        failures: Vec<(ProviderId, Arc<str>)> where [text],
        ended: Vec<(MessageId, SendOutcome)> where [times: "it is only compared", text],
        started: Vec<(MessageId, Priority)>,
    }

    struct RetryMessages {}

    struct QueueFraudReport {
        user: UserId,
        details: Arc<FraudDetails> where [text],
    }

    struct MessageId {
        user: Option<UserId>,
        topic: Topic,
    }

    enum Topic {
        0 => Invitation,
        1 => SyncInvitation,
        2 => Reminder,
        3 => Campaign(CampaignId),
        4 => Notice(u64, u8),
        5 => FraudReport(u64, u64),
        6 => Report { start: u32, end: u32, to: u64 },
        7 => Alert(u64),
    }

    enum Priority {
        0 => Security,
        1 => Requested,
        2 => Bulk,
    }

    struct MessageRecord {
        priority: Priority,
        status: MessageStatus,
        queued: Timestamp where [times: Outbox::correct_time],
        updated: Timestamp where [times: Outbox::correct_time],
        deferrals: u32,
        failed: Option<Timestamp> where [times: Outbox::correct_time],
        may_have_arrived: bool,
        reason: Arc<str> where [text],
        fraud: Option<Arc<FraudDetails>> where [text],
    }

    enum MessageStatus {
        0 => Waiting,
        1 => Sending,
        2 => Deferred,
        3 => Sent,
        4 => Rejected,
        5 => Unconfirmed,
        6 => Voided,
    }

    struct FraudDetails {
        username: Arc<str> where [text],
        application: Arc<str> where [text],
        remote: Arc<str> where [text],
    }

    enum SendOutcome {
        0 => Accepted(ProviderId, u32),
        1 => Unconfirmed(Arc<str>) where [text],
        2 => Deferred(Arc<str>) where [text],
        3 => Rejected(Arc<str>) where [text],
        4 => ProviderFailed(ProviderId, Arc<str>) where [text],
        5 => Postponed,
        6 => Dropped(Timestamp) where [times: "it is only compared"],
    }

    struct ProviderUsage {
        slots: Arc<[(Timestamp, u32)]> where [times: Outbox::correct_time],
        accepted: Timestamp where [times: Outbox::correct_time],
        failure: Option<(Timestamp, Arc<str>)> where [times: Outbox::correct_time, text],
        run: BulkRun where [times: Outbox::correct_time],
    }

    struct BulkRun {
        first: Timestamp where [times: Outbox::correct_time],
        last: Timestamp where [times: Outbox::correct_time],
        count: u32,
    }

    struct SendingLimits {
        per_minute: Option<u32>,
        per_day: Option<u32>,
    }

    struct ReportGateways {
        node: NodeId,
        reports: Vec<GatewayReport> where [text],
        routes: Arc<[IpAddr]>,
    }

    struct GatewayReport {
        gateway: RadiusGateway,
        name: SmolStr where [text],
        via: Option<IpAddr>,
        secret: Option<ShownSecret>,
        is_accounting: bool,
    }

    struct ShownSecret {
        fingerprint: SecretFingerprint,
        was_previous: bool,
    }

    struct GatewayDetails {
        name: SmolStr where [text],
        secret: Option<ShownSecret>,
        accounting_secret: Option<ShownSecret>,
        has_failed_drill: bool,
        first_seen: Timestamp where [times: Coverage::correct_time],
        habits: GatewayHabits,
    }

    struct GatewayHabits {
        levels: Arc<[u8]>,
    }

    struct GatewayFault {
        cause: GatewayFaultCause,
        since: Timestamp where [times: Coverage::correct_time],
        found: Timestamp where [times: Coverage::correct_time],
        subject: SmolStr where [text],
    }

    enum GatewayFaultCause {
        0 => WrongSecret,
        1 => Unsigned,
        2 => NewAddress(IpAddr),
        3 => Unmatched,
        4 => Silent(u32),
    }

    struct RecordGatewayFaults {
        faults: Vec<(RadiusGateway, Option<GatewayFault>)> where [times: Coverage::correct_time, text],
    }

    struct LearnGatewayHabits {
        hour: Timestamp where [times: "only its hour of the week is kept"],
        levels: Vec<(RadiusGateway, u8)>,
        moved: Vec<RadiusGateway>,
    }

    struct BlockGateway(RadiusGateway)

    struct UnblockGateway(RadiusGateway)

    struct OutagePlan {
        groups: Arc<[GroupId]>,
        clients: Arc<[ClientId]>,
        start: OutageStart,
        hours: u32,
        password_days: u32,
    }

    enum OutageStart {
        0 => Manual,
        1 => Automatic,
    }

    struct Emergency {
        since: Timestamp where [times: Outages::correct_time],
        until: Timestamp where [times: Outages::correct_time],
        start: OutageStart,
        end: Option<EmergencyEnd> where [times: Outages::correct_time],
        returned: Option<Timestamp> where [times: Outages::correct_time],
    }

    struct EmergencyEnd {
        time: Timestamp where [times: Outages::correct_time],
        cause: EndCause,
    }

    enum EndCause {
        0 => Returned,
        1 => Expired,
        2 => Stopped,
    }

    struct StoredPassword {
        directory: DirectoryId,
        verified: Timestamp where [times: Outages::correct_time],
        serial: u32,
        hash: Sealed where [secrets: Secret::StoredPassword],
    }

    struct Barrier {
        generation: u64,
        password_changed: Option<Timestamp> where [times: Outages::correct_time],
    }

    struct SetOutagePlan {
        directory: DirectoryId,
        plan: OutagePlan,
    }

    struct RemoveOutagePlan {
        directory: DirectoryId,
    }

    struct StartEmergency {
        directory: DirectoryId,
    }

    struct StopEmergency {
        directory: DirectoryId,
    }

    struct NoteOutage {
        directory: DirectoryId,
        revision: u64,
        node: NodeId,
        is_down: bool,
    }

    struct StorePassword {
        user: UserId,
        directory: DirectoryId,
        generation: u64,
        hash: Sealed where [secrets: Secret::StoredPassword],
    }

    struct ForgetPasswords {
        users: Vec<UserId>,
    }

    struct NoteKeyOwners {
        owners: Vec<(AccessId, Option<UserId>)>,
    }
}
