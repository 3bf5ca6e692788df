//! The options with which `init`, `restore` and `join` name a new node and its site.

use clap::Args;

use crate::node::Naming;

#[derive(Args)]
pub(crate) struct NamingArgs {
    /// The node's name, such as fra-1; commands take it in place of the id [default: the host's name]
    #[arg(long)]
    name: Option<String>,
    /// The place whose nodes are lost together, such as Frankfurt
    #[arg(long)]
    site: Option<String>,
}

impl NamingArgs {
    pub(crate) fn naming(&self) -> Naming {
        Naming { name: self.name.clone(), site: self.site.clone() }
    }
}
