//! The address at which people reach Watchword, and the certificate that the nodes show there.

mod order;
mod upload;

use axum::routing::get;
use watchword_api::{
    CertificateSource, DryRun, EditSettings, HttpsCertificateView, HttpsState, HttpsView,
    ListNodeCertificates, NodeHttpsView, OrderCertificate, RenewCertificate, SettingsEdit,
    ShowCertificate, StopRenewal, UploadCertificate,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Card, Cell, Facts, Field, Form, Live, Stack, Table, Text, Tone, View, capital,
};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

const PAGE: &str = "certificate";

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/certificate", ShowCertificate::NEEDS, get(show)),
        Route::new("/certificate/address", EditSettings::NEEDS, get_or_post(address)),
        Route::new("/certificate/upload", UploadCertificate::NEEDS, get_or_post(upload::upload)),
        Route::new("/certificate/order", OrderCertificate::NEEDS, get_or_post(order::order)),
        Route::new("/certificate/renew", RenewCertificate::NEEDS, get_or_post(renew)),
        Route::new("/certificate/stop", StopRenewal::NEEDS, get_or_post(stop)),
    ]
}

async fn show(cx: ConsoleRequest) -> PageResult {
    let (https, part) = live_part(&cx).await?;
    let order = match https.acme {
        Some(_) => Action::link("Change the order", "certificate/order"),
        None => Action::link("Get one automatically", "certificate/order").first(),
    };
    let actions = [
        Action::link("Upload a file", "certificate/upload").when(cx.may::<UploadCertificate>()),
        order.when(cx.may::<OrderCertificate>()),
    ];
    let view = View::new("Address and certificate").offering(actions.into_iter().flatten());
    cx.show(view.with(Live::new("certificate", part)))
}

/// All that the page says. It changes while the leader orders.
pub(super) async fn live_part(cx: &ConsoleRequest) -> Result<(HttpsView, Stack), PageError> {
    let (https, nodes) =
        futures::try_join!(cx.call(ShowCertificate {}), cx.call(ListNodeCertificates {}))?;
    let has_files = nodes.iter().all(|node| node.source == CertificateSource::Files);
    let tone = match https.state {
        HttpsState::Missing if !has_files => Tone::Warn,
        HttpsState::Missing | HttpsState::Uploaded | HttpsState::Ordering => Tone::Plain,
        HttpsState::Issued => Tone::Good,
        HttpsState::Failing => Tone::Bad,
    };
    let warnings = https.warnings.iter().map(|warning| Text::notice(Tone::Warn, "", warning));
    let part = Stack::default()
        .with(Text::notice(tone, "", &https.summary))
        .with_all(warnings)
        .with(address_card(cx, &https))
        .with_all(certificate_card(cx, &https))
        .with(Card::new("What each node shows").with(nodes_table(&nodes)));
    Ok((https, part))
}

fn address_card(cx: &ConsoleRequest, https: &HttpsView) -> Card {
    let change = Action::link("Change", "certificate/address").about("the address");
    let text = match https.address.as_str() {
        "" => "There is no address yet. Invitations and phones need one.".to_owned(),
        address => {
            format!("People reach Watchword at {address}. The certificate must be for that name.")
        }
    };
    Card::new("Address").offering(change.when(cx.may::<EditSettings>())).with(Text::new(text))
}

fn certificate_card(cx: &ConsoleRequest, https: &HttpsView) -> Option<Card> {
    let waits = https.acme.as_ref().is_some_and(|acme| acme.next_order.is_some());
    let again = if https.state == HttpsState::Failing { "Try again now" } else { "Renew now" };
    let actions = [
        Action::link(again, "certificate/renew").when(waits && cx.may::<RenewCertificate>()),
        Action::link("Stop renewing", "certificate/stop")
            .when(https.acme.is_some() && cx.may::<StopRenewal>()),
    ];
    let card = Card::new("The cluster's certificate").offering(actions.into_iter().flatten());
    let Some(certificate) = &https.certificate else {
        return https.acme.as_ref().map(|_| card.with(Text::new("There is none yet.")));
    };
    let HttpsCertificateView { names, issuer, expires, fingerprint, key_fingerprint } = certificate;
    let facts = [
        ("For", Cell::text(names.join(", "))),
        ("Issued by", Cell::text(issuer)),
        ("Valid until", Cell::text(expires)),
        ("Fingerprint", Cell::copyable(fingerprint)),
        ("Fingerprint of its key", Cell::copyable(key_fingerprint)),
    ];
    Some(card.with(Facts::of_cells(facts.map(|(name, cell)| (name.to_owned(), cell)))))
}

