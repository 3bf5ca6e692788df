//! `join`: makes this host a node of an existing cluster, and runs it.

use std::path::PathBuf;

use clap::Args;
use watchword_cli::terminal::output::print_line;
use watchword_cli::{Done, Failure, NodeArgs};
use watchword_keys::SecretFile;
use watchword_keys::pki::Token;
use watchword_node::config::Config;
use watchword_node::join::{self, JoinError, JoinOptions};
use watchword_node::setup_stage::StageError;
use watchword_node::{Mode, logging};

use crate::host::naming::NamingArgs;
use crate::host::ownership::{making, serving};
use crate::host::{init, node_runtime, serve, service};

#[derive(Args)]
#[command(after_help = "Examples:\n  \
                  watchword join node1.example.org:7400 --token wwjoin-… --site Dublin\n  \
                  watchword join node1.example.org:7400 --witness --token wwjoin-… --site \
                  Helsinki\n\n\
                  With the Debian package, this command joins the cluster and starts the \
                  systemd unit. Otherwise, it runs the node in the foreground; use `watchword \
                  serve` for later starts.")]
pub(crate) struct JoinArgs {
    /// Address of any full node in the cluster, as HOST:PORT
    address: String,
    /// Join token from `init` or `token create`
    ///
    /// Other users of this host can see the token in the process list. On a shared host, use
    /// --token-file.
    #[arg(
        long,
        env = "WATCHWORD_TOKEN",
        hide_env_values = true,
        required_unless_present = "token_file"
    )]
    token: Option<String>,
    /// File containing the join token, readable only by its owner
    #[arg(long, value_name = "FILE", conflicts_with = "token")]
    token_file: Option<PathBuf>,
    #[command(flatten)]
    naming: NamingArgs,
    /// Join as a learner, which serves applications but never votes
    #[arg(long)]
    learner: bool,
    /// Join as a witness, which votes and stores encrypted data that it cannot read
    ///
    /// With a witness at a third site, a two-site cluster survives the loss of either site. Create
    /// the join token with `watchword token create --witness`. If you use a regular join token
    /// instead, it is invalidated after the witness joins.
    #[arg(long, conflicts_with = "learner")]
    witness: bool,
    /// Join the cluster without starting the node
    #[arg(long)]
    no_serve: bool,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(args: &JoinArgs) -> Done {
    let config = Config::read(&args.node.config)?;
    let token: Token = match (&args.token, &args.token_file) {
        (Some(token), _) => token.parse()?,
        (None, Some(file)) => first_paragraph(&SecretFile::read(file)?.text()?).parse()?,
        (None, None) => return Err(Failure::new("a join token is required")),
    };
    let options = JoinOptions {
        is_learner: args.learner || config.node.is_learner(),
        is_witness: args.witness || config.node.witness,
        naming: args.naming.naming(&config),
    };
    logging::start(&config.log)?;
    // Give the files to the node's user before the node runs. If the node were killed, nothing
    // would do it later.
    making(&args.node, || {
        let joining = join::join(&config, &args.address, &token, &options);
        node_runtime()?.block_on(joining).map_err(|error| match error {
            JoinError::Stage(error @ StageError::Made(_)) => {
                init::made_already(&error, &args.node.config)
            }
            error => error.into(),
        })
    })?;
    if args.no_serve {
        let run = service::how_to_run(&args.node.config);
        return print_line(&format!("joined the cluster; start the node: {run}"));
    }
    if service::may_start(&args.node.config) {
        service::start()?;
        return print_line("joined the cluster; the node is running");
    }
    serving(&args.node, || serve::run(&config, &args.node.config, Mode::Member, false))
}

/// `token create` prints a blank line and the token's expiry after it.
fn first_paragraph(text: &str) -> String {
    let lines = text.trim_start().lines().take_while(|line| !line.trim().is_empty());
    lines.collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_file_may_hold_all_that_token_create_prints() {
        assert_eq!(first_paragraph("\r\ntoken\r\n\r\nIt expires in an hour.\r\n"), "token");
        assert_eq!(first_paragraph("token"), "token");
    }
}
