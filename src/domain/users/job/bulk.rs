//! Prepares one action for many users. The job is for exactly those who are selected now, and its rows say
//! whom it would skip.

use std::collections::BTreeSet;
use std::time::Duration;

use watchword_admin_kit::find::find_client;
use watchword_admin_kit::mail::check_can_mail;
use watchword_admin_kit::search::inventory::Activity;
use watchword_admin_kit::user::end_date::{end_date_text, parse_end_date};
use watchword_admin_kit::user::exemption_end::{end_text, parse_end};
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, BulkAction, BulkOptions, BulkSpec, JobDetails, JobOutcome, JobState, JobView,
    PAGE_MAX, UserFilter,
};
use watchword_base::{clock, compiled_here};
use watchword_core::State;
use watchword_core::id::UserId;
use watchword_core::time::Timestamp;
use watchword_core::user::User;

use super::action::{Action, Removal};
use super::holdings::Holdings;
use super::rehearsal::Rehearsal;
use super::step::{Step, UserStep};
use super::store::{Item, SharedJob, Work};
use super::wait_for_rest;
use crate::user::import_row::is_about_row;
use crate::user::profile_edit::ProfileEdit;
use crate::{Jobs, Search};

/// How long the request waits for the preview. A longer one continues in the background.
const PREVIEW_WAIT: Duration = Duration::from_secs(20);

/// What an action does to each user.
enum Recipe {
    Same(UserStep),
    /// Sets the end date that is written like this.
    EndDate(String),
    Remove(Removal, Activity),
}

