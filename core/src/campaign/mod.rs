//! Campaigns, which move the members of some groups to a goal by a deadline.
//!
//! A campaign stores no list of users. Where somebody stands follows from their groups and methods, so
//! joiners, leavers and lost phones need no bookkeeping. `rule` has the effect on sign-ins, and
//! `outreach` the emails, letters and prompts.

pub mod outreach;
pub mod rule;

use std::sync::Arc;

use self::outreach::Outreach;
use crate::id::{CampaignId, ClientId, UserId};
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;
use crate::user::User;
use crate::user::method_kind::MethodKind;

/// What an administrator chooses about a campaign.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Campaign {
    /// Unique name. Users do not see it.
    pub name: Arc<str>,
    /// The groups whose members it covers, sorted. Empty: all users.
    pub groups: Arc<[Arc<str>]>,
    /// What they must do.
    pub goal: Goal,
    /// When emails and prompts begin.
    pub starts: Timestamp,
    /// When its [rule] takes effect.
    pub deadline: Timestamp,
    /// The organisation's own words in emails, letters and prompts. May be empty.
    pub text: Arc<str>,
    /// Days between reminders. Zero: there are none.
    pub reminder_days: u32,
    /// The applications at which members who have never had a method need none until the deadline, sorted.
    pub grace_clients: Arc<[ClientId]>,
}

/// What the members of a campaign must do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Goal {
    /// Set up any method.
    Enrol,
    /// Have a method of one of these kinds.
    Add(Arc<[MethodKind]>),
    /// Replace the methods of this kind that are older than the campaign's start.
    Replace(MethodKind),
    /// Stop relying on one kind of method.
    Retire {
        /// That kind.
        retired: MethodKind,
        /// The kinds that may take its place.
        wanted: Arc<[MethodKind]>,
    },
}

/// Where a member stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Standing {
    /// Has yet to meet the goal.
    Remaining,
    /// Has met it.
    Done,
}

/// What happens to a campaign, apart from administrators' edits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CampaignStatus {
    /// When an administrator last asked for an extra reminder.
    pub reminded: Option<Timestamp>,
    /// How many emails were sent.
    pub emails: u32,
    /// The counts of each day, the earliest first.
    pub progress: Arc<[Progress]>,
}

/// How far a campaign was at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The time.
    pub time: Timestamp,
    /// Members who had met the goal.
    pub done: u32,
    /// Members who had not.
    pub remaining: u32,
}

/// All campaigns.
#[derive(Clone, Default)]
pub(crate) struct Campaigns {
    pub(crate) records: OrdMap<CampaignId, Arc<Campaign>>,
    pub(crate) statuses: OrdMap<CampaignId, CampaignStatus>,
    pub(crate) outreach: OrdMap<(UserId, CampaignId), Outreach>,
}

impl Goal {
    /// The kinds of method that meet it.
    pub fn wanted(&self) -> &[MethodKind] {
        match self {
            Self::Enrol => &MethodKind::ALL,
            Self::Add(wanted) | Self::Retire { wanted, .. } => wanted,
            Self::Replace(kind) => std::slice::from_ref(kind),
        }
    }

    /// The kind of method that it ends.
    pub fn ended(&self) -> Option<MethodKind> {
        match *self {
            Self::Enrol | Self::Add(_) => None,
            Self::Replace(kind) | Self::Retire { retired: kind, .. } => Some(kind),
        }
    }
}

impl Campaign {
    /// Whether `user` is a member.
    pub fn covers(&self, user: &User) -> bool {
        self.groups.is_empty() || self.groups.iter().any(|group| user.is_in(group))
    }

    /// Where a member stands who has these `methods`, each with the time at which it was added.
    /// `None`: the member has nothing to replace or retire.
    pub fn standing(
        &self,
        methods: impl Iterator<Item = (MethodKind, Timestamp)>,
    ) -> Option<Standing> {
        let ended = self.goal.ended();
        let mut is_affected = ended.is_none();
        for (kind, added) in methods {
            if self.ends(kind, added) {
                is_affected = true;
            } else if self.goal.wanted().contains(&kind) {
                return Some(Standing::Done);
            }
        }
        is_affected.then_some(Standing::Remaining)
    }

