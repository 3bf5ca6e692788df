//! `owner-link` and `setup`: the first steps with a new cluster.

use watchword_api::{AddOwnerLink, OWNER_LINK_PATH, OwnerLinkView, ShowSetup, ShowStatus};

use crate::cli::client::connection::Connection;
use crate::cli::terminal::output::{print_lines, table};
use crate::cli::{Done, Failure, ListArgs, NodeArgs};
use crate::config::Config;
use crate::node::console_origin;

pub(crate) fn list(args: &ListArgs) -> Done {
    let list = args.node.call(ShowSetup {})?;
    args.format.print(&list.all_steps(), |steps| {
        let mut table = table(&["STEP", "STATUS", "DETAILS"]);
        for step in steps {
            table.add_row([step.kind.as_str(), step.state.as_str(), step.detail.as_str()]);
        }
        table
    })
}

pub(crate) fn owner_link(args: &NodeArgs) -> Done {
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
