//! `user job …`: the imports and actions for many users that the console or a program has prepared.

use std::time::Duration;

use clap::{Args, Subcommand};
use watchword_api::{
    JobCounts, JobField, JobOutcome, JobRow, JobRowFilter, JobStart, JobState, JobView, ListJobs,
    NoFields, ShowJob, StartJob, StopJob, UndoJob,
};

use crate::client::connection::Connection;
use crate::terminal::output::{FormatArgs, Listing, counted, print_line, print_note, table};
use crate::{Done, Failure, NodeArgs};

const POLL_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Subcommand)]
pub enum JobCommand {
    /// List jobs on all nodes
    List(ListJobArgs),
    /// Show a job's results, 50 rows at a time, with errors listed first
    Show(ShowJobArgs),
    /// Start a prepared job or resume a stopped job
    Start(StartJobArgs),
    /// Stop a running job or cancel one that has not started
    #[command(after_help = "Example:\n  watchword user job stop 1-5f0c2a9e7b3d4c61")]
    Stop(JobArgs),
    /// Undo a job, skipping anything modified since it ran, or resume an interrupted undo
    #[command(after_help = "Example:\n  watchword user job undo 1-5f0c2a9e7b3d4c61")]
    Undo(JobArgs),
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user job list")]
pub struct ListJobArgs {
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
pub struct JobArgs {
    /// Job ID, from `user job list`
    id: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user job show 1-5f0c2a9e7b3d4c61")]
pub struct ShowJobArgs {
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
pub struct StartJobArgs {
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
            format.print(&job, rows)?;
            print_details(&job);
            print_consequences(&job);
            Ok(())
        }
        JobCommand::Start(StartJobArgs { job: JobArgs { id, node }, update }) => {
            let job = node.call(StartJob { id, body: JobStart { update } })?;
            print_line(&state(&job))?;
            if job.state == JobState::Stopped { check_complete(&job) } else { Ok(()) }
        }
        JobCommand::Stop(JobArgs { id, node }) => {
            print_line(&state(&node.call(StopJob { id, body: NoFields {} })?))
        }
        JobCommand::Undo(JobArgs { id, node }) => undo(&Connection::open(&node)?, id),
    }
}

/// Undoes a job, waits for the end, and says whom that has skipped.
fn undo(node: &Connection, id: String) -> Done {
    let job = wait(node, node.call(UndoJob { id, body: NoFields {} })?)?;
    for row in job.rows.iter().filter(|row| row.outcome == JobOutcome::Refused) {
        print_note(&format!("skipped {}: {}", row.username, details(&job, row)));
    }
    print_severe_losses(&job);
    print_consequences(&job);
    print_line(&state(&job))?;
    check_complete(&job)
}

/// How a command carries out a job that it has prepared.
pub(super) struct JobRun<'a> {
    pub(super) node: &'a Connection,
    pub(super) format: FormatArgs,
    pub(super) is_dry_run: bool,
}

/// Says whom the job would skip, starts it once `confirm` agrees to the number of users, and waits for its end.
pub(super) fn carry_out(
    run: &JobRun<'_>,
    prepared: JobView,
    confirm: impl FnOnce(u64) -> Done,
) -> Done {
    let JobRun { node, format, is_dry_run } = *run;
    let preview = wait(node, prepared)?;
    let id = preview.id.clone();
    let cancel = || node.call(StopJob { id: id.clone(), body: NoFields {} });
    if let Some(problem) = &preview.problem {
        return Err(Failure::new(problem.clone()));
    }
    let JobCounts { refused, unchanged, changed, .. } = preview.counts;
    let count = if preview.action.is_some() { preview.total } else { changed };
    let mut summary = format!("{count} to change, {unchanged} unchanged, {refused} to skip");
    if preview.to_confirm > 0 {
        summary += &format!(", {} to confirm an earlier restriction", preview.to_confirm);
    }
    print_details(&preview);
    print_consequences(&preview);
    if is_dry_run || count + preview.to_confirm == 0 {
        cancel()?;
        format.print(&preview, rows)?;
        print_omitted(&preview);
        print_note(&format!("{summary}; no changes were made"));
        return check_skipped(refused);
    }
    for row in preview.rows.iter().filter(|row| row.outcome == JobOutcome::Refused) {
        let who = row.line.map_or_else(|| row.username.clone(), |line| format!("line {line}"));
        print_note(&format!("would skip {who}: {}", details(&preview, row)));
    }
    print_severe_losses(&preview);
    print_note(&summary);
    if let Err(declined) = confirm(count) {
        cancel()?;
        return Err(declined);
    }
    let body = JobStart { update: preview.action.is_none() };
    let job = wait(node, node.call(StartJob { id: id.clone(), body })?)?;
    format.print(&job, rows)?;
    print_omitted(&job);
    job.warnings().iter().for_each(|warning| print_note(warning));
    let undo = if job.can_undo {
        format!("; to undo it, run: watchword user job undo {id}")
    } else {
        String::new()
    };
    print_note(&format!("job {id}: {}{undo}", state(&job)));
    check_complete(&job)
}

fn print_details(job: &JobView) {
    for (label, value) in job.labelled_details() {
        print_note(&format!("{label}: {value}"));
    }
}

fn print_consequences(job: &JobView) {
    job.notes.iter().chain(&job.warnings()).for_each(|note| print_note(note));
    let Some(sending) = &job.sending else { return };
    if job.state == JobState::Ready {
        print_note(&sending.summary());
    } else {
        print_note("To follow its queued messages, run: watchword outbox");
    }
}

fn print_severe_losses(job: &JobView) {
    let rows = job.rows.iter().filter(|row| row.outcome != JobOutcome::Refused);
    for row in rows.filter(|row| row.losses.is_severe()) {
        print_note(&format!("{}: {}", row.username, job.losses_of(row).join(", ")));
    }
}

fn check_complete(job: &JobView) -> Done {
    if job.state != JobState::Done {
        let command = if job.is_undo { "undo" } else { "start" };
        return Err(Failure::new(format!(
            "the job stopped; to resume it, run: watchword user job {command} {}",
            job.id
        )));
    }
    check_skipped(job.counts.refused)
}

fn check_skipped(count: u64) -> Done {
    if count == 0 {
        Ok(())
    } else {
        Err(Failure::new(format!("{} skipped", counted(count, "user"))))
    }
}

/// The job with its first rows, once it no longer runs.
fn wait(node: &Connection, job: JobView) -> Result<JobView, Failure> {
    loop {
        let query = JobRowFilter { outcome: None, skip: None };
        let now = node.call(ShowJob { id: job.id.clone(), query })?;
        if !now.state.is_active() {
            return Ok(now);
        }
        #[expect(clippy::disallowed_methods, reason = "no operation waits for a job")]
        std::thread::sleep(POLL_INTERVAL);
    }
}

fn print_omitted(job: &JobView) {
    let total: u64 = JobOutcome::ALL.into_iter().map(|outcome| job.counts.of(outcome)).sum();
    if total > job.rows.len() as u64 {
        print_note(&format!(
            "{} of {total} rows are shown, those with problems first",
            job.rows.len()
        ));
    }
}

fn rows(job: &JobView) -> Listing {
    let mut table = table(&["LINE", "USER", "RESULT", "REASON"]);
    for row in &job.rows {
        table.add_row([
            row.line.map(|line| line.to_string()).unwrap_or_default(),
            row.username.clone(),
            row.outcome.to_string(),
            details(job, row),
        ]);
    }
    table
}

/// What the row changes about an existing user, and what it leaves out.
fn details(job: &JobView, row: &JobRow) -> String {
    let mut details = Vec::new();
    if row.outcome != JobOutcome::Added {
        for JobField { name, value, before } in &row.fields {
            details.push(match before {
                Some(before) => format!("{name}: {value:?} (was {before:?})"),
                None => format!("{name}: {value:?} (added)"),
            });
        }
    }
    details.extend(job.losses_of(row));
    details.extend(row.reason.clone());
    details.join(", ")
}

/// "running, 500 of 1480".
fn state(job: &JobView) -> String {
    let undo = if job.is_undo { "undo " } else { "" };
    let problem = job.problem.as_ref().map(|why| format!(": {why}")).unwrap_or_default();
    format!("{undo}{}, {} of {}{problem}", job.state, job.done, job.total)
}
