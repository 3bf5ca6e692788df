//! A certificate for EAP alone.

use std::time::Duration;

use rcgen::date_time_ymd;
use watchword_api as api;
use watchword_base::clock;
use watchword_core::client::EapMethod::TtlsPap;

use super::{PASSWORD, Wifi, new_certificate, upload_certificate};
use crate::harness::{Accepted, Outcome as _, Scene, flow, flow_of_three, text, texts};

async fn assert_accepted_at_each_node(at: &Scene, wifi: &Wifi) {
    at.settle().await;
    for node in 0..at.nodes().len() {
        let mut device = wifi.device(TtlsPap, "alice", PASSWORD);
        assert_eq!(device.finish_at(&wifi.nas, &[node]).await.code, Accepted, "node {node}");
    }
}

#[test]
#[ignore = "slow"]
fn all_nodes_present_it_until_it_is_replaced_or_removed() {
    flow_of_three(async |at| {
        let mut wifi = Wifi::add(&at, |it| it.second_factor = text("none")).await;
        at.user("alice").with_password(PASSWORD).await;
        assert_accepted_at_each_node(&at, &wifi).await;
        for _ in 0..2 {
            let (body, trust) = new_certificate(|_| {});
            let shown = at.perform(api::UploadEapCertificate { body }).await.done();
            assert!(shown.is_dedicated && shown.warnings.is_empty(), "{shown:?}");
            wifi.trust = trust;
            assert_accepted_at_each_node(&at, &wifi).await;
        }
        let renewed_for_https = upload_certificate(&at).await;
        at.rekey().await;
        assert_accepted_at_each_node(&at, &wifi).await;
        at.perform(api::RemoveEapCertificate {}).await.done();
        wifi.trust = renewed_for_https;
        assert_accepted_at_each_node(&at, &wifi).await;
    });
}

#[test]
fn it_needs_no_cluster_certificate() {
    flow(async |at| {
        let (body, _) = new_certificate(|it| it.extended_key_usages.clear());
        let uploaded = at.perform(api::UploadEapCertificate { body }).await;
        assert!(uploaded.is_ok());
        at.client("wifi").await;
        let wifi = at.edit_client("wifi", |it| it.eap = texts(&["ttls-pap"])).await.done();
        let warnings = wifi.warnings().concat();
        assert!(warnings.contains("no Server Authentication"), "{warnings}");
        assert!(!warnings.contains("until a cluster certificate"), "{warnings}");
        assert!(at.perform(api::ShowCertificate {}).await.done().certificate.is_none());
    });
}

#[test]
fn an_alert_comes_before_it_expires() {
    flow(async |at| {
        Wifi::add(&at, |_| {}).await;
        let now = Duration::from_millis(at.run(async |_| clock::now()).await.0);
        let (body, _) = new_certificate(|it| it.not_after = date_time_ymd(1970, 1, 11) + now);
        at.perform(api::UploadEapCertificate { body }).await.done();
        let alerts = format!("{:?}", at.perform(api::ListAlerts {}).await.done());
        assert!(alerts.contains("The certificate for PEAP and EAP-TTLS expires in"), "{alerts}");
    });
}
