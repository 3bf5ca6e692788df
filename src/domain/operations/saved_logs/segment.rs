//! The file of one segment.
//!
//! ```text
//! watchword log 1
//! <first> <end> <digest> <latest erasure>    in the clear, so that a backup can skip a current file;
//!                                            then " audit" if the sign-ins have expired
//! sealed: a list of byte strings, each after its length; first the erasures, then each record
//! ```
//!
//! The key follows from that of the cluster's CA, which every backup holds. So a new passphrase or data
//! key rewrites no file.

use watchword_admin_kit::{AdminError, Result};
use watchword_cluster::Cluster;
use watchword_core::history::History;
use watchword_core::history::proof::Mark;
use watchword_core::history::tombstone::TombstoneKey;
use watchword_core::id::UserId;
use watchword_core::sha256::sha256;
use watchword_core::state::State;
use watchword_keys::{KeyError, Keyring, Owner, PassphraseKey};

const MAGIC: &str = "watchword log 1\n";
const THINNED_MARK: &str = " audit\n";
/// A user's id, and the number of the first record that stays.
const ERASURE_BYTES: usize = 16 + 8;

/// Where a segment begins and ends.
#[derive(Clone, Copy)]
pub(super) struct Bounds {
    pub(super) start: Mark,
    pub(super) end: Mark,
}

/// What a file holds.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Content {
    /// The erasures that its tombstones rest on.
    pub(super) erasures: Vec<(UserId, u64)>,
    pub(super) records: Vec<Vec<u8>>,
}

/// The keys for the saved logs of one cluster.
pub(super) struct LogKeys {
    sealing: PassphraseKey,
    pub(super) tombstones: TombstoneKey,
}

/// The file of the segment that begins with record `first`. Blocks.
pub(crate) fn export_segment(
    cluster: &Cluster,
    keyring: &Keyring,
    state: &State,
    first: u64,
) -> Result<Vec<u8>> {
    let history = state.history();
    let bounds = Bounds::all(history).into_iter().find(|it| it.start.number == first);
    let bounds = bounds
        .ok_or_else(|| AdminError::NotFound { what: "log segment", name: first.to_string() })?;
    let records = cluster.proved_segment(state, bounds.start, bounds.end)?.ok_or_else(|| {
        let reason = "this node's copy is incomplete or was modified; run: watchword audit verify";
        AdminError::Conflict(reason.to_owned())
    })?;
    let erasures = history.erased().filter(|(_, until)| *until > first).collect();
    let keys = LogKeys::of(state, keyring)?;
    Ok(keys.seal(&bounds.header(history), &Content { erasures, records })?)
}

impl Bounds {
    /// Those of all segments, oldest first.
    pub(super) fn all(history: &History) -> Vec<Self> {
        let (starts, last) = history.marks();
        let ends = starts.iter().skip(1).chain([&last]);
        starts.iter().zip(ends).map(|(&start, &end)| Self { start, end }).collect()
    }

    pub(super) fn file_name(&self) -> String {
        format!("{:020}.log", self.start.number)
    }

    /// How a file begins that has all that `history` knows of this segment.
    pub(super) fn header(&self, history: &History) -> String {
        let (first, Mark { number: end, digest }) = (self.start.number, self.end);
        let erasure = history.erased().map(|(_, until)| until).filter(|until| *until > first).max();
        let is_thinned = history.thinning().records().contains(&first);
        let ending = if is_thinned { THINNED_MARK } else { "\n" };
        format!("{MAGIC}{first} {end} {digest:?} {}{ending}", erasure.unwrap_or(0))
    }
}

impl LogKeys {
    pub(super) fn of(state: &State, keyring: &Keyring) -> Result<Self, KeyError> {
        let authority = state.nodes().authority().ok_or(KeyError::DoesNotOpen)?;
        Self::derive(&keyring.open(Owner::AuthorityKey(authority.cluster), &authority.key)?)
    }

    pub(super) fn derive(authority_key: &[u8]) -> Result<Self, KeyError> {
        Ok(Self {
            sealing: PassphraseKey::of_random_secret(MAGIC, authority_key)?,
            tombstones: TombstoneKey::of_authority(authority_key),
        })
    }

    fn seal(&self, header: &str, content: &Content) -> Result<Vec<u8>, KeyError> {
        let mut erasures = Vec::new();
        for (UserId(person), until) in &content.erasures {
            erasures.extend(person.iter().chain(&until.to_be_bytes()));
        }
        let mut clear = Vec::new();
        for bytes in [&erasures].into_iter().chain(&content.records) {
            clear.extend(u32::try_from(bytes.len()).map_err(|_| KeyError::Seal)?.to_be_bytes());
            clear.extend_from_slice(bytes);
        }
        let sealed = self.sealing.seal(owner(header.as_bytes()), &clear)?;
        Ok([header.as_bytes(), sealed.as_bytes()].concat())
    }

    /// `None`: the file was damaged or changed, or has another key.
    pub(super) fn open(&self, file: &[u8]) -> Option<Content> {
        let line = file.strip_prefix(MAGIC.as_bytes())?.iter().position(|byte| *byte == b'\n')?;
        let (header, sealed) = file.split_at_checked(MAGIC.len() + line + 1)?;
        let clear = self.sealing.open(owner(header), sealed).ok()?;
        let mut rest = clear.as_slice();
        let erasure = |bytes: &[u8]| {
            let (person, until) = bytes.split_first_chunk()?;
            Some((UserId(*person), u64::from_be_bytes(until.try_into().ok()?)))
        };
        let erasures =
            take(&mut rest)?.chunks(ERASURE_BYTES).map(erasure).collect::<Option<_>>()?;
        let mut records = Vec::new();
        while !rest.is_empty() {
            records.push(take(&mut rest)?.to_vec());
        }
        Some(Content { erasures, records })
    }
}

/// Whether a file has only the audit records of its segment. Trust this only if the file opens.
pub(super) fn is_thinned(file: &[u8]) -> bool {
    let line = file.split_inclusive(|byte| *byte == b'\n').nth(1);
    line.is_some_and(|line| line.ends_with(THINNED_MARK.as_bytes()))
}

fn take<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let (length, after) = rest.split_first_chunk()?;
    let (bytes, after) = after.split_at_checked(u32::from_be_bytes(*length).try_into().ok()?)?;
    *rest = after;
    Some(bytes)
}

/// Ties the sealed part to its header.
fn owner(header: &[u8]) -> Owner {
    let mut id = [0; 16];
    id.iter_mut().zip(sha256(header)).for_each(|(to, from)| *to = from);
    Owner::BackupPart(id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_opens_only_unchanged_and_with_its_key() {
        let keys = LogKeys::derive(b"one").expect("keys");
        let content = Content {
            erasures: vec![(UserId([1; 16]), 7), (UserId([2; 16]), 9)],
            records: vec![b"first".to_vec(), Vec::new(), b"third".to_vec()],
        };
        let file = keys.seal(&format!("{MAGIC}0 3 ab 9\n"), &content).expect("sealed");
        assert_eq!(keys.open(&file), Some(content));
        assert_eq!(LogKeys::derive(b"other").expect("keys").open(&file), None);
        for at in 0..file.len() {
            let mut changed = file.clone();
            changed[at] ^= 1;
            assert_eq!((keys.open(&changed), keys.open(&file[..at])), (None, None), "{at}");
        }
    }
}
