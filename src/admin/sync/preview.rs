//! Says what a full run would do, and changes nothing.
//!
//! It has the feed of a run, and asks the state the same question about each person. It keeps only
//! the first names of each list.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::StreamExt;
use smol_str::SmolStr;
use watchword_api::{AffectedPeople, AffectedPerson, PreviewView};
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_core::id::{ObjectId, SourceId, UserId};
use watchword_core::limits::SOURCE_PROBLEMS_MAX;
use watchword_core::state::State;
use watchword_core::sync::{
    Forecast, PersonProblem, Presence, SourcePerson, Standing, SyncEffect, SyncRule, SyncSource,
};

use super::batch::Compared;
use super::feed::{Feed, FeedStep};
use super::group_tally::GroupTally;
use super::pace::Pace;
use super::run::{is_everybody, is_missing, present_count};
use super::{SyncError, Synchroniser};
use crate::AdminError;

/// How many people each list names.
const NAMED_MAX: usize = 1_000;

/// A preview while it is made.
#[derive(Default)]
struct Tally {
    view: PreviewView,
    /// A reader that goes on at another controller repeats people.
    seen: BTreeSet<ObjectId>,
    /// The users who would leave, and do not wait already.
    leavers: BTreeSet<UserId>,
    /// The users who would get a new entry. Their old one is reported as gone later.
    relinked: BTreeSet<UserId>,
    /// How many leavers a directory no longer has.
    missing: usize,
    /// How many would no longer wait for an approval.
    released: u32,
    groups: GroupTally,
    /// Newcomers whose names others have. These may turn out to be leavers.
    contested: Vec<Compared>,
    /// The places of the rules that apply to somebody, and whether any of these people has a number.
    applied_rules: BTreeMap<usize, bool>,
    /// Whether any of these people has a mail address.
    has_mail: bool,
    /// The names of the attributes in which any of these people has a value.
    attributes: BTreeSet<SmolStr>,
    /// What the directory's reader says about the read, such as whom it had to skip.
    notes: Vec<String>,
}

impl Synchroniser {
    /// What a full run would do if the source `id` were like `draft`.
    pub(crate) async fn preview_source(
        &self,
        state: &State,
        id: SourceId,
        draft: &SyncSource,
    ) -> Result<PreviewView, AdminError> {
        let draft = Arc::new(draft.clone());
        // A preview keeps no cursor, and could not record that syncrepl failed.
        let allows_syncrepl = false;
        let feed = Feed::new(self, state, id, &draft, None, allows_syncrepl)?;
        match self.tally(id, &draft, &feed).await {
            Ok(tally) => Ok(tally.finish(&self.replica.cluster.state(), id, &draft)),
            Err(SyncError::Admin(error)) => Err(error),
            Err(error) => Ok(PreviewView { failure: Some(chain(&error)), ..Default::default() }),
        }
    }

    async fn tally(
        &self,
        id: SourceId,
        draft: &Arc<SyncSource>,
        feed: &Feed,
    ) -> Result<Tally, SyncError> {
        let (mut tally, mut pace) = (Tally::default(), Pace::new(&self.replica.cluster));
        let mut steps = feed.steps();
        loop {
            let people = match steps.next().await.ok_or(SyncError::Unfinished)?? {
                // Members are counted by their groups' ids, which a rename does not change.
                FeedStep::Groups(_) => continue,
                FeedStep::People(people) => people,
                FeedStep::End(summary) => {
                    tally.notes = summary.map(|summary| summary.notes).unwrap_or_default();
                    return Ok(tally);
                }
            };
            let began = tokio::time::Instant::now();
            let compared = self.compare(id, draft, people).await?;
            tally.take(&self.replica.cluster.state(), compared);
            pace.give_way(began).await;
        }
    }
}

