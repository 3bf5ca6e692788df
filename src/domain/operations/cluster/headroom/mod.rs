//! How many logins a second the cluster can take, and how many it has had to.

mod estimate;

use futures::future::join_all;
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{self as api, BusiestMinute, HeadroomView};
use watchword_auth::NodeSpeed;
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_cluster::off_thread;
use watchword_core::client::{CONSOLE, PORTAL, Source};
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_core::time::{HOUR_MS, Timestamp};

use self::estimate::Workload;
use super::per_node::speed_of;
use crate::Nodes;

/// So many users are looked at to tell how many have a password here.
const SAMPLE: usize = 2_000;

#[compiled_here]
impl Handler<api::ShowHeadroom> for Nodes {
    async fn handle(&self, caller: &Caller, _: api::ShowHeadroom) -> Result<HeadroomView> {
        let state = caller.state_for(api::ShowHeadroom::NEEDS).await?;
        let full: Vec<NodeId> = state.nodes().full().map(|(id, _)| id).collect();
        let answers = join_all(full.iter().map(|node| speed_of(caller, *node))).await;
        let (mut nodes, mut nodes_left_out, mut speeds) = (Vec::new(), Vec::new(), Vec::new());
        for (node, speed) in full.into_iter().zip(answers) {
            match speed {
                Some(speed) => {
                    nodes.push(node);
                    speeds.push(speed);
                }
                None => nodes_left_out.push(node),
            }
        }
        let (limits, untimed_directories) = estimate::limits(&workload(&state), &speeds);
        let measured = speeds.iter().map(|speed| speed.measured_ms).min();

        let (days, now) = (state.settings().history_days(), clock::now().max(state.time()));
        // The counts of a node that runs for long reach further back than its archive.
        let since = Timestamp(now.0.saturating_sub(days * 24 * HOUR_MS)).max(state.history_since());
        let counted = caller.history.with_statistics(move |statistics| {
            Ok(statistics.map(|statistics| statistics.hours.busiest_minute(since, now)))
        });
        let counted = counted.await?;
        Ok(HeadroomView {
            limits,
            untimed_directories,
            nodes,
            nodes_left_out,
            measured: measured.map(|ms| rfc3339(Timestamp(ms))),
            busiest_minute: counted
                .flatten()
                .map(|(since, logins)| BusiestMinute { since: rfc3339(since), logins }),
            days,
            is_complete: counted.is_some(),
        })
    }
}

/// How fast this node is. `None`: it takes no logins now, or cannot tell.
pub async fn own_speed(caller: &Caller) -> Option<NodeSpeed> {
    let logins = caller.logins.decider.is_ready().then(|| caller.logins.clone())?;
    off_thread(move || logins.observations.speed()).await.ok()?
}

/// What the most demanding of the applications need. Without any, that is the portal.
fn workload(state: &State) -> Workload {
    let own = state.clients().filter(|(id, _)| ![CONSOLE, PORTAL].contains(id));
    let mut clients: Vec<_> = own.map(|(_, client)| client).collect();
    if clients.is_empty() {
        clients.extend(state.client(PORTAL));
    }
    let sample = || state.users_after(None).take(SAMPLE);
    let with_password = sample().filter(|(_, user)| user.password.is_some()).count();
    let share = (with_password * 100).div_ceil(sample().count().max(1)) as u64;
    let hashed = clients.iter().map(|client| match client.policy.first_factor.sources() {
        [Source::Local] => 100,
        sources if sources.contains(&Source::Local) => share,
        _ => 0,
    });
    let asked = state.directories().filter(|(id, _)| {
        let source = Source::Directory(*id);
        clients.iter().any(|client| client.policy.first_factor.sources().contains(&source))
    });
    Workload {
        hashed_percent: hashed.max().unwrap_or(0),
        directories: asked
            .map(|(id, one)| (id, one.name.to_string(), watchword_directory::checks_at_once(one)))
            .collect(),
    }
}
