//! Which names a person of a source gets, and who must give them up.
//!
//! | who has the name | what happens |
//! |---|---|
//! | a leaver who was disabled | The leaver gives it up. |
//! | somebody whom the source has renamed, but whose new name is taken | The same, so people can swap names. |
//! | somebody who has it only as a mail address | The same: a mail address never displaces a name. |
//! | anybody else | The person does not get it. |
//!
//! A leaver who waits for an approval gives up nothing. Otherwise a rebuilt directory, in which all
//! ids are new, would replace everybody in spite of the brake.

use std::sync::Arc;

use unicode_normalization::UnicodeNormalization;

use super::plan::field_change;
use super::{Linking, ListedProblem, PersonProblem, SourcePerson, Standing, SyncSource};
use crate::history::record::FieldChange;
use crate::id::{SourceId, UserId};
use crate::limits::USER_NAMES_MAX;
use crate::state::State;
use crate::user::name::UserName;
use crate::user::name_index::FullName;
use crate::user::naming::matching::Claim;
use crate::user::{User, UserEntry};

/// The longest name that is still part of the placeholder that replaces it, in bytes.
const PLACEHOLDER_STEM_MAX: usize = 64;

/// The names that a user will have.
pub(crate) struct NamePlan {
    /// [`User::name`].
    pub(crate) shown: UserName,
    /// [`User::names`].
    pub(crate) all: Vec<FullName>,
    /// What others give up for it.
    pub(crate) yielded: Vec<(UserId, YieldedName)>,
    /// Whether the mail address is among them, and is no other name.
    pub(super) has_mail_alias: bool,
    /// The mail address, if it cannot be a name.
    pub(super) shared_mail: Option<FullName>,
}

/// What a user gives up.
#[derive(Clone, PartialEq)]
pub(crate) enum YieldedName {
    /// The mail address as a name.
    MailAlias,
    /// This name, with any domain.
    Bare(UserName),
}

impl NamePlan {
    /// The names that `user` has.
    pub(super) fn keeping(user: &User) -> Self {
        Self {
            shown: user.name.clone(),
            all: user.names.to_vec(),
            yielded: Vec::new(),
            has_mail_alias: user.link.as_ref().is_some_and(|link| link.has_mail_alias),
            shared_mail: None,
        }
    }

    /// The same while the mail address becomes `mail`. An old address stops being a name.
    pub(super) fn keeping_with_mail(user: &User, mail: &str) -> Self {
        let mut plan = Self::keeping(user);
        if let Some(old) = mail_alias(user).filter(|old| Some(old) != mail_name(mail).as_ref()) {
            plan.all.retain(|name| *name != old);
            plan.has_mail_alias = false;
        }
        plan
    }

    /// The same, and also the names that `user` has had so far. `None`: they are too many.
    pub(super) fn with_names_of(mut self, user: &User) -> Option<Self> {
        self.all.extend(user.names.iter().cloned());
        let shown = FullName::canonical(user.name.as_str()).ok();
        let shown = shown.filter(|name| !self.uses(&name.user));
        self.all.extend(shown);
        self.all.retain(|name| name.has_domain() || name.user != self.shown);
        self.all.sort_unstable();
        self.all.dedup();
        (self.all.len() <= USER_NAMES_MAX).then_some(self)
    }

    /// The further names, as the history lists them.
    pub(super) fn aliases(&self) -> String {
        let aliases = self.all.iter().map(ToString::to_string);
        aliases.filter(|name| name != self.shown.as_str()).collect::<Vec<_>>().join(", ")
    }

    fn uses(&self, bare: &UserName) -> bool {
        self.shown == *bare || self.all.iter().any(|name| name.user == *bare)
    }
}

impl State {
    /// Whether `id` has `name` only because a source has given it as the mail address. People can often
    /// edit that themselves.
    pub fn is_mail_alias(&self, id: UserId, name: &FullName) -> bool {
        self.user(id).and_then(|user| mail_alias(user)).is_some_and(|alias| alias == *name)
    }

