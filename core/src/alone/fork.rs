//! The copy of the state on which a deputy decides alone.
//!
//! It takes the commands of logins and no others, and applies them by the same code as the cluster.
//! It is never stored. What the cluster must learn of it goes into the journal.

use super::{JournalEntry, JournalItem, Terms};
use crate::command::{Command, Moment, apply_effect};
use crate::id::{ClusterId, DeviceId, UserId};
use crate::limits::ALONE_FAILURES_MAX;
use crate::login::attempt::Asker;
use crate::mutant::Mutant;
use crate::node::NodeId;
use crate::settings::Value;
use crate::state::State;
use crate::time::Timestamp;

/// What a fork has beyond a state.
#[derive(Clone)]
pub(crate) struct Fork {
    id: ClusterId,
    pub(super) deputy: NodeId,
    pub(super) resumption: Option<Resumption>,
    /// What has happened since the deputy last took it.
    journal: Vec<JournalItem>,
}

/// What a deputy knows beyond its state when it forks it.
pub struct ForkOrigin {
    /// The deputy.
    pub deputy: NodeId,
    /// Drawn at random; see [`State::decider_id`].
    pub id: ClusterId,
    /// The deputy's clock.
    pub now: Timestamp,
    /// The steps for which it has given notes.
    pub noted: Vec<(DeviceId, u64)>,
    /// The tokens of a release that it has proposed, and that may have been committed.
    pub released: Vec<DeviceId>,
    /// The entries of its journal that may not have reached the cluster.
    pub journal: Vec<JournalEntry>,
    /// `None`: this process has taken the lease itself.
    pub resumption: Option<Resumption>,
}

/// What a deputy must leave alone when it resumes the lease of an earlier process. Either bound is enough:
/// the first needs a current disk, and the second a correct clock.
#[derive(Clone, Copy, Debug)]
pub struct Resumption {
    /// Earlier processes may have given notes for all steps before this time.
    pub noted_until: Timestamp,
    /// When this process started. Whatever was valid then may have been used.
    pub started: Timestamp,
}

impl State {
    /// This state as a deputy decides on it alone. This looks at all users.
    #[must_use]
    pub fn forked(mut self, origin: ForkOrigin) -> Self {
        let ForkOrigin { deputy, id, now, noted, released, journal, resumption } = origin;
        self.time = self.time.max(now);
        if !Mutant::KeepChallengesAlone.is_active() {
            // The cluster may take the answers to these.
            self.open_challenges = Default::default();
            self.unfinished = Default::default();
            self.accepted_logins = Default::default();
            self.burst_answers = Default::default();
        }
        // So their users are asked for a second factor, and not refused.
        self.users_with_bypass().into_iter().for_each(|user| self.remove_bypass(user));
        self.access_passes = Default::default();
        self.limit_guesses();
        if !Mutant::ForgetNotes.is_active() {
            noted.into_iter().for_each(|(token, step)| self.use_up_step(token, step));
        }
        for token in &released {
            self.leases.tokens.remove(token);
        }
        let handed_in = self.leases.of(deputy).map(|lease| lease.handed_in).unwrap_or_default();
        let at = Moment { index: 0, now: self.time, stamped: now, issuer: None };
        for entry in journal.iter().filter(|entry| entry.place > handed_in) {
            apply_effect(&mut self, at, &entry.item);
        }
        self.fork = Some(Box::new(Fork { id, deputy, resumption, journal: Vec::new() }));
        self
    }

    /// The cluster goes on counting by itself, so the deputy's share is small.
    fn limit_guesses(&mut self) {
        let limits = [
            ("lockout.password_failures", self.settings.password_failures()),
            ("lockout.passcode_failures", self.settings.passcode_failures()),
        ];
        // Zero never locks.
        for (key, failures) in limits.into_iter().filter(|(_, failures)| *failures != 0) {
            let share = Value::Integer(failures.min(ALONE_FAILURES_MAX));
            self.settings.values.insert(key.into(), share);
        }
        let half = Value::Integer(self.settings.guess_budget() / 2);
        self.settings.values.insert("lockout.guess_budget".into(), half);
    }

    /// Whether this is a fork.
    pub fn is_fork(&self) -> bool {
        self.fork.is_some()
    }

    /// What a challenge names as its maker, so that nobody else takes its answer: the cluster, or
    /// this fork.
    pub fn decider_id(&self) -> ClusterId {
        match &self.fork {
            Some(fork) => fork.id,
            None => self.gap_state.decider.unwrap_or_else(|| self.nodes.cluster()),
        }
    }

    /// Whether this state decides the logins of `user` for `asker`. A fork decides only what the
    /// terms of its lease cover.
    pub fn decides_for(&self, asker: Asker, user: Option<UserId>) -> bool {
        let Some(fork) = &self.fork else { return true };
        let covers = |terms: &Terms| {
            matches!(asker, Asker::Client(client) if terms.cover_client(self, client))
                && match user.and_then(|user| self.user(user)) {
                    Some(user) => terms.cover_user(user),
                    // Otherwise a refusal would tell a name that is unknown from that of an outsider.
                    None => terms.groups.is_empty(),
                }
        };
        self.leases.of(fork.deputy).and_then(|lease| lease.terms.as_ref()).is_some_and(covers)
    }

    /// Notes something for the journal, if this is a fork.
    pub(crate) fn journal(&mut self, item: impl FnOnce() -> JournalItem) {
        if let Some(fork) = &mut self.fork {
            fork.journal.push(item());
        }
    }

    /// Takes what has happened on this fork since the last call. The caller writes it to disk before
    /// anybody sees the state.
    pub fn take_journal(&mut self) -> Vec<JournalItem> {
        // The cluster makes the records.
        self.take_records();
        self.fork.as_mut().map(|fork| std::mem::take(&mut fork.journal)).unwrap_or_default()
    }
}

impl Command {
    /// Whether a fork takes it.
    pub fn works_alone(&self) -> bool {
        matches!(
            self,
            Self::Conclude(_)
                | Self::ConcludeAll(_)
                | Self::StartChallenge(_)
                | Self::AnswerChallenge(_)
                | Self::HoldReply(_)
        )
    }
}
