//! Backups: on request, and on a schedule.

mod disclosure;
pub(crate) mod mirror;
pub(crate) mod mirror_files;
mod recovery_key;
mod recovery_point;
pub mod schedule;
pub mod writer;

use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api as api;
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_cluster::{LogTail, ReadError};
use watchword_core::access::actor::Actor;
use watchword_core::command::NoteDownload;
use watchword_core::state::State;
use zeroize::Zeroizing;

use self::disclosure::Disclosure;
use crate::Backups;
use crate::saved_logs::segment::export_segment;
use watchword_backup::backup_file::{self, BackupError, Origin};

/// A backup of everything that was committed before this call. Logins go on meanwhile.
#[compiled_here]
impl Handler<api::TakeBackup> for Backups {
    async fn handle(&self, caller: &Caller, op: api::TakeBackup) -> Result<Vec<u8>> {
        check_passphrase(caller, &op.body.passphrase).await?;
        let disclosure = Disclosure::begin(caller, api::TakeBackup::NEEDS).await?;
        let passphrase = Zeroizing::new(op.body.passphrase.as_bytes().to_vec());
        let backup = back_up(caller, disclosure.state.clone(), passphrase).await?;
        disclosure.record(caller, NoteDownload {}.into()).await?;
        Ok(backup)
    }

    fn repetition(_: &api::TakeBackup) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::DownloadLogSegment> for Backups {
    async fn handle(&self, caller: &Caller, op: api::DownloadLogSegment) -> Result<Vec<u8>> {
        let fresh = async {
            caller.state_for(api::DownloadLogSegment::NEEDS).await?;
            Ok(caller.cluster.read_archived().await?)
        };
        // Otherwise each of hundreds of segments would wait for a leader.
        let is_cut_off = !caller.cluster.status().in_contact && is_on_host(caller);
        let state =
            if is_cut_off { caller.cluster.state() } else { or_own_state(caller, fresh.await)? };
        let (cluster, keys) = (caller.cluster.clone(), caller.keys.clone());
        let exporting = watchword_cluster::off_thread(move || {
            export_segment(&cluster, &keys, &state, op.first)
        });
        exporting.await.map_err(|_| AdminError::UnexpectedResult)?
    }
}

/// Without a quorum, root gets this node's own state: the last survivor needs a backup before `recover`.
fn or_own_state(caller: &Caller, fresh: Result<State>) -> Result<State> {
    match fresh {
        Err(AdminError::Read(ReadError::NoLeader | ReadError::NoQuorum)) if is_on_host(caller) => {
            caller.replica.with_data_key(caller.cluster.state())
        }
        fresh => fresh,
    }
}

/// Whoever gets a copy of a backup can try passphrases without any limit.
async fn check_passphrase(caller: &Caller, passphrase: &str) -> Result<()> {
    if passphrase.len() < api::PASSPHRASE_BYTES_MIN {
        return Err(refused(BackupError::PassphraseShort).in_field("passphrase"));
    }
    if caller.logins.factors.is_passphrase_guessable(passphrase).await? {
        let reason = "the passphrase is common or easy to guess; use several unrelated words";
        return Err(AdminError::field("passphrase", reason));
    }
    Ok(())
}

fn is_on_host(caller: &Caller) -> bool {
    matches!(caller.context.actor, Actor::Local { .. } | Actor::Node(_))
}

/// The file with a backup of `state`.
async fn back_up(caller: &Caller, state: State, passphrase: Zeroizing<Vec<u8>>) -> Result<Vec<u8>> {
    // A journal continues only a state whose index is exact. That is at least as new as `state`.
    let exact = LogTail::of(&caller.cluster).look(|index, state| (index, state.clone()));
    let (index, state) = exact.unwrap_or_else(|| (*caller.cluster.changes().borrow(), state));
    let authority = state.nodes().authority().ok_or(AdminError::NotFounded)?;
    let cluster = authority.cluster.to_string();
    let origin = Origin { cluster, created: rfc3339(clock::now()), index };
    let keys = caller.keys.clone();
    let writing = watchword_cluster::off_thread(move || {
        let (keys, state) = (keys.export(state.data_keys())?, state.into_saved());
        backup_file::write(origin, &passphrase, &keys, &state)
    });
    writing.await.map_err(|_| AdminError::UnexpectedResult)?.map_err(refused)
}

/// Words what is wrong with a backup for the API.
fn refused(error: BackupError) -> AdminError {
    match error {
        BackupError::Key(error) => AdminError::Key(error),
        BackupError::Random(error) => AdminError::Random(error),
        error => AdminError::invalid(error.to_string()),
    }
}
