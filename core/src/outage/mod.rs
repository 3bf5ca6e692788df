//! The plan for an outage of a directory. `docs/develop/decisions/outage.md` has the reasons.
//!
//! While no node reaches the directory, a stored hash replaces its password check for chosen users at chosen
//! applications. It never replaces the second factor.
//!
//! * `emergency` says when the plan applies,
//! * `password` which hashes are kept, and
//! * `access` who gets in.

mod access;
mod emergency;
mod password;

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::sync::Arc;

pub use self::access::OutageObstacle;
pub use self::emergency::{Emergency, EmergencyEnd, EndCause};
pub use self::password::StoredPassword;
pub(crate) use self::password::{Barrier, StoredPasswords};
use crate::client::{Client, ClientKind};
use crate::id::{ClientId, DirectoryId, GroupId, UserId};
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::{DAY_MS, HOUR_MS, Timestamp};
use crate::time_correction::Shift;
use crate::user::User;

/// Who gets in where, and for how long, while no node reaches a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OutagePlan {
    /// The groups whose members it covers.
    pub groups: Arc<[GroupId]>,
    /// The applications that it covers.
    pub clients: Arc<[ClientId]>,
    /// What starts an emergency.
    pub start: OutageStart,
    /// How long an emergency lasts at most.
    pub hours: u32,
    /// How long a stored password counts after the directory has verified it.
    pub password_days: u32,
}

/// What starts an emergency. The stricter choice comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum OutageStart {
    /// An administrator's command.
    Manual,
    /// The outage itself.
    Automatic,
}

/// All that the state has about outages.
#[derive(Clone, Default)]
pub(crate) struct Outages {
    pub(crate) plans: OrdMap<DirectoryId, OutagePlan>,
    /// The latest of each directory.
    pub(crate) emergencies: OrdMap<DirectoryId, Emergency>,
    pub(crate) passwords: StoredPasswords,
}

impl OutagePlan {
    /// The allowed values of [`Self::hours`].
    pub const HOURS: RangeInclusive<u32> = 1..=72;
    /// Its default.
    pub const DEFAULT_HOURS: u32 = 8;
    /// The allowed values of [`Self::password_days`].
    pub const PASSWORD_DAYS: RangeInclusive<u32> = 1..=90;
    /// Its default.
    pub const DEFAULT_PASSWORD_DAYS: u32 = 14;

    /// Whether a plan can cover `client`. A RADIUS sign-in leaves no session that could open anything else.
    pub fn can_cover(client: &Client) -> bool {
        matches!(client.kind, ClientKind::Radius(_) | ClientKind::Radsec(_))
    }

    /// When `password` stops counting.
    pub fn expiry_of(&self, password: &StoredPassword) -> Timestamp {
        password.verified.plus_ms(u64::from(self.password_days) * DAY_MS)
    }

    /// When an emergency that began at `since` is over.
    pub(crate) fn end_after(&self, since: Timestamp) -> Timestamp {
        since.plus_ms(u64::from(self.hours) * HOUR_MS)
    }

    pub(crate) fn covers(&self, state: &State, user: &User) -> bool {
        self.groups.iter().filter_map(|id| state.group(*id)).any(|group| user.is_in(&group.name))
    }

    /// What both plans allow.
    fn common(&self, other: &Self) -> Self {
        Self {
            groups: self.groups.iter().copied().filter(|id| other.groups.contains(id)).collect(),
            clients: self.clients.iter().copied().filter(|id| other.clients.contains(id)).collect(),
            start: self.start.min(other.start),
            hours: self.hours.min(other.hours),
            password_days: self.password_days.min(other.password_days),
        }
    }
}

impl Outages {
    /// The plans after a rewind from `last` to this earlier state. They have no emergency and no password.
    pub(crate) fn rewound(self, last: Self) -> Self {
        let common =
            |(id, plan): (&DirectoryId, &OutagePlan)| Some((*id, plan.common(last.plans.get(id)?)));
        let plans = self.plans.iter().filter_map(common).collect();
        let mut outages = Self { plans, ..last };
        outages.revoke_all();
        outages
    }

    /// Entries may have been lost, and with them the end of an emergency or the change of a password.
    pub(crate) fn revoke_all(&mut self) {
        // Below feature level 6 there never was a plan, and nothing may change.
        if self.passwords.generation > 0 {
            self.emergencies = OrdMap::default();
            self.passwords.retain(|_, _| false);
        }
    }

    /// Removes the plan of `directory`, with its emergency and its passwords.
    pub(crate) fn remove_plan(&mut self, directory: DirectoryId) {
        if self.plans.remove(&directory).is_some() {
            self.emergencies.remove(&directory);
            self.passwords.retain(|_, password| password.directory != directory);
        }
    }

    /// Takes a deleted application out of the plans, so that it is not covered if it ever comes back.
    pub(crate) fn forget_client(&mut self, client: ClientId) {
        self.change_plans(|plan| plan.clients = without(&plan.clients, client));
    }

    /// The same for a group.
    pub(crate) fn forget_group(&mut self, group: GroupId) {
        self.change_plans(|plan| plan.groups = without(&plan.groups, group));
    }

    pub(crate) fn correct_time(&mut self, shift: Shift) {
        let emergencies = self.emergencies.iter();
        self.emergencies = emergencies.map(|(id, it)| (*id, it.corrected(shift))).collect();
        self.passwords.correct_time(shift);
    }

    fn change_plans(&mut self, change: impl Fn(&mut OutagePlan)) {
        for (id, mut plan) in self.plans.clone() {
            change(&mut plan);
            self.plans.insert(id, plan);
        }
    }
}

impl State {
    /// The outage plan of `directory`.
    pub fn outage_plan(&self, directory: DirectoryId) -> Option<&OutagePlan> {
        self.outages.plans.get(&directory)
    }

    /// All outage plans.
    pub fn outage_plans(&self) -> impl Iterator<Item = (DirectoryId, &OutagePlan)> {
        self.outages.plans.iter().map(|(id, plan)| (*id, plan))
    }

    /// The members of the groups in the plan of `directory`, disabled ones too.
    pub fn outage_users(&self, directory: DirectoryId) -> BTreeSet<UserId> {
        let ids = self.outage_plan(directory).into_iter().flat_map(|plan| plan.groups.iter());
        let groups = ids.filter_map(|id| self.group(*id));
        groups.flat_map(|group| self.member_ids_after(&group.name, None)).collect()
    }
}

fn without<T: Copy + PartialEq>(items: &[T], removed: T) -> Arc<[T]> {
    items.iter().copied().filter(|item| *item != removed).collect()
}
