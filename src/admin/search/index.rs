//! What people know of users, as one long text: a search reads it in some milliseconds, where looking
//! at each of a million records takes half a second.
//!
//! The text has a line for each user, by name. Beside it stands what lists are filtered by. Users who have changed since then are looked at
//! directly; if there are too many of them, it is written anew. While it is being written, searches do
//! without it. It costs about 130 bytes for each user, and is dropped when nobody has searched
//! for a while.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use memchr::memmem::Finder;
use tokio::time::Instant;
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::user::changed::People;
use watchword_core::user::name::UserName;
use watchword_core::user::{User, UserEntry};

use super::user_flag::UserFlags;

/// How many users may have changed before the text is written anew.
const CHANGED_MAX: usize = if cfg!(test) { 4 } else { 2_000 };
/// For how long the text is kept when nobody searches.
const IDLE: Duration = Duration::from_secs(10 * 60);

/// The index of this node. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct SearchIndex(Arc<SharedIndex>);

#[derive(Default)]
struct SharedIndex {
    kept: Mutex<Option<IndexState>>,
    is_being_written: AtomicBool,
}

struct IndexState {
    index: Arc<UserIndex>,
    used: Instant,
}

/// The text, and who was changed since it was written.
pub(crate) struct UserIndex {
    written: Arc<IndexText>,
    /// The people as this index knows them.
    people: People,
    changed: UserIdSet,
}

/// Some users. To ask it about a million others takes a millisecond.
pub(super) struct UserIdSet {
    all: BTreeSet<UserId>,
    /// Whether one of them begins with these two bytes. Ids are random.
    begins: Vec<bool>,
}

impl UserIdSet {
    fn beginning(UserId([first, second, ..]): UserId) -> usize {
        usize::from(u16::from_le_bytes([first, second]))
    }

    pub(super) fn contains(&self, id: UserId) -> bool {
        self.begins.get(Self::beginning(id)) == Some(&true) && self.all.contains(&id)
    }
}

impl FromIterator<UserId> for UserIdSet {
    fn from_iter<T: IntoIterator<Item = UserId>>(ids: T) -> Self {
        let (all, mut begins) = (BTreeSet::from_iter(ids), vec![false; 1 << 16]);
        for id in &all {
            begins.get_mut(Self::beginning(*id)).into_iter().for_each(|begins| *begins = true);
        }
        Self { all, begins }
    }
}

/// What the index knows of a user, besides the text.
pub(super) struct IndexLine {
    pub(super) id: UserId,
    /// Where the user's text ends.
    end: u32,
    /// Which of [`UserIndex::groups`] the user has.
    pub(super) groups: u32,
    pub(super) flags: UserFlags,
    /// A time at which the user was added or has logged in. There may be a later one.
    pub(super) active: AtomicU64,
}

/// The text. Nothing in it changes.
struct IndexText {
    text: String,
    lines: Vec<IndexLine>,
    groups: Vec<Arc<[Arc<str>]>>,
}

impl SearchIndex {
    /// The index for `state`. `None`: it must be written first, which begins now. Call this in a runtime.
    pub(crate) fn of(&self, state: &State) -> Option<Arc<UserIndex>> {
        let before = self.kept().as_ref().map(|kept| kept.index.clone());
        let index = before.and_then(|before| before.followed_by(state.people())).map(Arc::new);
        match &index {
            Some(index) => drop(self.keep(index.clone())),
            None => self.write(state.clone()),
        }
        index
    }

    /// Returns what was kept before.
    fn keep(&self, index: Arc<UserIndex>) -> Option<IndexState> {
        self.kept().replace(IndexState { index, used: tokio::time::Instant::now() })
    }

    fn write(&self, state: State) {
        if self.0.is_being_written.swap(true, Ordering::Relaxed) {
            return;
        }
        let one = self.clone();
        tokio::spawn(async move {
            let written = watchword_cluster::off_thread(move || UserIndex::write(&state)).await;
            // If it cannot be written, searches do without it.
            let before = written.map(|index| one.keep(Arc::new(index)));
            one.0.is_being_written.store(false, Ordering::Relaxed);
            if let Ok(None) = before {
                one.drop_when_idle().await;
            }
        });
    }

    async fn drop_when_idle(&self) {
        loop {
            let Some(used) = self.kept().as_ref().map(|kept| kept.used) else { return };
            if used.elapsed() >= IDLE {
                drop(self.kept().take());
                return;
            }
            tokio::time::sleep_until(used + IDLE).await;
        }
    }

