//! The users whom a filter selects, from the index where there is one.

use std::cell::RefCell;
use std::sync::Arc;

use watchword_api::{UserFilter, UserOrder};
use watchword_base::clock;
use watchword_core::access::role::UserScope;
use watchword_core::campaign::{Campaign, Standing};
use watchword_core::id::{ClientId, SourceId};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::UserEntry;
use watchword_core::user::name::UserName;

use super::cohort::{Classifier, Cohort};
use super::factor_set::FactorSet;
use super::index::{UserIndex, unindexed};
use super::index_text::IndexLine;
use super::inventory::{Activity, Inventory};
use super::order::{Order, SortKey, group_names, sort_number};
use super::roster::Roster;
use super::term::{SearchTerm, describe, searchable, shown_name};
use super::user_flag::{FlagReader, UserFlags, covers};
use crate::find::find_client;

/// A filter, with everything looked up. Its functions block.
pub struct Selection<'a> {
    state: &'a State,
    index: Option<&'a UserIndex>,
    filter: &'a UserFilter,
    reach: &'a UserScope,
    flag_reader: FlagReader<'a>,
    term: Option<SearchTerm>,
    /// The source that the filter names. `None`: it names none, or asks for local users.
    source: Option<SourceId>,
    members: Option<Members<'a>>,
    activity: Activity,
    now: Timestamp,
}

/// Who is in the campaign of the filter.
struct Members<'a> {
    campaign: &'a Campaign,
    roster: Option<Arc<Roster>>,
    classifier: RefCell<Classifier<'a>>,
    /// The application that the filter names.
    losing: Option<ClientId>,
}

impl<'a> Selection<'a> {
    pub fn new(
        state: &'a State,
        index: Option<&'a UserIndex>,
        (filter, reach): (&'a UserFilter, &'a UserScope),
        flag_reader: FlagReader<'a>,
    ) -> Self {
        let source = filter.source.as_deref().and_then(|name| state.source_by_name(name));
        let campaign = filter.campaign.as_deref().and_then(|name| state.campaign_by_name(name));
        let losing = filter.losing.as_deref().and_then(|name| find_client(state, name).ok());
        let members = campaign.map(|(id, campaign)| Members {
            campaign,
            roster: index.map(|index| index.roster(state, (id, campaign))),
            classifier: RefCell::new(Classifier::new(state, (id, campaign))),
            losing: losing.map(|(id, _)| id),
        });
        Self {
            state,
            index,
            filter,
            reach,
            flag_reader,
            term: filter.q.as_deref().map(SearchTerm::new),
            source: source.map(|(id, _)| id),
            members,
            activity: index.map_or_else(|| Activity::of(state), |index| index.activity().clone()),
            now: clock::now().max(state.time()),
        }
    }

    /// The users behind `after`, by user name.
    pub fn by_name<'s>(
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

    /// How many users there are.
    pub fn count(&self) -> usize {
        let indexed = self.index.map_or(0, |index| {
            let takes_line = self.lines(index);
            index
                .sorted(Order::default(), None, self.term.as_ref())
                .filter(|it| takes_line(it))
                .count()
        });
        indexed + unindexed(self.state, self.index).filter(|user| self.takes(*user)).count()
    }

