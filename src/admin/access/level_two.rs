//! Protects a cluster whose upgrade is not finished.
//!
//! At feature level 2, `apply` must decide as the released nodes do: it revokes nothing early, blocks
//! the last owner at her own word, and announces only people's own changes. So nodes make up for that
//! with further commands: the proposing node at once, and the leader for all other changes. If the node
//! dies in between, it is not done.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio_util::sync::CancellationToken;
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::access::actor::Actor;
use watchword_core::command::{
    EndSessions, GrantBypass, InviteApp, UnblockUser, WithdrawInvitation,
};
use watchword_core::history::event::{BY_USER, UserEventKind};
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::{Command, Refusal};

use super::owner::Transition;
use crate::{ActorContext, Admin, AdminError};

/// Pause between two looks of the leader at what has changed.
const LOOK: Duration = Duration::from_secs(1);
/// The name under which the history shows these commands.
const BY: &str = "the cluster";

impl Admin {
    /// Makes up for the changes of other nodes and of logins, until `stop` or the end of the upgrade.
    #[compiled_here]
    pub async fn guard_unfinished_upgrade(self, stop: CancellationToken) {
        let (mut look, mut earlier) = (tokio::time::interval(LOOK), None);
        while stop.run_until_cancelled(look.tick()).await.is_some() {
            let rules = self.cluster.look(State::rules);
            if rules.revokes_early {
                return;
            }
            // Only a fresh state will do: entries that are replayed after a start are no news.
            let now = if rules.has_sessions && self.replica.leads() {
                self.cluster.read().await.ok()
            } else {
                None
            };
            let Some((before, after)) = std::mem::replace(&mut earlier, now.clone()).zip(now)
            else {
                continue;
            };
            let change = Transition { before, after };
            if let Err(error) = self.make_up_for(&change).await {
                tracing::warn!(error = chain(&error), "cannot revoke what a change has made void");
            }
            self.send_without_links(change.after.missing_notices(&change.before));
        }
    }

    /// Proposes what `apply` would have done about this change at the newest feature level.
    pub(crate) async fn make_up_for(&self, change: &Transition) -> Result<(), AdminError> {
        if change.after.rules().revokes_early {
            return Ok(());
        }
        let changed = change.after.people().changed_since(&change.before.people());
        let mut commands = change.withdrawals();
        commands.extend(changed.into_iter().flat_map(|user| change.after_block(user)));
        for command in commands {
            let signed = ActorContext::node(self.node()).sign(&self.cluster, command)?;
            match self.replica.propose_alone(signed).await {
                Ok(()) | Err(AdminError::Refused(Refusal::UserUnknown)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}

impl Transition {
    /// Ends the sessions of a user who is or was shut out, and unblocks the last owner.
    fn after_block(&self, user: UserId) -> Vec<Command> {
        let Self { before, after } = self;
        let mut commands = Vec::new();
        let is_open = |id| after.accesses().get(id).is_some_and(|it| it.is_open(after.time()));
        if !(before.is_admitted(user) && after.is_admitted(user))
            && before.accesses().sessions_of(user).any(is_open)
        {
            commands.push(EndSessions { user }.into());
        }
        let block = after.user(user).and_then(|user| user.block_at(after.time()));
        if block.is_some_and(|block| &*block.by == BY_USER)
            && before.is_admitted(user)
            && before.is_last_owner(user)
        {
            let reason = "the last owner is never blocked".into();
            commands.push(UnblockUser { user, reason, by: BY.into() }.into());
        }
        commands
    }

    /// Withdraws the invitations and bypasses that the change has left, but should have ended. Only
    /// the record of events knows their issuers, by name.
    fn withdrawals(&self) -> Vec<Command> {
        let Self { before, after } = self;
        let now = after.time();
        let invitation = |state: &State, user| state.activations().of_user(user, now).copied();
        let bypass = |state: &State, user| Some(state.user(user)?.bypass_at(now)?.revision);
        let (mut invitations, mut bypasses) = (BTreeMap::new(), BTreeMap::new());
        for event in before.events().iter() {
            let user = event.user;
            match event.kind {
                UserEventKind::AppInvited if invitation(after, user).is_some() => {
                    invitations.insert(user, &*event.by);
                }
                UserEventKind::Bypassed { until, .. } if until > now => {
                    bypasses.insert(user, &*event.by);
                }
                _ => {}
            }
        }
        invitations.retain(|&user, by| {
            invitation(before, user) == invitation(after, user) && self.ends_right(by, user)
        });
        bypasses.retain(|&user, by| {
            let is_left = bypass(after, user).is_some_and(|it| bypass(before, user) == Some(it));
            is_left && self.ends_right(by, user)
        });
        let invitations = invitations.into_keys().map(|user| WithdrawInvitation { user }.into());
        let bypasses = bypasses.into_keys().map(|user| {
            GrantBypass { user, reason: "withdrawn".into(), by: BY.into(), for_ms: 0 }.into()
        });
        invitations.chain(bypasses).collect()
    }

    /// Whether the change shuts `user` out, or ends the right of the issuer `by` to help this user.
    fn ends_right(&self, by: &str, user: UserId) -> bool {
        let Self { before, after } = self;
        if before.is_admitted(user) && !after.is_admitted(user) {
            return true;
        }
        // With `--as`, the name is followed by the user of the host in brackets.
        let name = by.split_once(" (").map_or(by, |(name, _)| name);
        match before.find_user(name).ok().flatten().filter(|id| !before.grants(*id).is_empty()) {
            Some(issuer) => {
                let actor = Actor::Administrator { user: issuer, through: "".into() };
                let may = |state: &State| {
                    state.check_permission(&actor, InviteApp::PERMISSION, Some(user)).is_ok()
                };
                may(before) && !may(after)
            }
            None => before.grants(user).is_empty() && !after.grants(user).is_empty(),
        }
    }
}
