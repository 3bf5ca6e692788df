//! The back-channel logout endpoint of an application, in the simulated network.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::task::spawn_local;
use tokio::time::sleep;
use turmoil::net::{TcpListener, TcpStream};

use crate::harness::drive::TICK;
use crate::harness::scene::Scene;

/// How often [`LogoutEndpoint::token`] looks for a token before it fails.
const LOOKS_MAX: usize = 20_000;

/// The endpoint, with the tokens that it has received, oldest first.
#[derive(Clone)]
pub(crate) struct LogoutEndpoint {
    pub(crate) uri: String,
    /// The status of its responses. `None`: it hangs.
    pub(crate) status: Rc<Cell<Option<u16>>>,
    tokens: Rc<RefCell<Vec<String>>>,
}

impl Scene {
    /// Starts an endpoint on the host `name`. At first it accepts everything.
    pub(crate) async fn logout_endpoint(&self, name: &'static str) -> LogoutEndpoint {
        let endpoint = LogoutEndpoint {
            uri: format!("http://{name}/callback?logout=backchannel"),
            status: Rc::new(Cell::new(Some(200))),
            tokens: Rc::default(),
        };
        let served = endpoint.clone();
        let start = move |sim: &mut turmoil::Sim<'static>| {
            sim.host(name, move || served.clone().run());
        };
        self.drive(start).await;
        endpoint
    }
}

impl LogoutEndpoint {
    /// How many requests it has received.
    pub(crate) fn count(&self) -> usize {
        self.tokens.borrow().len()
    }

    /// Waits for the token of request number `number`, counted from zero.
    pub(crate) async fn token(&self, number: usize) -> String {
        for _ in 0..LOOKS_MAX {
            let token = self.tokens.borrow().get(number).cloned();
            if let Some(token) = token {
                return token;
            }
            sleep(TICK).await;
        }
        panic!("{} never gets request number {number}", self.uri)
    }

    async fn run(self) -> turmoil::Result {
        let listener = TcpListener::bind(("0.0.0.0", 80)).await?;
        loop {
            let (stream, _) = listener.accept().await?;
            let endpoint = self.clone();
            // If a node dies, nobody waits for the response.
            spawn_local(async move { drop(endpoint.respond(stream).await) });
        }
    }

    async fn respond(&self, mut stream: TcpStream) -> std::io::Result<()> {
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") {
            head.push(stream.read_u8().await?);
        }
        let head = String::from_utf8_lossy(&head);
        let header = |name: &str| head.lines().find_map(|line| line.strip_prefix(name));
        assert!(head.starts_with("POST /callback?logout=backchannel "), "{head}");
        assert_eq!(header("content-type: "), Some("application/x-www-form-urlencoded"));
        let length = header("content-length: ").and_then(|length| length.parse().ok());
        let mut form = vec![0; length.expect("a length")];
        stream.read_exact(&mut form).await?;
        let form = String::from_utf8_lossy(&form);
        let token = form.strip_prefix("logout_token=").expect("a logout token");
        self.tokens.borrow_mut().push(token.to_owned());
        if let Some(status) = self.status.get() {
            let response = format!("HTTP/1.1 {status} \r\ncontent-length: 0\r\n\r\n");
            stream.write_all(response.as_bytes()).await?;
        }
        // The node hangs up when it has read the response, or has waited long enough.
        stream.read_u8().await.map(drop)
    }
}
