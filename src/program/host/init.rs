//! `init`: creates the first node of a cluster, starts it, and says how to go on.

use std::path::Path;

use clap::Args;
use data_encoding::HEXLOWER;
use watchword_cli::terminal::output::print_lines;
use watchword_cli::{Done, Failure, NodeArgs};
use watchword_core::sha256::sha256;
use watchword_node::config::Config;
use watchword_node::setup_stage::StageError;
use watchword_node::{NewCluster, NodeError, logging};

use crate::host::naming::NamingArgs;
use crate::host::node_runtime;
use crate::host::owner_link::describe_link;
use crate::host::ownership::making;
use crate::host::service::{self, how_to_run};

#[derive(Args)]
#[command(after_help = "Examples:\n  \
                  watchword init\n  \
                  watchword init --site Frankfurt --name fra-1\n\n\
                  With the Debian package, this command also starts the node and prints a link \
                  for creating the first owner.")]
pub(crate) struct InitArgs {
    #[command(flatten)]
    naming: NamingArgs,
    /// Do not start the package's systemd unit
    #[arg(long)]
    no_serve: bool,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(args: &InitArgs) -> Done {
    let file = &args.node.config;
    let config = Config::read(file)?;
    if config.bootstrap.is_some() {
        return Err(Failure::new(format!(
            "with a [bootstrap] section, init could create a second cluster; start the node \
             instead: {}",
            how_to_run(file)
        )));
    }
    if let Some(why) = watchword_node::bootstrap::reason_to_join_only(&config) {
        return Err(Failure::new(format!(
            "this node does not create a cluster because {why}; add it with: watchword join"
        )));
    }
    // The node's user must own the files before the unit starts.
    let (cluster, fingerprint) = making(&args.node, || {
        logging::start(&config.log)?;
        let made =
            node_runtime()?.block_on(watchword_node::init(&config, &args.naming.naming(&config)));
        let cluster = made.map_err(|error| not_made(error, file))?;
        let fingerprint = if cluster.link.is_some() { fingerprint(&config)? } else { None };
        Ok((cluster, fingerprint))
    })?;
    let started = (!args.no_serve && service::may_start(file)).then(service::start);
    let data = config.data_dir.display();
    let made = match started {
        Some(Ok(())) => format!("cluster created in {data}; the first node is running"),
        Some(Err(_)) | None => {
            format!("cluster created in {data}; to start the node, run:\n\n  {}", how_to_run(file))
        }
    };
    let console = match &cluster.link {
        Some(link) => Some(describe_link(&config, link, fingerprint.as_deref())?),
        None => config.https.as_ref().map(|_| {
            "To create the first owner in a browser, run: watchword owner-link".to_owned()
        }),
    };
    // The link is shown once, so it is printed even if the node has not started.
    let parts = [Some(made), Some(describe_joining(args, &config, &cluster)), console];
    print_lines(&parts.into_iter().flatten().collect::<Vec<_>>().join("\n\n"))?;
    started.unwrap_or(Ok(()))
}

/// SHA-256 of the certificate with which the node will start.
fn fingerprint(config: &Config) -> Result<Option<String>, Failure> {
    let chain =
        watchword_node::https_certificate(config)?.map(|shown| shown.chain()).unwrap_or_default();
    Ok(chain.first().map(|own| HEXLOWER.encode(&sha256(own))))
}

fn describe_joining(args: &InitArgs, config: &Config, cluster: &NewCluster) -> String {
    let (address, token) = (config.peers.advertised(), &cluster.token);
    // The other nodes are probably installed in the same way.
    let file = if service::is_installed(&args.node.config) { "" } else { " --config FILE" };
    // No site is filled in: a pasted line would put a node at the wrong one.
    let site = match args.naming.naming(config).site {
        Some(_) => "\n\nAdd --site to that command to specify the new node's site.",
        None => "",
    };
    format!(
        "To add up to two more nodes, run the following command on each node before {} (the \
         data directory must be empty):\n\n  watchword join {address} --token {}{file}{site}",
        token.expires, token.token
    )
}

/// Explains why no node was made. If there is one already, the node of `file` only has to run.
pub(crate) fn not_made(error: NodeError, file: &Path) -> Failure {
    match error {
        NodeError::Stage(error @ StageError::Made(_)) => made_already(&error, file),
        error => error.into(),
    }
}

/// Says how to run the node that is there.
pub(super) fn made_already(error: &StageError, file: &Path) -> Failure {
    Failure::new(format!("{error}; to start it, run: {}", how_to_run(file)))
}
