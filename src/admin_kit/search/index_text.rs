//! The part of the index that never changes: a text with a line for each user, by name.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock};

use memchr::memmem::Finder;
use watchword_api::UserOrder;
use watchword_core::id::{SourceId, UserId};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::name::UserName;

use super::factor_set::FactorSet;
use super::inventory::{Activity, Inventory};
use super::order::{Order, SortKey, group_names, sort_number};
use super::roster::Rosters;
use super::term::{SearchTerm, describe, searchable};
use super::user_flag::UserFlags;

/// What [`describe`] writes about each user, and what lists are filtered and sorted by.
pub(super) struct IndexText {
    text: String,
    pub(super) lines: Vec<IndexLine>,
    /// The sets of groups that users have.
    pub(super) groups: Vec<Arc<[Arc<str>]>>,
    /// The same, as they are sorted.
    group_names: Vec<String>,
    /// The sources that users come from, with their names as they are sorted.
    sources: Vec<(SourceId, String)>,
    /// What the lines know of sign-ins.
    pub(super) activity: Activity,
    pub(super) rosters: Rosters,
    /// The numbers of the lines in each of [`UserOrder::ALL`]. They are sorted when somebody first asks for it.
    orders: [OnceLock<Vec<u32>>; UserOrder::ALL.len()],
}

/// What the index knows of a user, besides the text.
pub struct IndexLine {
    pub id: UserId,
    /// Its place in [`IndexText::lines`].
    pub number: u32,
    /// Where the user's text ends.
    end: u32,
    /// Which of [`IndexText::groups`] the user has.
    pub groups: u32,
    pub flags: UserFlags,
    pub factors: FactorSet,
    pub inventory: Inventory,
    /// The place of the user's source in [`IndexText::sources`].
    source: Option<u8>,
    added: Timestamp,
    /// A time at which the user was added or has logged in. There may be a later one.
    pub active: AtomicU64,
}

impl IndexText {
    pub(super) fn write(state: &State) -> Self {
        let (mut text, mut lines) = (String::new(), Vec::with_capacity(state.user_count()));
        let (mut groups, mut numbers) = (Vec::new(), BTreeMap::new());
        let activity = Activity::of(state);
        let sources: Vec<_> = state.sources().map(|(id, it)| (id, searchable(&it.name))).collect();
        for (id, user) in state.users_after(None) {
            describe(state, user, &mut text);
            let number = numbers.entry(&user.profile.groups).or_insert_with(|| {
                groups.push(user.profile.groups.clone());
                u32::try_from(groups.len() - 1).unwrap_or(u32::MAX)
            });
            let source = user
                .link
                .as_ref()
                .and_then(|link| sources.iter().position(|it| it.0 == link.source));
            lines.push(IndexLine {
                id,
                number: u32::try_from(lines.len()).unwrap_or(u32::MAX),
                inventory: activity.inventory(state, id, user),
                source: source.and_then(|place| u8::try_from(place).ok()),
                end: u32::try_from(text.len()).unwrap_or(u32::MAX),
                groups: *number,
                factors: FactorSet::held_by(state, user),
                flags: UserFlags::of(state, user, state.time()),
                added: user.created,
                active: user.created.0.into(),
            });
        }
        text.shrink_to_fit();
        let group_names = groups.iter().map(|groups| group_names(groups)).collect();
        let rosters = Rosters::default();
        Self {
            text,
            lines,
            groups,
            group_names,
            sources,
            activity,
            rosters,
            orders: Default::default(),
        }
    }

    /// The source of the user of `line`, with its name as it is sorted.
    pub(super) fn source_of(&self, line: &IndexLine) -> Option<&(SourceId, String)> {
        self.sources.get(usize::from(line.source?))
    }

