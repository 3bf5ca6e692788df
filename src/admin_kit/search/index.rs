//! What people know of users, as one long text: a search reads it in some milliseconds, where looking
//! at each of a million records takes half a second.
//!
//! The text has a line for each user, by name. Beside it stands what lists are filtered and sorted by.
//! Users who have changed since then are looked at directly;
//! if there are too many of them, it is written anew. While it is being written, searches do
//! without it. It costs about 170 bytes for each user, and is dropped when nobody has searched
//! for a while.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;
use watchword_core::campaign::Campaign;
use watchword_core::id::{CampaignId, SourceId, UserId};
use watchword_core::state::State;
use watchword_core::user::UserEntry;
use watchword_core::user::changed::People;
use watchword_core::user::name::UserName;

use super::index_text::{IndexLine, IndexText};
use super::inventory::Activity;
use super::order::{Order, SortKey};
use super::roster::Roster;
use super::term::SearchTerm;

/// How many users may have changed before the text is written anew.
const CHANGED_MAX: usize = if cfg!(test) { 4 } else { 2_000 };
/// So many users can be looked at one by one within some milliseconds.
const UNINDEXED_USERS_MAX: usize = 20_000;
/// For how long the text is kept when nobody searches.
const IDLE: Duration = Duration::from_secs(10 * 60);

/// The index of this node. Clones share it.
#[derive(Clone, Default)]
pub struct SearchIndex(Arc<SharedIndex>);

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
pub struct UserIndex {
    written: Arc<IndexText>,
    /// The people as this index knows them.
    people: People,
    changed: UserIdSet,
}

/// Some users. To ask it about a million others takes a millisecond.
pub(super) struct UserIdSet {
    all: BTreeSet<UserId>,
    /// Whether one of them ends with these two bytes, which are random.
    ends: Vec<bool>,
}

impl UserIdSet {
    fn ending(UserId([.., first, second]): UserId) -> usize {
        usize::from(u16::from_le_bytes([first, second]))
    }

    pub(super) fn contains(&self, id: UserId) -> bool {
        self.ends.get(Self::ending(id)) == Some(&true) && self.all.contains(&id)
    }
}

impl FromIterator<UserId> for UserIdSet {
    fn from_iter<T: IntoIterator<Item = UserId>>(ids: T) -> Self {
        let (all, mut ends) = (BTreeSet::from_iter(ids), vec![false; 1 << 16]);
        for id in &all {
            ends.get_mut(Self::ending(*id)).into_iter().for_each(|ends| *ends = true);
        }
        Self { all, ends }
    }
}

impl SearchIndex {
    /// The index for `state`. `None`: it must be written first, which begins now. Call this in a runtime.
    pub fn of(&self, state: &State) -> Option<Arc<UserIndex>> {
        let before = self.kept().as_ref().map(|kept| kept.index.clone());
        let index = before.and_then(|before| before.followed_by(state.people())).map(Arc::new);
        match &index {
            Some(index) => drop(self.keep(index.clone())),
            None => self.write(state.clone()),
        }
        index
    }

    /// The same for a request that depends on recent sign-ins. The index is written anew if there are
    /// further ones, and meanwhile it is used only if there are too many users to do without.
    pub fn with_activity(&self, state: &State) -> Option<Arc<UserIndex>> {
        let index = self.of(state)?;
        if index.activity().is_current(state) {
            return Some(index);
        }
        self.write(state.clone());
        (state.user_count() > UNINDEXED_USERS_MAX).then_some(index)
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
    pub fn write(state: &State) -> Self {
        let written = Arc::new(IndexText::write(state));
        Self { written, people: state.people(), changed: UserIdSet::from_iter([]) }
    }

    /// The same index for a newer state. `None`: too many people have changed.
    pub fn followed_by(&self, people: People) -> Option<Self> {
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
    pub fn groups(&self) -> &[Arc<[Arc<str>]>] {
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

    /// All lines, by name. Some are outdated, because their users have changed since.
    pub fn lines(&self) -> &[IndexLine] {
        &self.written.lines
    }

    /// Whether the line of this user is still true.
    pub(super) fn has(&self, user: UserId) -> bool {
        !self.changed.contains(user)
    }

    pub(super) fn activity(&self) -> &Activity {
        &self.written.activity
    }

    pub(super) fn source_of(&self, line: &IndexLine) -> Option<SourceId> {
        self.written.source_of(line).map(|(id, _)| *id)
    }

    /// Where the users of the lines stand in a campaign. Blocks.
    pub(super) fn roster(&self, state: &State, campaign: (CampaignId, &Campaign)) -> Arc<Roster> {
        self.written.rosters.of(state, self, campaign)
    }

    /// The lines that are still true.
    pub fn unchanged(&self) -> impl Iterator<Item = &IndexLine> {
        self.written.lines.iter().filter(|line| !self.changed.contains(line.id))
    }

    /// The lines behind `after` that are still true and have `term`, in this order.
    pub fn sorted<'a>(
        &'a self,
        order: Order,
        after: Option<&SortKey<'a>>,
        term: Option<&SearchTerm>,
    ) -> impl Iterator<Item = &'a IndexLine> + use<'a> {
        self.written.sorted(order, after, term).filter(move |line| !self.changed.contains(line.id))
    }

    /// Users after the one called `after`, by name, who may be `wanted` and may have `term`. The caller
    /// looks at each user.
    pub fn find<'a>(
        &'a self,
        state: &'a State,
        after: Option<&UserName>,
        term: Option<&'a SearchTerm>,
        wanted: impl Fn(&IndexLine) -> bool + 'a,
    ) -> impl Iterator<Item = UserId> + 'a {
        let changed = unindexed(state, Some(self)).map(|(id, user)| (user.name.clone(), id));
        let is_after = |name: &UserName| after.is_none_or(|after| name > after);
        let changed: BTreeMap<_, _> = changed.filter(|(name, _)| is_after(name)).collect();
        let lines = self.written.find(after, term);
        let unchanged = lines.filter(move |line| !self.changed.contains(line.id) && wanted(line));
        merged(state, unchanged.map(|line| line.id), changed.into_iter())
    }
}

/// The users of whom `index` knows nothing, or something that is not true any more.
pub fn unindexed<'a>(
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
