//! Words for what stops a user.

use watchword_api::{RestrictionCode, RestrictionView};
use watchword_base::clock::rfc3339;
use watchword_core::login::lockout::restriction::{Restriction, RestrictionKind};

pub(super) fn view(Restriction { kind, until }: Restriction) -> RestrictionView {
    let (code, text) = match kind {
        RestrictionKind::Disabled => (RestrictionCode::Disabled, "Account disabled"),
        RestrictionKind::EndDatePassed => (RestrictionCode::EndDatePassed, "End date passed"),
        RestrictionKind::Blocked => (RestrictionCode::Blocked, "Blocked"),
        RestrictionKind::Inactive => (RestrictionCode::Inactive, "Disabled for inactivity"),
        RestrictionKind::PasswordLockout => {
            (RestrictionCode::PasswordLockout, "Locked out (incorrect passwords)")
        }
        RestrictionKind::UnfamiliarLockout => {
            (RestrictionCode::UnfamiliarLockout, "Locked out at unfamiliar locations")
        }
        RestrictionKind::PasscodeLockout => {
            (RestrictionCode::PasscodeLockout, "Locked out (failed MFA attempts)")
        }
        RestrictionKind::GuessBudgetSpent => {
            (RestrictionCode::GuessBudgetSpent, "Guess budget used up")
        }
        RestrictionKind::PinExpired => (RestrictionCode::PinExpired, "PIN change required"),
    };
    RestrictionView { code, text: text.to_owned(), until: until.map(rfc3339) }
}
