//! The branch is cut off again and again, until each [kind of cut](Cut) has had its turn, and the
//! clients have made enough tries.
//!
//! Each cut lasts until the deputy decides alone. Then both sides get some seconds without a further
//! fault, in which they must accept logins. The cut's own fault follows.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use serde_json::json;

use super::sites_in_turn::comes_about;
use super::{Field, Nemesis, Outcome};
use crate::branch::{Cut, SITE};
use crate::lab::{Port, between};
use crate::rng::Rng;
use crate::wait;

/// How long the nodes work undisturbed: before a cut, and before and after its fault.
const CALM: Duration = Duration::from_secs(5);
/// How long after its start a deputy may have no odd step to accept. It skips those that were valid then.
/// The next odd one begins up to 90 s later, and counts 30 s early.
const FRESH_PASSCODE: Duration = Duration::from_secs(60);
const POWER_CUTS: usize = 3;
/// How long after a deputy has come back from a crash it may have no odd step to accept. With the
/// workload's settings it closes the steps of the next 80 s. The next odd one begins up to 60 s later,
/// and counts 30 s early.
const DOUBT: Duration = Duration::from_secs(110);
/// How wrong a clock is, in seconds: three hours and a time step.
const CLOCK_ERROR: f64 = 3.0 * 3_600.0 + 30.0;

/// The cuts that are left, and the one that is in force.
pub(super) struct BranchCuts {
    name: &'static str,
    left: VecDeque<Cut>,
    links: Vec<(Port, Port)>,
    /// The cut, and how many frames its links had dropped before.
    current: Option<(Cut, u64)>,
}

impl BranchCuts {
    pub(super) fn new(name: &'static str) -> Self {
        let left = Cut::of(name).iter().copied().collect();
        Self { name, left, links: Vec::new(), current: None }
    }

    /// Returns how many frames the links that are cut have dropped so far.
    fn dropped(&self, field: &Field) -> u64 {
        self.links.iter().map(|(from, to)| field.lab.switch().counters(*from, *to).cut).sum()
    }
}

impl Nemesis for BranchCuts {
    fn name(&self) -> &'static str {
        self.name
    }

    fn start(&mut self, field: &Field, _: &mut Rng) -> Result<Outcome> {
        let system = field.system;
        // After the last cut the odd steps are closed, so further ones come before it.
        if self.left.len() == 1 && (field.needs_more)() {
            self.left.push_front(Cut::Plain);
        }
        let Some((&cut, deputy)) = self.left.front().zip(deputy(field)) else {
            return Ok(Outcome::skipped("no cut of a branch is left"));
        };
        let is_whole = || (0..field.lab.hosts()).all(|host| system.is_ready(host));
        if !comes_about(|| is_whole() && system.is_alone(deputy) == Some(false)) {
            return Ok(Outcome::skipped("not all nodes are back"));
        }
        wait::pause(CALM);
        let must_lead = cut == Cut::Leading;
        if (system.leader() == Some(deputy)) != must_lead {
            system.transfer(if must_lead { deputy } else { 0 })?;
        }
        self.links = between(&[vec![deputy], (0..deputy).collect()]);
        self.links.retain(|(from, _)| cut != Cut::OneWay || *from == deputy);
        self.current = Some((cut, self.dropped(field)));
        self.left.pop_front();
        field.lab.switch().cut(&self.links);
        // The evidence of the effect comes at the end.
        Ok(Outcome::done(json!({ "cut": cut, "deputy": field.name(deputy) })))
    }

    fn stop(&mut self, field: &Field) -> Result<Outcome> {
        let Some((cut, dropped)) = self.current.take() else {
            return Ok(Outcome::skipped("the branch is not cut off"));
        };
        let restarts = go_through(cut, field);
        let dropped = self.dropped(field) - dropped;
        field.lab.switch().join(&std::mem::take(&mut self.links));
        let restarts_ms: Vec<_> = restarts?.iter().map(|at| at.elapsed().as_millis()).collect();
        Ok(Outcome::of(dropped, json!({ "restarts_ms": restarts_ms })))
    }

    fn is_finished(&self) -> bool {
        self.left.is_empty()
    }
}

/// The deputy's host, which is the last one.
fn deputy(field: &Field) -> Option<usize> {
    field.system.sites().iter().find(|site| site.name == SITE)?.hosts.first().copied()
}

/// Everything between the beginning and the end of a cut. Returns when the deputy was started again.
fn go_through(cut: Cut, field: &Field) -> Result<Vec<Instant>> {
    let (system, deputy) = (field.system, deputy(field).context("there is no branch")?);
    let office: Vec<_> = (0..deputy).collect();
    // If it never does, the checker finds no login that it has accepted.
    comes_about(|| system.is_alone(deputy) == Some(true));
    wait::pause(CALM);
    match cut {
        Cut::Plain => {}
        Cut::InDoubt => wait::pause(DOUBT - CALM),
        Cut::Leading => crash(field, &[system.leader().unwrap_or(0).min(deputy - 1)], false)?,
        Cut::OneWay => crash(field, &office, true)?,
        Cut::DeputyClock => set_wrong(field, deputy)?,
        Cut::OfficeClock => set_wrong(field, 0)?,
        Cut::DeputyKilled | Cut::DeputyPower => {
            crash(field, &[deputy], cut == Cut::DeputyPower)?;
            let restarted = Instant::now();
            comes_about(|| system.is_alone(deputy) == Some(true));
            wait::pause(CALM);
            return Ok(vec![restarted]);
        }
        Cut::DeputyPowerRepeated => {
            let mut restarts = Vec::new();
            for _ in 0..POWER_CUTS {
                crash(field, &[deputy], true)?;
                restarts.push(Instant::now());
                wait::pause(FRESH_PASSCODE + 2 * CALM);
            }
            return Ok(restarts);
        }
    }
    comes_about(|| office.iter().all(|host| system.is_ready(*host)));
    wait::pause(CALM);
    Ok(Vec::new())
}

/// Kills nodes or cuts their power, and starts them again.
fn crash(field: &Field, hosts: &[usize], loses_power: bool) -> Result<()> {
    match loses_power {
        true => field.cut_power(hosts)?,
        false => hosts.iter().try_for_each(|host| field.system.kill(*host))?,
    }
    field.restore_power(hosts)?;
    field.restart(hosts)
}

/// Sets a clock behind, then ahead, and then right again.
fn set_wrong(field: &Field, host: usize) -> Result<()> {
    let clock = field.lab.clock(host)?;
    for seconds in [-CLOCK_ERROR, CLOCK_ERROR] {
        clock.set(seconds)?;
        wait::pause(CALM);
    }
    clock.set(0.0)
}
