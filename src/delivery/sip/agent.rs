//! The SIP user agent of this node: one port and one registration for all present calls.
//!
//! Some PBXes allow only one registration for each account. So all calls share one, and the
//! node removes it after the last call.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use rsipstack::dialog::authenticate::Credential;
use rsipstack::dialog::dialog_layer::DialogLayer;
use rsipstack::dialog::registration::Registration;
use rsipstack::sip::{Auth, Method, Response, StatusCode, StatusCodeKind, Uri, typed};
use rsipstack::transaction::TransactionReceiver;
use rsipstack::transaction::endpoint::{EndpointInnerRef, EndpointOption};
use rsipstack::transport::TransportLayer;
use rsipstack::transport::udp::UdpConnection;
use rsipstack::{EndpointBuilder, Error};
use tokio::sync::Mutex;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::{CallError, unreached};
use crate::redact::redact;
use crate::{Fault, ProviderError};
use watchword_base::error_chain::chain;

/// How long a user agent stays after its last call. The invitation, the request that ends it and
/// the answer to that may each be repeated for 32 s (RFC 3261 section 17, timers B, F and H). If
/// the agent ended earlier, transactions would wait for their timers forever.
const LINGERING: Duration = Duration::from_secs(100);
/// How long a registration lasts if the node does not remove it, in seconds.
const REGISTRATION_SECONDS: u32 = 120;

/// A user agent. It ends when the last reference is dropped.
pub(super) struct Agent {
    /// The local address.
    pub(super) local: IpAddr,
    /// The URI where the PBX reaches it.
    pub(super) contact: Uri,
    pub(super) layer: Arc<DialogLayer>,
    calls: AtomicUsize,
    registered: Mutex<Option<ActiveRegistration>>,
    stop: CancellationToken,
}

/// A registration at a PBX.
struct ActiveRegistration {
    registration: Registration,
    registrar: Uri,
    /// How long the PBX may take to answer.
    within: Duration,
}

impl ActiveRegistration {
    /// Registers for this many seconds; 0 removes the registration.
    #[expect(clippy::result_large_err, reason = "the error is the SIP library's")]
    async fn say(&mut self, seconds: u32) -> Result<Response, Error> {
        let registering = self.registration.register(self.registrar.clone(), Some(seconds));
        timeout(self.within, registering).await.map_err(io::Error::from)?
    }
}

/// One call's share in a user agent.
pub(super) struct Line(Arc<Agent>);

impl Agent {
    /// Creates a user agent with the address `local`.
    #[expect(clippy::result_large_err, reason = "the error is the SIP library's")]
    pub(super) async fn new(local: IpAddr) -> Result<Self, Error> {
        let stop = CancellationToken::new();
        let socket = SocketAddr::new(local, 0);
        let socket = UdpConnection::create_connection(socket, None, Some(stop.clone())).await?;
        let address = socket.get_addr().addr.clone();
        let transport = TransportLayer::new(stop.clone());
        transport.add_transport(socket.into());
        let option = EndpointOption {
            callid_suffix: Some("watchword".to_owned()),
            ..EndpointOption::default()
        };
        let endpoint = EndpointBuilder::new()
            .with_option(option)
            .with_user_agent("Watchword")
            .with_transport_layer(transport)
            .with_cancel_token(stop.clone())
            .build();
        let incoming = endpoint.incoming_transactions()?;
        let layer = Arc::new(DialogLayer::new(endpoint.inner.clone()));
        tokio::spawn(serve(endpoint.inner.clone(), stop.clone()));
        tokio::spawn(answer(incoming, layer.clone(), stop.clone()));
        Ok(Self {
            local,
            contact: Uri::try_from(format!("sip:watchword@{address}").as_str())?,
            layer,
            calls: AtomicUsize::new(0),
            registered: Mutex::default(),
            stop,
        })
    }

    /// Whether it cannot make calls any more.
    pub(super) fn has_stopped(&self) -> bool {
        self.stop.is_cancelled()
    }

