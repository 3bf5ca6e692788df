//! The archive: the history of all logins and of all changes by administrators, on a node's disk.
//!
//! It keeps records in the order of their numbers and knows nothing of what they mean. All nodes
//! have the same records. The replicated state has their digests, see [`watchword_core::history`].
//!
//! A segment is a file, or several if it is long. Files only grow, and are the same on
//! all nodes. Nothing is durable before
//! [`Archive::sync`]. What a crash takes, the caller appends again from the log. If records are
//! missing in between, the archive goes on behind the gap, and other nodes fill it.
//!
//! All methods block. The modules in reading order:
//!
//! * `archive`: what callers use
//! * `state`: where a record belongs; `chain`: pieces without a gap, and their growing end
//! * `recover`: from the files to an open archive; `sync_mark`: what it need not read for that
//! * `foreign`: finds files of another history before that
//! * `read_view`: what readers see while others append; `scan`: how they find records in it
//! * `verify`: compares the archive with the digests; `erase`: puts tombstones in place of records
//! * `piece`, `record`, `index`: how files look
//! * `files`: a folder on a disk, or files in memory for simulations
//!
//! ```text
//! lock                                held while the archive is open; has the owner's label
//! synced                              how far the archive was durable at the last sync
//! 00000000000000000000.segment        the first records of a segment, and perhaps all of them
//! 00000000000000150000.part           more records of the same segment
//! 00000000000000150000.index          which of them have a certain key
//! 00000000000000700000.part-aside     records after a gap; also .segment-aside
//! 00000000000000900000.part-aside-2   records after another gap
//! ```

mod archive;
mod chain;
mod erase;
mod error;
mod files;
mod foreign;
mod index;
mod piece;
mod read_view;
mod record;
mod recover;
mod scan;
mod state;
mod sync_mark;
mod verify;

pub use archive::{Archive, Keys, Order, Segment};
pub use erase::EraseOutcome;
pub use error::Error;
pub use files::{Files, Memory};
pub use foreign::Label;
pub use record::{LOST, RECORD_BYTES_MAX, Record};
pub use verify::{Defect, DefectKind, Verification};
