//! Lets one node send a reminder; see [`crate::user::reminder`].

use crate::command::{Apply, Moment, Refusal};
use crate::history::record::{Event, FieldChange, Record};
use crate::id::UserId;
use crate::node::NodeId;
use crate::state::State;
use crate::user::activation::{Activation, CodeDigest};
use crate::user::reminder::{CodeSeed, Reminder};

/// Counts a reminder that is due, and makes its code if the earlier one has expired. The outbox has its record by
/// then, and sends it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClaimReminder {
    /// The person.
    pub user: UserId,
    /// The node that will send the mail.
    pub node: NodeId,
    /// The digest of the code in the mail. If the person has no invitation, this makes one for the portal.
    pub digest: CodeDigest,
    /// The seed of that code.
    pub seed: CodeSeed,
}

impl Apply for ClaimReminder {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { user, node, digest, seed } = *self;
        let is_due = state.next_reminder(user, at.now).is_some_and(|due| due <= at.now);
        let due = state.reminder(user).filter(|_| is_due);
        let earlier = *due.ok_or(Refusal::NoChange)?;
        let about = state.user(user).ok_or(Refusal::UserUnknown)?.name.text();
        let automatic = match state.activations.of_user(user, at.now) {
            Some(open) if open.digest == digest => earlier.automatic,
            // A code that somebody has got in another way stays.
            Some(_) => return Err(Refusal::NoChange),
            None if state.invitation_room(at.now) == 0 => return Err(Refusal::NoChange),
            None => {
                let issuer = earlier.issuer;
                let expires = state.capped_expiry(issuer, at.now.plus_ms(earlier.for_ms));
                let portal_only_from = Some(at.now);
                state.invite(Activation {
                    issuer,
                    portal_only_from,
                    ..Activation::new(digest, user, expires)
                });
                Some(digest)
            }
        };
        let count = earlier.count.saturating_add(1);
        state
            .activations
            .reminders
            .insert(user, Reminder { seed, mailed: at.now, count, automatic, ..earlier });
        let after = Some(count.to_string().into());
        state.add_record(Record::Event(Box::new(Event {
            about,
            user: Some(user),
            changes: vec![FieldChange { field: "reminders".into(), before: None, after }],
            ..Event::by_node(node, "user.remind", at.now)
        })));
        Ok(())
    }
}
