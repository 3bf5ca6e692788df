//! Adding a provider of texts, calls or alerts.

use watchword_api::{GatewaySpec, ProviderSpec, PutProvider};
use watchword_sign_in::PageResult;

use crate::console::component::{Card, Field, Form, Mistake, View};
use crate::console::provider::{PHONE_PAGE, WEBHOOK_PAGE, connection};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;

const TWILIO: &str = "https://api.twilio.com/2010-04-01/Accounts/{account}";

#[derive(Clone, Copy, PartialEq)]
pub(super) enum ProviderKind {
    Twilio,
    Smpp,
    Http,
    Voice,
    Sip,
    Webhook,
}

/// Each kind, with its word in an address and its label.
pub(super) const KINDS: [(ProviderKind, &str, &str); 6] = [
    (ProviderKind::Twilio, "twilio", "Twilio SMS"),
    (ProviderKind::Smpp, "smpp", "SMPP SMS gateway"),
    (ProviderKind::Http, "http", "HTTP SMS gateway"),
    (ProviderKind::Voice, "voice", "Twilio Voice"),
    (ProviderKind::Sip, "sip", "SIP trunk or PBX"),
    (ProviderKind::Webhook, "webhook", "Alert webhook"),
];

pub(super) async fn add(cx: ConsoleRequest) -> PageResult {
    let [usual, ..] = KINDS;
    let chosen = KINDS.into_iter().find(|(_, word, _)| *word == cx.query.get("kind"));
    let (kind, _, label) = chosen.unwrap_or(usual);
    let name = Field::text("name", "Name").hint("Visible only to administrators.").required();
    let replace = Field::check("replace", "Replace an existing provider with the same name", false);
    let trust =
        connection::trust_fields(&[], &[]).into_iter().filter(|_| kind != ProviderKind::Sip);
    let sends_sms = matches!(kind, ProviderKind::Twilio | ProviderKind::Smpp | ProviderKind::Http);
    let limits = connection::limit_fields("segments", None).into_iter().filter(|_| sends_sms);
    let rare = [connection::timeout_field(connection::USUAL_TIMEOUT_MS)]
        .into_iter()
        .chain(limits)
        .chain(trust);
    let fields = [name].into_iter().chain(kind.fields()).chain(kind.account_fields());
    let fields = fields.chain(Field::folded("Advanced", rare.chain([replace])));
    let back = if kind == ProviderKind::Webhook { WEBHOOK_PAGE } else { PHONE_PAGE };
    let sent = read(kind, cx.form());
    let form = Form::new(&cx, "Add provider", fields).marking(sent.as_ref().err()).back(back);
    cx.ask(View::new(label).with(Card::of(form)), async {
        cx.call(PutProvider { body: sent? }).await?;
        cx.done(back, "Provider added. Send a test to verify it.")
    })
    .await
}

fn read(kind: ProviderKind, form: &FormData) -> Result<ProviderSpec, Mistake> {
    Ok(ProviderSpec {
        name: form.get("name").into(),
        sender: form.get("sender").into(),
        account: form.text("account"),
        password: form.secret("password"),
        replace: form.has("replace"),
        gateway: kind.gateway(form)?,
        timeout_ms: connection::timeout_ms(form)?,
        per_minute: connection::limit(form, "per_minute")?,
        per_day: connection::limit(form, "per_day")?,
        authorities: connection::authorities(form),
        fingerprints: connection::fingerprints(form),
        through: Vec::new(),
    })
}

impl ProviderKind {
    fn fields(self) -> Vec<Field> {
        let server = |example, usual: &str, switch| {
            let port = Field::port("port").hint(format!("Default: {usual}."));
            vec![connection::host_field("Server", example).required(), port, switch]
        };
        let twilio = |resource| {
            let hint = "Change this only if you use another provider with a Twilio-compatible API.";
            vec![url_field().hint(hint).value(format!("{TWILIO}/{resource}.json"))]
        };
        match self {
            Self::Twilio => twilio("Messages"),
            Self::Voice => twilio("Calls"),
            Self::Smpp => server("smpp.example.org", "2775", Field::switch("tls", "Use TLS", true)),
            Self::Sip => {
                let registers = Field::switch("registers", "Use SIP registration", false);
                server("pbx.example.org", "5060", registers)
            }
            Self::Http => http_fields(),
            Self::Webhook => webhook_fields(),
        }
    }

