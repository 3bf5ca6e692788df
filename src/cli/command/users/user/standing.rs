//! What `user show` says about a user's roles, and about ways in that need no method.

use watchword_api::{NO_END_DATE, UserState, UserView};

use crate::terminal::output::{Listing, counted};

/// Adds the rows that have something to say.
pub(super) fn add_rows(listing: &mut Listing, user: &UserView) {
    // Otherwise the state has it.
    if let (UserState::Disabled, Some(detail)) = (user.state, &user.block_detail) {
        listing.add_row(["blocked", detail.as_str()]);
    }
    if !user.roles.is_empty() {
        listing.add_row(["roles", &user.roles.join(", ")]);
    }
    if let Some(pass) = &user.access_pass {
        let left = counted(pass.uses_left, "sign-in");
        let text =
            format!("until {}, {left} left: {}, by {}", pass.expires, pass.reason, pass.issued_by);
        listing.add_row(["temporary access pass", &text]);
    }
    for exemption in &user.exemptions {
        let text = format!(
            "{}, expires {}: {}, by {}",
            exemption.target_text(),
            exemption.until.as_deref().unwrap_or(NO_END_DATE),
            exemption.reason,
            exemption.granted_by
        );
        listing.add_row(["MFA exemption", &text]);
    }
    if let Some(until) = &user.invited_until {
        listing.add_row(["invitation", &format!("valid until {until}")]);
    }
    for campaign in &user.campaigns {
        let progress = if campaign.done { "done" } else { "remaining" };
        listing.add_row(["campaign", &format!("{}: {progress}", campaign.name)]);
    }
    if user.unreachable {
        listing.add_row(["unreachable", "no provider serves the user's phones"]);
    }
    if let Some(time) = &user.last_sign_in {
        listing.add_row(["last sign-in", time.as_str()]);
    }
}