    /// Whether `name` could not mean `id` without that email address.
    pub fn is_only_mail_alias(&self, id: UserId, name: &FullName) -> bool {
        let is_given = |user| given_names(user, &name.user).iter().any(|own| own.may_be(name));
        self.is_mail_alias(id, name) && !self.user(id).is_some_and(|user| is_given(user))
    }

    /// Whether `name`, typed as `presented`, leads to its holder only by resembling that email address.
    pub(crate) fn only_resembles_mail(
        &self,
        (id, user): UserEntry<'_>,
        name: &FullName,
        presented: &str,
    ) -> bool {
        let Some(mail) = self.mail_name_of(user).filter(|mail| mail.user == name.user) else {
            return false;
        };
        // `CORP\ann` names an account, although it has the same canonical form as `ann@corp`.
        let is_address =
            !name.has_netbios_domain() && !presented.nfkc().any(|letter| letter == '\\');
        if is_address && mail == *name {
            return false;
        }
        let has_no_namesake = self.holders(&name.user).all(|holder| holder == id);
        let given = names_besides(user, &name.user, Some(&mail));
        !given.iter().any(|own| has_no_namesake || own.may_be(name))
    }

    /// The name that `user` has only because it is the email address.
    pub(crate) fn mail_name_of(&self, user: &User) -> Option<FullName> {
        mail_alias(user).or_else(|| self.unlinked_mail_alias(user))
    }

    /// The alias of a local user that is the user's email address. A source may have left it behind.
    fn unlinked_mail_alias(&self, user: &User) -> Option<FullName> {
        if user.link.is_some() || user.names.is_empty() || !self.rules().has_sources {
            return None;
        }
        let own = UserName::canonical(user.name.as_str()).ok()?;
        mail_name(&user.profile.mail).filter(|mail| mail.user != own && user.names.contains(mail))
    }

