//! A mirror against nodes that serve files from memory, and may lie.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, UNIX_EPOCH};
use std::{fs, io};

use bytes::Bytes;
use http::{Request, Response};
use tempfile::TempDir;
use tokio::time::sleep;
use watchword_api::wire::RequestParts;
use watchword_api::{
    BackupFileView, BackupFiles, Client, JournalEnd, ListBackupFiles, Operation, ReadBackupFile,
    Transport, WaitForJournal,
};
use watchword_backup::content_version;
use watchword_base::clock;

use crate::{Mirror, MirrorError, Source, Store};

const BASE: &str = "watchword-2026-03-02T000000Z-0a1b2c3d-node1.backup";
const JOURNAL: &str = "watchword-2026-03-02T000000Z-0a1b2c3d-node1.00000001.journal";
const NEXT_JOURNAL: &str = "watchword-2026-03-02T010000Z-0a1b2c3d-node1.00000002.journal";
const LOG: &str = "watchword-logs-0a1b2c3d-node1/00000000000000000000.log";
/// Longer than the pause between two passes.
const PASS: Duration = Duration::from_secs(70);

#[derive(Clone, Default)]
struct FakeNode(Arc<Mutex<Served>>);

#[derive(Default)]
struct Served {
    files: BTreeMap<String, String>,
    journal: Option<String>,
    is_down: bool,
    is_behind: bool,
    /// A read of this file never ends.
    stalled: Option<&'static str>,
    /// Whether the mirror has said that it has everything.
    is_mirrored: bool,
}

impl FakeNode {
    fn with(files: &[(&str, &str)]) -> Self {
        let node = Self::default();
        for (name, content) in files {
            node.put(name, content);
        }
        node
    }

    fn served(&self) -> MutexGuard<'_, Served> {
        self.0.lock().expect("a lock")
    }

    fn put(&self, name: &str, content: &str) {
        let mut served = self.served();
        served.files.insert(name.to_owned(), content.to_owned());
        if name.ends_with(".journal") {
            served.journal = Some(name.to_owned());
        }
    }

    /// `None`: no answer comes.
    fn answer(&self, request: &Request<Bytes>) -> Option<Response<Bytes>> {
        let mut served = self.served();
        let parts =
            RequestParts { path: &[], query: request.uri().query().unwrap_or(""), body: b"" };
        let answer = if request.uri().path().ends_with("/files") {
            let files = served.files.iter().map(|(name, content)| BackupFileView {
                name: name.clone(),
                bytes: content.len() as u64,
                version: content_version(content.as_bytes()).ok(),
            });
            ListBackupFiles::write_answer(BackupFiles { files: files.collect() })
        } else if request.uri().path().ends_with("/file") {
            let query = ReadBackupFile::read(&parts).expect("a query").query;
            if served.stalled == Some(&query.name) {
                return None;
            }
            let rest = served.files[&query.name].bytes().skip(query.offset as usize);
            ReadBackupFile::write_answer(rest.take(4).collect())
        } else {
            let query = WaitForJournal::read(&parts).expect("a query").query;
            served.is_mirrored = query.complete_until_ms.is_some();
            WaitForJournal::write_answer(JournalEnd {
                file: served.journal.clone(),
                bytes: served.journal.as_ref().map_or(0, |name| served.files[name].len() as u64),
                complete_until_ms: Some(1),
                is_behind: served.is_behind,
            })
        };
        Some(answer.expect("an answer"))
    }
}

impl Transport for FakeNode {
    type Error = io::Error;

    async fn send(&self, request: Request<Bytes>) -> io::Result<Response<Bytes>> {
        if self.served().is_down {
            return Err(io::ErrorKind::ConnectionRefused.into());
        }
        let Some(answer) = self.answer(&request) else { return std::future::pending().await };
        Ok(answer)
    }
}

/// Starts a mirror in a new folder inside the returned one.
fn start(nodes: &[&FakeNode], bytes_max: Option<u64>) -> TempDir {
    let root = TempDir::new().expect("a folder");
    let store = Arc::new(Store::open(&root.path().join("mirror"), bytes_max).expect("a store"));
    let sources = nodes.iter().map(|&node| Source {
        url: String::new(),
        journal: Client::new(node.clone()),
        files: Client::new(node.clone()),
    });
    let mirror = Mirror { store, sources: sources.collect(), keep: Duration::from_hours(24) };
    tokio::spawn(async move { mirror.run().await });
    root
}

fn copy(root: &TempDir, name: &str) -> Option<String> {
    fs::read_to_string(root.path().join("mirror").join(name)).ok()
}

/// The contents of all files below `folder`, in the order of their paths.
fn contents(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).expect("a folder");
    let mut paths: Vec<_> = entries.map(|entry| entry.expect("an entry").path()).collect();
    paths.sort();
    let mut all = Vec::new();
    for path in paths {
        if path.is_dir() {
            all.extend(contents(&path));
        } else if !path.ends_with("mirror.lock") {
            all.push(fs::read_to_string(path).expect("a file"));
        }
    }
    all
}