impl Tally {
    fn take(&mut self, state: &State, compared: Vec<Compared>) {
        for one in compared {
            // Somebody who is gone in spite of a rule is excluded by it.
            if let (Some(rule), Presence::Active | Presence::Unreadable | Presence::Gone) =
                (one.person.rule, one.person.presence)
            {
                // A number that cannot be read is listed by itself.
                let has_number = one.person.phones.as_ref().is_none_or(|all| !all.is_empty());
                *self.applied_rules.entry(rule.into()).or_default() |= has_number;
                self.has_mail |= !one.person.profile.mail.is_empty();
                let attributes = one.person.profile.attributes.iter();
                self.attributes.extend(attributes.map(|attribute| attribute.name.clone()));
            }
            // Most entries of a directory may concern no user.
            let Forecast { effect, user, ref problem, .. } = one.forecast;
            let is_nobody = effect == SyncEffect::Unchanged && user.is_none();
            let is_relinked = user.is_some_and(|user| self.relinked.contains(&user));
            if is_nobody || is_relinked || !self.seen.insert(one.person.object) {
                continue;
            }
            let has_link = |user: &UserId| state.link(*user).is_some();
            self.relinked.extend(user.filter(has_link).filter(|_| effect == SyncEffect::Linked));
            let is_contested =
                user.is_none() && matches!(problem, Some(PersonProblem::NameTaken(_)));
            match is_contested && self.contested.len() < SOURCE_PROBLEMS_MAX {
                true => self.contested.push(one),
                false => self.list(state, &one),
            }
        }
    }

    fn list(&mut self, state: &State, one: &Compared) {
        let Compared { person, forecast } = one;
        let link = forecast.user.and_then(|user| state.link(user));
        let waits = link.is_some_and(|link| matches!(link.standing, Standing::Waiting { .. }));
        self.groups.add(link, &forecast.memberships);
        let view = &mut self.view;
        if forecast.leaves
            || (waits && matches!(person.presence, Presence::Disabled | Presence::Gone))
        {
            add(&mut view.left, affected(state, one, why_it_leaves(one)));
            self.leavers.extend(forecast.user.filter(|_| forecast.leaves));
            self.missing += usize::from(forecast.leaves && is_missing(person));
            if forecast.effect != SyncEffect::Linked {
                return;
            }
        }
        self.released += u32::from(waits && forecast.effect != SyncEffect::PassedOver);
        let list = match forecast.effect {
            SyncEffect::Added => &mut view.added,
            SyncEffect::Linked => &mut view.linked,
            SyncEffect::Changed => &mut view.changed,
            SyncEffect::Returned => &mut view.returned,
            SyncEffect::PassedOver => &mut view.passed_over,
            SyncEffect::Unchanged | SyncEffect::Left | SyncEffect::Waiting => {
                view.unchanged += usize::from(link.is_some_and(|link| link.left().is_none()));
                return;
            }
        };
        add(list, affected(state, one, detail(state, one)));
    }

    fn finish(mut self, state: &State, id: SourceId, draft: &SyncSource) -> PreviewView {
        let PreviewView { added, linked, returned, left, .. } = &self.view;
        let coming = added.count + linked.count + returned.count + self.released as usize;
        let present = present_count(state, id) + coming;
        // The brake counts all who wait now, but a run takes some of them off the list first.
        let leaver_limit = draft.leaver_limit.saturating_add(self.released);
        let relieved = SyncSource { leaver_limit, ..draft.clone() };
        let is_held = state.brake_holds(id, &relieved, self.leavers.len(), clock::now())
            || is_everybody(self.missing, present)
            || present == 0;
        self.view.needs_approval = left.count > 0 && is_held;
        for mut one in std::mem::take(&mut self.contested) {
            let mut holders = one.person.names.iter().filter_map(|name| state.namesake(name));
            let is_name_free = holders.all(|holder| self.leavers.contains(&holder));
            if is_name_free && state.predecessor(id, &one.person).is_some() {
                self.view.needs_approval = true;
            } else if is_name_free && !is_held {
                (one.forecast.effect, one.forecast.problem) = (SyncEffect::Added, None);
            }
            self.list(state, &one);
        }
        let PreviewView { added, linked, changed, returned, left, passed_over, .. } =
            &mut self.view;
        [added, linked, changed, returned, left, passed_over].into_iter().for_each(keep_first);
        self.view.groups = self.groups.groups(state, id, draft, clock::now());
        // A SCIM client may not have sent anybody yet.
        if draft.directory().is_some() || !self.seen.is_empty() {
            self.view.warnings = warnings(&draft.rules, &self.applied_rules);
        }
        let mail_warning = self.mail_warning(draft);
        let attribute_warnings = self.attribute_warnings(draft);
        self.view.warnings.extend(mail_warning.into_iter().chain(attribute_warnings));
        self.view.warnings.append(&mut self.notes);
        self.view
    }

