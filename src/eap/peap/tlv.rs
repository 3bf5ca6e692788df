//! The packet that ends PEAP: a Result TLV, and perhaps a Cryptobinding TLV (MS-PEAP section 2.2.8.1).

use crate::Cause;
use crate::packet::{self, EXTENSIONS};

const MANDATORY: u16 = 0x8000;
const TYPE: u16 = 0x3fff;
const RESULT: u16 = 3;
const CRYPTO_BINDING: u16 = 12;
const SUCCESS: [u8; 2] = [0, 1];
const FAILURE: [u8; 2] = [0, 2];

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Outcome {
    pub(crate) is_success: bool,
    /// The whole TLV, because its MAC covers the header.
    pub(crate) binding: Option<Vec<u8>>,
}

impl Outcome {
    /// Unlike the inner method's packets, this one has its EAP header.
    pub(crate) fn write(&self, code: u8, identifier: u8) -> Vec<u8> {
        let result = write(MANDATORY | RESULT, if self.is_success { &SUCCESS } else { &FAILURE });
        let binding = self.binding.as_deref().unwrap_or_default();
        packet::write(code, identifier, &[&[EXTENSIONS], &result[..], binding].concat())
    }

    pub(crate) fn read(code: u8, packet: &[u8]) -> Result<Self, Cause> {
        let body = packet::read(code, packet).ok().map(|(_, body)| body);
        body.and_then(Self::parse).ok_or(Cause::Malformed("PEAP result"))
    }

    fn parse(body: &[u8]) -> Option<Self> {
        let mut rest = body.strip_prefix(&[EXTENSIONS])?;
        let (mut result, mut binding) = (None, None);
        while !rest.is_empty() {
            let (&[first, second, high, low], _) = rest.split_first_chunk()?;
            let (whole, next) =
                rest.split_at_checked(4 + usize::from(u16::from_be_bytes([high, low])))?;
            let kind = u16::from_be_bytes([first, second]);
            match kind & TYPE {
                RESULT if result.is_none() => result = whole.get(4..),
                CRYPTO_BINDING if binding.is_none() => binding = Some(whole.to_vec()),
                RESULT | CRYPTO_BINDING => return None,
                _ if kind & MANDATORY != 0 => return None,
                _ => {}
            }
            rest = next;
        }
        Some(Self { is_success: result? == SUCCESS, binding })
    }
}

/// A Cryptobinding TLV. It is not mandatory, so that devices without it can skip it.
pub(super) fn crypto_binding(value: &[u8]) -> Vec<u8> {
    write(CRYPTO_BINDING, value)
}

fn write(kind: u16, value: &[u8]) -> Vec<u8> {
    [&kind.to_be_bytes()[..], &(value.len() as u16).to_be_bytes(), value].concat()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::packet::RESPONSE;

    fn read(tlvs: &[&[u8]]) -> Option<Outcome> {
        let body = [&[EXTENSIONS], &tlvs.concat()[..]].concat();
        Outcome::read(RESPONSE, &packet::write(RESPONSE, 9, &body)).ok()
    }

    #[test]
    fn a_packet_has_one_result_and_nothing_mandatory_that_we_do_not_know() {
        let (success, failure) = (&[0x80, 3, 0, 2, 0, 1][..], &[0x80, 3, 0, 2, 0, 2][..]);
        let binding = &crypto_binding(&[7; 56])[..];
        let outcome = Outcome { is_success: true, binding: Some(binding.to_vec()) };
        assert_eq!(outcome.write(RESPONSE, 9)[5..], [success, binding].concat());
        assert_eq!(read(&[binding, &[0, 7, 0, 1, 0], success]), Some(outcome));
        assert_eq!(read(&[failure]), Some(Outcome { is_success: false, binding: None }));
        assert_eq!(read(&[binding]), None);
        assert_eq!(read(&[failure, success]), None);
        assert_eq!(read(&[success, binding, binding]), None);
        assert_eq!(read(&[success, &[0x80, 7, 0, 0]]), None);
        assert_eq!(read(&[success, &binding[..59]]), None);
    }
}
