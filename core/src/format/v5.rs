//! Format 5. It is open until the next release, so new fields, variants and types go here.
//!
//! A field or variant of an earlier type goes into `additions!`, and a new type into `layouts!`. A new
//! variant takes a free tag. [`super::layout`] explains both macros.

use std::sync::Arc;

use smol_str::SmolStr;

use super::layout::{additions, layouts};
use crate::access::Access;
use crate::client::SecondFactor;
use crate::command::{
    Command, EndLapsedGrants, NoteActivity, NotePasskeySynced, RecordIncidents, StagedTransaction,
    Transaction, Typed,
};
use crate::id::{ClientId, DeviceId, RequestId, UserId};
use crate::incident::{Incident, IncidentDelivery};
use crate::login::admission::Entrance;
use crate::login::attempt::{Acceptance, Reason};
use crate::login::denied_input::{DeniedInput, InputMark};
use crate::login::evidence::Evidence;
use crate::login::guess_budget::Guesses;
use crate::login::recent_guesses::RecentGuesses;
use crate::login::requirement::Requirement;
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
}
