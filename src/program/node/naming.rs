//! The name and the site that `init`, `restore` and `join` give a new node.

use watchword_core::Refusal;
use watchword_core::node::{check_node_name, site_name};

use crate::config::Config;

/// What an administrator calls a new node, and where it stands.
#[derive(Clone, Debug, Default)]
pub struct Naming {
    /// Its name. Without one, it is named after its host.
    pub name: Option<String>,
    /// Its site.
    pub site: Option<String>,
}

impl Naming {
    /// The name and the site in the `[bootstrap]` section, if there is one.
    pub(crate) fn configured(config: &Config) -> Self {
        match &config.bootstrap {
            Some(section) => Self { name: section.name.clone(), site: section.site.clone() },
            None => Self::default(),
        }
    }

    /// Takes a missing name or site from `fallback`.
    pub(crate) fn or(self, fallback: Self) -> Self {
        Self { name: self.name.or(fallback.name), site: self.site.or(fallback.site) }
    }

    /// Checks both, so that a slip is found before anything is written.
    pub(crate) fn check(&self) -> Result<(), Refusal> {
        self.name.as_deref().map(check_node_name).transpose()?;
        self.site.as_deref().map(site_name).transpose().map(drop)
    }
}
