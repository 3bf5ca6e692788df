//! Reads and writes packets on a connection. They follow each other directly, and each contains its
//! length (RFC 6613 section 2.6).

use std::io;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::mpsc;

use super::packet::{self, PacketError};

/// The names of RADIUS/1.1 and of historic RADIUS in TLS (RFC 9765 section 3.1), the preferred one
/// first.
pub const PROTOCOLS: [&[u8]; 2] = [VERSION_1_1, b"radius/1.0"];
/// RADIUS/1.1.
pub const VERSION_1_1: &[u8] = b"radius/1.1";

/// When many packets wait, about this many bytes are written at once.
const WRITE_BYTES: usize = 32 * 1024;

/// Why no more packets can be read from a connection.
#[derive(Debug, thiserror::Error)]
pub enum StreamError {
    /// The connection has failed, or has ended within a packet.
    #[error("the connection was lost")]
    Io(#[from] io::Error),
    /// A length is impossible, so nobody can say where the next packet begins.
    #[error("the peer sent data that is not RADIUS")]
    Packet(#[from] PacketError),
}

/// Reads the next packet into `packet`, whose old content is discarded. Returns false if the
/// connection has ended between two packets.
///
/// # Errors
/// When no packet can be read. Then no later one can be read either.
pub async fn read_packet(
    stream: &mut (impl AsyncRead + Unpin),
    packet: &mut Vec<u8>,
) -> Result<bool, StreamError> {
    packet.clear();
    let mut start = [0; 4];
    let [first, rest @ ..] = &mut start;
    if stream.read(std::slice::from_mut(first)).await? == 0 {
        return Ok(false);
    }
    stream.read_exact(rest).await?;
    packet.resize(packet::length(&start)?, 0);
    if let Some((head, body)) = packet.split_first_chunk_mut() {
        *head = start;
        stream.read_exact(body).await?;
    }
    Ok(true)
}

/// Writes packets until all senders of `packets` are gone, and then ends the stream. If many
/// packets wait, it writes several at once.
///
/// # Errors
/// When the other end has closed the connection, or does not read for `timeout`. The packets that
/// still wait are lost.
pub async fn write_packets<P: AsRef<[u8]>>(
    mut stream: impl AsyncWrite + Unpin,
    mut packets: mpsc::Receiver<P>,
    timeout: Duration,
) -> io::Result<()> {
    let mut bytes = Vec::new();
    while let Some(packet) = packets.recv().await {
        bytes.clear();
        bytes.extend_from_slice(packet.as_ref());
        while bytes.len() < WRITE_BYTES
            && let Ok(packet) = packets.try_recv()
        {
            bytes.extend_from_slice(packet.as_ref());
        }
        let write = async {
            stream.write_all(&bytes).await?;
            stream.flush().await
        };
        tokio::time::timeout(timeout, write).await??;
    }
    tokio::time::timeout(timeout, stream.shutdown()).await?
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::packet::Packet;

    /// All packets of a stream, and how it has ended.
    fn read(mut bytes: &[u8]) -> (Vec<Vec<u8>>, Result<(), StreamError>) {
        let runtime = tokio::runtime::Builder::new_current_thread().build().expect("a runtime");
        let (mut packets, mut packet) = (Vec::new(), Vec::new());
        loop {
            match runtime.block_on(read_packet(&mut bytes, &mut packet)) {
                Ok(true) => packets.push(packet.clone()),
                Ok(false) => return (packets, Ok(())),
                Err(error) => return (packets, Err(error)),
            }
        }
    }

    fn packet(bytes: &[u8]) -> Vec<u8> {
        let length = (bytes.len() + 20) as u16;
        [&[1, 7], &length.to_be_bytes()[..], &[3; 16], bytes].concat()
    }

    proptest! {
        #[test]
        fn packets_come_out_as_they_went_in(
            bodies in prop::collection::vec(prop::collection::vec(any::<u8>(), 0..400), 0..6),
            cut in 1_usize..20,
        ) {
            let packets: Vec<_> = bodies.iter().map(|body| packet(body)).collect();
            let (found, end) = read(&packets.concat());
            prop_assert!(found == packets && end.is_ok());
            let half = [packets.concat(), packet(b"")[..cut].to_vec()].concat();
            let (found, end) = read(&half);
            prop_assert!(found == packets && matches!(end, Err(StreamError::Io(_))));
        }

        #[test]
        fn rubbish_ends_a_stream_and_nothing_else(
            bytes in prop::collection::vec(any::<u8>(), 0..9000),
        ) {
            let (found, _) = read(&bytes);
            prop_assert!(found.concat().len() <= bytes.len());
            for one in found {
                let _ = Packet::parse(&one);
            }
        }
    }
}
