//! Calls by SIP (RFC 3261).
//!
//! `agent` is the user agent that the PBX reaches, `in_dialog` answers the PBX's requests
//! during a call, `refusal` explains why a call has failed, and `media` carries speech and keys.
//! This module does not judge the pressed keys; its caller does.

mod agent;
mod failure;
pub(crate) mod g711;
mod in_dialog;
mod media;
pub mod sdp;
#[cfg(test)]
mod tests;

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::{Arc, PoisonError, Weak};
use std::time::Duration;

use rsipstack::Error;
use rsipstack::dialog::authenticate::Credential;
use rsipstack::dialog::dialog::{DialogState, DialogStateReceiver};
use rsipstack::dialog::invitation::{DialogGuard, InviteOption};
use rsipstack::dialog::invite_dialog::InviteDialog;
use rsipstack::sip::{
    HeadersExt, Param, Response, Scheme, StatusCode, StatusCodeKind, Transport, Uri,
};
use rsipstack::transport::SipAddr;
use serde::{Deserialize, Serialize};
use tokio::net::{UdpSocket, lookup_host};
use tokio::sync::{Mutex, watch};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use zeroize::Zeroizing;

use super::message::Account;
use super::redact::redact;
use super::{DeliveryError, Fault, ProviderError, SIP_PORT, Sound};
use agent::{Agent, Line};
use failure::refused;
use in_dialog::DialogHandler;
use media::Media;
use watchword_base::error_chain::chain;

/// How long the phone rings.
const RINGING: Duration = Duration::from_secs(30);
/// How long to wait for the PBX's answer at the end of a call.
const PARTING: Duration = Duration::from_secs(1);
/// How often a PBX may redirect a call.
const MOVES_MAX: usize = 5;

/// Why nobody has answered a call.
#[derive(Debug, thiserror::Error)]
pub enum CallError {
    /// No provider has connected the call.
    #[error(transparent)]
    Delivery(#[from] DeliveryError),
    /// This provider has not connected the call.
    #[error(transparent)]
    Provider(ProviderError),
    /// The phone is busy.
    #[error("the line is busy")]
    Busy,
    /// The phone has rung, but nobody has answered.
    #[error("the call was not answered")]
    Unanswered,
    /// The user, or the phone, has declined the call.
    #[error("the call was declined")]
    Declined,
    /// The call was answered, but the PBX cannot transmit keys.
    #[error("the PBX does not offer G.711 with DTMF (RFC 4733)")]
    Mute,
}

/// What the other side of a call has done.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum CallEvent {
    /// The user has pressed these keys, and then `#`.
    Keys(Zeroizing<String>),
    /// The user has not pressed `#` in time.
    Nothing,
    /// The same, but the other side has spoken for so long that it is probably an answering
    /// machine.
    Speech,
    /// The call has ended.
    End,
}

impl std::fmt::Debug for CallEvent {
    /// Hides the keys: they may be a PIN.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Keys(_) => "Keys(..)",
            Self::Nothing => "Nothing",
            Self::Speech => "Speech",
            Self::End => "End",
        })
    }
}

/// The client of one exchange.
pub(super) struct SipCarrier {
    address: (Arc<str>, u16),
    registers: bool,
    account: Option<Account>,
    sender: Arc<str>,
    timeout: Duration,
    ringing: Duration,
    /// The latest user agent. As long as it exists, it makes all calls.
    agent: Mutex<Weak<Agent>>,
    /// The address of the PBX that has answered last.
    answering: std::sync::Mutex<Option<SocketAddr>>,
}

/// A call that the user has answered. End it with [`Call::finish`].
pub struct Call {
    dialog: InviteDialog,
    media: Media,
    over: CancellationToken,
    // Ends the call on drop, if it has not ended yet.
    _guard: DialogGuard,
    _line: Arc<Line>,
}

/// The phone to call, and the address for the request.
struct Callee {
    uri: Uri,
    at: SocketAddr,
    credential: Option<Credential>,
}

/// The result of an invitation that was not refused.
enum InviteOutcome {
    Answered(Box<Call>),
    /// The PBX redirects the call (RFC 3261 section 21.3).
    Moved(Box<Response>),
}

impl SipCarrier {
    /// Creates a client without a user agent.
    pub(super) fn new(
        address: (Arc<str>, u16),
        registers: bool,
        account: Option<Account>,
        sender: Arc<str>,
        timeout: Duration,
    ) -> Self {
        Self {
            address,
            registers,
            account,
            sender,
            timeout,
            ringing: RINGING,
            agent: Mutex::default(),
            answering: std::sync::Mutex::default(),
        }
    }

    /// Calls `number`, and waits until the user answers. Tries the addresses of the PBX in
    /// turn.
    pub(super) async fn call(&self, number: &str) -> Result<Call, CallError> {
        let (host, port) = &self.address;
        let found = lookup_host((&**host, *port)).await.map_err(|error| unreached(error.into()))?;
        self.call_by_any(found.collect(), number).await
    }

