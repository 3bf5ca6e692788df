//! `upgrade`: shows which release each node runs, and finishes an upgrade.

use clap::Args;
use watchword_api::{FinishUpgrade, ShowUpgrade, UpgradeEnd, UpgradeView};

use crate::cli::terminal::output::{Format, FormatArgs, print_line, table};
use crate::cli::{Done, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword upgrade\n  watchword upgrade --finish\n\n\
                  Install the new release on one node after the other; logins go on. Until you finish the upgrade, the \
                  nodes decide as the old release does, and you can install that again. Afterwards you cannot.")]
pub(crate) struct UpgradeArgs {
    /// Finish the upgrade: turn on what is new; every node must run the new release
    #[arg(long)]
    finish: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(crate) fn run(args: &UpgradeArgs) -> Done {
    let view = match args.finish {
        true => args.node.call(FinishUpgrade { body: UpgradeEnd {} })?,
        false => args.node.call(ShowUpgrade {})?,
    };
    args.format.print(&view, |view| {
        let rows = view.nodes.iter().map(|node| {
            [
                node.node.to_string(),
                node.version.clone().unwrap_or_else(|| "does not answer".to_owned()),
                node.feature_level.map_or_else(String::new, |level| level.to_string()),
            ]
        });
        let mut table = table(&["NODE", "RELEASE", "UNDERSTANDS LEVEL"]);
        table.add_rows(rows);
        table
    })?;
    if args.format.format == Format::Json {
        return Ok(());
    }
    let UpgradeView { feature_level, newest, .. } = view;
    print_line(&match feature_level < newest {
        true => format!(
            "the cluster is at feature level {feature_level}; when every node understands level {newest}, run: \
             watchword upgrade --finish"
        ),
        false => format!("the cluster is at feature level {feature_level}, the newest"),
    })
}
