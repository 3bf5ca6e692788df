//! The directories that this node asks about users, and the providers through which it reaches
//! them. Logins and administration share both.

use std::sync::Arc;

use watchword_delivery::{Deliveries, Proxy};
use watchword_directory::Directories;
use watchword_keys::Keyring;
use watchword_keys::certificate::ServerCertificate;

/// The connections of one node to directories and providers.
#[derive(Clone)]
pub struct Backends {
    /// Directories, which know passwords and people.
    pub directories: Arc<Directories>,
    /// Providers, which carry texts, calls, mail and pushes.
    pub deliveries: Arc<Deliveries>,
}

impl Backends {
    /// Makes no connection yet. The node shows `certificate` to RADIUS servers that it asks over
    /// TLS, and sends its HTTP requests through `proxy`.
    pub fn new(
        keys: &Arc<Keyring>,
        certificate: Option<Arc<ServerCertificate>>,
        proxy: Option<Proxy>,
    ) -> Self {
        Self {
            directories: Arc::new(Directories::new(keys.clone(), certificate)),
            deliveries: Arc::new(Deliveries::new(keys.clone()).with_proxy(proxy)),
        }
    }
}