    /// A misspelt attribute would take everybody's address away. With that of the preset, the
    /// directory just has none.
    fn mail_warning(&self, draft: &SyncSource) -> Option<String> {
        let directory = draft.directory()?;
        let attribute = &directory.attributes.mail;
        let is_chosen = !attribute.is_empty() && *attribute != directory.preset.attributes().mail;
        (is_chosen && !self.has_mail && !self.applied_rules.is_empty())
            .then(|| format!("No users have an email address in {attribute}."))
    }

    /// The same for the additional attributes.
    fn attribute_warnings(&self, draft: &SyncSource) -> Vec<String> {
        if self.applied_rules.is_empty() {
            return Vec::new();
        }
        let usual = draft.usual_attributes();
        let chosen = draft.attributes.iter().filter(|it| !usual.contains(it));
        let unused = chosen.filter(|it| !self.attributes.contains(&*it.name));
        unused.map(|it| format!("No users have a usable value in {}.", it.from)).collect()
    }
}

/// A source reports no error for a misspelt attribute, or for a filter that selects nobody.
fn warnings(rules: &[SyncRule], applied: &BTreeMap<usize, bool>) -> Vec<String> {
    let warning = |(place, rule): (usize, &SyncRule)| match (place + 1, applied.get(&place)) {
        (number, None) if rule.excludes => {
            Some(format!("Rule {number} does not exclude any users that other rules match."))
        }
        (number, None) => Some(format!("Rule {number} does not match any users.")),
        (number, Some(false)) if !rule.phones.is_empty() => {
            let attributes = rule.phones.join(" or ");
            Some(format!("No users matched by rule {number} have a phone number in {attributes}."))
        }
        (_, Some(_)) => None,
    };
    rules.iter().enumerate().filter_map(warning).collect()
}

fn affected(
    state: &State,
    Compared { person, forecast }: &Compared,
    detail: String,
) -> AffectedPerson {
    let (username, profile) = match forecast.user.and_then(|id| Some((id, state.user(id)?))) {
        Some((id, user)) => (state.own_name(id).to_string(), &*user.profile),
        None => (new_name(state, person), &person.profile),
    };
    AffectedPerson { username, full_name: profile.full_name.to_string(), detail }
}

/// A newcomer's name, with its domain only if somebody has the same without. An entry without a name
/// is known by its place.
fn new_name(state: &State, person: &SourcePerson) -> String {
    let Some(first) = person.names.first() else { return person.dn.to_string() };
    let whole = person.names.iter().find(|name| name.bare() == first.bare() && name.has_domain());
    match whole.filter(|_| !state.called_alike(first).is_empty()) {
        Some(whole) => whole.to_string(),
        None => first.bare().to_string(),
    }
}

fn detail(state: &State, Compared { person, forecast }: &Compared) -> String {
    // The source can disable a linked user, so the link of an administrator deserves a second look.
    let linked = forecast.user.filter(|_| forecast.effect == SyncEffect::Linked);
    let roles = linked.into_iter().flat_map(|user| state.grants(user));
    let roles = roles.map(|grant| format!("has the {} role", grant.role));
    let fields = Some(forecast.fields.join(", ").replace('_', " ")).filter(|it| !it.is_empty());
    let problem = forecast.problem.as_ref().map(ToString::to_string);
    let has_new_attributes =
        forecast.effect == SyncEffect::Added || forecast.fields.contains(&"attributes");
    let values = has_new_attributes.then(|| person.profile.attributes.to_string());
    let values = values.filter(|text| !text.is_empty());
    roles.chain(fields).chain(values).chain(problem).collect::<Vec<_>>().join("; ")
}

fn why_it_leaves(Compared { person, forecast }: &Compared) -> String {
    match (&forecast.problem, person.presence) {
        (Some(outside @ PersonProblem::NameOutsideDomains(_)), _) => outside.to_string(),
        (_, Presence::Disabled) => "disabled in the source".to_owned(),
        (_, Presence::Gone) if let Some(place) = person.rule => {
            format!("excluded by rule {}", usize::from(place) + 1)
        }
        (_, Presence::Active | Presence::Gone | Presence::Unreadable) => {
            "deleted from the source, or not matched by any rule".to_owned()
        }
    }
}

fn add(list: &mut AffectedPeople, person: AffectedPerson) {
    list.count += 1;
    list.people.push(person);
    if list.people.len() >= 2 * NAMED_MAX {
        keep_first(list);
    }
}

fn keep_first(list: &mut AffectedPeople) {
    list.people.sort_by(|one, other| one.username.cmp(&other.username));
    list.people.truncate(NAMED_MAX);
}
