//! A branch that goes on alone while it is cut off.

mod clocks;
mod console;
mod deputy;
mod disconnect;
mod factors;
mod fronts;
mod links;
mod maintenance;
mod operator;
mod programs;
mod record;
mod sites;
mod turns;

use std::cell::Cell;
use std::time::Duration;

use watchword_core::alone::{Lease, Terms, TokenChanges};
use watchword_core::command::SetDeputy;
use watchword_core::login::attempt::Attempt;
use watchword_core::node::VotePolicy;
use watchword_radius::packet::Code;
use watchword_sim::environment::entropy;

use crate::harness::{Nas, Placement, Question, Scene, User, flow_of};

const PASSWORD: &str = "correct horse";
/// The setting `totp.window_steps`. It is large, so that a test seldom waits for a passcode.
const WINDOW: u64 = 5;
const STEP_MS: u64 = 30_000;

/// Two nodes in Frankfurt, one in Lisbon, a client, and a user with a password and a TOTP token.
struct Branch {
    /// The node in Frankfurt that leads at the start.
    head: Scene,
    /// The node in Lisbon.
    deputy: Scene,
    /// The client `vpn`, where it asks `head`.
    head_vpn: Nas,
    /// The same client, where it asks `deputy`.
    branch_vpn: Nas,
    alice: User,
    /// The last time step that the test has got.
    step: Cell<u64>,
}

/// Runs a test in which Lisbon may go on alone for an hour, and has its lease.
fn flow_with_deputy(test: impl AsyncFnOnce(Branch) + Send + 'static) {
    flow_with_branch(async move |branch| {
        allow(&branch.head, &branch.deputy, terms(&[])).await;
        test(branch).await;
    });
}

/// Runs a test in which nobody has allowed anything yet.
fn flow_with_branch(test: impl AsyncFnOnce(Branch) + Send + 'static) {
    let placements = ["Frankfurt", "Frankfurt", "Lisbon"].map(Placement::at);
    flow_of(&placements, async move |at| test(Branch::set_up(at).await).await);
}

/// Two nodes in Frankfurt, and two without votes in Lisbon.
fn flow_with_neighbour(test: impl AsyncFnOnce(Branch) + Send + 'static) {
    let (head, branch) = (Placement::at("Frankfurt"), Placement::at("Lisbon"));
    let branch = Placement { vote: VotePolicy::Never, ..branch };
    flow_of(&[head, head, branch, branch], async move |at| test(Branch::set_up(at).await).await);
}

impl Branch {
    /// Makes `head` the leader, and takes the third node for the branch's.
    async fn set_up(head: Scene) -> Self {
        head.lead().await;
        head.set("totp.window_steps", &WINDOW.to_string()).await;
        let head_vpn = head.client("vpn").await;
        let alice = head.user("alice").with_password(PASSWORD).with_totp().await;
        let (deputy, branch_vpn) = (head.node(2), head_vpn.at(2));
        Self { head, deputy, head_vpn, branch_vpn, alice, step: Cell::new(0) }
    }

    /// Cuts the branch off, and waits until its deputy decides alone.
    async fn cut(&self) {
        self.deputy.cut_off();
        until_alone(&self.deputy).await;
    }

    /// Repairs the link, and waits until the cluster has the deputy's journal.
    async fn heal(&self) {
        self.deputy.reconnect();
        until_back(&self.deputy).await;
    }

    /// Alice logs in at `head` with the passcode of `step`.
    async fn at_head(&self, step: u64) -> Code {
        self.head_vpn.login("alice", &self.alice.both(step)).await
    }

    /// The same at `deputy`. `None`: it is silent.
    async fn at_branch(&self, step: u64) -> Option<Code> {
        quick_login(&self.branch_vpn, "alice", &self.alice.both(step)).await
    }

    /// Returns an odd time step, which is the deputy's. It is later than all that the test has got.
    async fn odd(&self) -> u64 {
        self.next_step(1).await
    }

    /// The same for an even step, which is the cluster's.
    async fn even(&self) -> u64 {
        self.next_step(0).await
    }

    async fn next_step(&self, parity: u64) -> u64 {
        let now = || entropy::true_time_ms() / STEP_MS;
        let first = now().max(self.step.get() + 1);
        self.step.set(if first % 2 == parity { first } else { first + 1 });
        until("the step is in the window", || self.step.get() <= now() + WINDOW).await;
        self.step.get()
    }
}

/// One hour, for all clients, and for the members of `groups` or else everybody.
fn terms(groups: &[&str]) -> Terms {
    let groups = groups.iter().map(|&group| group.into()).collect();
    Terms { hours: 1, clients: [].into(), groups }
}

/// Makes `deputy` the deputy of its site, and waits until it holds its lease and its tokens.
async fn allow(at: &Scene, deputy: &Scene, terms: Terms) {
    at.carry_out(SetDeputy { node: deputy.node_id(), terms: Some(terms) }).await;
    until_leased(deputy).await;
}

/// Waits until `deputy` holds its lease, and has no token left to claim or release.
async fn until_leased(deputy: &Scene) {
    let id = deputy.node_id();
    let has_all =
        || deputy.look(|state| state.token_changes(id, state.time()) == TokenChanges::default());
    let is_held = || lease_of(deputy).is_some_and(|lease| lease.holder.is_some());
    until("the deputy has its tokens", || is_held() && has_all()).await;
    deputy.settle().await;
}

/// Waits until `deputy` decides alone.
async fn until_alone(deputy: &Scene) {
    until("the deputy is alone", || deputy.deputy_status().alone.is_some()).await;
}

/// Waits until `deputy` no longer decides alone, and has handed in its journal.
async fn until_back(deputy: &Scene) {
    until("the deputy is back", || {
        let status = deputy.deputy_status();
        status.alone.is_none() && status.waiting_logins == 0 && deputy.replica_status().is_ready()
    })
    .await;
    deputy.settle().await;
}

/// The lease of `deputy`, as it knows it.
fn lease_of(deputy: &Scene) -> Option<Lease> {
    deputy.look(|state| state.leases().of(deputy.node_id()).cloned())
}

/// Logs in at a deputy, which needs no other node and so answers at once. `None`: it does not.
async fn quick_login(vpn: &Nas, user: &str, typed: &str) -> Option<Code> {
    let sent = vpn.send(&Question::login(user, typed));
    vpn.receive_within(seconds(3), &sent).await.map(|answer| answer.code)
}

/// The logins that deputies have handed in, as `at` knows them.
fn handed_in(at: &Scene) -> Vec<Attempt> {
    at.look(|state| {
        let all = state.attempts().iter_from(0).map(|(_, attempt)| attempt);
        all.filter(|attempt| attempt.alone.is_some()).cloned().collect()
    })
}

fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

/// Waits for at most three minutes until `is_so`.
async fn until(what: &str, is_so: impl Fn() -> bool) {
    for _ in 0..1_800 {
        if is_so() {
            return;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    panic!("it never comes about that {what}");
}
