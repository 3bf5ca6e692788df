//! People come and go with a directory: runs, previews, the brake, invitations and alerts.

mod administration;
mod first_request;
mod invitation;
mod leaver;
mod local_groups;
mod merger;
mod relink;
mod run;
mod sign_in;

use std::time::Duration;

use watchword_api::{
    self as api, AffectedPeople, AlertKind, AuditQuery, DirectoryFields, DirectorySpec, LdapEdit,
    PreviewSpec, PreviewView, RuleSpec, RunSpec, RunView, SourceEdit, SourceSpec, SourceView,
};

use crate::harness::{Outcome as _, Scene, text, texts};

/// Long enough for the leader to notice work, and to do a little of it.
const MOMENT: Duration = Duration::from_secs(1);

/// Adds a directory and a source of the same name, with one rule.
async fn add_source(at: &Scene, name: &str, rule: RuleSpec) {
    let ldap = LdapEdit {
        servers: texts(&["ldaps://ldap.example"]),
        base: text("dc=example"),
        filter: text("(uid={user})"),
        ..LdapEdit::default()
    };
    let body = DirectorySpec { name: name.to_owned(), fields: DirectoryFields::Ldap(ldap) };
    at.perform(api::AddDirectory { body }).await.done();
    let fields = SourceEdit { preset: text("openldap"), ..rules(rule) };
    let body = SourceSpec { directory: name.to_owned(), fields };
    at.perform(api::AddSource { body }).await.done();
}

/// Adds the people `p0`, `p1` and so on to the directory `corp`.
fn hire(at: &Scene, count: u16) {
    (0..count).for_each(|number| at.company().put(number, &format!("p{number}@corp")));
}

/// Makes the source `corp` bring `count` people.
async fn with_people(at: &Scene, count: u16) {
    hire(at, count);
    add_source(at, "corp", RuleSpec::default()).await;
    assert_eq!(run(at).await.added, usize::from(count));
}

fn rules(rule: RuleSpec) -> SourceEdit {
    SourceEdit { rules: Some(vec![rule]), ..SourceEdit::default() }
}

async fn edit(at: &Scene, body: SourceEdit) {
    at.perform(api::EditSource { name: "corp".to_owned(), body }).await.done();
}

/// Runs the source `corp`, and returns the result.
async fn run(at: &Scene) -> RunView {
    let run = api::RunSource { name: "corp".to_owned(), body: RunSpec::default() };
    at.perform(run).await.done().last_run.expect("a run has ended")
}

/// Starts a run, and does not wait for its end.
async fn start(at: &Scene, name: &str) {
    let body = RunSpec { background: true, ..RunSpec::default() };
    at.perform(api::RunSource { name: name.to_owned(), body }).await.done();
    at.wait(MOMENT).await;
}

async fn preview(at: &Scene, change: SourceEdit) -> PreviewView {
    let body = PreviewSpec { change, ..Default::default() };
    at.perform(api::PreviewSource { name: "corp".to_owned(), body }).await.done()
}

async fn show(at: &Scene, name: &str) -> SourceView {
    at.perform(api::ShowSource { name: name.to_owned() }).await.done().record
}

/// How many people the source `corp` has, how many have left, and how many wait.
async fn counts(at: &Scene) -> [usize; 3] {
    let source = show(at, "corp").await;
    [source.people, source.leavers, source.waiting]
}

/// The texts of the alerts of this kind.
async fn alerts(at: &Scene, kind: AlertKind) -> Vec<String> {
    let all = at.perform(api::ListAlerts {}).await.done();
    all.into_iter().filter(|alert| alert.kind == kind).map(|alert| alert.text).collect()
}

/// What the audit's records of this action are about, sorted.
async fn audited(at: &Scene, action: &str) -> Vec<String> {
    let query = AuditQuery { action: text(action), limit: Some(1_000), ..AuditQuery::default() };
    let records = at.perform(api::ListChanges { query }).await.done().items;
    let mut subjects: Vec<_> = records.into_iter().map(|record| record.about).collect();
    subjects.sort();
    subjects
}

fn names(list: &AffectedPeople) -> Vec<&str> {
    list.people.iter().map(|person| person.username.as_str()).collect()
}
