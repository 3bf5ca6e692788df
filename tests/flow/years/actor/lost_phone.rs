//! A user loses the phone, and works with a temporary access pass until the help desk has a new one.

use anyhow::Result;

use super::pass;
use crate::years::company::Company;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let Some(user) = company.pick(|it| it.token.is_some() && it.is_in_good_standing()) else {
        return Ok(());
    };
    company.remove_token(user).await;
    pass::issue(company, user).await
}
