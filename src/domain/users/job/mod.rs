//! Jobs: long work for many users, which goes on after its caller has gone.
//!
//! ```text
//!   prepare ─► ready ─► running ─► done ─► undo: running ─► done
//!                         ↕
//!                      stopped
//! ```
//!
//! A job is a list of rows, each with the steps that it takes. Each step is an ordinary change in
//! the name of the person who started the job, so `apply` checks their session and rights each time.
//!
//! The job itself is not replicated: a file may hold passwords, and is too long for the log. Its node keeps
//! it across a restart. If that node dies, what was done stays. A step that is done already does no
//! harm, so the same job can be prepared and started again.

mod account;
mod action;
mod bulk;
mod confirmation;
mod erasure;
mod file;
mod holdings;
mod import;
mod later_changes;
mod new_groups;
mod rehearsal;
mod requester;
mod run;
mod step;
mod store;

use std::path::Path;
use std::time::Duration;

use futures::future::join_all;
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;
use watchword_admin_kit::caller::peer::NodeTask;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Replica, Result};
use watchword_api::{self as api, JobList, JobRowFilter, JobState, JobView};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::State;
use watchword_core::access::permission::Permission;
use watchword_core::node::NodeId;

use self::file::JobFiles;
use self::requester::Requester;
use self::store::{Job, JobStore, SharedJob};

/// How long an answer waits for the job, so that a short one is shown as done.
const SHORT_JOB: Duration = Duration::from_secs(1);
/// How long another node may take to list its jobs, besides the round trips.
const LIST_TIMEOUT: Duration = Duration::from_secs(2);

/// Keeps and runs the jobs of this node. Clones share everything.
///
/// It has no rights of its own. A method that needs some takes a `worker`: a [`Caller`] that acts for
/// the person who has asked.
#[derive(Clone)]
pub struct Jobs {
    replica: Replica,
    stop: CancellationToken,
    store: JobStore,
}

/// A request for the node that has the jobs.
#[derive(Clone, Serialize, Deserialize)]
pub struct JobRequest {
    requester: Requester,
    /// The address of the requester.
    from: String,
    /// The reason or ticket of the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    ticket: Option<String>,
    /// `None`: all jobs.
    id: Option<String>,
    order: Order,
}

/// What to do with a job.
#[derive(Clone, Copy, Serialize, Deserialize)]
enum Order {
    List,
    Show(JobRowFilter),
    Start { update: bool },
    Stop,
    Undo,
}

#[compiled_here]
impl Handler<api::ListJobs> for Jobs {
    async fn handle(&self, caller: &Caller, _: api::ListJobs) -> Result<JobList> {
        let state = caller.state_for(api::ListJobs::NEEDS).await?;
        let request = job_request(caller, None, Order::List)?;
        let (down, timeout) =
            (caller.cluster.status().down(), caller.cluster.timeout(LIST_TIMEOUT, 4));
        let nodes: Vec<_> = state.nodes().full().map(|(id, _)| id).collect();
        let (up, mut silent_nodes): (Vec<NodeId>, Vec<NodeId>) =
            nodes.into_iter().partition(|node| !down.contains(node));
        let mut asked = Vec::new();
        for node in &up {
            asked
                .push(tokio::time::timeout(timeout, jobs_at(self, caller, *node, request.clone())));
        }
        let mut jobs = Vec::new();
        let answers = join_all(asked).await;
        for (node, answer) in up.into_iter().zip(answers) {
            match answer {
                Ok(Ok(theirs)) => jobs.extend(theirs),
                Ok(Err(_)) | Err(_) => silent_nodes.push(node),
            }
        }
        jobs.sort_by(|one, other| other.created.cmp(&one.created));
        Ok(JobList { jobs, silent_nodes })
    }
}

#[compiled_here]
impl Handler<api::ShowJob> for Jobs {
    async fn handle(&self, caller: &Caller, op: api::ShowJob) -> Result<JobView> {
        order_job(self, caller, op.id, Order::Show(op.query)).await
    }
}

#[compiled_here]
impl Handler<api::StartJob> for Jobs {
    async fn handle(&self, caller: &Caller, op: api::StartJob) -> Result<JobView> {
        order_job(self, caller, op.id, Order::Start { update: op.body.update }).await
    }
}

#[compiled_here]
impl Handler<api::StopJob> for Jobs {
    async fn handle(&self, caller: &Caller, op: api::StopJob) -> Result<JobView> {
        order_job(self, caller, op.id, Order::Stop).await
    }

