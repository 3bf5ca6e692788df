//! What campaigns change about sign-ins. [`crate::login::access`] asks these functions.
//!
//! | goal | from the deadline on |
//! |---|---|
//! | enrol | The grace period is over. |
//! | add | Web applications accept no method of a member who lacks the new one, and lead to the portal. |
//! | replace, retire | The old methods are not accepted, except to set up the new one. |
//!
//! For an enrolled user a campaign only takes methods away. It never makes a waiver apply: those that depend
//! on a user's methods look at all that the policy takes.

use std::collections::BTreeSet;

use super::{Campaign, Goal, Standing};
use crate::client::{CONSOLE, ClientPolicy, Exemptions, PORTAL, built_in};
use crate::id::{CampaignId, ClientId};
use crate::login::attempt::Asker;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::user::device::{Device, Oath};
use crate::user::method_kind::MethodKind;
use crate::user::self_service::Offer;

impl State {
    /// Whether `asker` accepts `device` of `user` at `now`: `policy` takes it, and no campaign has ended it.
    pub fn accepts_method(
        &self,
        asker: Asker,
        policy: &ClientPolicy,
        user: &User,
        device: &Device,
        now: Timestamp,
    ) -> bool {
        self.takes(policy, user, device, now)
            && self.barring_campaign(asker, user, device, now).is_none()
    }

    /// The campaign because of which `asker` does not accept `device` of `user` at `now`.
    pub fn barring_campaign(
        &self,
        asker: Asker,
        user: &User,
        device: &Device,
        now: Timestamp,
    ) -> Option<(CampaignId, &Campaign)> {
        let mut due = self.campaigns().filter(|(_, it)| it.deadline <= now && it.binds(user));
        let (id, campaign) = due.find(|(_, campaign)| self.bars(campaign, asker, user, device))?;
        Some((id, campaign))
    }

    fn bars(&self, campaign: &Campaign, asker: Asker, user: &User, device: &Device) -> bool {
        let is_done = || campaign.standing(self.method_kinds(user)) == Some(Standing::Done);
        if matches!(campaign.goal, Goal::Add(_)) {
            let is_web = |id| self.client(id).is_some_and(|client| client.web().is_some());
            return matches!(asker, Asker::Client(id) if is_web(id)) && !is_done();
        }
        let method = self.holder_of_token(user, device).unwrap_or(device);
        if !MethodKind::of(method).is_some_and(|kind| campaign.ends(kind, method.created)) {
            return false;
        }
        match asker {
            Asker::Trial(_) => false,
            Asker::Client(PORTAL) | Asker::StepUp(_) | Asker::Event(CONSOLE) | Asker::HelpDesk => {
                is_done()
            }
            Asker::Client(_) | Asker::Event(_) | Asker::AdminTest => true,
        }
    }

    /// What the portal offers `user` at `now`. After a deadline, it offers no retired method, and a user who is
    /// late cannot trade the old method for a way in that no campaign ends.
    pub fn offers_to(&self, user: &User, now: Timestamp) -> BTreeSet<Offer> {
        let mut offers = self.settings.offers(user);
        for (_, campaign) in
            self.campaigns().filter(|(_, it)| it.deadline <= now && it.covers(user))
        {
            if let Goal::Retire { retired, .. } = campaign.goal {
                offers.remove(&retired.offer());
            }
            let is_late = campaign.standing(self.method_kinds(user)) == Some(Standing::Remaining);
            if is_late && campaign.goal != Goal::Enrol {
                offers.retain(|offer| {
                    ![Offer::Codes, Offer::Questions, Offer::Bypass].contains(offer)
                });
            }
        }
        offers
    }

    /// Whether `token`, which is in stock, is one that a campaign of `user` replaces. Enrolling it would make it
    /// look new. One that was never used is new, whenever it was imported.
    pub(crate) fn is_replaced_token(&self, user: &User, token: &Device) -> bool {
        let is_used = match token.oath() {
            Some(Oath::Totp(totp)) => totp.last_step.is_some(),
            Some(Oath::Hotp(hotp)) => hotp.next_counter > 0,
            None => false,
        };
        let mut own = self.campaigns().filter(|(_, it)| it.covers(user));
        is_used
            && own.any(|(_, it)| {
                it.goal == Goal::Replace(MethodKind::Token) && token.created < it.starts
            })
    }

    /// The app of `user` that shows the passcodes of `token`.
    fn holder_of_token<'a>(&'a self, user: &'a User, token: &Device) -> Option<&'a Device> {
        token.oath()?;
        let mut devices = self.devices_of(user).map(|(_, device)| &**device);
        devices.find(|app| app.token.as_ref().is_some_and(|own| own.key() == token.key()))
    }

    /// The exemptions of `policy` as they are for `user` at `client`. The earliest deadline of the user's
    /// enrolment campaigns ends every grace period but the portal's, and one of them may grant one.
    pub fn exemptions_for(
        &self,
        client: Option<ClientId>,
        policy: &ClientPolicy,
        user: &User,
    ) -> Exemptions {
        let own = policy.exemptions;
        let Some(client) = client.filter(|&id| built_in(id).is_none()) else { return own };
        let campaigns = || self.enrolment_campaigns().filter(|it| it.covers(user));
        let Some(deadline) = campaigns().map(|it| it.deadline).min() else { return own };
        let is_granted = campaigns().any(|it| it.grants_grace(client, policy));
        let unenrolled_until =
            if is_granted { Some(deadline) } else { own.unenrolled_until.min(Some(deadline)) };
        Exemptions { unenrolled_until, ..own }
    }

    /// Until when campaigns grant any of their members a grace period at `client`.
    pub fn campaign_grace(&self, client: ClientId, policy: &ClientPolicy) -> Option<Timestamp> {
        let granting = self.enrolment_campaigns().filter(|it| it.grants_grace(client, policy));
        granting.map(|campaign| campaign.deadline).max()
    }

    /// Whether a campaign grants a grace period to somebody who may have had none in `earlier`.
    pub(crate) fn has_new_campaign_grace(&self, earlier: &Self) -> bool {
        self.campaigns().any(|(id, new)| {
            let is_no_wider = |old: &Campaign| {
                old.groups == new.groups
                    && old.deadline >= new.deadline
                    && new.grace_clients.iter().all(|client| old.grace_clients.contains(client))
            };
            !new.grace_clients.is_empty()
                && new.deadline > self.time
                && !earlier.campaign(id).is_some_and(|old| is_no_wider(old))
        })
    }

    fn enrolment_campaigns(&self) -> impl Iterator<Item = &Campaign> {
        self.campaigns().map(|(_, campaign)| &**campaign).filter(|it| it.goal == Goal::Enrol)
    }
}

impl Campaign {
    /// Where a legacy server checks the users without a method, a grace period would let them skip it.
    fn grants_grace(&self, client: ClientId, policy: &ClientPolicy) -> bool {
        self.grace_clients.contains(&client) && policy.old_server.is_none()
    }
}