#[tokio::test(start_paused = true)]
async fn stalled_base_does_not_delay_the_journal() {
    let node = FakeNode::with(&[(BASE, "a large base"), (JOURNAL, "one")]);
    node.served().stalled = Some(BASE);
    let root = start(&[&node], None);
    sleep(Duration::from_secs(1)).await;
    node.put(JOURNAL, "one, two");
    node.put(NEXT_JOURNAL, "three");
    sleep(Duration::from_secs(1)).await;
    assert_eq!(copy(&root, JOURNAL).as_deref(), Some("one, two"));
    assert_eq!(copy(&root, NEXT_JOURNAL).as_deref(), Some("three"));
    assert!(copy(&root, BASE).is_none() && !node.served().is_mirrored);

    node.served().stalled = None;
    sleep(PASS).await;
    assert_eq!(contents(root.path()), ["one, two", "a large base", "three"]);
    assert!(node.served().is_mirrored);
}

#[tokio::test(start_paused = true)]
async fn lying_node_cannot_change_a_copy_or_leave_the_directory() {
    let node = FakeNode::with(&[(BASE, "base"), (JOURNAL, "journal"), (LOG, "log")]);
    let root = start(&[&node], None);
    sleep(PASS).await;
    for content in ["", "x", "ransom note"] {
        for name in [BASE, JOURNAL, LOG, "../escape", "watchword-logs-0a1b2c3d-node1/../../1.log"] {
            node.put(name, content);
        }
        sleep(PASS).await;
    }
    node.put("../escape.journal", "outside");
    sleep(PASS).await;
    node.served().journal = None;
    node.served().files.clear();
    sleep(PASS).await;
    assert_eq!(contents(root.path()), ["journalnote", "base", "ransom note", "x", "", "log"]);
}

#[tokio::test(start_paused = true)]
async fn lying_node_cannot_exceed_the_quota() {
    let node = FakeNode::with(&[(BASE, "base"), (JOURNAL, "journal")]);
    let root = start(&[&node], Some(100));
    sleep(PASS).await;
    node.put(LOG, &"x".repeat(200));
    node.put(JOURNAL, &"x".repeat(200));
    sleep(PASS).await;
    assert!((90..=100).contains(&contents(root.path()).concat().len()));
    assert_eq!(copy(&root, BASE).as_deref(), Some("base"));
}

#[tokio::test(start_paused = true)]
async fn mirror_leaves_a_node_that_is_down_or_behind() {
    let of_second = JOURNAL.replace("node1", "node2");
    let first = FakeNode::with(&[(JOURNAL, "one")]);
    let second = FakeNode::with(&[(&of_second, "one, two")]);
    first.served().is_down = true;
    let root = start(&[&first, &second], None);
    sleep(Duration::from_secs(1)).await;
    assert_eq!(contents(root.path()), ["one, two"]);
    first.served().is_down = false;
    second.served().is_behind = true;
    sleep(Duration::from_secs(1)).await;
    assert_eq!(contents(root.path()), ["one", "one, two"]);
}

#[tokio::test(start_paused = true)]
async fn old_copies_expire_unless_the_node_still_lists_them() {
    let node = FakeNode::with(&[(BASE, "base"), (LOG, "replaced log")]);
    let root = start(&[&node], None);
    sleep(PASS).await;
    node.put(LOG, "current log");
    sleep(PASS).await;
    let age = |name: &str, hours: u64| {
        let time = UNIX_EPOCH + Duration::from_millis(clock::now().0) - Duration::from_hours(hours);
        let file = fs::File::options()
            .create(true)
            .append(true)
            .open(root.path().join("mirror").join(name));
        file.and_then(|file| file.set_modified(time)).expect("a file");
    };
    age(&LOG.replace('/', "-v999999/"), 30);
    age(&LOG.replace('/', "-v999998/"), 30);
    let earlier = |hours: u64| BASE.replace("03-02", &format!("01-{hours:02}"));
    for hours in 1..=30 {
        age(&earlier(hours), hours);
    }
    sleep(PASS).await;
    assert!(copy(&root, &earlier(23)).is_some() && copy(&root, &earlier(26)).is_none());
    assert_eq!(contents(root.path()).concat(), "basecurrent log");
}

#[test]
fn directory_of_a_node_or_of_a_running_mirror_is_refused() {
    let root = TempDir::new().expect("a folder");
    let running = Store::open(&root.path().join("mirror"), None).expect("a store");
    assert!(matches!(Store::open(running.path(), None), Err(MirrorError::InUse(_))));
    fs::write(root.path().join(BASE), "base").expect("a file");
    assert!(matches!(Store::open(root.path(), None), Err(MirrorError::NotAMirror(_))));
}
