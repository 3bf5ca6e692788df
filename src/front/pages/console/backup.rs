//! Backups: the schedule, what each node has written, and one to download.

use axum::routing::get;
use watchword_api::{
    BACKUP_HOURS, BACKUPS_KEPT, BackupScheduleSpec, BackupSpec, NodeBackupView, ScheduleBackups,
    ShowBackups, StopBackups, TakeBackup,
};
use watchword_base::clock::{self, rfc3339};
use watchword_sign_in::PageResult;

use crate::console::component::{
    Action, Card, Cell, Field, Form, Table, Text, Tone, View, counted, figure, sentence,
};
use crate::console::shared::download;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

const KEEP_IT: &str = "Keep a copy outside the cluster: without it, nobody can restore a backup.";

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/backups", ShowBackups::NEEDS, get(show)),
        Route::new("/backups/download", TakeBackup::NEEDS, get_or_post(take)),
        Route::new("/backups/schedule", ScheduleBackups::NEEDS, get_or_post(schedule)),
        Route::new("/backups/stop", StopBackups::NEEDS, get_or_post(stop)),
    ]
}

async fn show(cx: ConsoleRequest) -> PageResult {
    let backups = cx.call(ShowBackups {}).await?;
    let take = Action::link("Download a backup", "backups/download").when(cx.may::<TakeBackup>());
    let view = View::new("Backups")
        .lead("A backup is one encrypted file with all people, methods and settings.");
    let may_change = cx.may::<ScheduleBackups>();
    let restore = Card::new("Restore").with(Text::new(
        "You need a backup only when all nodes are lost. Then run “watchword restore FILE” on a new host.",
    ));
    let Some(schedule) = backups.schedule else {
        let set_up = Action::link("Set up a schedule", "backups/schedule").first().when(may_change);
        let notice = Text::notice(
            Tone::Warn,
            "No backups are scheduled.",
            "If all nodes are lost and you have no backup, everybody must enrol again.",
        );
        return cx.show(view.offering(set_up.into_iter().chain(take)).with(notice).with(restore));
    };
    let actions = [
        Action::link("Change", "backups/schedule").about("the schedule"),
        Action::link("Stop", "backups/stop").about("the backups").dangerous(),
    ];
    let every = match schedule.every_hours {
        1 => "hour".to_owned(),
        hours => format!("{hours} hours"),
    };
    let kept = counted(schedule.keep.into(), "backup", "backups");
    let card = Card::new("Schedule")
        .offering(actions.into_iter().filter(|_| may_change))
        .with(Text::new(format!("Each node writes a backup every {every}, and keeps {kept}.")))
        .with(Table::new(&["Node", "State", "Latest backup", "Next"], backups.nodes.iter().map(row)))
        .with(Text::quiet(
            "Copy the files to a place that outlives the nodes. To choose their folder, set backup_dir in a node's own file.",
        ));
    cx.show(view.offering(take).with(card).with(restore))
}

fn row(node: &NodeBackupView) -> Vec<Cell> {
    let state = match &node.failure {
        Some(why) => Cell::pill(Tone::Bad, "failed").note(sentence(why)),
        None if node.is_overdue => Cell::pill(Tone::Bad, "overdue").note("Is the node running?"),
        None if node.is_due => Cell::pill(Tone::Plain, "due now").note("Reload in a moment."),
        None => Cell::pill(Tone::Good, "up to date"),
    };
    let file = node.file.as_ref().zip(node.bytes);
    let file = file.map(|(file, bytes)| format!("{file} ({} KB)", figure(bytes.div_ceil(1_000))));
    vec![
        Cell::text(node.name.clone().unwrap_or_else(|| format!("Node {}", node.node))),
        state,
        Cell::text(node.written.as_deref().unwrap_or("None yet")).note(file.unwrap_or_default()),
        Cell::time(&node.due),
    ]
}

async fn take(cx: ConsoleRequest) -> PageResult {
    let fields = download::passphrase_fields("Passphrase", KEEP_IT).map(Field::required);
    let view = View::new("Download a backup")
        .lead("With the file and its passphrase, somebody can read every secret.")
        .with(Card::of(Form::new(&cx, "Download it", fields).back("backups")));
    cx.ask(view, async {
        let body = BackupSpec { passphrase: download::required_passphrase(cx.form())?.into() };
        let backup = cx.call(TakeBackup { body }).await?;
        let name = format!("watchword-{}.backup", rfc3339(clock::now()).replace(':', ""));
        Ok(download::file(&name, "application/octet-stream", backup))
    })
    .await
}

async fn schedule(cx: ConsoleRequest) -> PageResult {
    let now = cx.call(ShowBackups {}).await?.schedule;
    let (hours, keep) = now.as_ref().map_or((24, 14), |now| (now.every_hours, now.keep));
    let wide =
        |range: std::ops::RangeInclusive<u32>| u64::from(*range.start())..=u64::from(*range.end());
    let numbers = [
        Field::number("hours", "Write a backup every", wide(BACKUP_HOURS), "hours")
            .sent_as(&["every_hours"])
            .value(hours.to_string()),
        Field::number("keep", "Each node keeps", wide(BACKUPS_KEPT), "backups")
            .hint("It deletes its older ones, and no other file.")
            .value(keep.to_string()),
    ];
    let passphrase = match now {
        Some(_) => download::passphrase_fields(
            "New passphrase",
            "Leave it empty to keep the present one. Earlier backups keep theirs.",
        ),
        None => download::passphrase_fields("Passphrase", KEEP_IT).map(Field::required),
    };
    let form = Form::new(&cx, "Save", numbers.into_iter().chain(passphrase)).back("backups");
    let view = View::new("Schedule of backups")
        .lead("Each node writes a backup when you save, and then at this interval.");
    cx.ask(view.with(Card::of(form)), async {
        let form = cx.form();
        let body = BackupScheduleSpec {
            every_hours: form.parsed("hours")?,
            keep: form.parsed("keep")?,
            passphrase: download::passphrase(form)?.map(Into::into),
        };
        cx.call(ScheduleBackups { body }).await?;
        cx.done("backups", "The schedule is saved. Each node writes a backup now.")
    })
    .await
}

async fn stop(cx: ConsoleRequest) -> PageResult {
    let what = "The nodes write no more backups, and forget the passphrase. The files stay.";
    let view = cx.warning("Stop the scheduled backups?".to_owned(), what, "Stop them", "backups");
    cx.ask(view, async {
        cx.call(StopBackups {}).await?;
        cx.done("backups", "The scheduled backups are stopped.")
    })
    .await
}
