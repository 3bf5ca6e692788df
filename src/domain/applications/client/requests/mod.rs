//! What has become of an application's latest requests, whichever nodes they have reached.
//!
//! Each node keeps what it has seen in its memory, and is asked for it. Nothing is written to the log:
//! anybody can send a packet that is dropped.

mod refusal;
pub(crate) mod secret_use;
pub mod sighting;
mod wording;

use futures::future::join_all;
use watchword_admin_kit::caller::peer::{NodeTask, STATUS_TIMEOUT};
use watchword_admin_kit::find::find_client;
use watchword_admin_kit::history::attempt::AttemptReader;
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{self as api, AttemptQuery, AttemptView, LatestRequests};
use watchword_auth::{RECENT, RequestStage};
use watchword_base::{clock, compiled_here};
use watchword_core::client::Client;
use watchword_core::node::NodeId;
use watchword_core::state::State;

use self::sighting::{Seen, Sighting};
use self::wording::Wording;
use super::catalogue::entry::Entry;
use crate::logout::delivery_log::DeliveryLog;

/// The most events in an answer.
const EVENTS_MAX: usize = 6;
/// The most of them that name no known web application. They must not crowd out the client's own.
const STRAYS_MAX: usize = 2;

/// Tells what became of the latest requests of applications.
#[derive(Default)]
pub struct RequestLog {
    /// How applications have responded to back-channel logouts.
    pub logouts: DeliveryLog,
}

#[compiled_here]
impl Handler<api::ShowLatestRequests> for RequestLog {
    async fn handle(&self, caller: &Caller, op: api::ShowLatestRequests) -> Result<LatestRequests> {
        let own = self.own_sightings(caller, &op.name);
        // Both wait for other nodes, so they wait together.
        let (state, seen) = tokio::join!(
            caller.state_for(api::ShowLatestRequests::NEEDS),
            sightings(caller, &op.name, &own)
        );
        let (state, ClusterSightings { sightings, silent_nodes }) = (state?, seen);
        let (id, client) = find_client(&state, &op.name)?;
        let login = latest_login(caller, &state, client).await?;
        let wording = Wording {
            state: &state,
            client,
            entry: Entry::of(client)?,
            has_login: login.is_some(),
        };
        let lagging = secret_use::lagging(&state, id, &sightings);
        let events = worth_telling(sightings).into_iter();
        let events = events.filter_map(|(node, one, is_past)| wording.event(node, &one, is_past));
        let events = events.take(EVENTS_MAX).collect();
        Ok(LatestRequests {
            events,
            login,
            silent_nodes,
            previous_secret_senders: lagging.previous,
            unconfirmed_secret_senders: lagging.unconfirmed,
        })
    }
}

/// What all nodes have seen of one client.
#[derive(Default)]
struct ClusterSightings {
    sightings: Vec<(NodeId, Sighting)>,
    silent_nodes: Vec<NodeId>,
}

/// Adds what the other nodes have seen to the `own` sightings of this one.
async fn sightings(caller: &Caller, client: &str, own: &[Sighting]) -> ClusterSightings {
    let nodes: Vec<_> =
        caller.cluster.look(|state| state.nodes().full().map(|(id, _)| id).collect());
    let answers = join_all(nodes.iter().map(|node| sightings_at(caller, *node, client, own))).await;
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
    caller: &Caller,
    state: &State,
    client: &Client,
) -> Result<Option<AttemptView>> {
    if state.check_some(&caller.context.actor, api::ListAttempts::NEEDS).is_err() {
        return Ok(None);
    }
    let query = AttemptQuery {
        client: Some(client.name.to_string()),
        since: Some(clock::now().0.saturating_sub(clock::in_ms(RECENT))),
        tests: Some(false),
        limit: Some(1),
        ..AttemptQuery::default()
    };
    let reader = AttemptReader::Permitted(caller.context.actor.clone());
    let mut page = caller.history.attempts_page(state, &query, reader).await?;
    // One that went on is no result: the request that continues it has that.
    let login = page.items.pop().filter(|login| !login.continued);
    Ok(login.map(|login| match refusal::advice(state, client, &login) {
        Some(advice) => AttemptView { advice: advice.clone(), next_step: advice, ..login },
        None => login,
    }))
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

/// What `node` has lately seen of the client called `name`. `None`: it does not say.
async fn sightings_at(
    caller: &Caller,
    node: NodeId,
    name: &str,
    own: &[Sighting],
) -> Option<Vec<Sighting>> {
    if node == caller.node() {
        return Some(own.to_vec());
    }
    caller.query_if_up(node, NodeTask::Sightings { client: name.to_owned() }, STATUS_TIMEOUT).await
}
