//! The schedule of many faults in one run. The seed decides when each begins and ends.
//!
//! Every nemesis has its own rhythm, so that faults overlap in many ways: defects often show when
//! two faults meet. Faults compete for nodes and clocks, so one may never act among the others; it
//! then gets a turn alone. On a slow machine the clients may get too little done for their checkers;
//! the schedule is then played again. At the end all faults end, even if a step has failed before.

use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

use super::{Field, Nemesis, Outcome, by_name};
use crate::lab::Disk;
use crate::rng::Rng;
use crate::wait;

/// How long the schedule tries to end a fault, and the pause between two tries.
const UNDOING: Duration = Duration::from_secs(20);
const PAUSE: Duration = Duration::from_millis(500);
/// How long a turn alone waits for the nodes to recover from earlier faults.
const RECOVERY: Duration = Duration::from_secs(30);
/// How often a schedule is played at most, while the clients have yet to make enough tries.
pub const ROUNDS_MAX: u32 = 4;

/// The shortest and the longest time between two steps of one nemesis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pace {
    /// The shortest time.
    pub min: Duration,
    /// The longest time.
    pub max: Duration,
}

/// A step of a nemesis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// It begins its fault.
    Start,
    /// It ends its fault.
    Stop,
}

/// The times of all nemeses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Schedule {
    parts: Vec<Part>,
    length: Duration,
    pace: Pace,
}

/// The times of one nemesis: the beginnings and ends of its faults.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Part {
    name: String,
    windows: Vec<(Duration, Duration)>,
}

/// A function that gets the outcome of each step.
pub type Report<'a> = &'a (dyn Fn(&str, Action, &Result<Outcome>) + Sync);

impl Schedule {
    /// Makes a schedule of `length` for the nemeses `names`. It depends only on `rng`.
    pub fn new(names: &[&str], length: Duration, pace: Pace, rng: &Rng) -> Self {
        let part = |name: &&str| {
            let mut rng = rng.fork(name);
            let mut next = |from: Duration| {
                from + pace.min + pace.max.saturating_sub(pace.min).mul_f64(rng.unit())
            };
            let mut windows = Vec::new();
            let mut begin = next(Duration::ZERO);
            while begin < length {
                let end = next(begin).min(length);
                windows.push((begin, end));
                begin = next(end);
            }
            Part { name: (*name).to_owned(), windows }
        };
        Self { parts: names.iter().map(part).collect(), length, pace }
    }

    /// Runs the schedule, tells `report` the outcome of each step, and returns the faults that are
    /// left. Each nemesis has a thread of its own, so that a fault may begin in the middle of
    /// another. The schedule ends early when all nemeses are finished. Otherwise it begins again
    /// while [`Field::needs_more`] says so, for [`ROUNDS_MAX`] rounds in all.
    ///
    /// A step that fails is only reported: the workload and the schedule continue.
    ///
    /// # Errors
    /// When a name has no nemesis.
    pub fn run<'a>(
        &self,
        field: &'a Field<'a>,
        rng: &Rng,
        report: Report<'a>,
    ) -> Result<Faults<'a>> {
        let mut cast = Vec::new();
        for part in &self.parts {
            let name = &part.name;
            let nemesis = by_name(name).with_context(|| format!("there is no nemesis {name:?}"))?;
            // Each nemesis has its own sequence of random numbers, which does not depend on the
            // others.
            let rng = rng.fork(name);
            cast.push((part, Player { nemesis, field, rng, report, has_acted: false }));
        }
        let mut has_panicked = self.play_round(&mut cast);
        for _ in 1..ROUNDS_MAX {
            if has_panicked || are_finished(&cast) || !(field.needs_more)() {
                break;
            }
            has_panicked = self.play_round(&mut cast);
        }
        let mut players: Vec<_> = cast.into_iter().map(|(_, player)| player).collect();
        if !has_panicked {
            for player in players.iter_mut().filter(|player| !player.has_acted) {
                player.play_alone(self.pace.max);
            }
        }
        Ok(Faults { players, has_panicked, field })
    }

    /// Plays the schedule once, and returns whether a nemesis has panicked.
    fn play_round(&self, cast: &mut [(&Part, Player<'_>)]) -> bool {
        let begun = Instant::now();
        let ended = thread::scope(|scope| {
            let threads: Vec<_> = cast
                .iter_mut()
                .map(|(part, player)| {
                    scope.spawn(move || player.play(&part.windows, begun, self.length))
                })
                .collect();
            // Wait for all threads, even if the first one has panicked.
            threads.into_iter().map(thread::ScopedJoinHandle::join).collect::<Vec<_>>()
        });
        if !are_finished(cast) {
            wait::pause(self.length.saturating_sub(begun.elapsed()));
        }
        ended.iter().any(std::result::Result::is_err)
    }
}

/// Whether there are nemeses, and each has come to the end of its own plan.
fn are_finished(cast: &[(&Part, Player<'_>)]) -> bool {
    !cast.is_empty() && cast.iter().all(|(_, player)| player.nemesis.is_finished())
}

/// Faults that a schedule may have left.
pub struct Faults<'a> {
    players: Vec<Player<'a>>,
    has_panicked: bool,
    field: &'a Field<'a>,
}

impl Faults<'_> {
    /// Ends all faults, with as many tries as fit into `UNDOING`: a member can join again only
    /// when the others are ready. If a fault cannot be ended, the history says so, and the cluster
    /// is not healthy.
    ///
    /// # Errors
    /// When a nemesis has panicked, because nobody knows what it did.
    pub fn undo(mut self) -> Result<()> {
        // First repair the network, and start all nodes.
        let mut healed = heal(self.field);
        let begun = Instant::now();
        while !self.players.is_empty() {
            self.players.retain_mut(|player| player.step(Action::Stop).is_err());
            if begun.elapsed() > UNDOING {
                break;
            }
            if !self.players.is_empty() || healed.is_err() {
                wait::pause(PAUSE);
                healed = heal(self.field);
            }
        }
        ensure!(!self.has_panicked, "a nemesis panicked");
        Ok(())
    }
}

/// A nemesis with what it needs to act.
struct Player<'a> {
    nemesis: Box<dyn Nemesis>,
    field: &'a Field<'a>,
    rng: Rng,
    report: Report<'a>,
    has_acted: bool,
}

