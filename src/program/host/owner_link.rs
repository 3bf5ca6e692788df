//! `owner-link`: the link with which somebody creates the first owner.

use watchword_api::{AddOwnerLink, OWNER_LINK_PATH, OwnerLinkView, ShowStatus};
use watchword_cli::client::connection::Connection;
use watchword_cli::terminal::output::print_lines;
use watchword_cli::{Done, Failure, NodeArgs};
use watchword_node::config::Config;
use watchword_node::console_origin;

pub(crate) fn run(args: &NodeArgs) -> Done {
    let node = Connection::open(args)?;
    if !node.is_local() {
        return Err(Failure::new("run this command on a node"));
    }
    let config = Config::read(&args.config)?;
    let listener = node.call(ShowStatus {})?.api.ok_or_else(no_console)?;
    let link = node.call(AddOwnerLink {})?;
    print_lines(&describe_link(&config, &link, Some(&listener.fingerprint))?)
}

/// The link, and how its user knows that the browser has reached this node.
pub(crate) fn describe_link(
    config: &Config,
    link: &OwnerLinkView,
    fingerprint: Option<&str>,
) -> Result<String, Failure> {
    let origin = console_origin(config).ok_or_else(no_console)?;
    let check = fingerprint.map(|fingerprint| {
        format!(
            "\n\n\
             If the browser shows a certificate warning, verify this SHA-256 fingerprint before \
             you continue:\n\n  \
             {fingerprint}"
        )
    });
    Ok(format!(
        "Open this link in a browser to create the first owner account:\n\n  \
         {origin}{OWNER_LINK_PATH}{}\n\n\
         The link can be used once and expires at {}. For a new link, run: watchword \
         owner-link{}",
        link.code,
        link.expires,
        check.unwrap_or_default()
    ))
}

fn no_console() -> Failure {
    Failure::new(
        "the console is not enabled on this node; add [https] to the configuration file and restart \
     the node",
    )
}
