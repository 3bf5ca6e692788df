//! Keeps the names in a configuration bound to their records, so that a rename or a namesake moves no right.
//!
//! A name stands for the record that its `id` says, which an export writes. Without one, it stands for the
//! record that it stood for [when it was last applied](super::binding). Only a name that has neither is looked up. The planner
//! gets a configuration with today's names, and knows nothing of this.

use std::collections::{BTreeMap, BTreeSet};

use data_encoding::HEXLOWER;
use serde_json::Value;
use watchword_admin_kit::find::find_user;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::ConfigurationSpec;
use watchword_core::command::Binding;
use watchword_core::group::Group;
use watchword_core::id::{GroupId, ObjectId, SourceId, UserId};
use watchword_core::settings::Settings;
use watchword_core::state::State;
use watchword_core::sync::{SourceObject, SyncRule};
use watchword_domain_operations::cluster::lease::has_site;
use watchword_radius::dictionary::Dictionary;

use super::binding::{Bindings, Id, Name, Owner, digest};
use super::document;
use super::reference::{rename_groups, select};
use super::section::Section;
use super::section::group::link_text;

const ID_FIELD: &str = "id";
const REPLACED: &str = "was deleted, and another group now has its name; to use that one, copy its \
                        entry in [groups] from a new export";
/// An `id` begins with a checksum of its cluster and its names. It is void in a copy, and after an edit.
const CHECK_BYTES: usize = 4;

/// A configuration with today's names.
pub(super) struct Resolved {
    pub(super) wanted: ConfigurationSpec,
    pub(super) warnings: Vec<String>,
    stored: Bindings,
    /// Each name of the original that needs a binding, and where its record is found after the plan.
    places: BTreeMap<(Owner, Name), Place>,
    /// The records that have no other names.
    complete: BTreeSet<Owner>,
}

enum Place {
    Group(String),
    User(String),
    /// The origin of the group with this name.
    Origin(String),
    /// A field of the source's rule with this index.
    Rule(usize, &'static str),
}

struct Resolver<'a> {
    state: &'a State,
    /// What the file's `id` fields say. `None`: the name is looked up, whatever it stood for before.
    declared: BTreeMap<Name, Option<Id>>,
    stored: Bindings,
    /// The record that is being resolved.
    owner: Owner,
    places: BTreeMap<(Owner, Name), Place>,
    warnings: BTreeSet<String>,
}

/// Adds the `id` to an exported record that needs one.
pub(super) fn add_id(state: &State, section: Section, name: &str, record: &mut Value) {
    let id = if section == Section::Administrators {
        find_user(state, name).ok().map(|(id, _)| id.0)
    } else {
        let group = state.group_by_name(name).filter(|_| section == Section::Groups);
        group.map(|(id, group)| group.origin.as_ref().map_or(id.0, |origin| origin.object.0))
    };
    if let Some(id) = id {
        let text = HEXLOWER.encode(&[&checksum(state, name, record)[..], &id].concat());
        document::set(record, "", ID_FIELD, text.into());
    }
}

impl Resolved {
    pub(super) fn of(
        state: &State,
        dictionary: &Dictionary,
        mut wanted: ConfigurationSpec,
    ) -> Result<Self> {
        let mut resolver = Resolver {
            state,
            declared: BTreeMap::new(),
            stored: Bindings::of(state, &wanted),
            owner: Owner::default(),
            places: BTreeMap::new(),
            warnings: BTreeSet::new(),
        };
        for section in [Section::Groups, Section::Administrators] {
            if let Some(records) = wanted.configuration.get_mut(section.name()) {
                resolver.take_ids(section, records)?;
            }
        }
        // An export needs no bindings, and leaves those of a hand-written file alone.
        let is_export = resolver.declared.values().any(Option::is_some);
        let mut complete = BTreeSet::new();
        for section in Section::ALL {
            let Some(records) = wanted.configuration.get_mut(section.name()) else { continue };
            for (name, mut record) in std::mem::take(records) {
                resolver.owner = Owner::of(section, &name);
                let Some(current) = resolver.resolve(section, &name, &mut record) else { continue };
                let mut replaced = None;
                rename_groups(section, &mut record, dictionary, &mut |group| {
                    if resolver.is_replaced(group) {
                        replaced = Some(format!("group {group:?} {REPLACED}"));
                    }
                    resolver.renamed_group(group)
                });
                let is_twice = records.insert(current, record).is_some();
                let twice = is_twice.then(|| "it is also listed under another name".to_owned());
                if let Some(reason) = replaced.or(twice) {
                    return Err(section.blame(&name, AdminError::invalid(reason)));
                }
                complete.extend((!is_export).then_some(resolver.owner));
            }
        }
        let Resolver { stored, places, warnings, .. } = resolver;
        Ok(Self { wanted, warnings: warnings.into_iter().collect(), stored, places, complete })
    }