    async fn call_by_any(
        &self,
        mut exchanges: Vec<SocketAddr>,
        number: &str,
    ) -> Result<Call, CallError> {
        let answering = || self.answering.lock().unwrap_or_else(PoisonError::into_inner);
        let latest = *answering();
        exchanges.sort_by_key(|address| Some(*address) != latest);
        let mut silent = unreached(io::Error::from(io::ErrorKind::NotFound).into());
        for exchange in exchanges {
            match self.call_by(exchange, number).await {
                Err(error @ CallError::Provider(ProviderError::Connect(_))) => silent = error,
                called => {
                    *answering() = Some(exchange);
                    return called;
                }
            }
        }
        Err(silent)
    }

    async fn call_by(&self, exchange: SocketAddr, number: &str) -> Result<Call, CallError> {
        let line = Arc::new(self.line(exchange).await.map_err(unreached)?);
        let credential = self.account.as_ref().map(|(name, password)| Credential {
            username: name.to_string(),
            password: password.as_str().to_owned(),
            realm: None,
            auth_username: None,
        });
        // Some PBXes identify a customer by the host name in the request.
        let domain = match &self.address {
            (host, SIP_PORT) if !host.contains(':') => host.to_string(),
            (host, port) if !host.contains(':') => format!("{host}:{port}"),
            _ => exchange.to_string(),
        };
        let uri = |user: &str| -> Result<Uri, CallError> {
            let uri = format!("sip:{user}@{domain}");
            Uri::try_from(uri.as_str()).map_err(|error| unreached(error.into()))
        };
        if self.registers {
            let mut registrar = uri("")?;
            registrar.auth = None;
            line.register(credential.clone(), registrar, exchange, self.timeout).await?;
        }
        let caller = if self.sender.is_empty() {
            self.account.as_ref().map_or("watchword", |(name, _)| name)
        } else {
            &self.sender
        };
        let caller = uri(caller)?;
        let mut callee = Callee { uri: uri(number)?, at: exchange, credential };
        for _ in 0..=MOVES_MAX {
            let answer = match self.invite(&line, &caller, &callee).await? {
                InviteOutcome::Answered(call) => return Ok(*call),
                InviteOutcome::Moved(answer) => answer,
            };
            callee = self.moved(&answer, &callee).await.ok_or_else(|| refused(&answer, false))?;
        }
        let said = "too many redirects".to_owned();
        Err(CallError::Provider(ProviderError::refused(Fault::Recipient, said)))
    }

    /// Sends an invitation, and waits for the final answer.
    async fn invite(
        &self,
        line: &Arc<Line>,
        caller: &Uri,
        callee: &Callee,
    ) -> Result<InviteOutcome, CallError> {
        let unheard = |error: io::Error| unreached(error.into());
        let socket = UdpSocket::bind(SocketAddr::new(line.local, 0)).await.map_err(unheard)?;
        let heard_at = socket.local_addr().map_err(unheard)?;
        let invitation = InviteOption {
            caller: caller.clone(),
            callee: callee.uri.clone(),
            destination: Some(SipAddr::new(Transport::Udp, callee.at.into())),
            offer: Some(sdp::offer(heard_at, 0).into_bytes()),
            contact: line.contact.clone(),
            credential: callee.credential.clone(),
            ..InviteOption::default()
        };
        let (notices, mut states) = line.layer.new_dialog_state_channel();
        // Dropping this future cancels the call.
        let mut inviting = std::pin::pin!(line.layer.do_invite(invitation, notices));
        let mut progress = Vec::new();
        let heard = async {
            tokio::select! {
                invited = &mut inviting => Some(invited),
                state = heard(&mut states) => { progress.extend(state); None }
            }
        };
        let heard = timeout(self.timeout, heard).await.map_err(|late| unheard(late.into()))?;
        let invited = match heard {
            Some(invited) => Ok(invited),
            None => timeout(self.ringing, inviting).await,
        };
        progress.extend(std::iter::from_fn(|| states.try_recv().ok()));
        // Other provisional answers may be an announcement, for example that the number does not
        // exist.
        let has_rung = progress.iter().filter_map(early).any(|said| *said == StatusCode::Ringing);
        let (dialog, answer) = match invited {
            Ok(Ok((dialog, Some(answer)))) => (dialog, answer),
            // The PBX has answered, but not every exchange says that the phone rings.
            Ok(Ok((_, None))) | Err(_) => return Err(CallError::Unanswered),
            Ok(Err(_)) if has_rung => return Err(CallError::Declined),
            Ok(Err(error)) => return Err(unreached(error)),
        };
        match answer.status_code.kind() {
            StatusCodeKind::Successful => {}
            StatusCodeKind::Redirection => return Ok(InviteOutcome::Moved(Box::new(answer))),
            _ => return Err(refused(&answer, has_rung)),
        }
        let guard = DialogGuard::new(&line.layer, dialog.id());
        let session = sdp::answer(&answer.body).ok_or(CallError::Mute)?;
        let (session, follows) = watch::channel(session);
        let media = Media::new(socket, follows)
            .map_err(|error| CallError::Provider(ProviderError::Malformed(error.to_string())))?;
        let over = CancellationToken::new();
        let attendant = DialogHandler { dialog: dialog.clone(), heard_at, session, said: 1 };
        tokio::spawn(attendant.attend(states, over.clone()));
        let call = Call { dialog, media, over, _guard: guard, _line: line.clone() };
        Ok(InviteOutcome::Answered(Box::new(call)))
    }

