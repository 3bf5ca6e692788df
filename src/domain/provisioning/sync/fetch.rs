//! Fetches somebody who signs in before a run has brought them. Any node does this.
//!
//! `watchword_auth` decides when, and how often. A fetch only ever lets people come: leavers, and
//! members who leave a group, are for runs, which see them all.

use std::sync::Arc;

use futures::FutureExt;
use futures::future::join_all;
use smol_str::SmolStr;
use watchword_base::error_chain::chain;
use watchword_base::{clock, log_throttle};
use watchword_core::access::actor::Actor;
use watchword_core::id::SourceId;
use watchword_core::state::State;
use watchword_core::sync::{Presence, Standing, SyncEffect};

use super::batch::ToCome;
use super::feed::{picked_groups, report};
use super::{SyncError, Synchroniser};

/// The controller that a sign-in asks may not have heard yet that the person has left. Runs would
/// never read that change again, but they do read everybody who has a remark.
const RETURN_REMARK: &str = "re-enabled at sign-in; the next sync verifies the entry";

impl Synchroniser {
    /// Has logins fetch unknown people through this, for as long as it lives.
    pub fn offer_fetching(self: &Arc<Self>) {
        // This owns the logins, which own the function.
        let sync = Arc::downgrade(self);
        self.replica.logins.verifier.fetch_users_with(Arc::new(move |typed: SmolStr| {
            let sync = sync.upgrade();
            async move {
                if let Some(sync) = sync {
                    sync.fetch_person(typed).await;
                }
            }
            .boxed()
        }));
    }

    /// Asks all sources at once, so that one whose directory hangs holds up no other.
    async fn fetch_person(&self, typed: SmolStr) {
        let state = self.replica.cluster.state();
        let ids: Vec<_> = state.sources().map(|(id, _)| id).collect();
        let fetching: Vec<_> = ids.iter().map(|&id| self.fetch_from(&state, id, &typed)).collect();
        for (&id, fetched) in ids.iter().zip(join_all(fetching).await) {
            let Err(error) = fetched else { continue };
            log_throttle::once_a_second("fetch at sign-in", |suppressed| {
                let (source, error) = (state.source_name(id), chain(&error));
                tracing::warn!(%source, error, suppressed, "cannot fetch somebody who signs in");
            });
        }
    }

    async fn fetch_from(&self, state: &State, id: SourceId, typed: &str) -> Result<(), SyncError> {
        // Before its first run, a source may still lack some of its rules.
        let has_begun = state.source_status(id).is_some_and(|status| status.runs_requested > 0);
        let Some(source) = state.source(id).filter(|source| has_begun && !source.is_paused) else {
            return Ok(());
        };
        let directory = source.directory().and_then(|it| Some((it.id, &**state.directory(it.id)?)));
        let Some(directory) = directory else { return Ok(()) };
        let groups = picked_groups(&self.replica.cluster, state, id);
        let found =
            self.people_reader.person(directory, source, &groups, typed, clock::now()).await?;
        let Some(entry) = found else { return Ok(()) };
        let mut person = report(state, source, &entry);
        let forecast = state.forecast(id, source, &person);
        if person.presence != Presence::Active || forecast.effect == SyncEffect::PassedOver {
            return Ok(());
        }
        let kept = forecast.memberships.departures.iter().filter_map(|&group| state.group(group));
        person.member_of.extend(kept.filter_map(|group| Some(group.origin.as_ref()?.object)));
        let link = forecast.user.and_then(|user| state.link(user));
        if link.is_some_and(|link| link.standing != Standing::Present) {
            person.remark = RETURN_REMARK.into();
        }
        // A run may have written something newer while the directory was asked.
        person.if_revision = Some(link.map_or(0, |link| link.revision));
        let actor = Actor::Node(self.replica.node());
        self.apply_people(&actor, state, id, vec![person], ToCome::default()).await?;
        Ok(())
    }
}
