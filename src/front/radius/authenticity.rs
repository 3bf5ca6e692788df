//! Checks whether a packet comes from its client.
//!
//! A datagram proves this with the client's shared secret, a packet over TLS by its connection. The
//! check comes before the node looks up or remembers anything, so a forged packet costs nothing
//! else.

use std::cmp::Reverse;
use std::sync::Arc;

use watchword_core::client::RadiusCapabilities;
use watchword_core::time::Timestamp;

use super::client::KnownClient;
use super::drop_cause::DropCause;
use watchword_auth::SecretAge;
use watchword_base::clock;
use watchword_radius::attribute::AttributeType;
use watchword_radius::authenticator::MessageAuthenticator;
use watchword_radius::packet::{Code, Packet};
use watchword_radius::password;
use watchword_radius::secret::Secret;

/// The proof that a client has sent a packet.
pub(super) struct SenderProof {
    /// The secret with which the packet was hidden and signed. The reply uses the same one.
    pub(super) secret: Arc<Secret>,
    /// Whether the packet proves that its sender knows the secret. Always true in RADIUS/1.1, which
    /// has none.
    pub(super) is_signed: bool,
    /// Whether nobody on the path can have changed the packet.
    pub(super) is_protected: bool,
    /// Whether only the client can have sent the packet. An unsigned request shows that by a password
    /// that is text under the secret.
    pub(super) is_certain: bool,
    /// The mark of the connection in RADIUS/1.1, where two requests may be equal byte by byte.
    /// Zero for all other packets.
    pub(super) connection: ConnectionId,
}

impl SenderProof {
    fn of_datagram(secret: &Arc<Secret>, is_signed: bool) -> Self {
        Self {
            secret: secret.clone(),
            is_signed,
            is_protected: is_signed,
            is_certain: is_signed,
            connection: [0; 16],
        }
    }

    /// Which of the client's secrets the sender of `packet` knows. `None`: nothing in it shows that.
    pub(super) fn age_of_secret(
        &self,
        packet: &Packet<'_>,
        client: &KnownClient,
    ) -> Option<SecretAge> {
        let has_password =
            packet.first(AttributeType::USER_PASSWORD).is_some_and(|it| !it.is_empty());
        let is_shown = self.is_signed || has_password || packet.code == Code::AccountingRequest;
        let is_current = Arc::ptr_eq(&self.secret, &client.secret);
        is_shown.then_some(if is_current { SecretAge::Current } else { SecretAge::Previous })
    }
}

/// A random number for each connection. In RADIUS/1.1, packets of two connections may be equal
/// byte by byte, but they are still two requests (RFC 9765 section 4.2.2).
pub type ConnectionId = [u8; 16];

/// A TLS connection whose client is known.
pub struct RadsecSession {
    /// The client at the other end.
    pub client: Arc<KnownClient>,
    /// The secret of all RADIUS over TLS, or the mark that RADIUS/1.1 has no secret.
    pub secret: Arc<Secret>,
    /// The mark that distinguishes this connection from others.
    pub mark: ConnectionId,
}

impl RadsecSession {
    /// Checks a packet of this connection. Historic RADIUS is signed as it is without TLS (RFC 6614
    /// section 2.3).
    pub(super) fn check(&self, packet: &Packet<'_>) -> Result<SenderProof, DropCause> {
        if !self.secret.is_of_version_1_1() {
            // TLS protects the packet. So the client's capabilities do not matter.
            let proof = check_authentic(packet, &self.client, RadiusCapabilities::default)?;
            return Ok(SenderProof { is_protected: true, is_certain: true, ..proof });
        }
        let (secret, connection) = (self.secret.clone(), self.mark);
        Ok(SenderProof {
            secret,
            is_signed: true,
            is_protected: true,
            is_certain: true,
            connection,
        })
    }
}

/// How likely it is that a user has typed a password.
///
/// A password that was hidden under another secret comes out as random bytes. In an unsigned
/// request, this shows that the client does not know the secret. It must not count as a failure of
/// the user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Plausibility {
    /// These are random bytes.
    Random,
    /// This looks typed. So does one of a thousand random passwords.
    Typed,
    /// This is text in Unicode. Random bytes hardly ever are.
    Unicode,
}

impl Plausibility {
    /// Judges the password `hidden` of `packet`, if it was hidden under `secret`.
    pub(super) fn under(secret: &Secret, hidden: &[u8], packet: &Packet<'_>) -> Self {
        let clear = password::reveal(hidden, secret, &packet.authenticator);
        clear.map_or(Self::Random, |clear| Self::of(clear.as_bytes(), hidden))
    }

    /// Judges the password `clear`, which was revealed from `hidden`.
    fn of(clear: &[u8], hidden: &[u8]) -> Self {
        // Zeros fill up the last block. They come out only under the right secret.
        let is_filled_up = clear.len() < hidden.len();
        let is_unicode = std::str::from_utf8(clear).is_ok();
        let beyond_ascii = clear.iter().filter(|byte| !byte.is_ascii()).count();
        match clear.iter().any(u8::is_ascii_control) {
            false if is_unicode => Self::Unicode,
            // Text in another encoding, such as Latin-1.
            false if is_filled_up || beyond_ascii * 5 <= clear.len() => Self::Typed,
            true if is_filled_up && is_unicode => Self::Typed,
            _ => Self::Random,
        }
    }
}

