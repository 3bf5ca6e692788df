//! When certificates expire, and what is wrong with a certificate, in words that tell an operator
//! what to do.

use std::fmt;
use std::time::Duration;

use rustls::pki_types::{CertificateDer, UnixTime};
use watchword_base::clock::rfc3339;
use watchword_core::time::{DAY_MS, Timestamp};
use webpki::{EndEntityCert, Error, KeyUsage};
use x509_parser::prelude::X509Certificate;

use super::fields::{self, parse};
use super::provider;

/// A node warns in the last fifth of a certificate's life. ACME clients renew when a third or a half
/// is left, so the warning means that they have failed.
const SOON_SHARE: u64 = 5;
/// It warns no earlier than this. That is enough if the renewal needs several people.
const SOON_MS_MAX: u64 = 30 * DAY_MS;

/// The end of a certificate, if it is near or past.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExpiryWarning {
    /// Little of its life is left.
    Soon {
        /// When it ends.
        end: Timestamp,
        /// Whole days until then.
        days: u64,
    },
    /// It has ended.
    Over(Timestamp),
}

impl ExpiryWarning {
    /// Returns the most urgent warning about a chain. `None`: all are valid for long enough.
    pub fn of(chain: &[CertificateDer<'_>], now: Timestamp) -> Option<Self> {
        let due = chain.iter().filter_map(parse).filter(|one| expires_soon(one, now));
        let end = due.map(|one| fields::end(&one)).min()?;
        Some(match end < now {
            true => Self::Over(end),
            false => Self::Soon { end, days: end.ms_since(now) / DAY_MS },
        })
    }
}

impl fmt::Display for ExpiryWarning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Soon { end, days: 0 } => {
                write!(f, "expires in less than a day, at {}", rfc3339(end))
            }
            Self::Soon { end, days: 1 } => write!(f, "expires in 1 day, at {}", rfc3339(end)),
            Self::Soon { end, days } => write!(f, "expires in {days} days, at {}", rfc3339(end)),
            Self::Over(end) => write!(f, "expired at {}", rfc3339(end)),
        }
    }
}

/// Why no client accepts a certificate as that of a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CertificateDefect {
    /// It has ended.
    Expired(Timestamp),
    /// It begins later.
    NotYet(Timestamp),
    /// It is the certificate of an authority.
    Authority,
    /// It is for another purpose.
    OtherPurpose,
    /// Another error of the library that verifies certificates.
    Other(Error),
}

impl fmt::Display for CertificateDefect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Expired(end) => write!(f, "it expired at {}; renew it", rfc3339(*end)),
            Self::NotYet(begin) => write!(
                f,
                "it is not valid before {}; wait, or correct this host's clock",
                rfc3339(*begin)
            ),
            Self::Authority => f.write_str(
                "it is a CA certificate (CA:TRUE); put the server certificate first in the file \
                 or, if it is self-signed, create one with CA:FALSE",
            ),
            Self::OtherPurpose => f.write_str(
                "it is not a server certificate; request one with the extended key usage \
                 serverAuth",
            ),
            Self::Other(Error::UnsupportedCertVersion) => f.write_str(
                "it is an obsolete X.509 version 1 certificate; request one with the hostname \
                 as subjectAltName",
            ),
            Self::Other(error) => write!(f, "it cannot be verified ({error:?})"),
        }
    }
}

impl From<Error> for CertificateDefect {
    fn from(error: Error) -> Self {
        match error {
            Error::CertExpired { not_after, .. } => Self::Expired(timestamp(not_after)),
            Error::CertNotValidYet { not_before, .. } => Self::NotYet(timestamp(not_before)),
            Error::CaUsedAsEndEntity => Self::Authority,
            Error::RequiredEkuNotFoundContext(_) => Self::OtherPurpose,
            error => Self::Other(error),
        }
    }
}

/// Returns when the first of `certificates` expires. Ignores those that cannot be read.
pub fn end<'a>(
    certificates: impl IntoIterator<Item = &'a CertificateDer<'a>>,
) -> Option<Timestamp> {
    certificates.into_iter().filter_map(parse).map(|one| fields::end(&one)).min()
}

/// Returns why no client accepts `certificate` as that of a server. The issuer does not matter.
pub(super) fn flaw(certificate: &CertificateDer<'_>, now: Timestamp) -> Option<CertificateDefect> {
    let now = UnixTime::since_unix_epoch(Duration::from_millis(now.0));
    // This check knows no authorities, so an unknown issuer is no flaw here.
    let flaw =
        verify(certificate, now).err().filter(|error| !matches!(error, Error::UnknownIssuer));
    flaw.map(CertificateDefect::from)
}

