//! The operations behind the SCIM front.
//!
//! The state keeps what a client has sent about a user, in a [`ScimRecord`]. Each request changes such
//! records, and reports their people as a run reports those of a directory. So rules, names, the brake and
//! the last owner need no code here.

mod group;
pub(crate) mod path;
pub(crate) mod person;
mod skipped;
pub mod source;
pub(crate) mod user;

use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::{Page, page_size};
use watchword_core::Refusal;
use watchword_core::access::actor::Actor;
use watchword_core::id::{ObjectId, SourceId};
use watchword_core::state::State;
use watchword_core::sync::{
    PersonOutcome, PersonProblem, ScimRecord, SourceLink, SourcePerson, SyncEffect, SyncSource,
};
use watchword_core::user::User;

use crate::Scim;
use crate::sync::batch::ToCome;

/// How often people are reported again after another request has changed them first.
const TRIES_MAX: usize = 8;

/// A SCIM source in one state.
#[derive(Clone, Copy)]
struct ScimSource<'a> {
    state: &'a State,
    id: SourceId,
    source: &'a SyncSource,
}

/// A user of a SCIM source.
#[derive(Clone, Copy)]
struct ScimUser<'a> {
    user: &'a User,
    link: &'a SourceLink,
    record: &'a ScimRecord,
}

/// What has come of some reports.
struct Reported<T> {
    /// The other result of the function that made them.
    made: T,
    /// The error for each person who was passed over.
    refused: Vec<AdminError>,
}

/// The source whose token the caller has shown.
fn scim_source<'a>(caller: &Caller, state: &'a State) -> Result<ScimSource<'a>> {
    let found = match caller.context.actor {
        Actor::Application { client, .. } => state.source_of_client(client),
        _ => None,
    };
    let reason = "this operation requires a SCIM token; create a SCIM source to get one";
    let (id, source) = found.ok_or_else(|| AdminError::invalid(reason))?;
    Ok(ScimSource { state, id, source })
}

/// Reports the people that `make` finds in a fresh state, and returns its other result. If somebody else
/// changes one of them first, this asks `make` again. Somebody who is passed over stops nobody else, and
/// is the error.
async fn report<T>(
    scim: &Scim,
    caller: &Caller,
    make: impl Fn(ScimSource<'_>) -> Result<(Vec<SourcePerson>, T)>,
) -> Result<T> {
    let Reported { made, refused } = report_each(scim, caller, make, ToCome::default()).await?;
    refused.into_iter().next().map_or(Ok(made), Err)
}

/// The same, for a caller who handles skipped users, and whose request has more `to_come`.
async fn report_each<T>(
    scim: &Scim,
    caller: &Caller,
    make: impl Fn(ScimSource<'_>) -> Result<(Vec<SourcePerson>, T)>,
    to_come: ToCome,
) -> Result<Reported<T>> {
    for _ in 0..TRIES_MAX {
        let state = caller.state().await?;
        let source = scim_source(caller, &state)?;
        source.check_not_paused()?;
        let (people, made) = make(source)?;
        let names: Vec<_> = people.iter().map(|one| one.names.first().cloned()).collect();
        let actor = &caller.context.actor;
        let applied = scim.sync.apply_people(actor, &state, source.id, people, to_come.clone());
        let outcomes = match applied.await {
            Err(AdminError::Refused(Refusal::ChangedMeanwhile)) => continue,
            outcomes => outcomes?,
        };
        if outcomes.iter().any(|one| one.problem == Some(PersonProblem::ChangedMeanwhile)) {
            continue;
        }
        let refused = outcomes.into_iter().zip(names).filter_map(|(outcome, name)| {
            refusal(outcome, name.map(|name| format!("{name}: ")).unwrap_or_default())
        });
        return Ok(Reported { made, refused: refused.collect() });
    }
    Err(Refusal::ChangedMeanwhile.into())
}

/// The error for a person who was passed over. `who` comes before a reason that names nobody.
fn refusal(outcome: PersonOutcome, who: String) -> Option<AdminError> {
    let problem = outcome.problem.filter(|_| outcome.effect == SyncEffect::PassedOver)?;
    Some(match problem {
        PersonProblem::LocalNamesake(name) => AdminError::Conflict(format!(
            "a local user named {name} already exists; if it is the same user, confirm it with \
             `watchword sync link SOURCE` and provision the user again; otherwise, rename one of them"
        )),
        PersonProblem::AwaitsConfirmation(_) => AdminError::Conflict(format!(
            "{problem} with `watchword sync link SOURCE`, and provision the user again"
        )),
        PersonProblem::NameTaken(_) | PersonProblem::WaitingNamesake(_) => {
            AdminError::Conflict(problem.to_string())
        }
        PersonProblem::NameOutsideDomains(_) => AdminError::invalid(problem.to_string()),
        _ => AdminError::invalid(format!("{who}{problem}")),
    })
}

impl<'a> ScimSource<'a> {
    /// A client drops a request that is refused, but repeats one that cannot be answered now.
    fn check_not_paused(self) -> Result<()> {
        match self.source.is_paused {
            true => Err(AdminError::NotNow(Refusal::SourcePaused(self.source.name.clone()))),
            false => Ok(()),
        }
    }

    /// `user`, if it is one of this source. The client may have deleted it.
    fn own(self, user: &'a User) -> Option<ScimUser<'a>> {
        let link = user.link.as_deref().filter(|link| link.source == self.id)?;
        Some(ScimUser { user, link, record: link.scim.as_deref()? })
    }

    /// The user with this SCIM id, unless the client has deleted it.
    fn user(self, id: ObjectId) -> Option<ScimUser<'a>> {
        self.own(self.state.linked_user(self.id, id)?.1).filter(|one| !one.record.is_deleted)
    }

    fn find_user(self, id: &str) -> Result<ScimUser<'a>> {
        let found = id.parse().ok().and_then(|id| self.user(id));
        found.ok_or_else(|| AdminError::NotFound { what: "user", name: id.to_owned() })
    }

    /// The report that gives `user` this record, unless somebody has changed the user by then.
    fn changed(self, user: ScimUser<'_>, record: ScimRecord) -> Result<SourcePerson> {
        self.person(user.link.object, record.into(), user.link.revision)
    }
}

/// The page of `all` that a query selects.
fn page<T, V>(
    all: impl Iterator<Item = T>,
    skip: usize,
    limit: Option<usize>,
    view: impl Fn(T) -> V,
) -> Page<V> {
    let (mut items, mut total) = (Vec::new(), 0);
    for one in all {
        if total >= skip && items.len() < page_size(limit) {
            items.push(view(one));
        }
        total += 1;
    }
    Page { items, next: None, total: Some(total) }
}
