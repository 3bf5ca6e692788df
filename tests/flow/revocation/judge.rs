//! Replays the node's log on a state of its own, and checks the rules around each entry.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, bail, ensure};
use watchword_core::id::UserId;
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::user::device::Oath;
use watchword_core::{Command, Entry, State};
use watchword_keys::Keyring;

use super::command;
use super::intent::{Author, Cause, Intent, Revocation, Scope};
use super::right::{Reader, Right, Secret, Vault};

/// A revocation without an end must still hold after this time.
const FAR_FUTURE_MS: u64 = 3_650 * DAY_MS;

pub(super) struct Judge {
    state: State,
    applied: u64,
    vault: Vault,
    rights: BTreeSet<Right>,
    revocations: Vec<Revocation>,
    /// Those with an end, even if they were lifted: an undo brings one back with its end.
    timed: Vec<Revocation>,
    /// The users whom acts have added.
    pub(super) users: BTreeSet<UserId>,
    /// For each key of a token: how many of its passcodes are used up.
    pub(super) used: BTreeMap<Secret, u64>,
    commands: BTreeSet<&'static str>,
}

impl Judge {
    /// `state` has the entries up to the index `applied`.
    pub(super) fn new(state: State, applied: u64, keys: &Keyring) -> Self {
        let mut vault = Vault::default();
        let rights = Reader { state: &state, keys, vault: &mut vault }.rights(state.time());
        Self {
            state,
            applied,
            vault,
            rights,
            revocations: Vec::new(),
            timed: Vec::new(),
            users: BTreeSet::new(),
            used: BTreeMap::new(),
            commands: BTreeSet::new(),
        }
    }

    /// The state after the last act that was judged.
    pub(super) fn state(&self) -> &State {
        &self.state
    }

    pub(super) fn rights(&self) -> &BTreeSet<Right> {
        &self.rights
    }

    pub(super) fn revocations(&self) -> &[Revocation] {
        &self.revocations
    }