fn verify(certificate: &CertificateDer<'_>, time: UnixTime) -> Result<(), Error> {
    let certificate = EndEntityCert::try_from(certificate)?;
    let algorithms = provider().signature_verification_algorithms.all;
    let usage = KeyUsage::server_auth();
    certificate.verify_for_usage(algorithms, &[], &[], time, usage, None, None).map(drop)
}

fn timestamp(time: UnixTime) -> Timestamp {
    Timestamp(time.as_secs().saturating_mul(1000))
}

fn expires_soon(certificate: &X509Certificate<'_>, now: Timestamp) -> bool {
    let end = fields::end(certificate);
    let lifetime = end.ms_since(fields::begin(certificate));
    end.ms_since(now) <= (lifetime / SOON_SHARE).min(SOON_MS_MAX)
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, ExtendedKeyUsagePurpose, IsCa, KeyPair};
    use time::OffsetDateTime;

    use super::*;

    const NOW: Timestamp = Timestamp(1_800_000_000_000);

    /// A certificate that is valid from and until this many days from now.
    fn certificate(
        [begin, end]: [i64; 2],
        change: impl FnOnce(&mut CertificateParams),
    ) -> CertificateDer<'static> {
        let mut params = CertificateParams::new(["a.example.org".to_owned()]).expect("a name");
        let date = |days| OffsetDateTime::UNIX_EPOCH + time::Duration::days(20_833 + days);
        (params.not_before, params.not_after) = (date(begin), date(end));
        change(&mut params);
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        params.self_signed(&key).expect("a certificate").der().clone()
    }

    #[test]
    fn a_certificate_is_warned_of_for_a_month_before_its_end_and_from_then_on() {
        let said = |days| {
            ExpiryWarning::of(&[certificate([-365, days], |_| {})], NOW)
                .map(|lapse| lapse.to_string())
        };
        assert_eq!(said(32), None);
        assert_eq!(said(12).as_deref(), Some("expires in 11 days, at 2027-01-27T00:00:00Z"));
        assert_eq!(said(1).as_deref(), Some("expires in less than a day, at 2027-01-16T00:00:00Z"));
        assert_eq!(said(-3).as_deref(), Some("expired at 2027-01-12T00:00:00Z"));
    }

    #[test]
    fn a_short_lived_certificate_is_warned_of_only_after_its_renewal_was_due() {
        let warns = |life: i64, left: i64| {
            ExpiryWarning::of(&[certificate([left - life, left], |_| {})], NOW).is_some()
        };
        for (life, renewed_at, warned_at) in [(90, 30, 18), (45, 15, 9), (6, 2, 1)] {
            assert!(!warns(life, renewed_at) && warns(life, warned_at), "{life} days");
        }
        let chain = [certificate([-1, 5], |_| {}), certificate([-900, 20], |_| {})];
        let warning = ExpiryWarning::of(&chain, NOW);
        assert!(matches!(warning, Some(ExpiryWarning::Soon { days: 19, .. })), "{warning:?}");
    }

    #[test]
    fn the_end_of_a_chain_is_that_of_its_first_certificate_to_end() {
        let own = certificate([-1, 90], |_| {});
        let between = certificate([-1, 3], |params| {
            params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        });
        assert_eq!(end([&own, &between]), end([&between]));
        assert!(end([&between]) < end([&own]));
        assert_eq!(end([&CertificateDer::from(b"none".to_vec())]), None);
    }

    #[test]
    fn what_is_wrong_with_a_certificate_is_said_in_words() {
        let said = |dates, change: fn(&mut CertificateParams)| {
            let certificate = certificate(dates, change);
            flaw(&certificate, NOW).map(|flaw| flaw.to_string()).unwrap_or_default()
        };
        assert_eq!(said([-1, 1], |_| {}), "");
        assert_eq!(said([-9, -1], |_| {}), "it expired at 2027-01-14T00:00:00Z; renew it");
        assert!(said([2, 9], |_| {}).starts_with("it is not valid before 2027-01-17T00:00:00Z"));
        let authority = |params: &mut CertificateParams| {
            params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        };
        assert!(said([-1, 1], authority).starts_with("it is a CA certificate"));
        let for_clients = |params: &mut CertificateParams| {
            params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        };
        assert!(said([-1, 1], for_clients).starts_with("it is not a server certificate"));
    }
}
