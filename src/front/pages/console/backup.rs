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

const KEEP_IT: &str =
    "Store the passphrase outside the cluster. Backups cannot be restored without it.";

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
    let take = Action::link("Download backup", "backups/download").when(cx.may::<TakeBackup>());
    let view = View::new("Backups")
        .lead("A backup is an encrypted file containing all users, methods and settings. Scheduled backups also save the audit and sign-in logs.");
    let may_change = cx.may::<ScheduleBackups>();
    let restore = Card::new("Restore").with(Text::new(
        "A restore is needed only if all nodes are lost. To restore, run “watchword restore \
         FILE” on a new host.",
    ));
    let Some(schedule) = backups.schedule else {
        let set_up = Action::link("Schedule backups", "backups/schedule").first().when(may_change);
        let notice = Text::notice(
            Tone::Warn,
            "No backups are scheduled.",
            "If all nodes are lost and no backup exists, all users must re-enrol.",
        );
        return cx.show(view.offering(set_up.into_iter().chain(take)).with(notice).with(restore));
    };
    let actions = [
        Action::link("Edit", "backups/schedule").about("schedule"),
        Action::link("Stop", "backups/stop").about("scheduled backups").dangerous(),
    ];
    let every = match schedule.every_hours {
        1 => "hour".to_owned(),
        hours => format!("{hours} hours"),
    };
    let kept = counted(schedule.keep.into(), "backup", "backups");
    let card = Card::new("Schedule")
        .offering(actions.into_iter().filter(|_| may_change))
        .with(Text::new(format!("Each node creates a backup every {every} and retains {kept}.")))
        .with(Table::new(
            &["Node", "Status", "Latest backup", "Next backup"],
            backups.nodes.iter().map(row),
        ))
        .with(Text::quiet(
            "Copy the backup folder to storage outside the cluster. To change the folder, \
             set backup_dir in the node's configuration file.",
        ));
    cx.show(view.offering(take).with(card).with(restore))
}

fn row(node: &NodeBackupView) -> Vec<Cell> {
    let state = match &node.failure {
        Some(why) => Cell::pill(Tone::Bad, "failed").note(sentence(why)),
        None if node.is_overdue => {
            Cell::pill(Tone::Bad, "overdue").note("Check that the node is running.")
        }
        None if node.is_due => {
            Cell::pill(Tone::Plain, "due now").note("Refresh the page in a moment.")
        }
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
    let view = View::new("Download backup")
        .lead("Anyone with the backup file and its passphrase can read all secrets. The file does not include the audit and sign-in logs.")
        .with(Card::of(Form::new(&cx, "Download backup", fields).back("backups")));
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
        Field::number("hours", "Backup interval", wide(BACKUP_HOURS), "hours")
            .sent_as(&["every_hours"])
            .value(hours.to_string()),
        Field::number("keep", "Retention per node", wide(BACKUPS_KEPT), "backups")
            .hint("Each node deletes its own older backups. Other files are not affected.")
            .value(keep.to_string()),
    ];
    let passphrase = match now {
        Some(_) => download::passphrase_fields(
            "New passphrase",
            "Leave blank to keep the current passphrase. Existing backups keep their original \
             passphrase.",
        ),
        None => download::passphrase_fields("Passphrase", KEEP_IT).map(Field::required),
    };
    let form = Form::new(&cx, "Save", numbers.into_iter().chain(passphrase)).back("backups");
    let view = View::new("Backup schedule").lead(
        "Each node creates a backup when you change the schedule, and then at the specified \
         interval.",
    );
    cx.ask(view.with(Card::of(form)), async {
        let form = cx.form();
        let body = BackupScheduleSpec {
            every_hours: form.parsed("hours")?,
            keep: form.parsed("keep")?,
            passphrase: download::passphrase(form)?.map(Into::into),
        };
        cx.call(ScheduleBackups { body }).await?;
        cx.done("backups", "Schedule saved.")
    })
    .await
}

async fn stop(cx: ConsoleRequest) -> PageResult {
    let what = "No more backups will be created and the stored passphrase will be deleted. Existing backup \
     files are kept.";
    let view = cx.warning("Stop scheduled backups?".to_owned(), what, "Stop backups", "backups");
    cx.ask(view, async {
        cx.call(StopBackups {}).await?;
        cx.done("backups", "Scheduled backups stopped.")
    })
    .await
}
