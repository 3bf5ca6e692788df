//! Checks whether a RADIUS packet is authentic, by its Message-Authenticator and its authenticator
//! field.
//!
//! Both are digests of the bytes as they arrived, so the check uses the raw packet. A packet that
//! was built again from its parts might have other bytes. Comparisons take the same time wherever
//! the difference is. This module does not decide whether a packet may come without a
//! Message-Authenticator (CVE-2024-3596).

use subtle::ConstantTimeEq;

use super::attribute::{ATTRIBUTE_HEADER_BYTES, AttributeType};
use super::packet::{AUTHENTICATOR_BYTES, Authenticator, Code, HEADER_BYTES, Packet};
use super::secret::{DIGEST_BYTES, Key, Secret};

/// Octets before the authenticator field: code, identifier and length.
const PREFIX_BYTES: usize = HEADER_BYTES - AUTHENTICATOR_BYTES;
/// The content of a digest's own field while the digest is computed.
const ZEROS: [u8; DIGEST_BYTES] = [0; DIGEST_BYTES];

/// The result of checking a packet's Message-Authenticator (RFC 3579 section 3.2).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageAuthenticator {
    /// There is none: the packet may come from anybody.
    Absent,
    /// There is exactly one, and it was made by somebody who knows the secret.
    Valid,
    /// There is one that does not match or does not have 16 bytes, or there are several. Such a
    /// packet is silently discarded.
    Invalid,
}

impl Packet<'_> {
    /// Checks the Message-Authenticator of a *request* on its raw bytes: HMAC-MD5 over the packet
    /// with the attribute's own 16 bytes taken as zero (RFC 2869 section 5.14).
    ///
    /// The digest includes the authenticator field as it is. But in requests whose authenticator is
    /// computed afterwards (accounting, disconnect, CoA), the field counts as zeros (RFC 5176
    /// section 3.4). In RADIUS/1.1 the attribute has no meaning (RFC 9765 section 5.2).
    pub fn message_authenticator(&self, secret: &Secret) -> MessageAuthenticator {
        let Some(key) = secret.key() else { return MessageAuthenticator::Absent };
        match self.code {
            Code::AccountingRequest | Code::DisconnectRequest | Code::CoaRequest => {
                check_message_authenticator(self, &ZEROS, key)
            }
            _ => check_message_authenticator(self, &self.authenticator, key),
        }
    }

    /// Whether the Request Authenticator of an Accounting-Request (RFC 2866 section 3), Disconnect-
    /// or CoA-Request (RFC 5176 section 2.3) proves that its sender knows the secret. For other
    /// requests, whose authenticator is random, this is meaningless and false.
    pub fn request_authenticator_is_valid(&self, secret: &Secret) -> bool {
        secret.key().is_some_and(|key| authenticator_is_valid(self, &ZEROS, key))
    }
}

/// Checks the Message-Authenticator of `packet` with `authenticator` in the authenticator field:
/// for a reply, the Request Authenticator of its request.
pub(super) fn check_message_authenticator(
    packet: &Packet<'_>,
    authenticator: &Authenticator,
    key: &Key,
) -> MessageAuthenticator {
    let mut found = None;
    let mut offset = 0;
    for attribute in packet.attributes() {
        offset += ATTRIBUTE_HEADER_BYTES;
        if attribute.kind == AttributeType::MESSAGE_AUTHENTICATOR {
            if found.is_some() || attribute.value.len() != DIGEST_BYTES {
                return MessageAuthenticator::Invalid;
            }
            found = Some(offset);
        }
        offset += attribute.value.len();
    }
    let Some(offset) = found else {
        return MessageAuthenticator::Absent;
    };
    match matches(packet.bytes(), offset, authenticator, key) {
        Some(true) => MessageAuthenticator::Valid,
        // `None` would mean that the attribute is not where it was just found.
        Some(false) | None => MessageAuthenticator::Invalid,
    }
}

/// Whether the 16 bytes at `offset` after the header are the digest of everything else.
fn matches(bytes: &[u8], offset: usize, authenticator: &Authenticator, key: &Key) -> Option<bool> {
    let (prefix, attributes) = split_header(bytes)?;
    let (before, rest) = attributes.split_at_checked(offset)?;
    let (received, after) = rest.split_first_chunk::<DIGEST_BYTES>()?;
    let computed = key.hmac_md5(&[prefix, authenticator, before, &ZEROS, after]);
    Some(computed.ct_eq(received).into())
}

/// Whether the authenticator field of `packet` is the right MD5 digest. The digest is made of the
/// packet, with `authenticator` in that field, and of the secret. For a reply, `authenticator` is
/// the Request Authenticator (RFC 2865 section 3). For an Accounting-Request, it is zeros.
pub(super) fn authenticator_is_valid(
    packet: &Packet<'_>,
    authenticator: &Authenticator,
    key: &Key,
) -> bool {
    split_header(packet.bytes()).is_some_and(|(prefix, attributes)| {
        let computed = key.md5_suffixed(&[prefix, authenticator, attributes]);
        computed.ct_eq(&packet.authenticator).into()
    })
}

