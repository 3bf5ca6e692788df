//! Format 3: sites that go on alone.

use std::sync::Arc;

use crate::alone::{DecidedAlone, Guess, JournalEntry, JournalItem, JournalPlace, Lease, Terms};
use crate::command::{FirstProof, HandIn, ReclaimLeases, RenewLease, ReturnLease, SetDeputy};
use crate::format::layout::layouts;
use crate::id::{ClientId, DeviceId, UserId};
use crate::login::attempt::{Attempt, Reason};
use crate::node::NodeId;
use crate::time::Timestamp;

layouts! { V3:
    struct Terms {
        hours: u32,
        clients: Arc<[ClientId]>,
        groups: Arc<[Arc<str>]>,
    }
    struct Lease {
        terms: Option<Terms>,
        revision: u64,
        holder: Option<u64>,
        until: Timestamp,
        doubt_until: Timestamp,
        lead_ms: u64,
        handed_in: JournalPlace,
        last_hand_in: Option<Timestamp>,
        last_objection: Option<Timestamp>,
    }
    struct JournalPlace {
        revision: u64,
        number: u64,
    }
    struct JournalEntry {
        place: JournalPlace,
        item: JournalItem,
    }
    enum JournalItem {
        0 => Login { attempt: Attempt, first: Option<FirstProof> },
        1 => Step { token: DeviceId, step: u64 },
        2 => Signature { passkey: DeviceId, counter: u32 },
        3 => Failure { user: UserId, guess: Guess, time: Timestamp },
        4 => Success { user: UserId, guess: Guess },
        5 => Fraud(UserId),
    }
    enum Guess {
        0 => Password,
        1 => Passcode,
    }
    struct DecidedAlone {
        site: Arc<str>,
        time: Timestamp,
        objection: Option<Reason>,
    }
    struct SetDeputy {
        node: NodeId,
        terms: Option<Terms>,
    }
    struct ReclaimLeases {}
    struct RenewLease {
        deputy: NodeId,
        revision: u64,
        holder: u64,
        claim: Vec<DeviceId>,
        release: Vec<DeviceId>,
    }
    struct ReturnLease {
        deputy: NodeId,
        revision: u64,
    }
    struct HandIn {
        deputy: NodeId,
        entries: Vec<JournalEntry>,
    }
}
