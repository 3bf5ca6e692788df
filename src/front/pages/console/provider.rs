//! Providers of texts, calls, pushes and mail.

use axum::extract::Path;
use axum::routing::get;
use serde_json::json;
use watchword_api::{
    AlertKind, CountLogins, GatewaySpec, ListProviders, Medium, OAuthSpec, ProviderSpec,
    ProviderTest, ProviderView, PutProvider, RemoveProvider, Security, TestProvider, UsageQuery,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Actions, Card, Cell, Field, Form, Table, Tone, View};
use crate::console::form_data::FormData;
use crate::console::people::help_desk;
use crate::console::request::ConsoleRequest;
use crate::console::route::{Route, get_or_post};
use crate::console::url::segment;
use crate::console::{overview, report};

/// The protocols that a form can add, each with its label. The others need keys in files.
const KINDS: [(&str, &str); 8] = [
    ("smpp", "Texts by SMPP"),
    ("http", "Texts by HTTP"),
    ("sip", "Calls by SIP"),
    ("voice", "Calls by HTTP"),
    ("smtp", "Mail by SMTP"),
    ("microsoft", "Mail by Microsoft 365"),
    ("google", "Mail by Google Workspace"),
    ("webhook", "Alerts by webhook"),
];

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/providers", ListProviders::NEEDS, get(list)).with_alerts(),
        Route::new("/providers/add", PutProvider::NEEDS, get_or_post(add)),
        Route::new("/providers/named/{name}/test", TestProvider::NEEDS, get_or_post(test)),
        Route::new("/providers/named/{name}/remove", RemoveProvider::NEEDS, get_or_post(remove)),
    ]
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let providers = cx.call(ListProviders {}).await?;
    let alerts = overview::alerts_of(&cx, AlertKind::Provider).await?;
    let row = |one: &ProviderView| {
        let state = match alerts.iter().any(|alert| alert.subject == one.name) {
            true => Cell::pill(Tone::Bad, "fails"),
            false => Cell::pill(Tone::Plain, "no failure seen"),
        };
        let carries = json!(one.carries).as_str().unwrap_or_default().to_owned();
        let link = |label, to| {
            Action::link(label, format!("providers/named/{}/{to}", segment(&one.name)))
                .about(&one.name)
        };
        let actions = [
            link("Test", "test").when(cx.may::<TestProvider>() && one.carries != Medium::Push),
            link("Remove", "remove").when(cx.may::<RemoveProvider>()),
        ];
        let (name, how) = (
            Cell::text(&one.name).note(&one.address),
            Cell::text(carries).note(one.protocol.to_uppercase()),
        );
        vec![name, how, state, Cell::actions(actions.into_iter().flatten())]
    };
    let table = Table::new(&["Name", "Carries", "State", "Actions"], providers.iter().map(row));
    let add = KINDS.map(|(kind, label)| Action::link(label, format!("providers/add?kind={kind}")));
    let usage = cx
        .call_if_allowed(CountLogins { query: UsageQuery { daily: true, periods: Some(7) } })
        .await?;
    let delivery = usage.map(|usage| {
        let card = Card::new("Delivery by country, last 7 days")
            .offering([Action::link("Report", "reports/delivery")]);
        if usage.is_complete {
            card.with(report::countries(&usage))
        } else {
            card.with(report::still_counting())
        }
    });
    let view = View::new("Texts and calls")
        .lead("Providers are asked in this order. One that fails is asked last for a while.");
    let view = view.with_all(overview::notices(&cx, &alerts)).with(Card::of(
        table.otherwise("There is none, so nobody can be texted, called or mailed."),
    ));
    cx.show(view.with_all(delivery).with_all(
        cx.may::<PutProvider>().then(|| Card::new("Add a provider").with(Actions::small(add))),
    ))
}

