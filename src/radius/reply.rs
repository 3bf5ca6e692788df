//! Builds the replies of a server, and signs them for their requests.
//!
//! The order is fixed: Message-Authenticator, the caller's attributes, the request's Proxy-State.
//! The caller decides what a reply contains.

use super::attribute::AttributeType;
use super::packet::{Code, Packet};
use super::secret::Secret;
use super::writer::{AttributeWriter, BuildError};

/// A reply under construction.
///
/// ```text
/// let mut reply = Reply::start(&mut buffer, Code::AccessReject, &request);
/// reply.attributes.push_text(AttributeType::REPLY_MESSAGE, "try again")?;
/// socket.send(reply.sign(&secret)?);
/// ```
#[derive(Debug)]
pub struct Reply<'b, 'r> {
    /// Takes the reply's attributes, in order.
    pub attributes: AttributeWriter<'b>,
    request: Packet<'r>,
}

impl<'b, 'r> Reply<'b, 'r> {
    /// Starts a reply to `request` in `buffer`, whose old content is discarded.
    ///
    /// The reply gets a Message-Authenticator even if the request has none, because a reply without
    /// one can be forged (CVE-2024-3596). The exception is the answer to an Accounting-Request: its
    /// RFC defines none, and implementations compute it differently.
    pub fn start(buffer: &'b mut Vec<u8>, code: Code, request: &Packet<'r>) -> Self {
        let Packet { identifier, authenticator, .. } = request;
        let is_signed = request.code != Code::AccountingRequest;
        let attributes =
            AttributeWriter::start(buffer, code, *identifier, authenticator, true, is_signed);
        Self { attributes, request: *request }
    }

    /// Echoes the request's Proxy-State in order (RFC 2865 section 5.33), signs the reply with
    /// Message-Authenticator (RFC 3579 section 3.2) and Response Authenticator (RFC 2865 section
    /// 3), and returns its bytes.
    ///
    /// # Errors
    /// [`BuildError::PacketTooLong`] when Proxy-State does not fit any more. A reply without it
    /// would not reach its client, so none is built.
    pub fn sign(self, secret: &Secret) -> Result<&'b [u8], BuildError> {
        let Self { mut attributes, request } = self;
        for state in request.all(AttributeType::PROXY_STATE) {
            attributes.push_any(AttributeType::PROXY_STATE, &[state])?;
        }
        Ok(attributes.finish(secret, true))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::authenticator::MessageAuthenticator;
    use crate::request::{MessageAuthenticatorRule, Request, SentRequest};

    fn secret() -> Secret {
        Secret::new(b"xyzzy5461").expect("not empty")
    }

    fn request(proxy_states: &[Vec<u8>], is_signed: bool) -> (Vec<u8>, SentRequest) {
        let mut buffer = Vec::new();
        let mut request = Request::access(&mut buffer, 9, [4; 16], is_signed);
        for state in proxy_states {
            request.attributes.push(AttributeType::PROXY_STATE, state).expect("fits");
        }
        let (_, sent) = request.sign(&secret());
        (buffer, sent)
    }

    #[test]
    fn the_order_is_signature_then_content_then_proxy_state() {
        for is_signed in [true, false] {
            let (bytes, sent) = request(&[b"near".to_vec(), b"far".to_vec()], is_signed);
            let request = Packet::parse(&bytes).expect("well formed");
            let mut buffer = vec![0xff; 3000];
            let mut reply = Reply::start(&mut buffer, Code::AccessChallenge, &request);
            reply.attributes.push_text(AttributeType::REPLY_MESSAGE, "passcode?").expect("fits");
            reply.attributes.push(AttributeType::STATE, &[1; 253]).expect("fits");
            reply.attributes.push_u32(AttributeType::SESSION_TIMEOUT, 60).expect("fits");
            let bytes = reply.sign(&secret()).expect("fits");
            let reply = sent
                .verify_reply(bytes, &secret(), MessageAuthenticatorRule::Required)
                .expect("authentic");
            let kinds: Vec<_> = reply.attributes().map(|found| found.kind).collect();
            let expected = [
                AttributeType::MESSAGE_AUTHENTICATOR,
                AttributeType::REPLY_MESSAGE,
                AttributeType::STATE,
                AttributeType::SESSION_TIMEOUT,
                AttributeType::PROXY_STATE,
                AttributeType::PROXY_STATE,
            ];
            assert_eq!(kinds, expected);
            let echoed: Vec<_> = reply.all(AttributeType::PROXY_STATE).collect();
            assert_eq!(echoed, [&b"near"[..], b"far"]);
        }
    }

