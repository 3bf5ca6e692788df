//! What a client's devices are offered: its methods, and the EAP certificate or the cluster's.
//!
//! A node's own certificate is never shown. Devices remember the one that they have seen first, and a
//! device that roams must not meet another.

use std::sync::Arc;

use arc_swap::ArcSwapOption;
use rustls::pki_types::CertificateDer;
use rustls::sign::SingleCertAndKey;
use watchword_auth::Logins;
use watchword_base::error_chain::chain;
use watchword_core::client::EapMethod;
use watchword_core::https::HttpsCertificate;
use watchword_eap::{InnerMethod, Method, Offer, Tls, TlsVersions};
use watchword_keys::certificate::{certified_key, provider};
use watchword_keys::{Keyring, Owner};

use super::failure::Failure;

/// Makes offers. It opens the certificate's key when a handshake first needs it.
pub(super) struct Offers {
    keys: Arc<Keyring>,
    cached: ArcSwapOption<CachedTls>,
}

/// The TLS of the latest handshake, and what it was made from.
struct CachedTls {
    certificate: HttpsCertificate,
    versions: TlsVersions,
    tls: Tls,
}

impl Offers {
    pub(super) fn new(keys: Arc<Keyring>) -> Self {
        Self { keys, cached: ArcSwapOption::empty() }
    }

    /// The offer of `allowed`, in their order. Without a certificate, it has only EAP-MSCHAPv2.
    pub(super) fn of(&self, logins: &Logins, allowed: &[EapMethod]) -> Result<Offer, Failure> {
        let tls = match allowed.iter().any(|method| method.has_tunnel()).then(|| self.tls(logins)) {
            Some(Err(failure)) if !allowed.contains(&EapMethod::Mschapv2) => return Err(failure),
            tls => tls.and_then(Result::ok),
        };
        Ok(Offer { methods: allowed.iter().copied().map(parts).collect(), tls })
    }

    fn tls(&self, logins: &Logins) -> Result<Tls, Failure> {
        let (certificate, allows_tls13) = logins.look(|state| {
            (state.presented_eap_certificate().cloned(), state.settings().eap_tls13() == 1)
        });
        let certificate = certificate.ok_or(Failure::NoCertificate)?;
        let versions = if allows_tls13 { TlsVersions::Tls12And13 } else { TlsVersions::Tls12Only };
        if let Some(cached) = self.cached.load().as_deref()
            && cached.certificate == certificate
            && cached.versions == versions
        {
            return Ok(cached.tls.clone());
        }
        let tls = self.open(&certificate, versions).map_err(Failure::UnusableCertificate)?;
        self.cached.store(Some(Arc::new(CachedTls { certificate, versions, tls: tls.clone() })));
        Ok(tls)
    }

    fn open(&self, certificate: &HttpsCertificate, versions: TlsVersions) -> Result<Tls, String> {
        let key = self.keys.open(Owner::HttpsKey, &certificate.key);
        let key = key.map_err(|error| chain(&error))?;
        let all = certificate.chain.iter().map(|der| CertificateDer::from(der.to_vec())).collect();
        let certified = certified_key(all, &key).map_err(|error| chain(&error))?;
        let shown = Arc::new(SingleCertAndKey::from(certified));
        Tls::new(provider(), shown, versions).map_err(|error| chain(&error))
    }
}

/// The method that the gateway sees, and the one inside its tunnel.
pub(super) fn parts(method: EapMethod) -> (Method, Option<InnerMethod>) {
    match method {
        EapMethod::Mschapv2 => (Method::Mschapv2, None),
        EapMethod::TtlsPap => (Method::Ttls, Some(InnerMethod::Pap)),
        EapMethod::TtlsMschapv2 => (Method::Ttls, Some(InnerMethod::Mschapv2)),
        EapMethod::PeapMschapv2 => (Method::Peap, Some(InnerMethod::Mschapv2)),
        EapMethod::PeapGtc => (Method::Peap, Some(InnerMethod::Gtc)),
    }
}
