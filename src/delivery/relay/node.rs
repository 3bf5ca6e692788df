//! The node's side: knows the connected hosts, and gives them orders.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use data_encoding::HEXLOWER;
use tokio::sync::{Notify, mpsc};
use tokio::time::timeout;
use tokio_rustls::server::TlsStream;
use watchword_base::balancer::Connection;
use watchword_core::provider::Gateway;
use watchword_core::user::device::Phone;

use super::{FrameQueue, HostMessage, Order, RelayError, read};
use crate::mail::MailTimeouts;
use crate::message::{Message, ProviderAccess};
use crate::sms_report::SmsReport;
use crate::{Call, CallError, CallEvent, CallOutcome, ProviderError, Sound};
use watchword_keys::certificate::{fingerprint, key_fingerprint};

/// After this much silence, a host counts as down. It sends a ping every few seconds.
const SILENCE: Duration = Duration::from_secs(15);
/// How long to wait until a call is answered or has failed. The phone rings for half of this time.
const CALLING: Duration = Duration::from_secs(60);

/// The SHA-256 digest of a certificate or a key.
type Digest = [u8; 32];

/// The connected hosts, by certificate and by key. If two have the same one, the latest counts.
#[derive(Default)]
pub(crate) struct Hosts {
    links: Mutex<HashMap<Digest, Arc<HostLink>>>,
    attached: Notify,
}

/// The orders that wait for answers, by number.
type PendingOrders = HashMap<u64, mpsc::UnboundedSender<HostMessage>>;

/// A connection to a host.
struct HostLink {
    orders: FrameQueue,
    next: AtomicU64,
    /// `None`: the host has disconnected.
    waiting: Mutex<Option<PendingOrders>>,
}

/// Removes a host when its connection ends, for whatever reason. The waiting orders then get no
/// answer.
struct HostGuard<'a> {
    hosts: &'a Hosts,
    digests: [Digest; 2],
    link: Arc<HostLink>,
}

impl Drop for HostGuard<'_> {
    fn drop(&mut self) {
        let mut links = self.hosts.links();
        for digest in &self.digests {
            if links.get(digest).is_some_and(|latest| Arc::ptr_eq(latest, &self.link)) {
                links.remove(digest);
            }
        }
        *self.link.waiting() = None;
    }
}

/// A provider that is asked through one of several hosts.
pub(crate) struct RemoteProvider {
    hosts: Arc<Hosts>,
    through: Arc<[Digest]>,
    access: ProviderAccess,
}

/// One order, and its answers.
struct OrderStream {
    link: Arc<HostLink>,
    order: u64,
    answers: mpsc::UnboundedReceiver<HostMessage>,
}

/// A call that a host makes.
pub struct RemoteCall(OrderStream);

impl Hosts {
    /// Serves the connection of a host until it ends.
    pub(crate) async fn attach(
        &self,
        stream: TlsStream<Connection>,
        is_named: impl Fn(&Digest) -> bool,
        texts: &mpsc::Sender<SmsReport>,
    ) -> Result<(), RelayError> {
        let shown = stream.get_ref().1.peer_certificates().and_then(<[_]>::first);
        let certificate = shown.map(fingerprint).unwrap_or_default();
        let key = shown.and_then(key_fingerprint).unwrap_or(certificate);
        let is_known = || is_named(&key) || is_named(&certificate);
        let host = HEXLOWER.encode(&key);
        let (mut reader, writer) = tokio::io::split(stream);
        let orders = FrameQueue::new(writer);
        if !is_known() {
            orders.say(0, Order::Stranger(host.clone()));
            return Err(RelayError::Stranger(host));
        }
        let link = Arc::new(HostLink {
            orders,
            next: AtomicU64::new(1),
            waiting: Mutex::new(Some(PendingOrders::new())),
        });
        let digests = [certificate, key];
        self.links().extend(digests.map(|digest| (digest, link.clone())));
        let _attachment = HostGuard { hosts: self, digests, link: link.clone() };
        self.attached.notify_waiters();
        tracing::info!(host, "delivery host connected");
        if !is_named(&key) {
            tracing::warn!(
                host,
                "the host will be refused when its certificate is renewed, because the providers name the certificate: name the host's \
                 key instead, by this digest (--through)"
            );
        }
        loop {
            let frame = timeout(SILENCE, read::<HostMessage>(&mut reader)).await;
            let frame = frame.map_err(|_| RelayError::Silent)??;
            let order = frame.order;
            match frame.answer() {
                HostMessage::Ping => drop(link.orders.say(0, Order::Pong)),
                // If the queue is full, nobody has read it for a long time.
                HostMessage::Text(news) if is_known() => drop(texts.try_send(news)),
                HostMessage::Text(_) => return Err(RelayError::Stranger(host)),
                answer => link.hear(order, answer),
            }
        }
    }

    /// Creates the client of a provider that is asked through one of these hosts.
    pub(crate) fn remote(
        self: &Arc<Self>,
        access: ProviderAccess,
        through: Arc<[Digest]>,
    ) -> RemoteProvider {
        RemoteProvider { hosts: self.clone(), through, access }
    }