/// Checks that the packet comes from `client`. `capabilities` says what earlier logins have shown
/// about the requests of the same gateway.
pub(super) fn check_authentic(
    packet: &Packet<'_>,
    client: &KnownClient,
    capabilities: impl FnOnce() -> RadiusCapabilities,
) -> Result<SenderProof, DropCause> {
    let now = clock::now();
    if packet.code == Code::AccountingRequest {
        return check_accounting(packet, client, now);
    }
    for secret in client.secrets(now) {
        match packet.message_authenticator(secret) {
            MessageAuthenticator::Valid => {
                return Ok(SenderProof::of_datagram(secret, true));
            }
            MessageAuthenticator::Invalid => {}
            MessageAuthenticator::Absent => {
                return check_unsigned(packet, client, capabilities(), now);
            }
        }
    }
    Err(DropCause::BadMessageAuthenticator)
}

/// The same for a packet without a Message-Authenticator.
fn check_unsigned(
    packet: &Packet<'_>,
    client: &KnownClient,
    capabilities: RadiusCapabilities,
    now: Timestamp,
) -> Result<SenderProof, DropCause> {
    let requirements = client.requirements.as_ref();
    let by_client = requirements.is_some_and(|requirements| {
        requirements.message_authenticator.in_force(capabilities.signs)
    });
    let limits_proxy_state = requirements.is_some_and(|requirements| {
        requirements.limit_proxy_state.in_force(capabilities.is_no_proxy)
    });
    // RFC 5997 section 3 and RFC 3579 section 3.2 demand it, whatever the client is allowed.
    let by_rfc =
        packet.code == Code::StatusServer || packet.first(AttributeType::EAP_MESSAGE).is_some();
    if by_rfc || by_client {
        return Err(DropCause::NoMessageAuthenticator);
    }
    if limits_proxy_state && packet.first(AttributeType::PROXY_STATE).is_some() {
        return Err(DropCause::ProxyStateUnsigned);
    }
    let hidden = packet.first(AttributeType::USER_PASSWORD).unwrap_or_default();
    if hidden.is_empty() {
        return Ok(SenderProof::of_datagram(&client.secret, false));
    }
    let secrets =
        client.secrets(now).map(|secret| (Plausibility::under(secret, hidden, packet), secret));
    // Among equals, the newest secret wins.
    match secrets.min_by_key(|(plausibility, _)| Reverse(*plausibility)) {
        Some((Plausibility::Unicode, secret)) => {
            Ok(SenderProof { is_certain: true, ..SenderProof::of_datagram(secret, false) })
        }
        Some((Plausibility::Typed, secret)) => Ok(SenderProof::of_datagram(secret, false)),
        Some((Plausibility::Random, _)) | None => Err(DropCause::SecretMismatch),
    }
}

/// The same for an Accounting-Request. Its authenticator is made with the secret (RFC 2866 section
/// 3).
fn check_accounting(
    packet: &Packet<'_>,
    client: &KnownClient,
    now: Timestamp,
) -> Result<SenderProof, DropCause> {
    let mut secrets = client.secrets(now);
    let secret = secrets.find(|secret| packet.request_authenticator_is_valid(secret));
    let secret = secret.ok_or(DropCause::BadRequestAuthenticator)?;
    let is_signed = match packet.message_authenticator(secret) {
        MessageAuthenticator::Valid => true,
        MessageAuthenticator::Absent => false,
        MessageAuthenticator::Invalid => return Err(DropCause::BadMessageAuthenticator),
    };
    Ok(SenderProof { is_certain: true, ..SenderProof::of_datagram(secret, is_signed) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_told_from_random_bytes_however_it_is_written() {
        let of =
            |text: &[u8]| Plausibility::of(text, &vec![0; text.len().next_multiple_of(16).max(16)]);
        for text in ["", "correct horse", "gr\u{fc}nes haus, 123", "sixteen letters.", "пароль"]
        {
            assert_eq!(of(text.as_bytes()), Plausibility::Unicode, "{text}");
        }
        for text in
            [&b"gr\xfcn"[..], b"gr\xfcnes haus 1234", b"\xef\xe0\xf0\xee\xeb\xfc", b"pasted\t"]
        {
            assert_eq!(of(text), Plausibility::Typed, "{text:?}");
        }
        let secret = |text: &[u8]| Secret::new(text).expect("not empty");
        let mistaken = (0..=255_u8).filter(|&salt| {
            let (authenticator, mut hidden) = ([salt; 16], Vec::new());
            password::hide_into(&mut hidden, b"correct horse", &secret(b"one"), &authenticator)
                .expect("fits");
            let clear =
                password::reveal(&hidden, &secret(b"other"), &authenticator).expect("whole");
            Plausibility::of(clear.as_bytes(), &hidden) != Plausibility::Random
        });
        assert!(mistaken.count() <= 2, "another secret shows nearly always");
    }
}
