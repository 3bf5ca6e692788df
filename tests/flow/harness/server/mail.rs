//! A mail server, which refuses mailboxes called `unknown` and takes all other mail.

use std::cell::RefCell;
use std::mem::take;
use std::rc::Rc;

use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::task::spawn_local;
use turmoil::net::{TcpListener, TcpStream};
use watchword_api::{self as api, GatewaySpec, ProviderSpec, Security};

use crate::harness::outcome::Outcome as _;
use crate::harness::scene::Scene;

/// Its name in the network.
const HOST: &str = "mail";

/// The mail server, with the mails that it has taken, each after its recipient.
#[derive(Clone, Default)]
pub(crate) struct MailServer(Rc<RefCell<Vec<(String, String)>>>);

impl Scene {
    /// Adds a mail server as a provider. Its host is called `mail`.
    pub(crate) async fn mail_server(&self) -> MailServer {
        let server = MailServer::default();
        let served = server.clone();
        self.drive(move |sim| sim.host(HOST, move || served.clone().serve())).await;
        let gateway = GatewaySpec::Smtp {
            address: format!("{HOST}:25"),
            security: Security::None,
            ehlo_name: Some("mfa.example.org".to_owned()),
            oauth: None,
        };
        let body = ProviderSpec {
            name: HOST.to_owned(),
            replace: false,
            sender: "mfa@example.org".to_owned(),
            account: None,
            password: None,
            timeout_ms: Some(1_000),
            authorities: None,
            fingerprints: None,
            through: Vec::new(),
            gateway,
        };
        self.perform(api::PutProvider { body }).await.done();
        server
    }
}

impl MailServer {
    /// The recipient of each mail so far, sorted.
    pub(crate) fn recipients(&self) -> Vec<String> {
        let mut recipients = self.0.borrow().iter().map(|(to, _)| to.clone()).collect::<Vec<_>>();
        recipients.sort();
        recipients
    }

    /// The mails so far, in their order. Wrapped lines are joined (RFC 2045 section 6.7).
    pub(crate) fn mails(&self) -> Vec<String> {
        self.0.borrow().iter().map(|(_, mail)| mail.replace("=\n", "")).collect()
    }

    async fn serve(self) -> turmoil::Result {
        let listener = TcpListener::bind(("0.0.0.0", 25)).await?;
        loop {
            let ((stream, _), server) = (listener.accept().await?, self.clone());
            // A node may die in the middle of a mail.
            spawn_local(async move { drop(server.converse(stream).await) });
        }
    }

    async fn converse(&self, stream: TcpStream) -> std::io::Result<()> {
        let (mut stream, mut recipient, mut is_data) =
            (BufReader::new(stream), String::new(), false);
        let mut mail = String::new();
        stream.write_all(b"220 mail\r\n").await?;
        loop {
            let mut line = String::new();
            if stream.read_line(&mut line).await? == 0 {
                return Ok(());
            }
            let reply = match (is_data, line.trim_end()) {
                (true, ".") => {
                    self.0.borrow_mut().push((take(&mut recipient), take(&mut mail)));
                    is_data = false;
                    "250 taken"
                }
                (true, line) => {
                    mail.extend([line, "\n"]);
                    continue;
                }
                (false, "DATA") => {
                    is_data = true;
                    "354 go on"
                }
                (false, command) => match command.strip_prefix("RCPT TO:<") {
                    Some(address) if address.starts_with("unknown@") => "550 5.1.1 no such user",
                    Some(address) => {
                        recipient = address.trim_end_matches('>').to_owned();
                        "250 ok"
                    }
                    None => "250 ok",
                },
            };
            stream.write_all(format!("{reply}\r\n").as_bytes()).await?;
        }
    }
}
