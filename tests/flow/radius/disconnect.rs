//! Disconnect (RFC 5176): whose sessions end, what the gateway is sent, and what its answers mean.

use std::time::Duration;

use watchword_api::ConnectionStatus::{
    AwaitingApproval, Connected, Disconnected, Disconnecting, NoAnswer, NotFound, Unidentified,
};
use watchword_api::{self as api, AlertCode, ConnectionStatus, PolicyChange};
use watchword_core::client::EapMethod::TtlsPap;
use watchword_radius::attribute::AttributeType as Type;
use watchword_radius::request::Request;

use super::eap::Wifi;
use crate::harness::{
    Accepted, DisconnectReply, Nas, Outcome as _, Question, Rejected, Scene, days, flow,
    flow_of_three, minutes, text, texts,
};

pub(super) const PASSWORD: &str = "correct horse";
pub(super) const MOMENT: Duration = Duration::from_secs(2);
pub(super) const START: u32 = 1;
pub(super) const STOP: u32 = 2;
pub(super) const INTERIM: u32 = 3;

pub(super) async fn gateway(
    at: &Scene,
    preset: &str,
    change: impl FnOnce(&mut PolicyChange),
) -> Nas {
    let added = at.client_with("vpn", |it| {
        it.second_factor = text("none");
        it.disconnect = text(preset);
        change(it);
    });
    added.await
}

/// Adds `user`, who then connects in the session with the same name.
pub(super) async fn connect(at: &Scene, vpn: &Nas, user: &str) {
    at.user(user).with_password(PASSWORD).in_groups(&["staff"]).await;
    reconnect(vpn, user).await;
}

pub(super) async fn reconnect(vpn: &Nas, user: &str) {
    let question = Question::login(user, PASSWORD).with(Type::ACCT_SESSION_ID, user.as_bytes());
    let question = question
        .with(Type::CALLING_STATION_ID, b"198.51.100.7")
        .with(Type::NAS_IP_ADDRESS, &[10, 0, 0, 21]);
    assert_eq!(vpn.ask(&question).await.code, Accepted);
}

async fn account(at: &Scene, vpn: &Nas, user: &str, status: u32) {
    let mut bytes = Vec::new();
    let mut request = Request::accounting(&mut bytes, vpn.next_identifier(), [0; 16]);
    request.attributes.push_u32(Type::ACCT_STATUS_TYPE, status).expect("fits");
    request.attributes.push_text(Type::USER_NAME, user).expect("fits");
    request.attributes.push_text(Type::ACCT_SESSION_ID, user).expect("fits");
    request.attributes.push(Type::FRAMED_IP_ADDRESS, &[10, 8, 0, 2]).expect("fits");
    let (bytes, sent) = request.sign(vpn.secret());
    vpn.accounting().send_bytes(bytes);
    vpn.receive_bytes(MOMENT, sent.identifier).await.expect("it is acknowledged");
    at.wait(MOMENT).await;
}

pub(super) async fn block(at: &Scene, user: &str) {
    let body = api::BlockSpec { reason: "lost".to_owned(), ..Default::default() };
    at.perform(api::BlockUser { user: user.to_owned(), body }).await.done();
}

pub(super) async fn statuses(at: &Scene, user: &str) -> Vec<ConnectionStatus> {
    let connections = at.perform(api::ListConnections { user: user.to_owned() }).await.done();
    connections.iter().map(|connection| connection.status).collect()
}

pub(super) async fn alerts(at: &Scene) -> Vec<AlertCode> {
    at.perform(api::ListAlerts {}).await.done().iter().filter_map(|alert| alert.code).collect()
}

/// The values of User-Name in the requests since the last call.
fn disconnected_names(at: &Scene) -> Vec<String> {
    let attributes =
        at.disconnect_ports().take().into_iter().flat_map(|request| request.attributes);
    let names = attributes.filter(|(kind, _)| *kind == Type::USER_NAME);
    let mut names: Vec<_> = names.map(|(_, name)| String::from_utf8(name).expect("text")).collect();
    names.sort();
    names
}

