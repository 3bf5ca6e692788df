//! The sessions at gateways: their bounds, their accounting, and their end.

use std::sync::Arc;

use watchword_core::command::{
    DisconnectResult, DisconnectUser, EndSessions, ErasePerson, LoginClaim, NoteAccounting,
    RevokeDevice, SettleDisconnects,
};
use watchword_core::gateway::SessionAttribute::{CallingStation, SessionId, UserName};
use watchword_core::gateway::SessionStatus::{Connected, Finished, Pending, Stopped};
use watchword_core::gateway::{
    AccountingEvent, AccountingReport, DisconnectOutcome, DisconnectRule, DisconnectTarget,
    SessionDescription, SessionStatus,
};
use watchword_core::limits::{GATEWAY_SESSION_MS, USER_GATEWAY_SESSIONS_MAX};
use watchword_core::login::attempt::{Asker, Verdict};
use watchword_core::time::{DAY_MS, Timestamp};

use super::{cluster, done, gateway, restart};
use crate::common::{Replica, client_id, conclude, device_id, passcode, user_id};

pub(super) fn with_disconnect() -> Replica {
    let rule = DisconnectRule {
        attributes: [UserName].into(),
        target: DisconnectTarget::Source,
        port: 3799,
        limit: 25,
    };
    cluster(|policy| policy.disconnect = Some(Arc::new(rule)))
}

fn description(at: u32, id: &str, device: &str) -> SessionDescription {
    let mut description = SessionDescription { gateway: gateway(at).address, values: Vec::new() };
    for (attribute, value) in [(UserName, "alice"), (SessionId, id), (CallingStation, device)] {
        description.set(attribute, value.as_bytes());
    }
    description
}

/// Alice signs in with the next passcode of her HOTP token.
fn connect(replica: &mut Replica, description: SessionDescription) {
    let counter = replica.state.attempts().next();
    let claim = LoginClaim {
        asker: Asker::Client(client_id(1)),
        client_revision: replica.state.client(client_id(1)).expect("a client").revision,
        gateway_session: Some(Arc::new(description)),
        ..conclude(counter + 1, passcode(1, counter))
    };
    assert!(matches!(replica.verdict(claim), Verdict::Accepted(_)));
}

fn account(replica: &mut Replica, event: AccountingEvent, description: SessionDescription) {
    done(
        replica,
        NoteAccounting(vec![AccountingReport {
            client: client_id(1),
            user: user_id(1),
            event,
            description,
        }]),
    );
}

fn statuses(replica: &Replica) -> Vec<SessionStatus> {
    replica.state.gateways().sessions.of(user_id(1)).map(|session| session.status).collect()
}

fn result(replica: &Replica, outcome: DisconnectOutcome) -> DisconnectResult {
    let session = replica.state.gateways().sessions.pending().next().expect("one is queued");
    DisconnectResult { session: session.key, queued: session.updated, outcome }
}

#[test]
fn accounting_that_never_stops_is_bounded_and_displaces_no_other_gateway() {
    let mut replica = with_disconnect();
    connect(&mut replica, description(1, "tunnel", "laptop"));
    for number in 0..100 {
        let session = description(2, &number.to_string(), "phone");
        connect(&mut replica, session.clone());
        account(&mut replica, AccountingEvent::Start, session);
    }
    let sessions: Vec<_> = replica.state.gateways().sessions.of(user_id(1)).collect();
    assert_eq!(sessions.len(), USER_GATEWAY_SESSIONS_MAX);
    assert_eq!(sessions[0].description.get(SessionId), Some(&b"tunnel"[..]));
}

#[test]
fn interim_updates_keep_a_long_session_and_a_silent_one_expires() {
    let mut replica = with_disconnect();
    connect(&mut replica, description(1, "long", "laptop"));
    connect(&mut replica, description(1, "silent", "phone"));
    for _ in 0..=GATEWAY_SESSION_MS / DAY_MS {
        replica.now += DAY_MS;
        account(&mut replica, AccountingEvent::Interim, description(1, "long", "laptop"));
    }
    connect(&mut replica, description(1, "new", "tablet"));
    let sessions = replica.state.gateways().sessions.of(user_id(1));
    assert_eq!(
        sessions.filter_map(|it| it.description.get(SessionId)).collect::<Vec<_>>(),
        [&b"long"[..], b"new"]
    );
}

#[test]
fn another_device_under_the_same_name_cannot_close_a_session() {
    let mut replica = with_disconnect();
    connect(&mut replica, description(1, "", "laptop"));
    for event in [AccountingEvent::Start, AccountingEvent::Stop] {
        account(&mut replica, event, description(1, "impostor", "other"));
    }
    assert_eq!(statuses(&replica), [Connected, Stopped]);
    for event in [AccountingEvent::Start, AccountingEvent::Stop] {
        account(&mut replica, event, description(1, "own", "laptop"));
    }
    assert_eq!(statuses(&replica), [Stopped, Stopped]);
}

#[test]
fn accounting_separates_sign_ins_that_looked_the_same() {
    let mut replica = with_disconnect();
    for _ in 0..2 {
        connect(&mut replica, description(1, "", ""));
    }
    account(&mut replica, AccountingEvent::Start, description(1, "first", "laptop"));
    account(&mut replica, AccountingEvent::Start, description(1, "second", "phone"));
    assert_eq!(statuses(&replica), [Connected, Connected]);
}

