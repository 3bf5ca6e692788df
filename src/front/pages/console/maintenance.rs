//! Rare work on the whole cluster: the end of an upgrade, and a new data key.

use axum::routing::get;
use watchword_api::{
    FinishUpgrade, NodeRelease, POSTPONEMENT_DAYS_MAX, PostponeUpgrade, Postponement,
    PreviewUpgrade, RekeySpec, ReplaceDataKey, ScheduleBackups, ShowUpgrade, UpgradeEffect,
    UpgradeEnd,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, Table, Text, Tone, View,
};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

const PAGE: &str = "nodes/maintenance";

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/nodes/maintenance", ShowUpgrade::NEEDS, get(show)),
        Route::new("/nodes/upgrade", FinishUpgrade::NEEDS, get_or_post(finish_upgrade)),
        Route::new("/nodes/postpone", PostponeUpgrade::NEEDS, get_or_post(postpone_upgrade)),
        Route::new("/nodes/rekey", ReplaceDataKey::NEEDS, get_or_post(rekey)),
    ]
}

async fn show(cx: ConsoleRequest) -> PageResult {
    let upgrade = cx.call(ShowUpgrade {}).await?;
    let row = |node: &NodeRelease| {
        let state = match node.feature_level {
            None => Cell::pill(Tone::Bad, "not responding"),
            Some(level) if level < upgrade.newest => Cell::pill(Tone::Warn, "outdated"),
            Some(_) => Cell::pill(Tone::Good, "up to date"),
        };
        let release = Cell::text(node.version.clone().unwrap_or_default());
        vec![Cell::text(format!("Node {}", node.node)), release, state]
    };
    let is_open = upgrade.feature_level < upgrade.newest;
    let finish = Action::link("Finish upgrade", "nodes/upgrade").first();
    let releases = Card::new("Versions")
        .offering(finish.when(is_open && cx.may::<FinishUpgrade>()))
        .with(Text::new(match is_open {
            true => {
                "New features remain disabled until all nodes run this version and you finish the \
             upgrade."
            }
            false => "All features in this version are enabled.",
        }))
        .with(Table::new(&["Node", "Version", "Status"], upgrade.nodes.iter().map(row)));
    let schedule = upgrade.finishes_at.as_deref().map(|time| {
        let postponed_by = Cell::text(upgrade.postponed_by.clone().unwrap_or_default());
        let postpone = Action::link("Postpone upgrade", "nodes/postpone");
        Card::new("Automatic finish")
            .offering(postpone.when(cx.may::<PostponeUpgrade>()))
            .with(Text::new("Some security fixes stay off until the upgrade is finished."))
            .with(Table::new(&["Time", "Postponed by"], [vec![Cell::time(time), postponed_by]]))
    });
    let replace = Action::link("Rotate data encryption key", "nodes/rekey");
    let key = Card::new("Data encryption key")
        .with(Text::new(
            "The data encryption key protects all stored secrets. Rotate it if a node's disk or \
             key may have been compromised.",
        ))
        .with(Actions::new(replace.when(cx.may::<ReplaceDataKey>())));
    cx.show(View::new("Upgrade and key rotation").with(releases).with_all(schedule).with(key))
}

async fn finish_upgrade(cx: ConsoleRequest) -> PageResult {
    let what = "This enables the new features. Afterwards, nodes cannot be rolled back to the previous \
         version.";
    let form = Form::new(&cx, "Finish upgrade", []).dangerous().back(PAGE);
    let view = View::new("Finish the upgrade?").with_all(consequences(&cx).await?);
    cx.ask(view.with(Card::of(Text::new(what)).with(form)), async {
        let body = UpgradeEnd { keep_realms: None };
        cx.call(FinishUpgrade { body }).await?;
        cx.done(PAGE, "Upgrade complete.")
    })
    .await
}

async fn postpone_upgrade(cx: ConsoleRequest) -> PageResult {
    let what =
        "Until the upgrade is finished, you can roll back, and some security fixes stay off.";
    let days = Field::number("days", "Finish after", 1..=POSTPONEMENT_DAYS_MAX.into(), "days");
    let form = Form::new(&cx, "Postpone upgrade", [days]).back(PAGE);
    let view = View::new("Postpone the upgrade?").with(Card::of(Text::new(what)).with(form));
    cx.ask(view, async {
        let body = Postponement { days: cx.form().parsed("days")? };
        cx.call(PostponeUpgrade { body }).await?;
        cx.done(PAGE, "Upgrade postponed.")
    })
    .await
}

async fn consequences(cx: &ConsoleRequest) -> Result<Option<Card>, PageError> {
    let Some(preview) = cx.call_if_allowed(PreviewUpgrade {}).await? else {
        let text = Text::new("To list these users, you need permission to view users.");
        return Ok(Some(Card::new("Affected users").with(text)));
    };
    Ok(effects(&preview.effects))
}

fn effects(effects: &[UpgradeEffect]) -> Option<Card> {
    if effects.is_empty() {
        return None;
    }
    let mut card = Card::new("Changed defaults");
    for effect in effects {
        card = card.with(Text::new(effect.code.explanation()));
        card = card.with(Text::quiet(effect.affected.join(", ")));
    }
    Some(card)
}

async fn rekey(cx: ConsoleRequest) -> PageResult {
    let what = "All nodes must be online. Sign-ins are not interrupted. Keep this page open until the \
     rotation completes; if it is interrupted, start it again. The old key can still decrypt \
     existing backups.";
    let replace = Field::check("new_recovery_key", "Also replace the recovery key", false).hint(
        "Select this if either key may be stolen. The recovery key opens later backups, too.",
    );
    let fields = cx.may::<ScheduleBackups>().then_some(replace);
    let form = Form::new(&cx, "Rotate data encryption key", fields).dangerous().back(PAGE);
    let view =
        View::new("Rotate the data encryption key?").with(Card::of(Text::new(what)).with(form));
    cx.ask(view, async {
        let new_recovery_key = cx.form().has("new_recovery_key");
        let first = RekeySpec { begin: true, new_recovery_key };
        let mut at = cx.call(ReplaceDataKey { body: first }).await?;
        let has_begun = at.begun;
        while !at.is_finished {
            if let Some(reason) = at.waits_for {
                let why = format!("the old key cannot be retired yet: {reason}. Try again later");
                return Err(PageError::refused(why));
            }
            at = cx.call(ReplaceDataKey { body: RekeySpec::step(false) }).await?;
        }
        let rotated = "Data encryption key rotated. All secrets are now encrypted with the new key.";
        if !new_recovery_key {
            return cx.done(PAGE, &format!("{rotated} The recovery key is unchanged."));
        }
        if !has_begun {
            let why = "an interrupted rotation was completed first. Rotate again to replace the recovery key";
            return Err(PageError::refused(why));
        }
        cx.done("backups", &format!("{rotated} Save the new recovery key."))
    })
    .await
}