fn nodes_table(nodes: &[NodeHttpsView]) -> Table {
    let rows = nodes.iter().map(|node| {
        let problem = node.problem.as_ref().map(|problem| format!("It {problem}."));
        vec![
            Cell::text(node.name.clone().unwrap_or_else(|| format!("Node {}", node.node))),
            Cell::text(capital(node.source.in_words())).note(problem.unwrap_or_default()),
            Cell::copyable(&node.certificate.fingerprint),
        ]
    });
    Table::new(&["Node", "Shows", "Fingerprint"], rows).otherwise("No node serves HTTPS.")
}

async fn address(cx: ConsoleRequest) -> PageResult {
    let now = cx.call_if_allowed(ShowCertificate {}).await?.map(|https| https.address);
    let field = Field::text("address", "Address").sent_as(&["app.url"])
        .hint("Such as https://mfa.example.org. The name must lead to the nodes, or to their load balancer.")
        .value(now.unwrap_or_default())
        .required();
    let effect = "New invitations have the new address. Passkeys work only under the name for which they were made, and phones keep asking the address that they know.";
    let card = Card::of(Text::new(effect)).with(Form::new(&cx, "Save", [field]).back(PAGE));
    cx.ask(View::new("Change the address").with(card), async {
        // People type a name, as they do in a browser.
        let address = match cx.form().get("address").trim_end_matches('/') {
            "" => return Err(PageError::refused("enter the address").in_field("address")),
            typed if typed.contains("://") => typed.to_owned(),
            typed => format!("https://{typed}"),
        };
        let changes = [("app.url".to_owned(), Some(address))].into();
        let body = SettingsEdit { changes, if_revision: None };
        cx.call(EditSettings { query: DryRun::default(), body }).await?;
        cx.done(PAGE, "The address is changed.")
    })
    .await
}

async fn renew(cx: ConsoleRequest) -> PageResult {
    let effect = "The present certificate stays until the new one is there. Authorities limit how often you may order: Let's Encrypt issues five certificates a week for the same names.";
    let card = Card::of(Text::new(effect)).with(Form::new(&cx, "Order now", []).back(PAGE));
    cx.ask(View::new("Order the next certificate now?").with(card), async {
        cx.call(RenewCertificate {}).await?;
        cx.done(PAGE, "The order has begun.")
    })
    .await
}

async fn stop(cx: ConsoleRequest) -> PageResult {
    let effect =
        "The nodes keep the present certificate. You must replace it yourself before it ends.";
    let view =
        cx.warning("Stop renewing the certificate?".to_owned(), effect, "Stop renewing", PAGE);
    cx.ask(view, async {
        cx.call(StopRenewal {}).await?;
        cx.done(PAGE, "The certificate is no longer renewed.")
    })
    .await
}

/// Whom a new certificate affects.
fn affected(cx: &ConsoleRequest, https: &HttpsView) -> Card {
    let nodes = "All nodes show the new certificate at once, except those with certificate files of their own.";
    let browser = (https.address != cx.origin).then(|| {
        format!("You have opened this page at {}. If the certificate is not for that name, your browser will warn you.", cx.origin)
    });
    let texts = [nodes.to_owned()].into_iter().chain(browser).chain(https.affected.iter().cloned());
    Card::new("Whom this affects").with_all(texts.map(Text::new))
}

fn other_name() -> Field {
    Field::check("other_name", "The certificate need not be for Watchword's address", false)
        .hint("Only if a load balancer shows people another certificate.")
}
