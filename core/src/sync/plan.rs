//! Decides what a source's report does to a user, without changing anything. Previews, the search for
//! differences and `apply` all use this, so they cannot disagree.

use std::sync::Arc;

use super::limits::LimitedReport;
use super::names::NamePlan;
use super::phones::PhonePlan;
use super::problems::clipped;
use super::{
    Forecast, InvitationState, LinkCandidate, ListedProblem, MembershipChange, PersonProblem,
    Presence, ScimRecord, SourceLink, SourcePerson, Standing, SyncEffect, SyncSource,
};
use crate::command::{Countable, Refusal, check_count, checked_profile};
use crate::history::record::FieldChange;
use crate::id::{SourceId, UserId};
use crate::limits::{
    MEMBERSHIPS_MAX, SCIM_ATTRIBUTES_BYTES_MAX, TEXT_BYTES_MAX, USER_SCIM_GROUPS_MAX, USERS_MAX,
};
use crate::mutant::Mutant;
use crate::state::State;
use crate::user::device::{Phone, PhoneOrigin};
use crate::user::{Method, Profile, User, UserEntry};

/// What a report does.
pub(crate) struct ReportPlan {
    /// The user, unless there is none yet.
    pub(crate) user: Option<UserId>,
    pub(crate) effect: SyncEffect,
    pub(crate) problem: Option<PersonProblem>,
    /// What the user becomes. `None`: the user stays as it is.
    pub(crate) update: Option<UserUpdate>,
    /// Whether the user then leaves, if the brake allows it.
    pub(crate) leaves: bool,
    /// The pair that an administrator must confirm or reject.
    pub(crate) candidate: Option<(UserId, LinkCandidate)>,
}

/// What a user becomes.
pub(crate) struct UserUpdate {
    pub(crate) names: NamePlan,
    pub(crate) profile: Profile,
    pub(crate) method: Option<Method>,
    pub(crate) enabled: bool,
    pub(crate) link: SourceLink,
    pub(crate) phones: PhonePlan,
    /// Whether somebody has set another password in the directory.
    pub(crate) has_new_password: bool,
}

impl State {
    /// What [`SyncPeople`](crate::command::SyncPeople) would do with this report. `source` may be a
    /// draft.
    pub fn forecast(&self, id: SourceId, source: &SyncSource, person: &SourcePerson) -> Forecast {
        let plan = self.plan(id, source, person);
        let changes_list = !plan.is_outdated()
            && self.changes_problems(id, person.object, plan.listing(self, person).as_ref());
        let user = plan.user.and_then(|user| self.user(user));
        let changes =
            plan.update.as_ref().zip(user).map(|(it, user)| it.changes(self, Some(&**user)));
        Forecast {
            effect: plan.effect,
            user: plan.user,
            fields: changes.into_iter().flatten().map(|(field, _)| field).collect(),
            leaves: plan.leaves,
            memberships: if plan.update.is_some() {
                self.membership_change(id, source, person)
            } else {
                MembershipChange::default()
            },
            needs_entry: plan.update.is_some()
                || plan.leaves
                || changes_list
                || plan.candidate.is_some(),
            problem: plan.problem,
        }
    }

    /// What a report of the source `id` does.
    pub(crate) fn plan(
        &self,
        id: SourceId,
        source: &SyncSource,
        person: &SourcePerson,
    ) -> ReportPlan {
        let person = &*self.with_group_names(id, source, person);
        let LimitedReport { person: limited, problem } = source.limits.apply(person);
        let Some(problem) = problem else { return self.plan_report(id, source, person) };
        let is_newcomer = self.user_of_object(id, person.object).is_none();
        if is_newcomer && matches!(problem, PersonProblem::NameOutsideDomains(_)) {
            let is_wanted = person.presence == Presence::Active || person.scim.is_some();
            return if is_wanted {
                ReportPlan::passed_over(None, problem)
            } else {
                ReportPlan::nothing(None)
            };
        }
        let plan = self.plan_report(id, source, &limited);
        let is_listed = person.presence == Presence::Active;
        ReportPlan { problem: plan.problem.or(is_listed.then_some(problem)), ..plan }
    }

