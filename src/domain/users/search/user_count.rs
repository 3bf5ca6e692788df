//! Counts users by what is true of them, and by group.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use watchword_admin_kit::search::index::{self, UserIndex};
use watchword_admin_kit::search::user_flag::{FlagReader, UserFlags, covers};
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{self as api, PeopleCount, PeopleReport, UserStatus};
use watchword_base::compiled_here;
use watchword_core::access::role::UserScope;

use crate::Search;

/// A [`PeopleCount`] while it is made. There is one for each of thousands of groups, so it has no texts.
#[derive(Default)]
struct Tally {
    total: u64,
    /// In the order of [`UserStatus::ALL`].
    by_status: [u64; UserStatus::ALL.len()],
}

impl Tally {
    fn add(&mut self, flags: UserFlags, count: u64) {
        self.total += count;
        for (status, sum) in UserStatus::ALL.into_iter().zip(&mut self.by_status) {
            *sum += if flags.has(status) { count } else { 0 };
        }
    }

    fn finish(self) -> PeopleCount {
        let names = UserStatus::ALL.into_iter().map(|status| status.name().to_owned());
        PeopleCount { total: self.total, status: names.zip(self.by_status).collect() }
    }
}

#[compiled_here]
impl Handler<api::CountPeople> for Search {
    async fn handle(&self, caller: &Caller, _: api::CountPeople) -> Result<PeopleReport> {
        let state = caller.state_for(api::CountPeople::NEEDS).await?;
        let reach = state.reach(&caller.context.actor, api::CountPeople::NEEDS)?;
        let index = caller.index.of(&state);
        let counted = caller.history.with_statistics(move |statistics| {
            let report = count(&FlagReader::new(&state, statistics), index.as_deref(), &reach);
            Ok(PeopleReport { is_complete: statistics.is_some(), ..report })
        });
        counted.await
    }
}

fn count(
    flag_reader: &FlagReader<'_>,
    index: Option<&UserIndex>,
    reach: &UserScope,
) -> PeopleReport {
    // Few users differ in their groups and marks.
    let mut alike: BTreeMap<&[Arc<str>], Vec<(UserFlags, u64)>> = BTreeMap::new();
    let add = |counts: &mut Vec<(UserFlags, u64)>, flags| match counts
        .iter_mut()
        .find(|(one, _)| *one == flags)
    {
        Some((_, count)) => *count += 1,
        None => counts.push((flags, 1)),
    };
    if let Some(index) = index {
        let mut counts = vec![Vec::new(); index.groups().len()];
        for line in index.unchanged() {
            if let Some(counts) = counts.get_mut(line.groups as usize) {
                add(counts, flag_reader.of_line(line));
            }
        }
        alike.extend(index.groups().iter().map(|groups| &**groups).zip(counts));
    }
    for (id, user) in index::unindexed(flag_reader.state, index) {
        add(alike.entry(&user.profile.groups).or_default(), flag_reader.of_user(id, user));
    }
    // Of another group, the caller would see only some.
    let is_visible = |group: &&Arc<str>| covers(reach, std::slice::from_ref(*group));
    let recorded = flag_reader.state.groups().map(|(_, group)| &group.name).filter(is_visible);
    let mut by_group: HashMap<_, _> = recorded.map(|name| (name, Tally::default())).collect();
    let mut all = Tally::default();
    for (groups, counts) in alike.into_iter().filter(|(groups, _)| covers(reach, groups)) {
        for (flags, count) in counts {
            all.add(flags, count);
            for group in groups.iter().filter(is_visible) {
                by_group.entry(group).or_default().add(flags, count);
            }
        }
    }
    let groups = by_group.into_iter().map(|(name, tally)| (name.to_string(), tally.finish()));
    PeopleReport { all: all.finish(), groups: groups.collect(), is_complete: false }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use watchword_admin_kit::history::statistics::StatisticsCache;
    use watchword_admin_kit::search::covered;
    use watchword_core::command::{
        AddUser, BlockUser, ChangeUser, Command, DeleteUser, Entry, UserChange,
    };
    use watchword_core::id::UserId;
    use watchword_core::state::State;
    use watchword_core::time::Timestamp;
    use watchword_core::user::Profile;
    use watchword_core::user::name::UserName;

    use super::*;

    fn command(state: &State, number: u8, what: u8) -> Command {
        let (user, reason, by) = (UserId([number; 16]), "test".into(), "test".into());
        let groups: Arc<[Arc<str>]> =
            ["a", "b"].iter().skip(usize::from(what % 3)).map(|&one| one.into()).collect();
        let change = |change| ChangeUser { user, change }.into();
        match what {
            _ if state.user(user).is_none() => AddUser {
                aliases: Vec::new(),
                id: user,
                name: UserName::canonical(&format!("user{number}")).expect("a name"),
                profile: Profile { groups, ..Profile::default() },
                password: None,
                enabled: true,
                devices: Vec::new(),
            }
            .into(),
            0 => DeleteUser { user }.into(),
            // By the clock of the reader, this one has ended.
            1 => BlockUser { user, reason, by, for_ms: Some(60_000) }.into(),
            2 => BlockUser { user, reason, by, for_ms: None }.into(),
            3 => change(UserChange { enabled: Some(false), ..UserChange::default() }),
            _ => change(UserChange { groups: Some(groups), ..UserChange::default() }),
        }
    }

    proptest! {
        #[test]
        #[ignore = "slow"]
        fn the_index_counts_what_a_look_at_everybody_counts(
            changes in prop::collection::vec((0_u8..12, 0_u8..7), 1..60),
        ) {
            let (mut state, statistics) = (State::default(), StatisticsCache::default());
            let mut index = UserIndex::write(&state);
            for (entry, (number, what)) in (1..).zip(changes) {
                let command = command(&state, number, what);
                state.apply(entry, &Entry { time: Timestamp(1), command });
                index = index.followed_by(state.people()).unwrap_or_else(|| UserIndex::write(&state));
                let by_group = |index| crate::search::group_count::count(&state, index);
                prop_assert_eq!(by_group(Some(&index)), by_group(None));
                let flag_reader = FlagReader::new(&state, Some(&statistics));
                for reach in [UserScope::Everybody, UserScope::Groups(["a".into()].into())] {
                    let counted = count(&flag_reader, Some(&index), &reach);
                    let ids = covered(&state, Some(&index), &reach);
                    prop_assert_eq!(counted.all.total, ids.len() as u64);
                    prop_assert_eq!(counted, count(&flag_reader, None, &reach));
                    prop_assert_eq!(ids, covered(&state, None, &reach));
                }
            }
        }
    }
}