    /// The fields that say who sends.
    fn account_fields(self) -> Vec<Field> {
        let sender =
            Field::text("sender", "Sender").hint("The phone number or sender ID that users see.");
        match self {
            Self::Twilio | Self::Voice => vec![
                Field::text("account", "Account SID").required(),
                Field::secret("password", "Auth token").required(),
                sender.required(),
            ],
            Self::Smpp | Self::Http | Self::Sip => vec![
                Field::text("account", "Username"),
                Field::secret("password", "Password"),
                sender,
            ],
            Self::Webhook => Vec::new(),
        }
    }

    fn gateway(self, form: &FormData) -> Result<GatewaySpec, Mistake> {
        let url = form.get("url").to_owned();
        Ok(match self {
            Self::Twilio => {
                let form = Some("To={to}&From={from}&Body={text}".to_owned());
                GatewaySpec::Http { url, form, json: None, taken: Vec::new() }
            }
            Self::Smpp => {
                GatewaySpec::Smpp { address: connection::address(form)?, tls: form.has("tls") }
            }
            Self::Http => {
                let body = |name| form.text(name).filter(|_| form.get("body") == name);
                let taken = form.lines("taken");
                GatewaySpec::Http { url, form: body("form"), json: body("json"), taken }
            }
            Self::Voice => GatewaySpec::Voice { url },
            Self::Sip => {
                let registers = form.has("registers");
                GatewaySpec::Sip { address: connection::address(form)?, registers }
            }
            Self::Webhook => {
                let format = form.has("format").then(|| form.choice("format")).transpose();
                let wrong = Mistake { field: "format", text: "Select a service from the list" };
                let may_have_key = matches!(form.get("format"), "" | "pagerduty");
                let routing_key = form.text("routing_key").filter(|_| may_have_key);
                GatewaySpec::Webhook {
                    url,
                    format: format.map_err(|_| wrong)?,
                    routing_key,
                    updates: form.has("updates"),
                }
            }
        })
    }
}

fn url_field() -> Field {
    Field::text("url", "URL").required()
}

fn http_fields() -> Vec<Field> {
    let bodies =
        [("none", "Query string (GET)"), ("form", "Form data (POST)"), ("json", "JSON (POST)")];
    vec![
        url_field().hint("Example: https://sms.example.org/send?to={to}&text={text}"),
        Field::radios("body", "Request format", bodies).value("none"),
        Field::text("form", "Form fields")
            .hint("See the provider's documentation. Example: To={to}&From={from}&Body={text}")
            .only_if("body", "form"),
        Field::lines("json", "JSON body")
            .hint(r#"See the provider's documentation. Example: {"to": "{to}", "body": "{text}"}"#)
            .only_if("body", "json"),
        Field::text("taken", "Success response text").hint(
            "Optional. Text that a successful response must contain, for providers that also \
             return HTTP 200 on failure.",
        ),
    ]
}

fn webhook_fields() -> Vec<Field> {
    let formats = [
        ("", "Detect from URL"),
        ("teams", "Microsoft Teams"),
        ("slack", "Slack"),
        ("pagerduty", "PagerDuty"),
        ("json", "Generic JSON"),
    ];
    let hint = "Stored as a secret. For PagerDuty, use https://events.pagerduty.com/v2/enqueue";
    vec![
        Field::secret("url", "URL").hint(hint).required(),
        Field::choice("format", "Service", formats),
        Field::secret("routing_key", "Integration key")
            .hint("Required for PagerDuty only.")
            .only_if("format", "|pagerduty"),
        Field::check("updates", "Also send reminders and resolved alerts", true),
    ]
}
