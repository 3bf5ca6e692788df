//! The backup file: one state with its data keys, encrypted under a passphrase.
//!
//! ```text
//! watchword backup 1
//! {"cluster": …}                 the header: one line of JSON, in the clear
//! <SHA-256 of both, hex>
//! length, CRC-32, sealed bytes   the data keys
//! length, CRC-32, sealed bytes   the state, in pieces; the last one is marked as such
//! ```
//!
//! Each part is sealed for its place in this very file, so none can be exchanged, moved or left
//! out. The checksums tell damage from a wrong passphrase, and which part it is.

use std::borrow::Borrow;
use std::fmt;
use std::io::{self, Read};

use data_encoding::{BASE64, HEXLOWER};
use serde::{Deserialize, Serialize};
use watchword_base::random::{self, RandomError};
use watchword_core::State;
use watchword_core::format::SnapshotError;
use watchword_core::limits::PASSPHRASE_BYTES_MIN;
use watchword_core::sha256::{Sha256, sha256};
use watchword_keys::{KeyError, Owner, PassphraseKey, RecoveryKey};
use zeroize::Zeroizing;

const MAGIC: &str = "watchword backup ";
const FORMAT: u32 = 1;
const PIECE_BYTES: usize = 256 * 1024;
/// Longest sealed part that is accepted, in bytes.
const PART_BYTES_MAX: usize = 2 * PIECE_BYTES;
/// The header lies within this many bytes of the beginning.
const HEADER_BYTES_MAX: u64 = 4096;

/// The header of a backup, which is not encrypted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Header {
    /// Id of the cluster that it is of.
    pub cluster: String,
    /// The time of the backup, RFC 3339.
    pub created: String,
    /// The release that made it.
    pub release: String,
    /// Index of the last entry in the state. Without an `epoch`, it may be a little higher.
    pub index: u64,
    /// The cluster's epoch. Only a state that a journal can continue has it: not one of release 1.1, which
    /// also refuses this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub epoch: Option<u64>,
    /// Salt of the passphrase, base64.
    salt: String,
}

/// A backup, opened.
pub struct Backup {
    /// The header.
    pub header: Header,
    /// The cluster's data keys.
    pub data_keys: Zeroizing<Vec<u8>>,
    /// The state.
    pub state: State,
}

impl fmt::Debug for Backup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Backup").field("header", &self.header).finish_non_exhaustive()
    }
}

/// A part of a backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// The lines in the clear.
    Header,
    /// The data keys.
    DataKeys,
    /// A piece of the state, counted from one.
    State(u64),
}

impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Header => f.write_str("the backup header"),
            Self::DataKeys => f.write_str("the data encryption key in the backup"),
            Self::State(piece) => write!(f, "backup block {piece}"),
        }
    }
}

