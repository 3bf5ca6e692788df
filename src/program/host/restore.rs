//! `restore`: makes a node from backups, for good or as a rehearsal.

use std::path::{Path, PathBuf};

use clap::Args;
use watchword_admin::restore_alerts;
use watchword_backup::Inventory;
use watchword_base::clock::{self, rfc3339};
use watchword_cli::terminal::output::{counted, print_lines};
use watchword_cli::terminal::passphrase::PassphraseArgs;
use watchword_cli::{Done, Failure, NodeArgs};
use watchword_core::State;
use watchword_core::gap::Gap;
use watchword_core::time::Timestamp;
use watchword_node::config::Config;
use watchword_node::restore::{
    self, GoBack, ReplacedKeys, Restored, RestoredIdentity, SavedCluster,
};
use watchword_node::{Mode, NodeError, logging};

use super::backup_source::{contents, unlock};
use super::gap::{self, StopArgs, parse_time};
use super::init::not_made;
use super::naming::NamingArgs;
use super::service::how_to_run;
use super::{node_runtime, ownership, saved_logs, serve};

#[derive(Args)]
#[command(after_help = "Example:\n  \
                  watchword restore /var/backups/watchword /mnt/mirror --lost-nodes all \
                  --stopped-at 2027-01-31T09:30:00Z\n\n\
                  Creates the first node of the cluster from the latest backup and all journals in \
                  the folders. Stop the old nodes first, and join new ones afterwards. The restored \
                  node stops old nodes that return, so use --rehearse for a test.")]
