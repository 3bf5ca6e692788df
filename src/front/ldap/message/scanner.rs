//! Finds the starts of the messages in a directory's stream, without keeping any of them.
//!
//! The front needs two facts only: which requests have ended, and where it may insert a response of
//! its own. So it reads the first bytes of each message and counts the rest, however long that is.

use watchword_base::ber::{self, BerError, Header, tag};

/// The first bytes of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ResponseHead {
    /// The ID of the request that it answers. Zero: it is a notice.
    pub id: u32,
    /// Whether it is the last response to that request.
    pub is_last: bool,
    /// The length of the whole message.
    bytes: usize,
}

/// A position in a stream of responses.
#[derive(Debug, Default)]
pub struct ResponseScanner {
    remaining: usize,
}

impl ResponseScanner {
    /// Scans the next `bytes` of the stream, and calls `found` for each message that starts there.
    /// Returns how many bytes it has scanned. The others are the start of a head: pass them again,
    /// together with what follows.
    ///
    /// # Errors
    /// When the bytes are not responses. The scanner then never finds the end of a message again.
    pub fn scan(
        &mut self,
        bytes: &[u8],
        mut found: impl FnMut(ResponseHead),
    ) -> Result<usize, BerError> {
        let mut rest = bytes;
        loop {
            let skipped = self.remaining.min(rest.len());
            self.remaining -= skipped;
            rest = rest.get(skipped..).unwrap_or_default();
            let head = ResponseHead::read(rest).inspect_err(|_| self.remaining = usize::MAX)?;
            let Some(head) = head else { return Ok(bytes.len() - rest.len()) };
            self.remaining = head.bytes;
            found(head);
        }
    }

    /// How many bytes of the current message are still to come. Zero: it is between two messages.
    pub fn remaining(&self) -> usize {
        self.remaining
    }
}

impl ResponseHead {
    /// `None`: the head is not complete yet.
    fn read(bytes: &[u8]) -> Result<Option<Self>, BerError> {
        let Some(message) = Header::read(bytes)? else { return Ok(None) };
        if message.tag != tag::SEQUENCE {
            return Err(BerError);
        }
        let body = bytes.get(message.header_bytes..).unwrap_or_default();
        let Some(id) = Header::read(body)? else { return Ok(None) };
        let id_end = id.element_bytes();
        if id.tag != tag::INTEGER || id.content_bytes > 4 || id_end >= message.content_bytes {
            return Err(BerError);
        }
        let (Some(id), Some(&kind)) = (body.get(id.header_bytes..id_end), body.get(id_end)) else {
            return Ok(None);
        };
        let is_last = match kind {
            // The relay passes no bind, and only an accept may release such a response.
            tag::BIND_RESPONSE => return Err(BerError),
            tag::SEARCH_ENTRY | tag::SEARCH_REFERENCE | tag::INTERMEDIATE_RESPONSE => false,
            _ => true,
        };
        let id = ber::number(id).ok_or(BerError)?;
        Ok(Some(Self { id, is_last, bytes: message.element_bytes() }))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use watchword_base::ber::element;
    use watchword_harness::ldap_message::message;

    use super::*;

    #[test]
    fn what_is_no_response_of_the_relay_is_refused() {
        let bound = message(1, &element(tag::BIND_RESPONSE, &[10, 1, 0, 4, 0, 4, 0]));
        for bytes in [&bound[..], b"HTTP/1.1 400", &[0x30, 0x80, 2, 1, 1], &[0x30, 3, 2, 1, 1]] {
            let mut scanner = ResponseScanner::default();
            assert_eq!(scanner.scan(bytes, |_| {}), Err(BerError), "{bytes:?}");
            assert_ne!(scanner.remaining(), 0);
        }
    }

    proptest! {
        #[test]
        fn the_same_messages_are_found_however_the_stream_is_cut(
            messages in proptest::collection::vec((0..70_000_u32, any::<bool>(), 0..400_usize), 0..8),
            chunk in 1..600_usize,
        ) {
            let stream: Vec<u8> = messages.iter().flat_map(|&(id, is_last, length)| {
                let kind = if is_last { tag::SEARCH_DONE } else { tag::SEARCH_ENTRY };
                message(id, &element(kind, &vec![0x30; length]))
            }).collect();
            let (mut scanner, mut held, mut found) = (ResponseScanner::default(), vec![], vec![]);
            for bytes in stream.chunks(chunk) {
                held.extend_from_slice(bytes);
                let scanned = scanner.scan(&held, |head| found.push((head.id, head.is_last)));
                held.drain(..scanned.expect("responses"));
                prop_assert!(held.len() < 17);
            }
            let sent: Vec<_> = messages.iter().map(|&(id, is_last, _)| (id, is_last)).collect();
            prop_assert_eq!(found, sent);
            prop_assert!(held.is_empty() && scanner.remaining() == 0);
        }
    }
}
