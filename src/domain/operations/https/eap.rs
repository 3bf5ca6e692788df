//! The certificate for PEAP and EAP-TTLS: the cluster's, unless an administrator uploads another.
//!
//! Devices have its name and CA in their profiles. A dedicated one keeps both when the certificate for
//! HTTPS changes. A defect is never a reason to refuse it, because only Windows minds.

use watchword_admin_kit::certificate::{eap_chain, eap_defects};
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, AlertCode, AlertView, EapCertificateView};
use watchword_base::{clock, compiled_here};
use watchword_cluster::off_thread;
use watchword_core::command::SetEapCertificate;
use watchword_core::https::HttpsCertificate;
use watchword_core::state::State;
use watchword_keys::Owner;
use watchword_keys::certificate::{ExpiryWarning, UploadedCertificate};

use super::{upload, view};
use crate::Certificates;

#[compiled_here]
impl Handler<api::ShowEapCertificate> for Certificates {
    async fn handle(
        &self,
        caller: &Caller,
        _: api::ShowEapCertificate,
    ) -> Result<EapCertificateView> {
        Ok(view_of(&caller.state_for(api::ShowEapCertificate::NEEDS).await?))
    }
}

#[compiled_here]
impl Handler<api::UploadEapCertificate> for Certificates {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::UploadEapCertificate,
    ) -> Result<EapCertificateView> {
        // A file with a password is slow to read, so the permission is checked first.
        caller.state_for(api::UploadEapCertificate::NEEDS).await?;
        let read = off_thread(move || upload::read(op.body)).await;
        let UploadedCertificate { chain, key } =
            read.map_err(|_| AdminError::UnexpectedResult)??;
        let certificate = HttpsCertificate {
            chain: chain.iter().map(|one| one.as_ref().into()).collect(),
            key: caller.keys.seal(Owner::HttpsKey, &key)?,
        };
        caller.propose(SetEapCertificate { certificate: Some(certificate) }.into()).await?;
        Ok(view_of(&caller.state().await?))
    }
}

#[compiled_here]
impl Handler<api::RemoveEapCertificate> for Certificates {
    async fn handle(&self, caller: &Caller, _: api::RemoveEapCertificate) -> Result<()> {
        caller.propose(SetEapCertificate { certificate: None }.into()).await
    }
}

/// The alert about a certificate that expires while applications need it. No node reports it in its
/// status, because it belongs to no listener.
pub fn expiry_alert(state: &State) -> Option<AlertView> {
    let text = expiry_warning(state).filter(|_| has_tunnels(state))?;
    Some(AlertCode::CertificateExpiring.about("eap", text))
}

/// The warning about the cluster's certificate, if devices get to see that one.
pub(super) fn cluster_certificate_warning(state: &State) -> Option<String> {
    let is_presented = state.https().eap_certificate.is_none() && has_tunnels(state);
    is_presented.then(|| windows_warning(state)).flatten()
}

fn view_of(state: &State) -> EapCertificateView {
    EapCertificateView {
        is_dedicated: state.https().eap_certificate.is_some(),
        certificate: eap_chain(state).first().and_then(view::certificate),
        warnings: [expiry_warning(state), windows_warning(state)].into_iter().flatten().collect(),
    }
}

fn expiry_warning(state: &State) -> Option<String> {
    let expiry = ExpiryWarning::of(&eap_chain(state), clock::now())?;
    Some(format!("The certificate for PEAP and EAP-TTLS {expiry}."))
}

fn windows_warning(state: &State) -> Option<String> {
    Some(format!(
        "Windows devices may reject the certificate in PEAP and EAP-TTLS because it has {}. \
         Upload an EAP certificate that meets the Windows requirements.",
        eap_defects(state)?
    ))
}

fn has_tunnels(state: &State) -> bool {
    state.clients().any(|(_, client)| client.policy.eap.iter().any(|method| method.has_tunnel()))
}