    /// The same for a report that is within the source's limits.
    fn plan_report(&self, id: SourceId, source: &SyncSource, person: &SourcePerson) -> ReportPlan {
        let linked = self.user_of_object(id, person.object);
        let linked = linked.or_else(|| self.user_to_relink(id, source, person));
        let link = linked.and_then(|(_, user)| user.link.as_deref());
        let planned = match (person.presence, linked.zip(link)) {
            (Presence::Unreadable, _) => Err(PersonProblem::Invalid(clipped(&person.remark))),
            (_, None) => self.plan_newcomer(id, source, person),
            (Presence::Active, Some((user, link)))
                if link.source == id && self.is_unproven_return(user.0, link, person) =>
            {
                let problem = Some(self.awaiting_confirmation(user.0));
                self.plan_absent(user, link, person).map(|plan| ReportPlan { problem, ..plan })
            }
            (Presence::Active, Some((user, link))) => {
                self.plan_present(id, source, user, link, person)
            }
            (Presence::Disabled | Presence::Gone | Presence::Vanished, Some((user, link)))
                if link.source == id =>
            {
                self.plan_absent(user, link, person)
            }
            // Only the source that has a person can let the person go.
            (Presence::Disabled | Presence::Gone | Presence::Vanished, Some(_)) => {
                Ok(ReportPlan::nothing(None))
            }
        };
        // A SCIM client that posts a leaver again knows of no link.
        let known = link.filter(|link| link.object == person.object || person.scim.is_none());
        let revision = known.map_or(0, |link| link.revision);
        let is_late = person.if_revision.is_some_and(|expected| expected != revision);
        let user = linked.map(|(user, _)| user);
        let mut plan = match planned {
            Ok(plan) if is_late && (plan.update.is_some() || plan.leaves) => {
                ReportPlan::passed_over(user, PersonProblem::ChangedMeanwhile)
            }
            Ok(plan) => plan,
            Err(problem) => ReportPlan::passed_over(user, problem),
        };
        if let Some(problem) = &plan.problem {
            plan.candidate = self.new_candidate(id, source, person, problem);
        }
        plan
    }

    fn awaiting_confirmation(&self, leaver: UserId) -> PersonProblem {
        PersonProblem::AwaitsConfirmation(self.own_name(leaver).as_str().into())
    }

    /// What keeps a `person` who takes over nobody from being added, or from being ignored.
    fn check_newcomer(
        &self,
        id: SourceId,
        source: &SyncSource,
        person: &SourcePerson,
    ) -> Result<(), PersonProblem> {
        if !self.links_by_identity() {
            return Ok(());
        }
        if let Some((leaver, _)) = self.former_account(id, person).filter(|it| it.1.is_leaver()) {
            return Err(self.awaiting_confirmation(leaver));
        }
        // A link would disable the local user, so somebody must look at it.
        if person.presence == Presence::Disabled
            && let Some(&(user, record)) = self.local_namesakes(source, person).first()
            && record.enabled
            && !self.is_separate(id, user, person)
        {
            return Err(PersonProblem::LocalNamesake(self.own_name(user).as_str().into()));
        }
        Ok(())
    }

