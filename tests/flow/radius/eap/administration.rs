//! What administrators set for EAP, and what they are told.

use rustls::RootCertStore;
use watchword_api as api;
use watchword_core::client::EapMethod::{Mschapv2, PeapMschapv2, TtlsPap};
use watchword_radius::attribute::AttributeType;

use super::{PASSWORD, Wifi, told, trusting, upload_certificate};
use crate::harness::{
    Accepted, Outcome as _, Question, Rejected, assert_says, flow, press, text, texts,
};

#[test]
fn methods_that_cannot_work_are_refused() {
    flow(async |at| {
        at.client("vpn").await;
        let unknown = at.edit_client("vpn", |it| it.eap = texts(&["tls"])).await.refused();
        assert!(unknown.contains("unknown EAP method \"tls\"; choose peap-mschapv2"), "{unknown}");
        let portal = at.edit_client("portal", |it| it.eap = texts(&["ttls-pap"])).await.refused();
        assert!(portal.contains("only to RADIUS"), "{portal}");
        let unchecked = at.edit_client("vpn", |it| {
            (it.eap, it.first_factor) = (texts(&["ttls-pap"]), text("none"))
        });
        assert!(unchecked.await.refused().contains("never sees the password"));
        let edited = at.edit_client("vpn", |it| it.eap = texts(&["mschapv2"])).await;
        assert!(edited.is_ok());
    });
}

#[test]
fn tunnels_need_the_certificate_of_the_cluster_and_follow_it() {
    flow(async |at| {
        let nas = at.client_with("wifi", |it| it.second_factor = text("none")).await;
        let mut wifi = Wifi { nas, trust: trusting(RootCertStore::empty()) };
        at.user("alice").with_mschap(PASSWORD).await;
        let edited = at.edit_client("wifi", |it| it.eap = texts(&["ttls-pap"])).await.done();
        assert!(edited.warnings().concat().contains("until a cluster certificate is installed"));
        assert_eq!(wifi.device(TtlsPap, "alice", PASSWORD).finish(&wifi.nas).await, Rejected);
        assert!(told(&at).await.contains("the cluster has no certificate"));
        at.edit_client("wifi", |it| it.eap = texts(&["ttls-pap", "mschapv2"])).await.done();
        assert_eq!(wifi.device(Mschapv2, "alice", PASSWORD).finish(&wifi.nas).await, Accepted);
        for _ in 0..2 {
            wifi.trust = upload_certificate(&at).await;
            assert_eq!(wifi.device(TtlsPap, "alice", PASSWORD).finish(&wifi.nas).await, Accepted);
        }
        at.rekey().await;
        assert_eq!(wifi.device(TtlsPap, "alice", PASSWORD).finish(&wifi.nas).await, Accepted);
    });
}

#[test]
fn the_advice_for_a_refusal_fits_eap() {
    flow(async |at| {
        let wifi = Wifi::add(&at, |_| {}).await;
        at.user("alice").with_password(PASSWORD).with_hotp().await;
        at.user("bob").with_mschap(PASSWORD).with_hotp().await;
        for (user, advice) in [("alice", "stored for MS-CHAPv2"), ("bob", "only with PAP or GTC")] {
            assert_eq!(wifi.device(PeapMschapv2, user, PASSWORD).finish(&wifi.nas).await, Rejected);
            let attempt = at.attempts().await.pop().expect("an attempt");
            assert!(attempt.next_step.contains(advice), "{attempt:?}");
        }
        let without_methods = at.client("vpn").await;
        for name in ["anonymous@example.org", "alice"] {
            let identity = [&[2, 1, 0, 5 + name.len() as u8, 1][..], name.as_bytes()].concat();
            let question = Question::named(name).with(AttributeType::EAP_MESSAGE, &identity);
            assert_eq!(without_methods.ask(&question).await.code, Rejected);
            let attempt = at.attempts().await.pop().expect("an attempt");
            assert!(attempt.advice.contains("EAP methods"), "{name}: {}", attempt.advice);
        }
    });
}

#[test]
fn the_console_keeps_the_order_of_the_methods() {
    flow(async |at| {
        let mut tab = at.console("ann", "owner", &[]).await;
        at.client_with("wifi", |it| it.eap = texts(&["ttls-pap", "peap-gtc"])).await;
        tab.open("/applications/named/wifi/edit").await;
        let ticked = [("eap", "ttls-pap"), ("eap", "peap-gtc"), ("eap", "mschapv2")];
        let offered = tab.page.all("input").into_iter().filter(|it| it.get("name") == "eap");
        let offered: Vec<_> = offered.map(|input| input.get("value")).collect();
        assert_eq!(offered, ["ttls-pap", "peap-gtc", "peap-mschapv2", "ttls-mschapv2", "mschapv2"]);
        press(&mut tab, "Save", &ticked).await;
        assert_says(&tab, "EAP-TTLS with PAP; PEAP with GTC; EAP-MSCHAPv2");
        let saved = at.perform(api::ShowApplication { name: "wifi".to_owned() }).await.done();
        assert_eq!(saved.record.eap, ["ttls-pap", "peap-gtc", "mschapv2"]);
    });
}
