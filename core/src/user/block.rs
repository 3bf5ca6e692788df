//! When a block ends: only at an end that somebody has given, and never earlier because of another block.

use std::sync::Arc;

use crate::command::BlockUser;
use crate::history::event::BY_USER;
use crate::id::UserId;
use crate::limits::TEXT_BYTES_MAX;
use crate::mutant::Mutant;
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};
use crate::user::Block;

/// How long a block lasted up to release 1.1 if nobody gave an end.
const FORMER_DEFAULT_MS: u64 = 90 * DAY_MS;

impl State {
    /// How long a block lasts whose request names no end. `None`: until somebody unblocks the user.
    pub fn default_block_ms(&self) -> Option<u64> {
        match self.settings.block_days() {
            0 if Mutant::ExpireBlocks.is_active() => Some(FORMER_DEFAULT_MS),
            0 => None,
            days => Some(days * DAY_MS),
        }
    }

    /// `request`, extended to the end of the user's present block if that lasts longer. The earlier reason
    /// then stays too, because the administrator who unblocks the user must know it.
    pub fn without_shortening(&self, mut request: BlockUser, now: Timestamp) -> BlockUser {
        let present = self.user(request.user).and_then(|user| user.block_at(now));
        let (Some(present), Some(for_ms)) = (present, request.for_ms) else { return request };
        let left_ms = present.until.map(|until| until.ms_since(now));
        // `apply` refuses a blank reason.
        if left_ms.is_some_and(|left_ms| left_ms <= for_ms) || request.reason.trim().is_empty() {
            return request;
        }
        let both = format!("{}; {}", present.reason, request.reason);
        request.reason = if present.reason.contains(&*request.reason) || both.len() > TEXT_BYTES_MAX
        {
            present.reason.clone()
        } else {
            both.into()
        };
        BlockUser { for_ms: left_ms, ..request }
    }

    /// The blocked users whose blocks lose their ends when the upgrade from release 1.1 is finished. It reads
    /// all users.
    pub fn users_with_default_block_end(&self) -> Vec<UserId> {
        if self.rules().keeps_blocks {
            return Vec::new();
        }
        let users =
            self.users.iter().filter(|(_, user)| self.has_default_end(user.block.as_deref()));
        users.map(|(&id, _)| id).collect()
    }

    /// Removes those ends, also from users who could be restored. Call it before the feature level rises.
    pub(crate) fn remove_default_block_ends(&mut self) {
        for id in self.users_with_default_block_end() {
            if let Some(block) = self.user_mut(id).and_then(|user| user.block.as_mut()) {
                block.until = None;
            }
        }
        let deleted =
            self.deleted_users().filter(|(_, it)| self.has_default_end(it.user.block.as_deref()));
        for id in deleted.map(|(id, _)| id).collect::<Vec<_>>() {
            let entry = self.deleted.users.get_mut(&id).map(Arc::make_mut);
            if let Some(block) = entry.and_then(|entry| entry.user.block.as_mut()) {
                block.until = None;
            }
        }
    }

    /// A record does not say who chose its end, so its length must tell. A bulk action counted the days from
    /// its preview, and the clocks of nodes differ a little.
    fn has_default_end(&self, block: Option<&Block>) -> bool {
        let Some(&Block { ref by, since, until: Some(until), .. }) = block else { return false };
        let lengths = FORMER_DEFAULT_MS - DAY_MS + 60_000..FORMER_DEFAULT_MS + 60_000;
        let is_chosen =
            self.settings.block_days() * DAY_MS == FORMER_DEFAULT_MS || **by == *BY_USER;
        until > self.time && lengths.contains(&until.ms_since(since)) && !is_chosen
    }
}