    /// How the state's bindings must change, when it has become `after`.
    pub(super) fn bindings(&self, after: &State) -> Vec<Binding> {
        let id_of = |name: &Name, place: &Place| {
            Some(match (place, name) {
                (Place::Group(group), _) => after.group_by_name(group)?.0.0,
                (Place::User(user), _) => find_user(after, user).ok()?.0.0,
                (Place::Origin(group), _) => {
                    after.group_by_name(group)?.1.origin.as_ref()?.object.0
                }
                (Place::Rule(index, field), Name::Entry { source, .. }) => {
                    let (id, source) = after.source_by_name(source)?;
                    let entry = rule_entry(source.rules.get(*index)?, field)?;
                    entry.id.or_else(|| scim_object(after, id, &entry.name))?.0
                }
                (Place::Rule(..), Name::Group(_) | Name::User(_)) => return None,
            })
        };
        let current = self.places.iter();
        let current =
            current.filter_map(|((owner, name), place)| Some((*owner, name, id_of(name, place)?)));
        self.stored.changes(after, current, &self.complete)
    }
}

impl Resolver<'_> {
    /// Takes the `id` fields out of `records`, and notes those that are not void.
    fn take_ids(&mut self, section: Section, records: &mut BTreeMap<String, Value>) -> Result<()> {
        for (name, record) in records.iter_mut() {
            let Some(text) = document::take(record, "", ID_FIELD) else { continue };
            let bytes = text.as_str().and_then(|it| HEXLOWER.decode(it.as_bytes()).ok());
            let parts = bytes.as_deref().and_then(|it| it.split_first_chunk::<CHECK_BYTES>());
            let parts = parts.and_then(|(check, id)| Some((check, Id::try_from(id).ok()?)));
            let Some((check, id)) = parts else {
                let error =
                    AdminError::field(ID_FIELD, "invalid id; copy it from an export, or remove it");
                return Err(section.blame(name, error));
            };
            if *check != checksum(self.state, name, record) {
                continue;
            }
            if section == Section::Administrators {
                self.declared.insert(Name::User(name.clone()), Some(id));
            } else if let Some(link) = link_of(name, record) {
                self.declared.insert(link.clone(), Some(id));
                let group = self.linked_group(&link).map(|(group, _)| group.0);
                self.declared.insert(Name::Group(name.clone()), group);
            } else {
                self.declared.insert(Name::Group(name.clone()), Some(id));
            }
        }
        if section == Section::Groups {
            self.release_reused_names(records);
        }
        Ok(())
    }

    /// A file that lists a local group under its new name knows of the rename, so the old name is free.
    fn release_reused_names(&mut self, groups: &BTreeMap<String, Value>) {
        for (name, _) in groups.iter().filter(|(_, record)| record.get("link").is_none()) {
            let is_reused = self.current_group(name).is_some_and(|current| {
                current != *name
                    && groups.contains_key(&current)
                    && self.current_group(&current).is_none_or(|it| it == current)
            });
            if is_reused {
                self.declared.entry(Name::Group(name.clone())).or_insert(None);
            }
        }
    }

    /// Today's name of the record `name`. `None`: it is skipped.
    fn resolve(&mut self, section: Section, name: &str, record: &mut Value) -> Option<String> {
        match section {
            Section::Administrators => return self.administrator(name),
            Section::Groups => return self.listed_group(name, record),
            Section::Sources => self.resolve_rules(name, record),
            Section::Settings => {
                let group = Settings::group_of(name);
                if let Some((old, new)) = group.and_then(|it| Some((it, self.renamed_group(it)?))) {
                    return Some(format!("{}{new}", name.strip_suffix(old)?));
                }
            }
            Section::Offline if !has_site(self.state, name) => {
                return self.skip(section, name, "no node is at this site");
            }
            Section::Offline
            | Section::OutagePlans
            | Section::Roles
            | Section::Directories
            | Section::Providers
            | Section::Policies
            | Section::Applications
            | Section::Keys => {}
        }
        Some(name.to_owned())
    }

    fn administrator(&mut self, name: &str) -> Option<String> {
        let key = Name::User(name.to_owned());
        let current = match self.identity(&key).map(UserId) {
            Some(user) if self.state.user(user).is_none() => {
                let why = if find_user(self.state, name).is_ok() {
                    "the user was deleted, and another one now has this name; to appoint that one, \
                     apply the file with --delete and without this entry, and then add it without an id"
                } else {
                    "the user was deleted"
                };
                return self.skip(Section::Administrators, name, why);
            }
            Some(user) if !find_user(self.state, name).is_ok_and(|(found, _)| found == user) => {
                let current = self.state.own_name(user).to_string();
                self.warn_of_rename("user", name, &current);
                current
            }
            None if matches!(find_user(self.state, name), Err(AdminError::NotFound { .. })) => {
                return self.skip(Section::Administrators, name, "the user does not exist");
            }
            Some(_) | None => name.to_owned(),
        };
        self.note(key, Place::User(current.clone()));
        Some(current)
    }

    fn listed_group(&mut self, name: &str, record: &mut Value) -> Option<String> {
        if self.is_replaced(name) {
            return self.skip(Section::Groups, name, &format!("the group {REPLACED}"));
        }
        let current = self.renamed_group(name).unwrap_or_else(|| name.to_owned());
        let Some(link) = link_of(name, record) else { return Some(current) };
        if let Some(origin) = self.linked_group(&link).and_then(|(_, it)| it.origin.as_ref()) {
            document::set(record, "/link", "group", link_text(origin).into());
        } else if self.identity(&link).is_some()
            && self.scim_source(&link).is_some()
            && self.state.group_by_name(&current).is_none()
        {
            return self.skip(Section::Groups, name, "the identity provider has deleted the group");
        }
        self.note(link, Place::Origin(current.clone()));
        Some(current)
    }

    /// Gives the groups and OUs in a source's rules the names under which the source has them.
    fn resolve_rules(&mut self, source: &str, record: &mut Value) {
        for (index, rule) in select(record, "rules/*").into_iter().enumerate() {
            for field in ["group", "container"] {
                let Some(text) = rule.get(field).and_then(Value::as_str) else { continue };
                let name = Name::Entry { source: source.to_owned(), text: text.to_owned() };
                if let Some(current) = self.current_entry(source, &name, field) {
                    document::set(rule, "", field, current.into());
                }
                self.note(name, Place::Rule(index, field));
            }
        }
    }

    fn current_entry(&self, source: &str, name: &Name, field: &str) -> Option<String> {
        let object = ObjectId(self.identity(name)?);
        let rules = self.state.source_by_name(source)?.1.rules.iter();
        let stored =
            rules.filter_map(|rule| rule_entry(rule, field)).find(|it| it.id == Some(object));
        let of_scim = || {
            let (_, group) = self.state.group_by_origin(self.scim_source(name)?, object)?;
            Some(group.origin.as_ref()?.name.to_string())
        };
        stored.map(|entry| entry.name.to_string()).or_else(of_scim)
    }

    /// Notes that the file names the group `name`. Returns its name today, if that is another.
    fn renamed_group(&mut self, name: &str) -> Option<String> {
        let current = self.current_group(name).filter(|current| current != name);
        let place = Place::Group(current.clone().unwrap_or_else(|| name.to_owned()));
        self.note(Name::Group(name.to_owned()), place);
        current.inspect(|current| self.warn_of_rename("group", name, current))
    }

    fn current_group(&self, name: &str) -> Option<String> {
        let id = GroupId(self.identity(&Name::Group(name.to_owned()))?);
        self.state.group(id).map(|group| group.name.to_string())
    }

    fn linked_group(&self, link: &Name) -> Option<(GroupId, &Group)> {
        self.state.group_by_origin(link.source(self.state)?, ObjectId(self.identity(link)?))
    }

    fn scim_source(&self, entry: &Name) -> Option<SourceId> {
        let is_scim =
            |id: &SourceId| self.state.source(*id).is_some_and(|it| it.directory().is_none());
        entry.source(self.state).filter(is_scim)
    }

    /// Whether the group that `name` stands for was deleted, and another has taken the name.
    fn is_replaced(&self, name: &str) -> bool {
        self.identity(&Name::Group(name.to_owned())).is_some()
            && self.current_group(name).is_none()
            && self.state.group_by_name(name).is_some()
    }

    fn identity(&self, name: &Name) -> Option<Id> {
        let bound = || self.stored.get(self.state, self.owner, name);
        match self.declared.get(name) {
            Some(Some(id)) if self.is_created_anew(name, *id) => bound().or(Some(*id)),
            Some(declared) => *declared,
            None => bound(),
        }
    }

    /// Whether `id` is that of a deleted group. The file creates it again, and that one has another id.
    fn is_created_anew(&self, name: &Name, id: Id) -> bool {
        matches!(name, Name::Group(_)) && self.state.group(GroupId(id)).is_none()
    }

    /// Notes that the current record has `name`, unless an id in the file says what that means.
    fn note(&mut self, name: Name, place: Place) {
        let declared = self.declared.get(&name).copied().flatten();
        if declared.is_none_or(|id| self.is_created_anew(&name, id)) {
            self.places.insert((self.owner, name), place);
        }
    }

    fn warn_of_rename(&mut self, kind: &str, name: &str, current: &str) {
        self.warnings.insert(format!(
            "{kind} {name:?} is now named {current:?}; the file still refers to that {kind}, and not \
             to any other named {name:?}"
        ));
    }

    fn skip(&mut self, section: Section, name: &str, why: &str) -> Option<String> {
        self.warnings.insert(format!("{}.{name} is skipped: {why}", section.name()));
        None
    }
}

/// The source's group that the record of the group `name` links to.
fn link_of(name: &str, record: &Value) -> Option<Name> {
    let source = record.pointer("/link/source")?.as_str()?.to_owned();
    let text = record.pointer("/link/group").map_or(Some(name), Value::as_str)?.to_owned();
    Some(Name::Entry { source, text })
}

fn checksum(state: &State, name: &str, record: &Value) -> [u8; CHECK_BYTES] {
    let names =
        serde_json::json!([name, record.pointer("/link/source"), record.pointer("/link/group")]);
    digest(&[&state.first_cluster().0, names.to_string().as_bytes()])
}

fn rule_entry<'a>(rule: &'a SyncRule, field: &str) -> Option<&'a SourceObject> {
    if field == "group" { rule.group.as_ref() } else { rule.container.as_ref() }
}

/// The rules of a SCIM source know their groups only by name.
fn scim_object(state: &State, source: SourceId, name: &str) -> Option<ObjectId> {
    let mut origins = state.groups_of_source(source).filter_map(|(_, group)| group.origin.as_ref());
    origins.find(|it| !it.is_missing && it.name.eq_ignore_ascii_case(name)).map(|it| it.object)
}
