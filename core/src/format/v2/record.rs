//! Format 2: the records of the history.

use std::sync::Arc;

use smol_str::SmolStr;

use crate::access::actor::Actor;
use crate::format::layout::layouts;
use crate::history::record::{Event, FieldChange, Record, SignedDigest};
use crate::history::{Digest, Segment};
use crate::id::{AccessId, ClientId, RequestId, UserId};
use crate::login::attempt::Attempt;
use crate::node::NodeId;
use crate::time::Timestamp;

layouts! { V2:
    enum Record {
        0 => Attempt { number: u64, attempt: Attempt },
        1 => WentOn { attempt: u64, user: Option<UserId> },
        2 => Event(Box<Event>),
        3 => Signed(Box<SignedDigest>),
        4 => Explained { attempt: u64, user: Option<UserId>, request: RequestId, text: Arc<str> },
    }
    struct Event {
        time: Timestamp,
        actor: Actor,
        by: SmolStr,
        from: SmolStr,
        request: Option<RequestId>,
        action: SmolStr,
        about: SmolStr,
        user: Option<UserId>,
        changes: Vec<FieldChange>,
    }
    struct FieldChange {
        field: SmolStr,
        before: Option<Arc<str>>,
        after: Option<Arc<str>>,
    }
    struct SignedDigest {
        records: u64,
        digest: Digest,
        signatures: Vec<(NodeId, Arc<[u8]>)>,
    }
    enum Actor {
        0 => Node(NodeId),
        1 => Local { node: NodeId, name: SmolStr },
        2 => Administrator { user: UserId, through: SmolStr },
        3 => User(UserId),
        4 => Session { user: UserId, session: AccessId },
        5 => Application { client: ClientId, key: AccessId },
    }
    struct Segment {
        since: Timestamp,
        before: Digest,
        attempts: u64,
    }
}
