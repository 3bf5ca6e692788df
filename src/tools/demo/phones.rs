//! The demo's phones. They print the SMS and calls that they get, and accept pressed keys over
//! HTTP.

use std::net::TcpListener;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::extract::{Form, State};
use axum::routing::post;
use axum::{Json, Router};
use http_body_util::Full;
use hyper::header::{CONTENT_TYPE, HeaderMap, ORIGIN};
use hyper::{Request, StatusCode};
use serde::Deserialize;
use tokio::runtime::Runtime;
use tokio::sync::mpsc;
use tokio::time::timeout;
use watchword_api::{
    AddPhone, DryRun, EditSettings, GatewaySpec, PhoneSpec, ProviderSpec, PutProvider, SettingsEdit,
};
use watchword_cli::client::connection::Connection;
use watchword_cli::terminal::output::{print_line, print_note};
use watchword_cli::{Done, Failure};
use watchword_core::directory::Trust;
use watchword_core::user::device::Contact;

use super::{DemoNode, DemoUser, random_word};
use watchword_base::connect::over_tcp;
use watchword_delivery::{HttpClient, HttpConnector, percent_encoded, sign_form};
use watchword_keys::tls::parse_authorities;

/// The account of the demo's provider.
const ACCOUNT: &str = "demo";
/// How long a node may take to say what comes next in a call.
const TIMEOUT: Duration = Duration::from_secs(5);
/// How long the user may take to press a key. The user has to type a command for that.
const TIMEOUT_WITH_USER: Duration = Duration::from_secs(30);

/// Accepts SMS and calls, as a provider does.
pub(super) struct Phones {
    listener: TcpListener,
    exchange: HttpClient,
    /// The nodes' HTTPS addresses. Any of them can say what comes next in a call.
    nodes: Vec<String>,
    password: String,
    /// Passes pressed keys to the present call.
    call: Mutex<Option<mpsc::UnboundedSender<String>>>,
}

/// The request for a text, in the format that [`Phones::add`] configures.
#[derive(Deserialize)]
struct Text {
    to: String,
    text: String,
}

/// The request for a call.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Call {
    to: String,
    url: String,
}

/// A node's instructions for a call, in TwiML: final words, or a question.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Twiml {
    say: Option<String>,
    gather: Option<Question>,
}

#[derive(Deserialize)]
struct Question {
    #[serde(rename = "Say")]
    say: String,
    /// The URL for the answer.
    #[serde(rename = "@action")]
    action: String,
    /// The key that ends the answer; empty if there is none.
    #[serde(rename = "@finishOnKey")]
    last: String,
    #[serde(rename = "@numDigits")]
    length: Option<usize>,
}

impl Phones {
    /// Gives `texted` and `called` a phone each, and adds the provider for these phones to `nodes`.
    /// The nodes reach it at `listener`.
    pub(super) fn add(
        node: &Connection,
        all: &[DemoNode],
        [texted, called]: [&DemoUser; 2],
        listener: TcpListener,
    ) -> Result<Self, Failure> {
        listener.set_nonblocking(true)?;
        let (url, password) = (format!("http://{}", listener.local_addr()?), random_word()?);
        let json = Some("{\"to\": \"{to}\", \"text\": \"{text}\"}".to_owned());
        let gateways = [
            (
                "texts",
                GatewaySpec::Http {
                    url: format!("{url}/text"),
                    form: None,
                    json,
                    taken: Vec::new(),
                },
            ),
            ("calls", GatewaySpec::Voice { url: format!("{url}/call") }),
        ];
        for (name, gateway) in gateways {
            let provider = ProviderSpec {
                name: name.to_owned(),
                replace: false,
                sender: String::new(),
                account: Some(ACCOUNT.to_owned()),
                password: Some(password.clone()),
                timeout_ms: None,
                authorities: None,
                fingerprints: None,
                through: Vec::new(),
                per_minute: None,
                per_day: None,
                gateway,
            };
            node.call(PutProvider { body: provider })?;
        }
        // Numbers that are reserved for examples.
        let phones = [
            (texted, "+44 20 7946 0123", Contact::Text),
            (called, "+44 20 7946 0124", Contact::Call),
        ];
        for (user, number, contact) in phones {
            let (number, extension, label) = (number.to_owned(), String::new(), String::new());
            let phone = PhoneSpec { number, extension, contact, label };
            node.call(AddPhone { user: user.name.to_owned(), body: phone })?;
        }
        let https = all.iter().filter_map(|node| node.config.https.as_ref());
        let certificates: Result<Vec<_>, _> = https
            .clone()
            .flat_map(|https| &https.certificate_file)
            .map(std::fs::read_to_string)
            .collect();
        let trust = Trust::Authorities(parse_authorities(&certificates?)?);
        let nodes: Vec<_> = https.map(|https| format!("https://{}", https.listen)).collect();
        let first =
            all.first().ok_or_else(|| Failure::new("the demo requires at least one node"))?;
        let public = first.local_url()?;
        let changes = [("app.url".to_owned(), Some(public))].into();
        let edit = SettingsEdit { changes, if_revision: None };
        node.call(EditSettings { query: DryRun::default(), body: edit })?;
        let exchange = HttpClient::new(&HttpConnector::new(over_tcp(), None), &trust, TIMEOUT)?;
        Ok(Self { listener, exchange, nodes, password, call: Mutex::default() })
    }

