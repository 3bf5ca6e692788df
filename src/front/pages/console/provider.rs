//! Providers of texts, calls, pushes and mail.

use axum::extract::Path;
use serde_json::{Value, json};
use watchword_admin::{AlertKind, ProviderView, UsageReport};

use super::desk::{Desk, Fields, View, segment};
use super::part::{Action, Actions, Card, Cell, Field, Form, Table, Tone};
use super::{help, overview, report};
use crate::page::Shown;

/// The protocols that a form can add, each with its label. The others need keys in files.
const KINDS: [(&str, &str); 5] = [
    ("smpp", "Texts by SMPP"),
    ("http", "Texts by HTTP"),
    ("sip", "Calls by SIP"),
    ("voice", "Calls by HTTP"),
    ("smtp", "Mail by SMTP"),
];

pub(super) async fn list(desk: Desk) -> Shown {
    let providers: Vec<ProviderView> = desk.api().list("/providers").await?;
    let alerts = overview::alerts_of(&desk, AlertKind::Provider).await?;
    let may_edit = desk.may("providers.edit");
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
            link("Test", "test").when(may_edit && carries != "push"),
            link("Remove", "remove").when(may_edit),
        ];
        let (name, how) = (
            Cell::text(&one.name).note(&one.address),
            Cell::text(carries).note(one.protocol.to_uppercase()),
        );
        vec![name, how, state, Cell::actions(actions.into_iter().flatten())]
    };
    let table = Table::new(&["Name", "Carries", "State", "Actions"], providers.iter().map(row));
    let add = KINDS.map(|(kind, label)| Action::link(label, format!("providers/add?kind={kind}")));
    let usage =
        desk.get_if::<UsageReport>("logins.see", "/reports/logins?daily=true&periods=7").await?;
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
    let view = view.with_all(overview::notices(&desk, &alerts)).with(Card::of(
        table.otherwise("There is none, so nobody can be texted, called or mailed."),
    ));
    desk.show(
        view.with_all(delivery)
            .with_all(may_edit.then(|| Card::new("Add a provider").with(Actions::small(add)))),
    )
}

fn fields(kind: &str) -> Vec<Field> {
    let address = Field::text("address", "Address").hint("HOST:PORT").required();
    let url = |hint| Field::text("url", "Address").hint(hint).required();
    let security =
        [("starttls", "StartTLS"), ("tls", "TLS from the beginning"), ("none", "Not at all")];
    match kind {
        "smpp" => vec![address, Field::check("switch", "It speaks TLS", true)],
        "sip" => vec![address, Field::check("switch", "The nodes must register there", false)],
        "smtp" => {
            vec![address, Field::choice("security", "The connection is protected by", security)]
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

fn gateway(kind: &str, form: &Fields) -> Value {
    let (address, url) = (form.get("address"), form.get("url"));
    match kind {
        "smpp" => json!({"address": address, "tls": form.has("switch")}),
        "sip" => json!({"address": address, "registers": form.has("switch")}),
        "smtp" => json!({"address": address, "security": form.get("security")}),
        "voice" => json!({"url": url}),
        _ => json!({"url": url, "form": form.given("form"), "json": form.given("json")}),
    }
}

pub(super) async fn add(desk: Desk) -> Shown {
    let [usual, ..] = KINDS;
    let (kind, label) =
        KINDS.into_iter().find(|(kind, _)| *kind == desk.query.get("kind")).unwrap_or(usual);
    let others = [
        Field::text("sender", "Sender").hint("The number, name or address that people see."),
        Field::text("account", "Account"),
        Field::secret("password", "Its password"),
        Field::check("replace", "Replace the provider that has this name", false),
    ];
    let fields =
        [Field::text("name", "Name").required()].into_iter().chain(fields(kind)).chain(others);
    desk.ask(
        View::new(label).with(Card::of(Form::new(&desk, "Add it", fields).back("providers"))),
        async {
            let form = desk.form();
            let spec = json!({
                "name": form.get("name"),
                "sender": form.get("sender"),
                "account": form.given("account"),
                "password": form.secret("password"),
                "replace": form.has("replace"),
                "gateway": {kind: gateway(kind, form)},
            });
            desk.api().tell("/providers", spec).await?;
            desk.done("providers", "It is added. Test it now.")
        },
    )
    .await
}

pub(super) async fn test(Path(name): Path<String>, desk: Desk) -> Shown {
    let to = Field::text("to", "To")
        .hint("A telephone number with its country's code, or a mail address.")
        .required();
    let form = Card::of(Form::new(&desk, "Send", [to]).back("providers"));
    desk.ask(View::new(format!("Test: {name}")).with(form), async {
        let path = format!("/providers/{}/test", segment(&name));
        let report = desk.api().post(&path, json!({"number": desk.form().get("to")})).await?;
        let next = [
            Action::link("Test again", desk.here()),
            Action::link("Back to the providers", "providers"),
        ];
        desk.show(help::tested(format!("Test: {name}"), &report).with(Actions::new(next)))
    })
    .await
}

pub(super) async fn remove(Path(name): Path<String>, desk: Desk) -> Shown {
    let what = "The nodes forget it and its password. If no other carries the same, people are not reached in this way any more.";
    let path = format!("/providers/{}", segment(&name));
    desk.remove((&name, &path), what, ("providers", "providers")).await
}
