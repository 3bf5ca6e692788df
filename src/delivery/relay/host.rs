//! The host's side: connects to every node, and carries out its orders.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use rustls::ClientConfig;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use watchword_base::compiled_here;
use watchword_core::id::ProviderId;

use super::{Frame, FrameQueue, HostMessage, NoCall, Order, PROTOCOL, RelayError, read};
use crate::message::{AnyCarrier, Connectors, ProviderAccess};
use crate::proxy::Proxy;
use crate::sms_report::SmsReport;
use crate::{Call, CallOutcome, ProviderError, Sound, connect};
use watchword_base::connect::over_tcp;
use watchword_base::error_chain::chain;

/// How often the host sends a ping to each node.
const PING: Duration = Duration::from_secs(5);
/// After this much silence, a node counts as down.
const SILENCE: Duration = Duration::from_secs(15);
/// How long the host waits before it connects to a node again.
const PAUSE: Duration = Duration::from_secs(1);
/// How many events about SMS may wait.
const NEWS_MAX: usize = 1_024;
/// How long a connection to a provider is kept without new orders. The provider may have been
/// removed, or moved to another host. Reports about SMS arrive on this connection, so it must not
/// end at once.
const UNUSED: Duration = Duration::from_secs(600);
/// How long running orders may take after the host was told to stop.
const GRACE: Duration = Duration::from_secs(20);

/// The nodes that a host serves.
pub struct RelayConfig {
    /// The nodes, each as host and port.
    pub nodes: Vec<(Arc<str>, u16)>,
    /// The trusted authorities and the host's own certificate.
    pub tls: ClientConfig,
    /// The proxy for HTTP requests to providers.
    pub proxy: Option<Proxy>,
}

struct Host {
    asked: Mutex<HashMap<ProviderId, CachedCarrier>>,
    connectors: Connectors,
    /// The connected nodes. The one with the latest order comes first.
    nodes: Mutex<Vec<FrameQueue>>,
    tasks: TaskTracker,
}

/// The client of a provider, for its latest revision.
struct CachedCarrier {
    revision: u64,
    client: Arc<AnyCarrier>,
    last: tokio::time::Instant,
}

/// Removes a node from the list when its connection has ended.
struct ListenerGuard<'a> {
    host: &'a Host,
    node: FrameQueue,
}

impl Drop for ListenerGuard<'_> {
    fn drop(&mut self) {
        self.host.nodes().retain(|node| !node.0.same_channel(&self.node.0));
    }
}

/// Serves all nodes until `stop`.
#[compiled_here]
pub async fn serve(relayed: RelayConfig, stop: CancellationToken) {
    let RelayConfig { nodes, mut tls, proxy } = relayed;
    tls.alpn_protocols = vec![PROTOCOL.to_vec()];
    let tls = Arc::new(tls);
    let (news, mut incoming) = mpsc::channel(NEWS_MAX);
    let connectors = Connectors::new(over_tcp(), proxy, news);
    let host = Arc::new(Host {
        asked: Mutex::default(),
        connectors,
        nodes: Mutex::default(),
        tasks: TaskTracker::new(),
    });
    let attached = nodes.into_iter().map(|node| host.clone().attach(node, tls.clone()));
    let telling = async {
        while let Some(news) = incoming.recv().await {
            host.tell(&news);
        }
    };
    // The nodes stay connected meanwhile, because they decide what is said in calls.
    let stopping = async {
        stop.cancelled().await;
        host.tasks.close();
        drop(tokio::time::timeout(GRACE, host.tasks.wait()).await);
    };
    tokio::select! {
        () = stopping => {}
        _ = futures::future::join_all(attached) => {}
        () = telling => {}
    }
}

