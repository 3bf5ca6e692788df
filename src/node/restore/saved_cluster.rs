//! The latest state that some backups lead to, ready to be restored. Everything here blocks.

use std::path::{Path, PathBuf};

use watchword_admin::saved_logs::{LogError, LogReport, RecordSpool, SavedLogs};
use watchword_backup::{Backups, FoundBase, Highest, ReplayLimit, Replayed, RestoreError};
use watchword_base::clock::{self, rfc3339};
use watchword_core::command::ErasePerson;
use watchword_core::gap::{Gap, GapCause};
use watchword_core::id::UserId;
use watchword_core::time::Timestamp;
use watchword_core::{Applied, Command, Entry, Refusal, State};
use zeroize::Zeroizing;

use super::RestoreRefusal;
use super::liveness::JournalWatch;

/// To which earlier state a restore goes back. It keeps later revocations.
pub enum GoBack {
    /// That of this time.
    ToTime(Timestamp),
    /// That in this base.
    ToBase(FoundBase),
}

/// A state from backups, at the newest feature level, with its logs.
pub struct SavedCluster {
    pub(super) logs: SavedLogs,
    pub(super) data_keys: Vec<Zeroizing<Vec<u8>>>,
    pub(super) highest: Highest,
    pub(super) journals: JournalWatch,
    pub(super) has_gone_back: bool,
    /// Which logs are intact.
    pub log_report: LogReport,
    /// The index of the last entry that was replayed.
    pub index: u64,
    /// The time of the state.
    pub restored_to: Timestamp,
    /// The backups have everything up to this time.
    pub last_known: Timestamp,
    /// The file with the last entry.
    pub source: PathBuf,
    /// Why the gap is long, whenever the cluster has stopped.
    pub doubts: Vec<String>,
    /// What else the operator should know.
    pub notes: Vec<String>,
}

impl SavedCluster {
    /// Replays `backups`. Their records wait in a nameless file in `directory`. With `trusts_clock`, times
    /// that lie ahead of this host's clock are put back.
    ///
    /// # Errors
    /// When they lead to no state, or to one that is known to be outdated.
    pub fn load(
        backups: &Backups,
        go_back: Option<&GoBack>,
        trusts_clock: bool,
        directory: &Path,
    ) -> Result<Self, RestoreRefusal> {
        let journals = JournalWatch::begin(backups.inventory.journal_paths());
        let mut spool = RecordSpool::in_directory(directory).map_err(LogError::Spool)?;
        let mut replayed = backups.replay(ReplayLimit::End, &mut |records| spool.add(records))?;
        if go_back.is_none() {
            check_usable(&replayed)?;
        }
        let mut logs = SavedLogs::of_replay(&backups.inventory, &mut replayed, spool)?;
        let later_changes = logs.later_changes()?;
        if later_changes > 0 {
            replayed.doubts.push(format!(
                "a later backup is missing: the saved logs record more changes ({later_changes})"
            ));
        }
        let log_report = logs.verify();
        logs.state.keep_history_from(log_report.first);
        let highest = backups.highest();
        let mut saved = Self {
            logs,
            data_keys: replayed.data_keys,
            highest: Highest { index: highest.index.max(replayed.index), ..highest },
            journals,
            has_gone_back: go_back.is_some(),
            log_report,
            index: replayed.index,
            restored_to: replayed.complete_until,
            last_known: replayed.complete_until,
            source: replayed.source,
            doubts: replayed.doubts,
            notes: replayed.notes,
        };
        saved.notes.extend(upgrade(&mut saved.logs.state, &mut saved.highest.index)?);
        saved.repeat_erasures();
        saved.logs.add_new_records()?;
        if let Some(go_back) = go_back {
            saved.go_back(backups, go_back)?;
        }
        saved.check_clock(trusts_clock)?;
        Ok(saved)
    }

    /// The state.
    pub fn state(&self) -> &State {
        &self.logs.state
    }

    /// Whether the backups have any saved logs.
    pub fn has_saved_logs(&self) -> bool {
        self.logs.has_folders()
    }

    /// What it has missed, if the cluster has `stopped_at` that time.
    pub fn gap(&self, stopped_at: Option<Timestamp>) -> Gap {
        Gap {
            cause: GapCause::Restore,
            last_known: self.last_known,
            stopped_at,
            noticed: clock::now(),
            doubts: self.doubts.iter().map(|doubt| doubt.as_str().into()).collect(),
            source: self.source.display().to_string().into(),
        }
    }

    /// The saved logs may be newer than the state, and know of further erasures.
    fn repeat_erasures(&mut self) {
        let state = &mut self.logs.state;
        let erased = state.history().erased().map(|(user, _)| user);
        let revived: Vec<UserId> = erased.filter(|user| state.user(*user).is_some()).collect();
        for user in revived {
            let name = state.own_name(user).to_string();
            if let Err(refusal) = apply(state, &mut self.highest.index, ErasePerson { user }.into())
            {
                self.notes.push(format!(
                    "{name} was erased after the backup; erase this user again ({refusal})"
                ));
                self.doubts.push("a user who was erased after the backup is back".to_owned());
            }
        }
    }

    fn go_back(&mut self, backups: &Backups, go_back: &GoBack) -> Result<(), RestoreRefusal> {
        let ignore = &mut |_| Ok(());
        let (mut earlier, time) = match go_back {
            GoBack::ToTime(time) => (backups.replay(ReplayLimit::Time(*time), ignore)?, *time),
            GoBack::ToBase(base) => {
                let limit = ReplayLimit::Index(base.header.index);
                (backups.replay_from(base, backups.open(base)?, limit, ignore)?, base.created())
            }
        };
        check_usable(&earlier)?;
        self.index = earlier.index;
        self.restored_to =
            if earlier.is_at_limit { time } else { earlier.complete_until.min(time) };
        self.doubts
            .push(format!("changes after {} were undone on request", rfc3339(self.restored_to)));
        self.data_keys.append(&mut earlier.data_keys);
        upgrade(&mut earlier.state, &mut earlier.index)?;
        self.logs.state = std::mem::take(&mut self.logs.state).rewound(earlier.state);
        Ok(())
    }

    fn check_clock(&mut self, trusts_clock: bool) -> Result<(), RestoreRefusal> {
        let now = clock::now();
        let saved = self.state().time();
        if trusts_clock {
            self.logs.state.correct_time(now);
        } else if now < saved {
            return Err(RestoreRefusal::Clock { now, saved });
        }
        self.last_known = self.last_known.min(now);
        Ok(())
    }
}

fn check_usable(replayed: &Replayed) -> Result<(), RestoreError> {
    if let Some(time) = replayed.poisoned {
        return Err(RestoreError::Poisoned(rfc3339(time)));
    }
    replayed.locked.clone().map_or(Ok(()), |file| Err(RestoreError::NewerKey(file)))
}

/// Brings `state` to the newest feature level, which can hold a gap. Returns what that has changed.
fn upgrade(state: &mut State, index: &mut u64) -> Result<Vec<String>, RestoreRefusal> {
    let mut raise = state.raise_to_newest();
    if !raise.commands.is_empty() {
        raise
            .notes
            .push("the data was upgraded to this release, so all nodes must run it".to_owned());
    }
    for command in raise.commands {
        apply(state, index, command).map_err(RestoreRefusal::Upgrade)?;
    }
    Ok(raise.notes)
}

fn apply(state: &mut State, index: &mut u64, command: Command) -> Result<(), Refusal> {
    *index += 1;
    match state.apply(*index, &Entry { time: state.time(), command }) {
        Applied::Refused(refusal) => Err(refusal),
        _ => Ok(()),
    }
}
