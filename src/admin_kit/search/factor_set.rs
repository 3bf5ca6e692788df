//! The kinds of methods that a user has, as a set of bits.

use std::sync::Arc;

use watchword_api::CoverageFilter;
use watchword_core::factor::Factor;
use watchword_core::state::State;
use watchword_core::user::User;
use watchword_core::user::device::Device;

/// A set of [`Factor`]s.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct FactorSet(u8);

impl FactorSet {
    /// The factors that `user` can show.
    pub fn held_by(state: &State, user: &User) -> Self {
        Self::of(methods(state, user).map(Device::factor))
    }

    pub fn of(factors: impl Iterator<Item = Factor>) -> Self {
        Self(factors.fold(0, |bits, factor| bits | 1 << factor as u8))
    }

    pub fn meets(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }

    /// Whether [`State::coverage`] counts a user with these factors in this part.
    pub(super) fn has_coverage(self, part: CoverageFilter) -> bool {
        let has = |factors: &[Factor]| self.meets(Self::of(factors.iter().copied()));
        let strongest = if has(&[Factor::Passkey]) {
            CoverageFilter::Passkey
        } else if has(&[Factor::App, Factor::Totp, Factor::Hotp]) {
            CoverageFilter::App
        } else if has(&[Factor::Text, Factor::Call]) {
            CoverageFilter::Phone
        } else {
            CoverageFilter::Unenrolled
        };
        match part {
            CoverageFilter::Enrolled => strongest != CoverageFilter::Unenrolled,
            part => part == strongest,
        }
    }
}

/// The devices of `user`, and the tokens inside apps.
pub fn methods<'a>(state: &'a State, user: &'a User) -> impl Iterator<Item = &'a Device> {
    let devices = state.devices_of(user).map(|(_, device)| device);
    devices.flat_map(|device| device.token.iter().chain([device])).map(Arc::as_ref)
}
