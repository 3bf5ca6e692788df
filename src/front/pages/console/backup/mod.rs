//! Backups: the schedule, what each node has written, and one to download.

mod copies;
mod recovery_key;

use std::time::Duration;

use axum::routing::get;
use watchword_api::{
    AddMirror, BACKUP_HOURS, BACKUP_HOURS_DEFAULT, BACKUPS_KEPT, BACKUPS_KEPT_DEFAULT,
    BackupScheduleSpec, BackupSpec, ConfirmRecoveryKey, NodeBackupView, ReplaceRecoveryKey,
    ScheduleBackups, ShowBackups, ShowRecoveryKey, StopBackups, TakeBackup,
};
use watchword_base::clock::{self, in_words, rfc3339};
use watchword_sign_in::PageResult;

use crate::console::component::{
    Action, Card, Cell, Field, Form, Table, Text, Tone, View, figure, sentence,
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
        Route::new("/backups/mirrors/add", AddMirror::NEEDS, get_or_post(copies::add_mirror)),
        Route::new(
            "/backups/mirrors/revoke",
            ShowBackups::NEEDS,
            get_or_post(copies::revoke_mirror),
        ),
        Route::new(
            "/backups/recovery-key",
            ShowRecoveryKey::NEEDS,
            get_or_post(recovery_key::show),
        ),
        Route::new(
            "/backups/recovery-key/confirm",
            ConfirmRecoveryKey::NEEDS,
            get_or_post(recovery_key::confirm),
        ),
        Route::new(
            "/backups/recovery-key/replace",
            ReplaceRecoveryKey::NEEDS,
            get_or_post(recovery_key::replace),
        ),
    ]
}

async fn show(cx: ConsoleRequest) -> PageResult {
    let backups = cx.call(ShowBackups {}).await?;
    let take = Action::link("Download backup", "backups/download").when(cx.may::<TakeBackup>());
    let view = View::new("Backups")
        .lead("Each node continuously saves all users, methods, settings and logs, encrypted with the recovery key.");
    let may_change = cx.may::<ScheduleBackups>();
    let restore = Card::new("Restore").with(Text::new(
        "A restore is needed only if all nodes are lost. To restore, run “watchword restore \
         FOLDER --lost-nodes all” on a new host. To practise, use --rehearse instead.",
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
    let kept =
        in_words(Duration::from_hours(u64::from(schedule.every_hours) * u64::from(schedule.keep)));
    let card = Card::new("Schedule")
        .offering(actions.into_iter().filter(|_| may_change))
        .with(Text::new(format!("Each node creates a full backup every {every}, saves each change in between, and keeps both for {kept}.")))
        .with(Table::new(
            &["Node", "Status", "Latest backup", "Next backup"],
            backups.nodes.iter().map(row),
        ))
        .with(Text::quiet(
            "To change a node's backup folder, set backup_dir in its configuration file.",
        ));
    let point = &backups.recovery_point;
    let mut view = view.offering(take);
    if point.is_key_unsaved {
        let why = "Without it, no backup can be restored if all nodes are lost.";
        let notice = Text::notice(Tone::Warn, "The recovery key is not saved yet.", why);
        view = view.with(notice.link("Save recovery key", "backups/recovery-key"));
    }
    let cards = [
        copies::recovery_point(point),
        copies::card(&cx, &point.copies),
        card,
        recovery_key::card(point.is_key_unsaved),
        restore,
    ];
    cx.show(view.with_all(cards))
}

fn row(node: &NodeBackupView) -> Vec<Cell> {
    let state = match node.failure.as_ref().or(node.journal_failure.as_ref()) {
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
    let (hours, keep) = now
        .as_ref()
        .map_or((BACKUP_HOURS_DEFAULT, BACKUPS_KEPT_DEFAULT), |now| (now.every_hours, now.keep));
    let wide =
        |range: std::ops::RangeInclusive<u32>| u64::from(*range.start())..=u64::from(*range.end());
    let numbers = [
        Field::number("hours", "Backup interval", wide(BACKUP_HOURS), "hours")
            .sent_as(&["every_hours"])
            .value(hours.to_string()),
        Field::number("keep", "Retention per node", wide(BACKUPS_KEPT), "backups")
            .hint("A backup is kept for this many intervals. Other files in the folder are not affected.")
            .value(keep.to_string()),
    ];
    let hint = if now.is_some() {
        "Leave blank to keep the current recovery key. Existing backups keep their original key."
    } else {
        "Leave blank to generate a recovery key."
    };
    let passphrase = download::passphrase_fields("Passphrase", hint);
    let passphrase = Field::folded("Custom recovery key", passphrase);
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
    let what = "No more backups will be created and the stored recovery key will be deleted. Existing backup \
     files are kept.";
    let view = cx.warning("Stop scheduled backups?".to_owned(), what, "Stop backups", "backups");
    cx.ask(view, async {
        cx.call(StopBackups {}).await?;
        cx.done("backups", "Scheduled backups stopped.")
    })
    .await
}
