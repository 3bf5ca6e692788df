//! Imports and actions for many people while the nodes work on them: preview, progress, result and undo.
//!
//! The nodes keep the job, so its page can be closed, and opened again at any node.

use axum::extract::Path;
use axum::routing::get;
use watchword_api::{
    JobStart, JobState, JobView, ListJobs, NoFields, ShowJob, ShowOutbox, StartJob, StopJob,
    UndoJob,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Facts, Live, ProgressBar, Stack, Table, Text, Tone, View, sentence,
};
use crate::console::people::{job_rows, job_words};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::{address, segment};

const LIST: &str = "people/jobs";
const START_AGAIN: &str = "Completed changes are kept. You can safely run the same import or bulk action again: users who \
 were already processed are skipped.";

pub(crate) fn routes() -> Vec<Route> {
    vec![
        Route::new("/people/jobs", ListJobs::NEEDS, get(list)),
        Route::new("/people/jobs/named/{name}", ShowJob::NEEDS, get_or_post(show)),
        Route::new("/people/jobs/named/{name}/undo", UndoJob::NEEDS, get_or_post(undo)),
    ]
}

pub(crate) fn page_of(id: &str) -> String {
    format!("{LIST}/named/{}", segment(id))
}

/// Leads from the list of people to that of jobs.
pub(crate) fn link_to_list(cx: &ConsoleRequest) -> Option<Action> {
    Action::link("Jobs", LIST).when(cx.may::<ListJobs>())
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let found = cx.call(ListJobs {}).await?;
    let row = |job: &JobView| {
        let (tone, state) = job_words::state(job);
        vec![
            Cell::text(job_words::title(job)).to(page_of(&job.id)),
            Cell::pill(tone, state).note(job_words::progress(job).unwrap_or_default()),
            Cell::text(&job.by),
            Cell::time(&job.created),
        ]
    };
    let table = Table::new(&["Job", "Status", "Created by", "Created"], found.jobs.iter().map(row))
        .sortable(&cx)
        .otherwise("No jobs found.");
    let silent = found.silent_nodes.iter().map(|node| {
        Text::notice(
            Tone::Warn,
            format!("Node {node} is not responding."),
            "Jobs on that node are not listed.",
        )
    });
    let view = View::new("Jobs").lead("Imports and bulk actions from the last 24 hours.");
    cx.show(view.with_all(silent).with(Card::of(table)))
}

async fn show(Path(id): Path<String>, cx: ConsoleRequest) -> PageResult {
    if cx.sent.is_some() {
        let (job, order) = (id.clone(), cx.form().get("do"));
        match order {
            "start" | "update" => {
                cx.call(StartJob { id: job, body: JobStart { update: order == "update" } }).await?
            }
            "stop" => cx.call(StopJob { id: job, body: NoFields {} }).await?,
            _ => return Err(PageError::refused("select an action")),
        };
        return cx.done(&page_of(&id), "");
    }
    let job = match find(&cx, &id).await? {
        Ok(job) => job,
        Err(missing) => return cx.show(View::new("Job").with(missing)),
    };
    let lead = format!("Created by {} at {}", job.by, job.created);
    let view = View::new(job_words::title(&job)).lead(lead);
    let part = status(&cx, &job);
    cx.show(match job.state.is_active() {
        true => view.with(Live::new(address("job", [("id", &*id)]), part)),
        false => view.with(part),
    })
}

/// The part of the page that changes, and whether the job is still active.
pub(crate) async fn live_part(cx: &ConsoleRequest, id: &str) -> Result<(String, bool), PageError> {
    Ok(match find(cx, id).await? {
        Ok(job) => (status(cx, &job).to_string(), job.state.is_active()),
        Err(missing) => (missing.to_string(), false),
    })
}

