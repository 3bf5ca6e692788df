//! Format 4. It is open until the next release, so new fields, variants and types go here.
//!
//! A field or variant of an earlier type goes into `additions!`, and a new type into `layouts!`. A new
//! variant takes a free tag. [`super::layout`] explains both macros.

use smol_str::SmolStr;

use super::layout::{additions, layouts};
use crate::command::{
    Command, DismissFraudReport, IncompleteLogin, OpenPortalSession, RecordIncomplete,
};
use crate::id::{AccessId, ClientId, RequestId, UserId};
use crate::login::attempt::{Attempt, Reason};
use crate::login::browser::Browser;
use crate::time::Timestamp;

additions! { V4:
    struct Attempt {
        delay_ms: u32,
    }
    enum Reason {
        54 => PromptUnanswered,
        55 => DirectoryUnavailable,
        56 => ClusterUnavailable,
        57 => NodeFailed,
    }
    enum Command {
        205 => RecordIncomplete(RecordIncomplete),
        206 => DismissFraudReport(DismissFraudReport),
        207 => OpenPortalSession(OpenPortalSession),
    }
}

layouts! { V4:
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
}
