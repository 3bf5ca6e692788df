//! The device's side of EAP, for tests of the server and of those who use it.
//!
//! It checks the server's certificate, its proof in MS-CHAPv2 and its crypto-binding. It shares the
//! codecs with the server, so only tests with other people's devices show that those are right.

mod inner;

use std::sync::Arc;

use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ClientConnection};

use crate::fragment::START;
use crate::packet::{self, IDENTITY, NAK, REQUEST, RESPONSE};
use crate::peap::NONCE_BYTES;
use crate::peap::binding::{Binding, Direction};
use crate::peap::tlv::Outcome;
use crate::server::MTU_MIN;
use crate::ttls::avp::{self, Avps};
use crate::tunnel::Tunnel;
use crate::{Cause, InnerMethod, Keys, Method, ttls};
use inner::User;

/// The longest message of a server, with its certificates.
const MESSAGE_BYTES_MAX: usize = 65_536;

/// How a device is set up.
#[derive(Clone)]
pub struct Profile {
    /// The device answers every other method with a Nak.
    pub method: Method,
    /// The same inside the tunnel. Without a tunnel it means nothing.
    pub inner_method: InnerMethod,
    /// The name that the gateway sees.
    pub outer_name: String,
    /// The user's name.
    pub name: String,
    /// What the user types, one for each prompt. The first is the password.
    pub answers: Vec<String>,
    /// Whom the device trusts. Only a tunnel needs it.
    pub tls: Option<(Arc<ClientConfig>, ServerName<'static>)>,
    /// The longest packet that the device sends in a tunnel.
    pub mtu: usize,
}

/// One conversation of a device.
pub struct Peer {
    profile: Profile,
    user: User,
    tunnel: Option<Tunnel>,
    has_begun: bool,
    is_without_inner_eap: bool,
    tamper: Box<dyn FnMut(Vec<u8>) -> Vec<u8> + Send + Sync>,
    keys: Option<Keys>,
}

impl Peer {
    /// A device before its first packet.
    pub fn new(profile: Profile) -> Self {
        Self {
            user: User::new(&profile),
            is_without_inner_eap: profile.inner_method == InnerMethod::Pap,
            profile,
            tunnel: None,
            has_begun: false,
            tamper: Box::new(|message| message),
            keys: None,
        }
    }

    /// Makes the device use MS-CHAPv2 in EAP-TTLS without EAP around it, as Apple's devices do.
    pub fn without_inner_eap(self) -> Self {
        Self { is_without_inner_eap: true, ..self }
    }

    /// Makes the device misbehave: it sends what `tamper` makes of each message inside the tunnel.
    pub fn tampering(self, tamper: impl FnMut(Vec<u8>) -> Vec<u8> + Send + Sync + 'static) -> Self {
        Self { tamper: Box::new(tamper), ..self }
    }

    /// The EAP-Response/Identity with which a gateway begins.
    pub fn start(&self) -> Vec<u8> {
        packet::write(RESPONSE, 0, &self.identity())
    }

    /// Answers an EAP-Request.
    ///
    /// # Errors
    /// When the server is not trusted or makes a mistake, or when no answer is left for a prompt.
    pub fn respond(&mut self, request: &[u8]) -> Result<Vec<u8>, Cause> {
        let (identifier, body) = packet::read(REQUEST, request)?;
        let kind = self.profile.method.eap_type();
        let body = match body {
            [IDENTITY, ..] => self.identity(),
            [asked, ..] if *asked != kind => vec![NAK, kind],
            [_, data @ ..] if self.profile.method != Method::Mschapv2 => {
                self.respond_in_tunnel(identifier, data)?
            }
            _ => {
                let response = self.user.respond(body)?;
                self.keys = self.user.keys.clone();
                response
            }
        };
        Ok(packet::write(RESPONSE, identifier, &body))
    }

    /// Adds an answer for a later prompt.
    pub fn push_answer(&mut self, answer: String) {
        self.user.answers.push_back(answer);
    }

    /// The prompts and the errors of MS-CHAPv2 that the server has sent.
    pub fn prompts(&self) -> &[String] {
        &self.user.prompts
    }

    /// The keys that the gateway should get, from the server's side.
    pub fn keys(&self) -> Option<Keys> {
        self.keys.clone()
    }

