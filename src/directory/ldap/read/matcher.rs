//! Finds the first rule that matches a person.
//!
//! Rules name their groups and containers by id, so that they follow a rename. If one is missing,
//! the read fails: a rule that matched nobody would make its people leave, or, if it excludes,
//! let them all in.

use std::collections::{BTreeSet, HashSet};

use ldap3::SearchEntry;
use watchword_core::id::ObjectId;
use watchword_core::sync::{DirectoryPreset, SourceObject};

use super::group::{self, GroupReading, Membership, Nesting};
use super::session::{NAMED_TERMS_MAX, NO_ATTRIBUTES, PagedSearch, ReadSession};
use super::{ReadError, fields, filter};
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
    excludes: bool,
}

impl Matcher {
    /// Reads the groups and containers of the rules.
    pub(super) async fn read(session: &mut ReadSession<'_>) -> Result<Self, ReadError> {
        let (reader, mut all) = (session.reader, Vec::new());
        for (place, rule) in reader.rules.iter().enumerate() {
            let mut conditions = Conditions { excludes: rule.excludes, ..Conditions::default() };
            if let Some(container) = &rule.container {
                let dn = find(session, place, container, NO_ATTRIBUTES).await?.dn;
                conditions.container = Some((dn.clone(), Dn::parse(&dn)));
            }
            if let Some(group) = &rule.group {
                let attributes = Membership::attributes(session.preset());
                let group = find(session, place, group, attributes).await?;
                // An exclusion grants nothing, so it errs on the side of more members.
                let nesting = if rule.excludes { Nesting::AllGroups } else { reader.nesting };
                let reading = GroupReading {
                    is_nested: rule.is_nested,
                    nesting,
                    proves_emptiness: rule.excludes,
                };
                conditions.group = Some(Membership::read(session, vec![group], reading).await?);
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
            let Some(group) = rule.group.as_ref().filter(|_| !rule.excludes) else { continue };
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

    /// The place of the first rule that matches a person. It may be one that excludes.
    pub(super) fn first_match(&self, id: ObjectId, person: &SearchEntry) -> Option<usize> {
        let mut dn = None;
        self.0.iter().position(|rule| {
            let is_inside = rule.container.as_ref().is_none_or(|(_, container)| {
                dn.get_or_insert_with(|| Dn::parse(&person.dn)).is_within(container)
            });
            is_inside
                && (rule.filter.is_none() || rule.selected.contains(&id))
                && rule.matches_group(person)
        })
    }

    /// The base and the filters of the searches that find all whom the rules include, and few others.
    /// `people` is the filter for all people below `base`.
    pub(super) fn scope(&self, base: &str, people: &str) -> (String, Vec<String>) {
        let including = || self.0.iter().filter(|rule| !rule.excludes);
        let containers: Option<Vec<_>> = including().map(|it| it.container.as_ref()).collect();
        let containers = containers.unwrap_or_default();
        let outermost = containers.iter().find(|(_, outer)| {
            outer.is_within(&Dn::parse(base))
                && containers.iter().all(|(_, inner)| inner.is_within(outer))
        });
        let base = outermost.map_or(base, |(name, _)| name.as_str()).to_owned();
        match including().map(Conditions::terms).collect::<Option<Vec<_>>>() {
            Some(all) if !all.is_empty() => (base, filter::in_batches(people, &all.concat())),
            _ => (base, vec![people.to_owned()]),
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

impl Conditions {
    fn matches_group(&self, person: &SearchEntry) -> bool {
        let Some(group) = &self.group else { return true };
        // A domain that hides somebody's groups may hide the one that excludes them.
        let is_hidden = matches!(group, Membership::Groups(_))
            && fields::is_restricted(person, DirectoryPreset::ActiveDirectory);
        group.contains(person) || (self.excludes && is_hidden)
    }

    /// Filters that together find all whom it matches. `None`: only a list of everybody does.
    fn terms(&self) -> Option<Vec<String>> {
        let members = self.group.as_ref().map(Membership::terms);
        let members = members.filter(|terms| terms.len() <= NAMED_TERMS_MAX);
        members.or_else(|| self.filter.clone().map(|filter| vec![filter]))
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

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn first_match(matcher: &Matcher, dn: &str, attribute: &str) -> Option<usize> {
        let attrs = [(attribute.to_owned(), vec!["512".to_owned()])].into();
        let person = SearchEntry { dn: dn.to_owned(), attrs, bin_attrs: [].into() };
        matcher.first_match(ObjectId([1; 16]), &person)
    }

    #[test]
    fn an_exclusion_hides_later_rules_and_does_not_widen_the_search() {
        let unit = |dn: &str, excludes| Conditions {
            container: Some((dn.to_owned(), Dn::parse(dn))),
            excludes,
            ..Conditions::default()
        };
        let matcher = Matcher(vec![
            unit("ou=bots,ou=staff,dc=lab", true),
            unit("ou=old,dc=lab", true),
            unit("ou=staff,dc=lab", false),
        ]);
        assert_eq!(first_match(&matcher, "cn=a,ou=bots,ou=staff,dc=lab", "cn"), Some(0));
        assert_eq!(first_match(&matcher, "cn=a,ou=staff,dc=lab", "cn"), Some(2));
        assert_eq!(matcher.scope("dc=lab", "(cn=*)").0, "ou=staff,dc=lab");
    }

    #[test]
    fn hidden_groups_do_not_get_round_an_exclusion() {
        let group = Some(Membership::Groups(BTreeMap::new()));
        let exclusion = Conditions { group, excludes: true, ..Conditions::default() };
        let matcher = Matcher(vec![exclusion, Conditions::default()]);
        assert_eq!(first_match(&matcher, "cn=a,dc=lab", "userAccountControl"), Some(1));
        assert_eq!(first_match(&matcher, "cn=a,dc=lab", "cn"), Some(0));
    }
}