    fn kept(&self) -> MutexGuard<'_, Option<IndexState>> {
        self.0.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl UserIndex {
    pub(super) fn write(state: &State) -> Self {
        let (mut text, mut lines) = (String::new(), Vec::with_capacity(state.user_count()));
        let (mut groups, mut numbers) = (Vec::new(), BTreeMap::new());
        for (id, user) in state.users_after(None) {
            describe(state, user, &mut text);
            let number = numbers.entry(&user.profile.groups).or_insert_with(|| {
                groups.push(user.profile.groups.clone());
                u32::try_from(groups.len() - 1).unwrap_or(u32::MAX)
            });
            lines.push(IndexLine {
                id,
                end: u32::try_from(text.len()).unwrap_or(u32::MAX),
                groups: *number,
                flags: UserFlags::of(state, user, state.time()),
                active: user.created.0.into(),
            });
        }
        text.shrink_to_fit();
        let written = Arc::new(IndexText { text, lines, groups });
        Self { written, people: state.people(), changed: UserIdSet::from_iter([]) }
    }

    /// The same index for a newer state. `None`: too many people have changed.
    pub(super) fn followed_by(&self, people: People) -> Option<Self> {
        let mut changed = people.changed_since(&self.people);
        changed.extend(&self.changed.all);
        let written = self.written.clone();
        (changed.len() <= CHANGED_MAX).then(|| Self {
            written,
            people,
            changed: UserIdSet::from_iter(changed),
        })
    }

    /// The sets of groups that users have.
    pub(super) fn groups(&self) -> &[Arc<[Arc<str>]>] {
        &self.written.groups
    }

    /// Asks `wanted` once about each set of groups. Returns what it says about the groups of a line.
    pub(super) fn by_groups(
        &self,
        wanted: impl Fn(&[Arc<str>]) -> bool,
    ) -> impl Fn(&IndexLine) -> bool {
        let answers: Vec<_> = self.groups().iter().map(|groups| wanted(groups)).collect();
        move |line| answers.get(line.groups as usize) == Some(&true)
    }

    /// The lines that are still true.
    pub(super) fn unchanged(&self) -> impl Iterator<Item = &IndexLine> {
        self.written.lines.iter().filter(|line| !self.changed.contains(line.id))
    }

    /// Users after the one called `after`, by name, who may be `wanted` and may know of one of `needles`,
    /// if there are any. These are in small letters. The caller looks at each user.
    pub(super) fn find<'a>(
        &'a self,
        state: &'a State,
        after: Option<&UserName>,
        needles: &'a [String],
        wanted: impl Fn(&IndexLine) -> bool + 'a,
    ) -> impl Iterator<Item = UserId> + 'a {
        let changed = unindexed(state, Some(self)).map(|(id, user)| (user.name.clone(), id));
        let is_after = |name: &UserName| after.is_none_or(|after| name > after);
        let changed: BTreeMap<_, _> = changed.filter(|(name, _)| is_after(name)).collect();
        let first = self.written.line_after(after);
        let lines: Box<dyn Iterator<Item = &IndexLine>> = match needles {
            [] => Box::new(self.written.lines.iter().skip(first)),
            _ => Box::new(self.written.find(first, needles)),
        };
        let unchanged = lines.filter(move |line| !self.changed.contains(line.id) && wanted(line));
        merged(state, unchanged.map(|line| line.id), changed.into_iter())
    }
}

/// The users of whom `index` knows nothing, or something that is not true any more.
pub(super) fn unindexed<'a>(
    state: &'a State,
    index: Option<&'a UserIndex>,
) -> Box<dyn Iterator<Item = UserEntry<'a>> + 'a> {
    match index {
        Some(index) => {
            Box::new(index.changed.all.iter().filter_map(|id| Some((*id, state.user(*id)?))))
        }
        None => Box::new(state.users_after(None)),
    }
}

/// Merges two lists that are sorted by name.
fn merged<'a>(
    state: &'a State,
    unchanged: impl Iterator<Item = UserId> + 'a,
    changed: impl Iterator<Item = (UserName, UserId)> + 'a,
) -> impl Iterator<Item = UserId> + 'a {
    let (mut unchanged, mut changed) = (unchanged.peekable(), changed.peekable());
    std::iter::from_fn(move || match (unchanged.peek(), changed.peek()) {
        (Some(id), Some((name, _))) => {
            let is_first = state.user(*id).is_some_and(|user| user.name < *name);
            if is_first { unchanged.next() } else { changed.next().map(|(_, id)| id) }
        }
        (Some(_), None) => unchanged.next(),
        (None, _) => changed.next().map(|(_, id)| id),
    })
}

impl IndexText {
    fn start_of(&self, line: usize) -> usize {
        let before = line.checked_sub(1).and_then(|before| self.lines.get(before));
        before.map_or(0, |before| before.end as usize)
    }

