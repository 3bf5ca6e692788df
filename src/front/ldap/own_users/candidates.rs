//! Which entries a search must look at: those within its scope that its filter may match.
//!
//! A filter that names users or their groups is answered from indexes. Only another one, such as
//! `(uid=j*)`, costs a look at each user.

use std::collections::BTreeSet;
use std::sync::Arc;

use watchword_auth::own_directory::fold;
use watchword_core::id::{GroupId, UserId};

use super::attribute::Attribute;
use super::condition::Condition;
use super::entry::{Entry, EntryId, FixedEntry, GROUP, Kind, USER};
use super::{MailIndex, View};
use crate::Refusal;
use crate::message::Scope;

/// The candidates of one search.
#[derive(Default)]
pub(super) struct Candidates {
    /// All but the users that it lists.
    ids: BTreeSet<EntryId>,
    listing: Listing,
}

/// The users that a search asks for without naming them.
#[derive(Default)]
enum Listing {
    #[default]
    Nobody,
    MembersOf(Vec<Arc<str>>),
    Everybody,
}

/// A user must be among these to match a condition.
#[derive(Default)]
struct UserKeys<'a> {
    named: BTreeSet<UserId>,
    /// The members of the groups with these folded names.
    groups: BTreeSet<&'a str>,
    /// Whether any other user may match, too.
    is_open: bool,
}

impl Candidates {
    pub(super) fn select(
        view: &View<'_>,
        mails: &MailIndex,
        base: EntryId,
        scope: Scope,
        condition: &Condition,
    ) -> Result<Self, Refusal> {
        use FixedEntry::{Base, Groups, People, Root, Subschema};
        let mut all = Self::default();
        let base = match (base, scope) {
            (EntryId::Fixed(base), Scope::OneLevel | Scope::Subtree) => base,
            (_, Scope::OneLevel) => return Ok(all),
            (_, Scope::Base | Scope::Subtree) => {
                all.ids.insert(base);
                return Ok(all);
            }
        };
        let is_subtree = scope == Scope::Subtree;
        let is_whole_tree = is_subtree && matches!(base, Root | Base);
        if is_whole_tree || base == People {
            all.add_users(view, mails, condition)?;
        }
        if !view.allows_listing() {
            return if all.matching(view, condition).len() > 1 {
                Err(Refusal::SeveralUsers)
            } else {
                Ok(all)
            };
        }
        if is_whole_tree || base == Groups {
            all.add_groups(view, condition);
        }
        let fixed = match base {
            Root | Base if is_subtree => vec![Base, People, Groups],
            Root => vec![Base],
            Base => vec![People, Groups],
            Subschema | People | Groups => Vec::from_iter(is_subtree.then_some(base)),
        };
        all.ids.extend(fixed.into_iter().map(EntryId::Fixed));
        Ok(all)
    }

    /// The first `count` of them that come `after` an entry, in order.
    pub(super) fn next(
        &self,
        view: &View<'_>,
        after: Option<EntryId>,
        count: usize,
    ) -> Vec<EntryId> {
        use std::ops::Bound::{Excluded, Unbounded};
        let later = self.ids.range((after.map_or(Unbounded, Excluded), Unbounded));
        let mut ids: BTreeSet<EntryId> = later.copied().take(count).collect();
        let after = match after {
            None | Some(EntryId::Fixed(_)) => None,
            Some(EntryId::User(id)) => Some(id),
            Some(EntryId::Group(_)) => return ids.into_iter().collect(),
        };
        match &self.listing {
            Listing::Nobody => {}
            Listing::MembersOf(groups) => {
                for group in groups {
                    let members = view.state.member_ids_after(group, after);
                    ids.extend(members.take(count).map(EntryId::User));
                }
            }
            Listing::Everybody => {
                ids.extend(view.state.user_ids_after(after).take(count).map(EntryId::User));
            }
        }
        ids.into_iter().take(count).collect()
    }

