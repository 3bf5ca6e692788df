//! One read at one server.
//!
//! 1. It asks what has changed, and ends if nothing has. Changed groups add the members whom they concern.
//! 2. It lists the people if the changes do not say enough: see [`ListDetail`].
//! 3. It reads by id those who have changed.
//! 4. It takes a second look at those who seem to have left.

use std::collections::{BTreeSet, HashMap, HashSet};

use futures::FutureExt;
use ldap3::SearchEntry;
use tokio::sync::mpsc;
use watchword_core::group::GroupOrigin;
use watchword_core::id::ObjectId;

use super::absence;
use super::changes::{self, ChangeSet};
use super::cursor::{Cursor, ServerPosition};
use super::fields::{self, AccountState, MODIFIED};
use super::group::GROUPS;
use super::matcher::Matcher;
use super::mirror::{Affected, GroupMirror, NestedGroups};
use super::session::{FILTER_TERMS_MAX, NO_ATTRIBUTES, PagedSearch, ReadSession};
use super::{
    DirectoryPerson, FullRead, LinkedEntry, ReadError, ReadRequest, ReadStep, ReadSummary, filter,
};
use crate::ldap::entry_id;

/// The entries that hold other entries.
const CONTAINERS: &str = "(|(objectClass=organizationalUnit)(objectClass=container)\
                          (objectClass=nsContainer)(objectClass=organization)(objectClass=locality))";

/// How much a read lists of each person.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ListDetail {
    /// The id, to find deletions.
    Ids,
    /// Also what says whether the account may be used, and which rule matches.
    States,
    /// Also the picked groups.
    Memberships,
    /// All fields.
    Everything,
}

/// A read at one server.
pub(super) struct ReadAttempt<'a> {
    session: ReadSession<'a>,
    request: &'a ReadRequest<'a>,
    steps: &'a mpsc::Sender<ReadStep>,
    mirror: GroupMirror<'a>,
    /// The short name of the domain.
    domain: Option<String>,
    /// People to read by id.
    wanted: BTreeSet<ObjectId>,
    /// The entries that the server has named as changed. One that cannot be found was deleted.
    changed: BTreeSet<ObjectId>,
    /// People whom no rule seems to include.
    unmatched: BTreeSet<ObjectId>,
    /// Linked users who were missing from the list.
    absent: BTreeSet<ObjectId>,
    /// People whose state and groups the account may not read.
    restricted: BTreeSet<ObjectId>,
    tally: Tally,
}

/// The entry of a person, with the rule that matches and the state of the account.
struct ExaminedEntry {
    id: ObjectId,
    entry: SearchEntry,
    rule: Option<usize>,
    /// Whether there is a rule, and it does not exclude.
    is_included: bool,
    state: AccountState,
}

/// What a read has seen so far.
#[derive(Default)]
struct Tally {
    has_people: bool,
    /// Whether the source's filter for people matches no entry at all.
    is_filter_unmatched: bool,
    /// People who were read with all their fields.
    read: u64,
    /// People without an id.
    without_id: u64,
    /// People whom the server has left out of a list.
    left_out: u64,
    /// Linked users who are behind a referral.
    elsewhere: u64,
    next_expiry: Option<u64>,
    /// The latest `modifyTimestamp`.
    last_change: Option<u64>,
}

impl<'a> ReadAttempt<'a> {
    pub(super) fn new(
        session: ReadSession<'a>,
        request: &'a ReadRequest<'a>,
        steps: &'a mpsc::Sender<ReadStep>,
    ) -> Self {
        let (domain, unmatched, absent, restricted, tally) = Default::default();
        let wanted = request.again.iter().copied().collect();
        let mirror = GroupMirror::new(request.groups, session.preset());
        Self {
            session,
            request,
            steps,
            mirror,
            domain,
            wanted,
            changed: BTreeSet::new(),
            unmatched,
            absent,
            restricted,
            tally,
        }
    }

