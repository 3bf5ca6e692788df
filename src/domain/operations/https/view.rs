//! Says in words where the cluster's certificate stands. Any node can, from the state alone.

use data_encoding::HEXLOWER;
use rustls::pki_types::CertificateDer;
use watchword_admin_kit::address::public_host;
use watchword_api::{
    AcmeView, AlertCode, AlertView, CertificateKeyType, CertificateSource, ChallengeKind,
    HttpsCertificateView, HttpsState, HttpsView, LETS_ENCRYPT, listed,
};
use watchword_base::clock::{self, rfc3339};
use watchword_core::client::ClientKind;
use watchword_core::directory::Trust;
use watchword_core::https::{Acme, AcmeChallenge, AcmeKeyType, Https};
use watchword_core::state::State;
use watchword_keys::certificate::{
    CertificateOrigin, ExpiryWarning, Summary, fingerprint, is_for, key_fingerprint,
};

use super::eap;

/// After how many failures in a row an order alerts. An authority that restarts causes one.
const FAILURES_MIN: u32 = 2;

pub(super) fn of(state: &State) -> HttpsView {
    let (https, chain) = (state.https(), chain(state.https()));
    let (standing, summary) = standing(https);
    let acme = https.acme.as_ref().map(|acme| AcmeView {
        directory: acme.directory.to_string(),
        has_own_root: acme.trust != Trust::System,
        names: acme.names.iter().map(|name| name.to_string()).collect(),
        contact: acme.contact.to_string(),
        challenge: challenge_kind(acme.challenge),
        key_type: Some(match acme.key_type {
            AcmeKeyType::EcdsaP256 => CertificateKeyType::EcdsaP256,
            AcmeKeyType::Rsa2048 => CertificateKeyType::Rsa2048,
        }),
        key_id: acme.external_account.to_string(),
        next_order: https.order.due.map(rfc3339),
    });
    HttpsView {
        state: standing,
        summary,
        address: state.settings().app_url().to_string(),
        certificate: chain.first().and_then(certificate),
        acme,
        warnings: warnings(state, &chain),
        affected: affected(state),
    }
}

pub(super) fn certificate(der: &CertificateDer<'_>) -> Option<HttpsCertificateView> {
    let Summary { names, issuer, end, .. } = Summary::of(der)?;
    Some(HttpsCertificateView {
        names,
        issuer,
        expires: rfc3339(end),
        fingerprint: HEXLOWER.encode(&fingerprint(der)),
        key_fingerprint: HEXLOWER.encode(&key_fingerprint(der)?),
    })
}

/// The alert about an order that keeps failing. Each node says itself when its certificate ends soon.
pub fn renewal_alert(state: &State) -> Option<AlertView> {
    let https = state.https();
    let failure = https.order.failure.as_ref().filter(|failure| failure.count >= FAILURES_MIN)?;
    let authority = authority(https.acme.as_ref()?);
    let text = format!(
        "Cannot obtain the HTTPS certificate from {authority}: {}. {}",
        failure.reason,
        meanwhile(https)
    );
    Some(AlertCode::CertificateRenewalFailed.about("renewal", text))
}

pub(super) fn source(origin: CertificateOrigin) -> CertificateSource {
    match origin {
        CertificateOrigin::Files => CertificateSource::Files,
        CertificateOrigin::Cluster => CertificateSource::Cluster,
        CertificateOrigin::SelfSigned => CertificateSource::SelfSigned,
    }
}

pub(super) fn challenge_kind(challenge: AcmeChallenge) -> ChallengeKind {
    match challenge {
        AcmeChallenge::TlsAlpn => ChallengeKind::TlsAlpn,
        AcmeChallenge::Http => ChallengeKind::Http,
        AcmeChallenge::Dns => ChallengeKind::Dns,
    }
}