    /// The commands that it has seen.
    pub(super) fn commands(&self) -> &BTreeSet<&'static str> {
        &self.commands
    }

    /// Checks the `entries` that an act with this `intent` has caused, each with its index.
    pub(super) fn judge(
        &mut self,
        intent: Intent,
        entries: Vec<(u64, Entry)>,
        keys: &Keyring,
    ) -> Result<()> {
        self.revocations.retain(|it| {
            let is_revised =
                matches!(it.author, Author::Import(_)) && intent.lifts_imported.contains(&it.cause);
            !intent.lifts.contains(&it.cause)
                && !is_revised
                && intent.lifts_all_by != Some(it.author)
        });
        for (index, entry) in entries {
            // A restart may write an entry again.
            if index > self.applied {
                let names = command::names(&entry.command);
                let checked = self.check_entry(&intent, index, &entry, keys);
                checked.with_context(|| format!("entry {index}, {names:?}"))?;
                self.commands.extend(names);
            }
        }
        self.timed.extend(intent.revokes.iter().filter(|it| it.until.is_some()).cloned());
        self.revocations.extend(intent.revokes);
        let now = self.state.time();
        self.check_revocations(&self.rights, now).context("when it was acknowledged")?;
        let later = now.plus_ms(FAR_FUTURE_MS);
        let rights = self.reader(keys).rights(later);
        self.check_revocations(&rights, later).context("years later")
    }

    /// Goes on with a restored `state`, which has the entries up to `applied`. It is judged like one entry.
    pub(super) fn resume(
        &mut self,
        intent: Intent,
        state: State,
        applied: u64,
        keys: &Keyring,
    ) -> Result<()> {
        let earlier = std::mem::replace(&mut self.state, state).time();
        self.applied = applied;
        self.check_rights(&intent, earlier, None, keys).context("in the restored state")?;
        self.judge(intent, Vec::new(), keys)
    }

    fn check_entry(
        &mut self,
        intent: &Intent,
        index: u64,
        entry: &Entry,
        keys: &Keyring,
    ) -> Result<()> {
        let earlier = self.state.time();
        self.state.apply(index, entry);
        self.applied = index;
        self.check_rights(intent, earlier, Some(&entry.command), keys)
    }

    /// Compares the rights with those of the time `earlier`. `cause` is the command in between, if it is one.
    fn check_rights(
        &mut self,
        intent: &Intent,
        earlier: Timestamp,
        cause: Option<&Command>,
        keys: &Keyring,
    ) -> Result<()> {
        let now = self.state.time();
        let rights = self.reader(keys).rights(now);
        let expired = self.timed.iter().filter(|it| it.holds_at(earlier) && !it.holds_at(now));
        let expired: Vec<_> = expired.map(|it| it.cause.scope()).collect();
        for gained in rights.difference(&self.rights) {
            if expired.iter().any(|scope| scope.contains(gained)) && now > earlier {
                continue;
            }
            ensure!(self.names(&intent.may_give, gained), "{gained:?} is given, but not named");
            ensure!(cause.is_none_or(command::may_widen), "this command must not give {gained:?}");
        }
        for lost in self.rights.difference(&rights) {
            ensure!(self.names(&intent.may_take, lost), "{lost:?} is lost, but not named");
        }
        self.check_revocations(&rights, now)?;
        self.rights = rights;
        self.check_tokens(keys)
    }

    fn names(&self, scopes: &[Scope], right: &Right) -> bool {
        let is_of_stranger = match right {
            Right::SignIn { user, .. } | Right::Role { user, .. } => !self.users.contains(user),
            // A token comes and goes with its user. Revocations guard those that must stay away.
            Right::Token(_) => return true,
            Right::ApiKey(_) | Right::SharedSecret(_) => false,
        };
        is_of_stranger && scopes.contains(&Scope::Strangers)
            || scopes.iter().any(|scope| scope.contains(right))
    }

    fn check_revocations(&self, rights: &BTreeSet<Right>, now: Timestamp) -> Result<()> {
        // The script of all operations gives its own users a bypass, which names them and waives any policy.
        let is_bypassed = |right: &Right| match right {
            Right::SignIn { user, .. } if !self.users.contains(user) => {
                self.state.user(*user).is_some_and(|it| it.bypass.is_some())
            }
            _ => false,
        };
        let is_years_later = now > self.state.time();
        for revocation in self.revocations.iter().filter(|it| it.holds_at(now)) {
            if matches!(revocation.cause, Cause::Expiring(_)) && !is_years_later {
                continue;
            }
            let scope = revocation.cause.scope();
            if let Some(right) = rights.iter().find(|it| scope.contains(it) && !is_bypassed(it)) {
                bail!("{right:?} exists despite {:?} by {:?}", revocation.cause, revocation.author);
            }
        }
        Ok(())
    }

    /// No key is in two tokens, and no used passcode is ahead of a token's counter.
    fn check_tokens(&mut self, keys: &Keyring) -> Result<()> {
        let state = self.state.clone();
        let mut seen = BTreeSet::new();
        for (id, device) in state.devices() {
            let Some(key) = self.reader(keys).key(id, device) else { continue };
            let Some(&used) = self.used.get(&key) else { continue };
            let Some(Oath::Hotp(hotp)) = device.oath() else { continue };
            ensure!(hotp.next_counter >= used, "used passcodes of {key:?} work again");
            ensure!(seen.insert(key.clone()), "two tokens have the key {key:?}");
        }
        Ok(())
    }

    pub(super) fn reader<'a>(&'a mut self, keys: &'a Keyring) -> Reader<'a> {
        Reader { state: &self.state, keys, vault: &mut self.vault }
    }
}

impl Revocation {
    fn holds_at(&self, now: Timestamp) -> bool {
        self.until.is_none_or(|until| now < until)
    }
}
