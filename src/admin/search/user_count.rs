//! Counts users by what is true of them, and by group.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use watchword_api::{self as api, PeopleCount, PeopleReport, UserStatus};
use watchword_base::{clock, compiled_here};
use watchword_core::access::role::UserScope;
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::sync::InvitationState;
use watchword_core::time::Timestamp;
use watchword_core::user::User;

use super::index::{UserIdSet, UserIndex};
use super::index_text::IndexLine;
use super::user_flag::{INACTIVE_MS, UserFlags};
use crate::history::statistics::StatisticsCache;
use crate::user::guesses;
use crate::{Admin, AdminError, Handler};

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

/// Finds out what is true of users now.
pub(super) struct FlagReader<'a> {
    state: &'a State,
    now: Timestamp,
    invited: UserIdSet,
    guessed: UserIdSet,
    /// Whether the settings disable inactive users. Otherwise nobody has to be looked up for that.
    disables_inactive: bool,
    /// The phones that a provider reaches.
    reached: UserFlags,
    /// `None`: the logins of the last weeks are not known.
    statistics: Option<&'a StatisticsCache>,
}

impl<'a> FlagReader<'a> {
    pub(super) fn new(state: &'a State, statistics: Option<&'a StatisticsCache>) -> Self {
        let now = clock::now().max(state.time());
        // After a restore, or with a short history, a login of three weeks ago is not known.
        let known_ms = now.ms_since(state.last_sign_ins_known_since());
        let statistics = statistics.filter(|_| known_ms >= INACTIVE_MS);
        let invited = state.activations().iter().filter(|one| one.expires > now);
        // A source stores a code before it mails it.
        let is_unsent = |user: &UserId| {
            state.link(*user).is_some_and(|link| link.invitation == InvitationState::Sending)
        };
        let invited = invited.map(|one| one.user).filter(|user| !is_unsent(user)).collect();
        let guessed = guesses::suspicious(state, now).map(|(user, _)| user).collect();
        let (disables_inactive, reached) =
            (state.settings().inactive_days() > 0, UserFlags::reached(state));
        Self { state, now, invited, guessed, disables_inactive, reached, statistics }
    }

    pub(super) fn of_user(&self, id: UserId, user: &User) -> UserFlags {
        let flags = UserFlags::of(self.state, user, self.now);
        self.completed(id, flags, |statistics| statistics.last_login(id).max(user.created))
    }

    /// The same from the index, for a user who has not changed since it was written.
    pub(super) fn of_line(&self, line: &IndexLine) -> UserFlags {
        if line.flags.may_expire() {
            return self.state.user(line.id).map_or(line.flags, |user| self.of_user(line.id, user));
        }
        // To look up a million users would take too long. Most have logged in lately, and stay active
        // for weeks.
        self.completed(line.id, line.flags, |statistics| {
            let known = Timestamp(line.active.load(Ordering::Relaxed));
            if self.now.ms_since(known) < INACTIVE_MS {
                return known;
            }
            let last = statistics.last_login(line.id).max(known);
            line.active.store(last.0, Ordering::Relaxed);
            last
        })
    }

    fn completed(
        &self,
        id: UserId,
        flags: UserFlags,
        last: impl Fn(&StatisticsCache) -> Timestamp,
    ) -> UserFlags {
        let is_inactive = !flags.has(UserStatus::Disabled)
            && self
                .statistics
                .is_some_and(|statistics| self.now.ms_since(last(statistics)) >= INACTIVE_MS);
        let is_dormant = self.disables_inactive
            && !flags.has(UserStatus::Disabled)
            && self.state.user(id).is_some_and(|user| self.state.is_inactive((id, user), self.now));
        flags
            .with(UserStatus::Dormant, is_dormant)
            .with_providers(self.reached)
            .with(UserStatus::Guessed, self.guessed.contains(id))
            .with(UserStatus::Invited, self.invited.contains(id))
            .with(UserStatus::Inactive, is_inactive)
    }
}

/// Whether `reach` covers the users who are in these groups.
pub(super) fn covers(reach: &UserScope, groups: &[Arc<str>]) -> bool {
    match reach {
        UserScope::Everybody => true,
        UserScope::Groups(covered) => groups.iter().any(|group| covered.contains(group)),
    }
}

#[compiled_here]
impl Handler<api::CountPeople> for Admin {
    async fn handle(&self, _: api::CountPeople) -> Result<PeopleReport, AdminError> {
        let state = self.state_for(api::CountPeople::NEEDS).await?;
        let reach = state.reach(&self.context.actor, api::CountPeople::NEEDS)?;
        let index = self.index.of(&state);
        let counted = self.history.with_statistics(move |statistics| {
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
    for (id, user) in super::index::unindexed(flag_reader.state, index) {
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

/// The users whom `reach` covers. Blocks.
pub(crate) fn covered(
    state: &State,
    index: Option<&UserIndex>,
    reach: &UserScope,
) -> HashSet<UserId> {
    let others = super::index::unindexed(state, index).filter(|(_, user)| reach.covers(Some(user)));
    let mut covered: HashSet<_> = others.map(|(id, _)| id).collect();
    if let Some(index) = index {
        let is_covered = index.by_groups(|groups| covers(reach, groups));
        covered.extend(index.unchanged().filter(|line| is_covered(line)).map(|line| line.id));
    }
    covered
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use watchword_core::command::{
        AddUser, BlockUser, ChangeUser, Command, DeleteUser, Entry, UserChange,
    };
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
