//! Rare work on the whole cluster: the end of an upgrade, and a new data key.

use axum::routing::get;
use watchword_api::{
    FinishUpgrade, NodeRelease, RekeySpec, ReplaceDataKey, ShowUpgrade, UpgradeEnd,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Actions, Card, Cell, Table, Text, Tone, View};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

const PAGE: &str = "nodes/maintenance";

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/nodes/maintenance", ShowUpgrade::NEEDS, get(show)),
        Route::new("/nodes/upgrade", FinishUpgrade::NEEDS, get_or_post(finish_upgrade)),
        Route::new("/nodes/rekey", ReplaceDataKey::NEEDS, get_or_post(rekey)),
    ]
}

async fn show(cx: ConsoleRequest) -> PageResult {
    let upgrade = cx.call(ShowUpgrade {}).await?;
    let row = |node: &NodeRelease| {
        let state = match node.feature_level {
            None => Cell::pill(Tone::Bad, "does not answer"),
            Some(level) if level < upgrade.newest => Cell::pill(Tone::Warn, "older"),
            Some(_) => Cell::pill(Tone::Good, "current"),
        };
        let release = Cell::text(node.version.clone().unwrap_or_default());
        vec![Cell::text(format!("Node {}", node.node)), release, state]
    };
    let is_open = upgrade.feature_level < upgrade.newest;
    let finish = Action::link("Finish the upgrade", "nodes/upgrade").first();
    let releases = Card::new("Releases")
        .offering(finish.when(is_open && cx.may::<FinishUpgrade>()))
        .with(Text::new(match is_open {
            true => "New features stay off until every node runs this release, and you finish the upgrade.",
            false => "All features of this release are on.",
        }))
        .with(Table::new(&["Node", "Release", "State"], upgrade.nodes.iter().map(row)));
    let replace = Action::link("Replace the data key", "nodes/rekey");
    let key = Card::new("Data key")
        .with(Text::new(
            "It encrypts every secret. Replace it if a node's disk or key may be in other hands.",
        ))
        .with(Actions::new(replace.when(cx.may::<ReplaceDataKey>())));
    cx.show(View::new("Upgrade and data key").with(releases).with(key))
}

async fn finish_upgrade(cx: ConsoleRequest) -> PageResult {
    let what =
        "This turns the new features on. Afterwards no node can go back to the earlier release.";
    cx.ask(cx.warning("Finish the upgrade?".to_owned(), what, "Finish it", PAGE), async {
        cx.call(FinishUpgrade { body: UpgradeEnd {} }).await?;
        cx.done(PAGE, "The upgrade is finished.")
    })
    .await
}

async fn rekey(cx: ConsoleRequest) -> PageResult {
    let what = "Every node must answer. Sign-ins go on. Keep this page open until it is done; \
                if it is interrupted, press the button again. The old key still opens old backups.";
    cx.ask(cx.warning("Replace the data key?".to_owned(), what, "Replace it", PAGE), async {
        let step = |begin| cx.call(ReplaceDataKey { body: RekeySpec { begin } });
        let mut at = step(true).await?;
        while !at.is_finished {
            if let Some(reason) = at.waits_for {
                let why = format!("the old key must stay for now: {reason}. Try again in a while");
                return Err(PageError::refused(why));
            }
            at = step(false).await?;
        }
        cx.done(PAGE, "All secrets are encrypted under the new data key.")
    })
    .await
}
