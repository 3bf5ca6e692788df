//! Races of approvals. A user begins a login at one node and approves it there. Then all nodes get the
//! next request of that login. A key of the history is one login.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use serde_json::Value;

use super::{Alone, NAME, deputy};
use crate::client::radius::{Question, Reply};
use crate::generator::Generator;
use crate::workload::Stage;
use crate::workload::actor::client::{Operator, Party, Racer};
use crate::workload::actor::phone::{Act, Owner};
use crate::workload::actor::users::Pool;
use crate::workload::app::number_in;

/// One client at the deputy, one at the head office, and a slow one at any node.
pub(super) const CLIENTS: usize = 3;
const PHONES_PER_CLIENT: usize = 8;
pub(super) const PHONES: usize = CLIENTS * PHONES_PER_CLIENT;
const GAP: Duration = Duration::from_secs(1);
/// How long the slow client keeps an approval, so that both sides know of it when a cut begins.
const KEPT: Duration = Duration::from_secs(12);

/// Gives each user a phone.
pub(super) fn enrol(stage: &Stage<'_>, users: &Pool) -> Result<()> {
    let mut operator = Operator::new(stage);
    for user in users.names() {
        let key = format!("{NAME}/phone/{user}");
        let owner = Owner::enrol(stage, &mut operator, &key, user, 0)?;
        owner.with_context(|| format!("{user} cannot enrol a phone"))?;
    }
    Ok(())
}

impl Alone {
    pub(super) fn race_approvals(
        &self,
        stage: &Stage<'_>,
        mut party: Party<'_>,
        client: usize,
    ) -> Result<()> {
        let (hosts, gap, kept): (Vec<_>, _, _) = match client {
            0 => (vec![deputy(stage)], GAP, Duration::ZERO),
            1 => ((0..deputy(stage)).collect(), GAP, Duration::ZERO),
            _ => ((0..stage.db.size()).collect(), 2 * GAP, KEPT),
        };
        let mix: Vec<_> = hosts.into_iter().map(|host| (1, host)).collect();
        let mut generator = Generator::new(stage.phase, party.rng.fork("acts"), gap, &mix);
        let mut approved = VecDeque::new();
        for round in 0.. {
            let Some(host) = generator.draw() else { break };
            let place = client * PHONES_PER_CLIENT + round % PHONES_PER_CLIENT;
            let user = self.phones.at(place)?.name.as_str();
            let key = format!("{NAME}/approval/{user}/{round}");
            if let Some(state) = approve(stage, &mut party, &key, user, host)? {
                approved.push_back((Instant::now(), key, user, state));
            }
            while let Some((_, key, user, state)) =
                approved.pop_front_if(|(since, ..)| since.elapsed() >= kept)
            {
                let question = Question { state: Some(&state), ..Question::of(user, "") };
                let hosts = party.route().into_iter();
                let racers = hosts.map(|host| self.racer(&mut party, &key, &question, host));
                let racers = racers.collect();
                party.race(racers)?;
            }
        }
        Ok(())
    }
}

/// Begins a login at `host`, and tries to approve it there. Returns its State, if it has begun.
fn approve(
    stage: &Stage<'_>,
    party: &mut Party<'_>,
    key: &str,
    user: &str,
    host: usize,
) -> Result<Option<Vec<u8>>> {
    let flight = party.flight(&Question::of(user, ""), vec![host]);
    let begun = party.race(vec![Racer { f: "issue", key, value: Value::Null, flight }])?;
    let Some(Some(Reply::Challenge(challenge))) = begun.into_iter().next() else { return Ok(None) };
    let Some(number) = number_in(&challenge.prompt) else { return Ok(None) };
    Owner::of(stage, key, user).answer(Act::Approve, Some(number), [host, host])?;
    Ok(Some(challenge.state))
}
