//! A session counts as ended only if that is known, whatever accounting says in which order.

use watchword_api::ConnectionStatus::{
    Connected, Disconnected, Disconnecting, NotFound, Rejected, Unidentified,
};
use watchword_api::{self as api, AlertCode};
use watchword_radius::attribute::AttributeType as Type;
use watchword_radius::request::Request;

use super::disconnect::{
    INTERIM, MOMENT, PASSWORD, START, STOP, alerts, block, connect, gateway, reconnect, statuses,
};
use crate::harness::{
    DisconnectReply, Nas, Outcome as _, Question, Scene, flow, flow_at_both_levels, minutes, text,
    texts,
};

const ACCOUNTING_ON: u32 = 7;
const NOT_FOUND: DisconnectReply = DisconnectReply::Nak(Some(503));
const ADDRESS: (Type, &[u8]) = (Type::FRAMED_IP_ADDRESS, &[10, 8, 0, 2]);

/// Reports the session `id` of the user `name`, without waiting for the log.
async fn report(vpn: &Nas, status: u32, name: &str, id: &str, more: &[(Type, &[u8])]) {
    let mut bytes = Vec::new();
    let mut request = Request::accounting(&mut bytes, vpn.next_identifier(), [0; 16]);
    request.attributes.push_u32(Type::ACCT_STATUS_TYPE, status).expect("fits");
    request.attributes.push_text(Type::USER_NAME, name).expect("fits");
    request.attributes.push_text(Type::ACCT_SESSION_ID, id).expect("fits");
    for (kind, value) in more {
        request.attributes.push(*kind, value).expect("fits");
    }
    let (bytes, sent) = request.sign(vpn.secret());
    vpn.accounting().send_bytes(bytes);
    vpn.receive_bytes(MOMENT, sent.identifier).await.expect("it is acknowledged");
}

/// Whether a Disconnect-Request since the last call had the user's address.
fn was_address_sent(at: &Scene) -> bool {
    let mut attributes = at.disconnect_ports().take().into_iter().flat_map(|it| it.attributes);
    attributes.any(|(kind, value)| (kind, value.as_slice()) == ADDRESS)
}

#[test]
fn accept_asks_for_interim_updates_only_with_disconnect() {
    flow(async |at| {
        let vpn = gateway(&at, "none", |_| {}).await;
        at.user("jo").with_password(PASSWORD).await;
        for (preset, rule, expected) in [
            ("none", "", None),
            ("standard", "", Some(600_u32)),
            ("fortigate", "", Some(60)),
            ("fortigate", "Acct-Interim-Interval=900", Some(900)),
        ] {
            let edited = at.edit_client("vpn", |it| {
                it.disconnect = text(preset);
                it.reply = texts(&[rule]);
            });
            edited.await.done();
            let accept = vpn.ask(&Question::login("jo", PASSWORD)).await;
            let sent: Vec<_> = accept.all(Type::ACCT_INTERIM_INTERVAL).collect();
            assert_eq!(sent, Vec::from_iter(expected.map(u32::to_be_bytes)), "{preset}");
        }
    });
}

#[test]
fn not_found_without_the_address_raises_an_alert_and_is_repeated_when_accounting_brings_it() {
    flow_at_both_levels(async |at| {
        let vpn = gateway(&at, "fortigate", |_| {}).await;
        connect(&at, &vpn, "jo").await;
        at.disconnect_ports().answer(NOT_FOUND);
        // The user keeps her access, so only the failed request can lead to another.
        at.perform(api::DisconnectUser { user: "jo".to_owned() }).await.done();
        at.wait(MOMENT).await;
        report(&vpn, START, "jo", "jo", &[(Type::FRAMED_IP_ADDRESS, &[0; 4])]).await;
        at.wait(2 * MOMENT).await;
        assert_eq!(statuses(&at, "jo").await, [Unidentified]);
        assert!(alerts(&at).await.contains(&AlertCode::DisconnectFailed));
        if !at.is_upgraded() {
            return;
        }
        at.disconnect_ports().answer(DisconnectReply::Ack);
        report(&vpn, INTERIM, "jo", "jo", &[ADDRESS]).await;
        at.wait(2 * MOMENT).await;
        assert!(was_address_sent(&at));
        assert_eq!(statuses(&at, "jo").await, [Disconnected]);
        assert_eq!(alerts(&at).await, []);
    });
}

