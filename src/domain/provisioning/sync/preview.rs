//! Says what a run on a copy of the state has done. It keeps only the first names of each list.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use smol_str::SmolStr;
use watchword_admin_kit::application::signs_users_in;
use watchword_api::{AffectedPeople, AffectedPerson, PreviewView, listed};
use watchword_base::clock;
use watchword_core::client::{CONSOLE, FirstFactor, Source};
use watchword_core::id::{ObjectId, SourceId};
use watchword_core::state::State;
use watchword_core::sync::{
    PersonOutcome, PersonProblem, Presence, RunReport, SourcePerson, Standing, SyncEffect,
    SyncRule, SyncSource,
};

use super::batch::Compared;
use super::group_tally::GroupTally;
use super::namesake::{self, Namesakes};

/// How many people each list names.
const NAMED_MAX: usize = 1_000;

/// A preview while it is made.
pub(super) struct Tally {
    /// The state before the run.
    before: State,
    id: SourceId,
    draft: Arc<SyncSource>,
    view: PreviewView,
    /// A reader that goes on at another controller repeats people.
    seen: BTreeSet<ObjectId>,
    groups: GroupTally,
    namesakes: Namesakes,
    /// The places of the rules that apply to somebody, and whether any of these people has a number.
    applied_rules: BTreeMap<usize, bool>,
    /// Whether any of these people has a mail address.
    has_mail: bool,
    /// The names of the attributes in which any of these people has a value.
    attributes: BTreeSet<SmolStr>,
}

impl Tally {
    pub(super) fn new(before: State, id: SourceId, draft: Arc<SyncSource>) -> Self {
        Self {
            before,
            id,
            draft,
            view: PreviewView::default(),
            seen: BTreeSet::new(),
            groups: GroupTally::default(),
            namesakes: Namesakes::default(),
            applied_rules: BTreeMap::new(),
            has_mail: false,
            attributes: BTreeSet::new(),
        }
    }

    /// Notes what the rules and attributes have found in an entry.
    pub(super) fn note_read(&mut self, person: &SourcePerson) {
        // Somebody who is gone in spite of a rule is excluded by it.
        if let (Some(rule), Presence::Active | Presence::Unreadable | Presence::Gone) =
            (person.rule, person.presence)
        {
            // A number that cannot be read is listed by itself.
            let has_number = person.phones.as_ref().is_none_or(|all| !all.is_empty());
            *self.applied_rules.entry(rule.into()).or_default() |= has_number;
            self.has_mail |= !person.profile.mail.is_empty();
            self.attributes.extend(person.profile.attributes.iter().map(|it| it.name.clone()));
        }
    }

    /// Lists a report whose `outcome` has led to `state`.
    pub(super) fn add(&mut self, state: &State, one: &Compared, outcome: &PersonOutcome) {
        let Compared { person, forecast } = one;
        // Most entries of a directory may concern no user.
        let is_nobody = outcome.effect == SyncEffect::Unchanged && forecast.user.is_none();
        if is_nobody || !self.seen.insert(person.object) {
            return;
        }
        self.namesakes.note(state, (self.id, &self.draft), person, outcome);
        let link = forecast.user.and_then(|user| self.before.link(user));
        if outcome.effect != SyncEffect::PassedOver {
            self.groups.add(&forecast.memberships);
        }
        let waits = link.is_some_and(|link| matches!(link.standing, Standing::Waiting { .. }));
        let leaves = matches!(outcome.effect, SyncEffect::Left | SyncEffect::Waiting)
            || (waits && !matches!(person.presence, Presence::Active | Presence::Unreadable));
        let is_present = link.is_some_and(|link| link.left().is_none());
        let mut effect = outcome.effect;
        if leaves {
            let leaver = self.affected(state, one, why_it_leaves(one));
            add(&mut self.view.left, leaver);
            if forecast.effect != SyncEffect::Linked {
                return;
            }
            effect = SyncEffect::Linked;
        }
        let affected = self.affected(state, one, detail(&self.before, one, outcome));
        let view = &mut self.view;
        match effect {
            SyncEffect::Added => add(&mut view.added, affected),
            SyncEffect::Linked => add(&mut view.linked, affected),
            SyncEffect::Changed => add(&mut view.changed, affected),
            SyncEffect::Returned => add(&mut view.returned, affected),
            SyncEffect::PassedOver => add(&mut view.passed_over, affected),
            SyncEffect::Unchanged | SyncEffect::Left | SyncEffect::Waiting => {
                view.unchanged += usize::from(is_present)
            }
        }
    }

