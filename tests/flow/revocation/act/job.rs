//! Imports and bulk actions with their undo, and an intruder's changes with their revert.

use std::time::Duration;

use anyhow::{Context, Result};
use data_encoding::BASE64;
use serde_json::json;
use watchword_api::{self as api, JobOutcome, JobView};
use watchword_core::access::actor::Actor;

use super::file::{ADMITTING_GROUP, RESTRICTING_GROUP};
use super::{NothingToDo, ON_ACCOUNTS, account};
use crate::revocation::intent::{Author, Cause, Intent, Scope};
use crate::revocation::world::{Account, INTRUDER, World, parse};

/// A job that has run.
#[derive(Clone, Debug)]
pub(crate) struct Job {
    id: String,
    author: Author,
    intent: Intent,
}

/// Adds users, and changes none.
pub(super) async fn import(world: &mut World) -> Result<Intent> {
    let rows = [world.some_name(), world.some_name()].map(|it| format!("{it},{ADMITTING_GROUP}\n"));
    let table = BASE64.encode(format!("username,groups\n{}", rows.concat()).as_bytes());
    let job = world.perform(api::PrepareImport { body: parse(json!({ "table": table })) }).await?;
    let job = run(world, job, false).await?;
    let intent = account::newcomers(world);
    Ok(remember(world, &job, intent))
}

/// A file takes one name out of all groups. That names only the account with this whole name, or one without
/// a domain whose email address has this domain.
pub(super) async fn update(world: &mut World) -> Result<Intent> {
    let name = world.some_name();
    let table = BASE64.encode(format!("username,groups\n{name},\n").as_bytes());
    let body = parse(json!({ "table": table, "update_only": true }));
    let job = world.perform(api::PrepareImport { body }).await?;
    let job = run(world, job, true).await?;
    let state = world.judge.state();
    let is_named = |own: String| own == name || !name.contains('@') && own.starts_with(&name);
    let mut intent = Intent::default();
    for (id, user) in state.users_after(None).filter(|_| job.counts.changed > 0) {
        let names = user.names.iter().map(ToString::to_string);
        let has_changed = world.at.look(|now| now.user(id) != state.user(id));
        let has_domain = user.names.iter().any(|name| *name.bare() == user.name);
        let by_mail = user.profile.mail.split_once('@').filter(|_| !has_domain);
        let by_mail = by_mail.map(|(_, domain)| format!("{}@{domain}", user.name));
        if has_changed && names.chain([user.name.to_string()]).chain(by_mail).any(is_named) {
            intent = account::left(id, ADMITTING_GROUP).and(account::left(id, RESTRICTING_GROUP));
        }
    }
    Ok(remember(world, &job, intent))
}

pub(super) async fn bulk(world: &mut World) -> Result<Intent> {
    let users = [world.pick_user()?, world.pick_user()?];
    let action =
        world.pick(&["disable", "enable", "block", "unblock", "join", "leave", "delete"])?;
    let mut body = json!({ "action": action, "users": [users[0].name, users[1].name] });
    let group = world.pick(&[ADMITTING_GROUP, RESTRICTING_GROUP])?;
    match action {
        "join" | "leave" => body["group"] = json!(group),
        "block" => body["options"] = json!({ "reason": "left the company" }),
        _ => {}
    }
    let job = world.perform(api::PrepareBulkAction { body: parse(body) }).await?;
    let job = run(world, job, false).await?;
    let mut intent = Intent::default();
    for Account { id, name } in users {
        let mut rows = job.rows.iter().filter(|row| row.username == name);
        if !rows.any(|row| matches!(row.outcome, JobOutcome::Changed | JobOutcome::Unchanged)) {
            continue;
        }
        intent = intent.and(match action {
            "disable" => Intent::revoking(Cause::Disabled(id)),
            "enable" => account::enabled(id),
            "block" => Intent::revoking(Cause::Blocked(id)),
            "unblock" => Intent::lifting(Cause::Blocked(id)),
            "join" => account::joined(id, group),
            "leave" => account::left(id, group),
            _ => Intent::revoking(Cause::Deleted(id)),
        });
    }
    Ok(remember(world, &job, intent))
}

pub(super) async fn undo(world: &mut World) -> Result<Intent> {
    let job = world.random.choice(&world.jobs).context(NothingToDo)?.clone();
    world.note(&format!("{:?}", job.author));
    let undoing = world.perform(api::UndoJob { id: job.id, body: api::NoFields {} }).await?;
    wait_for(world, undoing).await?;
    Ok(job.intent.undone(job.author))
}

/// The intruder changes one account.
pub(super) async fn intrude(world: &mut World) -> Result<Intent> {
    let user = world.judge.state().find_user(INTRUDER)?.expect("no act removes it");
    let act = world.choose(ON_ACCOUNTS);
    world.note(act.name);
    world.actor = Some(Actor::Administrator { user, through: "".into() });
    let intent = (act.perform)(world).await;
    world.actor = None;
    let intent = intent?.by(Author::Intruder);
    world.intrusion = world.intrusion.clone().and(intent.clone());
    Ok(intent)
}

/// It also takes away what others have built on the intruder's changes.
pub(super) async fn revert(world: &mut World) -> Result<Intent> {
    let review = json!({ "by": INTRUDER });
    let found = world.perform(api::ReviewChanges { query: parse(review.clone()) }).await?;
    let changes: Vec<_> = found.changes.iter().map(|change| change.entry.number).collect();
    changes.first().context(NothingToDo)?;
    let body = parse(json!({ "review": review, "changes": changes }));
    world.perform(api::RevertChanges { query: Default::default(), body }).await?;
    Ok(world.intrusion.clone().undone(Author::Intruder).and(Intent::taking(Scope::Everything)))
}

async fn run(world: &World, job: JobView, update: bool) -> Result<JobView> {
    let id = wait_for(world, job).await?.id;
    let body = parse(json!({ "update": update }));
    let started = world.perform(api::StartJob { id, body }).await?;
    wait_for(world, started).await
}

async fn wait_for(world: &World, job: JobView) -> Result<JobView> {
    loop {
        let show = api::ShowJob { id: job.id.clone(), query: Default::default() };
        let shown = world.perform(show).await?;
        if !shown.state.is_active() {
            return Ok(shown);
        }
        world.at.wait(Duration::from_millis(10)).await;
    }
}

fn remember(world: &mut World, job: &JobView, intent: Intent) -> Intent {
    let author = Author::Job(world.next_number());
    world.note(&format!("{author:?}"));
    let intent = intent.by(author);
    world.jobs.push(Job { id: job.id.clone(), author, intent: intent.clone() });
    intent
}
