//! Warnings about a certificate that Windows rejects.

use rcgen::{CertificateParams, DistinguishedName, DnType};
use watchword_api as api;

use super::new_certificate;
use crate::harness::{Outcome as _, flow, texts};

type Change = fn(&mut CertificateParams);

#[test]
fn a_certificate_that_windows_rejects_is_warned_of_where_tunnels_use_it() {
    flow(async |at| {
        at.client("wifi").await;
        let cases: [(&str, Change); 3] = [
            ("a wildcard common name", |it| {
                it.distinguished_name.push(DnType::CommonName, "*.example.org");
            }),
            ("an empty subject", |it| it.distinguished_name = DistinguishedName::new()),
            ("no Server Authentication", |it| it.extended_key_usages.clear()),
        ];
        for (defect, change) in cases {
            let (body, _) = new_certificate(change);
            at.perform(api::UploadCertificate { body }).await.done();
            for (method, is_warned) in [("mschapv2", false), ("peap-gtc", true)] {
                let client = at.edit_client("wifi", |it| it.eap = texts(&[method])).await.done();
                assert_eq!(client.warnings().concat().contains(defect), is_warned, "{defect}");
                let https = at.perform(api::ShowCertificate {}).await.done();
                assert_eq!(https.warnings.concat().contains(defect), is_warned, "{defect}");
            }
        }
        let (body, _) = new_certificate(|_| {});
        let https = at.perform(api::UploadCertificate { body }).await.done();
        assert!(!https.warnings.concat().contains("Windows"), "{https:?}");
    });
}
