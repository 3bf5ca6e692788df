//! One site after the other is lost or cut off, until all [turns](Turn) are taken.
//!
//! A site with full nodes leads when it fails, because that is the worst case. It stays away until
//! the others have gone on without it, and nobody helps them.

use std::collections::VecDeque;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::{Field, Nemesis, Outcome};
use crate::lab::{Port, between};
use crate::rng::Rng;
use crate::site::{Failure, IN_TURN, Site, Turn};
use crate::wait;

/// How long the nodes may take to go on without a site, and to be ready when it is back.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Pause between two looks at the nodes. Each look starts a command for each node.
const LOOK: Duration = Duration::from_millis(250);
/// Number of new entries that show that nodes go on.
const ENTRIES: u64 = 40;

/// The turns that are left, and the site that is away.
pub(super) struct SitesInTurn {
    turns: VecDeque<Turn>,
    cut: Vec<(Port, Port)>,
    dark: Vec<usize>,
    away: Option<Away>,
}

/// How the cluster was when a site failed.
struct Away {
    /// The full nodes of the other sites.
    survivors: Vec<usize>,
    /// Number of frames that the links to the site had dropped before.
    dropped: u64,
    /// The witness's host, and how often it had led.
    witness: (usize, u64),
}

impl Default for SitesInTurn {
    fn default() -> Self {
        Self { turns: Turn::all().into(), cut: Vec::new(), dark: Vec::new(), away: None }
    }
}

impl Nemesis for SitesInTurn {
    fn name(&self) -> &'static str {
        IN_TURN
    }

    fn start(&mut self, field: &Field, _: &mut Rng) -> Result<Outcome> {
        let (system, sites) = (field.system, field.system.sites());
        let Some(turn) = self.turns.front().cloned().filter(|_| !sites.is_empty()) else {
            return Ok(Outcome::skipped("no site is left to fail"));
        };
        let site = sites.iter().find(|site| site.name == turn.site).context("no such site")?;
        let witness = sites.iter().find(|site| site.is_witness).context("no witness")?.hosts[0];
        let full = (0..field.lab.hosts()).filter(|host| *host != witness);
        let survivors: Vec<_> = full.filter(|host| !site.hosts.contains(host)).collect();
        if !comes_about(|| (0..field.lab.hosts()).all(|host| system.is_ready(host))) {
            return Ok(Outcome::skipped("not all nodes are ready"));
        }
        if !site.is_witness && !system.leader().is_some_and(|host| site.hosts.contains(&host)) {
            system.transfer(site.hosts[0])?;
        }
        let ahead = match turn.is_ahead {
            true => self.get_ahead(field, site, &survivors, turn.failure)?,
            false => 0,
        };
        let witness = (witness, system.times_led_as_witness(witness)?);
        let evidence = json!({
            "turn": turn,
            "hosts": field.names(&site.hosts),
            "survivors": field.names(&survivors),
            "entries_ahead": ahead,
        });
        self.isolate(field, &site.hosts);
        let dropped = self.dropped(field);
        if turn.failure == Failure::Lost {
            self.dark.clone_from(&site.hosts);
            field.cut_power(&site.hosts)?;
        }
        self.turns.pop_front();
        self.away = Some(Away { survivors, dropped, witness });
        // The evidence of the effect comes at the end.
        Ok(Outcome::done(evidence))
    }

    fn stop(&mut self, field: &Field) -> Result<Outcome> {
        let system = field.system;
        let mut outcome = Outcome::skipped("no site is away");
        if let Some(Away { survivors, dropped, witness: (witness, led) }) = self.away.take() {
            // What the witness only passes on is not new.
            let held = survivors.iter().chain([&witness]).filter_map(|host| system.last_log(*host));
            let goal = held.max().unwrap_or(0) + ENTRIES;
            let goes_on = |host: &usize| system.applied(*host) >= Some(goal);
            let went_on = comes_about(|| survivors.iter().all(goes_on));
            let led = system.times_led_as_witness(witness)?.saturating_sub(led);
            let dropped = field.proof(|| self.dropped(field) - dropped);
            outcome = Outcome::of(dropped, json!({"went_on": went_on, "witness_led": led}));
        }
        field.lab.switch().join(&std::mem::take(&mut self.cut));
        field.restore_power(&self.dark)?;
        field.restart(&std::mem::take(&mut self.dark))?;
        Ok(outcome)
    }

    fn is_finished(&self) -> bool {
        self.turns.is_empty()
    }
}

impl SitesInTurn {
    /// Cuts `others` off until `site` and the witness have committed entries that they lack, and
    /// returns how many. Before a loss they are so many that a snapshot may have replaced them.
    fn get_ahead(
        &mut self,
        field: &Field,
        site: &Site,
        others: &[usize],
        failure: Failure,
    ) -> Result<u64> {
        let system = field.system;
        self.isolate(field, others);
        let wanted = match failure {
            Failure::Lost => system.snapshot_lag(),
            Failure::CutOff => ENTRIES,
        };
        let mut ahead = 0;
        comes_about(|| {
            let committed = system.applied(site.hosts[0]).unwrap_or(0);
            let held = others.iter().map(|host| system.last_log(*host).unwrap_or(u64::MAX)).max();
            ahead = committed.saturating_sub(held.unwrap_or(u64::MAX));
            ahead >= wanted
        });
        ensure!(ahead > 0, "{} and the witness commit nothing by themselves", site.name);
        Ok(ahead)
    }

    /// Cuts `hosts` off from all other nodes. Only then it ends the cut before, so that no frame
    /// passes in between.
    fn isolate(&mut self, field: &Field, hosts: &[usize]) {
        let others = (0..field.lab.hosts()).filter(|host| !hosts.contains(host)).collect();
        let links = between(&[hosts.to_vec(), others]);
        field.lab.switch().cut(&links);
        field.lab.switch().join(&std::mem::replace(&mut self.cut, links));
    }

    /// Returns how many frames the links that are cut have dropped so far.
    fn dropped(&self, field: &Field) -> u64 {
        self.cut.iter().map(|(from, to)| field.lab.switch().counters(*from, *to).cut).sum()
    }
}

/// Whether something becomes true within [`TIMEOUT`].
pub(super) fn comes_about(mut is_so: impl FnMut() -> bool) -> bool {
    wait::holds(TIMEOUT, || {
        wait::pause(LOOK);
        is_so()
    })
}
