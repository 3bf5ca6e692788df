//! A mail client saves `password,passcode`, and months later still sends it again and again.

use anyhow::Result;

use crate::years::company::Company;
use crate::years::model::{App, Reason, Source, Verdict};

/// More than the failures that lock a user out.
const RETRIES_MAX: u8 = 12;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let Some(user) = company.pick(|it| it.source == Source::Local) else { return Ok(()) };
    let visit = company.visit(user, App::Mail);
    let Verdict::Allowed(reason @ Reason::Passcode(_)) = company.model.verdict(visit) else {
        return Ok(());
    };
    let Some(saved) = company.model.people[user].saved_passcode.clone() else {
        company.wait_for_unused_passcode(user, 0).await;
        let passcode = company.token(user).read(0);
        company.note(user, "saves the password and a passcode in the mail client");
        company.model.people[user].saved_passcode = Some(passcode.clone());
        let input = company.input(user, Some(passcode));
        return company.expect_accepted(visit, &input, reason).await;
    };
    company.note(user, "the mail client sends what it has saved");
    let input = company.input(user, Some(saved));
    for _ in 0..company.choose(&[1, 3, RETRIES_MAX]) {
        company.expect_denied(visit, &input).await?;
    }
    if company.one_in(4) {
        company.model.people[user].saved_passcode = None;
    }
    company.sign_in(visit).await
}
