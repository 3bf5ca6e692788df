//! What is said inside the tunnel of PEAP, version 0 (MS-PEAP section 3.3).
//!
//! The inner method comes first, without EAP headers. Then both sides confirm the result in a packet
//! of TLVs, because anybody could forge the EAP-Success outside the tunnel.

pub(crate) mod binding;
pub(crate) mod tlv;

pub(crate) use binding::NONCE_BYTES;
use binding::{Binding, Direction};
use tlv::Outcome;

use crate::inner::Inner;
use crate::packet::{IDENTITY, REQUEST, RESPONSE};
use crate::tunnel::Tunnel;
use crate::turn::{Context, Turn};
use crate::{Cause, Keys, Method, Verdict};

pub(crate) enum Peap {
    Opening,
    AskedIdentity,
    Inner(Inner),
    SentSuccess(Binding),
    SentFailure,
}

impl Peap {
    pub(crate) fn receive(
        &mut self,
        clear: &[u8],
        tunnel: &Tunnel,
        context: &Context,
    ) -> Result<Turn, Cause> {
        match self {
            Self::Opening if clear.is_empty() => {
                *self = Self::AskedIdentity;
                Ok(Turn::Send(vec![IDENTITY]))
            }
            Self::Opening => Err(Cause::OutOfOrder("a response")),
            Self::AskedIdentity => {
                let (inner, turn) = Inner::start(Method::Peap, clear, context)?;
                *self = Self::Inner(inner);
                Ok(turn)
            }
            Self::Inner(inner) => {
                let turn = inner.receive(clear, context);
                self.follow(turn, tunnel, context)
            }
            Self::SentSuccess(binding) => confirm(clear, binding, tunnel).map(Turn::Done),
            Self::SentFailure => Err(Cause::Refused),
        }
    }

    pub(crate) fn decide(
        &mut self,
        verdict: Verdict<'_>,
        tunnel: &Tunnel,
        context: &Context,
    ) -> Result<Turn, Cause> {
        let Self::Inner(inner) = self else { return Err(Cause::Refused) };
        let turn = inner.decide(verdict, context);
        self.follow(turn, tunnel, context)
    }

    /// Sends the result if the inner method has ended.
    fn follow(
        &mut self,
        turn: Result<Turn, Cause>,
        tunnel: &Tunnel,
        context: &Context,
    ) -> Result<Turn, Cause> {
        let (next, outcome) = match turn {
            Ok(Turn::Done(inner_keys)) => {
                let binding = Binding::new(&tunnel.key_material()?[..], &inner_keys);
                let request = binding.write(Direction::Request, &context.nonce);
                (Self::SentSuccess(binding), Outcome { is_success: true, binding: Some(request) })
            }
            Err(Cause::Refused) => {
                (Self::SentFailure, Outcome { is_success: false, binding: None })
            }
            other => return other,
        };
        *self = next;
        Ok(Turn::Send(outcome.write(REQUEST, context.identifier)))
    }
}

/// Reads the device's answer to a success. Like Windows' own server, this does not demand a
/// crypto-binding, because many devices have none. A device that wants the protection demands it.
fn confirm(clear: &[u8], binding: &Binding, tunnel: &Tunnel) -> Result<Keys, Cause> {
    let outcome = Outcome::read(RESPONSE, clear)?;
    if !outcome.is_success {
        return Err(Cause::BrokenOff);
    }
    match outcome.binding {
        None => Ok(Keys::from_material(&tunnel.key_material()?[..])),
        Some(response) if binding.is_valid(Direction::Response, &response) => Ok(binding.keys()),
        Some(_) => Err(Cause::WrongBinding),
    }
}