    /// Whether a method of this `kind`, `added` at that time, stops working at the deadline.
    pub fn ends(&self, kind: MethodKind, added: Timestamp) -> bool {
        match self.goal {
            Goal::Enrol | Goal::Add(_) => false,
            Goal::Replace(replaced) => kind == replaced && added < self.starts,
            Goal::Retire { retired, .. } => kind == retired,
        }
    }
}

impl Campaigns {
    /// Starts and deadlines stay: administrators choose them as dates, whatever the clock shows.
    pub(crate) fn correct_time(&mut self, shift: Shift) {
        let status = |it: &CampaignStatus| CampaignStatus {
            reminded: it.reminded.map(|time| shift.moment(time)),
            emails: it.emails,
            progress: it.progress.iter().copied().filter(|it| !shift.is_ahead(it.time)).collect(),
        };
        self.statuses = self.statuses.iter().map(|(&id, it)| (id, status(it))).collect();
        self.outreach = self.outreach.iter().map(|(&key, it)| (key, it.corrected(shift))).collect();
    }

    pub(crate) fn forget_user(&mut self, user: UserId) {
        for (&campaign, _) in self.records.iter() {
            self.outreach.remove(&(user, campaign));
        }
    }

    pub(crate) fn forget_client(&mut self, client: ClientId) {
        for (id, _) in self.records.clone().iter().filter(|it| it.1.grace_clients.contains(&client))
        {
            if let Some(campaign) = self.records.get_mut(id).map(Arc::make_mut) {
                let others = campaign.grace_clients.iter().copied().filter(|it| *it != client);
                campaign.grace_clients = others.collect();
            }
        }
    }
}

impl State {
    /// All campaigns, by id.
    pub fn campaigns(&self) -> impl Iterator<Item = (CampaignId, &Arc<Campaign>)> {
        self.campaigns.records.iter().map(|(&id, campaign)| (id, campaign))
    }

    /// The campaign with this id.
    pub fn campaign(&self, id: CampaignId) -> Option<&Arc<Campaign>> {
        self.campaigns.records.get(&id)
    }

    /// A copy in which the deadlines that `is_postponed` picks are a moment later.
    #[must_use]
    pub fn postponing(&self, is_postponed: impl Fn(CampaignId) -> bool) -> Self {
        let mut copy = self.clone();
        for (id, campaign) in self.campaigns().filter(|(id, _)| is_postponed(*id)) {
            let deadline = campaign.deadline.plus_ms(1);
            let later = Campaign { deadline, ..Campaign::clone(campaign) };
            copy.campaigns.records.insert(id, Arc::new(later));
        }
        copy
    }

    /// The campaign with this name.
    pub fn campaign_by_name(&self, name: &str) -> Option<(CampaignId, &Arc<Campaign>)> {
        self.campaigns().find(|(_, campaign)| *campaign.name == *name)
    }

    /// What has happened to the campaign with this id.
    pub fn campaign_status(&self, id: CampaignId) -> Option<&CampaignStatus> {
        self.campaigns.statuses.get(&id)
    }

    /// Where `user` stands in `campaign` at `now`. `None`: it does not concern the user, or the account
    /// is disabled, expired or inactive.
    pub fn standing(&self, campaign: &Campaign, id: UserId, now: Timestamp) -> Option<Standing> {
        let user = self.user(id)?;
        let is_counted = campaign.covers(user) && self.counts_as_enabled((id, user), now);
        is_counted.then(|| campaign.standing(self.method_kinds(user))).flatten()
    }

    /// The kind of each everyday method of `user`, and when it was added.
    pub fn method_kinds<'a>(
        &'a self,
        user: &'a User,
    ) -> impl Iterator<Item = (MethodKind, Timestamp)> {
        self.devices_of(user).filter_map(|(_, it)| Some((MethodKind::of(it)?, it.created)))
    }
}
