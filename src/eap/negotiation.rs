//! How both sides agree on a method (RFC 3748 sections 2.1 and 5.3.1), outside a tunnel or inside.
//!
//! The server proposes one. The device takes it, or answers with a Nak that lists its own. Each
//! method is proposed once, and nobody can change the method after it has begun.

use crate::Cause;
use crate::packet::{self, IDENTITY, NAK};

/// The most methods of a Nak that a cause names.
const NAMED_MAX: usize = 4;

pub(crate) struct Negotiation<M> {
    /// The methods that are left, with their types, the best first.
    left: Vec<(u8, M)>,
    current: u8,
    has_begun: bool,
}

pub(crate) enum Response<'a, M> {
    /// The device goes on with the proposed method. This is the type's data.
    Data(&'a [u8]),
    /// The server must start this method instead.
    Switch(M),
}

impl<M: Copy> Negotiation<M> {
    /// Returns the method to propose first. `None` if nothing is `offered`.
    pub(crate) fn start(offered: impl IntoIterator<Item = (u8, M)>) -> Option<(Self, M)> {
        let left = offered.into_iter().collect();
        let mut negotiation = Self { left, current: 0, has_begun: false };
        let first = negotiation.offer(|_| true)?;
        Some((negotiation, first))
    }

    /// Takes the body of a response.
    pub(crate) fn receive<'a>(&mut self, body: &'a [u8]) -> Result<Response<'a, M>, Cause> {
        match body {
            [kind, data @ ..] if *kind == self.current => {
                self.has_begun = true;
                Ok(Response::Data(data))
            }
            [] => Err(Cause::BrokenOff),
            [NAK, ..] if self.has_begun => Err(Cause::OutOfOrder("a Nak")),
            [NAK, wanted @ ..] => {
                let next = self.offer(|kind| wanted.contains(&kind));
                next.map(Response::Switch).ok_or_else(|| not_offered(wanted))
            }
            [IDENTITY, ..] => Err(Cause::OutOfOrder("a second identity")),
            [kind, ..] if self.has_begun || self.left.iter().any(|(left, _)| left == kind) => {
                Err(Cause::OutOfOrder("a response for a different method"))
            }
            [kind, ..] => Err(not_offered(&[*kind])),
        }
    }

    fn offer(&mut self, is_wanted: impl Fn(u8) -> bool) -> Option<M> {
        let (kind, method) = self.left.iter().copied().find(|(kind, _)| is_wanted(*kind))?;
        self.left.retain(|(left, _)| *left != kind);
        self.current = kind;
        Some(method)
    }
}

fn not_offered(wanted: &[u8]) -> Cause {
    // Type 0 means that the device has no proposal.
    let kinds = wanted.iter().copied().filter(|kind| *kind != 0).take(NAMED_MAX);
    let names: Vec<String> = kinds.map(packet::type_name).collect();
    Cause::NotOffered(if names.is_empty() { "another method".into() } else { names.join(" or ") })
}
