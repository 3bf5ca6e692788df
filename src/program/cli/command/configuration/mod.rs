//! `config …`: exports the cluster's configuration as a file, and plans and applies such a file.

mod export;
mod file;

use std::path::PathBuf;

use clap::{Args, Subcommand};
use watchword_api::{
    ApplyConfiguration, CallError, ConfigurationAction, ConfigurationPlan, ConfigurationRecord,
    ConfigurationSpec, DryRun, ExportConfiguration, FieldView, ProblemKind,
};

use self::file::ConfigurationFile;
use crate::cli::client::connection::Connection;
use crate::cli::terminal::output::{
    Format, FormatArgs, counted, print_exactly, print_json, print_note,
};
use crate::cli::{Done, Failure, NodeArgs};

/// Exit status of a plan that has found differences.
const DRIFT: i32 = 3;
/// A longer value in a plan is cut off, in characters.
const VALUE_CHARS_MAX: usize = 2_000;

#[derive(Subcommand)]
pub(crate) enum ConfigCommand {
    /// Print the cluster's configuration as a TOML file, without secrets
    #[command(after_help = "Example:\n  watchword config export > cluster.toml")]
    Export(NodeArgs),
    /// Show what a file would change; exit with status 3 if the cluster differs
    #[command(after_help = "Example:\n  watchword config plan cluster.toml")]
    Plan(FileArgs),
    /// Make the cluster match a file
    #[command(after_help = "Examples:\n  watchword config apply cluster.toml\n  \
                            watchword config apply cluster.toml --delete")]
    Apply(FileArgs),
}

#[derive(Args)]
pub(crate) struct FileArgs {
    /// TOML file, as `config export` prints it
    file: PathBuf,
    /// Delete records that the file's sections do not list
    #[arg(long)]
    delete: bool,
    #[command(flatten)]
    format: FormatArgs,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(command: ConfigCommand) -> Done {
    match command {
        ConfigCommand::Export(node) => {
            let exported = node.call(ExportConfiguration {})?;
            if !exported.omitted.is_empty() {
                let sections = exported.omitted.join(", ");
                print_note(&format!(
                    "watchword: warning: you lack the permission to export: {sections}"
                ));
            }
            print_exactly(&export::to_toml(&exported.configuration)?)
        }
        ConfigCommand::Plan(args) => {
            let plan = send(&args, DryRun { dry_run: true })?;
            print(&plan, args.format, "planned")?;
            if !plan.changes.is_empty() || !plan.unlisted.is_empty() {
                std::process::exit(DRIFT);
            }
            Ok(())
        }
        ConfigCommand::Apply(args) => {
            print(&send(&args, DryRun::default())?, args.format, "applied")
        }
    }
}

fn send(args: &FileArgs, query: DryRun) -> Result<ConfigurationPlan, Failure> {
    let (file, configuration) = ConfigurationFile::read(&args.file)?;
    let (node, is_plan) = (Connection::open(&args.node)?, query.dry_run);
    let body = ConfigurationSpec { configuration, delete: args.delete };
    node.try_call(ApplyConfiguration { query, body }, None).map_err(|error| match &error {
        CallError::Refused(problem) if problem.kind == ProblemKind::Invalid => {
            let first =
                file.failure_at(problem.pointer.as_deref().unwrap_or_default(), &problem.detail);
            let further =
                problem.further_errors.iter().map(|it| file.failure_at(&it.pointer, &it.detail));
            Failure::several([first].into_iter().chain(further))
        }
        _ if is_plan || error.status().is_some_and(|it| it.is_client_error()) => {
            node.explain(&error)
        }
        _ => {
            let Failure(reason) = node.explain(&error);
            Failure(format!(
                "{reason}; the file may or may not have been applied, so run the command again"
            ))
        }
    })
}

fn print(plan: &ConfigurationPlan, format: FormatArgs, verb: &str) -> Done {
    plan.warnings.iter().for_each(|warning| print_note(&format!("watchword: warning: {warning}")));
    if format.format == Format::Json {
        return print_json(plan);
    }
    let mut lines = Vec::new();
    for change in &plan.changes {
        let mark = match change.action {
            ConfigurationAction::Create => '+',
            ConfigurationAction::Update => '~',
            ConfigurationAction::Delete => '-',
        };
        let heading = format!("{mark} {}", heading(&change.record));
        match change.fields.as_slice() {
            [only] if only.field.is_empty() => lines.push(format!("{heading} = {}", values(only))),
            fields => {
                lines.push(heading);
                lines.extend(fields.iter().map(|it| format!("    {} = {}", it.field, values(it))));
            }
        }
        if !change.widens_access.is_empty() {
            lines.push(format!("    ! widens access: {}", change.widens_access.join(", ")));
        }
    }
    let unlisted = plan.unlisted.iter().map(heading);
    lines.extend(unlisted.map(|it| format!("? {it} is not in the file; add it, or use --delete")));
    lines.push(match plan.changes.len() {
        0 if plan.unlisted.is_empty() => "no changes".to_owned(),
        0 => format!("{} not in the file", counted(plan.unlisted.len(), "record")),
        count => format!("{} {verb}", counted(count, "change")),
    });
    print_exactly(&lines.join("\n"))
}

fn heading(record: &ConfigurationRecord) -> String {
    format!("{}.{}", record.section, export::key(&record.name))
}

fn values(field: &FieldView) -> String {
    let shown = |value: &str| match value.char_indices().nth(VALUE_CHARS_MAX) {
        Some((end, _)) => format!("{}…", value.split_at(end).0),
        None => value.to_owned(),
    };
    let after = field.after.as_deref().map_or_else(|| "(none)".to_owned(), shown);
    field.before.as_deref().map_or(after.clone(), |before| format!("{} -> {after}", shown(before)))
}
