//! Sites behind a reverse proxy.

use clap::{Arg, Args};
use watchword_api::{ClientProtocol, ForwardAuthChange};

use crate::Failure;

pub(crate) const EXAMPLES: &str = "Example:\n  \
    watchword application add forward-auth wiki --site https://wiki.example.org --allow-group staff\n\n\
    The public URL (app.url) must be set. For proxy configuration examples, see docs/web/forward-auth.md.";

/// What is absent keeps its value.
#[derive(Args)]
pub struct ForwardAuthArgs {
    /// URL of a website behind the reverse proxy, without a path; can be repeated. Replaces the current list
    #[arg(long = "site", value_name = "URL")]
    sites: Option<Vec<String>>,
}

impl ForwardAuthArgs {
    pub(crate) fn protocol(self) -> Result<ClientProtocol, Failure> {
        Ok(ClientProtocol::ForwardAuth(ForwardAuthChange {
            sites: self.sites,
            ..Default::default()
        }))
    }

    /// `None` if none of the flags is given.
    pub(crate) fn change(self) -> Option<ClientProtocol> {
        let sites = Some(self.sites?);
        Some(ClientProtocol::ForwardAuth(ForwardAuthChange { sites, ..Default::default() }))
    }
}

pub(crate) fn fit_help(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "sites" => flag.required(true),
        "client_id" | "phishing_resistant_signal" => flag.hide(true),
        _ => super::fit_help(flag),
    }
}
