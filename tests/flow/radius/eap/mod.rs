//! EAP that ends at the nodes.

mod administration;
mod bad_input;
mod certificate;
mod dedicated_certificate;
mod device;
mod gateways;
mod login;
mod nodes;

use std::sync::Arc;

use data_encoding::BASE64;
use rcgen::{CertificateParams, ExtendedKeyUsagePurpose, KeyPair};
use rustls::{ClientConfig, RootCertStore};
use watchword_api::{self as api, CertificateUpload, PolicyChange};
use watchword_core::client::EapMethod;
use watchword_keys::certificate::provider;

use self::device::Device;
use crate::harness::{Nas, Outcome as _, Scene};

/// The name in the cluster's certificate.
const SERVER: &str = "radius.example.org";
const PASSWORD: &str = "swordfish";

/// A client that offers all methods, and what its devices trust.
pub(crate) struct Wifi {
    pub(crate) nas: Nas,
    trust: Arc<ClientConfig>,
}

impl Wifi {
    /// Adds the client `wifi`, and gives the cluster a certificate.
    pub(crate) async fn add(at: &Scene, change: impl FnOnce(&mut PolicyChange)) -> Self {
        let trust = upload_certificate(at).await;
        let nas = at.client_with("wifi", |policy| {
            policy.eap = Some(EapMethod::ALL.map(|method| method.name().to_owned()).into());
            policy.timeout_ms = Some(70_000);
            change(policy);
        });
        Self { nas: nas.await, trust }
    }

    /// A device of `user`, who types `typed`.
    pub(crate) fn device(&self, method: EapMethod, user: &str, typed: &str) -> Device {
        let outer_name = if method.has_tunnel() { "anonymous" } else { user };
        self.device_as(method, outer_name, user, typed)
    }

    /// The same with this outer identity.
    pub(crate) fn device_as(
        &self,
        method: EapMethod,
        outer_name: &str,
        user: &str,
        typed: &str,
    ) -> Device {
        Device::new(method, outer_name, (user, typed), self.trust.clone())
    }
}

/// Gives the cluster a new certificate. Returns the TLS of a device that trusts only this one.
async fn upload_certificate(at: &Scene) -> Arc<ClientConfig> {
    let (body, trust) = new_certificate(|_| {});
    at.perform(api::UploadCertificate { body }).await.done();
    trust
}

/// A certificate that suits Windows before `change`, and the TLS of a device that trusts only it.
fn new_certificate(
    change: impl FnOnce(&mut CertificateParams),
) -> (CertificateUpload, Arc<ClientConfig>) {
    let mut params = CertificateParams::new([SERVER.to_owned()]).expect("a name");
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    change(&mut params);
    let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
    let made = params.self_signed(&key).expect("a certificate");
    let body = CertificateUpload {
        certificate: BASE64.encode(made.der()),
        key: Some(BASE64.encode(&key.serialize_der())),
        password: None,
        other_name: true,
    };
    let mut roots = RootCertStore::empty();
    roots.add(made.der().clone()).expect("an authority");
    (body, trusting(roots))
}

fn trusting(roots: RootCertStore) -> Arc<ClientConfig> {
    let config = ClientConfig::builder_with_provider(provider());
    let config = config.with_safe_default_protocol_versions().expect("versions");
    Arc::new(config.with_root_certificates(roots).with_no_client_auth())
}

/// How many handshakes have failed for `cause`.
fn failures(at: &Scene, cause: &str) -> u64 {
    at.counted(&format!("watchword_eap_failures_total{{cause=\"{cause}\"}}"))
}

/// What `application requests wifi` says about the requests at this node.
async fn told(at: &Scene) -> String {
    let latest = at.perform(api::ShowLatestRequests { name: "wifi".to_owned() }).await.done();
    let lines = latest.events.iter().map(|event| format!("{} {}", event.summary, event.advice));
    lines.collect::<Vec<_>>().join("\n")
}