    /// The user without a source whom a person with these names may take over.
    pub(super) fn user_to_link(
        &self,
        id: SourceId,
        source: &SyncSource,
        person: &SourcePerson,
    ) -> Option<UserEntry<'_>> {
        if self.links_by_identity() {
            return self.proven_local_user(id, source, person);
        }
        let is_open = |&entry @ (user, record): &UserEntry<'_>| {
            may_take_over(source, record, person)
                && self.is_open_to_linking(id, source, entry)
                && source.linking.covers(self, user)
        };
        let by_name = wanted_names(person).into_iter().find_map(|name| {
            let mut holders = self.other_holders(None, &name.user).into_iter().filter(is_open);
            holders
                .find(|(_, user)| given_names(user, &name.user).iter().any(|it| it.may_be(&name)))
        });
        // People can often edit their own mail address, so only the whole address counts.
        by_name.or_else(|| {
            let mail = mail_name(&person.profile.mail)?;
            let mut holders = self.other_holders(None, &mail.user).into_iter().filter(is_open);
            holders.find(|(_, user)| user.names.contains(&mail))
        })
    }

    /// Whether the source links users by name at present, and this user is old enough for that.
    pub(super) fn is_open_to_linking(
        &self,
        id: SourceId,
        source: &SyncSource,
        (_, user): UserEntry<'_>,
    ) -> bool {
        let scim_status = self.source_status(id).filter(|_| source.directory().is_none());
        source.linking != Linking::Off
            && scim_status.is_none_or(|status| user.created <= status.linking_since)
    }

    /// The users without a source whom one of the names of `person` may mean.
    pub(super) fn local_namesakes(
        &self,
        source: &SyncSource,
        person: &SourcePerson,
    ) -> Vec<UserEntry<'_>> {
        let mut found = Vec::new();
        for name in wanted_names(person) {
            found.extend(self.other_holders(None, &name.user).into_iter().filter(|(_, user)| {
                may_take_over(source, user, person)
                    && given_names(user, &name.user).iter().any(|it| it.may_be(&name))
            }));
        }
        found
    }

    /// Whether `user` has this very name, and not merely as an email address.
    pub(super) fn has_username(&self, user: &User, name: &FullName) -> bool {
        names_besides(user, &name.user, self.mail_name_of(user).as_ref()).contains(name)
    }

    /// The names that `person` gets as `user`, or as a new user.
    pub(super) fn plan_names(
        &self,
        user: Option<UserEntry<'_>>,
        person: &SourcePerson,
    ) -> Result<NamePlan, PersonProblem> {
        let (id, user) = user.map(|(id, user)| (id, &**user)).unzip();
        let wanted = wanted_names(person);
        let Some(first) = wanted.first().filter(|_| wanted.len() < USER_NAMES_MAX) else {
            let most = USER_NAMES_MAX - 1;
            return Err(PersonProblem::Invalid(format!("a person needs 1 to {most} names").into()));
        };
        let mut yielded = Vec::new();
        for name in &wanted {
            if user.is_some_and(|user| given_names(user, &name.user).contains(name)) {
                continue;
            }
            for (other, holder) in self.other_holders(id, &name.user) {
                let yields = claim(holder, name)?.map(|name| (other, name));
                yielded.extend(yields.filter(|it| !yielded.contains(it)));
            }
        }

        let mail = mail_name(&person.profile.mail).filter(|mail| !wanted.contains(mail));
        let (alias, shared_mail) = match mail {
            Some(mail) if user.is_some_and(|user| user.names.contains(&mail)) => (Some(mail), None),
            Some(mail) if self.claim_mail(id, &mail, &wanted, &mut yielded) => (Some(mail), None),
            mail => (None, mail),
        };

        let stays = |other: UserId, bare: &UserName| {
            !yielded.contains(&(other, YieldedName::Bare(bare.clone())))
        };
        let shown = user.and_then(|user| kept_name(user, &wanted)).unwrap_or_else(|| {
            let is_shared =
                self.other_holders(id, &first.user).into_iter().any(|(other, holder)| {
                    let only_begins_upn = self.rules().matches_issued_names
                        && holder.name != first.user
                        && self.claim(holder, &first.user) == Some(Claim::UpnPrefix);
                    stays(other, &first.user)
                        && !given_names(holder, &first.user).is_empty()
                        && !only_begins_upn
                });
            if is_shared { first.to_user_name() } else { first.user.clone() }
        });
        // A snapshot with two users of one name could not be read again.
        if self.user_id(&shown).is_some_and(|other| Some(other) != id && stays(other, &first.user))
        {
            return Err(PersonProblem::NameTaken(shown.as_str().into()));
        }

        let has_mail_alias = alias.is_some();
        let further = wanted.into_iter().filter(|name| name.has_domain() || name.user != shown);
        let mut all: Vec<_> = further.chain(alias).collect();
        all.sort_unstable();
        Ok(NamePlan { shown, all, yielded, has_mail_alias, shared_mail })
    }

    /// Whether `mail` can be a name too. It must not make anybody's bare name ambiguous.
    fn claim_mail(
        &self,
        id: Option<UserId>,
        mail: &FullName,
        wanted: &[FullName],
        yielded: &mut Vec<(UserId, YieldedName)>,
    ) -> bool {
        let is_ambiguous_anyway = wanted.iter().any(|name| name.user == mail.user);
        let mut leavers = Vec::new();
        for (other, holder) in self.other_holders(id, &mail.user) {
            let gives_up = (other, YieldedName::Bare(mail.user.clone()));
            let yields_it = yielded.contains(&(other, YieldedName::MailAlias))
                && mail_alias(holder).as_ref() == Some(mail);
            let is_in_the_way = (holder.names.contains(mail) && !yields_it)
                || given_names(holder, &mail.user)
                    .iter()
                    .any(|theirs| !is_ambiguous_anyway || collides(holder, theirs, mail));
            if is_in_the_way && !yielded.contains(&gives_up) {
                if !holder.is_leaver() {
                    return false;
                }
                leavers.push(gives_up);
            }
        }
        yielded.append(&mut leavers);
        true
    }

    /// Everybody but `id` who has this name, with any domain or none.
    fn other_holders(&self, id: Option<UserId>, bare: &UserName) -> Vec<UserEntry<'_>> {
        let mut holders: Vec<_> = self.holders(bare).filter(|other| Some(*other) != id).collect();
        holders.sort_unstable();
        holders.dedup();
        holders.into_iter().filter_map(|other| self.entry(other)).collect()
    }

    /// Gives a user exactly these names.
    pub(crate) fn set_names(&mut self, id: UserId, shown: &UserName, all: &[FullName]) {
        let Some(old) = self.user(id).cloned() else { return };
        if old.name == *shown && *old.names == *all {
            return;
        }
        self.remove_name(&old.name);
        self.forget_names(id);
        if let Some(user) = self.user_mut(id) {
            (user.name, user.names) = (shown.clone(), all.into());
        }
        self.insert_name(shown, id);
        all.iter().for_each(|name| self.names.insert(name.clone(), id));
    }

    /// Takes a name from a linked user, for the person who gets the names `taker`. Returns the changes.
    pub(crate) fn yield_name(
        &mut self,
        id: UserId,
        yielded: &YieldedName,
        taker: &NamePlan,
    ) -> Vec<FieldChange> {
        let Some(user) = self.user(id).cloned() else { return Vec::new() };
        let (before, mut after) = (NamePlan::keeping(&user), NamePlan::keeping(&user));
        let alias = mail_alias(&user);
        match yielded {
            YieldedName::MailAlias => after.all.retain(|name| Some(name) != alias.as_ref()),
            YieldedName::Bare(bare) => {
                after.all.retain(|name| name.user != *bare);
                if UserName::canonical(user.name.as_str()).is_ok_and(|shown| shown == *bare) {
                    after.shown = self.placeholder(id, bare, taker);
                }
            }
        }
        if after.shown != before.shown {
            self.pin_application_name(id);
        }
        self.set_names(id, &after.shown, &after.all);
        self.remember_lost_names(id, &user);
        let lost_alias = alias.filter(|alias| !after.all.contains(alias));
        if let Some((alias, link)) = lost_alias.zip(user.link.as_deref()) {
            self.change_link(id, |link| link.has_mail_alias = false);
            if *yielded == YieldedName::MailAlias {
                let (name, dn) = (user.name.as_str().into(), link.dn.clone());
                let problem = PersonProblem::MailShared(alias.to_string().into());
                self.list_problem(
                    link.source,
                    link.object,
                    Some(ListedProblem { name, dn, problem }),
                );
            }
        }
        let name = field_change("name", before.shown.as_str(), after.shown.as_str());
        name.into_iter()
            .chain(field_change("aliases", &before.aliases(), &after.aliases()))
            .collect()
    }

    /// A free name for a user who has given up `bare`, such as `ann~3fa2b1c4`.
    fn placeholder(&self, id: UserId, bare: &UserName, taker: &NamePlan) -> UserName {
        let stem = Some(bare.as_str()).filter(|stem| stem.len() <= PLACEHOLDER_STEM_MAX);
        let stem = stem.filter(|stem| !stem.contains(['@', '\\'])).unwrap_or("user");
        let mut number = id.0.first_chunk().copied().map_or(0, u32::from_be_bytes);
        loop {
            let name = UserName::whole(format!("{stem}~{number:08x}").into());
            if self.holders(&name).next().is_none() && !taker.uses(&name) {
                return name;
            }
            number = number.wrapping_add(1);
        }
    }
}

