//! `recover`: lets a node continue alone when the majority of its cluster is lost for good.

use clap::Args;
use watchword_base::clock::{self, rfc3339};
use watchword_cli::terminal::confirm::{ask, can_ask};
use watchword_cli::terminal::output::{print_lines, print_note};
use watchword_cli::{Done, Failure, NodeArgs};
use watchword_core::gap::{Gap, GapCause};
use watchword_node::config::Config;
use watchword_node::{Remains, logging};

use crate::host::gap::{self, StopArgs};
use crate::host::node_runtime;
use crate::host::service::how_to_run;

#[derive(Args)]
#[command(after_help = "Example:\n  \
                  watchword recover --yes --config /etc/watchword/watchword.toml\n\n\
                  Use this command only after a permanent loss of quorum. Stop the surviving \
                  nodes and run the command on each without --yes; this makes no changes and \
                  shows the node's last log entry. Choose the node with the highest term. If \
                  several nodes have the same term, choose the one with the highest entry \
                  number. Run the command on that node with --yes.\n\n\
                  That node becomes a single-node cluster. All other nodes are removed, \
                  including the surviving ones: empty their data directories and rejoin them. \
                  Changes that were committed only on the failed nodes are lost. The command \
                  first contacts the other nodes. It stops if they can still process sign-ins, \
                  if this node and a witness form a quorum, or if another node was already \
                  recovered. Unreachable nodes may still be running and have quorum, so make \
                  sure that they are permanently lost. In interactive use, the command prompts \
                  for their IDs.")]
pub(crate) struct RecoverArgs {
    /// Confirm recovery of this node as a single-node cluster and removal of all other nodes
    #[arg(long)]
    yes: bool,
    /// IDs of the nodes confirmed as lost; the command fails if any other node is unreachable
    #[arg(long, value_name = "ID,…", value_delimiter = ',', requires = "yes")]
    lost_nodes: Option<Vec<u64>>,
    #[command(flatten)]
    stop: StopArgs,
    #[command(flatten)]
    pub(crate) node: NodeArgs,
}

pub(crate) fn recover(args: &RecoverArgs) -> Done {
    let config = Config::read(&args.node.config)?;
    logging::start(&config.log)?;
    let runtime = node_runtime()?;
    let Remains { store, mut warnings, silent, last_known } =
        runtime.block_on(watchword_node::remains(&config))?;
    let (index, term) = store.last;
    let found = format!(
        "this node's log ends at entry {index} of term {term}; the voters are {}; its data is complete up to {}",
        listed(&store.voters),
        rfc3339(last_known)
    );
    warnings.extend(silence_warning(&silent));
    if !args.yes {
        let warnings: String = warnings.iter().map(|warning| format!("; {warning}")).collect();
        return Err(Failure::new(format!(
            "{found}{warnings}; add --yes to recover this node as a single-node cluster and \
             permanently remove the other nodes"
        )));
    }
    if let Some(lost) = &args.lost_nodes {
        check_named(&silent, lost)?;
    } else if !silent.is_empty() && can_ask() {
        warnings.drain(..).for_each(|warning| print_note(&warning));
        let lost =
            ids(&ask("To confirm that these nodes are permanently lost, enter their IDs: ")?);
        check_named(&silent, &lost)?;
        // The link may have healed while the question was open.
        check_named(&runtime.block_on(watchword_node::remains(&config))?.silent, &lost)?;
    }
    let gap = Gap {
        cause: GapCause::Recovery,
        last_known,
        stopped_at: args.stop.read(last_known)?,
        noticed: clock::now(),
        doubts: Vec::new(),
        source: config.data_dir.display().to_string().into(),
    };
    if !store.state.raise_to_newest().commands.is_empty() {
        warnings.push("the upgrade was finished, so all nodes must run this release".to_owned());
    }
    warnings.extend(gap::describe(&gap));
    runtime.block_on(watchword_node::recover(&config, gap))?;
    let (file, run) = (args.node.config.display(), how_to_run(&args.node.config));
    let warnings: String = warnings.iter().map(|warning| format!("\n{warning}")).collect();
    print_lines(&format!(
        "{found}{warnings}\n\
         this node was recovered as a single-node cluster; start it: {run}\n\
         then join the other nodes, including surviving ones, each with an empty data \
         directory: watchword token create --config {file}\n\
         for a witness, add --witness to that command\n\
         if a removed node was a deputy node, it may still be in offline mode, so half of all \
         TOTP passcodes (alternate time steps) are rejected until its lease expires; for the \
         expiry time, run: watchword site list --config {file}"
    ))
}

/// Any silent node counts, not only a majority of the voters that this node knows: the others may
/// have changed the membership since.
fn silence_warning(silent: &[u64]) -> Option<String> {
    let who = match silent {
        [] => return None,
        [node] => format!("node {node} is not responding and may belong to"),
        nodes => format!("nodes {} are not responding and may form", listed(nodes)),
    };
    Some(format!(
        "{who} an active quorum that is disconnected from this node; when the connection is \
         restored, the nodes in that quorum will stop permanently and all changes made on them \
         since the disconnection will be lost"
    ))
}

/// Refuses unless the operator has named each of the `silent` nodes as `lost`.
fn check_named(silent: &[u64], lost: &[u64]) -> Done {
    match silent.iter().find(|node| !lost.contains(node)) {
        Some(node) => Err(Failure::new(format!(
            "node {node} is not responding and was not confirmed as lost; no changes were made"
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
