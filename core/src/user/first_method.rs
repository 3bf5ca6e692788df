//! What a user needs, besides the password, to add a first method.
//!
//! An invitation, a letter, a temporary access pass or the legacy server vouches for the user. A user who
//! has none of these can have an invitation emailed to the address on file. The password alone is enough
//! only where an administrator has opened enrolment: until a date, or for some networks.

use core::net::IpAddr;

use ipnet::IpNet;

use crate::access::Access;
use crate::client::{FOR_EVER, PORTAL, network_of};
use crate::id::UserId;
use crate::login::access::policy;
use crate::login::attempt::{Asker, Exemption};
use crate::provider::Medium;
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};
use crate::user::User;
use crate::user::reminder::CodeSeed;

/// How often an invitation is emailed on request before the user must wait a day for each email.
const QUICK_REQUESTS: u32 = 3;
/// The pause between those first emails, in milliseconds.
const QUICK_PAUSE_MS: u64 = 120_000;

/// The emails that a user has requested of one invitation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InvitationRequests {
    /// From this the nodes derive the code again.
    pub seed: CodeSeed,
    /// The time of the latest request.
    pub latest: Timestamp,
    /// How many there were.
    pub count: u32,
}

impl InvitationRequests {
    /// When the user may request the next email.
    pub fn next_allowed(&self) -> Timestamp {
        self.latest.plus_ms(if self.count < QUICK_REQUESTS { QUICK_PAUSE_MS } else { DAY_MS })
    }
}

/// Reads the setting `enrolment.networks`.
///
/// # Errors
/// The first item that is no IP address or range.
pub fn parse_networks(text: &str) -> Result<Vec<IpNet>, &str> {
    let items = text.split(',').map(str::trim).filter(|item| !item.is_empty());
    items.map(|item| parse_network(item).ok_or(item)).collect()
}

fn parse_network(text: &str) -> Option<IpNet> {
    text.parse().ok().or_else(|| text.parse::<IpAddr>().ok().map(IpNet::from))
}

impl State {
    /// Whether the password alone lets the user of `session` add a first method. It never does for an
    /// administrator.
    pub(crate) fn password_enrols(&self, id: UserId, session: &Access) -> bool {
        let Some((portal, user)) = self.client(PORTAL).zip(self.user(id)) else { return false };
        let asker = Asker::Client(PORTAL);
        let place = session.evidence.as_ref().map(|evidence| evidence.address.as_str());
        let exemptions = Some(&portal.policy.exemptions);
        let is_open = policy::exempts(exemptions, user, self.time, Exemption::Unenrolled)
            || self.is_enrolment_network(asker, user, place);
        is_open
            && self.grants(id).is_empty()
            && !policy::needs_portal_code(self, asker, id, self.time)
    }

    /// Whether `user`, who has never enrolled, comes to the portal from one of the `enrolment.networks`.
    pub(crate) fn is_enrolment_network(
        &self,
        asker: Asker,
        user: &User,
        place: Option<&str>,
    ) -> bool {
        if asker != Asker::Client(PORTAL) || user.has_enrolled || self.has_legacy_enrolment() {
            return false;
        }
        let networks = parse_networks(&self.settings.enrolment_networks()).unwrap_or_default();
        place.is_some_and(|address| network_of(&networks, address).is_some())
    }

    /// Whether the portal can email an invitation to `id`. It never does for an administrator, or for a user
    /// who has had a method: the mailbox often has the same password, and must not replace a lost method.
    /// During the review of a gap, anybody may have had one.
    pub fn may_request_invitation(&self, id: UserId) -> bool {
        self.rules().guards_first_method
            && !self.is_under_review()
            && self.gets_campaign_code(id)
            && self.is_admitted(id)
            && self.user(id).is_some_and(|user| !user.profile.mail.is_empty())
            && !self.has_legacy_enrolment()
            && !self.carriers(Medium::Mail).is_empty()
            && !self.settings.app_url().is_empty()
    }

    /// Whether the portal asks unenrolled users for their legacy second factor. They must not skip that.
    fn has_legacy_enrolment(&self) -> bool {
        let legacy = self.client(PORTAL).and_then(|portal| portal.policy.old_server);
        legacy.is_some_and(|server| server.is_asked(self.time))
    }

    /// Whether the portal has the default of the releases up to 1.1: the password enrols, without an end.
    /// A date that an administrator has entered is the start of a day, so it never equals that default.
    pub fn has_open_enrolment_by_default(&self) -> bool {
        self.client(PORTAL).is_some_and(|portal| {
            portal.policy.shared.is_none()
                && portal.policy.exemptions.unenrolled_until == Some(FOR_EVER)
        })
    }

    /// Removes that default from an edited portal, in the entry `index`. An unedited one follows the rules.
    pub(crate) fn close_default_enrolment(&mut self, index: u64) {
        if self.has_open_enrolment_by_default() {
            self.revise_client(index, PORTAL, |it| it.policy.exemptions.unenrolled_until = None);
        }
    }
}