    /// Reads what has changed since the cursor, or else everybody.
    pub(super) async fn run(
        mut self,
        cursor: Result<Cursor, FullRead>,
    ) -> Result<ReadSummary, ReadError> {
        let reason = match cursor {
            Ok(cursor) if cursor.server != self.session.server.to_string() => {
                FullRead::OtherServer(cursor.server)
            }
            Ok(cursor) => match self.changes(&cursor).await? {
                Ok(changes) => return self.read_changes(cursor, changes).await,
                Err(reason) => reason,
            },
            Err(reason) => reason,
        };
        let now = self.request.now.seconds();
        let position = changes::position(&mut self.session, self.request).await?;
        let matcher = Matcher::read(&mut self.session).await?;
        let groups = self.mirror.read_all(&mut self.session).boxed().await?;
        self.send_groups(groups).await;
        let cursor = Cursor {
            server: self.session.server.to_string(),
            base: self.session.reader.search.base.to_string(),
            nesting: self.session.reader.nesting,
            position,
            groups: matcher.digest(),
            nested: self.mirror.remembered(NestedGroups::default()),
            next_expiry: None,
            full_read: now,
            was_partial: false,
        };
        let mut foreign = matcher.foreign_member_notes(&mut self.session).await?;
        foreign.extend(self.mirror.foreign_member_note(&mut self.session).boxed().await?);
        self.read_people(matcher, Some(ListDetail::Everything), None).await?;
        let mut summary = self.summary(cursor, Some(reason));
        summary.notes.extend(foreign);
        Ok(summary)
    }

    /// The changes since the cursor, or why everybody must be read.
    async fn changes(&mut self, cursor: &Cursor) -> Result<Result<ChangeSet, FullRead>, ReadError> {
        let session = &mut self.session;
        let changes = match changes::since(session, &cursor.position, self.request).await? {
            Ok(changes) => changes,
            Err(reason) => return Ok(Err(reason)),
        };
        // When a container is renamed or moved, no server reports the people and groups in it.
        let (reader, context) = (session.reader, session.context.clone());
        let groups = reader.has_picked_groups.then(|| GROUPS.to_owned());
        let contents = filter::any(groups.into_iter().chain([reader.person_filter.clone()]));
        let ids: Vec<_> = changes.ids.iter().copied().collect();
        for ids in ids.chunks(FILTER_TERMS_MAX) {
            let filter = filter::both(&session.with_ids(ids), CONTAINERS);
            for container in session.all(&context, &filter, NO_ATTRIBUTES).await? {
                if session.has_any(&container.dn, &contents).await? {
                    return Ok(Err(FullRead::Container(container.dn)));
                }
            }
        }
        Ok(Ok(changes))
    }

    async fn read_changes(
        mut self,
        mut cursor: Cursor,
        changes: ChangeSet,
    ) -> Result<ReadSummary, ReadError> {
        let affected = self.follow_groups(&mut cursor, &changes).await?;
        let ChangeSet { position, ids, may_hide_deletions, names_members, .. } = changes;
        let changed_since = match std::mem::replace(&mut cursor.position, position) {
            ServerPosition::Timestamp(since) => Some(since),
            ServerPosition::Controller(_) | ServerPosition::Syncrepl(_) => None,
        };
        let has_changes = !ids.is_empty() || may_hide_deletions;
        let has_expiry = cursor.next_expiry.is_some_and(|at| at <= self.request.now.seconds());
        if !has_changes && !has_expiry && self.wanted.is_empty() {
            return Ok(self.summary(cursor, None));
        }
        let matcher = Matcher::read(&mut self.session).await?;
        let have_groups_changed = cursor.groups != matcher.digest()
            || (!names_members && matcher.depends_on_any(&ids))
            || (has_changes && self.filters_name_groups());
        let listing = match affected {
            Affected::Unknown => Some(ListDetail::Memberships),
            Affected::People(people) => {
                self.wanted.extend(people);
                if have_groups_changed || has_expiry || changed_since.is_some() {
                    Some(ListDetail::States)
                } else {
                    may_hide_deletions.then_some(ListDetail::Ids)
                }
            }
        };
        if listing.is_some_and(|listing| listing != ListDetail::Ids) {
            cursor.next_expiry = None;
        }
        cursor.groups = matcher.digest();
        self.wanted.extend(&ids);
        self.changed = ids;
        self.read_people(matcher, listing, changed_since).await?;
        Ok(self.summary(cursor, None))
    }

    /// Reports the picked groups that the changes may concern, and returns whose memberships they do.
    async fn follow_groups(
        &mut self,
        cursor: &mut Cursor,
        changes: &ChangeSet,
    ) -> Result<Affected, ReadError> {
        let news = self.mirror.follow(&mut self.session, changes, &cursor.nested).boxed().await?;
        cursor.nested = self.mirror.remembered(std::mem::take(&mut cursor.nested));
        self.send_groups(news.groups).await;
        Ok(news.affected)
    }

    /// Whether a filter selects by group. Nothing then says which groups matter.
    fn filters_name_groups(&self) -> bool {
        let reader = self.session.reader;
        let filters = reader.rules.iter().map(|rule| &*rule.filter);
        filters.chain([&*reader.person_filter]).any(|it| it.to_lowercase().contains("memberof"))
    }