    /// The lines behind the user called `after` in which `term` is, by name.
    pub(super) fn find<'a>(
        &'a self,
        after: Option<&UserName>,
        term: Option<&'a SearchTerm>,
    ) -> impl Iterator<Item = &'a IndexLine> + use<'a> {
        let first = after.map_or(0, |after| {
            let after = SortKey::of_name(after);
            first_false(self.lines.len(), |line| self.key(None, line) <= after)
        });
        let numbers: Box<dyn Iterator<Item = usize> + 'a> = match term {
            None => Box::new(first..self.lines.len()),
            Some(term) => Box::new(self.search(first, term)),
        };
        numbers.filter_map(|line| self.lines.get(line))
    }

    /// The lines behind `after` in which `term` is, in this order.
    pub(super) fn sorted<'a>(
        &'a self,
        order: Order,
        after: Option<&SortKey<'a>>,
        term: Option<&SearchTerm>,
    ) -> impl Iterator<Item = &'a IndexLine> + use<'a> {
        let count = self.lines.len();
        // To read the text once from its beginning is far quicker than to jump around in it.
        let has_term = term.map(|term| {
            let mut has_term = vec![false; count];
            for line in self.search(0, term) {
                has_term.get_mut(line).into_iter().for_each(|has| *has = true);
            }
            has_term
        });
        let numbers = order.by.map(|by| self.numbers(by));
        let line_at = move |place: usize| match numbers {
            Some(numbers) => numbers.get(place).map_or(usize::MAX, |line| *line as usize),
            None => place,
        };
        let key_at = |place| self.key(order.by, line_at(place));
        let places: Box<dyn Iterator<Item = usize>> = match (after, order.is_descending) {
            (None, false) => Box::new(0..count),
            (None, true) => Box::new((0..count).rev()),
            (Some(after), false) => Box::new(first_false(count, |at| key_at(at) <= *after)..count),
            (Some(after), true) => {
                Box::new((0..first_false(count, |at| key_at(at) < *after)).rev())
            }
        };
        places
            .map(line_at)
            .filter(move |line| has_term.as_ref().is_none_or(|has| has.get(*line) == Some(&true)))
            .filter_map(|line| self.lines.get(line))
    }

    fn numbers(&self, by: UserOrder) -> &[u32] {
        let Some(kept) = self.orders.get(by as usize) else { return &[] };
        kept.get_or_init(|| {
            let mut numbers: Vec<u32> = (0..).take(self.lines.len()).collect();
            // The sort is stable, and the lines are in the order of the user names already.
            numbers.sort_by_cached_key(|line| {
                let key = self.key(Some(by), *line as usize);
                (key.number, key.text)
            });
            numbers
        })
    }

    /// The same as `Selection::key` says of the line's user.
    fn key(&self, by: Option<UserOrder>, number: usize) -> SortKey<'_> {
        let (line, mut parts) = (self.lines.get(number), self.text_of(number).split('\n'));
        let name = parts.next().unwrap_or_default();
        let key = SortKey { number: 0, text: Cow::default(), name: name.into() };
        let Some((by, line)) = by.zip(line) else { return key };
        let text = match by {
            UserOrder::Name => parts.next(),
            UserOrder::Groups => self.group_names.get(line.groups as usize).map(String::as_str),
            UserOrder::Source => self.source_of(line).map(|(_, name)| name.as_str()),
            _ => None,
        };
        let number = sort_number(by, line.added, &line.inventory);
        SortKey { number, text: text.unwrap_or("").into(), ..key }
    }

    fn start_of(&self, line: usize) -> usize {
        let before = line.checked_sub(1).and_then(|before| self.lines.get(before));
        before.map_or(0, |before| before.end as usize)
    }

    fn text_of(&self, line: usize) -> &str {
        let end = self.lines.get(line).map_or(0, |line| line.end as usize);
        self.text.get(self.start_of(line)..end).unwrap_or_default()
    }

    /// The numbers of the lines from `first` on in which `term` is.
    fn search<'a>(&'a self, first: usize, term: &'a SearchTerm) -> impl Iterator<Item = usize> {
        let finders: Vec<_> = term.needles().into_iter().map(Finder::new).collect();
        let mut line = first;
        // The next place of each needle, once it was looked for.
        let mut next: Vec<Option<usize>> = vec![None; finders.len()];
        let with_needle = std::iter::from_fn(move || {
            let (at, end) = (self.start_of(line), self.lines.get(line)?.end as usize);
            for (finder, next) in finders.iter().zip(&mut next) {
                if next.is_none_or(|place| place < at) {
                    let rest = self.text.as_bytes().get(at..).unwrap_or_default();
                    *next = Some(finder.find(rest).map_or(usize::MAX, |place| at + place));
                }
            }
            let place = next.iter().flatten().copied().min().filter(|place| *place < usize::MAX)?;
            let found = match place < end {
                true => line,
                false => self.lines.partition_point(|line| line.end as usize <= place),
            };
            line = found + 1;
            Some(found)
        });
        with_needle.filter(move |line| term.is_in(self.text_of(*line)))
    }
}

/// The first number below `count` of which `is_before` is false, or `count`.
fn first_false(count: usize, is_before: impl Fn(usize) -> bool) -> usize {
    let (mut low, mut high) = (0, count);
    while low < high {
        let middle = usize::midpoint(low, high);
        match is_before(middle) {
            true => low = middle + 1,
            false => high = middle,
        }
    }
    low
}
