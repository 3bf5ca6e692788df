//! Has the node show the cluster's certificate, and answer the challenges of an ACME order.
//!
//! The port for challenges over plain HTTP is open only while an order waits for them, and serves
//! nothing else.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::Path;
use axum::http::StatusCode;
use axum::routing::get;
use rustls::pki_types::CertificateDer;
use tokio_util::sync::{CancellationToken, DropGuard};
use watchword_admin::{Admin, HttpsServed};
use watchword_base::connect::listen;
use watchword_base::error_chain::chain;
use watchword_cluster::Cluster;
use watchword_core::https::{AcmeChallenge, Https, HttpsCertificate};
use watchword_front_web::{HttpListener, HttpsConfig, Server};
use watchword_keys::certificate::{ServerCertificate, certified_key, challenge_certificate};
use watchword_keys::{Keyring, Owner};

use super::certificate::https_certificate;
use crate::config::Config;

/// Pause between two looks at the state.
const LOOK: Duration = Duration::from_millis(100);
/// Pause before the node tries again what has failed.
const RETRY: Duration = Duration::from_secs(10);
/// Pause between two checks whether the node's self-signed certificate ends soon.
const OWN_LOOK: Duration = Duration::from_secs(24 * 60 * 60);
/// Connections at once at the port for challenges, and from one address.
const CONNECTIONS_MAX: [usize; 2] = [256, 32];

/// The task that follows the cluster's certificate.
pub(super) struct CertificateFollower {
    config: Config,
    cluster: Cluster,
    keys: Arc<Keyring>,
    admin: Admin,
    /// What the ports for HTTPS and LDAP show.
    shown: Vec<Arc<ServerCertificate>>,
    /// The revision that it has followed, and when to try that again.
    followed: Option<(u64, Option<tokio::time::Instant>)>,
    /// Closes the port for challenges when it is dropped.
    port: Option<DropGuard>,
}

impl CertificateFollower {
    /// Follows the state at once, so that the first connection gets the cluster's certificate.
    pub(super) fn new(
        config: &Config,
        cluster: &Cluster,
        keys: &Arc<Keyring>,
        admin: &Admin,
        shown: Vec<Arc<ServerCertificate>>,
    ) -> Self {
        let (config, cluster) = (config.clone(), cluster.clone());
        let (keys, admin) = (keys.clone(), admin.clone());
        let mut follower = Self { config, cluster, keys, admin, shown, followed: None, port: None };
        follower.look();
        follower
    }

    /// Goes on until `stop`.
    pub(super) async fn follow(mut self, stop: CancellationToken) {
        let mut own_look =
            tokio::time::interval_at(tokio::time::Instant::now() + OWN_LOOK, OWN_LOOK);
        loop {
            tokio::select! {
                () = stop.cancelled() => return,
                () = tokio::time::sleep(LOOK) => self.look(),
                _ = own_look.tick() => self.renew_own(),
            }
        }
    }

    fn look(&mut self) {
        let https = self.cluster.look(|state| state.https().clone());
        let revision = https.revision;
        let is_done = |(followed, retry): (u64, Option<tokio::time::Instant>)| {
            followed == revision && retry.is_none_or(|retry| tokio::time::Instant::now() < retry)
        };
        if self.followed.is_some_and(is_done) {
            return;
        }
        let shown = https.certificate.as_ref().map_or(Ok(()), |it| self.show(it));
        let problem = shown.and(self.answer(&https)).err();
        if let Some(problem) = &problem {
            tracing::error!("this node {problem}");
        }
        self.followed =
            Some((revision, problem.as_ref().map(|_| tokio::time::Instant::now() + RETRY)));
        self.admin.note_https(HttpsServed { revision, problem });
    }

    fn show(&self, certificate: &HttpsCertificate) -> Result<(), String> {
        let failed = |why: String| format!("cannot use the cluster's certificate: {why}");
        let key = self.keys.open(Owner::HttpsKey, &certificate.key);
        let key = key.map_err(|error| failed(chain(&error)))?;
        let all = certificate.chain.iter().map(|der| CertificateDer::from(der.to_vec())).collect();
        let certified = certified_key(all, &key).map_err(|error| failed(chain(&error)))?;
        self.shown.iter().for_each(|shown| shown.share(certified.clone()));
        Ok(())
    }

    fn answer(&mut self, https: &Https) -> Result<(), String> {
        let answers = https.order.open.as_ref().map(|it| &*it.answers).unwrap_or_default();
        let kind = https.acme.as_ref().map(|acme| acme.challenge).filter(|_| !answers.is_empty());
        let mut certificates = BTreeMap::new();
        for (name, answer) in answers.iter().filter(|_| kind == Some(AcmeChallenge::TlsAlpn)) {
            let made = challenge_certificate(name, answer);
            let made = made.map_err(|error| {
                format!("cannot respond to the ACME challenge: {}", chain(&error))
            })?;
            certificates.insert(name.to_string(), Arc::new(made));
        }
        self.shown.iter().for_each(|shown| shown.answer(certificates.clone()));
        match self.config.https.as_ref().filter(|_| kind == Some(AcmeChallenge::Http)) {
            None => self.port = None,
            Some(https) if self.port.is_none() => {
                self.port = Some(self.open_port(https)?);
            }
            Some(_) => {}
        }
        Ok(())
    }

    fn open_port(&self, https: &HttpsConfig) -> Result<DropGuard, String> {
        let address = https.challenge_address();
        // By default, the port takes the IP versions that HTTPS takes.
        let bound = if https.challenge_listen.is_some() {
            listen(address)
        } else {
            listen_like_https(address)
        };
        let listener = bound
            .map_err(|error| format!("cannot listen for ACME challenges on {address}: {error}"))?;
        let cluster = self.cluster.clone();
        let answer = move |Path(token): Path<String>| {
            let https = cluster.look(|state| state.https().clone());
            let mut answers = https.order.open.iter().flat_map(|order| order.answers.iter());
            let found = answers.find(|(_, it)| it.split('.').next() == Some(token.as_str()));
            std::future::ready(found.map(|(_, it)| it.to_string()).ok_or(StatusCode::NOT_FOUND))
        };
        let router = Router::new().route("/.well-known/acme-challenge/{token}", get(answer));
        let ([most, per_address], stop) = (CONNECTIONS_MAX, CancellationToken::new());
        let server = Server::per_address(router, most, per_address);
        tokio::spawn(server.serve(HttpListener::Tcp(listener), stop.clone()));
        Ok(stop.drop_guard())
    }

    /// The ports read the file again by themselves.
    fn renew_own(&self) {
        let is_own = self.config.https.as_ref().is_some_and(|it| it.certificate_file.is_none());
        if is_own && let Err(error) = https_certificate(&self.config) {
            tracing::error!(
                error = chain(&error),
                "cannot renew the node's self-signed certificate"
            );
        }
    }
}

/// At `[::]`, such a socket also takes IPv4.
fn listen_like_https(address: SocketAddr) -> std::io::Result<tokio::net::TcpListener> {
    let listener = std::net::TcpListener::bind(address)?;
    listener.set_nonblocking(true)?;
    tokio::net::TcpListener::from_std(listener)
}
