//! `user job …`: the imports and actions for many users that the console or a program has prepared.

use clap::{Args, Subcommand};
use watchword_api::{
    JobRowFilter, JobStart, JobView, ListJobs, NoFields, ShowJob, StartJob, StopJob, UndoJob,
};

use crate::cli::terminal::output::{FormatArgs, print_line, print_note, table};
use crate::cli::{Done, NodeArgs};

#[derive(Subcommand)]
pub(crate) enum JobCommand {
    /// List jobs on all nodes
    List(ListJobArgs),
    /// Show a job's results, 50 rows at a time, with errors listed first
    Show(ShowJobArgs),
    /// Start a prepared job or resume a stopped job
    Start(StartJobArgs),
    /// Stop a running job or cancel one that has not started
    #[command(after_help = "Example:\n  watchword user job stop 1-5f0c2a9e7b3d4c61")]
    Stop(JobArgs),
    /// Undo a job, skipping anything modified since it ran
    #[command(after_help = "Example:\n  watchword user job undo 1-5f0c2a9e7b3d4c61")]
    Undo(JobArgs),
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user job list")]
pub(crate) struct ListJobArgs {
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
pub(crate) struct JobArgs {
    /// Job ID, from `user job list`
    id: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user job show 1-5f0c2a9e7b3d4c61")]
pub(crate) struct ShowJobArgs {
    #[command(flatten)]
    job: JobArgs,
    /// Number of rows to skip
    #[arg(long)]
    skip: Option<usize>,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user job start 1-5f0c2a9e7b3d4c61")]
pub(crate) struct StartJobArgs {
    #[command(flatten)]
    job: JobArgs,
    /// Also update existing users (imports only)
    #[arg(long)]
    update: bool,
}

pub(crate) fn run(command: JobCommand) -> Done {
    match command {
        JobCommand::List(ListJobArgs { node, format }) => {
            let found = node.call(ListJobs {})?;
            for node in &found.silent_nodes {
                print_note(&format!(
                    "watchword: node {node} is not responding; its jobs are not listed"
                ));
            }
            format.print(&found, |found| {
                let mut table = table(&["ID", "JOB", "STATE", "CREATED BY", "CREATED"]);
                for job in &found.jobs {
                    let what = job.action.map_or("import", |action| action.as_str()).to_owned();
                    table.add_row([
                        job.id.clone(),
                        what,
                        state(job),
                        job.by.clone(),
                        job.created.clone(),
                    ]);
                }
                table
            })
        }
        JobCommand::Show(ShowJobArgs { job: JobArgs { id, node }, skip, format }) => {
            let job = node.call(ShowJob { id, query: JobRowFilter { outcome: None, skip } })?;
            format.print(&job, |job| {
                let mut table = table(&["LINE", "USER", "RESULT", "REASON"]);
                for row in &job.rows {
                    table.add_row([
                        row.line.map(|line| line.to_string()).unwrap_or_default(),
                        row.username.clone(),
                        row.outcome.to_string(),
                        row.reason.clone().unwrap_or_default(),
                    ]);
                }
                table
            })
        }
        JobCommand::Start(StartJobArgs { job: JobArgs { id, node }, update }) => {
            print_line(&state(&node.call(StartJob { id, body: JobStart { update } })?))
        }
        JobCommand::Stop(JobArgs { id, node }) => {
            print_line(&state(&node.call(StopJob { id, body: NoFields {} })?))
        }
        JobCommand::Undo(JobArgs { id, node }) => {
            print_line(&state(&node.call(UndoJob { id, body: NoFields {} })?))
        }
    }
}

/// "running, 500 of 1480".
fn state(job: &JobView) -> String {
    let undo = if job.is_undo { "undo " } else { "" };
    let problem = job.problem.as_ref().map(|why| format!(": {why}")).unwrap_or_default();
    format!("{undo}{}, {} of {}{problem}", job.state, job.done, job.total)
}