/// Code, identifier and length; attributes. Leaves out the authenticator field between them.
fn split_header(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    Some((bytes.get(..PREFIX_BYTES)?, bytes.get(HEADER_BYTES..)?))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::reply::Reply;
    use crate::request::{MessageAuthenticatorRule, Request};

    fn secret() -> Secret {
        Secret::new(b"xyzzy5461").expect("not empty")
    }

    fn access_request(name: &str) -> Vec<u8> {
        let mut buffer = Vec::new();
        let mut request = Request::access(&mut buffer, 7, [0x3c; 16], true);
        request.attributes.push_text(AttributeType::USER_NAME, name).expect("fits");
        request.push_password(b"arctangent", &secret()).expect("fits");
        request.attributes.push(AttributeType::PROXY_STATE, b"hop").expect("fits");
        request.sign(&secret());
        buffer
    }

    fn found(bytes: &[u8]) -> Option<MessageAuthenticator> {
        Packet::parse(bytes).ok().map(|packet| packet.message_authenticator(&secret()))
    }

    proptest! {
        #[test]
        fn a_request_with_one_byte_changed_is_not_valid(
            name in "[a-zä-ö]{1,60}",
            index in any::<prop::sample::Index>(),
            change in 1..=255u8,
        ) {
            let mut bytes = access_request(&name);
            prop_assert_eq!(found(&bytes), Some(MessageAuthenticator::Valid));
            let index = index.index(bytes.len());
            bytes[index] ^= change;
            prop_assert_ne!(found(&bytes), Some(MessageAuthenticator::Valid));
        }

        #[test]
        fn a_reply_with_one_byte_changed_is_not_valid(
            code in prop::sample::select(vec![
                Code::AccessAccept,
                Code::AccessReject,
                Code::AccessChallenge,
            ]),
            index in any::<prop::sample::Index>(),
            change in 1..=255u8,
        ) {
            let mut buffer = Vec::new();
            let request = Request::access(&mut buffer, 7, [0x3c; 16], true);
            let (request, sent) = request.sign(&secret());
            let request = Packet::parse(request).expect("well formed");
            let mut buffer = Vec::new();
            let mut reply = Reply::start(&mut buffer, code, &request);
            reply.attributes.push(AttributeType::STATE, &[1; 40]).expect("fits");
            reply.sign(&secret()).expect("fits");
            let rule = MessageAuthenticatorRule::Optional;
            prop_assert!(sent.verify_reply(&buffer, &secret(), rule).is_ok());
            let index = index.index(buffer.len());
            buffer[index] ^= change;
            prop_assert!(sent.verify_reply(&buffer, &secret(), rule).is_err());
        }

        #[test]
        fn an_accounting_request_with_one_byte_changed_is_not_valid(
            index in any::<prop::sample::Index>(),
            change in 1..=255u8,
        ) {
            let mut buffer = Vec::new();
            let mut request = Request::accounting(&mut buffer, 7, [0; 16]);
            request.attributes.push(AttributeType::ACCT_SESSION_ID, b"s-1").expect("fits");
            request.sign(&secret());
            let valid = |bytes: &[u8]| {
                Packet::parse(bytes).is_ok_and(|p| p.request_authenticator_is_valid(&secret()))
            };
            prop_assert!(valid(&buffer));
            let index = index.index(buffer.len());
            buffer[index] ^= change;
            prop_assert!(!valid(&buffer));
        }
    }

    /// A careless verifier: compares only the first `count` bytes of the digest.
    fn accepts_prefix(bytes: &[u8], count: usize) -> bool {
        let mut unsigned = bytes.to_vec();
        unsigned[22..38].fill(0);
        secret().key().expect("a key").hmac_md5(&[&unsigned])[..count] == bytes[22..22 + count]
    }

    /// The control: packets that the careless verifier accepts are refused, wherever in the digest
    /// the difference lies.
    #[test]
    fn a_digest_that_is_right_only_in_part_is_refused() {
        let bytes = access_request("nemo");
        assert!(accepts_prefix(&bytes, 16));
        for right in 0..16 {
            let mut forged = bytes.clone();
            forged[22 + right] ^= 1;
            assert!(accepts_prefix(&forged, right) && !accepts_prefix(&forged, right + 1));
            assert_eq!(found(&forged), Some(MessageAuthenticator::Invalid));
        }
    }

    #[test]
    fn another_secret_is_refused() {
        let bytes = access_request("nemo");
        let packet = Packet::parse(&bytes).expect("well formed");
        let other = Secret::new(b"xyzzy5462").expect("not empty");
        assert_eq!(packet.message_authenticator(&other), MessageAuthenticator::Invalid);
    }

    #[test]
    fn a_random_request_authenticator_proves_nothing() {
        let bytes = access_request("nemo");
        let packet = Packet::parse(&bytes).expect("well formed");
        assert!(!packet.request_authenticator_is_valid(&secret()));
    }
}