#[test]
fn deleted_user_is_disconnected_when_accounting_brings_the_address() {
    flow(async |at| {
        let vpn = gateway(&at, "fortigate", |_| {}).await;
        connect(&at, &vpn, "jo").await;
        at.disconnect_ports().answer(NOT_FOUND);
        let deletion = api::DeleteUser { user: "jo".to_owned(), query: Default::default() };
        at.perform(deletion).await.done();
        at.wait(MOMENT).await;
        at.pass(minutes(2)).await;
        let listed = at.perform(api::ListDisconnects {}).await.done();
        assert_eq!(listed.connections[0].status, Disconnecting);
        assert_eq!(alerts(&at).await, [AlertCode::DisconnectFailed]);
        assert_eq!(at.disconnect_ports().take().len(), 1, "the same request is not repeated");

        at.disconnect_ports().answer(DisconnectReply::Ack);
        report(&vpn, INTERIM, "jo", "jo", &[ADDRESS]).await;
        at.wait(2 * MOMENT).await;
        assert!(was_address_sent(&at));
        assert_eq!(at.perform(api::ListDisconnects {}).await.done().total, 0);
    });
}

#[test]
fn not_found_is_believed_only_if_accounting_does_not_say_that_the_session_is_up() {
    flow(async |at| {
        let vpn = gateway(&at, "standard", |_| {}).await;
        for user in ["gone", "survivor", "late"] {
            connect(&at, &vpn, user).await;
            report(&vpn, START, user, user, &[]).await;
        }
        at.wait(MOMENT).await;
        report(&vpn, ACCOUNTING_ON, "-", "0", &[]).await;
        at.wait(MOMENT).await;
        report(&vpn, INTERIM, "survivor", "survivor", &[]).await;
        at.wait(MOMENT).await;
        at.disconnect_ports().answer(NOT_FOUND);
        for (user, status) in [("gone", NotFound), ("late", NotFound), ("survivor", Rejected)] {
            assert_eq!(alerts(&at).await, []);
            block(&at, user).await;
            at.wait(MOMENT).await;
            assert_eq!(statuses(&at, user).await, [status], "{user}");
        }
        assert_eq!(alerts(&at).await, [AlertCode::DisconnectFailed]);
        report(&vpn, INTERIM, "late", "late", &[]).await;
        at.wait(2 * MOMENT).await;
        assert_eq!(statuses(&at, "late").await, [Rejected]);
    });
}

#[test]
fn accounting_follows_a_renamed_user_although_another_has_taken_her_name() {
    flow_at_both_levels(async |at| {
        let vpn = gateway(&at, "fortigate", |_| {}).await;
        connect(&at, &vpn, "jo").await;
        at.user("mo").await;
        at.edit_user("jo", |it| it.username = text("joanna")).await.done();
        at.edit_user("mo", |it| it.username = text("jo")).await.done();
        report(&vpn, INTERIM, "JO", "jo", &[ADDRESS]).await;
        at.wait(MOMENT).await;
        block(&at, "joanna").await;
        at.wait(MOMENT).await;
        assert!(was_address_sent(&at));
    });
}

#[test]
fn stop_of_an_earlier_session_with_the_same_id_does_not_end_the_next() {
    flow_at_both_levels(async |at| {
        let vpn = gateway(&at, "standard", |_| {}).await;
        connect(&at, &vpn, "jo").await;
        report(&vpn, START, "jo", "jo", &[]).await;
        at.wait(MOMENT).await;
        // These two share a batch, unless one begins between them. The next two then do.
        for _ in 0..2 {
            report(&vpn, STOP, "jo", "jo", &[]).await;
            report(&vpn, START, "jo", "jo", &[]).await;
        }
        at.wait(MOMENT).await;
        assert_eq!(statuses(&at, "jo").await, [Connected]);

        reconnect(&vpn, "jo").await;
        report(&vpn, START, "jo", "jo", &[]).await;
        report(&vpn, STOP, "jo", "jo", &[(Type::ACCT_DELAY_TIME, &[0, 0, 0, 1])]).await;
        at.wait(MOMENT).await;
        assert_eq!(statuses(&at, "jo").await, [Connected]);
        report(&vpn, STOP, "jo", "jo", &[]).await;
        at.wait(MOMENT).await;
        assert_eq!(statuses(&at, "jo").await, []);
    });
}
