//! `upgrade`: shows which release each node runs, and finishes an upgrade.

use clap::Args;
use serde::Serialize;
use watchword_api::{
    FinishUpgrade, PostponeUpgrade, Postponement, PreviewUpgrade, ShowUpgrade, UpgradeEnd,
    UpgradePreview, UpgradeView,
};

use crate::Failure;
use crate::client::connection::Connection;
use crate::terminal::output::{Format, FormatArgs, print_line, table};
use crate::terminal::output::{print_json, print_note};
use crate::{Done, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  \
                        watchword upgrade\n  \
                        watchword upgrade --finish\n  \
                        watchword upgrade --postpone 30\n\n\
                        Install the new release on one node at a time; sign-ins are not \
                        interrupted. Until you finish the upgrade, the nodes remain compatible \
                        with the previous release and you can roll back. Finishing the upgrade \
                        cannot be undone. It happens automatically seven days after the last node \
                        was upgraded, unless an owner postpones it.")]
pub struct UpgradeArgs {
    /// Finish the upgrade and enable new features; all nodes must be running the new release
    #[arg(long)]
    finish: bool,
    /// Domain names to add to the user.realms setting, or none
    #[arg(long, value_name = "REALM,…", value_delimiter = ',', requires = "finish")]
    keep_realms: Option<Vec<String>>,
    /// Do not finish the upgrade automatically for this many days (at most 90)
    #[arg(long, value_name = "DAYS", conflicts_with = "finish")]
    postpone: Option<u16>,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

/// The output for programs.
#[derive(Serialize)]
struct Report {
    #[serde(flatten)]
    view: UpgradeView,
    #[serde(flatten)]
    preview: UpgradePreview,
}

pub fn run(args: &UpgradeArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let mut view = node.call(ShowUpgrade {})?;
    let preview = preview(&node, &view);
    if args.finish {
        let without_none = |all: Vec<String>| all.into_iter().filter(|it| it != "none").collect();
        let body = UpgradeEnd { keep_realms: args.keep_realms.clone().map(without_none) };
        view = node.call(FinishUpgrade { body })?;
    }
    if let Some(days) = args.postpone {
        view = node.call(PostponeUpgrade { body: Postponement { days } })?;
    }
    if args.format.format == Format::Json {
        return print_json(&Report { view, preview });
    }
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
    print_preview(&preview)?;
    if let Some(time) = &view.finishes_at {
        let by = view.postponed_by.as_ref().map(|name| format!(" (postponed by {name})"));
        print_line(&format!(
            "the upgrade finishes automatically at {time}{}; to keep the way back open, run: \
             watchword upgrade --postpone DAYS",
            by.unwrap_or_default()
        ))?;
    }
    let UpgradeView { feature_level, newest, limited_administrators, .. } = view;
    for name in limited_administrators {
        print_line(&format!(
            "{name} signs in with a directory password and a phone, which is not enough for all \
             permissions of their role; add an app with: watchword method invite {name}"
        ))?;
    }
    print_line(&match feature_level < newest {
        true => format!(
            "the cluster is at feature level {feature_level}; when all nodes support level \
             {newest}, run: watchword upgrade --finish"
        ),
        false => format!("the cluster is at the latest feature level ({feature_level})"),
    })
}

/// A role may not see users. That must not stop an upgrade.
fn preview(node: &Connection, view: &UpgradeView) -> UpgradePreview {
    if view.feature_level >= view.newest {
        return UpgradePreview::default();
    }
    node.call(PreviewUpgrade {}).unwrap_or_else(|Failure(reason)| {
        print_note(&format!("watchword: warning: cannot list who loses access: {reason}"));
        UpgradePreview::default()
    })
}

fn print_preview(preview: &UpgradePreview) -> Done {
    for effect in &preview.effects {
        print_line("")?;
        print_line(effect.code.explanation())?;
        print_line(&format!("  {}", effect.affected.join(", ")))?;
    }
    if !preview.effects.is_empty() {
        print_line("")?;
    }
    Ok(())
}