#[compiled_here]
impl Handler<api::PrepareBulkAction> for Jobs {
    async fn handle(&self, caller: &Caller, op: api::PrepareBulkAction) -> Result<JobView> {
        let BulkSpec { action, group, users, filter, options } = op.body;
        let group = group.map(|group| group.trim().to_owned());
        let group = group.filter(|group| action.regroups() && !group.is_empty());
        let state = caller.state().await?;
        let work = Work::Bulk(action, group.clone());
        work.check(&state, &caller.context.actor)?;
        let recipe = Recipe::of(&state, action, group, &options)?;
        let mut items = Vec::new();
        let mut seen = BTreeSet::new();
        let mut item = |id: UserId, name: String| {
            let user = state.user(id).filter(|_| seen.insert(id))?;
            let item = Item::new(name, JobOutcome::Waiting, recipe.steps(&state, id, user));
            Some(Item { user: Some(id), ..item })
        };
        match filter {
            Some(filter) if users.is_empty() => {
                items.extend(
                    all_found(caller, filter)
                        .await?
                        .into_iter()
                        .filter_map(|(id, name)| item(id, name)),
                );
            }
            None if !users.is_empty() => {
                for name in users {
                    match caller.find_visible(&state, work.needs(), &name) {
                        Ok((id, _)) => items.extend(item(id, name)),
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
        let job = self.add_job(caller, &state, work).await?;
        job.lock().details = recipe.details(&state);
        job.lock().total = items.len();
        let preview = self.clone().preview_items(caller.clone(), state, job.clone(), items);
        self.in_background(&job, JobState::Cancelled, preview);
        wait_for_rest(&job, PREVIEW_WAIT).await;
        let view = job.lock().view(None);
        Ok(view)
    }
}

/// The ids and names of all users whom the caller finds with this filter.
async fn all_found(caller: &Caller, filter: UserFilter) -> Result<Vec<(UserId, String)>> {
    let mut query = UserFilter { after: None, limit: Some(PAGE_MAX), count: false, ..filter };
    let mut found = Vec::new();
    loop {
        let page = Search.handle(caller, api::ListUsers { query: query.clone() }).await?;
        for user in page.items {
            found.push((user.id.parse().map_err(|_| AdminError::UnexpectedResult)?, user.username));
        }
        query.after = page.next;
        if query.after.is_none() {
            return Ok(found);
        }
    }
}

impl Jobs {
    async fn preview_items(
        self,
        caller: Caller,
        state: State,
        job: SharedJob,
        items: Vec<Item>,
    ) -> Result<JobState> {
        let mut rehearsal = Rehearsal::new(&caller, state, &job)?;
        for mut item in items {
            if let Some(user) = item.user {
                self.preview_item(&mut rehearsal, user, &mut item).await?;
            }
            job.lock().items.push(item);
            if job.lock().is_stopping {
                return Ok(JobState::Cancelled);
            }
            // Nothing here waits, and logins need this thread, too.
            tokio::task::yield_now().await;
        }
        let sending = rehearsal.sending();
        let mut job = job.lock();
        job.total = job.count(JobOutcome::Waiting);
        job.sending = sending;
        Ok(JobState::Ready)
    }

    /// Tries a row, and takes its steps if they would do nothing.
    async fn preview_item(
        &self,
        rehearsal: &mut Rehearsal,
        user: UserId,
        item: &mut Item,
    ) -> Result<()> {
        let held = Holdings::of(&rehearsal.state(), user);
        let mut plans = Vec::new();
        let mut reasons = Vec::new();
        for step in &item.steps {
            match self.rehearse_step(rehearsal, step).await {
                Ok(plan) => plans.extend(plan),
                Err(error) if is_about_row(&error) => reasons.push(error.to_string()),
                Err(error) => return Err(error),
            }
        }
        if plans.is_empty() {
            item.steps.clear();
        }
        if plans.iter().all(|plan| plan.only_confirms) {
            item.row.outcome =
                if reasons.is_empty() { JobOutcome::Unchanged } else { JobOutcome::Refused };
        }
        item.row.reason = (!reasons.is_empty()).then(|| reasons.join("; "));
        item.row.losses = held.lost_in(&rehearsal.state());
        Ok(())
    }
}

impl Recipe {
    /// Refuses an action that would fail for all users.
    fn of(
        state: &State,
        action: BulkAction,
        group: Option<String>,
        options: &BulkOptions,
    ) -> Result<Self> {
        if action.regroups() && group.is_none() {
            return Err(AdminError::field("group", "a group is required"));
        }
        check_used(action, options)?;
        let given = options.reason.as_deref().map(str::trim).filter(|text| !text.is_empty());
        let optional = given.unwrap_or("").to_owned();
        let reason = || {
            given
                .map(str::to_owned)
                .ok_or_else(|| AdminError::field("reason", "enter a reason or note"))
        };
        let client = || {
            let name = options.application.as_deref();
            let name =
                name.ok_or_else(|| AdminError::field("application", "select an application"))?;
            Ok::<_, AdminError>(find_client(state, name)?.0)
        };
        let edit = |edit: ProfileEdit| UserStep::Edit(Box::new(edit));
        let unedited = ProfileEdit::default();
        Ok(Self::Same(match action {
            BulkAction::Invite | BulkAction::InviteAgain => {
                check_can_mail(state, "invitations")?;
                UserStep::Invite { is_again: action == BulkAction::InviteAgain }
            }
            BulkAction::EndInvitation => UserStep::EndInvitation(None),
            BulkAction::Unlock => UserStep::Unlock,
            BulkAction::EndBypass => UserStep::EndBypass,
            BulkAction::Disable => edit(ProfileEdit::disabling()),
            BulkAction::Enable => edit(ProfileEdit { enabled: Some(true), ..unedited }),
            BulkAction::Join => edit(ProfileEdit { join: Vec::from_iter(group), ..unedited }),
            BulkAction::Leave => edit(ProfileEdit { leave: Vec::from_iter(group), ..unedited }),
            BulkAction::Block => {
                let until = match options.until {
                    Some(_) => end(state, options, parse_end_date)?,
                    None => state.default_block_ms().map(|ms| clock::now().plus_ms(ms)),
                };
                UserStep::Act(Action::Block { reason: reason()?, until })
            }
            BulkAction::Unblock => UserStep::Act(Action::Unblock { reason: optional, only: None }),
            BulkAction::Bypass => UserStep::Act(Action::Bypass { reason: reason()? }),
            BulkAction::RevokePass => UserStep::Act(Action::RevokePass),
            BulkAction::SignOut => UserStep::Act(Action::SignOut),
            BulkAction::Disconnect => UserStep::Act(Action::Disconnect),
            BulkAction::ForgetBrowsers => UserStep::Act(Action::ForgetBrowsers),
            BulkAction::Note => UserStep::Act(Action::AddNote(reason()?)),
            BulkAction::Hold => UserStep::Act(Action::Hold(reason()?)),
            BulkAction::Release => UserStep::Act(Action::Release(None)),
            BulkAction::Exempt => UserStep::Act(Action::Exempt {
                client: client()?,
                reason: reason()?,
                until: end(state, options, parse_end)?,
                planned: clock::now().max(state.time()),
            }),
            BulkAction::Unexempt => {
                UserStep::Act(Action::Unexempt { client: client()?, only: None })
            }
            BulkAction::Unlink => UserStep::Act(Action::Unlink),
            BulkAction::Delete => UserStep::Act(Action::Delete),
            BulkAction::SetEndDate => {
                return Ok(Self::EndDate(end_date_text(
                    state,
                    end(state, options, parse_end_date)?,
                )));
            }
            BulkAction::RemoveMethods => {
                return Ok(Self::Remove(removal(options)?, Activity::of(state)));
            }
        }))
    }

    /// Its options as it applies them, which includes their defaults.
    fn details(&self, state: &State) -> JobDetails {
        let mut details = JobDetails::default();
        let name = |client| state.client(client).map(|it| it.name.to_string());
        match self {
            Self::EndDate(date) => details.until = Some(date.clone()),
            Self::Remove(rule, _) => details.methods = Some(rule.to_string()),
            Self::Same(UserStep::Act(Action::Block { reason, until })) => {
                details.reason = Some(reason.clone());
                details.until = Some(end_date_text(state, *until));
            }
            Self::Same(UserStep::Act(Action::Exempt { client, reason, until, .. })) => {
                details.application = name(*client);
                details.reason = Some(reason.clone());
                details.until = Some(
                    until.map_or_else(|| api::NO_END_DATE.to_owned(), |it| end_text(state, it)),
                );
            }
            Self::Same(UserStep::Act(Action::Unexempt { client, .. })) => {
                details.application = name(*client);
            }
            Self::Same(UserStep::Act(
                Action::Unblock { reason, .. }
                | Action::Bypass { reason }
                | Action::AddNote(reason)
                | Action::Hold(reason),
            )) if !reason.is_empty() => details.reason = Some(reason.clone()),
            Self::Same(_) => {}
        }
        details
    }

    fn steps(&self, state: &State, id: UserId, user: &User) -> Vec<Step> {
        let steps = match self {
            Self::Same(step) => vec![step.clone()],
            Self::EndDate(date) => {
                let valid_until =
                    Some((end_date_text(state, user.profile.valid_until), date.clone()));
                vec![UserStep::Edit(Box::new(ProfileEdit {
                    valid_until,
                    ..ProfileEdit::default()
                }))]
            }
            &Self::Remove(rule, ref activity) => {
                let devices = rule.devices(state, activity, user).into_iter();
                devices.map(|device| UserStep::Act(Action::RemoveMethod { device, rule })).collect()
            }
        };
        steps.into_iter().map(|step| Step::Change(id, step)).collect()
    }
}

/// Refuses an option that `action` would ignore.
fn check_used(action: BulkAction, options: &BulkOptions) -> Result<()> {
    use BulkAction::{
        Block, Bypass, Exempt, Hold, Note, RemoveMethods, SetEndDate, Unblock, Unexempt,
    };
    let BulkOptions { reason, until, application, method, unused_days, outdated, including_last } =
        options;
    let uses: [(&str, bool, &[BulkAction]); 7] = [
        ("reason", reason.is_some(), &[Block, Unblock, Bypass, Hold, Exempt, Note]),
        ("until", until.is_some(), &[Block, Exempt, SetEndDate]),
        ("application", application.is_some(), &[Exempt, Unexempt]),
        ("method", method.is_some(), &[RemoveMethods]),
        ("unused_days", unused_days.is_some(), &[RemoveMethods]),
        ("outdated", *outdated, &[RemoveMethods]),
        ("including_last", *including_last, &[RemoveMethods]),
    ];
    match uses.into_iter().find(|(_, is_given, actions)| *is_given && !actions.contains(&action)) {
        Some((option, ..)) => {
            Err(AdminError::field(option, format!("{action} does not take the option {option}")))
        }
        None => Ok(()),
    }
}

/// Reads a request's field, as [`parse_end`] does.
type EndParser = fn(&State, &str, &str, Option<Timestamp>) -> Result<Option<Timestamp>>;

/// The end in `options`. `None`: there is no end.
fn end(state: &State, options: &BulkOptions, parse: EndParser) -> Result<Option<Timestamp>> {
    let date =
        options.until.as_deref().ok_or_else(|| AdminError::field("until", "enter an end date"))?;
    let end = parse(state, "until", date, None)?;
    if end.is_some_and(|end| end <= clock::now()) {
        let reason = format!("the end date {date} is in the past; enter today or a later date");
        return Err(AdminError::field("until", reason));
    }
    Ok(end)
}

fn removal(options: &BulkOptions) -> Result<Removal> {
    let BulkOptions { method, unused_days, outdated, including_last, .. } = *options;
    if method.is_none() && unused_days.is_none() && !outdated && !including_last {
        return Err(AdminError::field(
            "method",
            "select a method, or a number of days without use",
        ));
    }
    Ok(Removal { method, unused_days, outdated, including_last })
}
