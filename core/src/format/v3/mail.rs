//! The types of format 3 for notices and reminders.

use std::sync::Arc;

use crate::access::revocation::Issuer;
use crate::command::{ClaimReminder, StartReminders};
use crate::factor::Factor;
use crate::format::layout::layouts;
use crate::history::Digest;
use crate::id::UserId;
use crate::login::browser::Browser;
use crate::node::NodeId;
use crate::time::Timestamp;
use crate::user::activation::CodeDigest;
use crate::user::notice::{NoticeAuthor, RemovedMethod};
use crate::user::reminder::{CodeSeed, Reminder};

layouts! { V3:
    enum NoticeAuthor {
        0 => Person { browser: Browser, address: Arc<str> },
        1 => Invited,
        2 => Administrator,
        3 => Source,
        4 => App,
    }
    struct RemovedMethod {
        label: Arc<str>,
        factor: Factor,
        created: Timestamp,
    }
    struct Reminder {
        seed: CodeSeed,
        for_ms: u64,
        issuer: Option<Issuer>,
        mailed: Timestamp,
        count: u32,
        mailbox: Digest,
        automatic: Option<CodeDigest>,
    }
    struct StartReminders {
        codes: Vec<(CodeDigest, CodeSeed)>,
        for_ms: u64,
    }
    struct ClaimReminder {
        user: UserId,
        node: NodeId,
        digest: CodeDigest,
        seed: CodeSeed,
    }
}
