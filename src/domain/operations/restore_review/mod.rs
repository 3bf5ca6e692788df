//! The [review of a long gap](watchword_core::gap::review): its operations and its alert.

mod item;
mod revocation_wording;
mod revocations;
mod users;

use watchword_admin_kit::find::find_user;
use watchword_admin_kit::history::gap::gap_view;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, AlertCode, AlertView, FinishedReview, HeldItem, RestoreReview, ReviewDecision,
};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::client::built_in;
use watchword_core::command::{FinishReview, NameReviewer};
use watchword_core::gap::review::ReviewItem;
use watchword_core::state::State;

use self::item::held_items;
use crate::RestoreReviews;

#[compiled_here]
impl Handler<api::ShowRestoreReview> for RestoreReviews {
    async fn handle(&self, caller: &Caller, _: api::ShowRestoreReview) -> Result<RestoreReview> {
        Ok(view(&caller.state_for(api::ShowRestoreReview::NEEDS).await?))
    }
}

#[compiled_here]
impl Handler<api::NameRestoreReviewer> for RestoreReviews {
    async fn handle(&self, caller: &Caller, op: api::NameRestoreReviewer) -> Result<RestoreReview> {
        revocations::reinstate_owner(caller, &op.body.username).await?;
        let (user, _) = find_user(&caller.state().await?, &op.body.username)?;
        caller.propose(NameReviewer { user }.into()).await?;
        Ok(view(&caller.state().await?))
    }
}

#[compiled_here]
impl Handler<api::FinishRestoreReview> for RestoreReviews {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::FinishRestoreReview,
    ) -> Result<FinishedReview> {
        let state = caller.state_for(api::FinishRestoreReview::NEEDS).await?;
        if !state.is_under_review() {
            return Err(Refusal::NoOpenReview.into());
        }
        let items = held_items(&state);
        let version = op.body.version.unwrap_or_else(|| state.review_version());
        let finish = FinishReview { version, keep: chosen(&items, &op.body)? };
        let revoked = finish.revoked(&state);
        caller.propose(finish.into()).await?;
        let mut finished = FinishedReview { kept: Vec::new(), revoked: Vec::new() };
        for (item, view) in items {
            if revoked.contains(&item) {
                finished.revoked.push(view);
            } else {
                finished.kept.push(view);
            }
        }
        Ok(finished)
    }
}

/// The alert, for as long as a review is open.
pub fn alert(state: &State) -> Option<AlertView> {
    let next_step = match state.review()?.owner() {
        Some(owner) => format!(
            "The owner {} can review the restore in the console, or run: watchword restore-review show",
            state.own_name(owner)
        ),
        None => "To begin, run this on a node: watchword restore-review show".to_owned(),
    };
    let gaps = state.gaps_under_review().iter().filter(|gap| gap.is_long());
    let warnings: Vec<_> = gaps.map(|gap| gap_view(gap).warning()).collect();
    let text = format!(
        "{} Roles, administrative API keys and new enrolments are on hold. {next_step}",
        warnings.join(" ")
    );
    Some(AlertCode::RestoreNeedsReview.about("", text))
}

fn view(state: &State) -> RestoreReview {
    let version = state.review_version();
    let Some(review) = state.review() else {
        return RestoreReview { version, ..RestoreReview::default() };
    };
    let sources = users::sources(state, review);
    RestoreReview {
        open: true,
        version,
        gaps: state.gaps_under_review().iter().map(gap_view).collect(),
        owner: review.owner().map(|owner| state.own_name(owner).to_string()),
        items: held_items(state).into_iter().map(|(_, view)| view).collect(),
        signed_in: sources.iter().map(|source| source.signed_in).sum(),
        sources,
        unconfirmed_users: users::unconfirmed(state, review),
        applications: state.clients().filter(|(id, _)| built_in(*id).is_none()).count() as u64,
        exemptions: state.user_exemptions().count() as u64,
        kept_revocations: state.withheld().count() as u64,
    }
}

/// The items that `decision` keeps. A mistyped ID must not revoke what was meant.
fn chosen(items: &[(ReviewItem, HeldItem)], decision: &ReviewDecision) -> Result<Vec<ReviewItem>> {
    let find = |id: &String| {
        let found = items.iter().find(|(_, view)| view.id == *id).map(|(item, _)| *item);
        found.ok_or_else(|| AdminError::field("keep", format!("{id:?} is not part of the review")))
    };
    match (&decision.keep, decision.keep_all) {
        (Some(ids), false) => ids.iter().map(find).collect(),
        (None, true) => Ok(items.iter().map(|(item, _)| *item).collect()),
        _ => Err(AdminError::field("keep", "either list what to keep, or set keep_all")),
    }
}