    /// The first `count` users behind `after`, in this order.
    pub fn sorted<'s>(
        &'s self,
        order: Order,
        after: Option<&SortKey<'s>>,
        count: usize,
    ) -> Vec<UserEntry<'s>> {
        let mut indexed = Vec::new();
        if order.by != Some(UserOrder::Campaign) {
            indexed = self.first_lines(order, after, count, |_| true);
        } else if let Some(roster) = self.members.as_ref().and_then(|it| it.roster.as_ref()) {
            // The first of each standing, by name, are all that can come next.
            for standing in [Standing::Remaining, Standing::Done] {
                let own = after.filter(|key| key.number == standing as u64);
                let own = own.map(|key| SortKey { number: 0, ..key.clone() });
                let has = |line: &IndexLine| {
                    roster.cohort_of(line).is_some_and(|it| it.standing == standing)
                };
                indexed.extend(self.first_lines(
                    Order { by: None, ..order },
                    own.as_ref(),
                    count,
                    has,
                ));
            }
        }
        let others = unindexed(self.state, self.index).filter(|user| self.takes(*user));
        let keyed = indexed.into_iter().chain(others).map(|user| (self.key(order, user), user));
        order.first(keyed, after, count)
    }

    /// The place of a user in `order`.
    pub fn key<'s>(&self, order: Order, (id, user): UserEntry<'s>) -> SortKey<'s> {
        let key = SortKey::of_name(&user.name);
        match order.by {
            None => key,
            Some(UserOrder::Name) => SortKey { text: shown_name(user).into(), ..key },
            Some(UserOrder::Groups) => {
                SortKey { text: group_names(&user.profile.groups).into(), ..key }
            }
            Some(UserOrder::Source) => {
                let source = user.link.as_ref().and_then(|link| self.state.source(link.source));
                SortKey {
                    text: source.map_or_else(String::new, |it| searchable(&it.name)).into(),
                    ..key
                }
            }
            Some(UserOrder::Campaign) => {
                let members = self.members.as_ref();
                let standing =
                    members.and_then(|it| self.state.standing(it.campaign, id, self.now));
                SortKey { number: standing.map_or(0, |standing| standing as u64), ..key }
            }
            Some(by) => {
                let inventory = self.activity.inventory(self.state, id, user);
                SortKey { number: sort_number(by, user.created, &inventory), ..key }
            }
        }
    }

    /// The users of the first `count` lines behind `after` that the filter takes, and that are `wanted`.
    fn first_lines<'s>(
        &'s self,
        order: Order,
        after: Option<&SortKey<'s>>,
        count: usize,
        wanted: impl Fn(&IndexLine) -> bool,
    ) -> Vec<UserEntry<'s>> {
        let Some(index) = self.index else { return Vec::new() };
        let takes_line = self.lines(index);
        let lines = index
            .sorted(order, after, self.term.as_ref())
            .filter(|it| wanted(it) && takes_line(it));
        let users = lines.filter_map(|line| Some((line.id, self.state.user(line.id)?)));
        users.filter(|user| self.takes(*user)).take(count).collect()
    }

    /// Says whether the user of a line is one of them, apart from the search term.
    fn lines<'s>(&'s self, index: &'s UserIndex) -> Box<dyn Fn(&IndexLine) -> bool + 's> {
        let takes_groups = index.by_groups(move |groups| self.takes_groups(groups));
        let roster = self.members.as_ref().and_then(|members| members.roster.as_ref());
        Box::new(move |line: &IndexLine| {
            takes_groups(line)
                && self.takes_source(index.source_of(line))
                && self.takes_inventory(|| line.inventory)
                && roster.is_none_or(|it| self.takes_cohort(it.cohort_of(line)))
                && self.takes_flags(|| self.flag_reader.of_line(line), || line.factors)
        })
    }

    fn takes_cohort(&self, cohort: Option<&Cohort>) -> bool {
        let Some(cohort) = cohort else { return false };
        let losing = self.members.as_ref().and_then(|members| members.losing);
        self.filter.progress.is_none_or(|progress| cohort.matches(progress))
            && losing.is_none_or(|application| cohort.loses.contains(&application))
    }

    fn takes_flags(&self, flags: impl Fn() -> UserFlags, factors: impl Fn() -> FactorSet) -> bool {
        let UserFilter { status, coverage, .. } = *self.filter;
        status.is_none_or(|status| flags().has(status))
            && coverage.is_none_or(|it| flags().counts_as_enabled() && factors().has_coverage(it))
    }

    fn takes_groups(&self, groups: &[Arc<str>]) -> bool {
        let is_in = |wanted: &String| groups.iter().any(|group| **group == **wanted);
        covers(self.reach, groups) && self.filter.group.as_ref().is_none_or(is_in)
    }

    fn takes_source(&self, source: Option<SourceId>) -> bool {
        self.filter.source.is_none() || source == self.source
    }

    fn takes_inventory(&self, inventory: impl Fn() -> Inventory) -> bool {
        let UserFilter { method, unused_days, inactive_days, .. } = *self.filter;
        let asks_methods = method.is_some() || unused_days.is_some();
        (!asks_methods || inventory().has_method(method.map(Into::into), unused_days, self.now))
            && inactive_days.is_none_or(|days| inventory().is_inactive(days, self.now))
    }

    fn takes(&self, (id, user): UserEntry<'_>) -> bool {
        let has = |term: &SearchTerm| {
            let mut text = String::new();
            describe(self.state, user, &mut text);
            term.is_in(&text)
        };
        // For the users of the index, the roster has decided. The campaign's counts come from that, too.
        let is_member = |members: &Members<'_>| {
            self.index.is_some_and(|index| index.has(id))
                || self.takes_cohort(members.classifier.borrow_mut().cohort_of(id, user))
        };
        self.takes_groups(&user.profile.groups)
            && self.takes_source(user.link.as_ref().map(|link| link.source))
            && self.takes_inventory(|| self.activity.inventory(self.state, id, user))
            && self.members.as_ref().is_none_or(is_member)
            && self.takes_flags(
                || self.flag_reader.of_user(id, user),
                || FactorSet::held_by(self.state, user),
            )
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
        let id = UserId([after; 16]);
        let after = selection.state.user(id);
        let by_name = selection.by_name(after.map(|user| &user.name)).map(|(id, _)| id).collect();
        let sorted =
            selection.sorted(order, after.map(|user| selection.key(order, (id, user))).as_ref(), 3);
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
