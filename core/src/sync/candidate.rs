//! Pairs of a user and a source's person that may be the same, for an administrator to decide.
//!
//! A decision changes no user. The source's next report about the person follows it.

use std::sync::Arc;

use super::{Linking, PersonProblem, SourcePerson, Standing, SyncSource};
use crate::id::{ObjectId, SourceId, UserId};
use crate::sha256::Sha256;
use crate::state::State;
use crate::sync::problems::clipped;

/// A source's person who may be an existing user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkCandidate {
    /// Stands for the person: the id of a directory's entry, or a digest of what a SCIM client has sent.
    pub key: ObjectId,
    /// The person's username in the source.
    pub name: Arc<str>,
    /// The person's full name there.
    pub full_name: Arc<str>,
    /// The distinguished name of the entry. Empty for SCIM.
    pub dn: Arc<str>,
    /// `None`: nobody has decided yet.
    pub decision: Option<LinkDecision>,
}

/// What an administrator says about a pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkDecision {
    /// They are the same. It counts only while the user is among those whom that administrator may link.
    Link(Linking),
    /// They are two people.
    Separate,
}

impl LinkCandidate {
    pub(super) fn new(person: &SourcePerson) -> Self {
        let whole = person.names.iter().find(|name| name.has_domain());
        let name = whole.or(person.names.first()).map(ToString::to_string).unwrap_or_default();
        Self {
            key: key_of(person),
            name: name.into(),
            full_name: clipped(&person.profile.full_name),
            dn: clipped(&person.dn),
            decision: None,
        }
    }

    /// Stands for the pair of this person and `user`.
    pub fn pair_id(&self, user: UserId) -> ObjectId {
        digest(&[&user.0, &self.key.0])
    }
}

impl State {
    /// The pairs of a source that wait for a decision.
    pub fn link_candidates(
        &self,
        id: SourceId,
    ) -> impl Iterator<Item = (UserId, &Arc<LinkCandidate>)> {
        let record = self.sources.records.get(&id);
        let all = record.into_iter().flat_map(|record| record.candidates.iter());
        all.map(|(&user, candidate)| (user, candidate)).filter(move |(user, candidate)| {
            candidate.decision.is_none() && self.is_still_reported(id, *user, candidate)
        })
    }

    /// Whether the source may still have the person. A SCIM client never mentions a refused user again.
    fn is_still_reported(&self, id: SourceId, user: UserId, candidate: &LinkCandidate) -> bool {
        let Some(record) = self.sources.records.get(&id) else { return false };
        let object = match self.link(user) {
            _ if record.source.directory().is_some() => candidate.key,
            Some(link) if link.scim.as_ref().is_some_and(|scim| !scim.is_deleted) => link.object,
            Some(_) | None => return true,
        };
        record.status.has_unlisted_problems || record.problems.contains_key(&object)
    }

    /// The pair that a report with this `problem` adds to the list, unless it is there already.
    pub(super) fn new_candidate(
        &self,
        id: SourceId,
        source: &SyncSource,
        person: &SourcePerson,
        problem: &PersonProblem,
    ) -> Option<(UserId, LinkCandidate)> {
        if !self.links_by_identity() {
            return None;
        }
        let linked = self.user_of_object(id, person.object);
        let (user, _) = match problem {
            PersonProblem::LocalNamesake(_) if linked.is_none() => {
                self.local_namesakes(source, person).into_iter().next()?
            }
            PersonProblem::WaitingNamesake(_) if linked.is_none() => {
                self.former_account(id, person)?
            }
            PersonProblem::AwaitsConfirmation(_) => {
                linked.or_else(|| self.former_account(id, person))?
            }
            _ => return None,
        };
        // A confirmation lapses if the user gets a role, and an owner must then be asked.
        let is_listed = self.candidate(id, user, person).is_some_and(|it| match it.decision {
            Some(LinkDecision::Link(linking)) => linking.covers(self, user),
            Some(LinkDecision::Separate) => true,
            // An administrator must decide by the person's present names.
            None => *it == LinkCandidate::new(person),
        });
        (!is_listed).then(|| (user, LinkCandidate::new(person)))
    }

    pub(super) fn has_candidates(&self, id: SourceId) -> bool {
        self.sources.records.get(&id).is_some_and(|record| record.candidates.get_min().is_some())
    }

    /// The listed pair of `user` and `person`.
    pub(super) fn candidate(
        &self,
        id: SourceId,
        user: UserId,
        person: &SourcePerson,
    ) -> Option<&LinkCandidate> {
        let candidate = self.sources.records.get(&id)?.candidates.get(&user)?;
        (candidate.key == key_of(person)).then_some(&**candidate)
    }

    pub(super) fn is_confirmed(&self, id: SourceId, user: UserId, person: &SourcePerson) -> bool {
        let decision = self.candidate(id, user, person).and_then(|it| it.decision);
        matches!(decision, Some(LinkDecision::Link(linking)) if linking.covers(self, user))
    }

    pub(super) fn is_separate(&self, id: SourceId, user: UserId, person: &SourcePerson) -> bool {
        self.candidate(id, user, person)
            .is_some_and(|it| it.decision == Some(LinkDecision::Separate))
    }

    /// Drops the pairs of a user who is present in a source again, so that no decision counts twice.
    pub(crate) fn settle_candidates(&mut self, user: UserId) {
        if self.link(user).is_some_and(|link| link.standing == Standing::Present) {
            self.forget_candidates(user);
        }
    }

    /// Drops the pairs of a user.
    pub(crate) fn forget_candidates(&mut self, user: UserId) {
        let listing =
            self.sources.records.iter().filter(|(_, it)| it.candidates.contains_key(&user));
        for id in listing.map(|(&id, _)| id).collect::<Vec<_>>() {
            if let Some(record) = self.sources.record_mut(id) {
                record.candidates.remove(&user);
            }
        }
    }
}

/// We draw a new id for each user whom a SCIM client posts, so that cannot stand for the person.
fn key_of(person: &SourcePerson) -> ObjectId {
    let Some(scim) = &person.scim else { return person.object };
    let name = person.names.first().map(ToString::to_string).unwrap_or_default();
    digest(&[name.as_bytes(), scim.external_id.as_bytes(), person.profile.full_name.as_bytes()])
}

fn digest(parts: &[&[u8]]) -> ObjectId {
    let mut hash = Sha256::new();
    for part in parts {
        hash = hash.chain_update((part.len() as u64).to_be_bytes()).chain_update(part);
    }
    ObjectId(hash.finalize().first_chunk().copied().unwrap_or_default())
}
