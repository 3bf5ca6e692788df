//! `config …`: exports the cluster's configuration as a file, and plans and applies such a file.

mod export;
mod file;
mod saved_plan;

use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use watchword_api::{
    ApplyConfiguration, CONFIGURATION_BYTES_MAX, CallError, ConfigurationAction, ConfigurationPlan,
    ConfigurationRecord, ConfigurationSpec, DryRun, ExportConfiguration, FieldView, ProblemKind,
};

use self::file::ConfigurationFile;
use self::saved_plan::SavedPlan;
use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{Format, FormatArgs, counted, print_exactly, print_json, print_note};
use crate::{Done, Failure, NodeArgs};

/// Exit status of a plan that has found differences.
const DRIFT: i32 = 3;
/// A longer value in a plan is cut off, in characters.
const VALUE_CHARS_MAX: usize = 2_000;

#[derive(Subcommand)]
pub enum ConfigCommand {
    /// Print the cluster's configuration as a TOML file, without secrets
    #[command(after_help = "Example:\n  watchword config export > cluster.toml")]
    Export(NodeArgs),
    /// Show what a file would change; exit with status 3 if the cluster differs
    #[command(after_help = "Examples:\n  watchword config plan cluster.toml\n  \
                            watchword config plan cluster.toml --out plan.json")]
    Plan(PlanArgs),
    /// Make the cluster match a file; fail if that would undo a later restriction
    #[command(after_help = "Examples:\n  watchword config apply cluster.toml\n  \
                            watchword config apply cluster.toml --delete\n  \
                            watchword config apply cluster.toml --plan plan.json\n  \
                            watchword config apply cluster.toml --overwrite administrators.jo\n\n\
                            During a directory emergency, a file with outage plans that deletes \
                            password hashes needs a confirmation, or --yes in a script.")]
    Apply {
        #[command(flatten)]
        args: ApplyArgs,
        #[command(flatten)]
        yes: YesArgs,
    },
}

#[derive(Args)]
pub(crate) struct FileArgs {
    /// TOML file
    file: PathBuf,
    /// Delete records that the file's sections do not list, and reset such settings to their defaults
    #[arg(long)]
    delete: bool,
    /// Apply this record even if that gives back access that was removed later; can be repeated
    #[arg(long, value_name = "SECTION.NAME")]
    overwrite: Vec<String>,
    #[command(flatten)]
    pub(super) format: FormatArgs,
    #[command(flatten)]
    pub(super) node: NodeArgs,
}

#[derive(Args)]
pub struct PlanArgs {
    #[command(flatten)]
    pub(super) file: FileArgs,
    /// Save the plan to this file, for `apply --plan`
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

#[derive(Args)]
pub struct ApplyArgs {
    #[command(flatten)]
    pub(super) file: FileArgs,
    /// Apply exactly this saved plan, or nothing
    #[arg(long, value_name = "FILE", conflicts_with_all = ["delete", "overwrite"])]
    plan: Option<PathBuf>,
}

/// What a file holds.
#[derive(Clone, Copy)]
pub(super) enum Content {
    /// Sections, as `config export` prints them.
    Sections,
    /// The section `settings`, without its heading.
    Settings,
}

/// A file that was read, and the request that applies it.
pub(super) struct Request {
    file: ConfigurationFile,
    node: Connection,
    format: FormatArgs,
    body: ConfigurationSpec,
}

pub fn run(command: ConfigCommand) -> Done {
    match command {
        ConfigCommand::Export(node) => {
            let exported = node.call(ExportConfiguration {})?;
            if !exported.omitted.is_empty() {
                let sections = exported.omitted.join(", ");
                print_note(&format!(
                    "watchword: warning: you lack the permission to export: {sections}"
                ));
            }
            let text = export::to_toml(&exported.configuration)?;
            if text.len() >= CONFIGURATION_BYTES_MAX {
                print_note(&format!(
                    "watchword: warning: the export exceeds the limit of {CONFIGURATION_BYTES_MAX} \
                     bytes for one file; split it before you apply it"
                ));
            }
            print_exactly(&text)
        }
        ConfigCommand::Plan(args) => {
            let plan = plan(&args, Content::Sections)?;
            if !plan.changes.is_empty() || !plan.unlisted.is_empty() {
                std::process::exit(DRIFT);
            }
            Ok(())
        }
        ConfigCommand::Apply { args, yes } => {
            let request = Request::to_apply(&args, Content::Sections)?;
            request.confirm(&yes)?;
            request.apply()
        }
    }
}

/// Prints the plan of a file, and saves it if that is asked for.
pub(super) fn plan(args: &PlanArgs, content: Content) -> Result<ConfigurationPlan, Failure> {
    let request = Request::of(&args.file, content)?;
    let plan = send(&request, DryRun { dry_run: true })?;
    print(&plan, request.format, "planned")?;
    if let Some(out) = &args.out {
        let ConfigurationSpec { delete, overwrite, .. } = request.body;
        SavedPlan { delete, overwrite, plan: plan.clone() }.write(out)?;
    }
    Ok(plan)
}

impl Request {
    fn of(args: &FileArgs, content: Content) -> Result<Self, Failure> {
        let (file, configuration) = match content {
            Content::Sections => ConfigurationFile::read(&args.file)?,
            Content::Settings => ConfigurationFile::read_settings(&args.file)?,
        };
        let overwrite = args.overwrite.clone();
        let body = ConfigurationSpec { configuration, delete: args.delete, overwrite, plan: None };
        Ok(Self { file, node: Connection::open(&args.node)?, format: args.format, body })
    }

    pub(super) fn to_apply(args: &ApplyArgs, content: Content) -> Result<Self, Failure> {
        let mut request = Self::of(&args.file, content)?;
        if let Some(path) = &args.plan {
            request.follow(path)?;
        }
        Ok(request)
    }

    fn follow(&mut self, saved: &Path) -> Done {
        let SavedPlan { delete, overwrite, plan } = SavedPlan::read(saved)?;
        self.body.delete = delete;
        self.body.overwrite = overwrite;
        self.body.plan = Some(plan.digest);
        Ok(())
    }

    /// Makes it fail unless its changes stay what they are now.
    pub(super) fn pin_changes(&mut self) -> Done {
        self.body.plan = Some(send(self, DryRun { dry_run: true })?.digest);
        Ok(())
    }

    /// Asks as `directory outage set` does. A plan takes as long as the change, so other files go without one.
    fn confirm(&self, yes: &YesArgs) -> Done {
        if yes.is_given() || !self.body.configuration.contains_key("outage_plans") {
            return Ok(());
        }
        let plan = send(self, DryRun { dry_run: true })?;
        if !plan.needs_confirmation {
            return Ok(());
        }
        print_warnings(&plan);
        yes.confirm_in_emergency("The file deletes password hashes that users need to sign in.")
    }

    pub(super) fn apply(&self) -> Done {
        print(&send(self, DryRun::default())?, self.format, "applied")
    }
}

fn send(request: &Request, query: DryRun) -> Result<ConfigurationPlan, Failure> {
    let Request { file, node, body, .. } = request;
    let is_plan = query.dry_run;
    let body = body.clone();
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

fn print_warnings(plan: &ConfigurationPlan) {
    plan.warnings.iter().for_each(|warning| print_note(&format!("watchword: warning: {warning}")));
}

fn print(plan: &ConfigurationPlan, format: FormatArgs, verb: &str) -> Done {
    print_warnings(plan);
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
        if let Some(conflict) = &change.conflict {
            lines.push(format!("    ! conflict: {conflict}; update the file, or use --overwrite"));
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