    /// The URL that accepts pressed keys.
    pub(super) fn keys(&self) -> Result<String, Failure> {
        Ok(format!("http://{}/keys", self.listener.local_addr()?))
    }

    /// A client that trusts the nodes.
    pub(super) fn client(&self) -> HttpClient {
        self.exchange.clone()
    }

    /// Serves its requests and the `other` routes as long as `runtime` runs.
    pub(super) fn serve(self, runtime: &Runtime, other: Router) -> Done {
        let _inside = runtime.enter();
        let listener = tokio::net::TcpListener::from_std(self.listener.try_clone()?)?;
        let routes = Router::new()
            .route("/text", post(take_text))
            .route("/call", post(take_call))
            .route("/keys", post(take_keys))
            .with_state(Arc::new(self));
        tokio::spawn(axum::serve(listener, routes.merge(other)).into_future());
        Ok(())
    }

    /// Prints what the nodes say in a call, and sends them the pressed keys, until they end the
    /// call.
    async fn talk(&self, call: Call, mut pressed: mpsc::UnboundedReceiver<String>) -> Done {
        let (mut page, mut keys, mut answer) = (call.url, String::new(), String::new());
        loop {
            let said = self.ask(&page, &answer).await?;
            let question = said.gather;
            let words = question.as_ref().map(|question| &question.say).or(said.say.as_ref());
            print_line(&format!("call to {}: {}", call.to, words.map_or("", |words| words)))?;
            let Some(question) = question else { return Ok(()) };
            answer = loop {
                if let Some(answer) = question.take_answer(&mut keys) {
                    break answer;
                }
                match timeout(TIMEOUT_WITH_USER, pressed.recv()).await {
                    Ok(Some(more)) => keys += &more,
                    Ok(None) | Err(_) => break String::new(),
                }
            };
            page = question.action;
        }
    }

    /// Asks the nodes what comes next in a call.
    async fn ask(&self, page: &str, digits: &str) -> Result<Twiml, Failure> {
        let fields = [("Digits".to_owned(), digits.to_owned())];
        let signature = sign_form(&self.password, page, &fields);
        // The page is named for the address in the settings. Each node answers for it.
        let behind = page.split_once("://").map_or(page, |(_, behind)| behind);
        let (_, path) = behind.split_once('/').unwrap_or_default();
        let mut why = Failure::new("no node is reachable");
        for node in &self.nodes {
            let request = Request::post(format!("{node}/{path}"))
                .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
                .header("x-twilio-signature", &signature)
                .body(Full::from(format!("Digits={}", percent_encoded(digits))))?;
            match self.exchange.ask(request).await {
                Ok(answer) if answer.status == StatusCode::OK => {
                    return Ok(quick_xml::de::from_str(&String::from_utf8_lossy(&answer.body))?);
                }
                Ok(answer) => why = Failure::new(format!("{node} returned {}", answer.status)),
                Err(error) => why = error.into(),
            }
        }
        Err(why)
    }
}

impl Question {
    /// Removes the answer from the pressed keys, if it is complete.
    fn take_answer(&self, keys: &mut String) -> Option<String> {
        let (answer, rest) = match self.length {
            Some(length) => keys.split_at_checked(length)?,
            None => keys.split_once(&self.last)?,
        };
        let (answer, rest) = (answer.to_owned(), rest.to_owned());
        *keys = rest;
        Some(answer)
    }
}

async fn take_text(Json(Text { to, text }): Json<Text>) -> StatusCode {
    match print_line(&format!("text to {to}: {text}")) {
        Ok(()) => StatusCode::OK,
        Err(_) => StatusCode::INTERNAL_SERVER_ERROR,
    }
}

async fn take_call(State(telephones): State<Arc<Phones>>, Form(call): Form<Call>) -> StatusCode {
    let (keys, pressed) = mpsc::unbounded_channel();
    *telephones.call.lock().unwrap_or_else(PoisonError::into_inner) = Some(keys);
    tokio::spawn(async move {
        if let Err(error) = telephones.talk(call, pressed).await {
            print_note(&format!("voice call failed: {}", error.0));
        }
    });
    StatusCode::CREATED
}

/// Accepts pressed keys as plain text, not as a form.
async fn take_keys(
    State(telephones): State<Arc<Phones>>,
    headers: HeaderMap,
    keys: String,
) -> (StatusCode, &'static str) {
    if headers.contains_key(ORIGIN) {
        return (StatusCode::FORBIDDEN, "key presses cannot be sent from a browser\n");
    }
    let call = telephones.call.lock().unwrap_or_else(PoisonError::into_inner);
    match call.as_ref().map(|call| call.send(keys)) {
        Some(Ok(())) => (StatusCode::OK, ""),
        Some(Err(_)) | None => (StatusCode::CONFLICT, "no call in progress\n"),
    }
}