    /// A person whom no source has reported yet.
    fn plan_newcomer(
        &self,
        id: SourceId,
        source: &SyncSource,
        person: &SourcePerson,
    ) -> Result<ReportPlan, PersonProblem> {
        let is_active = person.presence == Presence::Active;
        // A SCIM client must be able to read back a user whom it has sent as inactive.
        let is_kept = is_active || person.scim.as_ref().is_some_and(|scim| !scim.is_deleted);
        let local = self.user_to_link(id, source, person);
        let local = local.filter(|_| is_kept || person.presence == Presence::Disabled);
        if local.is_none() {
            self.check_newcomer(id, source, person)?;
        }
        if local.is_none() && !is_kept {
            return Ok(ReportPlan::nothing(None));
        }
        let names = self.plan_names(local, person)?;
        let mut link = SourceLink::new(id, person.object, local.is_some());
        if let Some((_, record)) = local
            && self.rules().keeps_local_groups
            && !Mutant::DropLocalGroups.is_active()
        {
            link.local_groups = record.profile.groups.clone();
        }
        let (mut update, problem) = self.update(local, link, names, person)?;
        let Some((user, record)) = local else {
            check_count(self.users.len() + 1, USERS_MAX, Countable::Users)
                .map_err(PersonProblem::of_refusal)?;
            if !is_active {
                update.enabled = false;
                update.link.standing = Standing::Left { since: self.time, is_counted: false };
            }
            let (effect, update) = (SyncEffect::Added, Some(update));
            return Ok(ReportPlan { effect, problem, update, ..ReportPlan::nothing(None) });
        };
        if !is_active {
            // A leaver gets no group, and the last owner stays enabled.
            update.profile.groups = record.profile.groups.clone();
            update.link.needs_confirmation = self.doubts_return(record, &update.link, person);
        }
        let stays = !is_active && self.must_stay(user);
        Ok(ReportPlan {
            user: Some(user),
            effect: SyncEffect::Linked,
            problem: if stays { Some(PersonProblem::LastOwner) } else { problem },
            update: Some(update),
            leaves: !is_active && !stays,
            candidate: None,
        })
    }

    /// A linked person whom the source `id` has.
    fn plan_present(
        &self,
        id: SourceId,
        source: &SyncSource,
        entry @ (user, record): UserEntry<'_>,
        link: &SourceLink,
        person: &SourcePerson,
    ) -> Result<ReportPlan, PersonProblem> {
        // An entry that has moved to another domain keeps its id. But any directory can claim an id,
        // so the user follows only once the old source has let the person go.
        let is_directory = |source: &SyncSource| source.directory().is_some();
        let has_moved = is_directory(source)
            && self.source(link.source).is_some_and(|old| is_directory(old))
            && link.standing != Standing::Present;
        if link.source != id && !has_moved {
            return Err(PersonProblem::OtherSource(self.source_name(link.source)));
        }
        let (names, name_problem) = match self.plan_names(Some(entry), person) {
            Ok(names) => (names, None),
            // A SCIM client learns of the conflict, and keeps the old name.
            Err(problem) if person.scim.is_some() || person.names.is_empty() => {
                return Err(problem);
            }
            Err(problem) => {
                (NamePlan::keeping_with_mail(record, &person.profile.mail), Some(problem))
            }
        };
        let has_stale_names = name_problem.is_some();
        let (object, standing) = (person.object, Standing::Present);
        let mut next = SourceLink { source: id, object, standing, has_stale_names, ..link.clone() };
        next.stays_disabled = false;
        next.needs_confirmation = false;
        // Only the source that holds a departure can approve it, and a leaver has no access to keep.
        if link.source != id || (link.left().is_some() && !self.narrows_at_once()) {
            next.departures = Arc::default();
            next.held_groups = Arc::default();
        }
        let (mut update, problem) = self.update(Some(entry), next, names, person)?;
        update.enabled |= link.left().is_some() && !link.stays_disabled;
        let mut plan = ReportPlan::updating(self, user, record, update);
        plan.problem = name_problem.or(problem);
        // Somebody who only waited was never disabled.
        if link.left().is_some() {
            plan.effect = SyncEffect::Returned;
        }
        if link.object != object && (link.left().is_none() || self.links_by_identity()) {
            plan.effect = SyncEffect::Linked;
        }
        Ok(plan)
    }