/// Why a backup cannot be made or used.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// The file is no backup.
    #[error("not a Watchword backup")]
    Foreign,
    /// A newer release has made the backup.
    #[error("backup format {0} is not supported; this version supports format {FORMAT}")]
    Newer(u32),
    /// Bytes were lost.
    #[error("{0} is truncated")]
    CutOff(Part),
    /// Bytes have changed by accident.
    #[error("{0} is corrupt")]
    Damaged(Part),
    /// Somebody has changed it, or has mixed parts of two backups.
    #[error("{0} was modified or belongs to a different backup")]
    Changed(Part),
    /// The passphrase is wrong.
    #[error("incorrect recovery key or backup passphrase")]
    Passphrase,
    /// The passphrase is too short to protect anything.
    #[error("the passphrase must be at least {PASSPHRASE_BYTES_MIN} characters long")]
    PassphraseShort,
    /// There is more in the file after its last part.
    #[error("unexpected data at the end of the backup file")]
    Trailing,
    /// The state cannot be read or written.
    #[error("cannot read the backup data: {0}")]
    State(#[from] SnapshotError),
    /// A key cannot be used.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// The random number generator failed.
    #[error(transparent)]
    Random(#[from] RandomError),
    /// The state cannot be encoded.
    #[error("cannot encode the backup data: {0}")]
    Encode(#[from] watchword_core::format::codec::EncodeError),
    /// The header cannot be encoded.
    #[error("cannot encode the backup header")]
    Header(#[from] serde_json::Error),
}

/// The facts for the header of a new backup.
#[derive(Clone, Debug)]
pub struct Origin {
    /// Id of the cluster.
    pub cluster: String,
    /// The time of the backup, RFC 3339.
    pub created: String,
    /// Index of the last entry in the state.
    pub index: u64,
}

/// A backup as bytes. Takes argon2's time.
///
/// # Errors
/// When the passphrase is too short, or the state cannot be encoded.
pub fn write(
    origin: Origin,
    passphrase: &[u8],
    data_keys: &[u8],
    state: &State,
) -> Result<Vec<u8>, BackupError> {
    if passphrase.len() < PASSPHRASE_BYTES_MIN {
        return Err(BackupError::PassphraseShort);
    }
    let salt = random::bytes::<16>()?;
    let Origin { cluster, created, index } = origin;
    let release = env!("CARGO_PKG_VERSION").to_owned();
    let epoch =
        if state.rules().backs_up_continuously { Some(state.nodes().epoch()) } else { None };
    let header = Header { cluster, created, release, index, epoch, salt: BASE64.encode(&salt) };
    let mut bytes = format!("{MAGIC}{FORMAT}\n{}\n", serde_json::to_string(&header)?).into_bytes();
    let digest = sha256(&bytes);
    bytes.extend_from_slice(format!("{}\n", HEXLOWER.encode(&digest)).as_bytes());
    let key = RecoveryKey::from_passphrase(passphrase).derive(&salt)?;
    let mut push = |part, is_last, clear: &[u8]| {
        let sealed = key.seal(place(&digest, part, is_last), clear)?;
        let sealed = sealed.as_bytes();
        let length = u32::try_from(sealed.len()).map_err(|_| KeyError::Seal)?;
        bytes.extend_from_slice(&length.to_be_bytes());
        bytes.extend_from_slice(&crc32fast::hash(sealed).to_be_bytes());
        bytes.extend_from_slice(sealed);
        Ok::<_, BackupError>(())
    };
    push(Part::DataKeys, false, data_keys)?;
    let state = state.encode()?;
    let pieces: Vec<_> = state.chunks(PIECE_BYTES).collect();
    for (number, piece) in (1..).zip(&pieces) {
        push(Part::State(number), number == pieces.len() as u64, piece)?;
    }
    Ok(bytes)
}

/// Opens a backup and checks all of it. Takes argon2's time.
///
/// # Errors
/// Names the part that is damaged, cut off or changed.
pub fn read(bytes: &[u8], passphrase: &[u8]) -> Result<Backup, BackupError> {
    read_by(bytes, |salt| RecoveryKey::from_passphrase(passphrase).derive(salt))
}

/// Like [`read`], for code that has already derived the key from the salt and need not do so each
/// time.
///
/// # Errors
/// As [`read`], and the errors of `derive`.
pub fn read_by<K: Borrow<PassphraseKey>>(
    bytes: &[u8],
    derive: impl FnOnce(&[u8]) -> Result<K, KeyError>,
) -> Result<Backup, BackupError> {
    let (header, digest, mut rest) = read_header(bytes)?;
    let salt = BASE64.decode(header.salt.as_bytes());
    let salt = salt.map_err(|_| BackupError::Damaged(Part::Header))?;
    let key = derive(&salt)?;
    let key = key.borrow();
    let sealed = take_part(&mut rest, Part::DataKeys)?;
    let data_keys = key
        .open(place(&digest, Part::DataKeys, false), sealed)
        .map_err(|_| BackupError::Passphrase)?;
    let mut state = Vec::new();
    for number in 1.. {
        let part = Part::State(number);
        let sealed = take_part(&mut rest, part)?;
        let is_last = rest.is_empty();
        match key.open(place(&digest, part, is_last), sealed) {
            Ok(piece) => state.extend_from_slice(&piece),
            // The piece itself is intact, so the end of the file is in the wrong place.
            Err(_) if key.open(place(&digest, part, !is_last), sealed).is_ok() => {
                return Err(if is_last {
                    BackupError::CutOff(Part::State(number + 1))
                } else {
                    BackupError::Trailing
                });
            }
            Err(_) => return Err(BackupError::Changed(part)),
        }
        if is_last {
            break;
        }
    }
    Ok(Backup { header, data_keys, state: State::decode(&state)? })
}

/// The beginning of `file`, in which its [`header`] lies. So a file that is no backup is refused without
/// being read to its end.
///
/// # Errors
/// When it cannot be read.
pub fn read_start(file: impl Read) -> io::Result<Vec<u8>> {
    let mut start = Vec::new();
    file.take(HEADER_BYTES_MAX).read_to_end(&mut start)?;
    Ok(start)
}

/// The header of the backup that begins with these bytes.
///
/// # Errors
/// When it is not intact.
pub fn header(start: &[u8]) -> Result<Header, BackupError> {
    read_header(start).map(|(header, ..)| header)
}

/// Returns the header, the bytes after it, and the digest that ties all parts to the header.
fn read_header(bytes: &[u8]) -> Result<(Header, [u8; 32], &[u8]), BackupError> {
    let text = bytes.strip_prefix(MAGIC.as_bytes()).ok_or(BackupError::Foreign)?;
    let mut lines = text.splitn(4, |&byte| byte == b'\n');
    let mut line = || lines.next().ok_or(BackupError::CutOff(Part::Header));
    let (format, header, digest, rest) = (line()?, line()?, line()?, line()?);
    let damaged = || BackupError::Damaged(Part::Header);
    let format = std::str::from_utf8(format).ok().and_then(|format| format.parse().ok());
    match format.ok_or_else(damaged)? {
        FORMAT => {}
        newer => return Err(BackupError::Newer(newer)),
    }
    let told: [u8; 32] =
        HEXLOWER.decode(digest).ok().and_then(|told| told.try_into().ok()).ok_or_else(damaged)?;
    let covered = bytes.len() - rest.len() - digest.len() - 1;
    let digest = sha256(bytes.get(..covered).unwrap_or_default());
    if digest != told {
        return Err(damaged());
    }
    Ok((serde_json::from_slice(header).map_err(|_| damaged())?, digest, rest))
}

/// Splits the next sealed part off, undamaged.
fn take_part<'b>(rest: &mut &'b [u8], part: Part) -> Result<&'b [u8], BackupError> {
    let cut_off = || BackupError::CutOff(part);
    let (length, after) = rest.split_first_chunk::<4>().ok_or_else(cut_off)?;
    let (crc, after) = after.split_first_chunk::<4>().ok_or_else(cut_off)?;
    let length = usize::try_from(u32::from_be_bytes(*length)).unwrap_or(usize::MAX);
    if length > PART_BYTES_MAX {
        return Err(BackupError::Damaged(part));
    }
    let (sealed, after) = after.split_at_checked(length).ok_or_else(cut_off)?;
    if crc32fast::hash(sealed) != u32::from_be_bytes(*crc) {
        return Err(BackupError::Damaged(part));
    }
    *rest = after;
    Ok(sealed)
}

/// The owner of a part's seal: the part's place in the file with this header.
fn place(header: &[u8], part: Part, is_last: bool) -> Owner {
    let (kind, number) = match part {
        Part::Header => (0, 0),
        Part::DataKeys => (1, 0),
        Part::State(number) => (2, number),
    };
    let mut hash = Sha256::new();
    hash.update(header);
    hash.update([kind, u8::from(is_last)]);
    hash.update(number.to_be_bytes());
    let mut id = [0; 16];
    id.iter_mut().zip(hash.finalize()).for_each(|(to, from)| *to = from);
    Owner::BackupPart(id)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const PASSPHRASE: &[u8] = b"correct horse";

    fn origin() -> Origin {
        Origin { cluster: "c".into(), created: "2026-01-01T00:00:00Z".into(), index: 7 }
    }

    fn backup() -> Vec<u8> {
        write(origin(), PASSPHRASE, &[7; 32], &State::default()).expect("writes")
    }

    fn why(bytes: &[u8], passphrase: &[u8]) -> String {
        read(bytes, passphrase).expect_err("refused").to_string()
    }

    #[test]
    fn what_was_written_is_read_again() {
        let opened = read(&backup(), PASSPHRASE).expect("opens");
        assert_eq!((&**opened.data_keys, opened.header.index), (&[7_u8; 32][..], 7));
        let digest = |state: &State| state.digest().expect("encodes");
        assert_eq!(digest(&opened.state), digest(&State::default()));
        assert!(write(origin(), b"short", &[7; 32], &State::default()).is_err());
    }

    #[test]
    fn a_wrong_passphrase_and_a_foreign_file_are_told_apart_from_damage() {
        assert_eq!(why(&backup(), b"wrong horse"), BackupError::Passphrase.to_string());
        assert_eq!(why(b"PK\x03\x04", PASSPHRASE), BackupError::Foreign.to_string());
        let newer = [&b"watchword backup 9\n"[..], b"{}\n\n"].concat();
        assert!(why(&newer, PASSPHRASE).contains("format 9"));
    }

    #[test]
    fn the_damaged_part_is_named() {
        let whole = backup();
        let lines = whole.iter().enumerate().filter(|(_, byte)| **byte == b'\n').map(|(at, _)| at);
        let body = lines.take(3).last().expect("three lines") + 1;
        let flipped = |at: usize| {
            let mut bytes = whole.clone();
            bytes[at] ^= 1;
            why(&bytes, PASSPHRASE)
        };
        assert_eq!(flipped(30), "the backup header is corrupt");
        assert_eq!(flipped(body + 20), "the data encryption key in the backup is corrupt");
        assert_eq!(flipped(whole.len() - 1), "backup block 1 is corrupt");
        assert_eq!(
            why(&whole[..body + 20], PASSPHRASE),
            "the data encryption key in the backup is truncated"
        );
        assert_eq!(why(&whole[..whole.len() - 1], PASSPHRASE), "backup block 1 is truncated");
        let longer = [&whole[..], &[0]].concat();
        assert_eq!(why(&longer, PASSPHRASE), BackupError::Trailing.to_string());
    }

    #[test]
    fn a_backup_that_was_changed_anywhere_does_not_open() {
        let whole = backup();
        let (header, ..) = read_header(&whole).expect("a header");
        let salt = BASE64.decode(header.salt.as_bytes()).expect("base64");
        // Derive the key only once, so that not every case takes argon2's time.
        let key = PassphraseKey::derive(PASSPHRASE, &salt).expect("a key");
        proptest!(|(
            bytes in prop::collection::vec(any::<u8>(), 0..200),
            at in any::<prop::sample::Index>(),
            replaced in 0..200_usize,
        )| {
            prop_assert!(read_by(&bytes, |_| Ok(&key)).is_err());
            let at = at.index(whole.len() + 1);
            let behind = (at + replaced).min(whole.len());
            let changed = [&whole[..at], &bytes, &whole[behind..]].concat();
            prop_assert_eq!(read_by(&changed, |_| Ok(&key)).is_ok(), changed == whole);
        });
    }

    #[test]
    fn parts_of_two_backups_do_not_mix() {
        let (one, other) = (backup(), backup());
        let body = |bytes: &[u8]| {
            let (.., rest) = read_header(bytes).expect("a header");
            bytes.len() - rest.len()
        };
        let mixed = [&one[..body(&one)], &other[body(&other)..]].concat();
        assert_eq!(why(&mixed, PASSPHRASE), BackupError::Passphrase.to_string());
    }
}
