//! A deputy's journal: what it has decided alone, until the cluster has it.
//!
//! On disk it is a sequence of frames: the length (4 bytes, big endian), a checksum (8 bytes), and the
//! content, which is an encoded [`HandIn`]. A power cut may tear the last frame. Nobody has got an answer
//! from that one. The checksum also covers the cluster and the node, because a restore or a join may find
//! the journal of another in its data directory.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::sync::Arc;

use watchword_cluster::off_thread;
use watchword_core::alone::{Guess, JournalEntry, JournalItem, JournalPlace};
use watchword_core::command::HandIn;
use watchword_core::format::Format;
use watchword_core::id::{ClusterId, DeviceId, UserId};
use watchword_core::limits::ENTRY_BYTES_MAX;
use watchword_core::mutant::Mutant;
use watchword_core::node::NodeId;
use watchword_core::sha256::Sha256;
use watchword_core::time::Timestamp;
use watchword_core::{Command, Entry, State};

use super::JournalStorage;

/// Entries that wait at most: about a million logins, in some 300 MB of memory.
const ENTRIES_MAX: usize = 2_000_000;
/// Entries in one command. Other logins wait while it is applied.
const BATCH_MAX: usize = 512;
/// No entry is longer than this and its texts, in bytes.
const ENTRY_BYTES: usize = 160;
/// So many entries fit into one command, however long their texts are.
const REWRITTEN_PER_FRAME: usize = 32;

/// Whose journal it is.
pub(super) type Owner = (ClusterId, NodeId);

/// The entries that the cluster may not have yet.
pub(super) struct Journal {
    storage: Arc<dyn JournalStorage>,
    owner: Owner,
    entries: VecDeque<JournalEntry>,
    /// How many of the last entries are not on disk.
    unwritten: usize,
    /// The length of the whole frames on disk.
    length: usize,
    logins: usize,
    /// The latest success of each user. The failures before it no longer count.
    successes: BTreeMap<(UserId, Guess), JournalPlace>,
    /// The place of the latest entry that it has had.
    last: JournalPlace,
}

impl Journal {
    /// Reads what earlier processes have left.
    pub(super) async fn open(storage: Arc<dyn JournalStorage>, owner: Owner) -> io::Result<Self> {
        let reading = storage.clone();
        let read = off_thread(move || {
            reading.read().map(|bytes| (read_frames(owner, &bytes), bytes.len()))
        });
        let ((entries, length), bytes) = read.await??;
        if length < bytes {
            tracing::warn!(bytes = bytes - length, "the end of the deputy's journal is unreadable");
        }
        let mut journal = Self {
            storage,
            owner,
            entries: VecDeque::new(),
            unwritten: 0,
            length,
            logins: 0,
            successes: BTreeMap::new(),
            last: JournalPlace::default(),
        };
        entries.into_iter().for_each(|entry| journal.keep(entry));
        Ok(journal)
    }

    /// Adds what has happened on a fork, behind all entries and behind the place `after`.
    pub(super) fn push(&mut self, after: JournalPlace, items: Vec<JournalItem>) {
        for item in items {
            let JournalPlace { revision, number } = self.last.max(after);
            self.unwritten += 1;
            self.keep(JournalEntry { place: JournalPlace { revision, number: number + 1 }, item });
        }
    }

    fn keep(&mut self, entry: JournalEntry) {
        if let JournalItem::Success { user, guess } = entry.item {
            self.successes.insert((user, guess), entry.place);
        }
        self.logins += usize::from(is_login(&entry));
        self.last = entry.place;
        self.entries.push_back(entry);
    }

    /// Makes all entries durable. After an error it can be called again.
    pub(super) async fn flush(&mut self) -> io::Result<()> {
        if self.unwritten == 0 || Mutant::SkipJournal.is_active() {
            return Ok(());
        }
        let first = self.entries.len().saturating_sub(self.unwritten);
        let frame = frame(self.owner, self.entries.range(first..).cloned().collect())?;
        self.write(self.length, frame).await
    }

    /// Whether the disk has entries, and the cluster has them all.
    pub(super) fn is_handed_in(&self) -> bool {
        self.entries.is_empty() && self.length > 0
    }

    /// Empties the disk if the cluster has everything.
    pub(super) async fn tidy(&mut self) -> io::Result<()> {
        if !self.is_handed_in() {
            return Ok(());
        }
        // If this fails, the file may be empty all the same.
        self.length = 0;
        self.successes.clear();
        self.write(0, Vec::new()).await
    }

    async fn write(&mut self, offset: usize, bytes: Vec<u8>) -> io::Result<()> {
        let (storage, end) = (self.storage.clone(), offset + bytes.len());
        off_thread(move || storage.replace_from(offset, &bytes)).await??;
        (self.length, self.unwritten) = (end, 0);
        Ok(())
    }

