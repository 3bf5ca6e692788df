//! `rekey`: replaces the cluster's data key, or changes how this node encrypts it.

use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};

use clap::{ArgGroup, Args};
use watchword_api::{RekeySpec, RekeyView, ReplaceDataKey};
use watchword_base::error_chain::chain;
use watchword_cli::client::connection::Connection;
use watchword_cli::terminal::output::{print_line, print_lines, print_note, progress_bar};
use watchword_cli::{Done, Failure, NodeArgs};
use watchword_keys::Keyring;
use watchword_node::config::Config;
use watchword_node::{check_private, key_source, logging};

use crate::host::ownership::sealing;
use crate::host::service::how_to_run;

#[derive(Args)]
#[command(
    group(ArgGroup::new("what").required(true).multiple(true)),
    after_help = "Examples:\n  \
                  watchword rekey --rotate\n  \
                  watchword rekey --new-recovery-key\n  \
                  watchword rekey --wrap --old-config /etc/watchword/watchword.toml.old\n\n\
                  --rotate distributes a new data encryption key to all nodes, re-encrypts all \
                  secrets and deletes the old key. Sign-ins are not interrupted. All nodes must \
                  be reachable. If the command is interrupted, run it again on any full node. \
                  The old key can still decrypt old backups and old copies of the log.\n\n\
                  --wrap changes how the data encryption key is wrapped on this node; the key \
                  itself does not change. Copy the configuration file, stop the node, edit \
                  [key], run this command with the copy, and start the node."
)]
pub(crate) struct RekeyArgs {
    /// Rotate the cluster's data encryption key without downtime; run it on any full node
    #[arg(long, group = "what")]
    rotate: bool,
    /// Rotate, and replace the recovery key in the same step; use this if either key may be stolen
    #[arg(long, group = "what", conflicts_with = "old_config")]
    new_recovery_key: bool,
    /// Rewrap this node's data encryption key using the current "key" section of the configuration
    /// file; the node must be stopped
    #[arg(long, group = "what", requires = "old_config", conflicts_with_all = ["rotate", "new_recovery_key"])]
    wrap: bool,
    /// Copy of the configuration file with the previous "key" section; used with --wrap
    #[arg(long, value_name = "FILE", conflicts_with = "rotate")]
    old_config: Option<PathBuf>,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(args: &RekeyArgs) -> Done {
    match &args.old_config {
        Some(old) if args.wrap => sealing(&args.node, || wrap(&args.node, old)),
        _ => rotate(args),
    }
}

fn rotate(args: &RekeyArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let first = RekeySpec { begin: true, new_recovery_key: args.new_recovery_key };
    let mut has_begun = run_rotation(&node, first)?;
    // An interrupted rotation may have kept the recovery key.
    if !has_begun && args.new_recovery_key {
        has_begun = run_rotation(&node, first)?;
    }
    if !has_begun {
        return print_line(
            "an interrupted key rotation was completed; to rotate the key again, rerun the command",
        );
    }
    if args.new_recovery_key {
        return print_line(
            "the recovery key was replaced; save the new one: watchword recovery-key show",
        );
    }
    print_note(
        "the recovery key is unchanged, and opens later backups; after a theft, use --new-recovery-key",
    );
    Ok(())
}

/// Runs a rotation to its end. Returns whether the `first` step has begun it.
fn run_rotation(node: &Connection, first: RekeySpec) -> Result<bool, Failure> {
    let mut at = node.call(ReplaceDataKey { body: first })?;
    let has_begun = at.begun;
    let bar = progress_bar(at.secrets, "{pos} of {len} secrets  {elapsed}");
    while !at.is_finished {
        bar.set_length(at.secrets);
        bar.set_position(at.secrets.saturating_sub(at.left));
        let told = at.waits_for.take();
        at = node.call(ReplaceDataKey { body: RekeySpec::step(false) })?;
        if let Some(reason) = at.waits_for.as_ref().filter(|reason| told.as_ref() != Some(*reason))
        {
            bar.suspend(|| print_note(&format!("waiting: {reason}")));
        }
    }
    bar.finish_and_clear();
    print_line(&replaced(&at))?;
    Ok(has_begun)
}

/// Describes the result of a replacement.
fn replaced(at: &RekeyView) -> String {
    let RekeyView { key, secrets, .. } = at;
    let all = match secrets {
        1 => "1 secret".to_owned(),
        _ => format!("{secrets} secrets"),
    };
    format!("{all} re-encrypted with data encryption key {key}; the nodes will delete the old key")
}

fn wrap(node: &NodeArgs, old_config: &Path) -> Done {
    let config = Config::read(&node.config)?;
    logging::start(&config.log)?;
    let (new, old) = (key_source(&config)?, Config::read_key_source(old_config)?);
    if new == old {
        let (file, old_config) = (node.config.display(), old_config.display());
        let reason = format!("[key] is identical in {file} and {old_config}; edit {file} first");
        return Err(Failure::new(reason));
    }
    check_private(&config.data_dir)?;
    // A running node would continue with the old configuration.
    if UnixStream::connect(config.admin_socket()).is_ok() {
        return Err(Failure::new("the node is running; stop it first"));
    }
    // This is also true if an earlier command was interrupted just after the change.
    if Keyring::load(&config.data_dir, &new).is_ok() {
        return print_line(&format!("the data encryption key is already wrapped by {new}"));
    }
    let keys = Keyring::load(&config.data_dir, &old).map_err(|error| {
        Failure::new(format!("using [key] from {}: {}", old_config.display(), chain(&error)))
    })?;
    keys.rewrap(&new)?;
    let run = how_to_run(&node.config);
    print_lines(&format!(
        "the data encryption key is now wrapped by {new}; start the node: {run}\n\
         {old} can still decrypt earlier copies of keyring.json"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_cluster_has_only_one_secret() {
        let said = |secrets| {
            let key = "0a1b2c3d".to_owned();
            replaced(&RekeyView {
                key,
                begun: false,
                secrets,
                left: 0,
                is_finished: true,
                waits_for: None,
            })
        };
        assert!(said(1).starts_with("1 secret re-encrypted with data encryption key 0a1b2c3d"));
        assert!(said(2).starts_with("2 secrets re-encrypted with data encryption key 0a1b2c3d"));
    }
}
