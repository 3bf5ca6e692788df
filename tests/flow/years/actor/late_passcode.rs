//! A distracted user is late with a few passcodes in a row. The current one must still work.

use anyhow::Result;

use crate::years::company::Company;
use crate::years::model::{Reason, Verdict};
use crate::years::token::TokenKind;

const BY_TOTP: Reason = Reason::Passcode(TokenKind::Totp);

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let asks_totp = |verdict| verdict == Verdict::Allowed(BY_TOTP);
    let user = company.pick(|_| true);
    let Some(visit) = user.and_then(|user| company.find_visit(user, asks_totp)) else {
        return Ok(());
    };
    for steps_late_max in 1..=company.random.u64(1..=3) {
        let steps_late = company.random.u64(1..=steps_late_max);
        company.wait_for_unused_passcode(visit.user, steps_late).await;
        company.note(visit.user, &format!("is {steps_late} time steps late"));
        let passcode = company.token(visit.user).read(steps_late);
        let input = company.input(visit.user, Some(passcode));
        if steps_late == 1 && company.token(visit.user).gain_ms == 0 {
            company.expect_accepted(visit, &input, BY_TOTP).await?;
        // Whether any other is accepted depends on the drift that the node has learned.
        } else if let Some(entry) = company.submit(visit, &input).await? {
            company.record_entry(visit, BY_TOTP, entry)?;
        }
    }
    company.sign_in(visit).await
}