    /// Forgets the entries up to `handed_in`.
    pub(super) fn forget_through(&mut self, handed_in: JournalPlace) {
        while let Some(entry) = self.entries.pop_front_if(|entry| entry.place <= handed_in) {
            self.logins -= usize::from(is_login(&entry));
        }
        self.unwritten = self.unwritten.min(self.entries.len());
    }

    /// The entries that still count.
    pub(super) fn standing(&self) -> impl Iterator<Item = &JournalEntry> {
        self.entries.iter().filter(|entry| match entry.item {
            JournalItem::Failure { user, guess, .. } => {
                self.successes.get(&(user, guess)) < Some(&entry.place)
            }
            _ => true,
        })
    }

    /// The first of them, as many as one command takes.
    pub(super) fn next_batch(&self) -> Vec<JournalEntry> {
        let mut bytes = 0;
        let fits = |entry: &&JournalEntry| {
            bytes += ENTRY_BYTES;
            if let JournalItem::Login { attempt, .. } = &entry.item {
                bytes += attempt.username.len() + attempt.remote.len();
                bytes += attempt.gateway.as_deref().map_or(0, |it| size_of_val(it) + it.name.len());
            }
            bytes < ENTRY_BYTES_MAX - ENTRY_BYTES
        };
        self.standing().take(BATCH_MAX).take_while(fits).cloned().collect()
    }

    /// The time steps that were accepted.
    pub(super) fn steps(&self) -> impl Iterator<Item = (DeviceId, u64)> {
        self.entries.iter().filter_map(|entry| match entry.item {
            JournalItem::Step { token, step } => Some((token, step)),
            _ => None,
        })
    }

    /// How many logins wait.
    pub(super) fn logins(&self) -> usize {
        self.logins
    }

    pub(super) fn is_full(&self) -> bool {
        self.entries.len() >= ENTRIES_MAX
    }
}

/// Takes the people whom `state` has erased out of the journal of a node that has no lease. Nothing would empty
/// that journal. Blocks.
pub(super) fn erase_in_abandoned(
    storage: &dyn JournalStorage,
    owner: Owner,
    state: &State,
) -> io::Result<()> {
    let bytes = storage.read()?;
    let (entries, length) = read_frames(owner, &bytes);
    let mut kept = entries.clone();
    state.leave_out_erased(&mut kept);
    kept.retain(|entry| {
        !matches!(&entry.item, JournalItem::GatewaySession(session) if state.is_erased(session.key.user))
    });
    if kept != entries {
        let frames = kept.chunks(REWRITTEN_PER_FRAME).map(|entries| frame(owner, entries.to_vec()));
        return storage.replace_from(0, &frames.collect::<io::Result<Vec<_>>>()?.concat());
    }
    // The rest is torn, or that of an earlier node. It may name anybody, and nothing reads it.
    if length < bytes.len() { storage.replace_from(length, &[]) } else { Ok(()) }
}

fn is_login(entry: &JournalEntry) -> bool {
    matches!(entry.item, JournalItem::Login { .. })
}

fn frame(owner: Owner, entries: Vec<JournalEntry>) -> io::Result<Vec<u8>> {
    let entry = Entry { time: Timestamp(0), command: HandIn { deputy: owner.1, entries }.into() };
    // Until an upgrade is finished, the previous release must be able to read the journal.
    let format = Format::of_level(entry.command.feature_level());
    let content = entry.encode(format).map_err(io::Error::other)?;
    let length = u32::try_from(content.len()).map_err(io::Error::other)?;
    Ok([&length.to_be_bytes()[..], &checksum(owner, &content), &content].concat())
}

/// The entries of the whole frames at the start of `bytes`, and the length of these frames.
fn read_frames(owner: Owner, bytes: &[u8]) -> (Vec<JournalEntry>, usize) {
    let (mut all, mut rest) = (Vec::new(), bytes);
    while let Some((entries, behind)) = read_frame(owner, rest) {
        all.extend(entries);
        rest = behind;
    }
    (all, bytes.len() - rest.len())
}

fn read_frame(owner: Owner, bytes: &[u8]) -> Option<(Vec<JournalEntry>, &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    let (sum, rest) = rest.split_first_chunk()?;
    let (content, rest) = rest.split_at_checked(u32::from_be_bytes(*length).try_into().ok()?)?;
    if checksum(owner, content) != *sum {
        return None;
    }
    match Entry::decode(content).ok()?.command {
        Command::HandIn(HandIn { entries, .. }) => Some((entries, rest)),
        _ => None,
    }
}

