//! The messages that one recipient gets in a day.

use std::ops::Range;

use watchword_api::AlertCode;
use watchword_core::Entry;
use watchword_core::command::{AddUser, EnableFeature, ErasePerson};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::id::UserId;
use watchword_core::user::name::UserName;

use super::*;

const PAGER: Subscriber = Subscriber { id: 1, gets_updates: true };
const OLD_WEBHOOK: Subscriber = Subscriber { id: 2, gets_updates: false };
const HOUR: u64 = 3_600;

/// When things happen, in seconds.
#[derive(Default)]
struct Script {
    outages: Vec<Range<u64>>,
    receiver_down: Range<u64>,
    leader_changes: Vec<u64>,
}

impl Script {
    fn outages(outages: impl IntoIterator<Item = (u64, u64)>) -> Self {
        Self {
            outages: outages.into_iter().map(|(from, to)| from..to).collect(),
            ..Self::default()
        }
    }

    /// The messages that `subscriber` gets within a day, each with its second.
    fn run(&self, subscriber: Subscriber) -> Vec<(u64, Stage)> {
        let start = tokio::time::Instant::now();
        let mut outbox = Outbox::default();
        let mut log = BTreeMap::new();
        let mut received = Vec::new();
        for second in (0..24 * HOUR).step_by(5) {
            let now = Now {
                instant: start + Duration::from_secs(second),
                time: Timestamp(second * 1_000),
            };
            if self.leader_changes.contains(&second) {
                outbox = Outbox::default();
            }
            let is_down = self.outages.iter().any(|outage| outage.contains(&second));
            let alerts =
                Vec::from_iter(is_down.then(|| AlertCode::NodeDown.about(3, String::new())));
            outbox.adopt(&log, now);
            outbox.observe(&alerts, &[subscriber], now);
            for RecordIncidents { removed, changed } in outbox.changes(&log) {
                log.retain(|id, _| !removed.contains(id));
                log.extend(changed);
            }
            while let Some(message) =
                outbox.next_message(subscriber, Duration::from_secs(4 * HOUR), now)
            {
                if self.receiver_down.contains(&second) {
                    outbox.note_failed(&message, now);
                } else {
                    received.push((second, message.stage));
                    outbox.note_delivered(&message);
                }
            }
        }
        assert!(log.is_empty(), "{log:?}");
        received
    }
}

#[test]
fn alert_fires_is_repeated_and_is_resolved() {
    let script = Script::outages([(0, 9 * HOUR)]);
    let expected = [
        (10, super::Stage::Firing),
        (4 * HOUR + 10, super::Stage::Reminder),
        (8 * HOUR + 10, super::Stage::Reminder),
        (9 * HOUR + 25, super::Stage::Resolved),
    ];
    assert_eq!(script.run(PAGER), expected);
    assert_eq!(script.run(OLD_WEBHOOK), [(10, super::Stage::Firing)]);
}

#[test]
fn rolling_restart_sends_nothing_but_constant_flapping_does() {
    let restarts = |count: u64| Script::outages((0..count).map(|it| (it * 60, it * 60 + 10)));
    assert_eq!(restarts(7).run(PAGER), []);
    assert_eq!(
        restarts(10).run(PAGER),
        [(540, super::Stage::Firing), (575, super::Stage::Resolved)]
    );
}

#[test]
fn outage_a_minute_after_another_is_sent_at_once() {
    let script = Script::outages([(0, 20), (80, 740)]);
    assert_eq!(script.run(OLD_WEBHOOK), [(10, super::Stage::Firing), (90, super::Stage::Firing)]);
    assert_eq!(
        script.run(PAGER),
        [
            (10, super::Stage::Firing),
            (45, super::Stage::Resolved),
            (90, super::Stage::Firing),
            (1_335, super::Stage::Resolved)
        ]
    );
}

#[test]
fn flapping_is_grouped_and_its_last_occurrence_is_reported() {
    let script = Script::outages((0..15).map(|it| (it * 60, it * 60 + 20)));
    let expected = [
        (10, super::Stage::Firing),
        (45, super::Stage::Resolved),
        (70, super::Stage::Firing),
        (670, super::Stage::Firing),
        (1_270, super::Stage::Firing),
        (1_455, super::Stage::Resolved),
    ];
    assert_eq!(script.run(PAGER), expected);
}

#[test]
fn receiver_that_was_down_for_an_hour_gets_the_outage_from_the_next_leader() {
    let script = Script {
        receiver_down: 0..HOUR,
        leader_changes: vec![600],
        ..Script::outages([(60, 120)])
    };
    assert_eq!(script.run(PAGER), [(HOUR, super::Stage::Firing), (HOUR, super::Stage::Resolved)]);
}

#[test]
fn new_leader_resolves_an_alert_without_repeating_it() {
    let script = Script { leader_changes: vec![60, 300], ..Script::outages([(0, 300)]) };
    assert_eq!(script.run(PAGER), [(10, super::Stage::Firing), (330, super::Stage::Resolved)]);
}

#[test]
fn incident_about_an_erased_user_is_not_recorded_again() {
    let id = UserId([1; 16]);
    let (aliases, profile, password, devices) = Default::default();
    let name = UserName::canonical("johanna").expect("a name");
    let commands = [
        EnableFeature { level: FEATURE_LEVEL }.into(),
        AddUser { id, name, aliases, profile, password, devices, enabled: true }.into(),
        ErasePerson { user: id }.into(),
    ];
    let mut state = State::default();
    for (index, command) in (1..).zip(commands) {
        state.apply(index, &Entry { time: Timestamp(1), command });
    }
    let alerts =
        ["johanna", "kimberly"].map(|name| AlertCode::FraudReported.about(name, String::new()));
    let mut outbox = Outbox::default();
    outbox.observe(
        &alerts,
        &[PAGER],
        Now { instant: tokio::time::Instant::now(), time: Timestamp(1) },
    );
    outbox.forget_erased(&state);
    assert_eq!(outbox.active().map(|alert| &alert.subject).collect::<Vec<_>>(), ["kimberly"]);
}