#[test]
fn loss_of_access_ends_a_session_but_a_lockout_or_a_new_password_does_not() {
    flow(async |at| {
        at.user("first").in_groups(&["staff"]).await;
        let vpn = gateway(&at, "standard", |it| it.allowed_groups = texts(&["staff"])).await;
        for user in ["blocked", "disabled", "deleted", "moved", "signed-out", "locked", "renewed"] {
            connect(&at, &vpn, user).await;
        }
        block(&at, "blocked").await;
        at.wait(MOMENT).await;
        let request = at.disconnect_ports().take().pop().expect("a request");
        assert_eq!(request.to.to_string(), format!("{}:3799", vpn.address()));
        assert_eq!(
            request.attributes,
            [Type::USER_NAME, Type::ACCT_SESSION_ID].map(|kind| (kind, b"blocked".to_vec()))
        );
        assert_eq!(statuses(&at, "blocked").await, [Disconnected]);

        at.edit_user("disabled", |it| it.enabled = Some(false)).await.done();
        at.edit_user("moved", |it| it.groups = texts(&[])).await.done();
        at.edit_user("renewed", |it| it.password = text("another long password")).await.done();
        at.perform(api::DeleteUser { user: "deleted".to_owned(), query: Default::default() })
            .await
            .done();
        at.perform(api::EndSessions { user: "signed-out".to_owned() }).await.done();
        for guess in 0..30 {
            assert_eq!(vpn.login("locked", &format!("guess {guess}")).await, Rejected);
        }
        assert_eq!(vpn.login("locked", PASSWORD).await, Rejected);
        at.pass(minutes(2)).await;
        assert_eq!(disconnected_names(&at), ["deleted", "disabled", "moved", "signed-out"]);
        assert_eq!(statuses(&at, "locked").await, [Connected]);
    });
}

#[test]
fn remembered_session_ends_with_a_method_and_enrolling_ends_none() {
    flow(async |at| {
        let vpn = gateway(&at, "standard", |it| {
            it.second_factor = text("any");
            it.remember_seconds = Some(3_600);
            it.exempt = text("unenrolled:2027-01-17");
        });
        let vpn = vpn.await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        for typed in [&jo.both(0), PASSWORD] {
            let question =
                Question::login("jo", typed).with(Type::CALLING_STATION_ID, b"192.0.2.7");
            assert_eq!(vpn.ask(&question).await.code, Accepted);
        }
        connect(&at, &vpn, "new").await;
        at.revoke_first_device("jo").await;
        at.app("new").await;
        at.pass(minutes(2)).await;
        assert_eq!(disconnected_names(&at), ["jo"]);

        at.edit_client("vpn", |it| it.exempt = text("none")).await.done();
        at.wait(MOMENT).await;
        assert_eq!(disconnected_names(&at), ["new"]);
    });
}

#[test]
fn session_ends_with_the_duration_of_its_exemption() {
    flow(async |at| {
        let vpn = gateway(&at, "standard", |it| {
            it.second_factor = text("any");
            it.exempt = text("unenrolled:30m");
        });
        connect(&at, &vpn.await, "new").await;
        at.pass(minutes(29)).await;
        assert_eq!(disconnected_names(&at), [""; 0]);
        // The sweep's timer does not jump with the clocks.
        at.wait(minutes(3)).await;
        assert_eq!(disconnected_names(&at), ["new"]);
    });
}

#[test]
fn sign_in_needs_no_further_entry_and_accounting_only_one_for_news() {
    flow(async |at| {
        let vpn = gateway(&at, "fortigate", |it| it.disconnect_address = text("nas-ip")).await;
        connect(&at, &vpn, "jo").await;
        at.wait(3 * MOMENT).await;
        let before = at.entries();
        reconnect(&vpn, "jo").await;
        assert_eq!(at.entries(), before + 1);
        account(&at, &vpn, "jo", START).await;
        at.wait(3 * MOMENT).await;
        let before = at.entries();
        for _ in 0..3 {
            account(&at, &vpn, "jo", INTERIM).await;
        }
        assert_eq!(at.entries(), before);

        at.perform(api::DisconnectUser { user: "jo".to_owned() }).await.done();
        at.wait(MOMENT).await;
        let requests = at.disconnect_ports().take();
        assert_eq!(
            requests.iter().map(|it| it.to.to_string()).collect::<Vec<_>>(),
            ["10.0.0.21:3799"]
        );
        assert_eq!(
            requests[0].attributes,
            [(Type::USER_NAME, b"jo".to_vec()), (Type::FRAMED_IP_ADDRESS, vec![10, 8, 0, 2])]
        );

        connect(&at, &vpn, "ann").await;
        account(&at, &vpn, "ann", STOP).await;
        block(&at, "ann").await;
        at.wait(MOMENT).await;
        assert_eq!((statuses(&at, "ann").await, disconnected_names(&at)), (vec![], vec![]));
    });
}

