//! `upgrade`: shows which release each node runs, and finishes an upgrade.

use clap::Args;
use watchword_api::{FinishUpgrade, ShowUpgrade, UpgradeEnd, UpgradeView};

use crate::cli::terminal::output::{Format, FormatArgs, print_line, table};
use crate::cli::{Done, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  \
                        watchword upgrade\n  \
                        watchword upgrade --finish\n\n\
                        Install the new release on one node at a time; sign-ins are not \
                        interrupted. Until you finish the upgrade, the nodes remain compatible \
                        with the previous release and you can roll back. Finishing the upgrade \
                        cannot be undone.")]
pub(crate) struct UpgradeArgs {
    /// Finish the upgrade and enable new features; all nodes must be running the new release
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
                node.version.clone().unwrap_or_else(|| "not responding".to_owned()),
                node.feature_level.map_or_else(String::new, |level| level.to_string()),
            ]
        });
        let mut table = table(&["NODE", "RELEASE", "SUPPORTED LEVEL"]);
        table.add_rows(rows);
        table
    })?;
    if args.format.format == Format::Json {
        return Ok(());
    }
    let UpgradeView { feature_level, newest, .. } = view;
    print_line(&match feature_level < newest {
        true => format!(
            "the cluster is at feature level {feature_level}; when all nodes support level \
             {newest}, run: watchword upgrade --finish"
        ),
        false => format!("the cluster is at the latest feature level ({feature_level})"),
    })
}
