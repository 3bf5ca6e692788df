//! Imports and bulk actions with their undo, and an intruder's changes with their revert.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use data_encoding::BASE64;
use serde_json::json;
use watchword_api::{self as api, JobOutcome, JobView};
use watchword_core::State;
use watchword_core::access::actor::Actor;
use watchword_core::id::UserId;
use watchword_core::user::User;
use watchword_core::user::name_index::FullName;

use super::end_date::End;
use super::file::{ADMITTING_GROUP, RESTRICTING_GROUP};
use super::{NothingToDo, ON_ACCOUNTS, account, source};
use crate::revocation::intent::{Author, Cause, Intent, Scope};
use crate::revocation::world::{Account, INTRUDER, World, parse};

/// A job that has run.
#[derive(Clone, Debug)]
pub(crate) struct Job {
    id: String,
    author: Author,
    intent: Intent,
}

/// Adds users, and changes none. A file may be older than a deletion, so it names no deleted user.
pub(super) async fn import(world: &mut World) -> Result<Intent> {
    let rows = [world.some_name(), world.some_name()].map(|it| format!("{it},{ADMITTING_GROUP}\n"));
    let table = BASE64.encode(format!("username,groups\n{}", rows.concat()).as_bytes());
    let job = world.perform(api::PrepareImport { body: parse(json!({ "table": table })) }).await?;
    let job = run(world, job, false).await?;
    let before = world.judge.state();
    let after = world.at.look(State::clone);
    for (_, added) in after.users_after(None).filter(|(id, _)| before.user(*id).is_none()) {
        for (id, deleted) in before.deleted_users() {
            let is_revoked =
                world.judge.revocations().iter().any(|it| it.cause == Cause::Deleted(id));
            let mut former = usernames(&deleted.user);
            // Beside another username, this is only the address that a source has sent.
            if former.len() > 1 {
                former.remove(&*deleted.user.profile.mail);
            }
            let is_same = usernames(added).is_subset(&former);
            ensure!(!(is_revoked && is_same), "the deleted user {} is added again", added.name);
        }
    }
    let intent = account::newcomers(world);
    let author = Author::Import(world.next_number());
    Ok(remember(world, &job, author, intent))
}