fn fields(kind: &str) -> Vec<Field> {
    let address = Field::text("address", "Address").hint("HOST:PORT").required();
    let url = |hint| Field::text("url", "Address").hint(hint).required();
    let security =
        [("starttls", "StartTLS"), ("tls", "TLS from the beginning"), ("none", "Not at all")];
    match kind {
        "smpp" => vec![address, Field::check("switch", "It speaks TLS", true)],
        "sip" => vec![address, Field::check("switch", "The nodes must register there", false)],
        "smtp" => vec![
            address,
            Field::choice("security", "The connection is protected by", security),
            Field::text("ehlo", "Name in the greeting (EHLO)")
                .hint("Leave it empty for the full name of each node's host."),
        ],
        "microsoft" => vec![
            address.value("smtp.office365.com"),
            Field::text("tenant", "Tenant").hint("Its id, or its domain.").required(),
            Field::text("client", "Application (client) ID").required(),
        ],
        "google" => vec![address.value("smtp.gmail.com")],
        "webhook" => {
            let formats = [
                ("", "Found out from the address"),
                ("teams", "Microsoft Teams"),
                ("slack", "Slack"),
                ("pagerduty", "PagerDuty"),
                ("json", "Plain JSON"),
            ];
            let hint =
                "It is kept as a secret. For PagerDuty: https://events.pagerduty.com/v2/enqueue";
            vec![
                Field::secret("url", "Address").hint(hint).required(),
                Field::choice("format", "Service", formats),
                Field::secret("routing_key", "Integration key").hint("Only for PagerDuty."),
            ]
        }
        "voice" => vec![url("Where the nodes ask for a call.")],
        _ => vec![
            url("It may contain {to}, {from} and {text}."),
            Field::text("form", "Fields of a form")
                .hint("Such as To={to}&From={from}&Body={text}."),
            Field::lines("json", "Or JSON").hint(r#"Such as {"to": "{to}", "body": "{text}"}."#),
        ],
    }
}

/// The fields that say who sends.
fn account_fields(kind: &str) -> Vec<Field> {
    let sender =
        Field::text("sender", "Sender").hint("The number, name or address that people see.");
    let mailbox = Field::text("account", "Mailbox that sends").required();
    let secret = |label| Field::secret("password", label);
    match kind {
        "microsoft" => vec![sender.required(), mailbox, secret("Client secret").required()],
        "google" => {
            let key =
                secret("Key of the service account").hint("The whole content of its JSON file.");
            vec![sender.required(), mailbox, key.required()]
        }
        "webhook" => Vec::new(),
        _ => vec![sender, Field::text("account", "Account"), secret("Its password")],
    }
}

fn trust_fields() -> [Field; 2] {
    [
        Field::lines("authorities", "Certificate of the authority")
            .hint("In PEM, if the nodes' system does not know it."),
        Field::text("fingerprints", "Or fingerprints of the server's certificates")
            .hint("SHA-256, with commas between. A failed test shows them."),
    ]
}

fn gateway(kind: &str, form: &FormData) -> Result<GatewaySpec, PageError> {
    let (address, url) = (form.get("address").into(), form.get("url").into());
    Ok(match kind {
        "smpp" => GatewaySpec::Smpp { address, tls: form.has("switch") },
        "sip" => GatewaySpec::Sip { address, registers: form.has("switch") },
        "smtp" => {
            let (security, ehlo_name) = (form.choice("security")?, form.text("ehlo"));
            GatewaySpec::Smtp { address, security, ehlo_name, oauth: None }
        }
        "microsoft" | "google" => {
            let (tenant, client_id) = (form.get("tenant").into(), form.get("client").into());
            let oauth = match kind {
                "google" => OAuthSpec::Google {},
                _ => OAuthSpec::Microsoft { tenant, client_id },
            };
            let security = Security::StartTls;
            GatewaySpec::Smtp { address, security, ehlo_name: None, oauth: Some(oauth) }
        }
        "webhook" => {
            let format = form.has("format").then(|| form.choice("format")).transpose()?;
            GatewaySpec::Webhook { url, format, routing_key: form.text("routing_key") }
        }
        "voice" => GatewaySpec::Voice { url },
        _ => GatewaySpec::Http {
            url,
            form: form.text("form"),
            json: form.text("json"),
            taken: Vec::new(),
        },
    })
}

async fn add(cx: ConsoleRequest) -> PageResult {
    let [usual, ..] = KINDS;
    let (kind, label) =
        KINDS.into_iter().find(|(kind, _)| *kind == cx.query.get("kind")).unwrap_or(usual);
    let fields = [Field::text("name", "Name").required()]
        .into_iter()
        .chain(fields(kind))
        .chain(account_fields(kind))
        .chain(trust_fields().into_iter().filter(|_| kind != "sip"))
        .chain([Field::check("replace", "Replace the provider that has this name", false)]);
    cx.ask(
        View::new(label).with(Card::of(Form::new(&cx, "Add it", fields).back("providers"))),
        async {
            let form = cx.form();
            let body = ProviderSpec {
                name: form.get("name").into(),
                sender: form.get("sender").into(),
                account: form.text("account"),
                password: form.secret("password"),
                replace: form.has("replace"),
                gateway: gateway(kind, form)?,
                timeout_ms: None,
                authorities: form.text("authorities").map(|pem| vec![pem]),
                fingerprints: Some(form.list("fingerprints")).filter(|all| !all.is_empty()),
                through: Vec::new(),
            };
            cx.call(PutProvider { body }).await?;
            cx.done("providers", "It is added. Test it now.")
        },
    )
    .await
}

async fn test(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let to = Field::text("to", "To")
        .hint("A telephone number with its country's code, or a mail address.")
        .required();
    let providers = cx.call_if_allowed(ListProviders {}).await?.unwrap_or_default();
    let is_webhook = providers.iter().any(|one| one.name == name && one.carries == Medium::Alert);
    let form = Card::of(Form::new(&cx, "Send", (!is_webhook).then_some(to)).back("providers"));
    cx.ask(View::new(format!("Test: {name}")).with(form), async {
        let body = ProviderTest { number: cx.form().get("to").into() };
        let report = cx.call(TestProvider { name: name.clone(), body }).await?;
        let next = [
            Action::link("Test again", cx.here()),
            Action::link("Back to the providers", "providers"),
        ];
        cx.show(help_desk::tested(format!("Test: {name}"), &report).with(Actions::new(next)))
    })
    .await
}

async fn remove(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let what = "The nodes forget it and its password. If no other carries the same, people are not reached in this way any more.";
    cx.remove((&name, RemoveProvider { name: name.clone() }), what, ("providers", "providers"))
        .await
}