pub(crate) struct RestoreArgs {
    /// Backup folders of any nodes and mirrors, or a backup file in one
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,
    /// IDs of the full nodes, which you confirm as lost, or `all`
    #[arg(long, value_name = "ID,…", num_args = 0..=1, default_missing_value = "all")]
    lost_nodes: Option<String>,
    /// Test the restore: run a temporary copy on loopback, which can reach nothing
    #[arg(long, conflicts_with_all = ["lost_nodes", "new_identity"])]
    rehearse: bool,
    #[command(flatten)]
    stop: StopArgs,
    /// Go back to this time, but keep later revocations
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    until: Option<Timestamp>,
    /// Replace the cluster's ID, CA and keys, because a host was compromised
    #[arg(long)]
    new_identity: bool,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    /// Confirm that this host's clock is correct even though the backup contains later timestamps
    #[arg(long)]
    accept_clock: bool,
    #[command(flatten)]
    naming: NamingArgs,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn restore(args: &RestoreArgs) -> Done {
    if args.rehearse {
        return rehearse(args);
    }
    ownership::making(&args.node, || restore_for_good(args))
}

fn restore_for_good(args: &RestoreArgs) -> Done {
    let config = Config::read(&args.node.config)?;
    logging::start(&config.log)?;
    let naming = args.naming.naming(&config);
    restore::prepare(&config, &naming).map_err(|error| not_made(error, &args.node.config))?;
    let inventory = Inventory::find(&args.paths, Some(&config.backup_folder()))?;
    let kind = identity_kind(args, &inventory)?;
    let saved = load(args, inventory, Some(&config), &config.data_dir)?;
    if let Some(named) = &args.lost_nodes {
        check_lost(named, saved.state())?;
    }
    let gap = saved.gap(args.stop.read(saved.last_known)?);
    let had_witness = saved.state().nodes().present().any(|(_, node)| node.is_witness);
    let mut lines = describe(&saved, &gap);
    let restored =
        node_runtime()?.block_on(restore::restore(&config, saved, gap, kind, &naming))?;
    lines.extend(consequences(&restored.state));
    lines.extend(describe_identity(&restored, kind, &config));
    lines.push(format!("Start the node: {}", how_to_run(&args.node.config)));
    lines.push(format!(
        "Then create a join token for the other nodes: watchword token create --config {}",
        args.node.config.display()
    ));
    if had_witness {
        lines.push(
            "The witness must also rejoin with an empty data directory; add --witness to create its \
             join token."
                .to_owned(),
        );
    }
    print_lines(&lines.join("\n"))
}

/// The node's file is needed only for its key and its backup folder, so there may be none.
fn rehearse(args: &RestoreArgs) -> Done {
    let own = Config::read(&args.node.config).ok();
    let directory = tempfile::Builder::new().prefix("watchword-rehearsal-").tempdir()?;
    let (config, file) = restore::rehearsal_config(directory.path())?;
    logging::start(&config.log)?;
    let naming = args.naming.naming(&config);
    restore::prepare(&config, &naming)?;
    let inventory = Inventory::find(&args.paths, None)?;
    let saved = load(args, inventory, own.as_ref(), &config.data_dir)?;
    let gap = saved.gap(args.stop.stopped_at.or(Some(saved.last_known)));
    let mut lines = describe(&saved, &gap);
    let restoring = restore::restore(&config, saved, gap, RestoredIdentity::Rehearsal, &naming);
    lines.extend(consequences(&node_runtime()?.block_on(restoring)?.state));
    lines.push(format!(
        "This is a rehearsal. The copy listens on loopback, and cannot reach directories, providers or \
         nodes. Ctrl-C deletes it.\n\
         To look at it, add this to any command: --config {}",
        file.display()
    ));
    print_lines(&lines.join("\n"))?;
    serve::run(&config, &file, Mode::Member, false)
}

/// There is no default, because a restore in a laboratory could stop production. A file of an earlier release
/// has one, as its manual shows: its restore gets a new ID, and so can stop nothing.
fn identity_kind(args: &RestoreArgs, inventory: &Inventory) -> Result<RestoredIdentity, Failure> {
    let is_released = inventory.named.as_ref().is_some_and(|base| base.header.epoch.is_none());
    if args.lost_nodes.is_none() && !is_released {
        return Err(Failure::new(
            "a restored node stops the cluster's other nodes; to confirm that they are lost, add \
             --lost-nodes all, or to test the backup, add --rehearse",
        ));
    }
    if args.new_identity {
        return Ok(RestoredIdentity::NewKeys);
    }
    Ok(if args.lost_nodes.is_some() {
        RestoredIdentity::Same
    } else {
        RestoredIdentity::NewAuthority
    })
}

fn load(
    args: &RestoreArgs,
    inventory: Inventory,
    config: Option<&Config>,
    directory: &Path,
) -> Result<SavedCluster, Failure> {
    // Users of earlier releases name an old file in order to go back to it.
    let outdated = inventory.named.clone().filter(|named| {
        named.header.epoch.is_none()
            && inventory.latest().is_some_and(|it| it.header != named.header)
    });
    let go_back = args.until.map(GoBack::ToTime).or(outdated.map(GoBack::ToBase));
    let backups = unlock(inventory, &args.passphrase, config)?;
    let saved = SavedCluster::load(&backups, go_back.as_ref(), args.accept_clock, directory);
    Ok(saved.map_err(NodeError::from)?)
}

/// Refuses unless the operator has `named` all full nodes of `state`.
fn check_lost(named: &str, state: &State) -> Done {
    if named.trim() == "all" {
        return Ok(());
    }
    let ids: Vec<&str> = named.split(',').map(str::trim).collect();
    let others = state.nodes().full().filter(|(id, _)| !ids.contains(&&*id.to_string()));
    let others: Vec<_> =
        others.map(|(id, node)| format!("node {id} at {}", node.address)).collect();
    if others.is_empty() {
        return Ok(());
    }
    Err(Failure::new(format!(
        "--lost-nodes does not name {}; if a node still has its data, start it or use `watchword \
         recover`; no changes were made",
        others.join(", ")
    )))
}

fn describe(saved: &SavedCluster, gap: &Gap) -> Vec<String> {
    let mut lines = vec![
        format!("restored up to {} (log entry {})", rfc3339(saved.restored_to), saved.index),
        format!(
            "restored: {} from cluster {}; the last change is from {}",
            contents(saved.state()),
            saved.state().nodes().cluster(),
            saved.source.display()
        ),
    ];
    lines.extend(saved_logs::describe_restored(saved));
    lines.extend(saved.notes.iter().map(|note| format!("Note: {note}.")));
    lines.extend(gap::describe(gap));
    lines
}

/// What users will notice.
fn consequences(state: &State) -> Vec<String> {
    let now = clock::now();
    let mut lines: Vec<_> =
        restore_alerts(state).iter().map(|alert| alert.text_with_command()).collect();
    lines.extend(
        state
            .leases()
            .lost_until(now)
            .map(|until| watchword_api::lost_leases_note(&rfc3339(until)).to_string()),
    );
    if let Some(from) = state.totp_accepted_from().filter(|from| *from > now) {
        lines.push(format!("TOTP passcodes are rejected until {}.", rfc3339(from)));
    }
    let skipped = counted(state.settings().hotp_look_ahead(), "passcode");
    lines.push(format!(
        "HOTP counters were advanced by {skipped}: users skip those, and after a long gap enter the \
         next two in a row."
    ));
    let kept = state.withheld().count();
    if kept > 0 {
        lines.push(format!(
            "Still in effect: {}, such as deleted users; to undo any before you finish the review, \
             run: watchword restore-review revocations",
            counted(kept, "later revocation")
        ));
    }
    lines
}

fn describe_identity(restored: &Restored, kind: RestoredIdentity, config: &Config) -> Vec<String> {
    let mut lines = vec![format!("This is node {}.", restored.node)];
    if kind == RestoredIdentity::Same {
        return lines;
    }
    lines.push(
        "The cluster has a new ID, so it cannot stop old nodes; make sure that none starts again. Backups of the old ID never expire, so delete them when you no longer need them."
            .to_owned(),
    );
    if config.node.cluster.is_some() {
        lines.push(format!(
            "On all nodes, set [node] cluster = \"{}\".",
            restored.state.nodes().cluster()
        ));
    }
    if let Some(ReplacedKeys { exposed_secrets, has_new_saml_key, .. }) = &restored.replaced {
        lines.push(format!(
            "The data encryption key, signing keys and recovery key are new; to save that, run: \
             watchword recovery-key show\n\
             Still to be replaced: {}; to list them, run: watchword security exposed-secrets",
            counted(*exposed_secrets, "secret")
        ));
        if *has_new_saml_key {
            lines.push("SAML applications need the new signing certificate.".to_owned());
        }
    }
    lines
}