    /// Registers at `registrar`, so that the PBX accepts calls from here.
    pub(super) async fn register(
        &self,
        credential: Option<Credential>,
        registrar: Uri,
        exchange: SocketAddr,
        within: Duration,
    ) -> Result<(), CallError> {
        let mut registered = self.registered.lock().await;
        let held = registered.take().filter(|held| {
            held.registrar == registrar && held.registration.outbound_proxy == Some(exchange)
        });
        // Keep the registration even if the answer is lost: the PBX may hold it.
        let held = registered.insert(held.unwrap_or_else(|| ActiveRegistration {
            registration: self.registration(credential, exchange),
            registrar,
            within,
        }));
        let answer = held.say(REGISTRATION_SECONDS).await.map_err(unreached)?;
        let status = answer.status_code;
        if status.kind() != StatusCodeKind::Successful {
            let fault = match status.code() {
                401 | 407 => Fault::Ours,
                // Another node may hold the only registration. It removes it after its calls.
                _ => Fault::NOT_NOW,
            };
            let said = format!("SIP registration failed: {status}");
            *registered = None;
            return Err(CallError::Provider(ProviderError::refused(fault, said)));
        }
        Ok(())
    }

    fn registration(&self, credential: Option<Credential>, exchange: SocketAddr) -> Registration {
        let user = credential.as_ref().map(|credential| credential.username.clone());
        let mut uri = self.contact.clone();
        uri.auth = user.map(|user| Auth { user, password: None }).or(uri.auth);
        let mut registration = Registration::new(self.layer.endpoint.clone(), credential);
        registration.outbound_proxy = Some(exchange);
        // This must be the same each time. Otherwise the PBX would not find the registration
        // to remove.
        registration.contact = Some(typed::Contact { display_name: None, uri, params: Vec::new() });
        registration
    }

    /// Removes the registration, unless another call has started.
    async fn leave(&self) {
        let mut registered = self.registered.lock().await;
        if self.calls.load(Ordering::Acquire) > 0 {
            return;
        }
        let Some(mut held) = registered.take() else { return };
        match held.say(0).await {
            Ok(answer) if answer.status_code.kind() == StatusCodeKind::Successful => {}
            Ok(answer) => {
                let status = answer.status_code.to_string();
                tracing::debug!(status, "the PBX refused to unregister");
            }
            Err(error) => {
                let error = redact(&chain(&error));
                tracing::debug!(error, "cannot unregister from the PBX");
            }
        }
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

impl Deref for Line {
    type Target = Agent;

    fn deref(&self) -> &Agent {
        &self.0
    }
}

impl Line {
    /// Adds a call to `agent`.
    pub(super) fn new(agent: Arc<Agent>) -> Self {
        agent.calls.fetch_add(1, Ordering::AcqRel);
        Self(agent)
    }
}

impl Drop for Line {
    fn drop(&mut self) {
        let agent = self.0.clone();
        agent.calls.fetch_sub(1, Ordering::AcqRel);
        if let Ok(runtime) = tokio::runtime::Handle::try_current() {
            runtime.spawn(async move {
                agent.leave().await;
                // The last message may have to be repeated.
                tokio::time::sleep(LINGERING).await;
                drop(agent);
            });
        }
    }
}

/// Runs a user agent until `stop`.
async fn serve(endpoint: EndpointInnerRef, stop: CancellationToken) {
    if let Err(error) = endpoint.serve().await {
        tracing::debug!(error = redact(&chain(&error)), "the SIP user agent has ended");
    }
    stop.cancel();
}

/// Answers requests of the PBX. Most of them end a call.
async fn answer(
    mut incoming: TransactionReceiver,
    layer: Arc<DialogLayer>,
    stop: CancellationToken,
) {
    loop {
        let received = tokio::select! {
            () = stop.cancelled() => return,
            received = incoming.recv() => received,
        };
        let Some(mut transaction) = received else { return };
        let dialog = layer.match_dialog(&transaction);
        tokio::spawn(async move {
            let answered = match (dialog, &transaction.original.method) {
                (Some(mut dialog), _) => dialog.handle(&mut transaction).await,
                (None, Method::Options) => transaction.reply(StatusCode::OK).await,
                (None, _) => transaction.reply(StatusCode::CallTransactionDoesNotExist).await,
            };
            if let Err(error) = answered {
                tracing::debug!(
                    error = redact(&chain(&error)),
                    "cannot answer a request of the PBX"
                );
            }
        });
    }
}