impl User {
    /// The account name: `DOMAIN\name` if there is one, and else the user name. The first part of a
    /// UPN or an email address may be the name of another account.
    pub fn account_name(&self) -> Option<FullName> {
        let mail = mail_alias(self);
        let mut given = self.names.iter().filter(|name| Some(*name) != mail.as_ref());
        let in_windows = given.find(|name| name.has_netbios_domain()).cloned();
        in_windows.or_else(|| FullName::canonical(self.name.as_str()).ok())
    }

    /// Whether a directory could take `name`, by which this user has signed in, for another account.
    pub fn may_be_other_account(&self, name: &UserName) -> bool {
        if self.link.is_some() {
            return self.account_name().is_none_or(|account| account.user != *name);
        }
        // A source gives one account name, but an administrator may give several.
        let alike = || self.names.iter().filter(|alias| alias.user == *name);
        alike().next().is_some()
            && alike().all(|alias| alias.has_domain() && !alias.has_netbios_domain())
            && UserName::canonical(self.name.as_str()).as_ref() != Ok(name)
    }
}

/// Whether `source` could take `user` over at all. Its end date replaces the user's, and must not extend the
/// account.
fn may_take_over(source: &SyncSource, user: &User, person: &SourcePerson) -> bool {
    let given_end = person.profile.valid_until;
    user.link.is_none()
        && user.profile.valid_until.is_none_or(|end| given_end.is_some_and(|it| it <= end))
        && source.limits.may_link(user)
}

