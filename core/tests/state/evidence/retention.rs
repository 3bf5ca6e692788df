//! Neither a clock nor one account can shorten the logs at once.

use watchword_core::command::{
    AdvanceMeasuredTime, Checkpoint, CorrectTime, EnableFeature, ErasePerson,
};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::history::notice::AuditTopic;
use watchword_core::history::proof::Mark;
use watchword_core::history::record::Record;
use watchword_core::history::retention::{Log, Retention};
use watchword_core::history::thinning::THINNED;
use watchword_core::history::visibility::Visibility;
use watchword_core::limits::AUDIT_NOTICES_MAX;
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::{Refusal, State};

use super::administrator;
use crate::access::revocation::{bypass, grant, root, set};
use crate::change::refuses;
use crate::common::*;

const MALLORY: u8 = 2;

/// Mallory was made an administrator, and Alice has signed in.
fn office() -> Replica {
    let mut replica = Replica::with_alice();
    replica.apply(new_user(MALLORY, "mallory", Vec::new()));
    replica.apply(set("alert.mail", "soc@example.org"));
    replica.change(&root(), grant(MALLORY, "administrator", &[]));
    replica.decide(conclude(0, passcode(1, 0)));
    replica
}

/// The logs in which the two records of [`office`] are shown.
fn shown(replica: &Replica) -> Vec<Log> {
    let visibility = Visibility::of(&replica.state);
    let records = replica.state.clone().take_records().into_iter().take(2);
    let records = records.map(|it| (it.number, Record::decode(&it.bytes).expect("a record")));
    let shown = records.filter(|(number, record)| visibility.shows(*number, record));
    shown.map(|(_, record)| Log::of(&record)).collect()
}

fn topics(state: &State) -> Vec<AuditTopic> {
    state.audit_notices().map(|(_, notice)| notice.topic).collect()
}

#[test]
fn audit_log_outlives_sign_in_log() {
    let mut replica = office();
    replica.pass_days(89);
    assert_eq!(shown(&replica), [Log::Audit, Log::SignIns]);
    replica.pass_days(2);
    assert_eq!(shown(&replica), [Log::Audit]);
    assert_eq!(replica.state.history().thinning().records(), 0..2);
    replica.pass_days(308);
    assert_eq!(shown(&replica), [Log::Audit]);
    replica.pass_days(2);
    assert_eq!(shown(&replica), []);
    assert_eq!(replica.state.history().first(), 2);
}

#[test]
fn thinned_segment_proves_its_audit_records() {
    let mut replica = office();
    replica.change(&root(), bypass(1));
    let (_, segment) = replica.state.history().segments().next().expect("a segment");
    let start = Mark { number: 0, digest: segment.before };
    let end = Mark { number: 3, digest: replica.state.history().digest() };
    let records = replica.state.take_records();
    replica.pass_days(91);

    let thinning = replica.state.history().thinning();
    let is_confirmed = |records: [&[u8]; 3]| {
        let mut walk = thinning.walk(start);
        records.into_iter().for_each(|record| walk.add(record));
        thinning.confirms(walk, end)
    };
    let [role, sign_in, bypass] = [0, 1, 2].map(|number| &*records[number].bytes);
    assert!(is_confirmed([role, sign_in, bypass]), "before the node has thinned it");
    assert!(is_confirmed([role, THINNED, bypass]));
    assert!(!is_confirmed([role, THINNED, THINNED]), "an audit record was removed");
    assert!(!is_confirmed([role, bypass, THINNED]), "an audit record was moved");
}

#[test]
fn clock_far_ahead_deletes_nothing() {
    let mut replica = office();
    replica.pass_days(1);
    replica.now += 4_000 * DAY_MS;
    replica.apply(AdvanceMeasuredTime { to: Timestamp(replica.now) }.into());
    replica.decide(conclude(1, passcode(1, 1)));
    replica.apply(Checkpoint.into());
    assert_eq!(replica.state.clone().for_backup().history().first_whole(), 0);

    replica.now -= 4_000 * DAY_MS;
    replica.apply(CorrectTime.into());
    assert_eq!(shown(&replica), [Log::Audit, Log::SignIns]);
}

#[test]
fn shorter_retention_takes_effect_after_seven_days() {
    let mut replica = office();
    replica.change(&root(), set("history.days", "1"));
    replica.change(&root(), set("audit.days", "2"));
    replica.pass_days(6);
    assert_eq!(replica.state.retention(), Retention { sign_in_days: 90, audit_days: 400 });
    assert_eq!(shown(&replica), [Log::Audit, Log::SignIns]);

    let mut undone = replica.clone();
    undone.change(&root(), set("history.days", "90"));
    undone.change(&root(), set("audit.days", "400"));
    assert_eq!(undone.state.retention_hold(), None);
    undone.pass_days(2);
    assert_eq!(shown(&undone), [Log::Audit, Log::SignIns]);

    let mut rushed = replica.clone();
    rushed.now += 30 * DAY_MS;
    rushed.apply(Checkpoint.into());
    assert_eq!(rushed.state.history().first_whole(), 0, "a clock cannot end the hold");

    replica.pass_days(2);
    assert_eq!(replica.state.history().first(), replica.state.history().next());
}

#[test]
fn only_an_owner_shortens_retention_or_removes_a_recipient() {
    let mut replica = office();
    let mallory = administrator(MALLORY);
    for (key, value) in [
        ("history.days", "9"),
        ("audit.days", "0"),
        ("alert.mail", ""),
        ("alert.mail", "mallory@example.org"),
    ] {
        let change = replica.signed(&mallory, set(key, value));
        refuses(&mut replica, change, Refusal::OversightNeedsOwner);
    }
    replica.change(&mallory, set("history.days", "120"));
    replica.change(&mallory, set("alert.mail", "soc@example.org, it@example.org"));
}

#[test]
fn removed_recipient_gets_a_notice_despite_a_flood() {
    let mut replica = office();
    replica.change(&root(), set("audit.notices", "exemptions"));
    for _ in 0..=AUDIT_NOTICES_MAX {
        replica.change(&root(), bypass(1));
    }
    replica.change(&root(), set("alert.mail", ""));
    let (_, last) = replica.state.audit_notices().last().expect("a notice");
    assert_eq!(last.topic, AuditTopic::Silenced);
    assert_eq!(last.routes.mail, ["soc@example.org".into()]);
    assert_eq!(replica.state.audit_notices().count(), AUDIT_NOTICES_MAX);
}

#[test]
fn erasure_and_retention_raise_notices_by_default() {
    let mut replica = office();
    replica.change(&root(), bypass(1));
    replica.change(&root(), set("history.days", "30"));
    replica.change(&administrator(MALLORY), ErasePerson { user: user_id(1) });
    assert_eq!(topics(&replica.state), [AuditTopic::Retention, AuditTopic::Erasure]);
}

#[test]
fn upgrade_keeps_the_retention() {
    let mut replica = Replica::with_alice_at(4);
    replica.change(&root(), set("history.days", "30"));
    replica.apply(EnableFeature { level: FEATURE_LEVEL }.into());
    assert_eq!(replica.state.retention(), Retention { sign_in_days: 30, audit_days: 30 });
    replica.pass_days(29);
    assert_eq!(replica.state.history().first(), 0);
    replica.pass_days(3);
    assert_eq!(replica.state.history().first(), 1);
}