    /// The entry of a candidate, if the connection may see it.
    pub(super) fn entry<'a>(&self, view: &View<'a>, id: EntryId) -> Option<Entry<'a>> {
        match id {
            EntryId::Fixed(fixed) => Some(Entry::Fixed(fixed)),
            EntryId::User(user) if self.ids.contains(&id) => view.named_user(user).map(Entry::User),
            EntryId::User(user) => view.listed_user(user).map(Entry::User),
            EntryId::Group(group) => view.group(group).map(Entry::Group),
        }
    }

    fn add_users(
        &mut self,
        view: &View<'_>,
        mails: &MailIndex,
        condition: &Condition,
    ) -> Result<(), Refusal> {
        view.require_bind()?;
        let UserKeys { named, groups, is_open } = user_keys(view, mails, condition);
        self.ids.extend(named.into_iter().map(EntryId::User));
        if is_open {
            view.require_listing()?;
            self.listing = Listing::Everybody;
        } else if !groups.is_empty() {
            view.require_listing()?;
            let names = view.state.groups().map(|(_, group)| &group.name);
            let wanted: BTreeSet<String> = groups.into_iter().map(str::to_owned).collect();
            let names = names.filter(|name| wanted.contains(&fold(name)));
            self.listing = Listing::MembersOf(names.cloned().collect());
        }
        Ok(())
    }

    /// Call it after [`Self::add_users`]. A search for one user, such as `(cn=jo)`, does not also
    /// find a group of that name: applications refuse a sign-in if they find two entries.
    fn add_groups(&mut self, view: &View<'_>, condition: &Condition) {
        // A filter that leaves disabled users out still searches for a user.
        let mut sought = self.matching(view, condition);
        let is_disabled = |id: &&EntryId| match self.entry(view, **id) {
            Some(Entry::User(user)) => view.is_disabled(user),
            _ => false,
        };
        if sought.is_empty() {
            sought.extend(self.ids.iter().filter(is_disabled));
        }
        let user = match (&self.listing, sought.as_slice()) {
            (Listing::Nobody, [EntryId::User(user)]) => Some(*user),
            _ => None,
        };
        let is_namesake = |id: GroupId| {
            let group = view.state.group(id);
            user.is_some()
                && group.is_some_and(|it| view.state.named_by_application(&it.name) == user)
        };
        let all = || view.state.groups().map(|(id, _)| id).collect();
        let groups = group_keys(view, condition).unwrap_or_else(all);
        self.ids.extend(groups.into_iter().filter(|id| !is_namesake(*id)).map(EntryId::Group));
    }

    /// The candidates that match, without the listed users.
    fn matching(&self, view: &View<'_>, condition: &Condition) -> Vec<EntryId> {
        let entries = self.ids.iter().filter_map(|id| self.entry(view, *id));
        entries.filter(|entry| condition.selects(view, *entry)).map(Entry::id).collect()
    }
}

fn user_keys<'a>(view: &View<'_>, mails: &MailIndex, condition: &'a Condition) -> UserKeys<'a> {
    let mut keys = UserKeys::default();
    match condition {
        Condition::And(parts) => {
            let all = parts.iter().map(|part| user_keys(view, mails, part));
            let fewest = all.min_by_key(|it| (it.is_open, it.groups.len(), it.named.len()));
            keys = fewest.unwrap_or(UserKeys { is_open: true, ..UserKeys::default() });
        }
        Condition::Or(parts) => {
            for part in parts {
                let UserKeys { named, groups, is_open } = user_keys(view, mails, part);
                keys.is_open |= is_open;
                keys.named.extend(named);
                keys.groups.extend(groups);
            }
        }
        Condition::User(id) => keys.named = BTreeSet::from([*id]),
        Condition::MemberOf(group) => keys.groups = BTreeSet::from([group.as_str()]),
        Condition::Equal(Attribute::Mail, address) => {
            // Many applications try what the user has typed as a name and as an address.
            if address.contains('@') {
                keys.named = mails.users(view.state, address);
            }
        }
        // Some also try it as a given name or surname, even if they may not list users.
        Condition::Equal(Attribute::GivenName | Attribute::Sn, _)
        | Condition::Substrings(Attribute::GivenName | Attribute::Sn, _) => {
            keys.is_open = view.require_listing().is_ok();
        }
        Condition::Group(_) | Condition::GroupNamed(_) | Condition::HasMember(_) => {}
        other => keys.is_open = !rules_out(view, other, &USER),
    }
    keys
}

/// The groups that may match. `None`: any group may.
fn group_keys(view: &View<'_>, condition: &Condition) -> Option<BTreeSet<GroupId>> {
    let mut ids = BTreeSet::new();
    match condition {
        Condition::And(parts) => {
            return parts.iter().filter_map(|it| group_keys(view, it)).min_by_key(BTreeSet::len);
        }
        Condition::Or(parts) => {
            for part in parts {
                ids.extend(group_keys(view, part)?);
            }
        }
        Condition::Group(id) => ids = BTreeSet::from([*id]),
        Condition::HasMember(id) => {
            if let Some((_, user)) = view.named_user(*id) {
                let groups = user.profile.groups.iter();
                ids.extend(groups.filter_map(|name| Some(view.state.group_by_name(name)?.0)));
            }
        }
        Condition::User(_) | Condition::MemberOf(_) => {}
        other => return rules_out(view, other, &GROUP).then_some(ids),
    }
    Some(ids)
}

/// Whether `condition` asks for a class or an attribute that no entry of this kind has.
fn rules_out(view: &View<'_>, condition: &Condition, kind: &Kind) -> bool {
    match condition {
        Condition::Never => true,
        Condition::Class(class) => !kind.is_of_class(view, class),
        Condition::Below(part) => !kind.ancestors.contains(&part.as_str()),
        Condition::Equal(attribute, _)
        | Condition::AllBits(attribute, _)
        | Condition::AnyBit(attribute, _)
        | Condition::Substrings(attribute, _)
        | Condition::Present(attribute) => !kind.attributes.contains(attribute),
        _ => false,
    }
}