    /// The first line of a user who comes after this name.
    fn line_after(&self, after: Option<&UserName>) -> usize {
        let Some(after) = after else { return 0 };
        // A line begins with the name.
        let name = |line: usize| {
            let rest = self.text.get(self.start_of(line)..).unwrap_or_default();
            rest.split('\n').next().unwrap_or_default()
        };
        let (mut low, mut high) = (0, self.lines.len());
        while low < high {
            let middle = usize::midpoint(low, high);
            match name(middle) <= after.as_str() {
                true => low = middle + 1,
                false => high = middle,
            }
        }
        low
    }

    /// The users from line `first` on whose lines contain one of `needles`.
    fn find<'a>(
        &'a self,
        first: usize,
        needles: &'a [String],
    ) -> impl Iterator<Item = &'a IndexLine> {
        let finders: Vec<_> = needles.iter().map(|needle| Finder::new(needle.as_str())).collect();
        let mut at = self.start_of(first);
        // The next place of each needle, once it was looked for.
        let mut next: Vec<Option<usize>> = vec![None; finders.len()];
        std::iter::from_fn(move || {
            for (finder, next) in finders.iter().zip(&mut next) {
                if next.is_none_or(|place| place < at) {
                    let rest = self.text.as_bytes().get(at..).unwrap_or_default();
                    *next = Some(finder.find(rest).map_or(usize::MAX, |place| at + place));
                }
            }
            let place = next.iter().flatten().copied().min().filter(|place| *place < usize::MAX)?;
            let line =
                self.lines.get(self.lines.partition_point(|line| line.end as usize <= place))?;
            at = line.end as usize;
            Some(line)
        })
    }
}

/// Adds the line of a user: all that [`super::SearchTerm::is_in`] looks at, in small letters. Its parts end
/// with a line break, so that nothing is found across them.
fn describe(state: &State, user: &User, text: &mut String) {
    let mut add = |part: &str| {
        if !part.is_empty() {
            match part.is_ascii() {
                true => text.extend(part.chars().map(|letter| letter.to_ascii_lowercase())),
                false => text.push_str(&part.to_lowercase()),
            }
            text.push('\n');
        }
    };
    add(user.name.as_str());
    add(&user.profile.full_name);
    add(&user.profile.mail);
    user.aliases().for_each(|name| add(&name.to_string()));
    for (_, device) in state.devices_of(user) {
        add(&device.serial);
        device.phone().into_iter().for_each(|phone| add(&phone.number));
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use watchword_core::command::{AddUser, ChangeUser, Command, DeleteUser, Entry, UserChange};
    use watchword_core::time::Timestamp;
    use watchword_core::user::Profile;

    use super::*;

    /// Adds, changes or removes the user with this number.
    fn command(state: &State, number: u8, name: &str) -> Command {
        let user = UserId([number; 16]);
        let full_name: Arc<str> = format!("{name} Öz").into();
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
                profile: Profile { full_name, ..Profile::default() },
                password: None,
                enabled: true,
                devices: Vec::new(),
            }
            .into(),
        }
    }

    fn sorted_names(state: &State, found: impl Iterator<Item = UserId>) -> Vec<UserName> {
        found.filter_map(|id| Some(state.user(id)?.name.clone())).collect()
    }

    proptest! {
        #[test]
        fn it_finds_whom_a_look_at_everybody_finds(
            changes in prop::collection::vec((0_u8..12, "[ab]{0,3}"), 1..60),
            needles in prop::collection::vec("[abö1]{1,2}", 1..3),
            after in prop::option::of("[ab]{1,2}"),
        ) {
            let mut state = State::default();
            let mut index = UserIndex::write(&state);
            let after = after.map(|name| UserName::canonical(&name).expect("a name"));
            for (entry, (number, name)) in (1..).zip(changes) {
                let command = command(&state, number, &name);
                state.apply(entry, &Entry { time: Timestamp(1), command });
                index = index.followed_by(state.people()).unwrap_or_else(|| UserIndex::write(&state));
                let is_meant = |id: &UserId| {
                    let mut line = String::new();
                    state.user(*id).into_iter().for_each(|user| {
                        describe(&state, user, &mut line);
                    });
                    needles.iter().any(|needle| line.contains(needle))
                };
                let found = index.find(&state, after.as_ref(), &needles, |_| true).filter(is_meant);
                let all = state.users_after(after.as_ref()).map(|(id, _)| id).filter(is_meant);
                prop_assert_eq!(sorted_names(&state, found), sorted_names(&state, all));
            }
        }
    }
}
