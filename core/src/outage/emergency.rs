//! When a plan applies.
//!
//! One outage has one emergency, whose hours run from its start. A directory that flaps only interrupts it.
//! After it has expired or was stopped, only an administrator starts another in the same outage.

use super::{OutagePlan, OutageStart};
use crate::id::DirectoryId;
use crate::state::State;
use crate::time::{HOUR_MS, Timestamp};
use crate::time_correction::Shift;

/// A directory that fails again within this time after its return is still in the same outage.
const SAME_OUTAGE_MS: u64 = HOUR_MS;

/// The time in which the plan of a directory applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Emergency {
    /// When it began.
    pub since: Timestamp,
    /// When its hours are over.
    pub until: Timestamp,
    /// How it began.
    pub start: OutageStart,
    /// Its end, once the log has that.
    pub end: Option<EmergencyEnd>,
    /// Since when the directory answers. `None`: the outage lasts.
    pub returned: Option<Timestamp>,
}

/// The end of an emergency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EmergencyEnd {
    /// When.
    pub time: Timestamp,
    /// Why.
    pub cause: EndCause,
}

/// Why an emergency has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EndCause {
    /// The directory answered again.
    Returned,
    /// Its hours were over.
    Expired,
    /// An administrator stopped it.
    Stopped,
}

impl Emergency {
    pub(crate) fn begin(plan: &OutagePlan, start: OutageStart, now: Timestamp) -> Self {
        Self { since: now, until: plan.end_after(now), start, end: None, returned: None }
    }

    /// Whether the plan applies at `now`.
    pub fn is_active(&self, now: Timestamp) -> bool {
        self.end.is_none() && now < self.until
    }

    /// Whether its outage lasts at `now`, or could still continue.
    pub fn is_current(&self, now: Timestamp) -> bool {
        self.returned.is_none_or(|returned| now.ms_since(returned) < SAME_OUTAGE_MS)
    }

    /// Whether it would be active again if the directory failed at `now`.
    pub fn can_resume(&self, plan: &OutagePlan, now: Timestamp) -> bool {
        plan.start == OutageStart::Automatic
            && self.end.is_some_and(|end| end.cause == EndCause::Returned)
            && self.is_current(now)
            && now < self.until
    }

    pub(super) fn corrected(self, shift: Shift) -> Self {
        Self {
            since: shift.moment(self.since),
            until: shift.end(self.since, self.until),
            end: self.end.map(|end| EmergencyEnd { time: shift.moment(end.time), ..end }),
            returned: self.returned.map(|time| shift.moment(time)),
            ..self
        }
    }

    /// The same, with its end if its hours are over.
    pub(crate) fn at(self, now: Timestamp) -> Self {
        let expiry = EmergencyEnd { time: self.until, cause: EndCause::Expired };
        Self { end: self.end.or((self.until <= now).then_some(expiry)), ..self }
    }

    fn after_return(self, now: Timestamp) -> Self {
        let end = self.end.unwrap_or(EmergencyEnd { time: now, cause: EndCause::Returned });
        Self { end: Some(end), returned: self.returned.or(Some(now)), ..self }
    }

    fn after_failure(self, plan: &OutagePlan, now: Timestamp) -> Self {
        let end = if self.can_resume(plan, now) { None } else { self.end };
        Self { end, returned: None, ..self }
    }
}

impl State {
    /// The latest emergency of `directory`, which may have ended.
    pub fn emergency(&self, directory: DirectoryId) -> Option<&Emergency> {
        self.outages.emergencies.get(&directory)
    }

    /// Whether the plan of `directory` applies at `now`.
    pub fn is_in_emergency(&self, directory: DirectoryId, now: Timestamp) -> bool {
        self.emergency(directory).is_some_and(|emergency| emergency.is_active(now.max(self.time)))
    }

    /// What becomes of the emergency of `directory` if the nodes find at `now` that it `is_down` or not.
    /// `None`: nothing changes.
    pub fn next_emergency(
        &self,
        directory: DirectoryId,
        is_down: bool,
        now: Timestamp,
    ) -> Option<Emergency> {
        let plan = self.outage_plan(directory)?;
        let latest = self.emergency(directory).copied();
        let next = match latest.filter(|it| it.is_current(now)).map(|it| it.at(now)) {
            Some(current) if is_down => current.after_failure(plan, now),
            Some(current) => current.after_return(now),
            None if is_down && plan.start == OutageStart::Automatic => {
                Emergency::begin(plan, OutageStart::Automatic, now)
            }
            None => return None,
        };
        Some(next).filter(|next| latest != Some(*next))
    }
}
