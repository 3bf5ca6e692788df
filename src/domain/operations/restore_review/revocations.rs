//! Lists and undoes the revocations that [a rewind](watchword_core::rewind) has kept.

use std::collections::BTreeSet;

use watchword_admin_kit::error::done;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, FailedReinstatement, KeptRevocation, Page, ReinstateSpec, Reinstated,
    RevocationKind, page_size,
};
use watchword_base::compiled_here;
use watchword_cluster::off_thread;
use watchword_core::access::role::{Grant, OWNER};
use watchword_core::command::Reinstate;
use watchword_core::id::UserId;
use watchword_core::rewind::{UserLoss, Withheld, WithheldId};
use watchword_core::state::State;
use watchword_core::user::name::UserName;

use super::revocation_wording::view;
use crate::RestoreReviews;

/// So many entries are proposed at once. Sign-ins get their turn in between.
const BATCH: usize = 100;

type Listed = (WithheldId, KeptRevocation);

#[compiled_here]
impl Handler<api::ListKeptRevocations> for RestoreReviews {
    async fn handle(
        &self,
        caller: &Caller,
        api::ListKeptRevocations { query }: api::ListKeptRevocations,
    ) -> Result<Page<KeptRevocation>> {
        let after = query.after.as_deref().map(str::parse::<u64>).transpose();
        let after =
            after.map_err(|_| AdminError::field("after", "it is not the `next` of a page"))?;
        let all = selected(caller, query.kind, query.search).await?;
        let total = Some(all.len());
        let mut later = all.into_iter().map(|(_, view)| view).filter(|it| Some(it.id) > after);
        let items: Vec<_> = later.by_ref().take(page_size(query.limit)).collect();
        let next = later.next().and(items.last()).map(|last| last.id.to_string());
        Ok(Page { items, next, total })
    }
}

#[compiled_here]
impl Handler<api::UndoKeptRevocations> for RestoreReviews {
    async fn handle(&self, caller: &Caller, op: api::UndoKeptRevocations) -> Result<Reinstated> {
        let ReinstateSpec { ids, all, kind, search } = op.body;
        if ids.is_empty() != all {
            return Err(AdminError::field("ids", "either list what to undo, or set all"));
        }
        let mut chosen = selected(caller, kind, search).await?;
        chosen.retain(|(_, view)| view.can_undo);
        if !all {
            let mut ids = BTreeSet::from_iter(ids);
            chosen.retain(|(_, view)| ids.remove(&view.id));
            if let Some(id) = ids.first() {
                let reason = format!("{id} is not a revocation that can be undone");
                return Err(AdminError::field("ids", reason));
            }
        }
        let mut result = Reinstated::default();
        for batch in chosen.chunks(BATCH) {
            undo(caller, batch, &mut result).await?;
        }
        Ok(result)
    }
}

/// The revocations of this kind and name, in an order in which they can be undone.
async fn selected(
    caller: &Caller,
    kind: Option<RevocationKind>,
    search: Option<String>,
) -> Result<Vec<Listed>> {
    let state = caller.state_for(Reinstate::PERMISSION).await?;
    state.check_permission(&caller.context.actor, Reinstate::PERMISSION, None)?;
    let search = search.unwrap_or_default().trim().to_lowercase();
    let listing = off_thread(move || {
        let mut all: Vec<_> =
            state.withheld().map(|(id, item)| (id, view(&state, id, item))).collect();
        all.retain(|(_, view)| {
            kind.is_none_or(|kind| view.kind == kind) && view.name.to_lowercase().contains(&search)
        });
        all.sort_unstable_by_key(|(_, view)| view.id);
        all
    });
    listing.await.map_err(|_| AdminError::UnexpectedResult)
}

async fn undo(caller: &Caller, batch: &[Listed], result: &mut Reinstated) -> Result<()> {
    let mut commands = Vec::new();
    for &(item, ref view) in batch {
        // A repeated request finds fewer items, and each must keep its own change.
        let row = usize::try_from(view.id).map_err(|_| AdminError::UnexpectedResult)?;
        commands
            .push(caller.context.for_row(row).sign(&caller.cluster, Reinstate { item }.into())?);
    }
    let results =
        caller.until_known(true, || caller.cluster.propose_many(commands.clone())).await?;
    for ((_, view), applied) in batch.iter().zip(results) {
        match done(applied) {
            Ok(()) => result.undone += 1,
            Err(AdminError::Refused(refusal)) => {
                let reason = refusal.to_string();
                result.failed.push(FailedReinstatement { revocation: view.clone(), reason });
            }
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

/// Gives the account and the role back to the former owner `username`, so that root can name that owner even
/// if an intruder has removed them all. A method may have been revoked for good reason, and stays so.
pub(super) async fn reinstate_owner(caller: &Caller, username: &str) -> Result<()> {
    let state = caller.state().await?;
    let Some(user) = former_owner(&state, username) else { return Ok(()) };
    for (item, withheld) in state.withheld_from(user) {
        let is_needed = match withheld {
            Withheld::User(_, UserLoss::Role(grant)) => is_owner(grant),
            Withheld::User(_, loss) => matches!(
                loss,
                UserLoss::Deleted(_)
                    | UserLoss::Disabled
                    | UserLoss::Blocked(_)
                    | UserLoss::EndDate(_)
            ),
            _ => false,
        };
        if is_needed {
            let row = usize::try_from(item.1).map_err(|_| AdminError::UnexpectedResult)?;
            let caller = caller.with_context(caller.context.for_row(row));
            caller.propose(Reinstate { item }.into()).await?;
        }
    }
    Ok(())
}

/// The user, even a deleted one, who has this name and was an owner at the restored time.
fn former_owner(state: &State, username: &str) -> Option<UserId> {
    let was_owner = |user: UserId, grants: &[Grant]| {
        let is_lost_role = |(_, item): (_, &Withheld)| matches!(item, Withheld::User(_, UserLoss::Role(grant)) if is_owner(grant));
        grants.iter().any(is_owner) || state.withheld_from(user).any(is_lost_role)
    };
    if let Some((user, _)) = state.named(username) {
        return was_owner(user, state.grants(user)).then_some(user);
    }
    let name = UserName::canonical(username).ok()?;
    let namesakes = state.restorable_users().filter(|(_, entry)| entry.user.name == name);
    let mut owners = namesakes.filter(|(user, entry)| was_owner(*user, &entry.grants));
    owners.find(|(user, _)| state.withheld_from(*user).next().is_some()).map(|(user, _)| user)
}

fn is_owner(grant: &Grant) -> bool {
    *grant.role == *OWNER
}