    /// A linked person whom the source has disabled, or no longer has.
    fn plan_absent(
        &self,
        entry @ (user, record): UserEntry<'_>,
        link: &SourceLink,
        person: &SourcePerson,
    ) -> Result<ReportPlan, PersonProblem> {
        let leaves = match link.standing {
            Standing::Present => true,
            Standing::Waiting { .. } => !self.may_wait(person.presence),
            Standing::Left { .. } => false,
        };
        if leaves && self.must_stay(user) {
            return Err(PersonProblem::LastOwner);
        }
        let mut plan = ReportPlan::nothing(Some(user));
        if let Some(scim) = &person.scim {
            check_scim(self, scim)?;
            // Entra ID renames the users whom it disables. Nothing about that may keep them enabled.
            let names = self.plan_names(Some(entry), person).ok();
            let names = names.filter(|names| !scim.is_deleted && names.yielded.is_empty());
            let names = match self.must_remember_leavers() {
                true => names.and_then(|names| names.with_names_of(record)),
                false => names,
            };
            let (names, Profile { full_name, mail, .. }) = names
                .zip(checked_profile(self, &person.profile).ok())
                .unwrap_or_else(|| (NamePlan::keeping(record), Profile::clone(&record.profile)));
            let has_mail_alias = names.has_mail_alias;
            let needs_confirmation = self.doubts_return(record, link, person);
            // An administrator who is asked to confirm the return must see whose account it was.
            let full_name = if needs_confirmation && !leaves {
                record.profile.full_name.clone()
            } else {
                full_name
            };
            let update = UserUpdate {
                profile: Profile { full_name, mail, ..Profile::clone(&record.profile) },
                method: record.method,
                enabled: record.enabled,
                link: SourceLink {
                    scim: Some(scim.clone()),
                    has_mail_alias,
                    needs_confirmation,
                    ..link.clone()
                },
                has_new_password: false,
                phones: PhonePlan::keeping(&link.phones),
                names,
            };
            plan = ReportPlan::updating(self, user, record, update);
        }
        if leaves {
            (plan.effect, plan.leaves) = (SyncEffect::Left, true);
        }
        Ok(plan)
    }

    /// What `user`, or a new one, becomes with these names. Also returns what is left out.
    fn update(
        &self,
        user: Option<UserEntry<'_>>,
        mut link: SourceLink,
        names: NamePlan,
        person: &SourcePerson,
    ) -> Result<(UserUpdate, Option<PersonProblem>), PersonProblem> {
        let (id, user) = user.map(|(id, user)| (id, &**user)).unzip();
        let mut profile =
            checked_profile(self, &person.profile).map_err(PersonProblem::of_refusal)?;
        profile.groups = self.with_kept_groups(&mut link, &profile.groups);
        person.scim.as_deref().map_or(Ok(()), |scim| check_scim(self, scim))?;
        if let Some(phone) = person.phones.iter().flatten().find(|phone| !phone.is_well_formed()) {
            return Err(invalid(format!("{:?} is no phone number", phone.number)));
        }
        let is_active = person.presence == Presence::Active;
        // Write access to the source must not give anybody a second factor of an administrator.
        let administrator = user.filter(|_| id.is_some_and(|id| !self.grants(id).is_empty()));
        let phones = match (person.phones.as_deref().filter(|_| is_active), administrator) {
            (Some(wanted), None) => {
                // A revoked number counts as given, so it is not added.
                let revoked = wanted.iter().filter(|phone| {
                    !link.phones.contains(phone) && self.is_revoked_for(id, &names, phone)
                });
                let given: Vec<_> = link.phones.iter().chain(revoked).cloned().collect();
                Some(self.plan_phones(user, &given, wanted))
            }
            (Some(wanted), Some(user)) => self.plan_outdated_phones(user, &link.phones, wanted),
            (None, _) => Some(PhonePlan::keeping(&link.phones)),
        };
        let outdated = phones.is_none().then_some(PersonProblem::OutdatedPhone);
        let phones = phones.unwrap_or_else(|| PhonePlan::keeping(&link.phones));
        let language = user.and_then(|user| user.profile.language);
        profile.language = follow(language, link.language, person.profile.language);
        let method = follow(user.and_then(|user| user.method), link.method, person.method);
        let invites = is_active && person.invites && !profile.mail.is_empty();
        link.invitation = match link.invitation {
            begun @ (InvitationState::Sending | InvitationState::Sent) => begun,
            _ if !invites => InvitationState::Unneeded,
            _ if id.is_none_or(|id| self.needs_method(id)) => InvitationState::Due,
            _ => InvitationState::Sent,
        };
        (link.dn, link.rule, link.scim) = (clipped(&person.dn), person.rule, person.scim.clone());
        (link.language, link.method) = (person.profile.language, person.method);
        (link.has_mail_alias, link.phones) = (names.has_mail_alias, phones.given.clone());
        let remark = (!person.remark.is_empty()).then(|| clipped(&person.remark));
        let shared = names.shared_mail.as_ref().map(|mail| mail.to_string().into());
        let problem = remark.map(PersonProblem::Invalid).or(shared.map(PersonProblem::MailShared));
        let enabled = user.is_none_or(|user| user.enabled);
        let has_new_password = link.follow_password(person.password_changed);
        Ok((
            UserUpdate { names, profile, method, enabled, link, phones, has_new_password },
            outdated.or(problem),
        ))
    }