    async fn read_people(
        &mut self,
        mut matcher: Matcher,
        listing: Option<ListDetail>,
        changed_since: Option<u64>,
    ) -> Result<(), ReadError> {
        let reader = self.session.reader;
        self.domain = self.session.domain().await?;
        if let Some(listing) = listing {
            self.list(&mut matcher, listing, changed_since).await?;
        }
        let mut gone = Vec::new();
        let wanted = self.wanted.iter().filter(|id| !self.absent.contains(*id));
        let wanted: Vec<_> = wanted.copied().collect();
        self.mirror.prepare_for(&mut self.session, wanted.len()).boxed().await?;
        for ids in wanted.chunks(FILTER_TERMS_MAX) {
            let mut people = self.look_up(&mut matcher, ids, &mut gone).await?;
            self.unmatched
                .extend(people.extract_if(.., |it| !reader.includes(it.rule)).map(|it| it.id));
            self.send_people(people).await;
        }
        let doubtful: Vec<_> = self.unmatched.union(&self.absent).copied().collect();
        if !doubtful.is_empty() {
            // A group or a member may have been renamed since the groups were read.
            matcher = Matcher::read(&mut self.session).await?;
        }
        for ids in doubtful.chunks(FILTER_TERMS_MAX) {
            let people = self.look_up(&mut matcher, ids, &mut gone).await?;
            for person in &people {
                let is_left_out = reader.includes(person.rule) && self.absent.contains(&person.id);
                self.tally.left_out += u64::from(is_left_out);
            }
            self.send_people(people).await;
        }
        self.send_gone(gone).await
    }

    /// Lists all whom the rules may match, and compares them with the linked users.
    async fn list(
        &mut self,
        matcher: &mut Matcher,
        listing: ListDetail,
        changed_since: Option<u64>,
    ) -> Result<(), ReadError> {
        let reader = self.session.reader;
        let present = (self.request.linked)().into_iter().filter(|link| !link.is_leaver);
        let mut linked: HashMap<_, _> = present.map(|link| (link.id, link)).collect();
        let (base, filters) = matcher.scope(&reader.search.base, &reader.person_filter);
        let attributes = match listing {
            ListDetail::Ids => vec![entry_id::attribute(reader.settings.preset)],
            ListDetail::States | ListDetail::Memberships => reader.state_attributes(),
            ListDetail::Everything => reader.all_attributes(),
        };
        // Several searches may find the same person.
        let mut seen = HashSet::new();
        for filter in &filters {
            if listing != ListDetail::Ids {
                matcher.select(&mut self.session, &base, filter).await?;
            }
            let mut search = PagedSearch::new(&base, filter, &attributes);
            while let Some(entries) = self.session.page(&mut search).await? {
                let mut matching = Vec::new();
                for entry in entries {
                    let Some(id) = self.identify(&entry).filter(|id| seen.insert(*id)) else {
                        continue;
                    };
                    let link = linked.remove(&id);
                    if listing == ListDetail::Ids {
                        continue;
                    }
                    let one = self.examine(matcher, id, entry);
                    if !one.is_included {
                        // A preview says whether an exclusion applies to anybody.
                        let is_excluded = one.rule.is_some() && !self.restricted.contains(&id);
                        if listing == ListDetail::Everything && is_excluded && link.is_none() {
                            matching.push(one);
                        }
                        self.unmatched.extend(link.map(|link| link.id));
                    } else if listing == ListDetail::Everything {
                        self.wanted.remove(&id);
                        matching.push(one);
                    } else if one.differs(link.as_ref(), changed_since) {
                        self.wanted.insert(id);
                    } else if listing == ListDetail::Memberships && link.is_some() {
                        matching.push(one);
                    }
                }
                if listing == ListDetail::Everything {
                    let people = self.people(matching).await?;
                    self.send_people(people).await;
                } else {
                    self.load_groups(&matching).await?;
                    matching.retain(|one| self.mirror.has_changed(one.id, &one.entry));
                    self.wanted.extend(matching.iter().map(|one| one.id));
                }
            }
        }
        self.absent.extend(linked.into_keys());
        if listing == ListDetail::Everything && !self.tally.has_people && self.tally.without_id == 0
        {
            let has_any = self.session.has_any(&reader.search.base, &reader.person_filter).await?;
            self.tally.is_filter_unmatched = !has_any;
        }
        Ok(())
    }

