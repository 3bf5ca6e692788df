//! A drive in memory, for simulations: it loses at a crash what was not synced.
//!
//! It holds the same trees as the database, and the plain files. It keeps the writes to the trees
//! since the last sync in their order. A crash leaves a first part of them, as on a real disk: a batch is there as
//! a whole or not at all, and no write is there without those before it.

use std::collections::BTreeMap;
use std::io;
use std::ops::Bound;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::database::Blob;
use super::trees::{Batch, Pair, Tree};

/// The key of the vote.
const VOTE: &[u8] = b"vote";

type Image = BTreeMap<(Tree, Vec<u8>), Blob>;

/// A drive. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct Drive(Arc<Mutex<DriveContent>>);

#[derive(Default)]
struct DriveContent {
    /// The content for readers.
    live: Image,
    /// The durable content.
    synced: Image,
    /// The writes since the last sync, in order.
    pending: Vec<(Tree, Batch)>,
    /// The plain files. What is written there is durable at once: no time passes between such a write
    /// and its sync.
    files: BTreeMap<String, Vec<u8>>,
    /// The votes that became durable since somebody asked, as they are filed.
    votes: Vec<Vec<u8>>,
    is_dead: bool,
}

impl Drive {
    /// The drive after a power cut now. Of the writes that were not synced, the first `survivors`
    /// have reached it. Any further use of the old drive fails.
    pub(crate) fn crash(&self, survivors: usize) -> Self {
        let mut content = self.content();
        content.is_dead = true;
        let mut left = content.synced.clone();
        for (tree, batch) in content.pending.iter().take(survivors) {
            write(&mut left, *tree, batch);
        }
        let vote = left.get(&(Tree::Meta, VOTE.to_vec()));
        let left = DriveContent {
            votes: vote.map(|vote| vote.to_vec()).into_iter().collect(),
            live: left.clone(),
            synced: left,
            files: content.files.clone(),
            ..DriveContent::default()
        };
        Self(Arc::new(Mutex::new(left)))
    }

    /// Writes that are not synced.
    pub(crate) fn pending(&self) -> usize {
        self.content().pending.len()
    }

    /// Whether nothing was ever written to it.
    pub(crate) fn is_empty(&self) -> bool {
        self.content().live.is_empty()
    }

    /// All keys and values, and the plain files, one after the other.
    pub(crate) fn contents(&self) -> Vec<u8> {
        let content = self.content();
        let mut bytes = content.files.values().map(Vec::as_slice).collect::<Vec<_>>().concat();
        for ((_, key), value) in &content.live {
            bytes.extend_from_slice(key);
            bytes.extend_from_slice(value);
        }
        bytes
    }

    pub(super) fn get(&self, tree: Tree, key: &[u8]) -> io::Result<Option<Blob>> {
        Ok(self.powered()?.live.get(&(tree, key.to_vec())).cloned())
    }

    pub(super) fn apply(&self, tree: Tree, batch: Batch) -> io::Result<()> {
        let mut content = self.powered()?;
        write(&mut content.live, tree, &batch);
        content.pending.push((tree, batch));
        Ok(())
    }

    pub(super) fn last_until(&self, tree: Tree, key: &[u8]) -> io::Result<Option<Pair>> {
        let content = self.powered()?;
        let mut pairs = content.live.range((tree, Vec::new())..=(tree, key.to_vec()));
        Ok(pairs.next_back().map(pair))
    }

    pub(super) fn pairs_from(
        &self,
        tree: Tree,
        key: &[u8],
    ) -> impl Iterator<Item = io::Result<Pair>> + use<> {
        let (drive, mut next) = (self.clone(), Bound::Included((tree, key.to_vec())));
        std::iter::from_fn(move || {
            let content = match drive.powered() {
                Ok(content) => content,
                Err(error) => return Some(Err(error)),
            };
            let (key, value) = content.live.range((next.clone(), Bound::Unbounded)).next()?;
            next = Bound::Excluded(key.clone());
            (key.0 == tree).then(|| Ok(pair((key, value))))
        })
    }

    pub(super) fn sync(&self) -> io::Result<()> {
        let mut content = self.powered()?;
        for (tree, batch) in std::mem::take(&mut content.pending) {
            write(&mut content.synced, tree, &batch);
            let votes = batch.into_iter().filter(|(key, _)| tree == Tree::Meta && key == VOTE);
            content.votes.extend(votes.filter_map(|(_, vote)| vote));
        }
        Ok(())
    }

    /// Takes the trees of `other` in place of its own, durably.
    pub(super) fn replace_trees(&self, other: &Self) -> io::Result<()> {
        let trees = other.content().live.clone();
        let mut content = self.powered()?;
        content.synced = trees.clone();
        content.live = trees;
        content.pending.clear();
        Ok(())
    }

    /// The votes that became durable since the last call, each as it was written.
    pub(super) fn take_votes(&self) -> Vec<Vec<u8>> {
        std::mem::take(&mut self.content().votes)
    }

    /// Reads or changes the plain files.
    pub(super) fn with_files<T>(
        &self,
        work: impl FnOnce(&mut BTreeMap<String, Vec<u8>>) -> T,
    ) -> io::Result<T> {
        Ok(work(&mut self.powered()?.files))
    }

    /// Reads or changes one of them.
    pub(super) fn with_file<T>(
        &self,
        name: &str,
        work: impl FnOnce(&mut Vec<u8>) -> T,
    ) -> io::Result<T> {
        let done = self.with_files(|files| files.get_mut(name).map(work))?;
        done.ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    fn powered(&self) -> io::Result<MutexGuard<'_, DriveContent>> {
        let content = self.content();
        if content.is_dead { Err(io::Error::other("simulated power cut")) } else { Ok(content) }
    }

    fn content(&self) -> MutexGuard<'_, DriveContent> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn write(image: &mut Image, tree: Tree, batch: &Batch) {
    for (key, value) in batch {
        match value {
            Some(value) => drop(image.insert((tree, key.clone()), value.as_slice().into())),
            None => drop(image.remove(&(tree, key.clone()))),
        }
    }
}

fn pair(((_, key), value): (&(Tree, Vec<u8>), &Blob)) -> Pair {
    (key.as_slice().into(), value.clone())
}
