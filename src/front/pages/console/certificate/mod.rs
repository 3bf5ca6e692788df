//! The address at which people reach Watchword, and the certificate that the nodes show there.

mod eap;
mod order;
mod upload;

use axum::routing::get;
use watchword_api::{
    CertificateSource, DryRun, EditSettings, HttpsCertificateView, HttpsState, HttpsView,
    ListNodeCertificates, NodeHttpsView, OrderCertificate, RemoveEapCertificate, RenewCertificate,
    SettingsEdit, ShowCertificate, ShowEapCertificate, StopRenewal, UploadCertificate,
    UploadEapCertificate,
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
        Route::new(
            "/certificate/eap/upload",
            UploadEapCertificate::NEEDS,
            get_or_post(eap::upload),
        ),
        Route::new(
            "/certificate/eap/remove",
            RemoveEapCertificate::NEEDS,
            get_or_post(eap::remove),
        ),
    ]
}

async fn show(cx: ConsoleRequest) -> PageResult {
    let (https, part) = live_part(&cx).await?;
    let order = match https.acme {
        Some(_) => Action::link("Edit ACME settings", "certificate/order"),
        None => Action::link("Request certificate (ACME)", "certificate/order").first(),
    };
    let actions = [
        Action::link("Upload certificate", "certificate/upload")
            .when(cx.may::<UploadCertificate>()),
        order.when(cx.may::<OrderCertificate>()),
    ];
    let view = View::new("Certificates").offering(actions.into_iter().flatten());
    cx.show(view.with(Live::new("certificate", part)))
}

/// All that the page says. It changes while the leader orders.
pub(super) async fn live_part(cx: &ConsoleRequest) -> Result<(HttpsView, Stack), PageError> {
    let (https, nodes, for_eap) = futures::try_join!(
        cx.call(ShowCertificate {}),
        cx.call(ListNodeCertificates {}),
        cx.call(ShowEapCertificate {})
    )?;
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
        .with(Card::new("Certificates by node").with(nodes_table(&nodes)))
        .with(eap::card(cx, &for_eap));
    Ok((https, part))
}

fn address_card(cx: &ConsoleRequest, https: &HttpsView) -> Card {
    let change = Action::link("Edit", "certificate/address").about("public URL");
    let text = match https.address.as_str() {
        "" => {
            "No public URL is set. It is required for invitations and the Watchword app.".to_owned()
        }
        address => {
            format!(
                "Users access Watchword at {address}. The certificate must match this hostname."
            )
        }
    };
    Card::new("Public URL").offering(change.when(cx.may::<EditSettings>())).with(Text::new(text))
}

fn certificate_card(cx: &ConsoleRequest, https: &HttpsView) -> Option<Card> {
    let waits = https.acme.as_ref().is_some_and(|acme| acme.next_order.is_some());
    let again = if https.state == HttpsState::Failing { "Retry now" } else { "Renew now" };
    let actions = [
        Action::link(again, "certificate/renew").when(waits && cx.may::<RenewCertificate>()),
        Action::link("Disable automatic renewal", "certificate/stop")
            .when(https.acme.is_some() && cx.may::<StopRenewal>()),
    ];
    let card = Card::new("Cluster certificate").offering(actions.into_iter().flatten());
    let Some(certificate) = &https.certificate else {
        return https.acme.as_ref().map(|_| card.with(Text::new("No certificate issued yet.")));
    };
    Some(card.with(facts(certificate)))
}

fn facts(certificate: &HttpsCertificateView) -> Facts {
    let HttpsCertificateView { names, issuer, expires, fingerprint, key_fingerprint } = certificate;
    let facts = [
        ("Issued to", Cell::text(names.join(", "))),
        ("Issued by", Cell::text(issuer)),
        ("Expires", Cell::text(expires)),
        ("Fingerprint", Cell::copyable(fingerprint)),
        ("Public key fingerprint", Cell::copyable(key_fingerprint)),
    ];
    Facts::of_cells(facts.map(|(name, cell)| (name.to_owned(), cell)))
}

