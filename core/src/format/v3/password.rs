//! Format 3: passwords that people change themselves.

use crate::command::{ChangePassword, FirstProof, LoginClaim, NewPassword, Proof, RenewPassword};
use crate::format::layout::layouts;
use crate::id::UserId;
use crate::login::attempt::Acceptance;
use crate::login::challenge::unfinished::PasswordDue;

layouts! { V3:
    struct PasswordDue {
        first: FirstProof,
        second: Proof,
        pin: Option<u64>,
        by: Acceptance,
    }
    struct RenewPassword {
        claim: LoginClaim,
        password: Option<NewPassword>,
    }
    struct ChangePassword {
        user: UserId,
        old: u64,
        password: NewPassword,
    }
}
