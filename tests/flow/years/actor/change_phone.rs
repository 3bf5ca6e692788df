//! A user gets a new phone or token in place of the old one.

use anyhow::Result;

use crate::years::company::Company;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let Some(user) = company.pick(|it| it.token.is_some()) else { return Ok(()) };
    company.obtain_grant(user).await?;
    company.remove_token(user).await;
    company.add_token(user).await
}
