//! The user's page names what stops a user, and shows nothing for a user whom nothing stops.

use anyhow::Result;

use crate::years::company::Company;

pub(super) async fn check(company: &mut Company) -> Result<()> {
    let Some(&user) = company.random.choice(&company.changed) else { return Ok(()) };
    let person = &company.model.people[user];
    if person.is_deleted || person.may_be_inactive() {
        return Ok(());
    }
    let shown = company.at.view(&person.name).await.restrictions;
    if shown.is_empty() == person.is_in_good_standing() {
        return Ok(());
    }
    let texts: Vec<_> = shown.iter().map(|restriction| &restriction.text).collect();
    Err(company.failure(user, &format!("the user's page has the wrong restrictions: {texts:?}")))
}