    fn identity(&self) -> Vec<u8> {
        [&[IDENTITY], self.profile.outer_name.as_bytes()].concat()
    }

    fn respond_in_tunnel(&mut self, identifier: u8, data: &[u8]) -> Result<Vec<u8>, Cause> {
        let mut tunnel = match self.tunnel.take() {
            Some(tunnel) => tunnel,
            None => self.connect()?,
        };
        let received = if data == [START] { None } else { tunnel.receive(data)? };
        let answer = match (received, self.profile.method) {
            (None, _) => Vec::new(),
            (Some(clear), Method::Peap) => self.peap(identifier, &clear, &tunnel)?,
            (Some(clear), _) => self.ttls(&clear, &tunnel)?,
        };
        let answer = if answer.is_empty() { answer } else { (self.tamper)(answer) };
        let body = tunnel.next(&answer, self.profile.mtu.max(MTU_MIN));
        self.tunnel = Some(tunnel);
        body
    }

    fn connect(&self) -> Result<Tunnel, Cause> {
        let missing = || Cause::Tls("the profile has no trusted certificates".into());
        let (config, server) = self.profile.tls.clone().ok_or_else(missing)?;
        let connection = ClientConnection::new(config, server)?;
        Ok(Tunnel::new(self.profile.method.eap_type(), connection, MESSAGE_BYTES_MAX))
    }

    fn peap(&mut self, identifier: u8, clear: &[u8], tunnel: &Tunnel) -> Result<Vec<u8>, Cause> {
        if clear.is_empty() {
            return Ok(Vec::new());
        }
        let Ok(mut outcome) = Outcome::read(REQUEST, clear) else {
            return self.user.respond(clear);
        };
        if outcome.is_success {
            let inner_keys = self.user.keys.clone().unwrap_or_else(|| Keys::from_msk(&[]));
            let binding = Binding::new(&tunnel.key_material()?[..], &inner_keys);
            if !outcome.binding.is_some_and(|tlv| binding.is_valid(Direction::Request, &tlv)) {
                return Err(Cause::WrongBinding);
            }
            outcome.binding = Some(binding.write(Direction::Response, &[7; NONCE_BYTES]));
            self.keys = Some(binding.keys());
        }
        Ok(outcome.write(RESPONSE, identifier))
    }

    fn ttls(&mut self, clear: &[u8], tunnel: &Tunnel) -> Result<Vec<u8>, Cause> {
        self.keys = Some(Keys::from_material(&tunnel.key_material()?[..]));
        let avps = Avps::read(clear)?;
        let is_first = !std::mem::replace(&mut self.has_begun, true);
        let name = avp::write(avp::USER_NAME, self.profile.name.as_bytes());
        if !self.is_without_inner_eap {
            let implied = packet::write(REQUEST, 0, &[IDENTITY]);
            let (identifier, body) =
                packet::read(REQUEST, avps.get(avp::EAP_MESSAGE).unwrap_or(&implied))?;
            let response = packet::write(RESPONSE, identifier, &self.user.respond(body)?);
            Ok(avp::write(avp::EAP_MESSAGE, &response))
        } else if self.profile.inner_method == InnerMethod::Pap {
            let mut password = self.user.answer(avps.get(avp::REPLY_MESSAGE))?.into_bytes();
            password.resize(password.len().next_multiple_of(16), 0);
            Ok([name, avp::write(avp::USER_PASSWORD, &password)].concat())
        } else if is_first {
            let (challenge, ident) = ttls::challenge(tunnel)?;
            let response = [vec![ident, 0], self.user.log_in(ident, challenge)?].concat();
            let challenge = avp::write(avp::MS_CHAP_CHALLENGE, &challenge);
            Ok([name, challenge, avp::write(avp::MS_CHAP2_RESPONSE, &response)].concat())
        } else {
            match (avps.get(avp::MS_CHAP2_SUCCESS), avps.get(avp::MS_CHAP_ERROR)) {
                (Some([_ident, proof @ ..]), _) => self.user.check_proof(proof)?,
                (_, Some([_ident, error @ ..])) => self.user.show(error),
                _ => return Err(Cause::NoProof),
            }
            Ok(Vec::new())
        }
    }
}
