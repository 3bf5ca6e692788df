//! A seed picks no fault, one or two. Each running node must then name exactly their causes.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::time::Duration;

use fastrand::Rng;
use watchword_api::{self as api, CauseCode, DiagnosisQuery, DiagnosisView};
use watchword_cli::command::monitoring::diagnosis::report;

use super::fault::Fault;
use super::site::{Application, CALLER, NODES, Site};
use super::traffic::{self, Traffic};
use crate::harness::{Outcome as _, Question, Scene, minutes, relaxed_flow_of_three, seeds, text};

const SEEDS: &str = "WATCHWORD_DIAGNOSE_SEEDS";
/// Of so many seeds in a row, one has each kind of fault, and the others have none.
const CYCLE: u64 = 20;
/// How long the nodes get to notice that one of them has failed.
const NOTICING: Duration = Duration::from_secs(15);

/// What happens in one run.
#[derive(Clone, Debug)]
struct Plan {
    seed: u64,
    faults: Vec<Fault>,
    /// Whether the gateways have time to form habits, and to be missed. That costs more.
    is_long: bool,
}

impl Plan {
    fn of(seed: u64) -> Self {
        let mut random = Rng::with_seed(seed);
        let first = Fault::kinds(&mut random).get((seed % CYCLE) as usize).copied();
        let mut faults = Vec::from_iter(first);
        if let Some(first) = first.filter(|_| seed % 3 == 2) {
            let mut others = Fault::kinds(&mut random).to_vec();
            others.retain(|other| first.can_accompany(*other));
            faults.extend(random.choice(others));
        }
        let has_firewall = faults.iter().any(|fault| matches!(fault, Fault::Firewall(_)));
        // Habits must not lead to a false cause, in a healthy cluster or beside another fault.
        let is_sample = seed % CYCLE == CYCLE - 1 || seed.is_multiple_of(14);
        Self { seed, faults, is_long: has_firewall || is_sample }
    }

    /// Returns the codes that were named. `None`: the run has failed, and printed why.
    fn run(self) -> Option<Vec<CauseCode>> {
        let (sender, named) = std::sync::mpsc::channel();
        let plan = self.clone();
        let test = async move |at| sender.send(plan.play(at).await).expect("the test waits");
        if catch_unwind(AssertUnwindSafe(|| relaxed_flow_of_three(test))).is_err() {
            println!("failed: {self:?}");
        }
        named.recv().ok()
    }

    async fn play(&self, at: Scene) -> Vec<CauseCode> {
        let site = Site::set_up(at.clone()).await;
        at.pass(minutes(90)).await;
        let mut traffic = Traffic::new(&site, if self.is_long { 7 } else { 4 }, self.seed).await;
        let further_minutes = if self.is_long { 2 } else { 0 };
        for _ in 0..further_minutes {
            assert_eq!(traffic.round().await, [""; 0], "{self:?}: the healthy cluster fails");
            at.pass(minutes(1)).await;
        }
        assert_eq!(traffic.round().await, [""; 0], "{self:?}: the healthy cluster fails");
        for node in at.nodes() {
            let diagnosis = diagnose(&node, None).await;
            self.assert_names(&diagnosis, &[], &format!("node {} before", node.number()));
        }
        // The nodes report new gateways every few seconds.
        at.wait(Duration::from_secs(2)).await;

        // A change that harms nobody must not be blamed.
        let harmless = at.edit_client(Application::Vpn.name(), |it| it.timeout_ms = Some(90_000));
        harmless.await.done();
        for fault in self.faults.iter().filter(|fault| !fault.is_of_nodes()) {
            fault.inject(&site).await;
        }
        for _ in 0..=further_minutes {
            at.pass(minutes(1)).await;
            traffic.round().await;
        }
        at.pass(minutes(1)).await;
        // The clocks can jump only while all nodes are ready.
        if let Some(fault) = self.faults.iter().find(|fault| fault.is_of_nodes()) {
            fault.inject(&site).await;
            at.wait(NOTICING).await;
        }
        traffic.round().await;

        let mut expected: Vec<_> = self.faults.iter().map(|fault| fault.cause(&site)).collect();
        expected.sort();
        let is_running = |node: &usize| self.faults.iter().all(|fault| !fault.stops(*node));
        let running: Vec<_> = (0..NODES).filter(is_running).map(|node| at.node(node)).collect();
        for node in &running {
            let diagnosis = diagnose(node, None).await;
            self.assert_names(&diagnosis, &expected, &format!("node {} after", node.number()));
        }
        self.assert_finds_caller(&site, &running[0], &expected).await;
        expected.into_iter().map(|(code, _)| code).collect()
    }

    /// If a gateway's requests are dropped, the name of a user who tries there leads to that cause.
    async fn assert_finds_caller(&self, site: &Site, at: &Scene, expected: &[(CauseCode, String)]) {
        let mut faults = self.faults.iter();
        let found = faults.find_map(|fault| Some((fault, fault.dropped_gateway()?)));
        let Some((fault, gateway)) = found else { return };
        let answer = traffic::ask(&site.gateways[gateway], Question::login(CALLER, "horse")).await;
        assert!(answer.is_none(), "{self:?}: the gateway works");
        let diagnosis = diagnose(at, text(CALLER)).await;
        self.assert_names(&diagnosis, expected, "the caller");
        let first = &diagnosis.causes[0];
        let shown = report(&diagnosis);
        assert_eq!((first.code, first.subject.clone()), fault.cause(site), "{self:?}\n{shown}");
        assert!(first.details.iter().any(|it| it.contains(CALLER)), "{self:?}\n{shown}");
    }

    #[track_caller]
    fn assert_names(&self, diagnosis: &DiagnosisView, expected: &[(CauseCode, String)], who: &str) {
        let named = diagnosis.causes.iter().map(|cause| (cause.code, cause.subject.clone()));
        let mut named: Vec<_> = named.collect();
        named.sort();
        assert_eq!(named, expected, "{self:?}, {who}:\n{}\n", report(diagnosis));
    }
}

async fn diagnose(at: &Scene, user: Option<String>) -> DiagnosisView {
    let query = DiagnosisQuery { user, ..DiagnosisQuery::default() };
    at.perform_on_host(api::Diagnose { query }).await.done()
}

#[test]
fn diagnose_names_the_injected_causes() {
    seeds::run_all("injected faults", 1..=2, |seed| Plan::of(seed).run().is_some());
}

#[test]
#[ignore = "slow"]
fn diagnose_names_the_injected_causes_with_many_seeds() {
    let seeds = seeds::chosen(SEEDS, 1..=50);
    let count = seeds.clone().count();
    let passed = Mutex::new(Vec::new());
    seeds::run_all("injected faults", seeds, |seed| {
        let Some(named) = Plan::of(seed).run() else { return false };
        passed.lock().expect("no worker panics").push(named);
        true
    });
    let passed = passed.into_inner().expect("no worker panics");
    let with = |causes| passed.iter().filter(|named| named.len() == causes).count();
    println!(
        "diagnose: {} of {count} runs ({} healthy, {} with one cause, {} with two)",
        passed.len(),
        with(0),
        with(1),
        with(2)
    );
    let mut tally = BTreeMap::<CauseCode, usize>::new();
    passed.iter().flatten().for_each(|code| *tally.entry(*code).or_default() += 1);
    tally.iter().for_each(|(code, count)| println!("  {code}: {count}"));
}
