//! The TLS configuration for a directory's servers. It follows the directory's settings and the
//! system's authorities.

use std::sync::{Arc, Mutex, PoisonError};

use rustls::ClientConfig;
use watchword_core::directory::Trust;
use watchword_keys::tls::TrustError;

type TlsBuilder = dyn Fn(&Trust) -> Result<Arc<ClientConfig>, TrustError> + Send + Sync;

/// The TLS configuration of one directory. When a server's certificate is refused, the system's
/// authorities are read again, because an administrator may have added the missing one.
pub(crate) struct DirectoryTls {
    trust: Trust,
    build: Box<TlsBuilder>,
    config: Mutex<Arc<ClientConfig>>,
}

impl DirectoryTls {
    /// Builds the configuration from `trust` with `build`.
    pub(crate) fn new(
        trust: &Trust,
        build: impl Fn(&Trust) -> Result<Arc<ClientConfig>, TrustError> + Send + Sync + 'static,
    ) -> Result<Self, TrustError> {
        let config = Mutex::new(build(trust)?);
        Ok(Self { trust: trust.clone(), build: Box::new(build), config })
    }

    /// The present configuration.
    pub(crate) fn config(&self) -> Arc<ClientConfig> {
        self.config.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Reads the system's authorities again. Call this when a server's certificate was refused.
    pub(crate) fn refresh(&self) {
        if self.trust == Trust::System
            && let Ok(config) = (self.build)(&self.trust)
        {
            *self.config.lock().unwrap_or_else(PoisonError::into_inner) = config;
        }
    }
}

#[cfg(test)]
mod tests {
    use watchword_keys::tls;

    use super::*;

    #[test]
    fn an_authority_that_was_added_to_the_system_is_known_without_a_restart() {
        let pinned = Trust::Fingerprints(Arc::default());
        let build =
            |_: &Trust| tls::client(&Trust::Fingerprints(Arc::default()), None).map(Arc::new);
        for (trust, is_read_again) in [(Trust::System, true), (pinned, false)] {
            let trusted = DirectoryTls::new(&trust, build).expect("can be built");
            let before = trusted.config();
            trusted.refresh();
            assert_eq!(!Arc::ptr_eq(&before, &trusted.config()), is_read_again);
        }
    }
}