/// What a row says about its user.
#[derive(Clone, Copy, Debug)]
enum Cell {
    Groups(&'static str),
    Disabled,
    End(End),
}

/// A file changes the account with one username. It never means a mere email address.
pub(super) async fn update(world: &mut World) -> Result<Intent> {
    let mut cells = ["", ADMITTING_GROUP, RESTRICTING_GROUP].map(Cell::Groups).to_vec();
    cells.extend(End::ALL.map(Cell::End));
    cells.push(Cell::Disabled);
    update_one_of(world, &cells).await
}

pub(super) async fn update_end_date(world: &mut World) -> Result<Intent> {
    update_one_of(world, &End::ALL.map(Cell::End)).await
}

async fn update_one_of(world: &mut World, cells: &[Cell]) -> Result<Intent> {
    let name = if world.random.bool() { world.some_name() } else { world.pick_user()?.name };
    let cell = world.pick(cells)?;
    let (column, value) = match cell {
        Cell::Groups(groups) => ("groups", groups.to_owned()),
        Cell::Disabled => ("disabled", "yes".to_owned()),
        Cell::End(end) => ("valid_until", end.text()),
    };
    // The same file again would be no new decision.
    let number = world.next_number();
    let table = format!("username,{column}\n{name},{value}\nnobody{number},{value}\n");
    let job = update_with(world, &table).await?;
    let mut intent = Intent::default();
    for (id, user) in world.judge.state().users_after(None) {
        let mut rows = job.rows.iter().filter(|row| row.outcome != JobOutcome::Refused);
        if rows.any(|row| row.username == world.judge.state().own_name(id)) && is_named(user, &name)
        {
            intent = intent.and(row_intent(world, id, cell));
        }
    }
    Ok(remember(world, &job, Author::Import(number), intent.imported()))
}

/// A row takes away what it says, even if that is gone already. A part of it may have been skipped.
fn row_intent(world: &World, id: UserId, cell: Cell) -> Intent {
    let user = world.at.look(|state| state.user(id).cloned()).expect("no update deletes");
    match cell {
        // An account that was unlinked has the groups of its source as its own.
        Cell::Groups(groups) => {
            let mut intent = source::may_lose_groups(id);
            for group in [ADMITTING_GROUP, RESTRICTING_GROUP] {
                match (user.is_in(group), group == groups) {
                    (true, true) => intent = intent.and(account::joined(id, group)),
                    (false, false) => intent = intent.and(account::left(id, group)),
                    _ => {}
                }
            }
            intent
        }
        // The source decides about these.
        Cell::Disabled | Cell::End(_) if user.link.is_some() => Intent::default(),
        Cell::Disabled => Intent::revoking(Cause::Disabled(id)),
        Cell::End(end) => {
            let mut intent = end.intent(world, id);
            intent.lifts.retain(|cause| *cause != Cause::Expired(id));
            intent
        }
    }
}

pub(super) async fn update_with(world: &World, table: &str) -> Result<JobView> {
    let body = parse(json!({ "table": BASE64.encode(table.as_bytes()), "update_only": true }));
    let job = world.perform(api::PrepareImport { body }).await?;
    run(world, job, true).await
}

/// Each name of `user` with its domain, or else the one without.
pub(super) fn usernames(user: &User) -> BTreeSet<String> {
    let is_only_mail =
        |name: &FullName| *name.bare() != user.name && name.to_string() == *user.profile.mail;
    let names = user.names.iter().filter(|name| !is_only_mail(name));
    let mut names: BTreeSet<_> = names.map(ToString::to_string).collect();
    if user.names.iter().all(|name| *name.bare() != user.name) {
        names.insert(user.name.to_string());
    }
    names
}

/// Whether `name` is a username of `user`, with or without its domain, or the account name in a domain of the
/// user's names. An account without a domain is in that of its email address.
fn is_named(user: &User, name: &str) -> bool {
    let names = usernames(user);
    let Some((account, domain)) = name.split_once('@') else {
        return names.iter().any(|own| own.split('@').next() == Some(name));
    };
    let mut domains: Vec<_> = names.iter().filter_map(|own| own.split('@').nth(1)).collect();
    if domains.is_empty() {
        domains.extend(user.profile.mail.split('@').nth(1));
    }
    names.contains(name) || user.name.as_str() == account && domains.contains(&domain)
}

pub(super) async fn bulk(world: &mut World) -> Result<Intent> {
    let actions =
        ["disable", "enable", "block", "unblock", "join", "leave", "delete", "set-end-date"];
    let action = world.pick(&actions)?;
    bulk_action(world, action).await
}

pub(super) async fn bulk_end_date(world: &mut World) -> Result<Intent> {
    bulk_action(world, "set-end-date").await
}

async fn bulk_action(world: &mut World, action: &str) -> Result<Intent> {
    let users = [world.pick_user()?, world.pick_user()?];
    let mut body = json!({ "action": action, "users": [users[0].name, users[1].name] });
    let group = world.pick(&[ADMITTING_GROUP, RESTRICTING_GROUP])?;
    let end = world.pick(&[End::Future, End::Never])?;
    match action {
        "set-end-date" => body["options"] = json!({ "until": end.text() }),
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
            "set-end-date" => end.intent(world, id),
            _ => Intent::revoking(Cause::Deleted(id)),
        });
    }
    let author = Author::Job(world.next_number());
    Ok(remember(world, &job, author, intent))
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

fn remember(world: &mut World, job: &JobView, author: Author, intent: Intent) -> Intent {
    world.note(&format!("{author:?}"));
    let intent = intent.by(author);
    world.jobs.push(Job { id: job.id.clone(), author, intent: intent.clone() });
    intent
}
