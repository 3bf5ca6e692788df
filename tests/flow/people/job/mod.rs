//! Imports and actions for many users, which the nodes carry out as jobs.

mod bulk;
mod equivalence;
mod erasure;
mod file;
mod import;
mod pages;
mod preview;
mod restriction;

use std::time::Duration;

use data_encoding::BASE64;
use watchword_admin::{Admin, AdminError, Dispatch};
use watchword_api::{
    self as api, BulkAction, BulkSpec, GrantView, ImportFile, JobRowFilter, JobStart, JobState,
    JobView, NoFields, Operation, SignIn, UserFilter,
};

use crate::admin::owner::PASSWORD;
use crate::harness::{Outcome as _, Scene, text};

/// An administrator who has signed in.
struct Desk {
    at: Scene,
    secret: String,
}

impl Desk {
    /// Adds somebody with a role, which may be for some groups only.
    async fn new(at: &Scene, name: &str, role: &str, groups: &[&str]) -> Self {
        let user = at.user(name).with_password(PASSWORD).with_hotp().await;
        at.groups(groups).await;
        let groups = groups.iter().map(|group| (*group).to_owned()).collect();
        let body = GrantView { role: role.to_owned(), groups };
        at.perform(api::AddAdministrator { user: name.to_owned(), body }).await.done();
        let (password, passcode) = (text(PASSWORD), Some(user.passcode(0)));
        let body = SignIn { username: name.to_owned(), password, passcode, ..SignIn::default() };
        Self { at: at.clone(), secret: at.sign_in(body).await }
    }

    async fn owner(at: &Scene) -> Self {
        Self::new(at, "olga", "owner", &[]).await
    }

    /// The same person at another node.
    fn at_node(&self, number: usize) -> Self {
        Self { at: self.at.node(number), secret: self.secret.clone() }
    }

    async fn show(&self, id: &str) -> Result<JobView, AdminError> {
        let show = api::ShowJob { id: id.to_owned(), query: JobRowFilter::default() };
        self.at.perform_as(&self.secret, show).await
    }

    /// The job when no node works on it any more.
    async fn rested(&self, id: &str) -> JobView {
        loop {
            let job = self.show(id).await.done();
            if !job.state.is_active() {
                return job;
            }
            self.at.wait(Duration::from_millis(200)).await;
        }
    }

    async fn preview(&self, file: &str) -> JobView {
        let body = ImportFile { table: BASE64.encode(file.as_bytes()), ..ImportFile::default() };
        self.rested(&self.at.perform_as(&self.secret, api::PrepareImport { body }).await.done().id)
            .await
    }

    /// Prepares an action for these users. Without any, it is for everybody.
    async fn prepare(&self, action: BulkAction, users: &[&str]) -> JobView {
        let filter = users.is_empty().then(UserFilter::default);
        let users = users.iter().map(|name| (*name).to_owned()).collect();
        let body =
            BulkSpec { action, group: text("vpn"), users, filter, options: Default::default() };
        self.at.perform_as(&self.secret, api::PrepareBulkAction { body }).await.done()
    }

    async fn run(&self, job: &JobView, update: bool) -> JobView {
        let start = api::StartJob { id: job.id.clone(), body: JobStart { update } };
        self.at.perform_as(&self.secret, start).await.done();
        self.rested(&job.id).await
    }

    /// Starts a job, and walks away as soon as some of its rows are done.
    async fn begin(&self, job: &JobView) {
        let start = api::StartJob { id: job.id.clone(), body: JobStart::default() };
        self.abandon(job, start).await;
    }

    /// The same for any `order` that makes a job run.
    async fn abandon<O: Operation<Answer = JobView>>(&self, job: &JobView, order: O)
    where
        Admin: Dispatch<O>,
    {
        let halfway = async {
            loop {
                let show = api::ShowJob { id: job.id.clone(), query: JobRowFilter::default() };
                let job = self.at.perform_on_host::<api::ShowJob>(show).await.done();
                if job.done > 0 && job.state != JobState::Done {
                    break assert_eq!(job.state, JobState::Running, "{} are done", job.done);
                }
                self.at.wait(Duration::from_millis(1)).await;
            }
        };
        tokio::select! {
            biased;
            () = halfway => {}
            early = self.at.perform_as(&self.secret, order) => assert!(early.done().state.is_active()),
        }
    }

    async fn act(&self, action: BulkAction, users: &[&str]) -> JobView {
        self.run(&self.prepare(action, users).await, false).await
    }

    async fn import(&self, file: &str, update: bool) -> JobView {
        self.run(&self.preview(file).await, update).await
    }

    /// Imports a file regardless of what was taken from its users.
    async fn overwrite(&self, file: &str) -> JobView {
        let table = BASE64.encode(file.as_bytes());
        let body = ImportFile { table, overwrite: true, ..ImportFile::default() };
        let prepared = self.at.perform_as(&self.secret, api::PrepareImport { body }).await.done();
        self.run(&self.rested(&prepared.id).await, true).await
    }

    async fn undo(&self, job: &JobView) -> JobView {
        let undo = api::UndoJob { id: job.id.clone(), body: NoFields {} };
        self.at.perform_as(&self.secret, undo).await.done();
        self.rested(&job.id).await
    }
}

/// Each row in a line: its user, its outcome, what it stores, and its reason.
fn rows(job: &JobView) -> Vec<String> {
    let line = |row: &api::JobRow| {
        let fields = row.fields.iter().map(|field| match &field.before {
            Some(before) => format!(" [{}: {before} > {}]", field.name, field.value),
            None => format!(" [{}: {}]", field.name, field.value),
        });
        let reason = row.reason.as_ref().map(|reason| format!(": {reason}")).unwrap_or_default();
        format!("{} {}{}{reason}", row.username, row.outcome, fields.collect::<String>())
    };
    job.rows.iter().map(line).collect()
}

/// A file with so many people of the group `staff`.
fn staff(count: usize) -> String {
    let rows = (0..count).map(|n| format!("p{n:06},Person Number {n},p{n:06}@example.org,staff\n"));
    ["username,full_name,mail,groups\n".to_owned()].into_iter().chain(rows).collect()
}

/// How many users are in a group.
async fn members(at: &Scene, group: &str) -> u64 {
    let query = UserFilter { group: text(group), count: true, ..UserFilter::default() };
    at.perform(api::ListUsers { query }).await.done().total.expect("a count") as u64
}

/// Makes an invitation without an email, and returns its code.
async fn invite(at: &Scene, name: &str) -> String {
    let body = api::InvitationSpec {
        seconds: 86_400,
        mail: false,
        replaces: None,
        choose_password: false,
    };
    at.perform(api::InviteUser { user: name.to_owned(), body }).await.done().code
}

async fn is_valid(at: &Scene, code: &str) -> bool {
    let body = api::InvitationCode { code: code.to_owned() };
    at.perform(api::LookUpInvitation { body }).await.is_ok()
}

/// Lets the outbox send until `count` reaches `expected`, and a little longer. Returns the count.
async fn count_sent(at: &Scene, expected: usize, count: impl Fn() -> usize) -> usize {
    for _ in 0..600 {
        if count() >= expected {
            break;
        }
        at.wait(Duration::from_secs(1)).await;
    }
    at.wait(Duration::from_secs(3)).await;
    count()
}

async fn exists(at: &Scene, name: &str) -> bool {
    at.perform(api::ShowUser { user: name.to_owned() }).await.is_ok()
}
