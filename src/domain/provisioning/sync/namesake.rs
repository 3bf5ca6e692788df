//! Entries whose usernames somebody else has, and users whose names a run takes away.
//!
//! The remedy is to give the newcomer another username. Nobody who is here already has to change anything, and
//! the newcomer's password is still checked at their own entry.

use std::collections::{BTreeMap, BTreeSet};

use watchword_admin_kit::caller::read_modify_write::guarded;
use watchword_admin_kit::find::find_source;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, AffectedPerson, Namesake};
use watchword_base::compiled_here;
use watchword_core::State;
use watchword_core::command::{EditSource, PutSource, RecordVersion};
use watchword_core::id::{ObjectId, SourceId, UserId};
use watchword_core::limits::SOURCE_USERNAMES_MAX;
use watchword_core::sync::{PersonOutcome, PersonProblem, Presence, SourcePerson, SyncSource};
use watchword_core::user::name_index::FullName;

use crate::Sources;

/// The namesakes that a preview has met.
#[derive(Default)]
pub(super) struct Namesakes(Vec<Namesake>);

impl Namesakes {
    /// Lists `person` if they are one. Their `outcome` has led to `state`.
    pub(super) fn note(
        &mut self,
        state: &State,
        (id, source): (SourceId, &SyncSource),
        person: &SourcePerson,
        outcome: &PersonOutcome,
    ) {
        let is_listable = person.presence == Presence::Active && source.directory().is_some();
        let Some(name) =
            person.names.first().filter(|_| is_listable && self.0.len() < SOURCE_USERNAMES_MAX)
        else {
            return;
        };
        let own = state.linked_user(id, person.object);
        let is_taken = matches!(
            outcome.problem,
            Some(PersonProblem::NameTaken(_) | PersonProblem::LocalNamesake(_))
        );
        // The later of two namesakes is shown with the domain.
        let is_later = own.is_some_and(|(_, user)| {
            user.name != *name.bare()
                && person.names.iter().any(|it| user.name == it.to_user_name())
        });
        let holder = state.user_id(name.bare()).or_else(|| state.namesake(name));
        let holder =
            holder.filter(|&holder| (is_taken || is_later) && own.is_none_or(|it| it.0 != holder));
        let is_renamed = holder.is_none() && source.chosen_username(person.object).is_some();
        if holder.is_none() && !is_renamed {
            return;
        }
        self.0.push(Namesake {
            entry: person.object.to_string(),
            dn: person.dn.to_string(),
            full_name: person.profile.full_name.to_string(),
            username: holder.map_or_else(String::new, |_| name.bare().to_string()),
            holder: holder.map_or_else(String::new, |holder| describe(state, holder)),
            new_username: if is_renamed {
                name.to_string()
            } else {
                format!("{}.{}", name.bare(), suffix(source))
            },
            is_renamed,
        });
    }

    /// The list, with suggestions that are free in `state`.
    pub(super) fn finish(mut self, state: &State) -> Vec<Namesake> {
        self.0.sort_by(|one, other| {
            (one.is_renamed, &one.new_username).cmp(&(other.is_renamed, &other.new_username))
        });
        let mut suggested = BTreeSet::new();
        for namesake in self.0.iter_mut().filter(|it| !it.is_renamed) {
            let stem = namesake.new_username.clone();
            let mut number = 1;
            while state.occupant(&namesake.new_username).is_ok_and(|it| it.is_some())
                || !suggested.insert(namesake.new_username.clone())
            {
                number += 1;
                namesake.new_username = format!("{stem}{number}");
            }
        }
        self.0
    }
}

fn suffix(source: &SyncSource) -> String {
    let word = source
        .name
        .split(|letter: char| !letter.is_ascii_alphanumeric())
        .find(|word| !word.is_empty());
    word.unwrap_or("2").to_ascii_lowercase()
}

/// Such as "Anna Berg (corp)".
fn describe(state: &State, id: UserId) -> String {
    let user = state.user(id);
    let source = user.and_then(|user| state.source(user.link.as_ref()?.source));
    let full_name =
        user.map(|user| user.profile.full_name.to_string()).filter(|name| !name.is_empty());
    let name = full_name.unwrap_or_else(|| state.own_name(id).to_string());
    format!("{name} ({})", source.map_or("local user", |source| &source.name))
}

/// The users who can sign in `after` a run, but no longer with a name that meant them `before`. Blocks.
pub(super) fn losing_names(before: &State, after: &State) -> impl Iterator<Item = AffectedPerson> {
    let mut lost = BTreeMap::<UserId, BTreeSet<String>>::new();
    // Only a name that a changed user has, or had, can mean somebody else now.
    for id in after.people().changed_since(&before.people()) {
        for user in before.user(id).into_iter().chain(after.user(id)) {
            let forms =
                user.names.iter().flat_map(|name| [name.to_string(), name.bare().to_string()]);
            for name in forms.chain([user.name.to_string()]) {
                if let Some((owner, _)) = before.named(&name)
                    && after.find_user(&name) != Ok(Some(owner))
                    && after.user(owner).is_some_and(|user| user.enabled)
                {
                    lost.entry(owner).or_default().insert(name);
                }
            }
        }
    }
    lost.into_iter().filter_map(|(id, names)| {
        Some(AffectedPerson {
            username: before.own_name(id).to_string(),
            full_name: before.user(id)?.profile.full_name.to_string(),
            detail: format!(
                "can no longer sign in as {}; must use {}",
                Vec::from_iter(names).join(" or "),
                after.own_name(id)
            ),
        })
    })
}

#[compiled_here]
impl Handler<api::RenameEntries> for Sources {
    async fn handle(&self, caller: &Caller, op: api::RenameEntries) -> Result<()> {
        let state = caller.state_for(api::RenameEntries::NEEDS).await?;
        let (id, source) = find_source(&state, &op.name)?;
        if source.directory().is_none() {
            return Err(AdminError::invalid(
                "a SCIM client chooses its users' names; rename the user there",
            ));
        }
        let mut usernames: BTreeMap<_, _> = source.usernames.iter().cloned().collect();
        for (entry, typed) in &op.body.usernames {
            let object: ObjectId = entry
                .parse()
                .map_err(|_| AdminError::invalid(format!("invalid entry ID {entry:?}")))?;
            usernames.remove(&object);
            if typed.trim().is_empty() {
                continue;
            }
            let name = FullName::canonical(typed)?;
            let own = state.linked_user(id, object).map(|(user, _)| user);
            let is_free =
                state.occupant(name.bare().as_str()).is_ok_and(|it| it.is_none() || it == own);
            if !is_free || usernames.values().any(|other| other.bare() == name.bare()) {
                return Err(AdminError::Conflict(format!("the username {name} is already in use")));
            }
            usernames.insert(object, name);
        }
        let source =
            SyncSource { usernames: usernames.into_iter().collect(), ..SyncSource::clone(source) };
        let command = EditSource(PutSource { id, source }).into();
        caller.propose(guarded(RecordVersion::source(&state, id), command)).await
    }
}
