//! Files in memory, for simulations: a power cut takes what was not synced.
//!
//! The changes since the last sync are kept in their order. A power cut leaves a first part of
//! them. The last write of that part may be torn. As on a real disk, a sync of one file makes
//! neither its name nor the other files durable.

use std::collections::BTreeMap;
use std::fmt;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Files in memory. Clones share them.
#[derive(Clone, Default)]
pub struct Memory(Arc<Mutex<Content>>);

/// An open file. It can be read when its name is gone.
pub(super) struct OpenFile {
    memory: Memory,
    id: u64,
}

#[derive(Default)]
struct Content {
    /// What readers see.
    live: Image,
    /// What a power cut leaves for certain.
    durable: Image,
    /// The changes in between, in order.
    pending: Vec<Change>,
    /// The number of files that were ever made.
    made: u64,
    /// How many bytes still fit, if there is a limit.
    room: Option<usize>,
    fails_syncs: bool,
    /// How many further changes and syncs there are before the power goes, if it does.
    operations_left: Option<usize>,
    is_dead: bool,
}

#[derive(Clone, Default)]
struct Image {
    names: BTreeMap<String, u64>,
    files: BTreeMap<u64, Vec<u8>>,
}

#[derive(Clone)]
enum Change {
    /// A file gets a name, or loses one, or both.
    Name {
        id: u64,
        from: Option<String>,
        to: Option<String>,
    },
    Write {
        id: u64,
        bytes: Vec<u8>,
        at: usize,
    },
    Cut {
        id: u64,
        length: usize,
    },
}

impl Change {
    /// In how many steps it reaches the disk.
    fn steps(&self) -> usize {
        match self {
            Self::Write { bytes, .. } => bytes.len(),
            Self::Name { .. } | Self::Cut { .. } => 1,
        }
    }

    /// The file whose sync makes it durable.
    fn file(&self) -> Option<u64> {
        match self {
            Self::Name { .. } => None,
            Self::Write { id, .. } | Self::Cut { id, .. } => Some(*id),
        }
    }
}

impl Memory {
    /// The files after a power cut now. Of the changes that were not synced, the first `survivors`
    /// steps have reached the disk: each byte written is a step, and each change of a name or a
    /// length. Any further use of the old files fails.
    #[must_use]
    pub fn crash(&self, survivors: usize) -> Self {
        let mut content = self.content();
        content.is_dead = true;
        let (mut left, mut steps) = (content.durable.clone(), survivors);
        for change in &content.pending {
            if steps == 0 {
                break;
            }
            left.apply(change, steps);
            steps = steps.saturating_sub(change.steps());
        }
        left.drop_unlinked();
        let (live, made) = (left.clone(), content.made);
        Self(Arc::new(Mutex::new(Content { live, durable: left, made, ..Content::default() })))
    }

    /// How many steps are not durable: the most that [`Memory::crash`] can let survive.
    #[must_use]
    pub fn pending(&self) -> usize {
        self.content().pending.iter().map(Change::steps).sum()
    }

    /// Lets only so many further bytes be written, as a disk that fills; `None` ends that.
    pub fn set_free_bytes(&self, room: Option<usize>) {
        self.content().room = room;
    }

    /// Lets every sync of a file fail, and lose what was written to it since the last one.
    pub fn set_fails_syncs(&self, fails: bool) {
        self.content().fails_syncs = fails;
    }

    /// Lets everything fail after so many further changes and syncs, as if the power went then.
    pub fn fail_after(&self, changes: usize) {
        self.content().operations_left = Some(changes);
    }

    pub(super) fn names(&self) -> io::Result<Vec<String>> {
        Ok(self.powered()?.live.names.keys().cloned().collect())
    }

    pub(super) fn create(&self, name: &str) -> io::Result<OpenFile> {
        let mut content = self.changing()?;
        content.made += 1;
        let id = content.made;
        content.change(Change::Name { id, from: None, to: Some(name.to_owned()) });
        Ok(OpenFile { memory: self.clone(), id })
    }

    pub(super) fn open(&self, name: &str) -> io::Result<OpenFile> {
        let id = self.powered()?.live.id(name)?;
        Ok(OpenFile { memory: self.clone(), id })
    }

    /// Gives a file another name, or none.
    pub(super) fn rename(&self, from: &str, to: Option<&str>) -> io::Result<()> {
        let mut content = self.changing()?;
        let id = content.live.id(from)?;
        let (from, to) = (Some(from.to_owned()), to.map(str::to_owned));
        content.change(Change::Name { id, from, to });
        Ok(())
    }

    pub(super) fn sync_names(&self) -> io::Result<()> {
        let mut content = self.changing()?;
        content.make_durable(None);
        let Content { live, durable, .. } = &mut *content;
        live.drop_unlinked();
        durable.drop_unlinked();
        Ok(())
    }

