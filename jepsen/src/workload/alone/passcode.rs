//! Races of time-based passcodes. A key of the history is one time step of one token.

use std::collections::VecDeque;
use std::sync::atomic::Ordering;
use std::time::{Duration, UNIX_EPOCH};

use anyhow::Result;

use super::{Alone, NAME, deputy};
use crate::client::radius::Question;
use crate::generator::Generator;
use crate::rng::Rng;
use crate::workload::Stage;
use crate::workload::actor::client::Party;

/// A token has a new passcode only every 30 s, so there must be many.
pub(super) const TOKENS: usize = 5_000;
pub(super) const CLIENTS: usize = 8;
/// Passcodes that one client races at the same time.
const AT_ONCE: usize = 24;
/// Pause between two such groups. It keeps a fast machine from using up all passcodes.
const GAP: Duration = Duration::from_millis(150);
/// How many of its last passcodes a client may race again. They reach back over the beginning or the
/// end of a cut, when one side does not know yet what the other has accepted.
const REMEMBERED: usize = 400;
const PERIOD_SECONDS: f64 = 30.0;

impl Alone {
    /// Sends each passcode to the deputy and to a node of the head office.
    pub(super) fn race_passcodes(&self, stage: &Stage<'_>, mut party: Party<'_>) -> Result<()> {
        let mut generator = Generator::new(stage.phase, party.rng.fork("acts"), GAP, &[(1, ())]);
        let mut earlier = VecDeque::new();
        while generator.draw().is_some() {
            let (rng, now) = (generator.rng(), current_steps(stage)?);
            let mut races = Vec::new();
            for _ in 0..AT_ONCE {
                let again = earlier.get(rng.below(earlier.len())).filter(|_| rng.one_in(3));
                let (place, step) = again.copied().unwrap_or_else(|| draw(rng, &now));
                earlier.push_front((place, step));
                earlier.truncate(REMEMBERED);
                let user = self.tokens.at(place)?;
                let key = format!("{NAME}/passcode/{}/{step}", user.name);
                races.push((key, &user.name, user.key.passcode(step)));
            }
            let mut racers = Vec::new();
            for (key, user, passcode) in &races {
                let question = Question::of(user, passcode);
                let mut hosts = [deputy(stage), rng.below(deputy(stage))];
                rng.shuffle(&mut hosts);
                racers.extend(hosts.map(|host| self.racer(&mut party, key, &question, host)));
            }
            let answered = party.race(racers)?.iter().flatten().count();
            self.answered.fetch_add(answered, Ordering::Relaxed);
        }
        Ok(())
    }
}

/// The time step that the clock of each host shows.
fn current_steps(stage: &Stage<'_>) -> Result<Vec<u64>> {
    let now = UNIX_EPOCH.elapsed()?.as_secs_f64();
    let step = |host| Ok(((now + stage.db.clock_error(host)?) / PERIOD_SECONDS) as u64);
    (0..stage.db.size()).map(step).collect()
}

/// Draws a token, and one of the three steps that some node takes for current.
fn draw(rng: &mut Rng, current_steps: &[u64]) -> (usize, u64) {
    let current = rng.pick(current_steps).copied().unwrap_or_default();
    (rng.below(TOKENS), (current + rng.below(3) as u64).saturating_sub(1))
}
