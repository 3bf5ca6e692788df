//! The bytes of a simple bind and of its response (RFC 4511 section 4.2).

use std::io;

use ldap3::LdapResult;
use ldap3::controls::{Control, RawControl};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use watchword_base::ber::{BerReader, element, integer, tag};
use watchword_base::connect::Wire;
use zeroize::Zeroizing;

use crate::ldap::message;

const VERSION: u32 = 3;

/// What a bind keeps of the application's own message.
#[derive(Clone)]
pub struct BindMessage {
    /// The message's id.
    pub id: u32,
    /// Its whole element of controls; empty if it has none.
    pub controls: Vec<u8>,
}

/// The response to a bind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BindResult {
    /// The result code.
    pub code: u32,
    /// The diagnostic message.
    pub text: String,
    /// The whole element of controls; empty if there is none.
    pub controls: Vec<u8>,
    /// The whole message, as the server has sent it.
    pub bytes: Vec<u8>,
}

impl BindMessage {
    /// Writes a response to this message.
    pub fn response(&self, code: u32, text: &str, controls: &[u8]) -> Vec<u8> {
        let (no_dn, text) =
            (element(tag::OCTET_STRING, b""), element(tag::OCTET_STRING, text.as_bytes()));
        let result = [integer(tag::ENUMERATED, code), no_dn, text].concat();
        let (id, result) = (integer(tag::INTEGER, self.id), element(tag::BIND_RESPONSE, &result));
        element(tag::SEQUENCE, &[&id[..], &result, controls].concat())
    }

    /// Sends the bind and reads its response. The server must send nothing else.
    pub(super) async fn exchange(
        &self,
        wire: &mut Wire,
        dn: &str,
        password: &[u8],
    ) -> io::Result<BindResult> {
        wire.write_all(&self.request(dn, password)).await?;
        wire.flush().await?;
        let mut bytes = Vec::with_capacity(256);
        while message::length(&bytes).map_err(io::Error::other)?.is_none() {
            if wire.read_buf(&mut bytes).await? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
        self.read(&bytes).ok_or_else(|| io::ErrorKind::InvalidData.into())
    }

    fn request(&self, dn: &str, password: &[u8]) -> Zeroizing<Vec<u8>> {
        let bind = simple_bind(dn, password);
        wrap(tag::SEQUENCE, &[&integer(tag::INTEGER, self.id), &bind, &self.controls])
    }

    /// `None`: `bytes` are not exactly the response to this message.
    fn read(&self, bytes: &[u8]) -> Option<BindResult> {
        let mut outer = BerReader(bytes);
        let mut body = outer.inside(tag::SEQUENCE)?;
        outer.end()?;
        body.number(tag::INTEGER).filter(|id| *id == self.id)?;
        let mut result = body.inside(tag::BIND_RESPONSE)?;
        let code = result.number(tag::ENUMERATED)?;
        let _matched_dn = result.bytes()?;
        let text = String::from_utf8_lossy(result.bytes()?).into_owned();
        Some(BindResult { code, text, controls: body.0.to_vec(), bytes: bytes.to_vec() })
    }
}

impl BindResult {
    /// The same, as the LDAP library would return it.
    pub(super) fn to_library(&self) -> LdapResult {
        let (ctrls, text) = (read_controls(&self.controls), self.text.clone());
        LdapResult { rc: self.code, matched: String::new(), text, refs: Vec::new(), ctrls }
    }
}

/// The operation of a simple bind.
pub(in crate::ldap) fn simple_bind(dn: &str, password: &[u8]) -> Zeroizing<Vec<u8>> {
    let (version, dn) = (integer(tag::INTEGER, VERSION), element(tag::OCTET_STRING, dn.as_bytes()));
    wrap(tag::BIND_REQUEST, &[&version, &dn, &wrap(tag::SIMPLE, &[password])])
}

/// Writes an element that may contain a password.
pub(in crate::ldap) fn wrap(tag: u8, parts: &[&[u8]]) -> Zeroizing<Vec<u8>> {
    Zeroizing::new(element(tag, &Zeroizing::new(parts.concat())))
}

/// Reads the element of controls at the end of a response, if there is one.
pub(in crate::ldap) fn read_controls(bytes: &[u8]) -> Vec<Control> {
    let mut all = BerReader(bytes).inside(tag::CONTROLS).unwrap_or(BerReader(&[]));
    let next = || {
        let mut control = all.inside(tag::SEQUENCE)?;
        let ctype = control.text(tag::OCTET_STRING)?.to_owned();
        control.optional(tag::BOOLEAN)?;
        let val = control.optional(tag::OCTET_STRING)?.map(<[u8]>::to_vec);
        Some(Control(None, RawControl { ctype, crit: false, val }))
    };
    std::iter::from_fn(next).collect()
}

#[cfg(test)]
mod tests {
    use watchword_core::login::attempt::Reason;

    use super::*;
    use crate::Answer;
    use crate::ldap::result_code;

    const MESSAGE: BindMessage = BindMessage { id: 7, controls: Vec::new() };

    #[test]
    fn a_bind_has_the_applications_id_and_controls() {
        let message = BindMessage { controls: vec![0xa0, 0], ..MESSAGE };
        let bytes = b"\x30\x14\x02\x01\x07\x60\x0d\x02\x01\x03\x04\x04cn=a\x80\x02pw\xa0\x00";
        assert_eq!(*message.request("cn=a", b"pw"), bytes);
    }

    #[test]
    fn only_the_response_to_this_bind_counts() {
        let success = MESSAGE.response(0, "", &[]);
        assert_eq!(MESSAGE.read(&success).map(|result| result.code), Some(0));
        let of_another = BindMessage { id: 8, ..MESSAGE }.response(0, "", &[]);
        let mut search_done = success.clone();
        search_done[5] = tag::SEARCH_DONE;
        for bytes in [of_another, search_done, success.repeat(2), success[..9].to_vec()] {
            assert_eq!(MESSAGE.read(&bytes), None, "{bytes:?}");
        }
    }

    #[test]
    fn the_password_policy_says_why_a_bind_has_failed() {
        let oid = element(tag::OCTET_STRING, b"1.3.6.1.4.1.42.2.27.8.5.1");
        let expired = element(tag::OCTET_STRING, &[0x30, 3, 0x81, 1, 0]);
        let controls = element(tag::CONTROLS, &element(tag::SEQUENCE, &[oid, expired].concat()));
        let result = MESSAGE.read(&MESSAGE.response(49, "", &controls)).expect("a response");
        let answer = result_code::answer(&result.to_library());
        assert_eq!(answer, Some(Answer::Refused(Reason::PasswordExpired)));
    }
}
