//! The codes of invitations, by which users enrol an app, or sign in to the portal to add any method.
//!
//! Only the user gets the code itself; the state keeps a digest. A code adds one method, within the
//! time that [`State::invitation_ms`] allows.
//!
//! The portal wants the password with the code, but the app does not. So the app takes only the code of a
//! user who has no password. If an administrator lets it take others, too, a code that lies in a mailbox
//! for weeks is still only for the portal, unless that is a dead end for its user.

use std::ops::RangeInclusive;

use crate::access::revocation::Issuer;
use crate::campaign::outreach::CampaignCode;
use crate::client::{PORTAL, Source};
use crate::id::{DeviceId, UserId};
use crate::limits::{ACTIVATION_MS, ACTIVATIONS_MAX, USERS_MAX};
use crate::outbox::{MessageId, Topic};
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};
use crate::user::User;
use crate::user::first_method::InvitationRequests;
use crate::user::method_kind::MethodKind;
use crate::user::reminder::{CodeSeed, Reminder};

/// A digest of a code. Only nodes can make it.
pub type CodeDigest = [u8; 32];

/// One code that can be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Activation {
    /// The digest of the code.
    pub digest: CodeDigest,
    /// The user whose app it enrols.
    pub user: UserId,
    /// When it expires.
    pub expires: Timestamp,
    /// The device that ends when the code has enrolled an app.
    pub replaces: Option<DeviceId>,
    /// Whose right it depends on.
    pub issuer: Option<Issuer>,
    /// From then on it counts only in the portal, with the password. `None`: an app always takes it.
    pub portal_only_from: Option<Timestamp>,
    /// The campaign whose email or letter has it.
    pub campaign: Option<CampaignCode>,
    /// Whether it lets a guest choose a local password.
    pub chooses_password: bool,
    /// The emails with it that its user has requested in the portal.
    pub requests: Option<InvitationRequests>,
    /// From this the nodes derive the code again, for its email or a letter.
    pub seed: Option<CodeSeed>,
    /// When it would have expired, had its email not waited or been repeated. A review knows it by this time.
    pub nominal_expiry: Option<Timestamp>,
    /// How often an administrator has issued it again. A review knows each of these changes by the count.
    pub repeats: u32,
}

impl Activation {
    /// A code that nobody has issued, and that an app takes.
    pub(crate) fn new(digest: CodeDigest, user: UserId, expires: Timestamp) -> Self {
        Self {
            digest,
            user,
            expires,
            replaces: None,
            issuer: None,
            portal_only_from: None,
            campaign: None,
            chooses_password: false,
            requests: None,
            seed: None,
            nominal_expiry: None,
            repeats: 0,
        }
    }

    /// Whether only the portal takes the code at `now`, whatever the settings say by then.
    pub fn needs_password(&self, now: Timestamp) -> bool {
        self.portal_only_from.is_some_and(|from| from <= now)
    }
}

/// All codes that can be used: one for each user at most.
#[derive(Clone, Default)]
pub struct Activations {
    by_digest: OrdMap<CodeDigest, Activation>,
    by_user: OrdMap<UserId, CodeDigest>,
    by_expiry: OrdMap<(Timestamp, CodeDigest), ()>,
    /// They outlast the codes, but end with each withdrawal.
    pub(crate) reminders: OrdMap<UserId, Reminder>,
}

impl Activations {
    /// Returns the code with this digest, if it is valid at `now`.
    pub fn get(&self, digest: &CodeDigest, now: Timestamp) -> Option<&Activation> {
        self.by_digest.get(digest).filter(|activation| activation.expires > now)
    }

    /// Returns the code of `user`, if one is valid at `now`.
    pub fn of_user(&self, user: UserId, now: Timestamp) -> Option<&Activation> {
        self.get(self.by_user.get(&user)?, now)
    }

    /// Whether there is a code for `user`.
    pub fn invites(&self, user: UserId, now: Timestamp) -> bool {
        self.of_user(user, now).is_some()
    }

    /// How many codes are valid at `now`.
    pub(crate) fn valid_count(&self, now: Timestamp) -> usize {
        let expired = self.by_expiry.iter().take_while(|((expires, _), ())| *expires <= now);
        self.by_digest.len().saturating_sub(expired.count())
    }

    /// Adds a code in place of the user's earlier one. Removes the codes that have expired at
    /// `now`; if there are still more than `max`, also those that expire first.
    fn invite(&mut self, activation: Activation, now: Timestamp, max: usize) {
        self.forget_code_of(activation.user);
        self.insert(activation);
        while let Some(&(expires, digest)) = self.by_expiry.get_min().map(|(key, ())| key) {
            if expires > now && self.by_digest.len() <= max {
                break;
            }
            // If two users had got the same code, the index would have an entry without a record.
            self.by_expiry.remove(&(expires, digest));
            self.forget(&digest);
        }
    }

    /// Ends the code and the reminders of `user`.
    pub(crate) fn withdraw(&mut self, user: UserId) {
        self.forget_code_of(user);
        self.end_reminders(user);
    }

