//! What is said inside the tunnel of EAP-TTLS, version 0 (RFC 5281 section 11).
//!
//! The device speaks first, and so chooses the inner method: PAP, MS-CHAPv2 or EAP. It cannot change
//! the method later.

pub(crate) mod avp;

use watchword_radius::mschap::{CHALLENGE_BYTES, Login};
use zeroize::Zeroizing;

use avp::Avps;

use crate::inner::Inner;
use crate::packet::{self, IDENTITY, REQUEST, RESPONSE};
use crate::tunnel::Tunnel;
use crate::turn::{Context, Turn};
use crate::{Cause, Credential, InnerMethod, Keys, Method, Verdict, mschapv2};

pub(crate) enum Ttls {
    Opening,
    /// The server has sent an empty packet, so that the device can begin.
    Yielded,
    /// The device has not begun, so the server has started EAP.
    AskedIdentity,
    Pap {
        name: Vec<u8>,
    },
    Mschapv2(Login),
    /// The device has got MS-CHAP2-Success, and must confirm it with an empty packet.
    SentSuccess,
    SentError,
    Eap {
        inner: Inner,
        /// That of the last response.
        identifier: u8,
    },
}

impl Ttls {
    pub(crate) fn receive(
        &mut self,
        clear: &[u8],
        tunnel: &Tunnel,
        context: &Context,
    ) -> Result<Turn, Cause> {
        let avps = Avps::read(clear)?;
        match self {
            // In TLS 1.3 the device has the last word of the handshake. It may add its first pairs
            // to that, or wait for its next turn (RFC 9427 section 3).
            Self::Opening if clear.is_empty() && tunnel.is_tls_1_3() => {
                *self = Self::Yielded;
                Ok(Turn::Send(Vec::new()))
            }
            Self::Opening | Self::Yielded if clear.is_empty() => {
                *self = Self::AskedIdentity;
                wrap(Turn::Send(vec![IDENTITY]), context.identifier, tunnel)
            }
            Self::SentSuccess if clear.is_empty() => done(tunnel),
            Self::SentSuccess => Err(Cause::BrokenOff),
            Self::SentError => Err(Cause::Refused),
            _ if clear.is_empty() => Err(Cause::BrokenOff),
            Self::Opening | Self::Yielded | Self::AskedIdentity => {
                self.begin(&avps, tunnel, context)
            }
            Self::Pap { name } => {
                let is_same = avps.get(avp::USER_NAME).is_none_or(|new| new == name.as_slice());
                if !is_same {
                    return Err(Cause::NameChanged);
                }
                pap(name, &avps)
            }
            Self::Eap { inner, identifier } => {
                let message = eap_message(&avps);
                let (received, body) = packet::read(RESPONSE, &message)?;
                *identifier = received;
                wrap(inner.receive(body, context)?, received, tunnel)
            }
            Self::Mschapv2(_) => Err(Cause::OutOfOrder("a response")),
        }
    }

    pub(crate) fn decide(
        &mut self,
        verdict: Verdict<'_>,
        tunnel: &Tunnel,
        context: &Context,
    ) -> Result<Turn, Cause> {
        match (&mut *self, verdict) {
            (Self::Eap { inner, identifier }, verdict) => {
                wrap(inner.decide(verdict, context)?, *identifier, tunnel)
            }
            (Self::Pap { .. }, Verdict::Accept(_)) => done(tunnel),
            (Self::Pap { .. }, Verdict::Ask(prompt)) => {
                Ok(Turn::Send(avp::write(avp::REPLY_MESSAGE, prompt.as_bytes())))
            }
            (Self::Mschapv2(login), Verdict::Accept(said)) => {
                let value = [&[login.ident], mschapv2::read_success(said)?.0].concat();
                *self = Self::SentSuccess;
                Ok(Turn::Send(avp::write(avp::MS_CHAP2_SUCCESS, &value)))
            }
            (Self::Mschapv2(login), Verdict::Refuse(said)) => {
                let value = [vec![login.ident], mschapv2::error(said, &login.challenge)].concat();
                *self = Self::SentError;
                Ok(Turn::Send(avp::write(avp::MS_CHAP_ERROR, &value)))
            }
            (Self::Mschapv2(_), Verdict::Ask(_)) => Err(Cause::CannotAsk),
            _ => Err(Cause::Refused),
        }
    }

