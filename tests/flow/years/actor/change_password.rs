//! A user changes the password in the LDAP directory. Nothing tells the node, until the user signs in.

use std::mem::replace;

use anyhow::Result;

use crate::years::company::Company;
use crate::years::front::Input;
use crate::years::model::{App, Source, User};

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let Some(user) = company.pick(|it| it.source == Source::Ldap) else { return Ok(()) };
    change_and_try(company, user).await
}

/// The user then enters the new password, the old one out of habit, or none yet.
pub(super) async fn change_and_try(company: &mut Company, user: User) -> Result<()> {
    let old = change(company, user);
    let visit = company.visit(user, App::Vpn);
    if !company.model.verdict(visit).is_allowed() {
        return Ok(());
    }
    match company.random.u8(..3) {
        0 => company.sign_in(visit).await,
        1 => {
            company.expect_denied(visit, &Input::new(old.clone(), None, false)).await?;
            company.model.note_rejected(user, &old);
            company.wait_for_hash().await;
            Ok(())
        }
        _ => Ok(()),
    }
}

/// Returns the old password.
pub(super) fn change(company: &mut Company, user: User) -> String {
    let digits = company.random.u32(100_000..1_000_000);
    let new =
        if company.random.bool() { format!("Autumn{digits}") } else { format!("{digits} oaks") };
    let person = &mut company.model.people[user];
    let old = replace(&mut person.password, new);
    person.former_password = Some(old.clone());
    company.fronts.add_to_directory(person);
    company.note(user, "changes the password in the directory");
    old
}