    /// Whether `phone` was revoked for the user, or for somebody who has had one of these `names`.
    fn is_revoked_for(&self, id: Option<UserId>, names: &NamePlan, phone: &Phone) -> bool {
        let predecessors = self.predecessors(id, &names.shown, &names.all).into_iter().flatten();
        let yielding = names.yielded.iter().map(|(user, _)| *user);
        let mut users = id.into_iter().chain(predecessors).chain(yielding);
        users.any(|user| self.has_lost_contact(user, &phone.number))
    }

    /// Whether a source may invite this user: one without a role, and without a method of their own.
    pub(crate) fn needs_method(&self, id: UserId) -> bool {
        let mut devices = self.user(id).into_iter().flat_map(|user| self.devices_of(user));
        self.grants(id).is_empty()
            && devices.all(|(_, it)| it.origin == Some(PhoneOrigin::Source) || !it.is_everyday())
    }

    /// Whether this user is the last owner, whom no source disables.
    pub(crate) fn must_stay(&self, id: UserId) -> bool {
        !self.grants(id).is_empty() && self.is_last_owner(id)
    }
}

impl ReportPlan {
    fn nothing(user: Option<UserId>) -> Self {
        Self {
            user,
            effect: SyncEffect::Unchanged,
            problem: None,
            update: None,
            leaves: false,
            candidate: None,
        }
    }

    pub(crate) fn passed_over(user: Option<UserId>, problem: PersonProblem) -> Self {
        Self { effect: SyncEffect::PassedOver, problem: Some(problem), ..Self::nothing(user) }
    }

    /// Updates an existing user, unless it is like that already.
    fn updating(state: &State, id: UserId, user: &User, update: UserUpdate) -> Self {
        let UserUpdate { names, profile, method, enabled, link, phones, .. } = &update;
        let is_same = (&names.shown, &*names.all) == (&user.name, &*user.names)
            && (profile, method, enabled) == (&*user.profile, &user.method, &user.enabled)
            && Some(link) == user.link.as_deref()
            && !phones.changes_devices();
        if is_same {
            return Self::nothing(Some(id));
        }
        let is_noticed = !update.changes(state, Some(user)).is_empty();
        let effect = if is_noticed { SyncEffect::Changed } else { SyncEffect::Unchanged };
        Self { effect, update: Some(update), ..Self::nothing(Some(id)) }
    }

    /// Whether a newer report has overtaken this one. It then says nothing about the person.
    pub(crate) fn is_outdated(&self) -> bool {
        self.problem == Some(PersonProblem::ChangedMeanwhile)
    }

    /// What the list of problems says about the person afterwards.
    pub(crate) fn listing(&self, state: &State, person: &SourcePerson) -> Option<ListedProblem> {
        // A SCIM client is told at once, and never names the id of a refused user again.
        let problem =
            self.problem.clone().filter(|_| person.scim.is_none() || self.user.is_some())?;
        let name: Arc<str> = match person.names.first() {
            Some(name) => name.to_string().into(),
            None => self.user.map(|id| state.own_name(id).as_str().into()).unwrap_or_default(),
        };
        Some(ListedProblem { name, dn: clipped(&person.dn), problem })
    }
}

