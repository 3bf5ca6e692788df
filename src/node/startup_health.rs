//! Answers health checks while the node waits to start.
//!
//! Otherwise monitoring sees a dead process instead of the reason, and a liveness probe restarts it
//! again and again. The port stays open through all attempts, until the node binds it.

use std::net::SocketAddr;

use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio_util::sync::{CancellationToken, DropGuard};
use watchword_front_web::{self as web, HttpListener, Server};

use super::services::METRICS_CONNECTIONS_MAX;

/// Holds the port for metrics and health in place of the node. By default it holds nothing.
#[derive(Default)]
pub struct StartupHealth(Option<Serving>);

struct Serving {
    stop: DropGuard,
    task: JoinHandle<()>,
}

impl StartupHealth {
    /// Answers at `address` that the node is live but not ready, unless it does so already.
    pub async fn report(&mut self, address: SocketAddr, reason: &'static str) {
        if self.0.is_some() {
            return;
        }
        let bound = TcpListener::bind(address).await;
        match bound.and_then(|listener| Ok((listener.local_addr()?, listener))) {
            Ok((metrics, listener)) => {
                let stop = CancellationToken::new();
                let server = Server::new(web::waiting_router(reason), METRICS_CONNECTIONS_MAX);
                let task = tokio::spawn(server.serve(HttpListener::Tcp(listener), stop.clone()));
                self.0 = Some(Serving { stop: stop.drop_guard(), task });
                tracing::info!(%metrics, "answering health checks until the node starts");
            }
            Err(error) => tracing::warn!(%error, %address, "cannot listen for health checks"),
        }
    }

    /// Frees the port.
    pub(super) async fn release(&mut self) {
        let Some(Serving { stop, task }) = self.0.take() else { return };
        drop(stop);
        if let Err(error) = task.await {
            tracing::warn!(%error, "the server for health checks failed");
        }
    }
}