#[test]
fn nak_forged_ack_and_silence_are_told_apart_and_raise_an_alert() {
    flow(async |at| {
        let vpn = gateway(&at, "standard", |_| {}).await;
        let ports = at.disconnect_ports();
        for (user, reply, status, is_alarming) in [
            ("gone", DisconnectReply::Nak(Some(503)), NotFound, false),
            ("long-gone", DisconnectReply::Nak(None), NotFound, false),
            ("forged", DisconnectReply::Forged, Disconnecting, false),
            ("refused", DisconnectReply::Nak(Some(401)), ConnectionStatus::Rejected, true),
        ] {
            connect(&at, &vpn, user).await;
            ports.answer(reply);
            block(&at, user).await;
            at.wait(MOMENT).await;
            assert_eq!(statuses(&at, user).await, [status], "{user}");
            assert_eq!(
                alerts(&at).await.contains(&AlertCode::DisconnectFailed),
                is_alarming,
                "{user}"
            );
        }
        ports.answer(DisconnectReply::Ack);
        for user in ["forged", "refused"] {
            at.perform(api::DisconnectUser { user: user.to_owned() }).await.done();
        }
        at.wait(3 * MOMENT).await;
        assert_eq!(alerts(&at).await, []);

        connect(&at, &vpn, "silent").await;
        ports.answer(DisconnectReply::Silence);
        block(&at, "silent").await;
        at.pass(minutes(2)).await;
        assert_eq!(alerts(&at).await, [AlertCode::DisconnectFailed]);

        // After the fix, an administrator need not wait for the next retry.
        at.wait(40 * MOMENT).await;
        ports.answer(DisconnectReply::Ack);
        at.perform(api::DisconnectUser { user: "silent".to_owned() }).await.done();
        at.wait(MOMENT).await;
        assert_eq!(statuses(&at, "silent").await, [Disconnected]);
    });
}

#[test]
#[ignore = "slow"]
fn silent_gateway_is_given_up_after_a_day() {
    flow(async |at| {
        let vpn = gateway(&at, "standard", |_| {}).await;
        connect(&at, &vpn, "jo").await;
        at.disconnect_ports().answer(DisconnectReply::Silence);
        block(&at, "jo").await;
        at.pass(days(1)).await;
        assert_eq!(
            statuses(&at, "jo").await,
            [Disconnecting],
            "a jump of the clock gives nothing up"
        );
        at.wait(minutes(6)).await;
        assert_eq!(statuses(&at, "jo").await, [NoAnswer]);
        assert!(alerts(&at).await.contains(&AlertCode::DisconnectFailed));
    });
}

#[test]
fn answering_node_sends_first_and_another_takes_over_when_the_leader_dies() {
    flow_of_three(async |at| {
        at.lead().await;
        let vpn = gateway(&at, "standard", |_| {}).await;
        let ports = at.disconnect_ports();
        connect(&at, &vpn.at(2), "ann").await;
        block(&at, "ann").await;
        at.wait(2 * MOMENT).await;
        assert_eq!(ports.take().iter().map(|request| request.node).collect::<Vec<_>>(), [2]);

        connect(&at, &vpn, "bob").await;
        ports.answer(DisconnectReply::OnlyFor(2));
        block(&at, "bob").await;
        at.kill().await;
        at.wait(Duration::from_secs(5)).await;
        assert_eq!(statuses(&at.node(1), "bob").await, [Disconnected]);

        // The old leader has never seen the outcome.
        ports.take();
        at.power_on().await;
        at.wait(3 * MOMENT).await;
        assert!(ports.take().iter().all(|request| request.node != 0));
    });
}

