//! Starts a new cluster from a saved state.
//!
//! Nobody knows what happened after the state was saved. What was accepted since then must not be
//! accepted again: passcodes that may have been used count as used, bypasses are removed, and the
//! earlier nodes belong to another cluster.

use std::sync::Arc;

use crate::command::{Found, Refusal};
use crate::factor::totp;
use crate::login::challenge::AnsweredChallenges;
use crate::login::challenge::open_challenge::OpenChallenges;
use crate::login::memory::recent_accepts::AcceptedLogins;
use crate::node::{FOUNDER, Node, Nodes, check_node_name, site_name};
use crate::state::State;
use crate::time::Timestamp;
use crate::user::device::{Device, Oath};
use crate::user::notice::Notices;

impl State {
    /// This state, as a new cluster starts with it at `now`.
    ///
    /// A TOTP passcode is accepted when its time step is later than any that could have been
    /// accepted before `now`, or before the state was saved if `now` is earlier, however far the
    /// device's clock had drifted. A HOTP device continues after the whole look-ahead window, so
    /// that no passcode works that could be accepted when the state was saved. Recovery codes are
    /// removed.
    #[must_use]
    pub fn restored(mut self, now: Timestamp, found: &Found) -> Self {
        if self.rules().has_transactions {
            self.transactions.first_cluster = Some(self.first_cluster());
        }
        self.doubt_sources(self.time);
        if self.rules().has_totals {
            self.totals.note_gap(self.time..now);
        }
        self.time = self.time.max(now);
        let settings = &self.settings;
        // `apply` grants one step more than the window.
        let window = settings.totp_window_steps() + 1;
        let drift_max = settings.totp_drift_steps_max();
        let time = self.time;
        let skipped = settings.hotp_look_ahead();
        let devices: Vec<_> = self.stored_devices().map(|(id, _)| id).collect();
        for id in devices {
            // Nobody knows which of the codes were used since the backup.
            if let Some(codes) = self.stored_device_mut(id).and_then(Device::codes_mut) {
                *codes = [].into();
            }
            match self.stored_device_mut(id).and_then(|device| device.token_mut().oath_mut()) {
                Some(Oath::Totp(token)) => {
                    // A device that was resynchronised may have drifted further than others.
                    let drift = u64::try_from(token.drift).unwrap_or(0).max(drift_max);
                    let latest = totp::step(time, token.period_seconds);
                    let latest = latest.saturating_add(drift).saturating_add(window);
                    token.last_step = token.last_step.max(Some(latest));
                }
                Some(Oath::Hotp(token)) => {
                    token.next_counter = token.next_counter.saturating_add(skipped);
                }
                None => {}
            }
        }
        self.revoke_all();
        let spread_ms = self.clock_spread_ms();
        self.leases.lose_all_but(None, spread_ms);
        // Challenges name their cluster. No challenge of the earlier cluster is open in this one.
        self.answered_challenges = AnsweredChallenges::default();
        self.open_challenges = OpenChallenges::default();
        self.accepted_logins = AcceptedLogins::default();
        // Nobody knows which of them were sent, and their links belong to the earlier cluster.
        self.notices = Notices::default();
        self.backups.restart(self.time);
        self.sent_alerts = Arc::default();
        self.history = self.history.begun_anew();
        self.forwarded = self.forwarded.map(|_| self.history.next());
        self.nodes =
            Nodes { authority: Some(Arc::new(found.authority.clone())), ..Nodes::default() };
        let founder = Node::new(found.address.clone(), found.public_key.clone(), self.time);
        self.nodes.nodes.insert(FOUNDER, Arc::new(founder));
        self
    }

    /// Gives the founder of a state that was just restored its name, or else that of its host, and
    /// its site. No entry does this, so that the first store of the new cluster is complete.
    ///
    /// # Errors
    /// When the name or the site is not allowed.
    pub fn name_founder(
        &mut self,
        name: Option<&str>,
        host_name: &str,
        site: Option<&str>,
    ) -> Result<(), Refusal> {
        self.require(|rules| rules.has_sites)?;
        name.map(check_node_name).transpose()?;
        let site = site.map(site_name).transpose()?;
        let name = name.map(Into::into).or_else(|| self.nodes.default_name(host_name, FOUNDER));
        let founder = self.nodes.nodes.get_mut(&FOUNDER).map(Arc::make_mut);
        let founder = founder.ok_or(Refusal::NodeUnknown(FOUNDER))?;
        (founder.name, founder.site) = (name, site);
        Ok(())
    }

    /// The earliest time from which on every TOTP device of a state restored at `now` is accepted
    /// again.
    pub fn totp_accepted_from(&self) -> Option<Timestamp> {
        let from = self.devices_and_tokens().filter_map(|(_, device)| match device.oath()? {
            Oath::Totp(token) => {
                let seconds =
                    (token.last_step? + 1).saturating_mul(u64::from(token.period_seconds));
                Some(Timestamp(seconds.saturating_mul(1000)))
            }
            Oath::Hotp(_) => None,
        });
        from.max()
    }
}
