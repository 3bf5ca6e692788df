//! The operations that return logs or personal data.
//!
//! Backups and token keys are not here: their own commands record them.

use watchword_api::{self as api, Declaration, Permission};

/// What an operation returns.
pub(super) struct Content {
    operation: &'static str,
    pub(super) permission: Permission,
    /// Its name in the audit log.
    pub(super) what: &'static str,
    pub(super) trigger: Trigger,
}

/// When a call is an export although its caller does not say so. A page view never is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Trigger {
    /// It has no other purpose.
    Always,
    /// When the caller reads more of the list than a first page of the default size.
    Bulk,
    /// Never: only its file is an export.
    File,
}

macro_rules! contents {
    ($($operation:ident, $what:literal, $trigger:ident;)+) => {
        &[$(Content {
            operation: stringify!($operation),
            permission: api::$operation::NEEDS,
            what: $what,
            trigger: Trigger::$trigger,
        }),+]
    };
}

const CONTENTS: &[Content] = contents! {
    ShowPersonalData, "personal data", Always;
    ShowEvidence, "evidence report", Always;
    PrintLetters, "enrolment letters", Always;
    ListAttempts, "sign-in log", Bulk;
    ListChanges, "audit log", Bulk;
    ListUserEvents, "user history", Bulk;
    ListUsers, "user list", Bulk;
    ListDeletedUsers, "deleted users", Bulk;
    ListPeople, "directory users", Bulk;
    ListOutageUsers, "outage plan users", Bulk;
    ListAdministrators, "administrator list", Bulk;
    ShowMove, "migration report", Bulk;
    ReviewChanges, "change review", File;
    CheckSecurity, "security check", File;
    ListExposedSecrets, "exposed secrets", File;
    PreviewApplicationEdit, "impact preview", File;
    PreviewPolicyEdit, "impact preview", File;
    PreviewPolicyAssignment, "impact preview", File;
};

impl Content {
    pub(super) fn of(operation: &Declaration) -> Option<&'static Self> {
        CONTENTS.iter().find(|content| content.operation == operation.name)
    }
}