fn nodes_table(nodes: &[NodeHttpsView]) -> Table {
    let rows = nodes.iter().map(|node| {
        let problem = node.problem.as_ref().map(|problem| format!("This node {problem}."));
        vec![
            Cell::text(node.name.clone().unwrap_or_else(|| format!("Node {}", node.node))),
            Cell::text(capital(node.source.in_words())).note(problem.unwrap_or_default()),
            Cell::copyable(&node.certificate.fingerprint),
        ]
    });
    Table::new(&["Node", "Certificate", "Fingerprint"], rows)
        .otherwise("HTTPS is not enabled on any node.")
}

async fn address(cx: ConsoleRequest) -> PageResult {
    let now = cx.call_if_allowed(ShowCertificate {}).await?.map(|https| https.address);
    let field = Field::text("address", "Public URL")
        .sent_as(&["app.url"])
        .hint(
            "For example, https://mfa.example.org. The hostname must resolve to the nodes or their \
         load balancer.",
        )
        .value(now.unwrap_or_default())
        .required();
    let effect = "Passkeys, enrolled phones and applications depend on this URL. If a change affects any, \
     you can review them first.";
    let card = Card::of(Text::new(effect)).with(Form::new(&cx, "Save", [field]).back(PAGE));
    cx.ask(View::new("Edit public URL").with(card), async {
        // People type a name, as they do in a browser.
        let address = match cx.form().get("address").trim_end_matches('/') {
            "" => return Err(PageError::refused("enter the public URL").in_field("address")),
            typed if typed.contains("://") => typed.to_owned(),
            typed => format!("https://{typed}"),
        };
        let changes = [("app.url".to_owned(), Some(address))].into();
        let body = SettingsEdit { changes, if_revision: None };
        let trial = EditSettings { query: DryRun { dry_run: true }, body: body.clone() };
        if !cx.call(trial).await?.warnings.is_empty() {
            let now = cx.call(watchword_api::ListSettings {}).await?;
            return crate::console::setting::review::show(&cx, &now, &body.changes).await;
        }
        cx.call(EditSettings { query: DryRun::default(), body }).await?;
        cx.done(PAGE, "Public URL saved.")
    })
    .await
}

async fn renew(cx: ConsoleRequest) -> PageResult {
    let effect = "The current certificate remains in use until the new one is issued. CA rate limits apply: \
     Let's Encrypt issues up to five certificates per week for the same hostnames.";
    let card = Card::of(Text::new(effect)).with(Form::new(&cx, "Renew now", []).back(PAGE));
    cx.ask(View::new("Renew the certificate now?").with(card), async {
        cx.call(RenewCertificate {}).await?;
        cx.done(PAGE, "Certificate requested.")
    })
    .await
}

async fn stop(cx: ConsoleRequest) -> PageResult {
    let effect =
        "The current certificate remains in use. You must replace it manually before it expires.";
    let view = cx.warning(
        "Disable automatic certificate renewal?".to_owned(),
        effect,
        "Disable automatic renewal",
        PAGE,
    );
    cx.ask(view, async {
        cx.call(StopRenewal {}).await?;
        cx.done(PAGE, "Automatic renewal disabled.")
    })
    .await
}

/// Whom a new certificate affects.
fn affected(cx: &ConsoleRequest, https: &HttpsView) -> Card {
    let nodes =
        "All nodes use the new certificate immediately, except nodes with local certificate files.";
    let browser = (https.address != cx.origin).then(|| {
        format!("You are connected to {}. If the certificate does not match this hostname, your browser \
         will show a warning.", cx.origin)
    });
    let texts = [nodes.to_owned()].into_iter().chain(browser).chain(https.affected.iter().cloned());
    Card::new("Impact").with_all(texts.map(Text::new))
}

fn other_name() -> Field {
    Field::check("other_name", "Allow a certificate that does not match the public URL", false)
        .hint("Select this only if a load balancer presents a different certificate to users.")
}
