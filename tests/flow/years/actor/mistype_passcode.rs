//! A user enters a wrong passcode, which a gateway may send five times, and then the right one.

use anyhow::Result;

use crate::years::company::Company;
use crate::years::model::{App, Reason, Verdict};

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let asks_passcode = |verdict| matches!(verdict, Verdict::Allowed(Reason::Passcode(_)));
    let user = company.pick(|_| true);
    let Some(visit) = user.and_then(|user| company.find_visit(user, asks_passcode)) else {
        return Ok(());
    };
    let mut digits: Vec<_> = company.token(visit.user).peek().chars().collect();
    let position = company.random.usize(..digits.len() - 1);
    match company.random.u8(..3) {
        0 => digits[position] = company.random.digit(10),
        1 => digits.swap(position, position + 1),
        // The user reads another account's line in the app.
        _ => digits.fill_with(|| company.random.digit(10)),
    }
    let wrong = String::from_iter(digits);
    if !company.token(visit.user).is_near(&wrong) {
        let input = company.input(visit.user, Some(wrong));
        let copies = if visit.app == App::Vpn && input.is_one_step { 5 } else { 1 };
        for _ in 0..copies {
            company.expect_denied(visit, &input).await?;
        }
    }
    company.sign_in(visit).await
}
