//! The options with which `init`, `restore` and `join` name a new node and its site.

use clap::Args;
use watchword_node::Naming;
use watchword_node::config::Config;

#[derive(Args)]
pub(crate) struct NamingArgs {
    /// Node name, such as fra-1, which can be used instead of the ID in commands [default:
    /// `[node] name`, or else the hostname]
    #[arg(long)]
    name: Option<String>,
    /// Site (failure domain) of the node, such as Frankfurt [default: `[node] site`]
    #[arg(long)]
    site: Option<String>,
}

impl NamingArgs {
    pub(crate) fn naming(&self, config: &Config) -> Naming {
        Naming { name: self.name.clone(), site: self.site.clone() }.or(Naming::configured(config))
    }
}