    /// The preview of a run that has led to the state `after`, and to this `report`. Blocks.
    pub(super) fn finish(mut self, after: &State, report: &RunReport) -> PreviewView {
        self.view.changed_groups = usize::try_from(report.counts.groups).unwrap_or(usize::MAX);
        let draft = self.draft.clone();
        self.view.needs_approval = self.view.left.count > 0
            && after.waiting_count(self.id) > after.approved_leavers(self.id).count();
        for person in namesake::losing_names(&self.before, after) {
            add(&mut self.view.losing_names, person);
        }
        let PreviewView {
            added, linked, changed, returned, left, passed_over, losing_names, ..
        } = &mut self.view;
        [added, linked, changed, returned, left, passed_over, losing_names]
            .into_iter()
            .for_each(keep_first);
        self.view.groups = self.groups.groups(&self.before, self.id, &draft, clock::now());
        // A SCIM client may not have sent anybody yet.
        if draft.directory().is_some() || !self.seen.is_empty() {
            self.view.warnings = warnings(&draft.rules, &self.applied_rules);
        }
        let further = self.mail_warning(&draft).into_iter().chain(self.attribute_warnings(&draft));
        let denial = denial_warning(after, &draft).filter(|_| self.view.added.count > 0);
        self.view
            .warnings
            .extend(further.chain(denial).chain(report.notes.iter().map(ToString::to_string)));
        self.view.namesakes = self.namesakes.finish(after);
        self.view
    }

    /// A user has the name from before the run, and a newcomer the one from `state`.
    fn affected(
        &self,
        state: &State,
        Compared { person, forecast }: &Compared,
        detail: String,
    ) -> AffectedPerson {
        let known = forecast.user.and_then(|id| Some((id, self.before.user(id)?)));
        let (username, profile) = match (known, state.linked_user(self.id, person.object)) {
            (Some((id, user)), _) => (self.before.own_name(id).to_string(), &*user.profile),
            (None, Some((id, _))) => (state.own_name(id).to_string(), &person.profile),
            (None, None) => (new_name(state, person), &person.profile),
        };
        AffectedPerson { username, full_name: profile.full_name.to_string(), detail }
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

/// Names the applications that check passwords only where the source's users cannot have one.
fn denial_warning(state: &State, draft: &SyncSource) -> Option<String> {
    let directory = draft.directory()?.id;
    let synced = state.user_sources();
    let is_foreign =
        |source: &Source| *source != Source::Directory(directory) && synced.contains(source);
    let denying = state.clients_with_portal().filter(|&(id, client)| {
        matches!(&client.policy.first_factor, FirstFactor::Sources(sources) if sources.iter().all(is_foreign))
            && id != CONSOLE
            && signs_users_in(state, id)
    });
    let mut names: Vec<_> = denying.map(|(_, client)| &*client.name).collect();
    names.sort_unstable();
    (!names.is_empty()).then(|| {
        format!(
            "These applications do not check passwords in this directory, and will deny its users: {}. Set their \
             primary authentication to each user's own source (user-source).",
            listed(&names, "and")
        )
    })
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

fn detail(
    state: &State,
    Compared { person, forecast }: &Compared,
    outcome: &PersonOutcome,
) -> String {
    // The source can disable a linked user, so the link of an administrator deserves a second look.
    let linked = forecast.user.filter(|_| forecast.effect == SyncEffect::Linked);
    let roles = linked.into_iter().flat_map(|user| state.grants(user));
    let roles = roles.map(|grant| format!("has the {} role", grant.role));
    let fields = Some(forecast.fields.join(", ").replace('_', " ")).filter(|it| !it.is_empty());
    let problem = outcome.problem.as_ref().map(ToString::to_string);
    let has_new_attributes =
        outcome.effect == SyncEffect::Added || forecast.fields.contains(&"attributes");
    let values = has_new_attributes.then(|| person.profile.attributes.to_string());
    let values = values.filter(|text| !text.is_empty());
    roles.chain(fields).chain(values).chain(problem).collect::<Vec<_>>().join("; ")
}

fn why_it_leaves(Compared { person, forecast }: &Compared) -> String {
    match (&forecast.problem, person.presence) {
        (Some(outside @ PersonProblem::NameOutsideDomains(_)), _) => outside.to_string(),
        (_, Presence::Disabled) => "disabled in the source".to_owned(),
        (_, Presence::Vanished) => "no longer visible in the directory".to_owned(),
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
