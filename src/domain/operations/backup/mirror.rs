//! The mirrors of a cluster: their API keys, and how far each has copied.
//!
//! A node knows to the second how far a mirror is that copies from it. Every few minutes, it records the use of
//! a current mirror's key, so that any node can tell when one has fallen silent.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use watchword_admin_kit::access::digest;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, AlertCode, AlertView, CertificateSource, JournalEnd, JournalQuery, MirrorStatus,
    NewMirror, StatusView,
};
use watchword_backup::BackupStatus;
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::access::Access;
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::client::CONSOLE;
use watchword_core::command::AddKey;
use watchword_core::id::AccessId;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};

use super::recovery_point::{folder_loss, seconds_since};
use crate::Backups;

/// A mirror counts as current while it lacks no more than this, in milliseconds.
pub(super) const LAG_MS_MAX: u64 = 60_000;
/// How often the use of a current mirror's key is recorded, in milliseconds.
const RECORD_MS: u64 = 5 * 60_000;
/// An older record raises an alert.
const SILENCE_MS: u64 = 15 * 60_000;
/// How long a request waits for the journal to grow.
const WAIT: Duration = Duration::from_secs(5);
/// A mirror should leave a node whose folder lacks more seconds than this.
const FOLDER_LOSS_MAX: u64 = 5;

/// Until when each mirror that copies from this node has every change.
#[derive(Default)]
pub(crate) struct MirrorProgress(Mutex<BTreeMap<AccessId, Timestamp>>);

#[compiled_here]
impl Handler<api::AddMirror> for Backups {
    async fn handle(&self, caller: &Caller, op: api::AddMirror) -> Result<NewMirror> {
        let name = op.body.name.trim();
        if name.is_empty() {
            return Err(AdminError::field("name", "a mirror requires a name"));
        }
        let state = caller.state_for(api::AddMirror::NEEDS).await?;
        let (id, key) = caller.new_key(None)?;
        // A repeated request finds its own key.
        if mirrors(&state).any(|(other, key)| other != id && *key.label == *name) {
            return Err(AdminError::field("name", "another mirror has this name"));
        }
        let add = AddKey {
            id,
            digest: digest(&key),
            client: CONSOLE,
            label: name.into(),
            permissions: vec![Permission::MirrorBackups],
            groups: Vec::new(),
            for_ms: None,
        };
        caller.propose(add.into()).await?;
        let command = command(&caller.statuses(&state).await);
        Ok(NewMirror { id: id.to_string(), key, command })
    }
}

#[compiled_here]
impl Handler<api::WaitForJournal> for Backups {
    async fn handle(&self, caller: &Caller, op: api::WaitForJournal) -> Result<JournalEnd> {
        let JournalQuery { file, bytes, complete_until_ms } = op.query;
        if let Some(time) = complete_until_ms {
            self.mirrors.note(caller, Timestamp(time).min(clock::now()));
        }
        if let Some(file) = file {
            let mut changes = self.monitor.changes();
            let has_more = changes.wait_for(|status| {
                let journal = status.journal.as_ref();
                journal.is_none_or(|it| it.bytes != bytes || it.name.to_string() != file)
            });
            // The answer is the same, whatever has ended the wait.
            drop(caller.stop.run_until_cancelled(tokio::time::timeout(WAIT, has_more)).await);
        }
        let status = self.monitor.status();
        Ok(JournalEnd {
            file: status.journal.as_ref().map(|journal| journal.name.to_string()),
            bytes: status.journal.as_ref().map_or(0, |journal| journal.bytes),
            complete_until_ms: status.complete_until.map(|time| time.0),
            is_behind: folder_loss(caller, &status).is_none_or(|loss| loss > FOLDER_LOSS_MAX),
        })
    }
}

impl MirrorProgress {
    /// Notes that the caller has every change until `time`.
    fn note(&self, caller: &Caller, time: Timestamp) {
        let Actor::Application { key, .. } = caller.context.actor else { return };
        self.known().insert(key, time);
        let now = clock::now();
        let recorded = caller.cluster.look(|state| state.accesses().get(key)?.used);
        if now.ms_since(time) <= LAG_MS_MAX
            && recorded.is_none_or(|it| now.ms_since(it) > RECORD_MS)
        {
            caller.record_use(key);
        }
    }

    pub(super) fn statuses(&self, caller: &Caller, folder: &BackupStatus) -> Vec<MirrorStatus> {
        let mut statuses = Vec::new();
        for (id, &time) in self.known().clone().iter() {
            let has_all = folder.complete_until == Some(time);
            let loss = if has_all { folder_loss(caller, folder) } else { None };
            let loss_seconds = loss.unwrap_or_else(|| seconds_since(time));
            statuses.push(MirrorStatus { id: id.to_string(), loss_seconds });
        }
        statuses
    }

    fn known(&self) -> MutexGuard<'_, BTreeMap<AccessId, Timestamp>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The API keys of the mirrors.
pub(super) fn mirrors(state: &State) -> impl Iterator<Item = (AccessId, &Access)> {
    state.accesses().iter().filter(|(_, access)| access.is_mirror() && access.is_open(state.time()))
}

/// An alert for each mirror that has not been current lately.
pub(super) fn alerts(state: &State, now: Timestamp) -> Vec<AlertView> {
    let mut alerts = Vec::new();
    for (id, key) in mirrors(state) {
        let problem = match key.used {
            Some(used) if now.ms_since(used) > SILENCE_MS => {
                format!("was last up to date at about {}", rfc3339(used))
            }
            // Its host may belong to another team.
            None if now.ms_since(key.since) > DAY_MS => "has never been up to date".to_owned(),
            Some(_) | None => continue,
        };
        let text = format!(
            "Backup mirror \"{}\" {problem}. Check the log of watchword mirror on its host. If it \
             is no longer used, revoke its API key.",
            key.label
        );
        alerts.push(AlertCode::MirrorBehind.about(id, text));
    }
    alerts
}

/// The command for a mirror of the nodes with these `statuses`.
fn command(statuses: &[StatusView]) -> String {
    let listeners = statuses.iter().filter_map(|status| status.api.as_ref());
    let urls: Vec<_> = listeners.clone().map(|listener| listener.url.as_str()).collect();
    let urls = if urls.is_empty() { "URL".to_owned() } else { urls.join(",") };
    let mut command =
        format!("watchword mirror /var/lib/watchword-mirror --url {urls} --key-file mirror.key");
    let mut certificates = statuses.iter().filter_map(|status| status.https.as_ref());
    // A pinned certificate from a CA would stop the mirror at its renewal.
    if certificates.any(|https| https.source == CertificateSource::SelfSigned) {
        command.extend(listeners.map(|it| format!(" --fingerprint {}", it.fingerprint)));
    }
    command
}
