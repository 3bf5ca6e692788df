//! What has become of an application's latest requests, whichever nodes they have reached.
//!
//! Each node keeps what it has seen in its memory, and is asked for it. Nothing is written to the log:
//! anybody can send a packet that is dropped.

mod refusal;
mod secret_use;
mod sighting;
mod wording;

use futures::future::join_all;
use watchword_api::{self as api, AttemptQuery, AttemptView, LatestRequests};
use watchword_auth::{RECENT, RequestStage, SecretAge};
use watchword_base::{clock, compiled_here};
use watchword_core::client::Client;
use watchword_core::node::NodeId;
use watchword_core::state::State;

pub(super) use self::secret_use::keep_previous_secret;
use self::sighting::Seen;
pub(crate) use self::sighting::{Sighting, has_gateway_at};
use self::wording::Wording;
use super::catalogue::Entry;
use super::find_client;
use crate::history::attempt::AttemptReader;
use crate::{Admin, AdminError, Handler};

/// The most events in an answer.
const EVENTS_MAX: usize = 6;
/// The most of them that name no known web application. They must not crowd out the client's own.
const STRAYS_MAX: usize = 2;

#[compiled_here]
impl Handler<api::ShowLatestRequests> for Admin {
    async fn handle(&self, op: api::ShowLatestRequests) -> Result<LatestRequests, AdminError> {
        // Both wait for other nodes, so they wait together.
        let (state, seen) =
            tokio::join!(self.state_for(api::ShowLatestRequests::NEEDS), self.sightings(&op.name));
        let (state, ClusterSightings { sightings, silent_nodes }) = (state?, seen);
        let (_, client) = find_client(&state, &op.name)?;
        let login = self.latest_login(&state, client).await?;
        let wording = Wording {
            state: &state,
            client,
            entry: Entry::of(client)?,
            has_login: login.is_some(),
        };
        let previous_secret_senders = secret_use::senders(&sightings, SecretAge::Previous);
        let events = worth_telling(sightings).into_iter();
        let events = events.filter_map(|(node, one, is_past)| wording.event(node, &one, is_past));
        let events = events.take(EVENTS_MAX).collect();
        Ok(LatestRequests { events, login, silent_nodes, previous_secret_senders })
    }
}

/// What all nodes have seen of one client.
#[derive(Default)]
struct ClusterSightings {
    sightings: Vec<(NodeId, Sighting)>,
    silent_nodes: Vec<NodeId>,
}

impl Admin {
    async fn sightings(&self, client: &str) -> ClusterSightings {
        let nodes: Vec<_> =
            self.cluster.look(|state| state.nodes().full().map(|(id, _)| id).collect());
        let answers = join_all(nodes.iter().map(|node| self.sightings_at(*node, client))).await;
        let mut all = ClusterSightings::default();
        for (node, answer) in nodes.into_iter().zip(answers) {
            match answer {
                Some(seen) => all.sightings.extend(seen.into_iter().map(|one| (node, one))),
                None => all.silent_nodes.push(node),
            }
        }
        all
    }

    async fn latest_login(
        &self,
        state: &State,
        client: &Client,
    ) -> Result<Option<AttemptView>, AdminError> {
        if state.check_some(&self.context.actor, api::ListAttempts::NEEDS).is_err() {
            return Ok(None);
        }
        let query = AttemptQuery {
            client: Some(client.name.to_string()),
            since: Some(clock::now().0.saturating_sub(clock::in_ms(RECENT))),
            limit: Some(1),
            ..AttemptQuery::default()
        };
        let reader = AttemptReader::Permitted(self.context.actor.clone());
        let mut page = self.history.attempts_page(state, &query, reader).await?;
        // One that went on is no result: the request that continues it has that.
        let login = page.items.pop().filter(|login| !login.continued);
        Ok(login.map(|login| match refusal::advice(state, client, &login) {
            Some(advice) => AttemptView { advice: advice.clone(), next_step: advice, ..login },
            None => login,
        }))
    }
}

/// The sightings that still say something, the latest first. Each has its node, and whether a later
/// request from the same address has got further.
fn worth_telling(mut all: Vec<(NodeId, Sighting)>) -> Vec<(NodeId, Sighting, bool)> {
    all.retain(|(_, one)| !matches!(one.seen, Seen::Secret(_)));
    // Of two stages at the same moment, the later one comes first.
    all.sort_by_key(|(_, one)| (one.age, one.seen == Seen::Stage(RequestStage::Arrived)));
    let mut kept: Vec<(NodeId, Sighting, bool)> = Vec::new();
    for (place, (node, one)) in all.iter().enumerate() {
        let later = || all.iter().take(place).map(|(_, later)| later);
        let is_overtaken_by = |later: &Sighting| match (&one.seen, &later.seen) {
            // The new request goes on, and so this one has ended.
            (Seen::Stage(RequestStage::Arrived), Seen::Stage(RequestStage::Superseded)) => false,
            (Seen::Stage(RequestStage::Superseded), Seen::Stage(stage)) => {
                *stage == RequestStage::Arrived
            }
            // Many devices share an access point, so another's success proves nothing.
            (Seen::HandshakeFailed { .. }, _) => false,
            (_, seen) => matches!(seen, Seen::Stage(_)),
        };
        let is_progress = matches!(
            one.seen,
            Seen::Stage(RequestStage::Arrived | RequestStage::Challenged | RequestStage::Answered)
        );
        // A gateway that gets no reply asks each node in turn.
        let is_told =
            kept.iter().any(|(_, told, _)| (&told.seen, &told.from) == (&one.seen, &one.from));
        let is_stray = |one: &Sighting| matches!(one.seen, Seen::WebRefused { is_own: false, .. });
        let strays = kept.iter().filter(|(_, told, _)| is_stray(told)).count();
        if is_told
            || is_stray(one) && strays >= STRAYS_MAX
            || is_progress && later().any(is_overtaken_by)
        {
            continue;
        }
        let is_past = later().filter(|later| later.from == one.from).any(is_overtaken_by);
        kept.push((*node, one.clone(), is_past));
    }
    kept
}