impl UserUpdate {
    /// How it differs from `user`, or from nothing: each field's name for people, and its record.
    /// This names the fields itself, because describing two whole users takes far longer.
    pub(crate) fn changes(
        &self,
        state: &State,
        user: Option<&User>,
    ) -> Vec<(&'static str, FieldChange)> {
        let texts = |names: &NamePlan, profile: &Profile, method: Option<Method>, enabled: bool| {
            [
                names.shown.to_string(),
                names.aliases(),
                profile.full_name.to_string(),
                profile.mail.to_string(),
                profile.groups.join(", "),
                profile.language.map(|language| language.to_string()).unwrap_or_default(),
                method.map(Method::name).unwrap_or_default().to_owned(),
                if enabled { "yes" } else { "no" }.to_owned(),
                profile.valid_until.map(|time| format!("@{}", time.0)).unwrap_or_default(),
                profile.attributes.to_string(),
            ]
        };
        let before =
            user.map(|it| texts(&NamePlan::keeping(it), &it.profile, it.method, it.enabled));
        let before = before.unwrap_or_default();
        let after = texts(&self.names, &self.profile, self.method, self.enabled);
        let (removed, added) = self.phones.numbers(state);
        let old_dn = user.and_then(|user| user.link.as_deref()).map_or("", |link| &*link.dn);
        let password = if self.has_new_password { "changed in the directory" } else { "" };
        let fields = RECORDED_FIELDS.into_iter().zip(before.iter().zip(&after));
        let fields = fields.map(|(field, (before, after))| (field, &**before, &**after));
        fields
            .chain([("phones", &*removed, &*added), ("entry", old_dn, &*self.link.dn)])
            .chain([("password", "", password)])
            .filter_map(|(field, before, after)| {
                Some((field.trim_start_matches("profile."), field_change(field, before, after)?))
            })
            .collect()
    }
}

/// The fields of a user, by the names that they have in all other records.
const RECORDED_FIELDS: [&str; 10] = [
    "name",
    "aliases",
    "profile.full_name",
    "profile.mail",
    "profile.groups",
    "profile.language",
    "method",
    "enabled",
    "profile.valid_until",
    "profile.attributes",
];

/// The record of a field, if it changes. An empty text is no value.
pub(crate) fn field_change(field: &str, before: &str, after: &str) -> Option<FieldChange> {
    let value = |text: &str| (!text.is_empty()).then(|| text.into());
    (before != after).then(|| FieldChange {
        field: field.into(),
        before: value(before),
        after: value(after),
    })
}

/// A value that the user may choose, too. The source only replaces its own `last` one, or none.
fn follow<T: Copy + PartialEq>(current: Option<T>, last: Option<T>, new: Option<T>) -> Option<T> {
    if current == last || (current.is_none() && new != last) { new } else { current }
}

fn check_scim(state: &State, scim: &ScimRecord) -> Result<(), PersonProblem> {
    let groups_max = if state.rules().has_groups { MEMBERSHIPS_MAX } else { USER_SCIM_GROUPS_MAX };
    let limits = [
        (scim.external_id.len(), TEXT_BYTES_MAX, "bytes in an external id"),
        (scim.attributes.len(), SCIM_ATTRIBUTES_BYTES_MAX, "bytes of attributes"),
        (scim.groups.len(), groups_max, "groups"),
    ];
    match limits.into_iter().find(|(count, max, _)| count > max) {
        Some((_, max, what)) => Err(invalid(format!("a user can have {max} {what} at most"))),
        None => Ok(()),
    }
}

/// `apply` stores `reason`, so nodes of all releases must word it alike. It is data, and never changes.
fn invalid(reason: String) -> PersonProblem {
    PersonProblem::Invalid(clipped(&reason.into()))
}

impl PersonProblem {
    /// The stored text for a refusal of a user's record. The refusal's own text may change.
    pub(crate) fn of_refusal(refusal: Refusal) -> Self {
        invalid(match refusal {
            Refusal::IdTaken => "the id is in use".to_owned(),
            Refusal::TooMany { what: Countable::Groups, max } => {
                format!("there can be no more than {max} groups of one user")
            }
            Refusal::TooMany { max, .. } => format!("there can be no more than {max} users"),
            _ => format!(
                "a name, mail address or group is missing, holds control characters, or has more than \
                 {TEXT_BYTES_MAX} bytes"
            ),
        })
    }
}
