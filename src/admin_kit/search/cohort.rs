//! Sorts the members of a campaign into cohorts, whose users are alike for all that its page counts.
//!
//! To ask every application about 100,000 users would take many seconds. So they are asked about one user of
//! each cohort. A count and its list both ask [`Cohort::matches`].

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use watchword_api::MemberFilter;
use watchword_base::clock;
use watchword_core::campaign::{Campaign, Goal, Standing};
use watchword_core::client::{CONSOLE, ClientPolicy, PORTAL};
use watchword_core::id::{CampaignId, ClientId, SourceId, UserId};
use watchword_core::login::access::outlook::Outlook;
use watchword_core::login::access::password_source::Accounts;
use watchword_core::login::access::{Origin, Situation};
use watchword_core::login::lockout::admission::Entrance;
use watchword_core::state::State;
use watchword_core::sync::Standing as LinkStanding;
use watchword_core::time::Timestamp;
use watchword_core::user::User;
use watchword_core::user::method_kind::MethodKind;
use watchword_core::user::strength::PasskeyRule;

use super::factor_set::FactorSet;
use crate::application::signs_users_in;

/// Members of a campaign who are alike.
#[derive(Clone)]
pub struct Cohort {
    /// One of them.
    pub example: UserId,
    /// Those of their groups that anything refers to.
    pub groups: Vec<Arc<str>>,
    pub standing: Standing,
    pub has_mail: bool,
    /// Whether the campaign's emails go to them, once it has started.
    is_emailed: bool,
    /// Whether a download has letters for them.
    pub is_written_to: bool,
    contact: Contact,
    /// Why they cannot set a wanted method up themselves.
    pub obstacle: Option<&'static str>,
    /// The applications that they lose at the deadline.
    pub loses: Vec<ClientId>,
}

/// What has become of a campaign's emails and letters to one user.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Contact {
    is_rejected: bool,
    has_letter: bool,
}

/// What tells cohorts apart. It must have every input of a [`Cohort`]. One that is not in the user's own
/// record also belongs in the basis of a [roster](super::roster).
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Traits {
    groups: Vec<Arc<str>>,
    factors: FactorSet,
    /// The kinds of methods that stay and that end. With the groups, they give the standing in any campaign.
    kinds: u16,
    /// The same for each campaign that tells methods apart by their age.
    kinds_by_age: Vec<u16>,
    /// The same for the passkeys that each selective application takes.
    fit_passkeys: Vec<u16>,
    source: Option<SourceId>,
    is_present: bool,
    has_mail: bool,
    has_enrolled: bool,
    password: Option<PasswordTraits>,
    has_expired_pin: bool,
    is_enabled_at_deadline: bool,
    /// For a guest who has yet to choose a password: whether an email can repeat the code.
    guest_code: Option<bool>,
    contact: Contact,
    /// Somebody with a role, an exemption or the like is a cohort of one.
    individual: Option<UserId>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct PasswordTraits {
    is_temporary: bool,
    takes_mschap: bool,
}

/// Tells the losses of one campaign from those of others with the same deadline.
struct SharedDeadline {
    others_postponed: State,
    own_postponed: State,
}

/// Finds the cohorts of users in one state.
pub(super) struct Classifier<'a> {
    state: &'a State,
    id: CampaignId,
    campaign: &'a Campaign,
    now: Timestamp,
    used_groups: BTreeSet<Arc<str>>,
    applications: Vec<ClientId>,
    /// The policies that take only some passkeys.
    selective: Vec<&'a ClientPolicy>,
    replacements: Vec<&'a Campaign>,
    shared_deadline: Option<SharedDeadline>,
    numbers: BTreeMap<Traits, usize>,
    pub(super) cohorts: Vec<Cohort>,
}

impl Cohort {
    pub fn matches(&self, filter: MemberFilter) -> bool {
        let remains = self.standing == Standing::Remaining;
        match filter {
            MemberFilter::Remaining => remains,
            MemberFilter::Done => !remains,
            MemberFilter::Emailed => remains && self.is_emailed,
            MemberFilter::EmailRejected => remains && self.contact.is_rejected,
            MemberFilter::NoEmail => remains && !self.has_mail,
            MemberFilter::NeedsLetter => remains && self.is_written_to && !self.contact.has_letter,
            MemberFilter::HasLetter => remains && self.contact.has_letter,
            MemberFilter::Unable => remains && self.obstacle.is_some(),
            MemberFilter::LosingAccess => !self.loses.is_empty(),
        }
    }
}