    fn powered(&self) -> io::Result<MutexGuard<'_, Content>> {
        let content = self.content();
        if content.is_dead { Err(io::Error::other("simulated power cut")) } else { Ok(content) }
    }

    /// The content, for a change or a sync.
    fn changing(&self) -> io::Result<MutexGuard<'_, Content>> {
        let mut content = self.powered()?;
        content.is_dead = content.operations_left == Some(0);
        content.operations_left = content.operations_left.map(|changes| changes.saturating_sub(1));
        drop(content);
        self.powered()
    }

    fn content(&self) -> MutexGuard<'_, Content> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl fmt::Debug for Memory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.content().live.names.keys()).finish()
    }
}

impl OpenFile {
    pub(super) fn read(&self, bytes: &mut [u8], at: u64) -> io::Result<usize> {
        let at = usize::try_from(at).map_err(io::Error::other)?;
        let content = self.memory.powered()?;
        let there = content.live.file(self.id)?.get(at..).unwrap_or_default();
        let length = there.len().min(bytes.len());
        if let (Some(to), Some(from)) = (bytes.get_mut(..length), there.get(..length)) {
            to.copy_from_slice(from);
        }
        Ok(length)
    }

    pub(super) fn write(&self, bytes: &[u8], at: u64) -> io::Result<()> {
        let at = usize::try_from(at).map_err(io::Error::other)?;
        let mut content = self.memory.changing()?;
        let fits = content.room.unwrap_or(usize::MAX).min(bytes.len());
        content.room = content.room.map(|room| room - fits);
        let written = bytes.get(..fits).unwrap_or_default().to_vec();
        content.change(Change::Write { id: self.id, bytes: written, at });
        if fits == bytes.len() { Ok(()) } else { Err(io::ErrorKind::StorageFull.into()) }
    }

    pub(super) fn cut(&self, length: u64) -> io::Result<()> {
        let length = usize::try_from(length).map_err(io::Error::other)?;
        self.memory.changing()?.change(Change::Cut { id: self.id, length });
        Ok(())
    }

    pub(super) fn length(&self) -> io::Result<u64> {
        Ok(self.memory.powered()?.live.file(self.id)?.len() as u64)
    }

    pub(super) fn sync(&self) -> io::Result<()> {
        let mut content = self.memory.changing()?;
        if content.fails_syncs {
            content.lose(self.id);
            return Err(io::Error::other("the disk has failed"));
        }
        content.make_durable(Some(self.id));
        Ok(())
    }
}

impl Content {
    fn change(&mut self, change: Change) {
        self.live.apply(&change, usize::MAX);
        self.pending.push(change);
    }

    /// Makes the changes of one file durable, or those of all names.
    fn make_durable(&mut self, file: Option<u64>) {
        let Self { pending, durable, .. } = self;
        pending.retain(|change| {
            let stays = change.file() != file;
            if !stays {
                durable.apply(change, usize::MAX);
            }
            stays
        });
    }

    /// Forgets the changes of one file that are not durable.
    fn lose(&mut self, id: u64) {
        self.pending.retain(|change| change.file() != Some(id));
        let left = self.durable.files.get(&id).cloned().unwrap_or_default();
        self.live.files.insert(id, left);
    }
}

impl Image {
    fn id(&self, name: &str) -> io::Result<u64> {
        self.names.get(name).copied().ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    fn file(&self, id: u64) -> io::Result<&[u8]> {
        self.files.get(&id).map(Vec::as_slice).ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    /// Makes the first `steps` of a change.
    fn apply(&mut self, change: &Change, steps: usize) {
        match change {
            Change::Name { id, from, to } => {
                if let Some(from) = from {
                    self.names.remove(from);
                }
                if let Some(to) = to {
                    self.names.insert(to.clone(), *id);
                    self.files.entry(*id).or_default();
                }
            }
            Change::Write { id, bytes, at } => {
                let bytes = bytes.get(..steps).unwrap_or(bytes);
                let file = self.files.entry(*id).or_default();
                let end = at.saturating_add(bytes.len());
                if file.len() < end {
                    file.resize(end, 0);
                }
                if let Some(place) = file.get_mut(*at..end) {
                    place.copy_from_slice(bytes);
                }
            }
            Change::Cut { id, length } => {
                self.files.entry(*id).or_default().resize(*length, 0);
            }
        }
    }

    /// Removes the content of files that have no name any more.
    fn drop_unlinked(&mut self) {
        let Self { names, files } = self;
        let named: std::collections::BTreeSet<u64> = names.values().copied().collect();
        files.retain(|id, _| named.contains(id));
    }
}
