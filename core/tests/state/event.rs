//! The record of events about users.

use watchword_core::client::FirstFactor;
use watchword_core::command::{
    AddClient, AnswerChallenge, BlockUser, ChallengeReport, ChangeSettings, ChangeUser, Finding,
    FirstProof, GrantBypass, LoginClaim, Proof, UserChange,
};
use watchword_core::history::event::{BY_TEST, BY_USER, UserEventKind};
use watchword_core::id::ChallengeId;
use watchword_core::limits::EVENTS_MAX;
use watchword_core::login::attempt::{Acceptance, Asker, Verdict};
use watchword_core::settings::Value;
use watchword_core::time::Timestamp;
use watchword_core::user::name::UserName;
use watchword_core::{Applied, Command, State};

use crate::common::*;
use crate::login::challenge::{activate, invite, open};

fn block(reason: &str) -> Command {
    let (reason, by) = (reason.into(), "test".into());
    BlockUser { user: user_id(1), reason, by, for_ms: None }.into()
}

fn bypass(for_ms: u64) -> Command {
    let (reason, by) = ("forgot".into(), "test".into());
    GrantBypass { user: user_id(1), reason, by, for_ms }.into()
}

#[test]
fn blocks_bypasses_and_new_apps_are_remembered_with_who_and_why() {
    let mut replica = Replica::with_alice();
    let until = Timestamp(replica.now + 300_000);
    for command in [block("lost"), unblock(1), bypass(300_000)] {
        assert_eq!(replica.apply(command), Applied::Done);
    }
    let second = Proof::Bypass { revision: replica.index() };
    let used = conclude(1, Finding::proven(FirstProof::Client, second));
    assert_eq!(replica.verdict(used), Verdict::Accepted(Acceptance::Bypass));
    assert_eq!(replica.apply(bypass(300_000)), Applied::Done);
    let second = Proof::Bypass { revision: replica.index() };
    let put = put_client(7, "vpn", "10.0.0.0/8", policy(FirstFactor::None, true));
    assert_eq!(replica.apply(AddClient(put).into()), Applied::Done);
    let (asker, client_revision) = (Asker::Client(client_id(7)), replica.index());
    let used = conclude(3, Finding::proven(FirstProof::Client, second));
    let used = LoginClaim { asker, client_revision, ..used };
    assert_eq!(replica.verdict(used), Verdict::Accepted(Acceptance::Bypass));
    let name = UserName::canonical("alicia").expect("a name");
    let change = UserChange { name: Some(name), ..UserChange::default() };
    let days = ("fraud.block_days".into(), Some(Value::Integer(1)));
    let settings =
        ChangeSettings { by: "test".into(), if_revision: None, changes: vec![days] }.into();
    let rename = ChangeUser { user: user_id(1), change }.into();
    replica.allow_code_alone();
    for command in [rename, settings, bypass(0), invite(1), activate(1, 9)] {
        assert_eq!(replica.apply(command), Applied::Done);
    }
    let mut asking = open(2, 2);
    asking.unanswered.username = "alicia".into();
    replica.apply(Command::StartChallenge(asking));
    let fraud = ChallengeReport::Fraud(device_id(9));
    replica.apply(
        AnswerChallenge { challenge: ChallengeId([2; 16]), answer: fraud, sms: None }.into(),
    );
    let blocked = |until, reason: &str| UserEventKind::Blocked { until, reason: reason.into() };
    let expected = [
        ("alice", "test", blocked(None, "lost")),
        ("alice", "test", UserEventKind::Unblocked { reason: "found".into() }),
        ("alice", "test", UserEventKind::Bypassed { until, reason: "forgot".into() }),
        ("alice", BY_TEST, UserEventKind::BypassUsed),
        ("alice", "test", UserEventKind::Bypassed { until, reason: "forgot".into() }),
        ("alice", BY_USER, UserEventKind::BypassUsed),
        ("alicia", "test", UserEventKind::BypassWithdrawn),
        ("alicia", "test", UserEventKind::AppInvited),
        ("alicia", BY_USER, UserEventKind::AppEnrolled { label: "phone".into() }),
        ("alicia", BY_USER, blocked(Some(Timestamp(replica.now + 86_400_000)), "reported a fraud")),
    ];
    let events = replica.state.events().iter();
    let events: Vec<_> =
        events.map(|one| (one.username.as_str(), &*one.by, one.kind.clone())).collect();
    assert_eq!(events, expected);
    let copy = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
    assert!(copy.events().iter().eq(replica.state.events().iter()));
}

#[test]
fn the_oldest_event_gives_way() {
    let mut replica = Replica::with_alice();
    replica.apply(block("first"));
    for _ in 0..EVENTS_MAX {
        replica.apply(unblock(1));
    }
    let mut events = replica.state.events().iter();
    assert!(events.all(|event| matches!(event.kind, UserEventKind::Unblocked { .. })));
    assert_eq!(replica.state.events().iter().count(), EVENTS_MAX);
}
