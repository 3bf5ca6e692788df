//! The name and the site that `init`, `restore` and `join` give a new node.

use watchword_core::Refusal;
use watchword_core::node::{check_node_name, site_name};

/// What an administrator calls a new node, and where it stands.
#[derive(Clone, Debug, Default)]
pub struct Naming {
    /// Its name. Without one, it is named after its host.
    pub name: Option<String>,
    /// Its site.
    pub site: Option<String>,
}

impl Naming {
    /// Checks both, so that a slip is found before anything is written.
    pub(crate) fn check(&self) -> Result<(), Refusal> {
        self.name.as_deref().map(check_node_name).transpose()?;
        self.site.as_deref().map(site_name).transpose().map(drop)
    }
}