    /// Reads the people with these ids, and adds the other ids to `gone`.
    async fn look_up(
        &mut self,
        matcher: &mut Matcher,
        ids: &[ObjectId],
        gone: &mut Vec<ObjectId>,
    ) -> Result<Vec<DirectoryPerson>, ReadError> {
        let reader = self.session.reader;
        let filter = filter::both(&self.session.with_ids(ids), &reader.person_filter);
        let (base, attributes) = (&reader.search.base, reader.all_attributes());
        let entries = self.session.all(base, &filter, &attributes).await?;
        if !entries.is_empty() {
            matcher.select(&mut self.session, base, &filter).await?;
        }
        let mut examined = Vec::new();
        for entry in entries {
            let id = self.identify(&entry).ok_or_else(|| self.session.incomplete("ids"))?;
            examined.push(self.examine(matcher, id, entry));
        }
        let mut people = self.people(examined).await?;
        let mut missing: BTreeSet<_> = ids.iter().copied().collect();
        for person in &people {
            missing.remove(&person.id);
        }
        // An answer with some people may have broken off. Only an empty one proves an absence.
        let missing: Vec<_> = missing.into_iter().collect();
        if missing.len() < ids.len() && !missing.is_empty() {
            let filter = filter::both(&self.session.with_ids(&missing), &reader.person_filter);
            if !self.session.all(base, &filter, NO_ATTRIBUTES).await?.is_empty() {
                return Err(self.session.incomplete("people"));
            }
        }
        gone.extend(missing);
        // A group that the account cannot see may be the one that a rule asks for.
        people
            .retain(|person| reader.includes(person.rule) || !self.restricted.contains(&person.id));
        Ok(people)
    }

    /// Reads the fields and the picked groups of people.
    async fn people(&mut self, all: Vec<ExaminedEntry>) -> Result<Vec<DirectoryPerson>, ReadError> {
        self.load_groups(&all).await?;
        let people =
            all.into_iter().map(|ExaminedEntry { id, entry, rule, is_included, state }| {
                let member_of =
                    if is_included { self.mirror.groups_of(id, &entry) } else { Vec::new() };
                self.session.reader.person(
                    id,
                    entry,
                    rule,
                    state,
                    member_of,
                    self.domain.as_deref(),
                )
            });
        Ok(people.collect())
    }

    async fn load_groups(&mut self, all: &[ExaminedEntry]) -> Result<(), ReadError> {
        let people: Vec<_> =
            all.iter().filter(|one| one.is_included).map(|one| (one.id, &one.entry)).collect();
        self.mirror.load(&mut self.session, &people).boxed().await
    }

    fn identify(&mut self, entry: &SearchEntry) -> Option<ObjectId> {
        let id = self.session.id(entry);
        self.tally.has_people |= id.is_some();
        self.tally.without_id += u64::from(id.is_none());
        id
    }

    /// Returns the rule and the state of a person, and notes the times that the next read needs.
    fn examine(&mut self, matcher: &Matcher, id: ObjectId, entry: SearchEntry) -> ExaminedEntry {
        let rule = matcher.first_match(id, &entry);
        let state = AccountState::of(&entry, self.request.now.seconds());
        let is_included = self.session.reader.includes(rule);
        if is_included && let AccountState::Enabled(expiry) = state {
            self.tally.next_expiry = earlier(self.tally.next_expiry, expiry);
        }
        if fields::is_restricted(&entry, self.session.preset()) {
            self.restricted.insert(id);
        }
        self.tally.last_change = self.tally.last_change.max(fields::time(&entry, MODIFIED));
        ExaminedEntry { id, entry, rule, is_included, state }
    }

    async fn send_groups(&mut self, groups: Vec<GroupOrigin>) {
        if !groups.is_empty() {
            self.send(ReadStep::Groups(groups)).await;
        }
    }

    async fn send_people(&mut self, people: Vec<DirectoryPerson>) {
        self.tally.read += people.len() as u64;
        if !people.is_empty() {
            self.send(ReadStep::People(people)).await;
        }
    }

