//! `settings …`: shows and changes the settings of the cluster.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use watchword_api::{
    DryRun, EditSettings, ListSettings, ListSettingsHistory, RollBackSettings, SettingView,
    SettingsEdit, SettingsView, picture_uri, without_secret,
};
use watchword_core::settings::{Kind, Setting, Value};

use super::configuration::{self, Content, FileArgs, Request};
use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::input::read_file;
use crate::terminal::output::{Format, print_exactly, print_line, print_note, table};
use crate::{Done, Failure, ListArgs, NodeArgs};

/// The settings whose change can shut users out or delete records, each with the question that follows the warning.
const CONFIRMED: [(&str, &str); 4] = [
    ("app.url", "Change the public URL?"),
    ("user.inactive_days", "Disable these users?"),
    ("history.days", "Shorten the retention?"),
    ("audit.days", "Shorten the retention?"),
];

#[derive(Subcommand)]
pub enum SettingsCommand {
    /// List all settings with their allowed values and descriptions
    #[command(after_help = "Example:\n  watchword settings show --format json")]
    Show(ListArgs),
    /// Print the value of a setting
    Get(GetArgs),
    /// Change a setting
    Set(SetSettingArgs),
    /// Preview the changes that `apply` would make
    Plan(PlanArgs),
    /// Apply settings from a file as a single transaction
    Apply(ApplyArgs),
    /// Show recent changes to settings
    #[command(after_help = "Example:\n  watchword settings history --format json")]
    History(ListArgs),
    /// Roll back settings to an earlier revision
    Rollback(RollbackArgs),
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword settings get lockout.minutes")]
pub struct GetArgs {
    /// Setting name
    key: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword settings set lockout.minutes 30\n  \
                        watchword settings set lockout.minutes --default\n  \
                        watchword settings set portal.logo --file logo.svg")]
pub struct SetSettingArgs {
    /// Setting name
    key: String,
    /// New value
    #[arg(required_unless_present_any = ["default", "file"], conflicts_with = "default")]
    value: Option<String>,
    /// Image file to use as the value
    #[arg(long, conflicts_with_all = ["value", "default"])]
    file: Option<PathBuf>,
    /// Reset the setting to its default
    #[arg(long)]
    default: bool,
    /// Apply the change only if the settings are still at this revision
    #[arg(long, value_name = "REVISION")]
    if_revision: Option<u64>,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  \
                        watchword settings plan settings.toml\n\n\
                        The file contains lines such as\n  \
                        lockout.minutes = 30\n\
                        Settings not listed in the file are kept, unless you use --delete.")]
#[group(skip)]
pub struct PlanArgs {
    #[command(flatten)]
    plan: configuration::PlanArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword settings apply settings.toml --if-revision 1234")]
#[group(skip)]
pub struct ApplyArgs {
    #[command(flatten)]
    apply: configuration::ApplyArgs,
    /// Apply the change only if the settings are still at this revision
    #[arg(long, value_name = "REVISION")]
    if_revision: Option<u64>,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword settings rollback 1234")]
pub struct RollbackArgs {
    /// Revision number from `settings history`; 0 restores the defaults
    revision: u64,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run(command: SettingsCommand) -> Done {
    match command {
        SettingsCommand::Show(args) => {
            let view = args.node.call(ListSettings {})?;
            view.retention_hold.iter().for_each(|hold| print_note(&hold.summary()));
            args.format.print(&view, |view| {
                let mut table =
                    table(&["SETTING", "VALUE", "RANGE", "DESCRIPTION"]).sparing(&["RANGE"]);
                for row in &view.settings {
                    let mark = if row.is_default { "" } else { " *" };
                    let value = format!("{}{mark}", brief(&row.key, &row.value));
                    table.add_row([row.key.clone(), value, row.range.clone(), row.doc.clone()]);
                }
                table
            })
        }
        SettingsCommand::Get(args) => {
            let view = args.node.call(ListSettings {})?;
            print_exactly(&row(&view, &args.key)?.value)
        }
        SettingsCommand::Set(args) => set(args),
        SettingsCommand::Plan(args) => plan(&args),
        SettingsCommand::Apply(args) => apply(&args),
        SettingsCommand::History(args) => {
            let history = args.node.call(ListSettingsHistory {})?;
            args.format.print(&history, |history| {
                let mut table = table(&["REVISION", "TIME", "CHANGED BY", "CHANGES"]);
                for change in history {
                    let (time, by) = (change.time.clone(), change.by.clone());
                    let changes = change.changes.join("\n");
                    table.add_tall_row([change.revision.to_string(), time, by, changes]);
                }
                table
            })
        }
        SettingsCommand::Rollback(args) => {
            let view = args.node.call(RollBackSettings { revision: args.revision })?;
            print_warnings(&view);
            print_line(&format!(
                "settings rolled back to revision {}; the new revision is {}",
                args.revision, view.revision
            ))
        }
    }
}

/// The value of a setting as it fits into a line, and as anybody may read it.
fn brief(key: &str, value: &str) -> String {
    Value::Text(without_secret(key, value).into()).brief()
}

/// The picture in a file, as settings hold it.
fn read_picture(file: &Path) -> Result<String, Failure> {
    let failed = |reason: String| Failure::new(format!("{}: {reason}", file.display()));
    let content = read_file(file).map_err(|error| failed(error.to_string()))?;
    picture_uri(&content).ok_or_else(|| failed("not a PNG or SVG image".to_owned()))
}

fn set(args: SetSettingArgs) -> Done {
    let value = args.file.as_deref().map(read_picture).transpose()?.or(args.value);
    let changes = BTreeMap::from([(args.key.clone(), value)]);
    let edit = SettingsEdit { changes, if_revision: args.if_revision };
    let node = Connection::open(&args.node)?;
    if let Some((_, question)) = CONFIRMED.into_iter().find(|(key, _)| *key == args.key) {
        let trial =
            node.call(EditSettings { query: DryRun { dry_run: true }, body: edit.clone() })?;
        if !trial.warnings.is_empty() {
            print_warnings(&trial);
            args.yes.confirm_reversible(question)?;
        }
    }
    let view = node.call(EditSettings { query: DryRun::default(), body: edit })?;
    let row = row(&view, &args.key)?;
    let (key, value) = (&row.key, brief(&row.key, &row.value));
    print_line(&format!("{key} = {value} (revision {})", view.revision))
}

fn print_warnings(view: &SettingsView) {
    view.warnings.iter().for_each(|warning| print_note(&format!("watchword: warning: {warning}")));
}

fn plan(args: &PlanArgs) -> Done {
    // The plan must not be older than the revision that approves it.
    let revision = revision(&args.plan.file)?;
    configuration::plan(&args.plan, Content::Settings)?;
    print_revision(&args.plan.file, revision)
}

fn apply(args: &ApplyArgs) -> Done {
    let file = &args.apply.file;
    let mut request = Request::to_apply(&args.apply, Content::Settings)?;
    if let Some(expected) = args.if_revision {
        request.pin_changes()?;
        let revision = revision(file)?;
        if revision != expected {
            return Err(Failure::new(format!(
                "the settings are at revision {revision}, not {expected}; create and review a new plan"
            )));
        }
    }
    request.apply()?;
    print_revision(file, revision(file)?)
}

/// The revision of the settings. An idempotency key belongs to the change, not to this request.
fn revision(args: &FileArgs) -> Result<u64, Failure> {
    Ok(NodeArgs { request: None, ..args.node.clone() }.call(ListSettings {})?.revision)
}

fn print_revision(args: &FileArgs, revision: u64) -> Done {
    match args.format.format {
        Format::Json => Ok(()),
        Format::Table => print_line(&format!("revision {revision}")),
    }
}

/// Finds the setting `key`. A message without a text for a language has the general text, or the
/// built-in one.
fn row(view: &SettingsView, key: &str) -> Result<SettingView, Failure> {
    let find = |key: &str| view.settings.iter().find(|row| row.key == key).cloned();
    let in_language = || {
        let (row, (_, language)) = (Setting::find(key).ok()?, key.rsplit_once('.')?);
        let mut of_all = find(row.key)?;
        if let (Kind::Message(words), true) = (&row.kind, of_all.is_default) {
            words.in_language(language.parse().ok()?).clone_into(&mut of_all.value);
        }
        Some(of_all)
    };
    let found = find(key).or_else(in_language);
    found.ok_or_else(|| Failure::new(format!("setting {key:?} not found")))
}
