//! The name and the site that `init`, `restore` and `join` give a new node.

use watchword_admin::NodeDeclaration;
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
    /// The name and the site in the section `[node]`, or else in `[bootstrap]`.
    pub fn configured(config: &Config) -> Self {
        let declared = Self { name: config.node.name.clone(), site: config.node.site.clone() };
        match &config.bootstrap {
            Some(it) => declared.or(Self { name: it.name.clone(), site: it.site.clone() }),
            None => declared,
        }
    }

    /// Takes a missing name or site from `fallback`.
    pub fn or(self, fallback: Self) -> Self {
        Self { name: self.name.or(fallback.name), site: self.site.or(fallback.site) }
    }

    /// Checks both, so that a slip is found before anything is written.
    pub(crate) fn check(&self) -> Result<(), Refusal> {
        self.name.as_deref().map(check_node_name).transpose()?;
        self.site.as_deref().map(site_name).transpose().map(drop)
    }
}

/// What the file says about the node's record in the cluster.
pub(super) fn declaration(config: &Config) -> NodeDeclaration {
    let bootstrap = config.bootstrap.as_ref();
    NodeDeclaration {
        address: config.peers.advertise.clone(),
        name: config.node.name.clone(),
        site: config.node.site.clone(),
        vote: config.node.vote,
        is_witness: config.node.witness,
        initial_name: bootstrap.and_then(|it| it.name.clone()),
        initial_site: bootstrap.and_then(|it| it.site.clone()),
    }
}
