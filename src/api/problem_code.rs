//! The cause of an error, where its [kind](crate::ProblemKind) has several that a program treats differently.

use crate::state_word::state_words;

macro_rules! problem_codes {
    ($($variant:ident = $code:literal: $meaning:literal;)+) => {
        state_words! {
            /// The cause of an error. A code never changes, but a release may add new ones.
            ProblemCode {
                $(#[doc = $meaning] $variant = $code,)+
                /// A code of a later release.
                #[serde(other)]
                Other = "other",
            }
        }

        impl ProblemCode {
            /// Each code that this release sends, with what it means.
            pub const ALL: &[(Self, &str)] = &[$((Self::$variant, $meaning)),+];
        }
    };
}

problem_codes! {
    AlreadyExists = "already_exists": "Another record has this name, address or serial number.";
    InUse = "in_use": "Another record depends on this one. Change or remove that record first.";
    LimitExceeded = "limit_exceeded": "The maximum number of such records has been reached.";
    ManagedBySync = "managed_by_sync": "Directory sync or SCIM manages this value. Change it at the source.";
    OwnerRequired = "owner_required": "After this change, no owner could sign in.";
    LastMethod = "last_method": "This is the last method of the user.";
    UpgradeNotFinished = "upgrade_not_finished": "This needs a higher feature level. Upgrade all nodes, and finish the upgrade.";
    NoQuorum = "no_quorum": "The node cannot reach the leader or a quorum. Try another node.";
    OutcomeUnknown = "outcome_unknown": "The change may have been made. Retry with the same Idempotency-Key.";
    Overloaded = "overloaded": "The node is overloaded. Retry later.";
    DirectoryUnavailable = "directory_unavailable": "A directory did not respond.";
}
