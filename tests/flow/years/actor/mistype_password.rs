//! A user mistypes the password a few times, and then gets it right.

use anyhow::Result;

use crate::years::company::Company;
use crate::years::front::Input;
use crate::years::model::{App, Source, Verdict, Visit};

pub(super) async fn act(company: &mut Company) -> Result<()> {
    // At the VPN, only the directory can tell whether six final digits are a passcode.
    let is_hard_case = !company.one_in(3);
    let Some(user) = company.pick(|it| !is_hard_case || it.source != Source::Local) else {
        return Ok(());
    };
    let visit = if is_hard_case {
        Some(company.visit(user, App::Vpn))
    } else {
        company.find_visit(user, Verdict::is_allowed)
    };
    let Some(visit) = visit.filter(|&visit| company.model.verdict(visit).is_allowed()) else {
        return Ok(());
    };
    for _ in 0..company.random.u8(1..=3) {
        mistype(company, visit).await?;
    }
    company.sign_in(visit).await
}

/// Enters the password with one wrong character.
pub(super) async fn mistype(company: &mut Company, visit: Visit) -> Result<()> {
    let mut letters: Vec<_> = company.model.people[visit.user].password.chars().collect();
    let position = company.random.usize(..letters.len());
    let right = letters[position];
    while letters[position] == right {
        letters[position] = if right.is_ascii_digit() {
            company.random.digit(10)
        } else {
            company.random.lowercase()
        };
    }
    let input = Input::new(String::from_iter(letters), None, false);
    company.expect_denied(visit, &input).await
}
