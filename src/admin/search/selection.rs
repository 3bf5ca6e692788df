//! The users whom a filter selects, from the index where there is one.

use std::sync::Arc;

use watchword_api::UserFilter;
use watchword_core::access::role::UserScope;
use watchword_core::id::SourceId;
use watchword_core::state::State;
use watchword_core::user::UserEntry;
use watchword_core::user::name::UserName;

use super::index::{UserIndex, unindexed};
use super::index_text::IndexLine;
use super::order::{Order, SortKey};
use super::term::{SearchTerm, describe};
use super::user_count::{FlagReader, covers};

/// A filter, with everything looked up. Its functions block.
pub(super) struct Selection<'a> {
    state: &'a State,
    index: Option<&'a UserIndex>,
    filter: &'a UserFilter,
    reach: &'a UserScope,
    flag_reader: FlagReader<'a>,
    term: Option<SearchTerm>,
    source: Option<SourceId>,
}

impl<'a> Selection<'a> {
    pub(super) fn new(
        state: &'a State,
        index: Option<&'a UserIndex>,
        (filter, reach): (&'a UserFilter, &'a UserScope),
        flag_reader: FlagReader<'a>,
    ) -> Self {
        let term = filter.q.as_deref().map(SearchTerm::new);
        let source = filter.source.as_deref().and_then(|name| state.source_by_name(name));
        Self { state, index, filter, reach, flag_reader, term, source: source.map(|(id, _)| id) }
    }

    /// The users behind `after`, by user name.
    pub(super) fn by_name<'s>(
        &'s self,
        after: Option<&'s UserName>,
    ) -> impl Iterator<Item = UserEntry<'s>> {
        let all: Box<dyn Iterator<Item = UserEntry<'s>> + 's> = match self.index {
            Some(index) => {
                let found = index.find(self.state, after, self.term.as_ref(), self.lines(index));
                Box::new(found.filter_map(move |id| Some((id, self.state.user(id)?))))
            }
            None => Box::new(self.state.users_after(after)),
        };
        all.filter(move |user| self.takes(*user))
    }

    /// The first `count` users behind `after`, in this order.
    pub(super) fn sorted<'s>(
        &'s self,
        order: Order,
        after: Option<&SortKey<'s>>,
        count: usize,
    ) -> Vec<UserEntry<'s>> {
        let mut indexed = Vec::new();
        if let Some(index) = self.index {
            let takes_line = self.lines(index);
            let lines = index.sorted(order, after, self.term.as_ref()).filter(|it| takes_line(it));
            let users = lines.filter_map(|line| Some((line.id, self.state.user(line.id)?)));
            indexed.extend(users.filter(|user| self.takes(*user)).take(count));
        }
        let others = unindexed(self.state, self.index).filter(|user| self.takes(*user));
        order.first(indexed.into_iter().chain(others), after, count)
    }

    /// Says whether the user of a line may be one of them.
    fn lines<'s>(&'s self, index: &'s UserIndex) -> Box<dyn Fn(&IndexLine) -> bool + 's> {
        let takes_groups = index.by_groups(move |groups| self.takes_groups(groups));
        Box::new(move |line: &IndexLine| {
            takes_groups(line)
                && self.filter.status.is_none_or(|it| self.flag_reader.of_line(line).has(it))
        })
    }

    fn takes_groups(&self, groups: &[Arc<str>]) -> bool {
        let is_in = |wanted: &String| groups.iter().any(|group| **group == **wanted);
        covers(self.reach, groups) && self.filter.group.as_ref().is_none_or(is_in)
    }

    fn takes(&self, (id, user): UserEntry<'_>) -> bool {
        let has = |term: &SearchTerm| {
            let mut text = String::new();
            describe(self.state, user, &mut text);
            term.is_in(&text)
        };
        self.takes_groups(&user.profile.groups)
            && self.source.is_none_or(|id| user.link.as_ref().is_some_and(|it| it.source == id))
            && self.filter.status.is_none_or(|it| self.flag_reader.of_user(id, user).has(it))
            && self.term.as_ref().is_none_or(has)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use watchword_api::UserOrder;
    use watchword_core::command::{AddUser, ChangeUser, Command, DeleteUser, Entry, UserChange};
    use watchword_core::id::UserId;
    use watchword_core::time::Timestamp;
    use watchword_core::user::Profile;

    use super::*;

    /// Adds, changes or removes the user with this number.
    fn command(state: &State, number: u8, name: &str) -> Command {
        let user = UserId([number; 16]);
        let full_name: Arc<str> = format!("{name} Öz").into();
        let groups = [Arc::from(format!("g{}", number % 3))].into();
        match state.user(user) {
            Some(_) if name.is_empty() => DeleteUser { user }.into(),
            Some(_) => ChangeUser {
                user,
                change: UserChange { full_name: Some(full_name), ..UserChange::default() },
            }
            .into(),
            None => AddUser {
                aliases: Vec::new(),
                id: user,
                name: UserName::canonical(&format!("{name}{number}")).expect("a name"),
                profile: Profile { full_name, groups, ..Profile::default() },
                password: None,
                enabled: true,
                devices: Vec::new(),
            }
            .into(),
        }
    }

    /// The pages of `selection`, by name and in this order.
    fn pages(selection: &Selection<'_>, order: Order, after: u8) -> [Vec<UserId>; 2] {
        let after = selection.state.user(UserId([after; 16]));
        let by_name = selection.by_name(after.map(|user| &user.name)).map(|(id, _)| id).collect();
        let sorted = selection.sorted(order, after.map(|user| order.key(user)).as_ref(), 3);
        [by_name, sorted.into_iter().map(|(id, _)| id).collect()]
    }

    proptest! {
        #[test]
        #[ignore = "slow"]
        fn the_index_finds_and_sorts_as_a_look_at_everybody_does(
            changes in prop::collection::vec((0_u8..12, "[ab'-]{0,3}"), 1..60),
            q in prop::option::of("[abö1 @-]{0,3}"),
            after in 0_u8..24,
            by in 0_usize..4,
            is_descending in any::<bool>(),
        ) {
            let mut state = State::default();
            let mut index = UserIndex::write(&state);
            let order = Order { by: UserOrder::ALL.get(by).copied(), is_descending };
            let (filter, reach) = (UserFilter { q, ..UserFilter::default() }, UserScope::Everybody);
            for (entry, (number, name)) in (1..).zip(changes) {
                let command = command(&state, number, &name);
                state.apply(entry, &Entry { time: Timestamp(1 + entry / 2), command });
                index = index.followed_by(state.people()).unwrap_or_else(|| UserIndex::write(&state));
                let [with, without] = [Some(&index), None].map(|index| {
                    let flag_reader = FlagReader::new(&state, None);
                    pages(&Selection::new(&state, index, (&filter, &reach), flag_reader), order, after)
                });
                prop_assert_eq!(with, without);
            }
        }
    }
}
