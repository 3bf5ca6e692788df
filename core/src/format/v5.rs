//! Format 5. It is open until the next release, so new fields, variants and types go here.
//!
//! A field or variant of an earlier type goes into `additions!`, and a new type into `layouts!`. A new
//! variant takes a free tag. [`super::layout`] explains both macros.

use core::net::IpAddr;
use std::sync::Arc;

use smol_str::SmolStr;

use super::layout::{additions, layouts};
use crate::access::Access;
use crate::alone::JournalItem;
use crate::client::{ClientPolicy, SecondFactor};
use crate::command::{
    Command, DisconnectDecision, DisconnectResult, DisconnectUser, EndDrill, EndLapsedGrants,
    ForgetGateway, IncompleteLogin, LoginClaim, NoteAccounting, NoteActivity, NoteDrillRequests,
    NoteGateways, NotePasskeySynced, RecordIncidents, Refusal, ReviewDisconnects,
    SettleDisconnects, StagedTransaction, StartDrill, StopDrill, Transaction, Typed,
};
use crate::gateway::{
    AccountingEvent, AccountingReport, DisconnectOutcome, DisconnectRule, DisconnectTarget, Drill,
    DrillEnd, DrillEnding, DrillRequest, DrillVerdict, GatewayResult, GatewaySession, Handling,
    IgnoredSignIn, RadiusGateway, RecentDisconnect, SessionAttribute, SessionDescription,
    SessionKey, SessionStatus, SessionValue, Sighting, SignInKey, Trial, TrialStage,
};
use crate::id::{ClientId, DeviceId, RequestId, UserId};
use crate::incident::{Incident, IncidentDelivery};
use crate::login::admission::Entrance;
use crate::login::attempt::{Acceptance, Attempt, Reason};
use crate::login::denied_input::{DeniedInput, InputMark};
use crate::login::evidence::Evidence;
use crate::login::guess_budget::Guesses;
use crate::login::recent_guesses::RecentGuesses;
use crate::login::requirement::Requirement;
use crate::node::NodeId;
use crate::provider::ProviderFields;
use crate::time::Timestamp;
use crate::user::Bypass;
use crate::user::device::Totp;
use crate::user::recovery::AccessPass;
use crate::user::strength::PasskeyRule;
use crate::web::ClientSession;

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

    struct Attempt {
        node: Option<NodeId>,
    }

    struct IncompleteLogin {
        node: Option<NodeId>,
    }

    enum JournalItem {
        8 => GatewaySession(Box<GatewaySession>),
    }

    enum Refusal {
        260 => DrillDuration,
        261 => DrillRunning(u64),
        262 => DrillNotRunning,
        263 => DrillLeavesNoNode,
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
    }
}

layouts! { V5:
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
}
