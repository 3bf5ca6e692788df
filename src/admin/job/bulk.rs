//! Prepares one action for many users. The job is for exactly those who are selected now.

use std::collections::BTreeSet;

use watchword_api::{
    self as api, BulkAction, BulkSpec, JobOutcome, JobState, JobView, PAGE_MAX, UserFilter,
};
use watchword_base::compiled_here;
use watchword_core::State;
use watchword_core::id::UserId;
use watchword_core::provider::Medium;

use super::run::is_about_row;
use super::step::{Step, UserStep, left};
use super::store::{Item, Work};
use crate::user::profile_edit::ProfileEdit;
use crate::{Admin, AdminError, Handler};

#[compiled_here]
impl Handler<api::PrepareBulkAction> for Admin {
    async fn handle(&self, op: api::PrepareBulkAction) -> Result<JobView, AdminError> {
        let BulkSpec { action, group, users, filter } = op.body;
        let group = group.map(|group| group.trim().to_owned());
        let group = group.filter(|group| action.regroups() && !group.is_empty());
        let (state, work) = (self.state().await?, Work::Bulk(action, group.clone()));
        work.check(&state, &self.context.actor)?;
        let step = step_of(&state, action, group)?;
        let item = |id: UserId, name: String| {
            Item::new(name, JobOutcome::Waiting, vec![Step::Change(id, step.clone())])
        };
        let (mut items, mut seen) = (Vec::new(), BTreeSet::new());
        match filter {
            Some(filter) if users.is_empty() => {
                let found = self.all_found(filter).await?.into_iter();
                items.extend(
                    found.filter(|(id, _)| seen.insert(*id)).map(|(id, name)| item(id, name)),
                );
            }
            None if !users.is_empty() => {
                for name in users {
                    match self.find_visible(&state, work.needs(), &name) {
                        Ok((id, _)) => items.extend(seen.insert(id).then(|| item(id, name))),
                        Err(error) if is_about_row(&error) => {
                            items.push(Item::refused(name, error.to_string()));
                        }
                        Err(error) => return Err(error),
                    }
                }
            }
            Some(_) | None => {
                let reason = "specify either users or a filter".to_owned();
                return Err(AdminError::field("users", reason));
            }
        }
        let job = self.jobs.add_job(self, &state, work)?;
        let mut job = job.lock();
        (job.total, job.items) = (seen.len(), items);
        job.rest(JobState::Ready, None);
        Ok(job.view(None))
    }
}

impl Admin {
    /// The ids and names of all users whom the caller finds with this filter.
    async fn all_found(&self, filter: UserFilter) -> Result<Vec<(UserId, String)>, AdminError> {
        let mut query = UserFilter { after: None, limit: Some(PAGE_MAX), count: false, ..filter };
        let mut found = Vec::new();
        loop {
            let page = self.handle(api::ListUsers { query: query.clone() }).await?;
            for user in page.items {
                found.push((
                    user.id.parse().map_err(|_| AdminError::UnexpectedResult)?,
                    user.username,
                ));
            }
            query.after = page.next;
            if query.after.is_none() {
                return Ok(found);
            }
        }
    }
}

/// What the action does to each user. Refuses one that would fail for all.
fn step_of(
    state: &State,
    action: BulkAction,
    group: Option<String>,
) -> Result<UserStep, AdminError> {
    if action.regroups() && group.is_none() {
        return Err(AdminError::field("group", "a group is required"));
    }
    let edit = |edit: ProfileEdit| UserStep::Edit(Box::new(edit));
    Ok(match action {
        BulkAction::Invite | BulkAction::InviteAgain => {
            if state.carriers(Medium::Mail).is_empty() {
                return Err(left("cannot send invitations by email; add an SMTP server first"));
            }
            if state.settings().app_url().is_empty() {
                return Err(left(
                    "cannot send invitations by email, because the public URL (app.url) is not \
                     set",
                ));
            }
            UserStep::Invite { is_again: action == BulkAction::InviteAgain }
        }
        BulkAction::EndInvitation => UserStep::EndInvitation(None),
        BulkAction::Unlock => UserStep::Unlock,
        BulkAction::EndBypass => UserStep::EndBypass,
        BulkAction::Disable | BulkAction::Enable => edit(ProfileEdit {
            enabled: Some(action == BulkAction::Enable),
            ..ProfileEdit::default()
        }),
        BulkAction::Join => {
            edit(ProfileEdit { join: Vec::from_iter(group), ..ProfileEdit::default() })
        }
        BulkAction::Leave => {
            edit(ProfileEdit { leave: Vec::from_iter(group), ..ProfileEdit::default() })
        }
    })
}
