//! The help desk does what only an administrator can do. It never clears a lockout or a counter of an active user.

use anyhow::Result;
use watchword_api::{self as api, UnblockReason};
use watchword_base::clock;

use crate::years::company::Company;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    if let Some(user) = company.pick(|it| it.is_inactive() && !it.is_disabled) {
        let query = UnblockReason::default();
        company.at.perform(api::UnblockUser { user: company.name(user), query }).await?;
        company.model.people[user].blocked_until = None;
        company.model.people[user].last_active = clock::now();
        company.note_change(user, "was inactive, and is unlocked");
    } else if let Some(user) = company.pick(|it| it.has_expired()) {
        let name = company.name(user);
        company.at.edit_user(&name, |edit| edit.valid_until = Some("never".to_owned())).await?;
        company.model.people[user].valid_until = None;
        company.revoke_everything_of(user);
        company.note_change(user, "no longer has an end date");
    } else if let Some(user) = company.pick(|it| it.token.is_none() && !it.is_disabled)
        // Tokens take a while to arrive.
        && company.one_in(4)
    {
        company.add_token(user).await?;
    }
    Ok(())
}
