//! The first steps with a new cluster: the link that makes its first owner, and what the set-up list
//! cannot read from the rest of the state.

use crate::access::owner::is_owner;
use crate::command::Refusal;
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};
use crate::time_correction::Shift;

/// How long the link for the first owner lasts, in milliseconds: a day.
pub const OWNER_LINK_MS: u64 = DAY_MS;

/// What the state knows of the first steps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Setup {
    /// The link that makes the first owner, until it is used or replaced.
    pub link: Option<OwnerLink>,
    /// Whether the console's first page leads through the set-up list. `None`: nobody has decided.
    pub is_list_shown: Option<bool>,
    /// When a mail server has last accepted a test mail.
    pub mail_tested_at: Option<Timestamp>,
}

/// A link that makes the first owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OwnerLink {
    /// SHA-256 of its code.
    pub digest: [u8; 32],
    /// When it expires.
    pub until: Timestamp,
}

impl Setup {
    pub(crate) fn correct_time(&mut self, shift: Shift) {
        if let Some(link) = &mut self.link {
            let since = Timestamp(link.until.0.saturating_sub(OWNER_LINK_MS));
            link.until = shift.end(since, link.until);
        }
        self.mail_tested_at = self.mail_tested_at.map(|time| shift.moment(time));
    }
}

impl State {
    /// What it knows of the first steps.
    pub fn setup(&self) -> &Setup {
        &self.setup
    }

    /// Whether anybody has the role of an owner.
    pub fn has_owner(&self) -> bool {
        self.administrators().any(|(_, grants)| is_owner(grants))
    }

    /// Checks that the link with this digest can make the first owner at `now`.
    ///
    /// # Errors
    /// Says why it cannot.
    pub fn check_owner_link(&self, digest: &[u8; 32], now: Timestamp) -> Result<(), Refusal> {
        if self.has_owner() {
            return Err(Refusal::OwnerExists);
        }
        let link = self.setup.link.filter(|link| link.digest == *digest && now < link.until);
        link.map(drop).ok_or(Refusal::OwnerLinkUnknown)
    }
}