impl Player<'_> {
    /// Begins each fault at its time since `begun`. Each lasts as long as planned from its actual
    /// beginning, but ends within `length`. If an earlier step has taken so long that a fault would
    /// be over already, it is left out: it would count without having an effect.
    fn play(&mut self, windows: &[(Duration, Duration)], begun: Instant, length: Duration) {
        for (begin, end) in windows {
            if begun.elapsed() >= *end || self.nemesis.is_finished() {
                continue;
            }
            wait::pause(begin.saturating_sub(begun.elapsed()));
            // A failure is reported, and `undo` tries the end of the fault again.
            let _ = self.step(Action::Start);
            wait::pause((*end - *begin).min(length.saturating_sub(begun.elapsed())));
            let _ = self.step(Action::Stop);
        }
    }

    /// Causes the fault once, for `length`, while no other is in force.
    fn play_alone(&mut self, length: Duration) {
        let Field { lab, system, .. } = self.field;
        // If the nodes do not recover, the fault reports that it had no effect.
        wait::holds(RECOVERY, || (0..lab.hosts()).all(|host| system.is_ready(host)));
        let _ = self.step(Action::Start);
        wait::pause(length);
        let _ = self.step(Action::Stop);
    }

    fn step(&mut self, action: Action) -> Result<()> {
        let outcome = match action {
            Action::Start => self.nemesis.start(self.field, &mut self.rng),
            Action::Stop => self.nemesis.stop(self.field),
        };
        self.has_acted |= matches!(outcome, Ok(Outcome::Acted { .. }));
        (self.report)(self.nemesis.name(), action, &outcome);
        outcome.map(drop)
    }
}

/// Repairs everything, whichever fault has broken it: network, clocks, disks, nodes.
///
/// # Errors
/// The first failure. The rest is tried, too.
pub fn heal(field: &Field) -> Result<()> {
    field.lab.switch().heal();
    let mut result = Ok(());
    for host in 0..field.lab.hosts() {
        result = result
            .and(field.lab.clock(host).and_then(|clock| clock.set(0.0)))
            .and(field.restore_power(&[host]).map(drop))
            .and(field.lab.disk(host).and_then(Disk::free))
            .and(field.system.start(host));
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    const PACE: Pace = Pace { min: Duration::from_secs(1), max: Duration::from_secs(9) };

    fn schedule(seed: u64) -> Schedule {
        let names = ["kill-random", "partition-ring", "clock-jump"];
        Schedule::new(&names, Duration::from_secs(120), PACE, &Rng::new(seed))
    }

    #[test]
    fn a_seed_gives_one_schedule() {
        assert_eq!(schedule(7), schedule(7));
        assert_ne!(schedule(7), schedule(8));
    }

    #[test]
    fn every_fault_ends_before_it_begins_again_and_all_end_with_the_schedule() {
        for part in &schedule(7).parts {
            assert!(part.windows.len() > 5);
            assert!(part.windows.iter().all(|(begin, end)| begin < end));
            assert!(part.windows.is_sorted_by(|one, other| one.1 < other.0));
            assert!(part.windows.last().is_some_and(|(_, end)| *end <= Duration::from_secs(120)));
        }
    }

    #[test]
    fn faults_overlap() {
        let schedule = schedule(7);
        let all = || schedule.parts.iter().flat_map(|part| &part.windows);
        let open = |at: Duration| all().filter(|(begin, end)| *begin <= at && at < *end).count();
        assert_eq!(all().map(|(begin, _)| open(*begin)).max(), Some(3));
    }
}
