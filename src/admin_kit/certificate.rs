//! Certificates and their digests, as administrators write them.

use std::sync::Arc;

use data_encoding::HEXLOWER_PERMISSIVE;
use rustls::pki_types::CertificateDer;

use watchword_api::listed;
use watchword_core::directory::Trust;
use watchword_core::node::Authority;
use watchword_core::state::State;
use watchword_keys::certificate::{EapDefect, pem};
use watchword_keys::tls::TrustTextError;
use watchword_keys::{Owner, pki};

use crate::{AdminError, Caller, Result};

/// A [`Trust`] as the fields of a request.
pub struct TrustFields {
    pub authorities: Option<Vec<String>>,
    pub fingerprints: Option<Vec<String>>,
}

impl TrustFields {
    /// The inverse of [`watchword_keys::tls::changed_trust`].
    pub fn of(trust: &Trust) -> Self {
        let (authorities, fingerprints) = match trust {
            Trust::System => (Some(Vec::new()), None),
            Trust::Authorities(all) => (Some(pem_texts(all)), None),
            Trust::Fingerprints(all) => (None, Some(digest_texts(all))),
        };
        Self { authorities, fingerprints }
    }
}

/// The inverse of [`watchword_keys::tls::parse_authorities`].
pub fn pem_texts(authorities: &[Arc<[u8]>]) -> Vec<String> {
    authorities.iter().map(|der| pem("CERTIFICATE", der).trim_end().to_owned()).collect()
}

/// The inverse of [`watchword_keys::tls::parse_digests`].
pub fn digest_texts(digests: &[[u8; 32]]) -> Vec<String> {
    digests.iter().map(|digest| HEXLOWER_PERMISSIVE.encode(digest)).collect()
}

impl From<TrustTextError> for AdminError {
    fn from(error: TrustTextError) -> Self {
        let field = match error {
            TrustTextError::Certificate(_) | TrustTextError::NoCertificate => "authorities",
            TrustTextError::Both | TrustTextError::Sha1(_) | TrustTextError::Fingerprint(_) => {
                "fingerprints"
            }
        };
        Self::field(field, error.to_string())
    }
}

/// Why Windows may reject the certificate that the nodes present, such as "an empty subject".
pub fn eap_defects(state: &State) -> Option<String> {
    let defects = EapDefect::of(eap_chain(state).first()?);
    (!defects.is_empty()).then(|| listed(&defects, "and"))
}

pub fn eap_chain(state: &State) -> Vec<CertificateDer<'_>> {
    let all = state.presented_eap_certificate().into_iter().flat_map(|it| it.chain.iter());
    all.map(|der| CertificateDer::from(&**der)).collect()
}

/// The authority as the state holds it, and the same ready to sign.
pub fn authority(caller: &Caller) -> Result<(Arc<Authority>, pki::Authority)> {
    let state = caller.cluster.state();
    let authority = state.nodes().authority().ok_or(AdminError::NotFounded)?.clone();
    let key = caller.keys.open(Owner::AuthorityKey(authority.cluster), &authority.key)?;
    let certificate = authority.certificate.to_vec().into();
    let signer = pki::Authority::open(authority.cluster, certificate, &key)?;
    Ok((authority, signer))
}