fn chain(https: &Https) -> Vec<CertificateDer<'_>> {
    let all = https.certificate.iter().flat_map(|certificate| certificate.chain.iter());
    all.map(|der| CertificateDer::from(&**der)).collect()
}

fn standing(https: &Https) -> (HttpsState, String) {
    let Some(acme) = &https.acme else {
        return match expires(https) {
            Some(end) => (HttpsState::Uploaded, format!("The certificate is not renewed automatically. Replace it before {end}.")),
            None => (HttpsState::Missing, "No cluster certificate is installed. Nodes without their own certificate files use \
             a self-signed certificate, which browsers and phones do not trust.".to_owned()),
        };
    };
    let (authority, names) = (authority(acme), listed(acme.names.iter(), "and"));
    let order = &https.order;
    match (order.due.map(rfc3339), &order.failure) {
        (Some(due), Some(failure)) => (
            HttpsState::Failing,
            format!(
                "The certificate order from {authority} failed: {}. Next attempt: {due}. {}",
                failure.reason,
                meanwhile(https)
            ),
        ),
        (Some(due), None) => (
            HttpsState::Issued,
            format!(
                "The certificate was issued by {authority} and renews automatically. Next \
                 renewal: {due}."
            ),
        ),
        (None, _) if order.open.is_some() => (
            HttpsState::Ordering,
            format!(
                "Order submitted. Waiting for {authority} to validate {names} and issue the \
                 certificate."
            ),
        ),
        (None, _) => {
            (HttpsState::Ordering, format!("Ordering a certificate for {names} from {authority}."))
        }
    }
}

fn expires(https: &Https) -> Option<String> {
    Some(rfc3339(Summary::of(chain(https).first()?)?.end))
}

fn meanwhile(https: &Https) -> String {
    match expires(https) {
        Some(end) => format!("The current certificate remains in use and expires at {end}."),
        None => "The nodes continue to use their current certificates.".to_owned(),
    }
}

fn authority(acme: &Acme) -> String {
    match &*acme.directory {
        LETS_ENCRYPT => "Let's Encrypt".to_owned(),
        url => url.split('/').nth(2).unwrap_or(url).to_owned(),
    }
}

fn warnings(state: &State, chain: &[CertificateDer<'_>]) -> Vec<String> {
    let Some(own) = chain.first() else { return Vec::new() };
    let ending = ExpiryWarning::of(chain, clock::now()).map(|it| format!("The certificate {it}."));
    let other_name = public_host(state).filter(|host| !is_for(own, host)).map(|host| {
        format!(
            "The certificate is not valid for {host}. Browsers will reject it unless a load \
         balancer presents a different certificate."
        )
    });
    let is_alone = chain.len() == 1 && Summary::of(own).is_some_and(|it| !it.is_self_signed);
    let alone = is_alone.then(|| {
        "The chain has no intermediate certificates. If your CA uses intermediates, upload the \
         full chain so that mobile devices can validate the certificate."
            .to_owned()
    });
    let self_signed = Summary::of(own).filter(|it| it.is_self_signed).map(|_| {
        "The certificate is self-signed. Browsers and phones reject it unless they are \
         configured to trust it."
            .to_owned()
    });
    let in_eap = eap::cluster_certificate_warning(state);
    [ending, other_name, alone, self_signed, in_eap].into_iter().flatten().collect()
}

fn affected(state: &State) -> Vec<String> {
    let farms = state.clients().filter(|(_, client)| matches!(client.kind, ClientKind::Adfs(_)));
    let farms = farms.map(|(_, client)| {
        format!(
            "The AD FS adapter for \"{}\" requires Windows to trust the certificate's CA and \
             hostname. Otherwise, sign-ins fail after each certificate change until you \
             reinstall the adapter.",
            client.name
        )
    });
    let others = "DMZ hosts, API applications and command-line clients that pin the certificate fingerprint \
     must be updated with the new fingerprint. To avoid this, configure them to trust the CA.";
    farms.chain([others.to_owned()]).collect()
}