impl Contact {
    pub(super) fn of(state: &State, campaign: CampaignId, user: UserId, now: Timestamp) -> Self {
        let outreach = state.outreach(campaign, user);
        Self {
            is_rejected: outreach.is_rejected(),
            has_letter: outreach.printed.is_some() && state.has_letter(campaign, user, now),
        }
    }
}

impl SharedDeadline {
    fn of(state: &State, id: CampaignId, deadline: Timestamp) -> Option<Self> {
        let sharing =
            state.campaigns().filter(|(other, it)| *other != id && it.deadline == deadline);
        let others: Vec<_> = sharing.map(|(other, _)| other).collect();
        (!others.is_empty()).then(|| Self {
            others_postponed: state.postponing(|it| others.contains(&it)),
            own_postponed: state.postponing(|it| it == id),
        })
    }
}

impl<'a> Classifier<'a> {
    pub(super) fn new(state: &'a State, (id, campaign): (CampaignId, &'a Campaign)) -> Self {
        let others = state.clients().map(|(id, _)| id).filter(|id| ![CONSOLE, PORTAL].contains(id));
        let policies = state.clients().map(|(_, client)| &client.policy);
        let campaigns = state.campaigns().map(|(_, it)| &**it);
        Self {
            state,
            id,
            campaign,
            now: clock::now().max(state.time()),
            used_groups: used_groups(state),
            applications: others.filter(|&id| signs_users_in(state, id)).collect(),
            selective: policies.filter(|policy| is_selective(policy)).collect(),
            replacements: campaigns.filter(|it| matches!(it.goal, Goal::Replace(_))).collect(),
            shared_deadline: SharedDeadline::of(state, id, campaign.deadline),
            numbers: BTreeMap::new(),
            cohorts: Vec::new(),
        }
    }

    /// The cohort of `user`. `None`: the campaign does not concern the user.
    pub(super) fn cohort_of(&mut self, id: UserId, user: &Arc<User>) -> Option<&Cohort> {
        let number = self.number_of(id, user)?;
        self.cohorts.get(number)
    }

    /// The same as a place in [`Self::cohorts`].
    pub(super) fn number_of(&mut self, id: UserId, user: &Arc<User>) -> Option<usize> {
        let state = self.state;
        let standing = state.standing(self.campaign, id, self.now)?;
        let traits = self.traits(id, user);
        if let Some(&number) = self.numbers.get(&traits) {
            return Some(number);
        }
        let console = (!state.grants(id).is_empty()).then_some(CONSOLE);
        let applications = self.applications.iter().copied().chain(console);
        // An account that expires by then loses nothing to the campaign.
        let at_stake = applications.filter(|_| traits.is_enabled_at_deadline);
        self.cohorts.push(Cohort {
            example: id,
            groups: traits.groups.clone(),
            standing,
            has_mail: traits.has_mail,
            is_emailed: state.is_emailed_by(self.id, id, self.first_email()),
            is_written_to: state.is_written_to_by(self.id, id),
            contact: traits.contact,
            obstacle: self.obstacle(user),
            loses: at_stake.filter(|&client| self.loses(id, client)).collect(),
        });
        self.numbers.insert(traits, self.cohorts.len() - 1);
        Some(self.cohorts.len() - 1)
    }

    fn first_email(&self) -> Timestamp {
        self.now.max(self.campaign.starts)
    }

    fn traits(&self, id: UserId, user: &Arc<User>) -> Traits {
        let state = self.state;
        let deadline = self.campaign.deadline;
        let groups = user.profile.groups.iter().filter(|it| self.used_groups.contains(*it));
        let kinds = |campaign: &Campaign| kind_bits(campaign, state.method_kinds(user));
        let replacements = self.replacements.iter().filter(|it| it.covers(user));
        Traits {
            groups: groups.cloned().collect(),
            factors: FactorSet::held_by(state, user),
            kinds: kinds(self.campaign),
            kinds_by_age: replacements.map(|it| kinds(it)).collect(),
            fit_passkeys: self.selective.iter().map(|it| self.fit_passkeys(it, user)).collect(),
            source: user.link.as_ref().map(|link| link.source),
            is_present: user.link.as_ref().is_none_or(|it| it.standing == LinkStanding::Present),
            has_mail: !user.profile.mail.is_empty(),
            has_enrolled: user.has_enrolled,
            password: user.password.as_ref().map(|it| PasswordTraits {
                is_temporary: it.is_temporary,
                takes_mschap: it.nt_hash.is_some(),
            }),
            has_expired_pin: (user.pin.as_ref())
                .is_some_and(|pin| pin.has_expired(deadline, state.settings())),
            is_enabled_at_deadline: state.counts_as_enabled((id, user), deadline),
            guest_code: guest_code(state, id),
            contact: Contact::of(state, self.id, id, self.now),
            individual: self.is_individual(id, user).then_some(id),
        }
    }

    fn is_individual(&self, id: UserId, user: &Arc<User>) -> bool {
        let lockouts = [&user.password_lockout, &user.passcode_lockout];
        user.block.is_some()
            || user.bypass.is_some()
            || lockouts.iter().any(|it| it.locked_until(self.campaign.deadline).is_some())
            || !self.state.counts_as_enabled((id, user), self.first_email())
            || self.state.is_budget_spent(id)
            || !self.state.grants(id).is_empty()
            || self.state.exemptions_of(id).next().is_some()
    }

    fn fit_passkeys(&self, policy: &ClientPolicy, user: &User) -> u16 {
        let demanded = policy.second_factor_for(user);
        let deadline = self.campaign.deadline;
        let fit = self.state.devices_of(user).filter(|(_, device)| {
            device.passkey().is_some()
                && self.state.unfit(demanded, &policy.passkeys, device, deadline).is_none()
        });
        kind_bits(self.campaign, fit.map(|(_, device)| (MethodKind::Passkey, device.created)))
    }

    fn obstacle(&self, user: &User) -> Option<&'static str> {
        let offers = self.state.settings().offers(user);
        let is_offered =
            self.campaign.goal.wanted().iter().any(|kind| offers.contains(&kind.offer()));
        let unoffered =
            (!is_offered).then_some("the portal does not offer the method (portal.offers)");
        self.state.portal_obstacle(user).or(unoffered)
    }

    /// Of several campaigns with one deadline, those count whose rule is enough for the loss, or needed for it.
    fn loses(&self, user: UserId, client: ClientId) -> bool {
        let deadline = self.campaign.deadline;
        let before = Timestamp(deadline.0.saturating_sub(1));
        if !has_access(self.state, user, client, before)
            || has_access(self.state, user, client, deadline)
        {
            return false;
        }
        self.shared_deadline.as_ref().is_none_or(|shared| {
            !has_access(&shared.others_postponed, user, client, deadline)
                || has_access(&shared.own_postponed, user, client, deadline)
        })
    }
}

