//! Lists the users whom a source may mean, and takes an administrator's decision about them.

use std::collections::{BTreeMap, BTreeSet};

use watchword_admin_kit::find::find_source;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, LinkCandidateView, SourceView};
use watchword_base::compiled_here;
use watchword_core::command::DecideLinks;
use watchword_core::id::{ObjectId, SourceId, UserId};
use watchword_core::limits::BATCH_PEOPLE_MAX;
use watchword_core::state::State;
use watchword_core::sync::{LinkCandidate, LinkDecision, Linking};
use watchword_core::user::name::comparable;

use super::run::{source_with_names, wait_for_run};
use super::view::source_view;
use crate::Sources;
use crate::scim::user::separate_from_leaver;

#[compiled_here]
impl Handler<api::ListLinkCandidates> for Sources {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ListLinkCandidates,
    ) -> Result<Vec<LinkCandidateView>> {
        let (state, id) = source_with_names(caller, &op.name).await?;
        let listed = watchword_cluster::off_thread(move || {
            let all = state.link_candidates(id).filter_map(|(user, it)| view(&state, user, it));
            let mut all: Vec<_> = all.collect();
            all.sort_unstable_by(|one, other| one.username.cmp(&other.username));
            all
        });
        listed.await.map_err(|_| AdminError::UnexpectedResult)
    }
}

#[compiled_here]
impl Handler<api::DecideLinks> for Sources {
    async fn handle(&self, caller: &Caller, op: api::DecideLinks) -> Result<SourceView> {
        let state = caller.state_for(api::DecideLinks::NEEDS).await?;
        let (source, _) = find_source(&state, &op.name)?;
        let pairs = find_pairs(&state, source, &op.body.candidates)?;
        let decision = if op.body.same_user {
            LinkDecision::Link(linking_for(&state, &pairs))
        } else {
            LinkDecision::Separate
        };
        for pairs in pairs.chunks(BATCH_PEOPLE_MAX) {
            caller.propose(DecideLinks { source, pairs: pairs.to_vec(), decision }.into()).await?;
        }
        if !op.body.same_user {
            for &(user, _) in &pairs {
                separate_from_leaver(&self.sync, caller, source, user).await?;
            }
        }
        if !pairs.is_empty() {
            wait_for_run(caller, source).await?;
        }
        source_view(&caller.state().await?, source).await
    }

    fn repetition(_: &api::DecideLinks) -> Repetition {
        Repetition::Anew
    }
}

/// The user and the candidate's key for each of `ids`.
fn find_pairs(state: &State, source: SourceId, ids: &[String]) -> Result<Vec<(UserId, ObjectId)>> {
    let open = state.link_candidates(source).map(|(user, it)| (it.pair_id(user), (user, it.key)));
    let mut open: BTreeMap<_, _> = open.collect();
    let mut pairs = Vec::new();
    for id in ids {
        let Some(pair) = id.parse::<ObjectId>().ok().and_then(|id| open.remove(&id)) else {
            let reason = format!(
                "link candidate {id:?} has changed or was already decided; review the list again"
            );
            return Err(AdminError::Conflict(reason));
        };
        pairs.push(pair);
    }
    Ok(pairs)
}

/// The least that covers all of these users.
fn linking_for(state: &State, pairs: &[(UserId, ObjectId)]) -> Linking {
    if pairs.iter().all(|&(user, _)| state.grants(user).is_empty()) {
        Linking::Users
    } else {
        Linking::Everybody
    }
}

fn view(state: &State, id: UserId, candidate: &LinkCandidate) -> Option<LinkCandidateView> {
    let user = state.user(id)?;
    Some(LinkCandidateView {
        id: candidate.pair_id(id).to_string(),
        username: state.own_name(id).to_string(),
        full_name: user.profile.full_name.to_string(),
        roles: state.grants(id).iter().map(|grant| grant.role.to_string()).collect(),
        deprovisioned: user.link.is_some() || user.was_leaver,
        source_username: candidate.name.to_string(),
        source_full_name: candidate.full_name.to_string(),
        full_names_differ: names_differ(&user.profile.full_name, &candidate.full_name),
        entry: candidate.dn.to_string(),
    })
}

/// "Doe, Jo" and "Jo A. Doe" may be one person: all words of one are in the other.
fn names_differ(one: &str, other: &str) -> bool {
    let one = words(one);
    let other = words(other);
    !one.is_subset(&other) && !other.is_subset(&one)
}

fn words(name: &str) -> BTreeSet<String> {
    let words = name.split(|letter: char| !letter.is_alphanumeric());
    words.filter(|word| !word.is_empty()).map(comparable).collect()
}