fn checksum((cluster, node): Owner, content: &[u8]) -> [u8; 8] {
    let digest = Sha256::new().chain_update(cluster.0).chain_update(node.to_be_bytes());
    digest.chain_update(content).finalize().first_chunk().copied().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use watchword_core::command::{EnableFeature, ErasePerson};
    use watchword_core::format::FEATURE_LEVEL;
    use watchword_core::id::RequestId;
    use watchword_core::login::attempt::{Asker, Attempt, Reason, Verdict};

    use super::*;
    use crate::MemoryJournal;

    const FORKED: JournalPlace = JournalPlace { revision: 7, number: 0 };

    const OWNER: Owner = (ClusterId([3; 16]), 2);
    const USER: UserId = UserId([1; 16]);

    fn step(step: u64) -> JournalItem {
        JournalItem::Step { token: DeviceId([2; 16]), step }
    }

    fn failure(guess: Guess) -> JournalItem {
        JournalItem::Failure { user: USER, guess, time: Timestamp(1) }
    }

    fn items(journal: &Journal) -> Vec<JournalItem> {
        journal.standing().map(|entry| entry.item.clone()).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn a_write_that_failed_is_made_up_for_and_a_restart_finds_everything() {
        let disk = Arc::new(MemoryJournal::default());
        let mut journal = Journal::open(disk.clone(), OWNER).await.expect("opened");
        journal.push(FORKED, vec![step(1)]);
        journal.flush().await.expect("written");
        disk.set_full(true);
        journal.push(FORKED, vec![step(3)]);
        journal.flush().await.expect_err("the disk is full");
        disk.set_full(false);
        journal.flush().await.expect("written");
        let foreign = Journal::open(disk.clone(), (OWNER.0, 1)).await.expect("opened");
        assert_eq!(items(&foreign), []);
        let mut again = Journal::open(disk.clone(), OWNER).await.expect("opened");
        assert_eq!(items(&again), [step(1), step(3)]);
        again.forget_through(JournalPlace { revision: 7, number: 2 });
        again.tidy().await.expect("emptied");
        assert_eq!(disk.read().expect("read"), b"");
    }

    #[tokio::test(start_paused = true)]
    async fn a_success_takes_only_the_earlier_failures_of_its_kind_out() {
        let mut journal =
            Journal::open(Arc::new(MemoryJournal::default()), OWNER).await.expect("opened");
        let success = JournalItem::Success { user: USER, guess: Guess::Passcode };
        let (password, passcode) = (failure(Guess::Password), failure(Guess::Passcode));
        journal.push(
            FORKED,
            vec![passcode.clone(), password.clone(), success.clone(), passcode.clone()],
        );
        assert_eq!(items(&journal), [password, success, passcode]);
    }

    #[test]
    fn abandoned_journal_loses_only_the_names_of_erased_users() {
        let login = |number: u8, name: &str| {
            let attempt = Attempt {
                time: Timestamp(1),
                request: RequestId([number; 16]),
                asker: Asker::AdminTest,
                username: name.into(),
                user: Some(UserId([number; 16])),
                remote: Default::default(),
                browser: Default::default(),
                is_of_session: false,
                has_local_password: false,
                is_emergency: false,
                gateway: None,
                verdict: Verdict::Refused(Reason::PasscodeWrong),
                has_reply: false,
                alone: None,
                delay_ms: 0,
                node: None,
            };
            let place = JournalPlace { revision: 7, number: number.into() };
            JournalEntry { place, item: JournalItem::Login { attempt, first: None } }
        };
        let mut state = State::default();
        state.apply(
            1,
            &Entry { time: Timestamp(2), command: EnableFeature { level: FEATURE_LEVEL }.into() },
        );
        state.apply(2, &Entry { time: Timestamp(2), command: ErasePerson { user: USER }.into() });
        let disk = MemoryJournal::default();
        let written =
            frame(OWNER, vec![login(1, "johanna"), login(2, "kimberly")]).expect("a frame");
        disk.replace_from(0, &written).expect("written");

        erase_in_abandoned(&disk, OWNER, &state).expect("erased");
        let bytes = disk.read().expect("read");
        assert!(!String::from_utf8_lossy(&bytes).contains("johanna"));
        assert_eq!(read_frames(OWNER, &bytes).0[1..], [login(2, "kimberly")]);
        erase_in_abandoned(&disk, (OWNER.0, 3), &state).expect("erased");
        assert_eq!(disk.read().expect("read"), b"", "it is another node's");
    }

    proptest! {
        #[test]
        fn a_torn_or_damaged_end_loses_only_its_own_frames(at in 0..200usize, is_cut: bool) {
            let entry = |number| JournalEntry { place: JournalPlace { revision: 1, number }, item: step(number) };
            let frames: Vec<_> = (0..4).map(|n| frame(OWNER, vec![entry(n)]).expect("a frame")).collect();
            let (size, mut bytes) = (frames[0].len(), frames.concat());
            let at = at % bytes.len();
            if is_cut { bytes.truncate(at) } else { bytes[at] ^= 0x10 }
            let whole = at / size;
            prop_assert_eq!(read_frames(OWNER, &bytes), ((0..whole as u64).map(entry).collect(), whole * size));
        }
    }

    #[test]
    fn the_release_of_format_3_can_read_a_frame() {
        let entry = JournalEntry { place: JournalPlace::default(), item: step(1) };
        let frame = frame(OWNER, vec![entry]).expect("encodes");
        let content = &frame[size_of::<u32>() + checksum(OWNER, &[]).len()..];
        assert_eq!(Format::of_bytes(content).expect("a format").level(), 3);
    }
}