    fn links(&self) -> MutexGuard<'_, HashMap<Digest, Arc<HostLink>>> {
        self.links.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl HostLink {
    /// Sends an order. `None`: the host has disconnected, or its queue is full.
    fn give(self: Arc<Self>, order: Order) -> Option<OrderStream> {
        let number = self.next.fetch_add(1, Ordering::Relaxed);
        let (waiter, answers) = mpsc::unbounded_channel();
        self.waiting().as_mut()?.insert(number, waiter);
        let talk = OrderStream { link: self, order: number, answers };
        talk.link.orders.say(number, order).then_some(talk)
    }

    fn hear(&self, order: u64, answer: HostMessage) {
        if let Some(waiter) = self.waiting().as_ref().and_then(|waiting| waiting.get(&order)) {
            // The waiting task may just have given up.
            drop(waiter.send(answer));
        }
    }

    fn waiting(&self) -> MutexGuard<'_, Option<PendingOrders>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl RemoteProvider {
    /// Sends an order to the first connected host. If none is connected, waits for one, for up to
    /// the provider's time-out.
    async fn ask(&self, order: impl Fn() -> Order) -> Result<OrderStream, ProviderError> {
        let asked = async {
            loop {
                // This must exist before the search. Otherwise a host that connects in between
                // would be missed.
                let attached = self.hosts.attached.notified();
                if let Some(talk) = self.attached().find_map(|link| link.give(order())) {
                    return talk;
                }
                attached.await;
            }
        };
        timeout(self.access.timeout(), asked).await.map_err(|_| {
            let none = std::io::Error::other(
                "none of the provider's delivery hosts is connected to this node",
            );
            ProviderError::Connect(none)
        })
    }

    /// The connected hosts that may ask the provider, in the order in which its settings name them.
    fn attached(&self) -> impl Iterator<Item = Arc<HostLink>> {
        let links = self.hosts.links();
        let links = self.through.iter().filter_map(|digest| links.get(digest).cloned());
        links.collect::<Vec<_>>().into_iter()
    }

    pub(crate) async fn send(
        &self,
        message: &Message,
        timeouts: MailTimeouts,
    ) -> Result<(), ProviderError> {
        let order =
            || Order::Send { access: self.access.clone(), message: message.clone(), timeouts };
        let mut talk = self.ask(order).await?;
        // The host may need the time-out three times: to connect, to send and to wait for the
        // answer.
        let mut limit = 3 * self.access.timeout();
        if matches!(message, Message::Mail { .. }) {
            limit += timeouts.total();
        }
        match timeout(limit, talk.answers.recv()).await {
            Ok(Some(HostMessage::Sent(sent))) => sent.map_err(ProviderError::from),
            Ok(_) => Err(ProviderError::Unknown("the delivery host disconnected".to_owned())),
            Err(late) => Err(ProviderError::Unknown(late.to_string())),
        }
    }

    pub(crate) async fn call(&self, phone: &Phone, page: &str) -> Result<CallOutcome, CallError> {
        let order = || Order::Call {
            access: self.access.clone(),
            phone: phone.clone(),
            page: page.to_owned(),
        };
        let mut talk = self.ask(order).await.map_err(CallError::Provider)?;
        match timeout(CALLING, talk.answers.recv()).await {
            Ok(Some(HostMessage::Called(Ok(())))) => {
                Ok(CallOutcome::Answered(Call::There(RemoteCall(talk))))
            }
            Ok(Some(HostMessage::Placed)) => Ok(CallOutcome::Placed),
            Ok(Some(HostMessage::Called(Err(why)))) => Err(why.into()),
            // The phone may be ringing, and the provider then asks the nodes what to say.
            _ if matches!(self.access.gateway, Gateway::Voice { .. }) => Ok(CallOutcome::Placed),
            _ => {
                let gone = "the delivery host disconnected during the call".to_owned();
                Err(CallError::Provider(ProviderError::Unknown(gone)))
            }
        }
    }

    /// Asks the first connected host to report the SMS of users.
    pub(crate) fn listen(&self) {
        for link in self.attached() {
            if link.orders.say(0, Order::Listen { access: self.access.clone() }) {
                return;
            }
        }
    }
}

impl Drop for OrderStream {
    fn drop(&mut self) {
        if let Some(waiting) = self.link.waiting().as_mut() {
            waiting.remove(&self.order);
        }
        self.link.orders.say(self.order, Order::Drop);
    }
}

impl RemoteCall {
    /// As [`Call::ask`].
    pub async fn ask(&mut self, sound: Sound, timeout: Duration) -> CallEvent {
        let patience_ms = u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX);
        let Self(talk) = self;
        talk.link.orders.say(talk.order, Order::Ask { sound, patience_ms });
        match talk.answers.recv().await {
            Some(HostMessage::Heard(heard)) => heard,
            _ => CallEvent::End,
        }
    }

    /// As [`Call::finish`].
    pub async fn finish(self, sound: Sound) {
        let Self(mut talk) = self;
        talk.link.orders.say(talk.order, Order::Finish { sound });
        // Whatever the answer is, the call is over.
        drop(talk.answers.recv().await);
    }
}