/// What `holder`, who has the same bare name, gives up so that somebody else gets `name`.
fn claim(holder: &User, name: &FullName) -> Result<Option<YieldedName>, PersonProblem> {
    let all = || Ok(Some(YieldedName::Bare(name.user.clone())));
    if holder.is_leaver() {
        return all();
    }
    let theirs = given_names(holder, &name.user);
    if !theirs.iter().any(|theirs| collides(holder, theirs, name)) {
        let yields = theirs.is_empty() || mail_alias(holder).as_ref() == Some(name);
        return Ok(yields.then_some(YieldedName::MailAlias));
    }
    let text: Arc<str> = name.to_string().into();
    match holder.link.as_deref() {
        None => Err(PersonProblem::LocalNamesake(text)),
        Some(link) if link.standing != Standing::Present => {
            Err(PersonProblem::WaitingNamesake(text))
        }
        Some(link) if link.has_stale_names => all(),
        Some(_) => Err(PersonProblem::NameTaken(text)),
    }
}

/// Whether `name` could mean `holder`, who has the name `theirs`. A source gives all names of its
/// people, so `CORP\ann` and `ann@corp.example` may be two of them. For others that is a guess.
fn collides(holder: &User, theirs: &FullName, name: &FullName) -> bool {
    match holder.link.is_some() && theirs.has_domain() && name.has_domain() {
        true => theirs == name,
        false => theirs.may_be(name),
    }
}

/// The name by which others see `user`, if it can stay.
fn kept_name(user: &User, wanted: &[FullName]) -> Option<UserName> {
    // Somebody who was here before keeps the name that people know, whichever of the names it is.
    let was_local = user.link.as_ref().is_none_or(|link| link.was_local);
    let first = &wanted.first()?.user;
    let mut candidates = wanted.iter().filter(|name| was_local || name.user == *first);
    let is_kept = candidates.any(|name| name.user == user.name || name.to_user_name() == user.name);
    is_kept.then(|| user.name.clone())
}

/// The names of a person, each once. The first one keeps its bare name.
fn wanted_names(person: &SourcePerson) -> Vec<FullName> {
    let mut wanted = Vec::with_capacity(person.names.len());
    for name in &person.names {
        let whole = || person.names.iter().find(|it| it.user == name.user && it.has_domain());
        let name = if name.has_domain() { name } else { whole().unwrap_or(name) };
        if !wanted.contains(name) {
            wanted.push(name.clone());
        }
    }
    wanted
}

/// The names of `user` that are `bare` without their domain, apart from a mere mail address. The bare
/// name itself is among them only if none has a domain.
fn given_names(user: &User, bare: &UserName) -> Vec<FullName> {
    names_besides(user, bare, mail_alias(user).as_ref())
}

/// The same, apart from `mail`.
fn names_besides(user: &User, bare: &UserName, mail: Option<&FullName>) -> Vec<FullName> {
    let alike = || user.names.iter().filter(|it| it.user == *bare && Some(*it) != mail);
    let mut names: Vec<_> = alike().filter(|name| name.has_domain()).cloned().collect();
    if names.is_empty() && (user.name == *bare || alike().next().is_some()) {
        names.push(FullName { user: bare.clone(), domain: Default::default() });
    }
    names
}

/// The name that `user` has only because it is the mail address.
fn mail_alias(user: &User) -> Option<FullName> {
    user.link.as_ref().filter(|link| link.has_mail_alias)?;
    mail_name(&user.profile.mail)
}

fn mail_name(mail: &str) -> Option<FullName> {
    FullName::canonical(mail).ok().filter(FullName::has_domain)
}
