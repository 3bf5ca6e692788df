//! `recover`: lets a node continue alone when the majority of its cluster is lost for good.

use clap::Args;

use crate::cli::host::service::how_to_run;
use crate::cli::terminal::confirm::{ask, can_ask};
use crate::cli::terminal::output::{print_lines, print_note};
use crate::cli::{Done, Failure, NodeArgs, node_runtime};
use crate::config::Config;
use crate::logging;
use crate::node::{self, Remains};

#[derive(Args)]
#[command(
    after_help = "Example:\n  watchword recover --yes --config /etc/watchword/watchword.toml\n\n\
                  Use this only when so many nodes are lost for good that the others can decide nothing. Stop the nodes that \
                  are left, and run the command on each without --yes: it changes nothing, and shows how far the node's \
                  log goes. Choose the node with the highest term and, among those, the highest entry, and run it there \
                  with --yes.\n\n\
                  That node continues alone. All others are removed, also those that are left: empty their data \
                  directories and let them join again. What only the lost nodes had committed is gone. The command asks \
                  the other nodes first: it refuses if they can still decide logins, if this node and a witness \
                  complete a majority, or if one of them has already continued alone. Nodes that do not answer may be a \
                  working majority that is only cut off from this one. So make sure that they are really lost. At a \
                  terminal, the command asks for their ids."
)]
pub(crate) struct RecoverArgs {
    /// Let this node continue alone, and remove all others
    #[arg(long)]
    yes: bool,
    /// The ids of the nodes that you know to be lost; the command refuses if another does not answer
    #[arg(long, value_name = "ID,…", value_delimiter = ',', requires = "yes")]
    lost_nodes: Option<Vec<u64>>,
    #[command(flatten)]
    pub(crate) node: NodeArgs,
}

pub(crate) fn recover(args: &RecoverArgs) -> Done {
    let config = Config::read(&args.node.config)?;
    logging::start(&config.log)?;
    let runtime = node_runtime()?;
    let Remains { store, mut warnings, silent } = runtime.block_on(node::remains(&config))?;
    let (index, term) = store.last;
    let found = format!(
        "this node's log ends at entry {index} of term {term}; the voters are {}",
        listed(&store.voters)
    );
    warnings.extend(silence_warning(&silent));
    if !args.yes {
        let warnings: String = warnings.iter().map(|warning| format!("; {warning}")).collect();
        return Err(Failure::new(format!(
            "{found}{warnings}; add --yes to let this node continue alone and to remove the others for ever"
        )));
    }
    if let Some(lost) = &args.lost_nodes {
        check_named(&silent, lost)?;
    } else if !silent.is_empty() && can_ask() {
        warnings.drain(..).for_each(|warning| print_note(&warning));
        let lost = ids(&ask("If you know that they are lost for good, type their ids: ")?);
        check_named(&silent, &lost)?;
        // The link may have healed while the question was open.
        check_named(&runtime.block_on(node::remains(&config))?.silent, &lost)?;
    }
    runtime.block_on(node::recover(&config))?;
    let (file, run) = (args.node.config.display(), how_to_run(&args.node.config));
    let warnings: String = warnings.iter().map(|warning| format!("\n{warning}")).collect();
    print_lines(&format!(
        "{found}{warnings}\nthis node continues alone; run it: {run}\nthen let other nodes join, \
         also those that are left, each with an empty data directory: watchword token create --config {file}\n\
         for a witness, add --witness to that command\n\
         if another node was a site's deputy, it may still be alone, so every second time-based code is \
         refused for the length of its lease; to see until when: watchword site list --config {file}"
    ))
}

/// Any silent node counts, not only a majority of the voters that this node knows: the others may
/// have changed the membership since.
fn silence_warning(silent: &[u64]) -> Option<String> {
    let who = match silent {
        [] => return None,
        [node] => format!("node {node} does not answer, and may belong to"),
        nodes => format!("nodes {} do not answer, and may be", listed(nodes)),
    };
    Some(format!(
        "{who} a working majority that is only cut off from this node: such a majority stops for ever \
         when the link heals, and every change that it has made without this node is lost"
    ))
}

/// Refuses unless the operator has named each of the `silent` nodes as `lost`.
fn check_named(silent: &[u64], lost: &[u64]) -> Done {
    match silent.iter().find(|node| !lost.contains(node)) {
        Some(node) => Err(Failure::new(format!(
            "node {node} does not answer, and you have not named it as lost; nothing was changed"
        ))),
        None => Ok(()),
    }
}

/// The numbers in `text`, whatever stands between them.
fn ids(text: &str) -> Vec<u64> {
    text.split(|letter: char| !letter.is_ascii_digit()).filter_map(|id| id.parse().ok()).collect()
}

fn listed(ids: &[u64]) -> String {
    ids.iter().map(u64::to_string).collect::<Vec<_>>().join(", ")
}
