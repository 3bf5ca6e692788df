//! A connection to an LDAP server that goes through a helper.
//!
//! The helper only passes bytes on, so TLS still ends at the node that has the application. That node's end is the
//! [`entrance`], and the helper's the [`exit`]. A message between nodes may arrive twice. A tunnel then breaks, as
//! any connection can, so no bytes reach the server twice.

mod entrance;
mod exit;

use std::time::Duration;

use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use watchword_core::id::DirectoryId;
use zeroize::Zeroizing;

pub(super) use self::exit::TunnelExits;

/// The most bytes in one message. The log's messages share the connection between the nodes.
const CHUNK_BYTES: usize = 32 << 10;
/// How long a read waits for the server, and so how long it can delay the helper's shutdown.
const READ_WAIT: Duration = Duration::from_secs(3);
/// How long the server may take to accept one chunk.
const WRITE_WAIT: Duration = Duration::from_secs(10);

/// Random.
pub(super) type TunnelId = [u8; 16];

/// What the exit is asked to do. Reads and writes are numbered separately, from zero.
#[derive(Serialize, Deserialize)]
pub(super) enum TunnelRequest {
    Open {
        directory: DirectoryId,
        revision: u64,
        host: SmolStr,
        port: u16,
    },
    /// The answer has the server's next bytes, which may be none. `None`: the connection has ended.
    Read(u64),
    Write(u64, Zeroizing<Vec<u8>>),
    Close,
}