    /// Ends all codes, but not their reminders.
    pub(crate) fn forget_codes(&mut self) {
        *self = Self { reminders: self.reminders.clone(), ..Self::default() };
    }

    /// Ends the reminders of `user`.
    pub(crate) fn end_reminders(&mut self, user: UserId) {
        self.reminders.remove(&user);
    }

    fn forget_code_of(&mut self, user: UserId) {
        if let Some(&digest) = self.by_user.get(&user) {
            self.forget(&digest);
        }
    }

    fn insert(&mut self, activation: Activation) {
        let Activation { digest, user, expires, .. } = activation;
        self.by_user.insert(user, digest);
        self.by_expiry.insert((expires, digest), ());
        self.by_digest.insert(digest, activation);
    }

    pub(crate) fn forget(&mut self, digest: &CodeDigest) {
        let Some(activation) = self.by_digest.remove(digest) else { return };
        self.by_user.remove(&activation.user);
        self.by_expiry.remove(&(activation.expires, *digest));
    }

    /// Sets the device that ends when this code has enrolled an app.
    pub(crate) fn set_replaced(&mut self, digest: &CodeDigest, old: DeviceId) {
        if let Some(activation) = self.by_digest.get_mut(digest) {
            activation.replaces = Some(old);
        }
    }

    pub(crate) fn end_password_choice(&mut self, digest: &CodeDigest) {
        if let Some(activation) = self.by_digest.get_mut(digest) {
            activation.chooses_password = false;
        }
    }

    /// Returns all codes, by digest.
    pub fn iter(&self) -> impl Iterator<Item = &Activation> {
        self.by_digest.iter().map(|(_, activation)| activation)
    }

    pub(crate) fn from_records(records: Vec<Activation>) -> Self {
        let mut activations = Self::default();
        for activation in records {
            activations.forget(&activation.digest);
            activations.insert(activation);
        }
        activations
    }
}

impl State {
    /// Adds a code in place of the user's earlier one.
    pub(crate) fn invite(&mut self, activation: Activation) {
        let Activation { user, digest, .. } = activation;
        // Nobody has asked for an email with the new code.
        if self.activations.by_user.get(&user) != Some(&digest) {
            self.outbox.messages.remove(&MessageId::to(user, Topic::Invitation));
        }
        let max = self.invitations_max();
        self.activations.invite(activation, self.time, max);
    }

    /// Lets an invitation that has waited among bulk last from now on, because its email goes out now.
    pub(crate) fn restart_queued_invitation(&mut self, user: UserId) {
        let Some(&open) = self.activations.of_user(user, self.time) else { return };
        let Some(nominal) = open.nominal_expiry else { return };
        let usual = self.time.plus_ms(self.settings.invitation_days() * DAY_MS);
        let of_campaign = open.campaign.and_then(|it| self.code_expiry(it.campaign, open.issuer));
        let expires = of_campaign.unwrap_or_else(|| self.capped_expiry(open.issuer, usual));
        self.invite(Activation { expires: expires.max(nominal), ..open });
    }

    /// Lists the queued invitations as failed whose codes have just ended without anybody revoking them.
    pub(crate) fn void_queued_invitations(&mut self) {
        let queued =
            self.outbox.messages().map(|(id, _)| id).filter(|id| id.topic == Topic::Invitation);
        let has_ended =
            |id: &MessageId| id.user.is_some_and(|it| !self.activations.invites(it, self.time));
        for id in queued.filter(has_ended).collect::<Vec<_>>() {
            self.outbox.void(id, self.time);
        }
    }

    /// Whether `id` was invited as a guest, and has yet to choose a password. Any other invitation would
    /// enrol a user who can never sign in.
    pub fn awaits_password(&self, id: UserId) -> bool {
        (self.guests.contains_key(&id) || self.has_guest_code(id))
            && self.user(id).is_some_and(|user| self.password_choice_obstacle(user).is_none())
    }

    /// Whether the code of `user` lets its holder choose the password.
    pub fn has_guest_code(&self, user: UserId) -> bool {
        self.activations.of_user(user, self.time).is_some_and(|it| it.chooses_password)
    }

    pub(crate) fn invitations_max(&self) -> usize {
        if self.rules().has_campaigns { USERS_MAX } else { ACTIVATIONS_MAX }
    }

