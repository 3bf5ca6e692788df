//! A mail server, which refuses mailboxes called `unknown` and takes all other mail, unless a test says otherwise.

use std::cell::RefCell;
use std::mem::take;
use std::rc::Rc;
use std::time::Duration;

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
pub(crate) struct MailServer(Rc<RefCell<Vec<(String, String)>>>, Rc<RefCell<Option<Script>>>);

/// How the server treats the next mail to an address.
type Script = Box<dyn FnMut(&str) -> Treatment>;

#[derive(Clone, Copy)]
pub(crate) enum Treatment {
    Accept,
    /// Its reply to `RCPT`.
    RefuseRecipient(&'static str),
    /// Its reply to the dot.
    RefuseData(&'static str),
    /// It keeps the mail, and says so after this time.
    ConfirmAfter(Duration),
    /// It keeps the mail, and closes the connection.
    HangUp,
}

impl Scene {
    /// Adds a mail server as a provider. Its host is called `mail`.
    pub(crate) async fn mail_server(&self) -> MailServer {
        let server = MailServer::default();
        let served = server.clone();
        self.drive(move |sim| sim.host(HOST, move || served.clone().serve())).await;
        self.limit_mail(None, None).await;
        server
    }

    /// Gives the provider of [`mail_server`](Self::mail_server) these limits.
    pub(crate) async fn limit_mail(&self, per_minute: Option<u32>, per_day: Option<u32>) {
        let gateway = GatewaySpec::Smtp {
            address: format!("{HOST}:25"),
            security: Security::None,
            ehlo_name: Some("mfa.example.org".to_owned()),
            oauth: None,
        };
        let body = ProviderSpec {
            name: HOST.to_owned(),
            replace: true,
            sender: "mfa@example.org".to_owned(),
            account: None,
            password: None,
            timeout_ms: Some(1_000),
            authorities: None,
            fingerprints: None,
            through: Vec::new(),
            per_minute,
            per_day,
            gateway,
        };
        self.perform(api::PutProvider { body }).await.done();
    }
}

impl MailServer {
    pub(crate) fn script(&self, script: impl FnMut(&str) -> Treatment + 'static) {
        self.1.replace(Some(Box::new(script)));
    }

    fn treatment_of(&self, address: &str) -> Treatment {
        match self.1.borrow_mut().as_mut() {
            Some(script) => script(address),
            None if address.starts_with("unknown@") => {
                Treatment::RefuseRecipient("550 5.1.1 no such user")
            }
            None => Treatment::Accept,
        }
    }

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
        let mut treatment = Treatment::Accept;
        stream.write_all(b"220 mail\r\n").await?;
        loop {
            let mut line = String::new();
            if stream.read_line(&mut line).await? == 0 {
                return Ok(());
            }
            let reply = match (is_data, line.trim_end()) {
                (true, ".") => {
                    is_data = false;
                    let taken = (take(&mut recipient), take(&mut mail));
                    if !matches!(treatment, Treatment::RefuseData(_)) {
                        self.0.borrow_mut().push(taken);
                    }
                    match treatment {
                        Treatment::RefuseData(reply) => reply,
                        Treatment::HangUp => return Ok(()),
                        Treatment::ConfirmAfter(delay) => {
                            tokio::time::sleep(delay).await;
                            "250 taken"
                        }
                        _ => "250 taken",
                    }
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
                    Some(address) => {
                        recipient = address.trim_end_matches('>').to_owned();
                        treatment = self.treatment_of(&recipient);
                        if let Treatment::RefuseRecipient(reply) = treatment {
                            reply
                        } else {
                            "250 ok"
                        }
                    }
                    None => "250 ok",
                },
            };
            stream.write_all(format!("{reply}\r\n").as_bytes()).await?;
        }
    }
}
