//! Runs a test. The test and the nodes take turns, tick by tick, in one thread.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::rc::Rc;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use tracing_subscriber::EnvFilter;
use watchword_core::format::FEATURE_LEVEL;
use watchword_sim::backup::scratch_directory;
use watchword_sim::cluster_setup::Placement;
use watchword_sim::environment::entropy;
use watchword_sim::environment::net::network;
use watchword_sim::panics;
use watchword_sim::spin::SpinGuard;

use super::counters::Counters;
use super::scene::{Scene, World};

/// How long a tick is, and how long a message takes.
pub(super) const TICK: Duration = Duration::from_millis(5);
const RELAXED_TICK: Duration = Duration::from_millis(20);
const LATENCY: Duration = Duration::from_millis(1);
/// All random numbers follow from this seed, so that a test that fails once fails again.
const SEED: u64 = 1;
/// The environment variable that says which logs of the nodes are shown, such as `info`.
const LOG: &str = "WATCHWORD_FLOW_LOG";

/// A test in a box, so that the compiler generates the code that runs it only once.
type Test = Box<dyn FnOnce(Scene) -> Pin<Box<dyn Future<Output = ()>>> + Send>;

/// The cluster of a test.
struct Layout {
    nodes: usize,
    placements: Vec<Placement>,
    level: u32,
    /// Whether ticks are longer, and heartbeats rarer.
    is_relaxed: bool,
}

/// Runs a test with one node.
pub(crate) fn flow(test: impl AsyncFnOnce(Scene) + Send + 'static) {
    run(1, Vec::new(), FEATURE_LEVEL, Box::new(|scene| Box::pin(test(scene))));
}

/// The same for a test that reports a failure. A panic is one, too.
pub(crate) fn try_flow<T: Send + 'static>(
    test: impl AsyncFnOnce(Scene) -> anyhow::Result<T> + Send + 'static,
) -> anyhow::Result<T> {
    let (sender, results) = mpsc::channel();
    let report = async move |at| sender.send(test(at).await).expect("the test waits");
    if catch_unwind(AssertUnwindSafe(|| flow(report))).is_err() {
        anyhow::bail!("the test or the node panicked; see above");
    }
    results.recv().expect("a result")
}

/// Runs a test with one node, before an upgrade from `level` is finished.
pub(crate) fn flow_at_level(level: u32, test: impl AsyncFnOnce(Scene) + Send + 'static) {
    run(1, Vec::new(), level, Box::new(|scene| Box::pin(test(scene))));
}

/// Runs a test with one node twice: before the upgrade from the previous release is finished, and after it.
pub(crate) fn flow_at_both_levels(test: impl AsyncFn(Scene) + Clone + Send + 'static) {
    for level in [FEATURE_LEVEL - 1, FEATURE_LEVEL] {
        println!("feature level {level}");
        let test = test.clone();
        run(1, Vec::new(), level, Box::new(|scene| Box::pin(async move { test(scene).await })));
    }
}

/// Runs a test with three nodes, all of which vote.
pub(crate) fn flow_of_three(test: impl AsyncFnOnce(Scene) + Send + 'static) {
    run(3, Vec::new(), FEATURE_LEVEL, Box::new(|scene| Box::pin(test(scene))));
}

/// The same, before an upgrade from `level` is finished.
pub(crate) fn flow_of_three_at_level(level: u32, test: impl AsyncFnOnce(Scene) + Send + 'static) {
    run(3, Vec::new(), level, Box::new(|scene| Box::pin(test(scene))));
}

/// Runs a test with three nodes for which minutes pass tick by tick. That costs several times less,
/// but a round trip takes 40 ms, and an election some seconds.
pub(crate) fn relaxed_flow_of_three(test: impl AsyncFnOnce(Scene) + Send + 'static) {
    let layout =
        Layout { nodes: 3, placements: Vec::new(), level: FEATURE_LEVEL, is_relaxed: true };
    run_with(layout, Box::new(|scene| Box::pin(test(scene))));
}

/// Runs a test with one node for each of `placements`. The first must be a full node that may vote.
pub(crate) fn flow_of(placements: &[Placement], test: impl AsyncFnOnce(Scene) + Send + 'static) {
    let test: Test = Box::new(|scene| Box::pin(test(scene)));
    run(placements.len(), placements.to_vec(), FEATURE_LEVEL, test);
}

/// Returns a duration of `count` minutes.
pub(crate) fn minutes(count: u64) -> Duration {
    Duration::from_secs(60 * count)
}

/// Returns a duration of `count` days.
pub(crate) fn days(count: u64) -> Duration {
    minutes(24 * 60 * count)
}

fn run(nodes: usize, placements: Vec<Placement>, level: u32, test: Test) {
    run_with(Layout { nodes, placements, level, is_relaxed: false }, test);
}

fn run_with(layout: Layout, test: Test) {
    let filter = EnvFilter::try_from_env(LOG).unwrap_or_else(|_| EnvFilter::new("off"));
    // Another test of this process may have set the subscriber already.
    drop(tracing_subscriber::fmt().with_env_filter(filter).with_test_writer().try_init());
    // A new thread: this one may have drawn the keys of its hash maps already.
    let run = thread::spawn(move || {
        let counters = Counters::default();
        metrics::with_local_recorder(&counters, || simulate(layout, &counters, test));
    });
    if let Err(panic) = run.join() {
        resume_unwind(panic);
    }
}

fn simulate(layout: Layout, counters: &Counters, test: Test) {
    let Layout { nodes, placements, level, is_relaxed } = layout;
    // This comes before the simulation: the name of the directory depends on other processes.
    let dir = scratch_directory().expect("a directory");
    let spin_guard = SpinGuard::start().expect("a guard");
    panics::watch();
    entropy::simulate(SEED);
    let mut sim = network(SEED, if is_relaxed { RELAXED_TICK } else { TICK }, LATENCY).build();
    let mut world = World::new(nodes, dir.path(), counters.clone());
    world.setup.feature_level = level;
    if is_relaxed {
        world.hosts.iter().for_each(|host| host.relax());
    }
    let world = Rc::new(world);
    let scene = Scene::of(world.clone());
    sim.client("test", async move {
        scene.set_up(&placements).await;
        test(scene).await;
        Ok(())
    });
    loop {
        for hand in world.driver_actions.take() {
            hand(&mut sim);
        }
        entropy::set_now(sim.elapsed() + world.leapt.get());
        let is_over = sim.step();
        spin_guard.tick();
        assert!(panics::first().is_none(), "the test has failed, or a node: see above");
        if is_over.unwrap_or_else(|error| panic!("a host has failed: {error}")) {
            return;
        }
    }
}
