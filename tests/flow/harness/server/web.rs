//! A server in the simulated network from which the nodes fetch documents over HTTPS.

use std::rc::Rc;
use std::sync::Arc;

use rustls::ServerConfig;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::task::spawn_local;
use tokio_rustls::TlsAcceptor;
use turmoil::net::{TcpListener, TcpStream};

use crate::harness::scene::Scene;

/// Gives the status and the body for a path.
type Documents = Rc<dyn Fn(&str) -> (u16, String)>;

impl Scene {
    /// Starts `https://{name}`. Returns its certificate in PEM.
    pub(crate) async fn web_server(
        &self,
        name: &'static str,
        documents: impl Fn(&str) -> (u16, String) + 'static,
    ) -> String {
        let tls_config = self.world.setup.tls_config().expect("a certificate");
        let documents: Documents = Rc::new(documents);
        let start = move |sim: &mut turmoil::Sim<'static>| {
            sim.host(name, move || run(tls_config.clone(), documents.clone()));
        };
        self.drive(start).await;
        self.world.setup.certificate()
    }
}

async fn run(tls_config: Arc<ServerConfig>, documents: Documents) -> turmoil::Result {
    let listener = TcpListener::bind(("0.0.0.0", 443)).await?;
    loop {
        let (stream, _) = listener.accept().await?;
        let (tls, documents) = (TlsAcceptor::from(tls_config.clone()), documents.clone());
        // If a node dies, nobody waits for the answer.
        spawn_local(async move { drop(answer(tls, stream, documents).await) });
    }
}

async fn answer(tls: TlsAcceptor, stream: TcpStream, documents: Documents) -> std::io::Result<()> {
    let (mut stream, mut head) = (tls.accept(stream).await?, Vec::new());
    while !head.ends_with(b"\r\n\r\n") {
        head.push(stream.read_u8().await?);
    }
    let (status, body) =
        documents(String::from_utf8_lossy(&head).split(' ').nth(1).unwrap_or_default());
    let answer = format!("HTTP/1.1 {status} \r\ncontent-length: {}\r\n\r\n{body}", body.len());
    stream.write_all(answer.as_bytes()).await?;
    stream.flush().await?;
    // The client hangs up when it has read everything.
    stream.read_u8().await.map(drop)
}