    /// Reports the ids that the server does not have, unless that proves nothing.
    async fn send_gone(&mut self, mut gone: Vec<ObjectId>) -> Result<(), ReadError> {
        if gone.is_empty() {
            return Ok(());
        }
        // The preset's filter tells an empty directory from a filter that matches nobody.
        let (reader, session) = (self.session.reader, &mut self.session);
        let (base, anybody) = (&reader.search.base, reader.settings.preset.person_filter());
        let anybody = filter::any([anybody.to_owned(), reader.person_filter.clone()]);
        if !self.tally.has_people && !session.has_any(base, &anybody).await? {
            let (server, base) = (session.server.to_string(), base.to_string());
            return Err(ReadError::Empty { server, base });
        }
        if !session.referrals.is_empty() {
            let mut here: BTreeSet<_> = gone.into_iter().collect();
            let mut links = (self.request.linked)();
            links.retain(|link| here.contains(&link.id));
            for link in links {
                match session.entry(&link.dn, NO_ATTRIBUTES).await {
                    Ok(_) => {}
                    Err(ReadError::Referral { .. }) => {
                        self.tally.elsewhere += u64::from(here.remove(&link.id));
                    }
                    Err(error) => return Err(error),
                }
            }
            gone = here.into_iter().collect();
        }
        let vanished = self.vanished(&gone).boxed().await?;
        gone.retain(|id| !vanished.contains(id));
        for ids in gone.chunks(FILTER_TERMS_MAX) {
            self.send(ReadStep::Gone(ids.to_vec())).await;
        }
        for ids in Vec::from_iter(vanished).chunks(FILTER_TERMS_MAX) {
            self.send(ReadStep::Vanished(ids.to_vec())).await;
        }
        Ok(())
    }

    /// The users among `missing` about whom the server says nothing.
    async fn vanished(&mut self, missing: &[ObjectId]) -> Result<BTreeSet<ObjectId>, ReadError> {
        let unexplained: BTreeSet<_> =
            missing.iter().filter(|id| !self.changed.contains(*id)).collect();
        if unexplained.is_empty() {
            return Ok(BTreeSet::new());
        }
        let mut links = (self.request.linked)();
        links.retain(|link| !link.is_leaver && unexplained.contains(&link.id));
        if links.is_empty() {
            return Ok(BTreeSet::new());
        }
        absence::vanished(&mut self.session, &links).await
    }

    async fn send(&mut self, step: ReadStep) {
        // This cannot fail: the receiver is dropped only together with this read.
        let _ = self.steps.send(step).await;
    }

    fn summary(self, mut cursor: Cursor, full: Option<FullRead>) -> ReadSummary {
        let Tally { read, without_id, left_out, elsewhere, next_expiry, last_change, .. } =
            self.tally;
        cursor.next_expiry = earlier(cursor.next_expiry, next_expiry);
        cursor.was_partial = left_out > 0;
        if let ServerPosition::Timestamp(since) = &mut cursor.position {
            // Our clock may be ahead of the server's, but the latest change cannot be.
            *since = last_change.map_or(0, |last| (last + 1).min(*since));
        }
        let (server, id) = (&cursor.server, entry_id::attribute(self.session.preset()));
        let referral = |url| {
            format!(
                "{server} returned a referral to {url}, which was not followed. Add it as a \
             separate sync source."
            )
        };
        let mut notes: Vec<_> = self.session.referrals.iter().map(referral).collect();
        for (count, what) in [
            (
                elsewhere,
                "Users retained because the server returned a referral for their entries"
                    .to_owned(),
            ),
            (without_id, format!("Users skipped because they have no {id}")),
            (left_out, format!("Users that exist on {server} but were missing from its results")),
        ] {
            notes.extend((count > 0).then(|| format!("{what}: {count}.")));
        }
        if without_id > 0 {
            notes.push(format!(
                "Check that every user has {id}, and grant the service account read access to it."
            ));
        }
        if self.tally.is_filter_unmatched {
            let reader = self.session.reader;
            notes.push(format!(
                "No entries under {} match the user filter {}. Check the service account's \
                 permissions, or change the filter; for example, 389 Directory Server needs \
                 (objectClass=nsPerson).",
                reader.search.base, reader.person_filter
            ));
        }
        if !self.restricted.is_empty() {
            notes.push(format!(
                "Users with an unreadable userAccountControl attribute: {}. These users are not \
                 deprovisioned when they are disabled. Grant the service account read access to \
                 userAccountControl and memberOf.",
                self.restricted.len()
            ));
        }
        let (method, server) = (cursor.position.method(), server.clone());
        ReadSummary { cursor: cursor.encode(), server, method, full, entries: read, notes }
    }
}

impl ExaminedEntry {
    /// Whether a roll call must read this person, whom a rule matches. `link` is absent for a leaver.
    fn differs(&self, link: Option<&LinkedEntry>, changed_since: Option<u64>) -> bool {
        let is_enabled = self.state != AccountState::Disabled;
        let is_as_linked = match link {
            Some(link) => is_enabled && link.rule == self.rule && *link.dn == self.entry.dn,
            None => !is_enabled,
        };
        let is_modified = |since| fields::time(&self.entry, MODIFIED).is_none_or(|at| at >= since);
        !is_as_linked || changed_since.is_some_and(is_modified)
    }
}

fn earlier(one: Option<u64>, other: Option<u64>) -> Option<u64> {
    one.into_iter().chain(other).min()
}
