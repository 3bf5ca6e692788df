//! Handshakes with servers whose certificates are as old appliances make them.

use data_encoding::HEXLOWER;
use rustls::server::ResolvesServerCert;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::version::{TLS12, TLS13};
use rustls::{ServerConfig, SupportedProtocolVersion};
use tokio::io::AsyncWriteExt;
use tokio_rustls::TlsAcceptor;

use super::*;
use crate::certificate::openssl::Openssl;
use crate::certificate::{certificates_in, fingerprint, key_fingerprint};

const ISSUE: &str = "x509 -req -in server.csr -CA ca.pem -CAkey ca.key";
const SELF_SIGN: &str = "req -x509 -key server.key -subj /CN=localhost";

fn certified(openssl: &Openssl, certificate: &str, key: &str) -> CertifiedKey {
    openssl.set_mode(key, 0o600);
    openssl.files(certificate, Some(key)).read(&[]).expect(certificate)
}

async fn connect(
    trust: &Trust,
    shown: &CertifiedKey,
    version: &'static SupportedProtocolVersion,
) -> Result<(), String> {
    let shown: Arc<dyn ResolvesServerCert> = Arc::new(SingleCertAndKey::from(shown.clone()));
    let server = ServerConfig::builder_with_provider(provider())
        .with_protocol_versions(&[version])
        .expect("a version")
        .with_no_client_auth()
        .with_cert_resolver(shown);
    let (near, far) = tokio::io::duplex(65_536);
    let _server = tokio::spawn(TlsAcceptor::from(Arc::new(server)).accept(far));
    start(trust, near).await
}

async fn start(trust: &Trust, stream: tokio::io::DuplexStream) -> Result<(), String> {
    let config = Arc::new(tls_client(trust).expect("a client"));
    let name = ServerName::try_from("localhost").expect("a name");
    handshake(&config, name, stream).await.map(drop).map_err(|error| error.to_string())
}

fn authorities(openssl: &Openssl, file: &str) -> Trust {
    let all = certificates_in(&openssl.read(file)).expect("certificates");
    Trust::Authorities(all.iter().map(|one| Arc::from(&**one)).collect())
}

#[tokio::test]
#[ignore = "slow"]
async fn any_certificate_is_refused_with_its_fingerprint_and_trusted_by_it() {
    let openssl = Openssl::new();
    openssl.write("no-name.cnf", b"basicConstraints=CA:FALSE");
    openssl.write("other-name.cnf", b"subjectAltName=DNS:other.example,IP:192.0.2.7");
    let authority = authorities(&openssl, "ca.pem");
    let good = certified(&openssl, "server.pem", "server.key");
    assert_eq!(connect(&authority, &good, &TLS13).await, Ok(()));
    for (line, reason) in [
        (SELF_SIGN.to_owned(), "is self-signed"),
        (format!("{SELF_SIGN} -sha1"), "is self-signed"),
        (format!("{ISSUE} -copy_extensions copy -sha1"), "such as SHA-1"),
        (format!("{ISSUE} -copy_extensions copy -days -1"), "has expired"),
        (format!("{ISSUE} -extfile no-name.cnf"), "no subject alternative name"),
        (format!("{ISSUE} -extfile other-name.cnf"), "issued for other.example, 192.0.2.7, not"),
        (ISSUE.to_owned(), "version 1"),
    ] {
        openssl.run(&format!("{line} -out odd.pem"));
        let shown = certified(&openssl, "odd.pem", "server.key");
        let digest = fingerprint(&shown.cert[0]);
        let said = connect(&authority, &shown, &TLS13).await.expect_err(&line);
        assert!(said.starts_with("the server certificate "), "{line}: {said}");
        for part in [reason, &HEXLOWER.encode(&digest), "trust that fingerprint"] {
            assert!(said.contains(part), "{line}: {said}");
        }
        let of_key = key_fingerprint(&shown.cert[0]).expect("a key");
        let pinned = [digest, of_key].map(|digest| Trust::Fingerprints([digest].into()));
        for trust in pinned.iter().chain([&authorities(&openssl, "odd.pem")]) {
            for version in [&TLS12, &TLS13] {
                assert_eq!(connect(trust, &shown, version).await, Ok(()), "{line}");
            }
        }
        let other = Trust::Fingerprints([[7; 32]].into());
        let said = connect(&other, &shown, &TLS13).await.expect_err(&line);
        assert!(said.contains("does not match") && said.contains(&HEXLOWER.encode(&digest)));
    }
}

#[tokio::test]
#[ignore = "slow"]
async fn a_trusted_certificate_is_useless_without_its_key() {
    let openssl = Openssl::new();
    openssl.run(&format!("{ISSUE} -out version1.pem"));
    let other_key = certified(&openssl, "ca.pem", "ca.key").key;
    for file in ["server.pem", "version1.pem"] {
        let copied =
            CertifiedKey::new(certified(&openssl, file, "server.key").cert, other_key.clone());
        let trust = Trust::Fingerprints([fingerprint(&copied.cert[0])].into());
        for version in [&TLS12, &TLS13] {
            let said = connect(&trust, &copied, version).await.expect_err(file);
            assert!(said.contains("did not prove"), "{said}");
        }
    }
}

#[tokio::test]
async fn a_server_without_tls_is_reported_as_such() {
    let (near, mut far) = tokio::io::duplex(65_536);
    far.write_all(b"220 mail.example.org ESMTP\r\n").await.expect("written");
    let said = start(&Trust::System, near).await.expect_err("no TLS");
    assert!(said.contains("does not support TLS"), "{said}");
}
