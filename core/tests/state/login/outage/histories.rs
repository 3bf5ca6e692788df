//! Generated histories, against a model that knows only times and the order of events.

use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::RngSeed;
use watchword_core::command::{StartEmergency, StopEmergency};
use watchword_core::time::{DAY_MS, Timestamp};

use super::password::revocations;
use super::*;

#[derive(Clone, Debug)]
enum Step {
    Wait(u64),
    Down,
    Up,
    Start,
    Stop,
    /// The directory verifies the password, and a node begins to hash it.
    Verify,
    /// One of those hashes arrives.
    Deliver(Index),
    Revoke(Index),
}

fn steps() -> impl Strategy<Value = Step> {
    prop_oneof![
        3 => select(vec![1, HOUR_MS / 2, HOUR_MS, 3 * HOUR_MS, DAY_MS]).prop_map(Step::Wait),
        6 => select(vec![Step::Down, Step::Down, Step::Up, Step::Up, Step::Start, Step::Stop]),
        2 => Just(Step::Verify),
        2 => any::<Index>().prop_map(Step::Deliver),
        1 => any::<Index>().prop_map(Step::Revoke),
    ]
}

#[derive(Default)]
struct Model {
    stored: Option<u64>,
    /// The generation of each hash that is on its way, and whether it is still the latest word.
    under_way: Vec<(u64, bool)>,
    /// The end of this outage's hours.
    until: Option<u64>,
    up_since: Option<u64>,
}

impl Model {
    fn applies(&self, now: u64) -> bool {
        self.up_since.is_none() && self.until.is_some_and(|until| now < until)
    }

    fn replace_hash(&mut self, stored: Option<u64>) {
        self.stored = stored;
        self.under_way.iter_mut().for_each(|(_, is_latest)| *is_latest = false);
    }

    fn take(&mut self, step: Step, replica: &mut Replica) {
        let now = replica.now;
        if self.up_since.is_some_and(|since| now - since >= HOUR_MS) {
            self.until = None;
        }
        match step {
            Step::Wait(ms) => replica.now += ms,
            Step::Down => {
                replica.note_outage(true);
                self.until.get_or_insert(now + 4 * HOUR_MS);
                self.up_since = None;
            }
            Step::Up => {
                replica.note_outage(false);
                self.up_since.get_or_insert(now);
            }
            Step::Start => {
                replica.apply(StartEmergency { directory: AD }.into());
                if !self.applies(now) {
                    self.until = Some(now + 4 * HOUR_MS);
                    self.up_since = None;
                }
            }
            Step::Stop => {
                replica.apply(StopEmergency { directory: AD }.into());
                self.until = self.until.map(|_| 0);
            }
            Step::Verify => self.under_way.push((replica.state.stored_password_generation(), true)),
            Step::Deliver(_) if self.under_way.is_empty() => {}
            Step::Deliver(which) => {
                let (generation, is_latest) =
                    self.under_way.remove(which.index(self.under_way.len()));
                replica.apply(store(generation));
                if is_latest {
                    self.replace_hash(Some(now));
                }
            }
            Step::Revoke(which) => {
                let all = revocations(replica);
                let number = which.index(all.len());
                all[number].iter().for_each(|command| drop(replica.apply(command.clone())));
                self.replace_hash(None);
                // The last one removes the plan.
                self.until = self.until.filter(|_| number + 1 < all.len());
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::with_cases(128) })]

    #[test]
    fn exactly_a_current_hash_counts_and_only_during_the_hours(history in prop::collection::vec(steps(), 1..40)) {
        let mut replica = planned();
        let mut model = Model { stored: Some(START), ..Model::default() };
        for step in history {
            model.take(step, &mut replica);
            let now = replica.now;
            let has_password = model.stored.is_some_and(|stored| now - stored < 2 * DAY_MS);
            let preview = replica.state.outage_access(AD, ALICE, VPN, Timestamp(now));
            prop_assert_eq!(preview.is_ok(), has_password);
            prop_assert_eq!(replica.accepts_stored(), has_password && model.applies(now));
        }
    }
}