    /// It must work while the nodes cannot write to the log.
    fn repetition(_: &api::StopJob) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::UndoJob> for Jobs {
    async fn handle(&self, caller: &Caller, op: api::UndoJob) -> Result<JobView> {
        order_job(self, caller, op.id, Order::Undo).await
    }
}

/// Passes an order to the node that has the job.
async fn order_job(jobs: &Jobs, caller: &Caller, id: String, order: Order) -> Result<JobView> {
    let state = caller.state_for(Permission::HelpUsers).await?;
    let unknown = AdminError::NotFound { what: "job", name: id.clone() };
    let node = id.split_once('-').and_then(|(node, _)| node.parse::<NodeId>().ok());
    let Some(node) = node.filter(|node| state.nodes().full().any(|(id, _)| id == *node)) else {
        return Err(unknown);
    };
    jobs_at(jobs, caller, node, job_request(caller, Some(id), order)?).await?.pop().ok_or(unknown)
}

fn job_request(caller: &Caller, id: Option<String>, order: Order) -> Result<JobRequest> {
    let (requester, from) =
        (Requester::of(&caller.context.actor)?, caller.context.from.to_string());
    let ticket = caller.context.ticket.as_deref().map(str::to_owned);
    Ok(JobRequest { requester, from, ticket, id, order })
}

async fn jobs_at(
    jobs: &Jobs,
    caller: &Caller,
    node: NodeId,
    request: JobRequest,
) -> Result<Vec<JobView>> {
    if node == caller.node() {
        return jobs.serve(caller, request).await;
    }
    let task =
        NodeTask::Jobs(serde_json::to_value(&request).map_err(|_| AdminError::UnexpectedResult)?);
    match request.order {
        Order::List | Order::Show(_) => caller.query(node, task).await,
        Order::Start { .. } | Order::Stop | Order::Undo => caller.ask(node, task).await,
    }
}

impl Jobs {
    /// Started jobs are kept below `data_dir`. Running ones end when `stop` does.
    pub fn new(replica: Replica, data_dir: Option<&Path>, stop: CancellationToken) -> Self {
        let mut store = JobStore::default();
        store.files = data_dir.map(|dir| JobFiles::new(dir, replica.clone()));
        Self { replica, stop, store }
    }

    /// Reads the jobs from before the restart, and forgets them when their time is over.
    #[compiled_here]
    pub async fn restore(&self) {
        self.store.restore().await;
        if !self.store.all().is_empty() {
            self.store.forget_in_time().await;
        }
    }

    /// Carries out a request about the jobs of this node, and returns those that it was about. A job
    /// that the requester may not see is treated as missing.
    #[compiled_here]
    pub async fn serve(&self, admin: &Caller, request: JobRequest) -> Result<Vec<JobView>> {
        let JobRequest { requester, from, ticket, id, order } = request;
        let state = admin.state().await?;
        self.store.restore().await;
        let mut worker = requester.acting(admin, &from);
        worker.context.ticket = ticket.map(Into::into);
        let mut views = Vec::new();
        for job in self.store.all() {
            let is_meant = id.as_ref().is_none_or(|id| *id == job.lock().id);
            if !is_meant || !may_see(&worker, &state, &requester, &job.lock()) {
                continue;
            }
            job.lock().forget_erased(&state);
            let mut rows = None;
            match order {
                Order::List => {}
                Order::Show(filter) => rows = Some(filter),
                Order::Start { update } => {
                    self.start_job(&worker, &job, |job| job.start(update)).await?
                }
                Order::Undo => self.start_job(&worker, &job, Job::undo).await?,
                Order::Stop => {
                    job.lock().stop();
                    wait_for_rest(&job, SHORT_JOB).await;
                }
            }
            views.push(job.lock().view(rows));
        }
        Ok(views)
    }

    /// Runs the job with the rights of `worker`, if `begin` says that there is something to run.
    async fn start_job(
        &self,
        worker: &Caller,
        job: &SharedJob,
        begin: impl FnOnce(&mut Job) -> Result<bool>,
    ) -> Result<()> {
        let has_begun = begin(&mut job.lock())?;
        if has_begun {
            if let Some(ticket) = &worker.context.ticket {
                job.lock().ticket = Some(ticket.to_string());
            }
            let (jobs, worker, shared) = (self.clone(), worker.clone(), job.clone());
            self.in_background(job, JobState::Stopped, async move {
                jobs.run_job(&worker, &shared).await
            });
        }
        wait_for_rest(job, SHORT_JOB).await;
        Ok(())
    }

    /// Does `work` for an active job until this node stops. If it fails, the job becomes `otherwise`.
    fn in_background(
        &self,
        job: &SharedJob,
        otherwise: JobState,
        work: impl Future<Output = Result<JobState>> + Send + 'static,
    ) {
        let (job, store, stop) = (job.clone(), self.store.clone(), self.stop.clone());
        // It holds several states. Each wrapper would copy those on the stack.
        let work = Box::pin(work);
        tokio::spawn(stop.run_until_cancelled_owned(async move {
            match work.await {
                Ok(state) => job.lock().rest(state, None),
                Err(error) => job.lock().rest(otherwise, Some(error.to_string())),
            }
            let has_started =
                matches!(job.lock().view(None).state, JobState::Stopped | JobState::Done);
            if has_started && let Err(error) = store.save(&job).await {
                tracing::warn!(error = chain(&error), "cannot save the result of a job");
            }
            drop(job);
            store.forget_in_time().await;
        }));
    }
}

/// People see their own jobs, and those that they could have started for anybody.
fn may_see(worker: &Caller, state: &State, requester: &Requester, job: &Job) -> bool {
    let is_own = job.owner == requester.owner();
    job.work.check(state, &worker.context.actor).is_ok()
        && (is_own || worker.is_permitted(state, job.work.needs(), None))
}

async fn wait_for_rest(job: &SharedJob, timeout: Duration) {
    let rested = job.lock().rested.clone();
    // If it takes longer, the answer shows how far it is.
    let _in_time = tokio::time::timeout(timeout, rested.cancelled()).await;
}
