//! EAP inside a tunnel: the identity, and then EAP-MSCHAPv2 or EAP-GTC (RFC 3748 section 5.6).
//!
//! It reads and writes bodies. PEAP sends them as they are, and EAP-TTLS adds the header.

use watchword_base::text::sent;
use zeroize::Zeroizing;

use crate::mschapv2::Mschapv2;
use crate::negotiation::{Negotiation, Response};
use crate::packet::{self, GTC, IDENTITY, MSCHAPV2};
use crate::turn::{Context, Turn};
use crate::{Cause, Credential, InnerMethod, Keys, Method, Verdict};

/// wpa_supplicant and Android answer this prompt with the stored password.
const FIRST_PROMPT: &str = "Password";

pub(crate) struct Inner {
    name: Vec<u8>,
    negotiation: Negotiation<InnerMethod>,
    /// `None` in GTC, which has no state.
    mschapv2: Option<Mschapv2>,
}

impl Inner {
    /// Takes the response with the identity, and returns the first request of a method.
    pub(crate) fn start(
        tunnel: Method,
        body: &[u8],
        context: &Context,
    ) -> Result<(Self, Turn), Cause> {
        let name = match body {
            [IDENTITY, name @ ..] => packet::name(name)?,
            [] => return Err(Cause::BrokenOff),
            _ => return Err(Cause::OutOfOrder("a non-identity response")),
        };
        let offered = context.offer.inside(tunnel).filter_map(|method| match method {
            InnerMethod::Mschapv2 => Some((MSCHAPV2, method)),
            InnerMethod::Gtc => Some((GTC, method)),
            InnerMethod::Pap => None,
        });
        let (negotiation, first) = Negotiation::start(offered)
            .ok_or_else(|| Cause::NotOffered("EAP inside the tunnel".into()))?;
        let mut inner = Self { name, negotiation, mschapv2: None };
        let turn = inner.offer(first, context);
        Ok((inner, turn))
    }

    pub(crate) fn receive(&mut self, body: &[u8], context: &Context) -> Result<Turn, Cause> {
        let data = match self.negotiation.receive(body)? {
            Response::Switch(method) => return Ok(self.offer(method, context)),
            Response::Data(data) => data,
        };
        let Some(mschapv2) = &self.mschapv2 else {
            let credential = Credential::Text(Zeroizing::new(data.to_vec()));
            let name = self.name.clone();
            return Ok(Turn::Decide { name, credential, inner_method: InnerMethod::Gtc });
        };
        let mut turn = mschapv2.receive(data, context)?;
        if let Turn::Decide { name, .. } = &mut turn {
            *name = same_user(&self.name, name).ok_or(Cause::NameChanged)?;
        }
        Ok(turn)
    }

    pub(crate) fn decide(
        &mut self,
        verdict: Verdict<'_>,
        context: &Context,
    ) -> Result<Turn, Cause> {
        match (&mut self.mschapv2, verdict) {
            (Some(mschapv2), verdict) => mschapv2.decide(verdict, context),
            (None, Verdict::Accept(_)) => Ok(Turn::Done(Keys::from_msk(&[]))),
            (None, Verdict::Refuse(_)) => Err(Cause::Refused),
            (None, Verdict::Ask(prompt)) => Ok(ask(prompt)),
        }
    }

    fn offer(&mut self, method: InnerMethod, context: &Context) -> Turn {
        if method != InnerMethod::Mschapv2 {
            self.mschapv2 = None;
            return ask(FIRST_PROMPT);
        }
        let (mschapv2, request) = Mschapv2::start(context);
        self.mschapv2 = Some(mschapv2);
        Turn::Send(request)
    }
}

fn ask(prompt: &str) -> Turn {
    Turn::Send([&[GTC], prompt.as_bytes()].concat())
}

/// The user's name, if the identity and the name in the MS-CHAPv2 response mean the same user. Some
/// devices leave `DOMAIN\` out of one, or change the case or the encoding. The response is computed
/// from the second without its domain, so that part stays as it is.
pub(crate) fn same_user(identity: &[u8], hashed: &[u8]) -> Option<Vec<u8>> {
    let same = |one: &[u8], other: &[u8]| sent(one).to_lowercase() == sent(other).to_lowercase();
    match (split_domain(identity), split_domain(hashed)) {
        (Some((domain, user)), None) => same(user, hashed).then(|| [domain, hashed].concat()),
        (None, Some((_, user))) => same(identity, user).then(|| hashed.to_owned()),
        _ => same(identity, hashed).then(|| hashed.to_owned()),
    }
}

/// `DOMAIN\` and the rest.
fn split_domain(name: &[u8]) -> Option<(&[u8], &[u8])> {
    name.split_at_checked(name.iter().rposition(|byte| *byte == b'\\')? + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_names_may_differ_in_case_and_in_whether_they_have_the_domain() {
        for (identity, hashed, user) in [
            ("alice", "Alice", Some("Alice")),
            ("LAB\\alice", "Alice", Some("LAB\\Alice")),
            ("alice", "LAB\\alice", Some("LAB\\alice")),
            ("lab\\alice", "LAB\\alice", Some("LAB\\alice")),
            ("LAB\\alice", "OTHER\\alice", None),
            ("LAB\\alice", "bob", None),
            ("alice", "alice\\bob", None),
            ("alice@lab.test", "alice", None),
        ] {
            let found = same_user(identity.as_bytes(), hashed.as_bytes());
            assert_eq!(found.as_deref(), user.map(str::as_bytes), "{identity} {hashed}");
        }
        assert_eq!(same_user("JÜRGEN".as_bytes(), b"j\xfcrgen"), Some(b"j\xfcrgen".to_vec()));
    }
}