/// The job with the rows that the address asks for, or what to say if it cannot be shown.
async fn find(cx: &ConsoleRequest, id: &str) -> Result<Result<JobView, Stack>, PageError> {
    let (headline, why) = match cx
        .call(ShowJob { id: id.into(), query: job_rows::filter(cx) })
        .await
    {
        Ok(job) => return Ok(Ok(job)),
        Err(PageError::NotFound(_)) => (
            "Job not found.",
            "The job expired, its node restarted before it began, or you do not have permission to view it. It \
             may not have completed."
                .to_owned(),
        ),
        Err(PageError::Refused { reason: why, .. }) => (
            "The node running this job is not responding.",
            format!("{} If that node is down, the job has stopped.", sentence(&why)),
        ),
        Err(error) => return Err(error),
    };
    let actions = [Action::link("Back to users", "people").first(), Action::link("Jobs", LIST)];
    let missing = Stack::default().with(Text::notice(Tone::Warn, headline, why));
    Ok(Err(missing.with(Card::of(Text::new(START_AGAIN)).with(Actions::new(actions)))))
}

fn status(cx: &ConsoleRequest, job: &JobView) -> Stack {
    let bar = job_words::progress(job).filter(|_| job.state != JobState::Done).map(|label| {
        ProgressBar { label, percent: (job.done * 100).checked_div(job.total).unwrap_or_default() }
    });
    let details = job.labelled_details();
    let warnings = job.warnings().into_iter().map(|warning| Text::notice(Tone::Warn, "", warning));
    let outbox = Action::link("View outbox", "outbox");
    let outbox = outbox.when(job.sending.is_some() && cx.may::<ShowOutbox>());
    let card = Card::new(job_words::headline(job))
        .with_all(bar)
        .with_all(job.problem.as_deref().map(|why| Text::notice(Tone::Bad, "", sentence(why))))
        .with_all(Some(job_words::explanation(job)).filter(|text| !text.is_empty()).map(Text::new))
        .with_all((!details.is_empty()).then(|| Facts::new(details)))
        .with_all(warnings)
        .with_all(job_words::messages(job).map(Text::new))
        .with(Actions::new(actions(job).into_iter().chain(outbox)));
    let notes = job.notes.iter().map(|note| Text::notice(Tone::Warn, "", sentence(note)));
    let has_rows = !job.state.is_active() && job.state != JobState::Cancelled;
    Stack::default().with(card).with_all(notes).with_all(has_rows.then(|| job_rows::card(cx, job)))
}

fn actions(job: &JobView) -> Vec<Action> {
    let page = page_of(&job.id);
    let order = |label: &str, order: &str| Action::post(label, &page).field("do", order);
    let undo = Action::link("Undo", format!("{page}/undo")).when(job.can_undo);
    let back = Action::link("Back to users", "people");
    match job.state {
        JobState::Preparing | JobState::Running => {
            vec![Action::link("Refresh", &page), order("Stop", "stop")]
        }
        JobState::Ready => {
            let mut starts =
                job_words::starts(job).into_iter().map(|(label, it)| order(&label, it));
            let first = starts.next().map(Action::first);
            first.into_iter().chain(starts).chain([order("Cancel", "stop")]).collect()
        }
        JobState::Stopped => {
            [order("Resume", "start").first()].into_iter().chain(undo).chain([back]).collect()
        }
        JobState::Cancelled | JobState::Done => [back.first()].into_iter().chain(undo).collect(),
    }
}

async fn undo(Path(id): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&id);
    let job = match find(&cx, &id).await? {
        Ok(job) => job,
        Err(missing) => return cx.show(View::new("Job").with(missing)),
    };
    if job.is_undo {
        return Ok(cx.visitor.redirect(&page));
    }
    let question = format!("Undo “{}”?", job_words::title(&job));
    cx.ask(cx.warning(question, &job_words::undoing(&job), "Undo job", &page), async {
        cx.call(UndoJob { id, body: NoFields {} }).await?;
        cx.done(&page, "")
    })
    .await
}
