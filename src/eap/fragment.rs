//! Splits and joins the messages of a tunnel (RFC 5216 section 2.1.5, RFC 5281 section 9.2.2).
//!
//! Each fragment but the last is acknowledged with an empty packet. Both sides work alike.

use std::mem;

use crate::Cause;
use crate::packet::HEADER_BYTES;

pub(crate) const HAS_LENGTH: u8 = 0x80;
pub(crate) const HAS_MORE: u8 = 0x40;
pub(crate) const START: u8 = 0x20;
/// We speak version 0 of both tunnels, and the device must follow the server.
const VERSION: u8 = 0x07;
/// The type of a TLS record.
const ALERT: u8 = 21;

/// The longest message of a device. It sends no certificate, so this is its ClientHello, which has
/// about 1,800 bytes with a post-quantum key.
pub(crate) const MESSAGE_BYTES_MAX: usize = 4096;

pub(crate) struct Fragments {
    incoming_max: usize,
    incoming: Vec<u8>,
    /// The length of the message that has begun to arrive.
    announced: Option<usize>,
    outgoing: Vec<u8>,
    /// How much of `outgoing` has been sent.
    sent: usize,
}

impl Fragments {
    pub(crate) fn new(incoming_max: usize) -> Self {
        Self { incoming_max, incoming: Vec::new(), announced: None, outgoing: Vec::new(), sent: 0 }
    }

    /// Takes the data of a packet, from its flags on. Returns a whole message, which may be empty.
    /// After `None`, [`Self::next`] has the acknowledgement or the next fragment.
    pub(crate) fn receive(&mut self, data: &[u8]) -> Result<Option<Vec<u8>>, Cause> {
        let (flags, length, part) = parse(data).ok_or(Cause::Malformed("fragment"))?;
        if flags & VERSION != 0 {
            return Err(Cause::NotOffered(format!("tunnel version {}", flags & VERSION)));
        }
        if flags & START != 0 {
            return Err(Cause::OutOfOrder("a Start message"));
        }
        let has_more = flags & HAS_MORE != 0;
        if !self.outgoing.is_empty() {
            return match part {
                [] if !has_more => Ok(None),
                // strongSwan checks the certificate before it has the last fragment.
                [ALERT, ..] if !has_more => Ok(Some(part.to_vec())),
                _ => Err(Cause::OutOfOrder("a fragment")),
            };
        }
        let total = match (self.announced, length) {
            // Some devices repeat the length in each fragment.
            (Some(total), Some(length)) if length != total => {
                return Err(Cause::OutOfOrder("a fragment"));
            }
            (Some(total), _) | (None, Some(total)) => total,
            (None, None) if has_more => return Err(Cause::OutOfOrder("a fragment")),
            (None, None) => part.len(),
        };
        let joined = self.incoming.len() + part.len();
        let is_too_long = total > self.incoming_max || joined + usize::from(has_more) > total;
        if is_too_long {
            return Err(Cause::TooLong);
        }
        if has_more && part.is_empty() {
            return Err(Cause::Malformed("fragment (empty)"));
        }
        if !has_more && joined < total {
            return Err(Cause::Malformed("message (shorter than its declared length)"));
        }
        self.incoming.reserve_exact(part.len());
        self.incoming.extend_from_slice(part);
        self.announced = has_more.then_some(total);
        Ok((!has_more).then(|| mem::take(&mut self.incoming)))
    }

    /// Adds `bytes` to the message that [`Self::next`] sends.
    pub(crate) fn send(&mut self, bytes: &[u8]) {
        self.outgoing.reserve_exact(bytes.len());
        self.outgoing.extend_from_slice(bytes);
    }

    /// The body of the next packet, which will have at most `mtu` bytes. With nothing to send, it is
    /// an acknowledgement.
    pub(crate) fn next(&mut self, kind: u8, mtu: usize) -> Vec<u8> {
        let rest = self.outgoing.get(self.sent..).unwrap_or_default();
        let room = mtu.saturating_sub(HEADER_BYTES);
        let mut body = vec![kind, 0];
        if body.len() + rest.len() > room {
            body = match self.sent {
                0 => [&[kind, HAS_LENGTH | HAS_MORE][..], &(rest.len() as u32).to_be_bytes()]
                    .concat(),
                _ => vec![kind, HAS_MORE],
            };
        }
        let part = rest.get(..room.saturating_sub(body.len())).unwrap_or(rest);
        body.extend_from_slice(part);
        self.sent += part.len();
        if self.sent == self.outgoing.len() {
            (self.outgoing, self.sent) = (Vec::new(), 0);
        }
        body
    }
}

/// The flags, the announced length and the rest.
fn parse(data: &[u8]) -> Option<(u8, Option<usize>, &[u8])> {
    let (&flags, rest) = data.split_first()?;
    if flags & HAS_LENGTH == 0 {
        return Some((flags, None, rest));
    }
    let (length, rest) = rest.split_first_chunk()?;
    Some((flags, Some(u32::from_be_bytes(*length) as usize), rest))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::tests::seeded;

    proptest! {
        #![proptest_config(seeded(256))]

        #[test]
        fn a_message_is_joined_as_it_was_split(
            message in prop::collection::vec(any::<u8>(), 0..=MESSAGE_BYTES_MAX),
            mtus in prop::collection::vec(64..1400_usize, 1..5),
        ) {
            let mut sender = Fragments::new(0);
            let mut receiver = Fragments::new(MESSAGE_BYTES_MAX);
            sender.send(&message);
            for mtu in mtus.into_iter().cycle() {
                let body = sender.next(21, mtu);
                prop_assert!(HEADER_BYTES + body.len() <= mtu);
                if let Some(joined) = receiver.receive(&body[1..]).expect("a fragment") {
                    prop_assert_eq!(joined, message);
                    break;
                }
                prop_assert_eq!(HEADER_BYTES + body.len(), mtu, "no room is wasted");
                prop_assert_eq!(sender.receive(&receiver.next(21, mtu)[1..]), Ok(None));
            }
            prop_assert_eq!(sender.outgoing.capacity() + receiver.incoming.capacity(), 0);
        }

        #[test]
        fn no_fragments_take_more_memory_than_the_longest_message(
            total in 0..2 * MESSAGE_BYTES_MAX as u32,
            lengths in prop::collection::vec(0..1500_usize, 1..12),
        ) {
            let mut receiver = Fragments::new(MESSAGE_BYTES_MAX);
            for length in lengths {
                let data = [&[HAS_LENGTH | HAS_MORE][..], &total.to_be_bytes(), &vec![7; length]];
                prop_assert!(!matches!(receiver.receive(&data.concat()), Ok(Some(_))));
                prop_assert!(receiver.incoming.capacity() <= MESSAGE_BYTES_MAX);
            }
        }
    }
}
