//! Changes a running node when it reads its configuration again.
//!
//! It takes over everything or nothing: all new values are read and checked before any of them
//! applies. Keys that need a restart are named in the log, and stay as they were.

use std::path::Path;

use watchword_core::sha256::sha256;
use watchword_front_ldap::LdapConfig;
use watchword_front_radius::{RadiusConfig, RadsecConfig};
use watchword_front_web::{HttpsConfig, MetricsConfig};
use watchword_keys::certificate::{CertificateError, CertificateFiles, ServerCertificate};
use watchword_keys::read_private;

use super::certificate::{https_certificate, ldap_certificate};
use super::{Node, WitnessFronts};
use crate::config::{Config, ConfigError, LogConfig, PeersConfig, ProxyConfig};
use crate::logging::{Level, LevelError};

/// Why a file is not taken over.
#[derive(Debug, thiserror::Error)]
pub enum ReloadError {
    /// The file cannot be read, or a value in it is invalid.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The level is unknown.
    #[error(transparent)]
    Level(#[from] LevelError),
    /// The certificate cannot be shown.
    #[error("cannot use a certificate specified in the configuration file")]
    Certificate(#[from] CertificateError),
    /// The file is not that of a witness.
    #[error(transparent)]
    Witness(#[from] WitnessFronts),
}

/// The keys of the node's file that need a restart, with their values.
pub(super) struct RestartKeys(Vec<(&'static str, String)>);

impl RestartKeys {
    /// Each new key belongs here, or is taken over in [`Node::reload`].
    pub(super) fn of(config: &Config) -> Self {
        let Config {
            data_dir,
            backup_dir,
            // It shows in the addresses.
            dual_stack: _,
            outbound_proxy,
            hooks,
            key,
            node,
            peers,
            bootstrap,
            radius,
            radsec,
            ldap,
            https,
            balancer,
            metrics,
            log,
            raft,
            names_radius: _,
            is_rehearsal: _,
        } = config;
        let PeersConfig { listen: peers, advertise, search: _, outbound_only } = peers;
        let balancers = [
            Some(&radius.proxy_protocol_from),
            radsec.as_ref().map(|it| &it.proxy_protocol_from),
            ldap.as_ref().map(|it| &it.proxy_protocol_from),
            https.as_ref().map(|it| &it.proxy_protocol_from),
        ];
        let RadiusConfig {
            listen: logins,
            accounting,
            in_flight_max: _,
            duplicate_window,
            proxy_protocol_from: _,
            virtual_addresses,
        } = radius;
        let radsec = radsec.as_ref().map(|radsec| {
            let RadsecConfig {
                listen,
                certificate_file: _,
                key_file: _,
                passphrase_file: _,
                proxy_protocol_from: _,
            } = radsec;
            listen
        });
        let ldap = ldap.as_ref().map(|ldap| {
            let LdapConfig {
                listen,
                tls_listen: _,
                certificate_file: _,
                key_file: _,
                passphrase_file: _,
                connections_max,
                proxy_protocol_from: _,
                shares_certificate: _,
            } = ldap;
            ([listen.clone(), ldap.tls_addresses()], ldap.has_certificate(), connections_max)
        });
        let ldap = ldap.as_ref();
        let challenges = https.as_ref().and_then(|https| https.challenge_listen);
        let https = https.as_ref().map(|https| {
            let HttpsConfig {
                listen,
                sdk_listen,
                local_listen,
                challenge_listen: _,
                certificate_file: _,
                key_file: _,
                passphrase_file: _,
                connections_per_address,
                proxies,
                proxy_header,
                proxy_protocol_from: _,
            } = https;
            (listen, [sdk_listen, local_listen], connections_per_address, (proxies, proxy_header))
        });
        let MetricsConfig { listen: metrics } = metrics;
        let LogConfig { format, level: _ } = log;
        Self(vec![
            ("data_dir", format!("{data_dir:?}")),
            ("backup_dir", format!("{backup_dir:?}")),
            ("[key]", format!("{key:?}")),
            ("[node]", format!("{node:?}")),
            ("[peers] listen", format!("{peers:?}")),
            ("[peers] advertise", format!("{advertise:?}")),
            ("[peers] outbound_only", format!("{outbound_only:?}")),
            ("[bootstrap]", format!("{bootstrap:?}")),
            (
                "[bootstrap] secret_file",
                digest(bootstrap.as_ref().and_then(|it| it.secret_file.as_deref())),
            ),
            (
                "[bootstrap] witness_secret_file",
                digest(bootstrap.as_ref().and_then(|it| it.witness_secret_file.as_deref())),
            ),
            ("[radius] listen", format!("{logins:?}")),
            ("[radius] accounting", format!("{accounting:?}")),
            ("[radius] duplicate_window", format!("{duplicate_window:?}")),
            ("[radius] virtual_addresses", format!("{virtual_addresses:?}")),
            ("[radsec] listen", format!("{radsec:?}")),
            ("[ldap] listen", format!("{:?}", ldap.map(|([listen, _], ..)| listen))),
            ("[ldap] tls_listen", format!("{:?}", ldap.map(|([_, listen], ..)| listen))),
            ("[ldap] certificate_file", format!("{:?}", ldap.map(|(_, is_named, _)| is_named))),
            ("[ldap] connections_max", format!("{:?}", ldap.map(|(.., most)| most))),
            ("[https] listen", format!("{:?}", https.map(|(listen, ..)| listen))),
            ("[https] sdk_listen", format!("{:?}", https.map(|(_, [listen, _], ..)| listen))),
            ("[https] local_listen", format!("{:?}", https.map(|(_, [_, listen], ..)| listen))),
            ("[https] challenge_listen", format!("{challenges:?}")),
            ("[https] connections_per_address", format!("{:?}", https.map(|(.., most, _)| most))),
            ("[https] proxies", format!("{:?}", https.map(|(.., (proxies, _))| proxies))),
            ("[https] proxy_header", format!("{:?}", https.map(|(.., (_, header))| header))),
            ("proxy_protocol_from", format!("{balancers:?}")),
            ("[outbound_proxy]", format!("{outbound_proxy:?}")),
            (
                "[outbound_proxy] credentials_file",
                digest(outbound_proxy.as_ref().and_then(ProxyConfig::credentials_file)),
            ),
            ("[hooks]", format!("{hooks:?}")),
            ("[balancer]", format!("{balancer:?}")),
            ("[metrics] listen", format!("{metrics:?}")),
            ("[log] format", format!("{format:?}")),
            ("[raft]", format!("{raft:?}")),
        ])
    }

    /// Logs that `config` was taken over, and which of its keys need a restart.
    pub(super) fn report_reload(&self, config: &Config) {
        let fixed = self.changed(&Self::of(config));
        if !fixed.is_empty() {
            tracing::warn!(
                keys = fixed.join(", "),
                "these keys need a restart and were not applied"
            );
        }
        tracing::info!("configuration reloaded");
    }

    /// The keys that have another value in `new`.
    fn changed(&self, new: &Self) -> Vec<&'static str> {
        let pairs = self.0.iter().zip(&new.0);
        pairs.filter(|(old, new)| old != new).map(|((key, _), _)| *key).collect()
    }
}

/// Stands for the content of a secret's file, which the node reads only when it starts.
fn digest(file: Option<&Path>) -> String {
    format!("{:?}", file.map(|file| read_private(file).ok().map(|secret| sha256(&*secret))))
}

impl Node {
    /// Takes over the values in `file`, as far as that is possible while the node runs.
    ///
    /// # Errors
    /// When a value is invalid. Then nothing has changed.
    pub fn reload(&self, file: &Path) -> Result<(), ReloadError> {
        let config = Config::read(file)?;
        let level = Level::of(&config.log)?;
        let read = |files: Option<CertificateFiles>| {
            files.as_ref().map(ServerCertificate::read).transpose()
        };
        let radsec = read(config.radsec.as_ref().map(RadsecConfig::certificate))?;
        let https = https_certificate(&config)?;
        let ldap = ldap_certificate(&config)?;
        // Nothing fails from here on.
        level.apply();
        self.services.show([radsec, https, ldap]);
        self.services.set_in_flight_max(config.radius.in_flight_max);
        self.cluster.search(config.search_addresses());
        self.fixed.report_reload(&config);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_takes_a_restart_is_named() {
        let dir = tempfile::tempdir().expect("a directory");
        let file = dir.path().join("watchword.toml");
        let fixed = |rest: &str| {
            let text = format!("data_dir = 'd'\n[key]\nkey_file = 'k'\n{rest}");
            std::fs::write(&file, text).expect("written");
            RestartKeys::of(&Config::read(&file).expect("a file"))
        };
        let changed = |rest: &str| fixed("").changed(&fixed(rest));
        assert!(changed("[log]\nlevel = 'warn'\n[peers]\nsearch = ['a:1']\n").is_empty());
        assert!(changed("[radius]\nin_flight_max = 9\n").is_empty());
        assert_eq!(changed("[raft]\nprofile = 'wan'\n"), ["[raft]"]);
        assert!(changed("[ldap]\n").contains(&"[ldap] listen"));
        let https = "[https]\ncertificate_file = 'c'\nkey_file = 'k'\n";
        assert!(changed(https).contains(&"[https] listen"));
        let fixed_https = |rest: &str| fixed(&format!("{https}{rest}"));
        let changed = fixed_https("").changed(&fixed_https("proxies = ['10.0.0.0/8']\n"));
        assert_eq!(changed, ["[https] proxies"]);

        let with_password = |password: &str| {
            let credentials = format!("watchword:{password}");
            watchword_keys::replace_private(&dir.path().join("proxy"), credentials.as_bytes())
                .unwrap();
            fixed("[outbound_proxy]\nurl = 'http://proxy:3128'\ncredentials_file = 'proxy'\n")
        };
        let changed = with_password("old").changed(&with_password("new"));
        assert_eq!(changed, ["[outbound_proxy] credentials_file"]);
    }
}