#[test]
fn session_that_outlives_its_disconnect_is_not_forgotten() {
    let mut replica = with_disconnect();
    let tunnel = || description(1, "tunnel", "laptop");
    let settle = |replica: &mut Replica, outcome| {
        let result = result(replica, outcome);
        done(replica, SettleDisconnects(vec![result]));
    };
    connect(&mut replica, tunnel());
    done(&mut replica, RevokeDevice { device: device_id(1) });
    settle(&mut replica, DisconnectOutcome::NotFound);
    account(&mut replica, AccountingEvent::Start, tunnel());
    assert_eq!(statuses(&replica), [Pending], "the request came before the tunnel");

    settle(&mut replica, DisconnectOutcome::Disconnected);
    account(&mut replica, AccountingEvent::Interim, tunnel());
    assert_eq!(statuses(&replica), [Finished(DisconnectOutcome::Disconnected)], "a late report");
    replica.now += DAY_MS;
    account(&mut replica, AccountingEvent::Interim, tunnel());
    settle(&mut replica, DisconnectOutcome::Rejected(Some(503)));
    replica.now += DAY_MS;
    account(&mut replica, AccountingEvent::Interim, tunnel());
    account(&mut replica, AccountingEvent::Start, description(1, "resumed", "laptop"));
    assert_eq!(statuses(&replica), [Finished(DisconnectOutcome::Rejected(Some(503))), Pending]);
}

#[test]
fn answer_to_a_request_from_before_accounting_settles_nothing() {
    let mut replica = with_disconnect();
    connect(&mut replica, description(1, "", "laptop"));
    done(&mut replica, DisconnectUser { user: user_id(1) });
    let early = result(&replica, DisconnectOutcome::NotFound);
    replica.now += 1;
    account(&mut replica, AccountingEvent::Start, description(1, "tunnel", "laptop"));
    done(&mut replica, SettleDisconnects(vec![early]));
    assert_eq!(statuses(&replica), [Pending]);
}

#[test]
fn request_never_falls_back_to_an_address_that_another_user_may_have() {
    let rule = |attributes: &[_]| DisconnectRule {
        attributes: attributes.into(),
        target: DisconnectTarget::Source,
        port: 3799,
        limit: 25,
    };
    let session = description(1, "", "laptop");
    assert_eq!(rule(&[SessionId, CallingStation]).values(&session), None);
    assert!(rule(&[CallingStation]).values(&session).is_some());
}

#[test]
fn session_that_a_gateway_resumes_without_a_sign_in_is_judged_by_the_old_evidence() {
    let mut replica = with_disconnect();
    connect(&mut replica, description(1, "first", "laptop"));
    account(&mut replica, AccountingEvent::Stop, description(1, "first", "laptop"));
    done(&mut replica, RevokeDevice { device: device_id(1) });
    account(&mut replica, AccountingEvent::Start, description(2, "roamed", "laptop"));
    assert_eq!(statuses(&replica), [Stopped, Pending]);
}

#[test]
fn ack_corrects_the_nak_of_a_second_node_and_an_old_result_settles_nothing() {
    let mut replica = with_disconnect();
    connect(&mut replica, description(1, "tunnel", "laptop"));
    done(&mut replica, DisconnectUser { user: user_id(1) });
    restart(&mut replica);
    let ack = result(&replica, DisconnectOutcome::Disconnected);
    let nak = result(&replica, DisconnectOutcome::NotFound);
    done(&mut replica, SettleDisconnects(vec![DisconnectResult { queued: Timestamp(1), ..nak }]));
    assert_eq!(statuses(&replica), [Pending]);
    done(&mut replica, SettleDisconnects(vec![nak, ack, nak]));
    assert_eq!(statuses(&replica), [Finished(DisconnectOutcome::Disconnected)]);
}

#[test]
fn erasure_leaves_only_what_ends_the_tunnel_and_then_nothing() {
    let mut replica = with_disconnect();
    connect(&mut replica, description(1, "over", "phone"));
    account(&mut replica, AccountingEvent::Stop, description(1, "over", "phone"));
    connect(&mut replica, description(1, "tunnel", "laptop"));
    done(&mut replica, ErasePerson { user: user_id(1) });
    assert_eq!(statuses(&replica), [Pending]);
    let erasures = replica.state.erasure_count();
    let given_up = result(&replica, DisconnectOutcome::NoAnswer);
    done(&mut replica, SettleDisconnects(vec![given_up]));
    assert_eq!(statuses(&replica), []);
    assert!(replica.state.erasure_count() > erasures, "a snapshot may have the session");
}

#[test]
fn application_without_disconnect_records_no_session() {
    let mut replica = cluster(|_| {});
    connect(&mut replica, description(1, "tunnel", "laptop"));
    assert_eq!(statuses(&replica), []);
}

#[test]
fn one_user_counts_once_against_the_approval_threshold() {
    let mut replica = with_disconnect();
    for number in 0..30 {
        connect(&mut replica, description(1, &number.to_string(), "laptop"));
        done(&mut replica, EndSessions { user: user_id(1) });
        let ack = result(&replica, DisconnectOutcome::Disconnected);
        done(&mut replica, SettleDisconnects(vec![ack]));
    }
    assert_eq!(replica.state.gateways().sessions.latest_hold(), 0);
}