    /// Returns the new address of a redirected call (RFC 3261 section 8.1.3.4), if it supports SIP
    /// over UDP.
    async fn moved(&self, answer: &Response, before: &Callee) -> Option<Callee> {
        let contacts = answer.typed_contact_headers().ok()?;
        let speaks_udp = |uri: &Uri| {
            let other =
                |param: &Param| matches!(param, Param::Transport(by) if *by != Transport::Udp);
            uri.scheme == Some(Scheme::Sip) && !uri.params.iter().any(other)
        };
        let uri = contacts.into_iter().map(|contact| contact.uri).find(speaks_udp)?;
        let host = uri.host_with_port.host.to_string();
        let host = host.trim_matches(['[', ']']);
        let port = uri.host_with_port.port.map_or(SIP_PORT, u16::from);
        let mut found = lookup_host((host, port)).await.ok()?;
        let at = found.find(|address| address.is_ipv4() == before.at.is_ipv4())?;
        // Only the PBX itself may get the account's credentials.
        let is_known = at.ip() == before.at.ip() || *host == *self.address.0;
        let credential = before.credential.clone().filter(|_| is_known);
        Some(Callee { uri, at, credential })
    }

    /// Returns a user agent for a call to `exchange`.
    #[expect(clippy::result_large_err, reason = "the error is the SIP library's")]
    async fn line(&self, exchange: SocketAddr) -> Result<Line, Error> {
        let local = route(exchange).await?;
        let mut latest = self.agent.lock().await;
        let known = latest.upgrade().filter(|agent| agent.local == local && !agent.has_stopped());
        let agent = match known {
            Some(agent) => agent,
            None => Arc::new(Agent::new(local).await?),
        };
        *latest = Arc::downgrade(&agent);
        Ok(Line::new(agent))
    }
}

/// Returns the local address from which the system reaches `exchange`.
async fn route(exchange: SocketAddr) -> io::Result<IpAddr> {
    let any = match exchange {
        SocketAddr::V4(_) => IpAddr::V4(Ipv4Addr::UNSPECIFIED),
        SocketAddr::V6(_) => IpAddr::V6(Ipv6Addr::UNSPECIFIED),
    };
    // This sends nothing; the system only looks up the route.
    let socket = UdpSocket::bind(SocketAddr::new(any, 0)).await?;
    socket.connect(exchange).await?;
    Ok(socket.local_addr()?.ip())
}

impl Call {
    /// Dials an extension.
    pub(super) async fn dial(&mut self, keys: &str) {
        self.media.dial(keys).await;
    }

    /// Plays `sound` until the user presses a key, and returns the keys up to `#`.
    pub async fn ask(&mut self, sound: Sound, timeout: Duration) -> CallEvent {
        tokio::select! {
            () = self.over.cancelled() => CallEvent::End,
            heard = self.media.ask(sound.bytes(), timeout) => heard,
        }
    }

    /// Plays `sound` to its end, and ends the call.
    pub async fn finish(mut self, sound: Sound) {
        tokio::select! {
            () = self.over.cancelled() => return,
            () = self.media.say(sound.bytes()) => {}
        }
        // If the PBX does not answer, a background task repeats the request.
        let ending = tokio::spawn(async move {
            if let Err(error) = self.dialog.hangup().await {
                let error = redact(&chain(&error));
                tracing::debug!(error, "cannot hang up a call");
            }
            // Keeps the user agent in use until then.
            drop(self);
        });
        drop(timeout(PARTING, ending).await);
    }
}

/// Waits for the PBX's first reaction to the call.
async fn heard(states: &mut DialogStateReceiver) -> Option<DialogState> {
    loop {
        let state = states.recv().await?;
        if !matches!(state, DialogState::Calling(_)) {
            return Some(state);
        }
    }
}

/// The provisional answer in `state`, except `100 Trying` (RFC 3261 section 21.1).
fn early(state: &DialogState) -> Option<&StatusCode> {
    match state {
        DialogState::Early(_, said) => Some(&said.status_code),
        _ => None,
    }
}

fn unreached(error: Error) -> CallError {
    CallError::Provider(ProviderError::Connect(io::Error::other(error)))
}