impl Host {
    /// Connects to a node, again and again.
    async fn attach(self: Arc<Self>, (name, port): (Arc<str>, u16), tls: Arc<ClientConfig>) {
        let mut said = String::new();
        loop {
            let Err(error) = self.listen(&name, port, &tls).await;
            let error = chain(&error);
            // The same error is logged only once.
            if error != said {
                tracing::warn!(node = %name, port, error, "cannot connect to the node");
                said = error;
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Carries out a node's orders until the connection ends.
    async fn listen(
        self: &Arc<Self>,
        name: &Arc<str>,
        port: u16,
        tls: &Arc<ClientConfig>,
    ) -> Result<std::convert::Infallible, RelayError> {
        let connecting =
            tokio::time::timeout(SILENCE, connect(&self.connectors.dial, name, port, Some(tls)));
        let stream = connecting.await.map_err(|_| RelayError::Silent)??;
        let (mut reader, writer) = tokio::io::split(stream);
        let answers = FrameQueue::new(writer);
        self.nodes().push(answers.clone());
        let _listening = ListenerGuard { host: self, node: answers.clone() };
        let mut calls: HashMap<u64, mpsc::UnboundedSender<Order>> = HashMap::new();
        let mut ping = tokio::time::interval(PING);
        let mut heard = tokio::time::Instant::now();
        let mut is_attached = false;
        let (orders, mut read_orders) = mpsc::channel::<Result<Frame<Order>, RelayError>>(1);
        // A ping must not interrupt the reading of a frame, so another task reads.
        let _reading = tokio_util::task::AbortOnDropHandle::new(tokio::spawn(async move {
            loop {
                let frame = read(&mut reader).await;
                let is_over = frame.is_err();
                if orders.send(frame).await.is_err() || is_over {
                    return;
                }
            }
        }));
        loop {
            let Frame { order, said, .. } = tokio::select! {
                frame = read_orders.recv() => frame.ok_or(RelayError::Left)??,
                _ = ping.tick() => {
                    self.asked().retain(|_, one| one.last.elapsed() < UNUSED);
                    if heard.elapsed() > SILENCE {
                        return Err(RelayError::Silent);
                    }
                    answers.say(0, HostMessage::Ping);
                    continue;
                }
            };
            heard = tokio::time::Instant::now();
            match said {
                Order::Stranger(digest) => return Err(RelayError::Stranger(digest)),
                Order::Pong if !is_attached => {
                    tracing::info!(node = %name, port, "connected to the node");
                    is_attached = true;
                }
                Order::Pong => {}
                Order::Listen { access } => {
                    let host = self.clone();
                    self.tasks.spawn(async move {
                        let listening = match host.client(&access) {
                            Ok(client) => client.listen().await,
                            Err(error) => Err(error),
                        };
                        if let Err(error) = listening {
                            tracing::warn!(error = chain(&error), "cannot receive SMS");
                        }
                    });
                }
                Order::Send { access, message, timeouts } => {
                    self.prefer(&answers);
                    let (host, answers) = (self.clone(), answers.clone());
                    self.tasks.spawn(async move {
                        let sent = match host.client(&access) {
                            Ok(client) => client.send(&message, timeouts).await,
                            Err(error) => Err(error),
                        };
                        answers.answer(order, HostMessage::Sent(sent.map_err(Into::into)));
                    });
                }
                Order::Call { access, phone, page } => {
                    let (steps, taken) = mpsc::unbounded_channel();
                    calls.retain(|_, steps| !steps.is_closed());
                    calls.insert(order, steps);
                    let (host, answers) = (self.clone(), answers.clone());
                    self.tasks.spawn(async move {
                        let called = match host.client(&access) {
                            Ok(client) => client.call(&phone, &page).await.map_err(NoCall::from),
                            Err(error) => Err(NoCall::Provider(error.into())),
                        };
                        match called {
                            Ok(CallOutcome::Placed) => {
                                answers.say(order, HostMessage::Placed);
                            }
                            Ok(CallOutcome::Answered(call)) => {
                                answers.say(order, HostMessage::Called(Ok(())));
                                speak(call, taken, order, &answers).await;
                            }
                            Err(why) => drop(answers.answer(order, HostMessage::Called(Err(why)))),
                        }
                    });
                }
                Order::Drop => drop(calls.remove(&order)),
                step @ (Order::Ask { .. } | Order::Finish { .. }) => {
                    if let Some(steps) = calls.get(&order) {
                        // The call may be over.
                        drop(steps.send(step));
                    }
                }
            }
        }
    }

    /// Returns the client for this revision of a provider, a new one if necessary.
    fn client(&self, access: &ProviderAccess) -> Result<Arc<AnyCarrier>, ProviderError> {
        let (mut asked, last) = (self.asked(), tokio::time::Instant::now());
        if let Some(one) = asked.get_mut(&access.id)
            && one.revision == access.revision
        {
            one.last = last;
            return Ok(one.client.clone());
        }
        let client = Arc::new(AnyCarrier::new(access, &self.connectors)?);
        let one = CachedCarrier { revision: access.revision, client: client.clone(), last };
        asked.insert(access.id, one);
        Ok(client)
    }

    fn asked(&self) -> MutexGuard<'_, HashMap<ProviderId, CachedCarrier>> {
        self.asked.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sends a provider's report about an SMS to one node only: two would count it twice. The node
    /// that has sent the latest order comes first, because it probably knows the text.
    fn tell(&self, news: &SmsReport) {
        self.nodes().iter().any(|node| node.say(0, HostMessage::Text(news.clone())));
    }

    fn prefer(&self, node: &FrameQueue) {
        self.nodes().sort_by_key(|one| !one.0.same_channel(&node.0));
    }

    fn nodes(&self) -> MutexGuard<'_, Vec<FrameQueue>> {
        self.nodes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Carries out the node's orders in a call. Ends the call when the node does not need it any more.
async fn speak(
    mut call: Call,
    mut steps: mpsc::UnboundedReceiver<Order>,
    order: u64,
    answers: &FrameQueue,
) {
    let mut next = steps.recv().await;
    while let Some(step) = next {
        next = match step {
            Order::Ask { sound, patience_ms } => {
                let asking = call.ask(sound, Duration::from_millis(patience_ms));
                tokio::select! {
                    heard = asking => {
                        answers.say(order, HostMessage::Heard(heard));
                        steps.recv().await
                    }
                    // The login is over.
                    next = steps.recv() => next,
                }
            }
            Order::Finish { sound } => {
                call.finish(sound).await;
                answers.say(order, HostMessage::Finished);
                return;
            }
            _ => steps.recv().await,
        };
    }
    call.finish(Sound::default()).await;
}