    /// Takes the device's first pairs.
    fn begin(
        &mut self,
        avps: &Avps<'_>,
        tunnel: &Tunnel,
        context: &Context,
    ) -> Result<Turn, Cause> {
        let has = |kind| avps.get(kind).is_some();
        let offers = |method| context.offer.inside(Method::Ttls).any(|offered| offered == method);
        let not_offered = |what: &str| Err(Cause::NotOffered(format!("{what} inside EAP-TTLS")));
        if has(avp::EAP_MESSAGE) {
            let message = eap_message(avps);
            let (identifier, body) = packet::read(RESPONSE, &message)?;
            let (inner, turn) = Inner::start(Method::Ttls, body, context)?;
            *self = Self::Eap { inner, identifier };
            return wrap(turn, identifier, tunnel);
        }
        let name = avps.get(avp::USER_NAME).ok_or(Cause::Malformed("message (no username)"))?;
        let name = packet::name(name)?;
        if let Some(response) = avps.get(avp::MS_CHAP2_RESPONSE) {
            if !offers(InnerMethod::Mschapv2) {
                return not_offered("MS-CHAPv2");
            }
            let login = read_login(response, tunnel)?;
            *self = Self::Mschapv2(login.clone());
            let credential = Credential::Mschapv2(login);
            Ok(Turn::Decide { name, credential, inner_method: InnerMethod::Mschapv2 })
        } else if has(avp::MS_CHAP_RESPONSE) {
            not_offered("MS-CHAP version 1")
        } else if has(avp::CHAP_PASSWORD) {
            not_offered("CHAP")
        } else if offers(InnerMethod::Pap) {
            let turn = pap(&name, avps);
            *self = Self::Pap { name };
            turn
        } else {
            not_offered("PAP")
        }
    }
}

/// The challenge of MS-CHAPv2 and its identifier. They follow from the tunnel, so that nobody can
/// replay a response that they have overheard (RFC 5281 section 11.1).
pub(crate) fn challenge(tunnel: &Tunnel) -> Result<([u8; CHALLENGE_BYTES], u8), Cause> {
    let [challenge @ .., ident] = *tunnel.export::<17>("ttls challenge", None)?;
    Ok((challenge, ident))
}

/// Reads MS-CHAP2-Response. The device also sends the challenge, but only the tunnel's counts.
fn read_login(response: &[u8], tunnel: &Tunnel) -> Result<Login, Cause> {
    let (challenge, ident) = challenge(tunnel)?;
    // Ident and Flags come first.
    let login = response.get(2..).and_then(|rest| Login::parse(ident, challenge, rest));
    login.ok_or(Cause::Malformed("MS-CHAPv2 response"))
}

fn pap(name: &[u8], avps: &Avps<'_>) -> Result<Turn, Cause> {
    let padded = avps.get(avp::USER_PASSWORD);
    let padded = padded.ok_or(Cause::Malformed("message (no password)"))?;
    // Zeros at the end hide the password's length.
    let padding = padded.iter().rev().take_while(|byte| **byte == 0).count();
    let mut password = Zeroizing::new(padded.to_vec());
    password.truncate(padded.len() - padding);
    let credential = Credential::Text(password);
    Ok(Turn::Decide { name: name.to_owned(), credential, inner_method: InnerMethod::Pap })
}

fn eap_message(avps: &Avps<'_>) -> Zeroizing<Vec<u8>> {
    Zeroizing::new(avps.all(avp::EAP_MESSAGE).collect::<Vec<_>>().concat())
}

/// Makes the inner EAP's turn that of the tunnel. Its success is not sent inside.
fn wrap(turn: Turn, answered: u8, tunnel: &Tunnel) -> Result<Turn, Cause> {
    match turn {
        Turn::Send(body) => {
            let request = packet::write(REQUEST, answered.wrapping_add(1), &body);
            Ok(Turn::Send(avp::write(avp::EAP_MESSAGE, &request)))
        }
        Turn::Decide { .. } => Ok(turn),
        Turn::Done(_) => done(tunnel),
    }
}

fn done(tunnel: &Tunnel) -> Result<Turn, Cause> {
    Ok(Turn::Done(Keys::from_material(&tunnel.key_material()?[..])))
}