    #[test]
    fn proxy_state_that_does_not_fit_is_an_error() {
        let (bytes, _) = request(&vec![vec![1; 253]; 15], true);
        let request = Packet::parse(&bytes).expect("well formed");
        let mut buffer = Vec::new();
        let reply = Reply::start(&mut buffer, Code::AccessReject, &request);
        assert_eq!(reply.sign(&secret()).map(<[u8]>::len), Ok(20 + 18 + 15 * 255));
        let mut reply = Reply::start(&mut buffer, Code::AccessReject, &request);
        reply.attributes.push(AttributeType::CLASS, &[0; 232]).expect("fits so far");
        assert_eq!(reply.sign(&secret()), Err(BuildError::PacketTooLong));
    }

    /// RFC 9765: a token instead of identifier and authenticator, no signature, nothing hidden.
    #[test]
    fn version_1_1_has_a_token_and_no_signature() {
        let (none, mut buffer) = (Secret::of_version_1_1(), Vec::new());
        let authenticator = std::array::from_fn(|at| at as u8 + 1);
        let mut request = Request::access(&mut buffer, 9, authenticator, true);
        request.push_password(b"arctangent", &none).expect("fits");
        let (bytes, sent) = request.sign(&none);
        assert_eq!(bytes[..20], [1, 0, 0, 32, 1, 2, 3, 4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
        assert_eq!(bytes[20..], *b"\x02\x0carctangent");
        let request = Packet::parse(bytes).expect("well formed");
        let mut buffer = Vec::new();
        let mut reply = Reply::start(&mut buffer, Code::AccessAccept, &request);
        reply.attributes.push(AttributeType::CLASS, b"staff").expect("fits");
        let bytes = reply.sign(&none).expect("fits").to_vec();
        assert_eq!(bytes[..20], [2, 0, 0, 27, 1, 2, 3, 4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
        let rule = MessageAuthenticatorRule::Required;
        assert!(sent.verify_reply(&bytes, &none, rule).is_ok());
        assert!(sent.verify_reply(&bytes, &secret(), rule).is_err());
        let other = SentRequest { authenticator: [7; 16], ..sent };
        assert!(other.verify_reply(&bytes, &none, rule).is_err());
    }

    #[test]
    fn accounting_is_answered_without_a_message_authenticator() {
        let mut buffer = Vec::new();
        let (bytes, sent) = Request::accounting(&mut buffer, 9, [0; 16]).sign(&secret());
        let request = Packet::parse(bytes).expect("well formed");
        let mut buffer = Vec::new();
        let reply = Reply::start(&mut buffer, Code::AccountingResponse, &request);
        let bytes = reply.sign(&secret()).expect("fits");
        assert_eq!(bytes.len(), 20);
        assert!(sent.verify_reply(bytes, &secret(), MessageAuthenticatorRule::Optional).is_ok());
    }

    #[test]
    fn status_server_is_answered_with_one() {
        let mut buffer = Vec::new();
        let (bytes, sent) = Request::status_server(&mut buffer, 9, [4; 16]).sign(&secret());
        let request = Packet::parse(bytes).expect("well formed");
        assert_eq!(request.message_authenticator(&secret()), MessageAuthenticator::Valid);
        for code in [Code::AccessAccept, Code::AccountingResponse] {
            let mut buffer = Vec::new();
            let bytes = Reply::start(&mut buffer, code, &request).sign(&secret()).expect("fits");
            assert!(
                sent.verify_reply(bytes, &secret(), MessageAuthenticatorRule::Required).is_ok()
            );
        }
    }
}
