//! Reads the files that administrators import: tables and lists of users, tokens, PSKC, the exports of other
//! MFA servers, and the metadata of SAML applications. Also writes PSKC.
//!
//! The result is rows for the operations of [`watchword_api`]. The command line and the nodes both use
//! this crate, and it knows nothing of either.

mod pskc;
pub mod saml_metadata;
mod table;
pub mod token_file;

pub use pskc::{PskcError, PskcSecret, PskcToken, PskcWriteError, read_pskc, write_pskc};
pub use table::list::{Candidate, CellKind, ListCell, ListEntry, Placement, Unplaced, read_list};
pub use table::{ATTRIBUTE_PREFIX, Reading, RowError, Rows, read_rows, read_tokens};
