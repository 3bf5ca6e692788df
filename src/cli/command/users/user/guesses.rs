//! `user reset-guesses`, and what `user show` says about restrictions, guesses and locations.

use clap::Args;
use watchword_api::{ResetGuesses, ResetReason, RestrictionCode, RestrictionView, UserView};

use crate::terminal::output::{Listing, print_line};
use crate::{Done, NodeArgs};

#[derive(Args)]
#[command(
    after_help = "Example:\n  watchword user reset-guesses jo --reason 'password changed'\n\n\
    Have the password changed first. Anyone who still knows it gets a full budget of new guesses."
)]
pub struct ResetGuessesArgs {
    /// Username or alias
    user: String,
    /// Reason to record in the audit log
    #[arg(long)]
    reason: String,
    #[command(flatten)]
    node: NodeArgs,
}

pub(super) fn reset(ResetGuessesArgs { user, reason, node }: ResetGuessesArgs) -> Done {
    let user = node.call(ResetGuesses { user, query: ResetReason { reason } })?;
    print_line(&format!("guess budget reset for {}", user.username))
}

/// Names what an unlock has not ended.
pub(super) fn print_remaining(restrictions: &[RestrictionView]) -> Done {
    let mut lines = restrictions.iter().map(restriction_line);
    lines.try_for_each(|line| print_line(&format!("still restricted by {line}")))
}

/// Adds the rows that have something to say.
pub(super) fn add_rows(listing: &mut Listing, user: &UserView) {
    if !user.restrictions.is_empty() {
        let lines: Vec<_> = user.restrictions.iter().map(restriction_line).collect();
        listing.add_tall_row(["restrictions", &lines.join("\n")]);
    }
    if user.password_checked_twice {
        let text = "a directory password that ends in digits may be checked twice; to end this, \
                    use `user reset-guesses`";
        listing.add_row(["appended passcodes", text]);
    }
    if let Some(since) = &user.inactive_since {
        listing.add_row(["disabled for inactivity", &format!("no sign-in since {since}")]);
    }
    if user.familiar_locations > 0 {
        listing.add_row(["familiar locations", &user.familiar_locations.to_string()]);
    }
    if let Some(until) = &user.unfamiliar_denied_until {
        listing.add_row(["unfamiliar locations", &format!("locked out until {until}")]);
    }
    if let Some(guesses) = &user.guesses {
        let (spent, left, last) = (guesses.spent, guesses.left, &guesses.last);
        let mut text = format!("{spent} used, {left} left; latest guess at {last}");
        if guesses.suspicious {
            text += "\nhave the password changed, then reset the guess budget";
        }
        listing.add_tall_row(["guess budget", &text]);
    }
}

fn restriction_line(RestrictionView { code, text, until }: &RestrictionView) -> String {
    use RestrictionCode::*;
    let until = until.as_ref().map(|until| format!(" until {until}")).unwrap_or_default();
    let remedy = match code {
        Blocked | Inactive | PasswordLockout | UnfamiliarLockout | PasscodeLockout => {
            "; use `user unblock`"
        }
        GuessBudgetSpent => "; use `user reset-guesses`",
        PinExpired => "; the user can do this in the portal",
        Disabled | EndDatePassed | Other => "",
    };
    format!("{code}: {text}{until}{remedy}")
}
