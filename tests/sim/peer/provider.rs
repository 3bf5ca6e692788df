//! A provider that sends texts, makes calls and wakes apps. The nodes ask it by HTTP. The
//! simulation decides what happens then.

use std::rc::Rc;
use std::sync::Arc;

use rustls::ServerConfig;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::task::spawn_local;
use tokio_rustls::TlsAcceptor;
use turmoil::net::TcpListener;
use watchword_api::{GatewaySpec, ProviderSpec};

use crate::peer::phone::Call;

/// Its name in the network, which is also the name of its account.
pub const CARRIER: &str = "carrier";
/// The account's password.
pub const PASSWORD: &str = "secret of the carrier";
/// The address at which it would reach the nodes.
pub const APP_URL: &str = "https://mfa.example.org";
const PORT: u16 = 80;
/// For pushes, which the nodes send only over TLS.
const TLS_PORT: u16 = 443;
/// The path at which it wakes apps. The user's name follows.
pub(crate) const APPS: &str = "/apps/";
/// Longest request that it reads.
const REQUEST_BYTES_MAX: usize = 4_096;

/// A request to the provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProviderRequest {
    /// A text.
    Text {
        /// The number, without the plus sign.
        number: String,
        /// The text, URL-encoded.
        text: String,
    },
    /// A call to this number about a login.
    Call(String, Call),
    /// A push to the app of the user with this name.
    Push(String),
}

/// How the provider answers a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProviderReply {
    /// It has accepted the request.
    Taken,
    /// It is busy and has not accepted the request.
    Busy,
    /// It does not answer, so that the node does not know.
    Silence,
}

/// Carries out a request, and chooses the answer.
pub type ProviderHandler = Rc<dyn Fn(ProviderRequest) -> ProviderReply>;

/// Serves for ever and gives each request to `handler`. The TLS port for pushes uses the
/// certificate in `tls_config`.
///
/// # Errors
/// When it cannot listen.
pub async fn run(tls_config: Arc<ServerConfig>, handler: ProviderHandler) -> turmoil::Result {
    let listener = TcpListener::bind(("0.0.0.0", PORT)).await?;
    let tls_listener = TcpListener::bind(("0.0.0.0", TLS_PORT)).await?;
    loop {
        let handler = handler.clone();
        // If a node dies, nobody waits for the answer.
        tokio::select! {
            biased;
            taken = listener.accept() => {
                let (stream, _) = taken?;
                spawn_local(async move { drop(take(stream, &handler).await) });
            }
            taken = tls_listener.accept() => {
                let (stream, _) = taken?;
                let handshake = TlsAcceptor::from(tls_config.clone()).accept(stream);
                spawn_local(async move {
                    if let Ok(stream) = handshake.await {
                        drop(take(stream, &handler).await);
                    }
                });
            }
        }
    }
}

async fn take(
    mut stream: impl AsyncRead + AsyncWrite + Unpin,
    handler: &ProviderHandler,
) -> std::io::Result<()> {
    let mut request = Vec::new();
    while !request.ends_with(b"\r\n\r\n") && request.len() < REQUEST_BYTES_MAX {
        request.push(stream.read_u8().await?);
    }
    let head = String::from_utf8_lossy(&request).to_ascii_lowercase();
    let length = head.split_once("content-length: ").and_then(|(_, rest)| rest.lines().next());
    let length = length.and_then(|length| length.parse().ok()).unwrap_or(0);
    let mut body = vec![0; length.min(REQUEST_BYTES_MAX)];
    stream.read_exact(&mut body).await?;
    request.extend(body);
    let status =
        match parse_request(&String::from_utf8_lossy(&request)).map(|request| handler(request)) {
            Some(ProviderReply::Taken) => "200 OK",
            Some(ProviderReply::Busy) => "503 Busy",
            Some(ProviderReply::Silence) => return Ok(()),
            None => "400 Bad Request",
        };
    stream.write_all(format!("HTTP/1.1 {status}\r\ncontent-length: 0\r\n\r\n").as_bytes()).await?;
    stream.flush().await
}

/// Parses a request.
fn parse_request(request: &str) -> Option<ProviderRequest> {
    let value = |name: &str| {
        let (_, rest) = request.split_once(name)?;
        rest.split(['&', ' ']).next().map(str::to_owned)
    };
    if let Some(name) = value(APPS) {
        return Some(ProviderRequest::Push(name));
    }
    if let (Some(number), Some(text)) = (value("to=%2B"), value("text=")) {
        return Some(ProviderRequest::Text { number, text });
    }
    let (number, page) = (value("To=%2B")?, value("Url=")?);
    let mut about = page.rsplit("%2F");
    let (phone, challenge) = (about.next()?.parse().ok()?, about.next()?.parse().ok()?);
    Some(ProviderRequest::Call(number, (challenge, phone)))
}

/// The provider as administrators add it: for texts, for calls and for apps. The nodes recognise it
/// by the `fingerprint` of its certificate.
pub fn providers(fingerprint: String) -> [ProviderSpec; 3] {
    let texts = format!("http://{CARRIER}/?to={{to}}&text={{text}}");
    let calls = format!("http://{CARRIER}/calls");
    let services = vec![format!("https://{CARRIER}")];
    [
        provider(
            "texts",
            GatewaySpec::Http { url: texts, form: None, json: None, taken: Vec::new() },
        ),
        provider("calls", GatewaySpec::Voice { url: calls }),
        ProviderSpec {
            account: Some(APP_URL.to_owned()),
            password: None,
            fingerprints: Some(vec![fingerprint]),
            ..provider("apps", GatewaySpec::WebPush { services })
        },
    ]
}

fn provider(name: &str, gateway: GatewaySpec) -> ProviderSpec {
    ProviderSpec {
        name: name.to_owned(),
        replace: false,
        sender: String::new(),
        account: Some(CARRIER.to_owned()),
        password: Some(PASSWORD.to_owned()),
        timeout_ms: Some(1_000),
        authorities: None,
        fingerprints: None,
        through: Vec::new(),
        per_minute: None,
        per_day: None,
        gateway,
    }
}
