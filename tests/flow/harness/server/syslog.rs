//! A syslog server without TLS.

use std::cell::RefCell;
use std::rc::Rc;

use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use turmoil::net::TcpListener;

use crate::harness::scene::Scene;

/// Its name in the network.
const HOST: &str = "syslog";

/// The syslog server, with the lines that it has taken.
#[derive(Clone, Default)]
pub(crate) struct SyslogServer(Rc<RefCell<String>>);

impl Scene {
    /// Starts a syslog server, and names it in the settings.
    pub(crate) async fn syslog_server(&self) -> SyslogServer {
        let server = SyslogServer::default();
        let served = server.clone();
        self.drive(move |sim| sim.host(HOST, move || served.clone().serve())).await;
        self.set("syslog.transport", "tcp").await;
        self.set("syslog.server", HOST).await;
        server
    }
}

impl SyslogServer {
    /// The header and the content of each login so far, in their order.
    pub(crate) fn logins(&self) -> Vec<(String, Value)> {
        self.messages("login")
    }

    /// The same for the messages of any kind.
    pub(crate) fn messages(&self, kind: &str) -> Vec<(String, Value)> {
        let parts = |line: &str| {
            let (header, json) = line.split_at(line.find('{')?);
            let header = header.strip_suffix(&format!(" {kind} - "))?;
            let mut record: Value = serde_json::from_str(json).expect("JSON");
            Some((header.to_owned(), record[kind].take()))
        };
        self.0.borrow().lines().filter_map(parts).collect()
    }

    /// All that it has taken.
    pub(crate) fn text(&self) -> String {
        self.0.borrow().clone()
    }

    async fn serve(self) -> turmoil::Result {
        let listener = TcpListener::bind(("0.0.0.0", 514)).await?;
        loop {
            let (mut stream, _) = listener.accept().await?;
            let mut batch = String::new();
            stream.read_to_string(&mut batch).await?;
            self.0.borrow_mut().push_str(&batch);
            stream.shutdown().await?;
        }
    }
}
