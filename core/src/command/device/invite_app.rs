//! Invites a user to enrol an app.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::history::event::UserEventKind;
use crate::id::{DeviceId, UserId};
use crate::outbox::{MessageId, Priority, QUEUE_MS, Topic};
use crate::state::State;
use crate::time::DAY_MS;
use crate::user::activation::{Activation, CodeDigest};
use crate::user::reminder::CodeSeed;

/// Stores a code that enrols an app. If it is the one that the user has, that lasts longer, and allows what
/// it did.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InviteApp {
    /// Digest of the code.
    pub digest: CodeDigest,
    /// The user whose app it will be.
    pub user: UserId,
    /// The administrator who does it.
    pub by: Arc<str>,
    /// How long the code is valid, in milliseconds.
    pub for_ms: u64,
    /// The user's old phone, which ends when the app is there.
    pub replaces: Option<DeviceId>,
    /// Whether the code also lets a guest choose a local password.
    pub chooses_password: bool,
    /// The seed of the code.
    pub seed: Option<CodeSeed>,
    /// The priority with which the outbox emails it. `None`: it does not.
    pub email: Option<Priority>,
}

impl InviteApp {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for InviteApp {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { digest, user, ref by, for_ms, replaces, chooses_password, seed, email } = *self;
        let record = state.user(user).ok_or(Refusal::UserUnknown)?;
        if replaces.is_some_and(|old| !record.devices.contains(&old)) {
            return Err(Refusal::DeviceUnknown);
        }
        if let Some(reason) = state.password_choice_obstacle(record).filter(|_| chooses_password) {
            return Err(Refusal::NoPasswordChoice(reason.into()));
        }
        if !state.invitation_ms().contains(&for_ms) {
            return Err(Refusal::ActivationTooLong);
        }
        let expires = state.capped_expiry(at.issuer, at.now.plus_ms(for_ms));
        // If the first link has not arrived, the next one still replaces the old phone.
        let replaces = replaces.or_else(|| state.activations.of_user(user, at.now)?.replaces);
        // For a day an app takes the code: programs and help desks hand it to somebody who waits.
        let is_for_portal = for_ms > DAY_MS && replaces.is_none() && state.can_use_portal(user);
        let portal_only_from = if state.invites_only_to_portal(record) || chooses_password {
            Some(at.now)
        } else {
            is_for_portal.then(|| at.now.plus_ms(DAY_MS))
        };
        let open = state.activations.of_user(user, at.now).copied();
        let repeated = open.filter(|it| it.digest == digest && seed.is_some());
        let may_edit =
            at.issuer.is_some_and(|it| state.permits(it, Permission::EditUsers, Some(user)));
        // Extending a guest's code takes the same permission as creating one.
        let keeps_expiry = repeated.is_some_and(|it| it.chooses_password) && !may_edit;
        let email = email.map(|priority| if keeps_expiry { Priority::Requested } else { priority });
        let mut invitation = match repeated {
            Some(open) if keeps_expiry => Activation { seed, ..open },
            Some(open) => Activation {
                expires: state.capped_expiry(open.issuer, expires).max(open.expires),
                seed,
                nominal_expiry: open.nominal_expiry.or(Some(open.expires)),
                ..open
            },
            None => Activation {
                replaces,
                issuer: at.issuer,
                portal_only_from,
                chooses_password,
                seed,
                ..Activation::new(digest, user, expires)
            },
        };
        if repeated.is_some() {
            invitation.repeats = invitation.repeats.saturating_add(1);
        }
        if email == Some(Priority::Bulk) {
            let latest = state.capped_expiry(invitation.issuer, expires.plus_ms(QUEUE_MS));
            invitation.nominal_expiry.get_or_insert(expires);
            invitation.expires = invitation.expires.max(latest);
        }
        state.invite(invitation);
        if let Some(priority) = email {
            state.outbox.queue(MessageId::to(user, Topic::Invitation), priority, None, at.now);
        }
        if chooses_password && state.rules().has_outbox {
            state.guests.insert(user, ());
        }
        state.record_event(at.now, user, by, UserEventKind::AppInvited);
        Ok(())
    }
}

impl Audited for InviteApp {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        // Anyone who sees the code can then sign in as the user.
        if self.chooses_password {
            state.check_permission(actor, Permission::EditUsers, Some(self.user))?;
        }
        state.check_permission(actor, Self::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        "user.invite"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::user(state, self.user)
    }
}