#[test]
fn mass_disconnect_waits_for_approval_and_a_single_block_does_not() {
    flow(async |at| {
        let vpn = gateway(&at, "standard", |it| it.disconnect_limit = Some(2)).await;
        at.user("boss").in_groups(&["board"]).await;
        for user in ["ann", "bob", "cy"] {
            connect(&at, &vpn, user).await;
        }
        let review = async || {
            let listed = at.perform(api::ListDisconnects {}).await.done();
            api::DisconnectReview {
                application: listed.waiting[0].application.clone(),
                version: listed.version,
            }
        };
        let allow = async |group| {
            at.edit_client("vpn", |it| it.allowed_groups = texts(&[group])).await.done()
        };
        assert!(allow("board").await.advice.expect("a warning").contains("approval threshold"));
        at.wait(MOMENT).await;
        assert_eq!(statuses(&at, "ann").await, [AwaitingApproval]);
        assert_eq!(
            (alerts(&at).await, disconnected_names(&at)),
            (vec![AlertCode::DisconnectPending], vec![])
        );

        allow("staff").await;
        block(&at, "cy").await;
        at.wait(MOMENT).await;
        assert_eq!(disconnected_names(&at), ["cy"]);
        at.perform(api::DismissDisconnects { body: review().await }).await.done();
        assert_eq!((statuses(&at, "ann").await, alerts(&at).await), (vec![Connected], vec![]));

        // This time, the mistake is dismissed before it is fixed.
        allow("board").await;
        let outdated = review().await;
        at.perform(api::DismissDisconnects { body: review().await }).await.done();
        allow("staff").await;

        allow("board").await;
        at.perform(api::ApproveDisconnects { body: outdated }).await.refused();
        at.perform(api::ApproveDisconnects { body: review().await }).await.done();
        at.wait(MOMENT).await;
        assert_eq!(disconnected_names(&at), ["ann", "bob"]);

        let off = at.edit_client("vpn", |it| it.disconnect = text("none")).await.done();
        assert!(off.advice.expect("a warning").contains("only on the gateway"));
    });
}

#[test]
fn outer_identity_is_sent_only_if_it_names_the_authenticated_user() {
    flow(async |at| {
        let wifi = Wifi::add(&at, |it| {
            it.second_factor = text("none");
            it.disconnect = text("strongswan");
        });
        let wifi = wifi.await;
        at.user("boss").await;
        for (user, outer, status) in [
            ("ann", "anonymous", Unidentified),
            ("eve", "boss", Unidentified),
            ("jo", "JO", Disconnected),
        ] {
            at.user(user).with_password(PASSWORD).await;
            assert_eq!(
                wifi.device_as(TtlsPap, outer, user, PASSWORD)
                    .finish_at(&wifi.nas, &[0])
                    .await
                    .code,
                Accepted
            );
            block(&at, user).await;
            at.wait(MOMENT).await;
            assert_eq!(statuses(&at, user).await, [status], "{user}");
        }
        assert_eq!(disconnected_names(&at), ["JO"]);

        at.edit_client("wifi", |it| it.disconnect = text("hostapd")).await.done();
        at.perform(api::DisconnectUser { user: "ann".to_owned() }).await.done();
        at.wait(MOMENT).await;
        assert_eq!(disconnected_names(&at), ["ann"]);
    });
}

#[test]
fn settings_are_checked() {
    flow(async |at| {
        at.client("vpn").await;
        let edit = async |attributes: &str| {
            at.edit_client("vpn", |it| it.disconnect = text(attributes)).await
        };
        assert!(edit("none").await.done().disconnect.is_none());
        for (attributes, error) in [
            ("juniper", "unknown"),
            ("nas-identifier", "only the gateway"),
            ("user-name,eap-identity", "one of them"),
        ] {
            assert!(edit(attributes).await.refused().contains(error), "{attributes}");
        }
        assert!(
            at.edit_client("vpn", |it| it.disconnect_port = Some(1))
                .await
                .refused()
                .contains("require Disconnect")
        );
        for (attributes, shown, port) in
            [("cisco", "cisco", 1700), ("Calling-Station-Id, user-name", "hostapd", 3799)]
        {
            let rule = edit(attributes).await.done().disconnect.expect("it is on");
            assert_eq!((&*rule.attributes, rule.port), (shown, port));
        }
        assert!(
            at.edit_client("portal", |it| it.disconnect = text("standard"))
                .await
                .refused()
                .contains("only to RADIUS")
        );
    });
}
