//! What lists of users are filtered and sorted by, beyond names and groups.

use watchword_core::id::{DeviceId, UserId};
use watchword_core::report::totals::Totals;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::user::User;
use watchword_core::user::device::Device;
use watchword_core::user::method_kind::MethodKind;

/// When users last signed in and used their methods.
#[derive(Clone)]
pub struct Activity {
    totals: Totals,
    /// Nobody is taken for idle because the records do not reach back far enough.
    known_since: Timestamp,
}

/// The methods and the activity of one user. The index has one for each of a million, so it is small.
#[derive(Clone, Copy)]
pub struct Inventory {
    /// For each of [`MethodKind::ALL`], the day since which the least used method of that kind is idle.
    /// Zero: the user has none.
    idle_days: [u16; MethodKind::ALL.len()],
    /// The day since which the user has not signed in.
    idle_day: u16,
    /// The minute of the last sign-in. Zero: none is known.
    pub last_sign_in: u32,
}

/// The number of the day, in UTC.
fn day_of(time: Timestamp) -> u16 {
    u16::try_from(time.0 / DAY_MS).unwrap_or(u16::MAX).max(1)
}

fn is_idle(since: u16, days: u16, now: Timestamp) -> bool {
    day_of(now).saturating_sub(since) > days
}

impl Activity {
    pub fn of(state: &State) -> Self {
        Self { totals: state.totals().clone(), known_since: state.last_sign_ins_known_since() }
    }

    /// Whether `state` has counted no further sign-ins.
    pub fn is_current(&self, state: &State) -> bool {
        self.totals.counted() == state.totals().counted()
    }

    /// Whether `device` was not used for more than `days`.
    pub fn is_unused(&self, (id, device): (DeviceId, &Device), days: u16, now: Timestamp) -> bool {
        is_idle(self.idle_since(id, device), days, now)
    }

    pub fn inventory(&self, state: &State, id: UserId, user: &User) -> Inventory {
        let mut idle_days = [0; MethodKind::ALL.len()];
        for (id, device) in state.devices_of(user) {
            if let Some(day) =
                MethodKind::of(device).and_then(|kind| idle_days.get_mut(kind as usize))
            {
                let since = self.idle_since(id, device);
                *day = if *day == 0 { since } else { since.min(*day) };
            }
        }
        let last = self.totals.last_sign_in(id).unwrap_or(Timestamp(0));
        Inventory {
            idle_days,
            idle_day: day_of(last.max(user.created).max(self.known_since)),
            last_sign_in: u32::try_from(last.0 / 60_000).unwrap_or(u32::MAX),
        }
    }

    fn idle_since(&self, id: DeviceId, device: &Device) -> u16 {
        let known = device.created.max(self.known_since);
        day_of(self.totals.last_use(id).map_or(known, |used| used.max(known)))
    }
}

impl Inventory {
    /// Whether the user has a method of this `kind` that was not used for more than `unused_days`. `None`: any.
    pub(super) fn has_method(
        &self,
        kind: Option<MethodKind>,
        unused_days: Option<u16>,
        now: Timestamp,
    ) -> bool {
        self.held().any(|(own, since)| {
            kind.is_none_or(|kind| kind == own)
                && unused_days.is_none_or(|days| is_idle(since, days, now))
        })
    }

    pub fn is_inactive(&self, days: u16, now: Timestamp) -> bool {
        is_idle(self.idle_day, days, now)
    }

    /// The day since which the least used method is idle. Users without a method come last.
    pub(super) fn least_use(&self) -> u16 {
        self.held().map(|(_, since)| since).min().unwrap_or(u16::MAX)
    }

    /// Zero without a method, and highest with a passkey.
    pub fn strength(&self) -> usize {
        self.held().next().map_or(0, |(kind, _)| MethodKind::ALL.len() - kind as usize)
    }

    fn held(&self) -> impl Iterator<Item = (MethodKind, u16)> {
        MethodKind::ALL.into_iter().zip(self.idle_days).filter(|(_, since)| *since > 0)
    }
}