    /// Why an invitation cannot let `user` choose a password.
    pub fn password_choice_obstacle(&self, user: &User) -> Option<&'static str> {
        if user.link.is_some() {
            Some("the user is synced from a directory")
        } else if user.password.is_some() {
            Some("the user already has a password")
        } else if user.has_enrolled {
            Some("the user has already enrolled; set a temporary password instead")
        } else if self.user_id(&user.name).is_some_and(|id| !self.grants(id).is_empty()) {
            Some("the user is an administrator; set a temporary password instead")
        } else if !self.portal_sources(user).contains(&Source::Local) {
            Some("the portal does not accept local passwords")
        } else {
            None
        }
    }

    fn portal_sources(&self, user: &User) -> &[Source] {
        self.client(PORTAL).map_or(&[], |it| it.policy.first_factor.sources_for(self, user))
    }

    /// How long an invitation may last, in milliseconds.
    pub fn invitation_ms(&self) -> RangeInclusive<u64> {
        match self.rules().invites_to_portal {
            true => ACTIVATION_MS,
            false => *ACTIVATION_MS.start()..=DAY_MS,
        }
    }

    /// Why the portal would be a dead end for `user`. Then an invitation leads to the app, which needs
    /// no password.
    pub fn portal_obstacle(&self, user: &User) -> Option<&'static str> {
        let invitation =
            self.user_id(&user.name).and_then(|id| self.activations.of_user(id, self.time));
        let has_password =
            user.password.is_some() || invitation.is_some_and(|it| it.chooses_password);
        let knows = |source: &Source| *source != Source::Local || has_password;
        let is_offered = |kind: MethodKind| self.settings.offers(user).contains(&kind.offer());
        if !self.rules().invites_to_portal {
            Some("the cluster upgrade is not finished")
        } else if !self.settings.is_portal_open(user) {
            Some("the portal is disabled for this user")
        } else if !MethodKind::ALL.into_iter().any(is_offered) {
            Some("no self-service methods are enabled for this user")
        } else if !self.portal_sources(user).iter().any(knows) {
            Some(
                "this user has no local password, and the portal does not use a directory for \
             primary authentication",
            )
        } else {
            None
        }
    }

    /// Whether no app takes the code of an invitation of `user`, because it needs the password, too.
    pub fn invites_only_to_portal(&self, user: &User) -> bool {
        match self.settings.invitation_needs_password() {
            0 => false,
            1 => true,
            _ => self.rules().guards_first_method && self.has_password(user),
        }
    }

    /// Whether `user` has a password, here or in a directory.
    pub fn has_password(&self, user: &User) -> bool {
        user.password.is_some()
            || self.own_source(user) != Source::Local
            || self.portal_sources(user).iter().any(|source| *source != Source::Local)
    }

    /// Whether only the portal takes `invitation` at `now`. The setting also covers codes from before it.
    pub fn is_portal_only(&self, invitation: &Activation, now: Timestamp) -> bool {
        invitation.needs_password(now)
            || self.user(invitation.user).is_some_and(|user| self.invites_only_to_portal(user))
    }

    /// Why `user` could use an invitation neither in the portal nor in the app.
    pub fn invitation_dead_end(&self, user: &User) -> Option<&'static str> {
        if self.invites_only_to_portal(user) { self.portal_obstacle(user) } else { None }
    }

    /// The old phone that ends when `user` adds a method in the portal: the invitation that replaces it
    /// cannot lead to the app.
    pub(crate) fn replaced_in_portal(&self, user: UserId) -> Option<DeviceId> {
        let invitation = self.activations.of_user(user, self.time)?;
        invitation.replaces.filter(|_| self.is_portal_only(invitation, self.time))
    }

    /// Whether `user` can add a method in the portal.
    pub(crate) fn can_use_portal(&self, user: UserId) -> bool {
        self.user(user).is_some_and(|user| self.portal_obstacle(user).is_none())
    }

    /// Whether the invitation of `user` outlasts a sign-in to the portal. It does until the first
    /// method or the new phone is there, so that somebody who is interrupted can open the link again.
    pub(crate) fn invitation_lasts(&self, user: UserId) -> bool {
        self.rules().invites_to_portal
            && (self.needs_method(user) || self.replaced_in_portal(user).is_some())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn activation(n: u8, user: u8, expires: u64) -> Activation {
        Activation::new([n; 32], UserId([user; 16]), Timestamp(expires))
    }

    #[test]
    fn a_user_has_one_code_and_what_has_lapsed_is_forgotten() {
        let mut activations = Activations::default();
        activations.invite(activation(1, 1, 10), Timestamp(0), ACTIVATIONS_MAX);
        activations.invite(activation(2, 1, 20), Timestamp(0), ACTIVATIONS_MAX);
        activations.invite(activation(3, 2, 30), Timestamp(0), ACTIVATIONS_MAX);
        let good = |activations: &Activations, n: u8, now: u64| {
            activations.get(&[n; 32], Timestamp(now)).is_some()
        };
        assert!(
            !good(&activations, 1, 0) && good(&activations, 2, 19) && !good(&activations, 2, 20)
        );
        activations.invite(activation(4, 3, 40), Timestamp(20), ACTIVATIONS_MAX);
        let kept: Vec<_> = activations.iter().map(|one| one.digest[0]).collect();
        assert_eq!(kept, [3, 4]);
        let same = Activations::from_records(activations.iter().copied().collect());
        assert!(same.iter().eq(activations.iter()) && same.by_expiry.len() == 2);
    }

    #[test]
    fn a_code_that_two_users_have_got_lapses_too() {
        let mut activations = Activations::default();
        activations.invite(activation(1, 1, 10), Timestamp(0), ACTIVATIONS_MAX);
        activations.invite(activation(1, 2, 30), Timestamp(0), ACTIVATIONS_MAX);
        activations.invite(activation(2, 3, 60), Timestamp(40), ACTIVATIONS_MAX);
        assert_eq!((activations.iter().count(), activations.by_expiry.len()), (1, 1));
    }
}
