//! Finds the first rule that matches a person.
//!
//! Rules name their groups and containers by id, so that they follow a rename. If one is missing,
//! the read fails: a rule that matched nobody would make its people leave.

use std::collections::{BTreeSet, HashSet};

use ldap3::SearchEntry;
use watchword_core::id::ObjectId;
use watchword_core::sync::SourceObject;

use super::group::{self, Membership};
use super::session::{NO_ATTRIBUTES, PagedSearch, ReadSession};
use super::{ReadError, filter};
use crate::ldap::dn::Dn;
use crate::ldap::entry_id;

/// The rules of a source, with their groups and containers as the server has them now.
pub(super) struct Matcher(Vec<Conditions>);

/// What one rule asks of a person.
#[derive(Default)]
struct Conditions {
    /// The container's name, as the server writes it and for comparison.
    container: Option<(String, Dn)>,
    group: Option<Membership>,
    filter: Option<String>,
    /// The people whom the server has selected by `filter`.
    selected: HashSet<ObjectId>,
}

impl Matcher {
    /// Reads the groups and containers of the rules.
    pub(super) async fn read(session: &mut ReadSession<'_>) -> Result<Self, ReadError> {
        let (reader, mut all) = (session.reader, Vec::new());
        for (place, rule) in reader.rules.iter().enumerate() {
            let mut conditions = Conditions::default();
            if let Some(container) = &rule.container {
                let dn = find(session, place, container, NO_ATTRIBUTES).await?.dn;
                conditions.container = Some((dn.clone(), Dn::parse(&dn)));
            }
            if let Some(group) = &rule.group {
                let attributes = Membership::attributes(session.preset());
                let group = find(session, place, group, attributes).await?;
                conditions.group = Some(Membership::read(session, group, rule.is_nested).await?);
            }
            conditions.filter = (!rule.filter.is_empty()).then(|| filter::enclosed(&rule.filter));
            all.push(conditions);
        }
        Ok(Self(all))
    }

    /// Says for each rule which members of its group are in other domains. This reads whole lists of
    /// members, so only a full read asks for it.
    pub(super) async fn foreign_member_notes(
        &self,
        session: &mut ReadSession<'_>,
    ) -> Result<Vec<String>, ReadError> {
        let mut notes = Vec::new();
        for (place, rule) in self.0.iter().enumerate() {
            let Some(group) = &rule.group else { continue };
            let foreign = group.foreign_members(session).await?;
            let Some(example) = foreign.first() else { continue };
            notes.push(format!(
                "Group members skipped by rule {} because they are not accounts of this domain: \
                 {}, such as {example}. Connect each domain as a separate directory, with a rule \
                 for a group of that domain.",
                place + 1,
                foreign.len()
            ));
        }
        Ok(notes)
    }

    /// Lets the server apply the rules' filters to the people below `base` who match `among`. Call
    /// it before [`Self::first_match`] for these people.
    pub(super) async fn select(
        &mut self,
        session: &mut ReadSession<'_>,
        base: &str,
        among: &str,
    ) -> Result<(), ReadError> {
        let attributes = [entry_id::attribute(session.preset())];
        for rule in &mut self.0 {
            let Some(filter) = &rule.filter else { continue };
            let mut search = PagedSearch::new(base, &filter::both(among, filter), &attributes);
            rule.selected.clear();
            while let Some(entries) = session.page(&mut search).await? {
                rule.selected.extend(entries.iter().filter_map(|entry| session.id(entry)));
            }
        }
        Ok(())
    }

    /// The place of the first rule that matches a person.
    pub(super) fn first_match(&self, id: ObjectId, person: &SearchEntry) -> Option<usize> {
        let mut dn = None;
        self.0.iter().position(|rule| {
            let is_inside = rule.container.as_ref().is_none_or(|(_, container)| {
                dn.get_or_insert_with(|| Dn::parse(&person.dn)).is_within(container)
            });
            is_inside
                && (rule.filter.is_none() || rule.selected.contains(&id))
                && rule.group.as_ref().is_none_or(|group| group.contains(person))
        })
    }

    /// The base and the filter of one search that finds all whom the rules match, and few others.
    /// `people` is the filter for all people below `base`.
    pub(super) fn scope(&self, base: &str, people: &str) -> (String, String) {
        let containers: Option<Vec<_>> = self.0.iter().map(|it| it.container.as_ref()).collect();
        let containers = containers.unwrap_or_default();
        let outermost = containers.iter().find(|(_, outer)| {
            outer.is_within(&Dn::parse(base))
                && containers.iter().all(|(_, inner)| inner.is_within(outer))
        });
        let base = outermost.map_or(base, |(name, _)| name.as_str()).to_owned();
        let narrow = |rule: &Conditions| {
            rule.group.as_ref().and_then(Membership::filter).or_else(|| rule.filter.clone())
        };
        match self.0.iter().map(narrow).collect::<Option<Vec<_>>>() {
            Some(all) if !all.is_empty() => (base, filter::both(people, &filter::any(all))),
            _ => (base, people.to_owned()),
        }
    }

    /// A number that changes when other groups or members are read for the rules.
    pub(super) fn digest(&self) -> u128 {
        let digests: Vec<_> = self.groups().map(|group| group.digest().to_string()).collect();
        group::key(digests.iter().map(String::as_str))
    }

    /// Whether one of `ids` is a group whose members may have changed.
    pub(super) fn depends_on_any(&self, ids: &BTreeSet<ObjectId>) -> bool {
        self.groups().any(|group| ids.iter().any(|id| group.depends_on(*id)))
    }

    fn groups(&self) -> impl Iterator<Item = &Membership> {
        self.0.iter().filter_map(|rule| rule.group.as_ref())
    }
}

/// Reads the group or container of the rule at `place`.
async fn find(
    session: &mut ReadSession<'_>,
    place: usize,
    object: &SourceObject,
    attributes: &[&str],
) -> Result<SearchEntry, ReadError> {
    let found = match object.id {
        Some(id) => {
            let (context, filter) = (session.context.clone(), session.with_ids(&[id]));
            session.all(&context, &filter, attributes).await?.pop()
        }
        None => session.entry(&object.name, attributes).await?,
    };
    found.ok_or_else(|| ReadError::RuleObject {
        server: session.server.to_string(),
        rule: place + 1,
        name: object.name.clone(),
    })
}