/// Recovery codes run out, so they do not count as access.
fn has_access(state: &State, user: UserId, client: ClientId, time: Timestamp) -> bool {
    let origin = Origin { entrance: Entrance::Proven, ..Origin::signed("") };
    let Some(situation) = Situation::at(state, client, Some(user), origin, time) else {
        return false;
    };
    match situation.outlook(&Accounts::new()) {
        Outlook::SecondFactor(choices) => {
            !choices.usable.is_empty() && !choices.has_only_recovery_codes()
        }
        outlook => outlook.is_open(),
    }
}

/// A bit for each kind of method that stays, and one for each that `campaign` ends.
fn kind_bits(campaign: &Campaign, methods: impl Iterator<Item = (MethodKind, Timestamp)>) -> u16 {
    methods.fold(0, |bits, (kind, added)| {
        bits | 1 << (2 * kind as u16 + u16::from(campaign.ends(kind, added)))
    })
}

fn is_selective(policy: &ClientPolicy) -> bool {
    policy.passkeys != PasskeyRule::default()
        || policy.second_factor.requires_passkey()
        || policy.second_factor_of.iter().any(|(_, demanded)| demanded.requires_passkey())
}

pub(super) fn guest_code(state: &State, user: UserId) -> Option<bool> {
    state.has_guest_code(user).then(|| state.invitation_seed(user, state.time()).is_some())
}

pub(super) fn used_groups(state: &State) -> BTreeSet<Arc<str>> {
    state.group_uses().into_iter().map(|(group, _)| group).collect()
}
