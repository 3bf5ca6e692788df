//! Connects a directory from its domain, an account and its password, and asks what it is for.

use axum::extract::Path;
use watchword_api::{
    AddSource, ConnectDirectory, ConnectedDirectory, DirectoryConnectionSpec, DirectoryLocation,
    DirectoryLockout, DirectoryServers, DirectoryView, DiscoverDirectory, ShowDirectory,
    SourceEdit, SourceSpec, UseDirectoryForSignIn,
};
use watchword_sign_in::PageResult;

use crate::console::component::{
    Action, Actions, Card, CardColumns, Facts, Field, Form, Text, View, counted,
};
use crate::console::directory::{page_of, servers};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::source;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/directories/connect", ConnectDirectory::NEEDS, get_or_post(connect)),
        Route::new("/directories/named/{name}/use", AddSource::NEEDS, get_or_post(put_to_use)),
    ]
}

fn fields() -> Vec<Field> {
    let usual = vec![
        Field::text("domain", "Domain").hint("The DNS domain name, for example corp.example.org."),
        Field::text("account", "Service account").hint(
            "A standard user account is sufficient. For OpenLDAP, enter the distinguished name.",
        ),
        Field::secret("password", "Service account password"),
    ];
    let rare = [
        Field::lines("servers", "Servers").hint(
            "Required only if the servers cannot be discovered through DNS. One per line, for \
             example ldap.example.org.",
        ),
        Field::text("base", "Base DN").hint("Leave blank to detect automatically."),
        Field::lines("authorities", "CA certificate").hint(
            "PEM format. With a CA certificate, renewed server certificates are trusted \
             automatically.",
        ),
        Field::lines("fingerprints", "Trusted fingerprints")
            .hint("One SHA-256 fingerprint per line."),
        Field::text("name", "Directory name").hint("Leave blank to use the domain name."),
    ];
    usual.into_iter().chain(Field::folded("Advanced settings", rare)).collect()
}

async fn connect(cx: ConsoleRequest) -> PageResult {
    let view = View::new("Connect directory")
        .lead(
            "Connect to Active Directory, OpenLDAP or FreeIPA. The remaining settings are detected \
         automatically.",
        )
        .with(Card::of(Form::new(&cx, "Connect", fields()).back("directories")));
    cx.ask(view, async {
        let form = cx.form();
        let location = DirectoryLocation {
            domain: form.get("domain").into(),
            servers: form.list("servers"),
            unprotected: false,
            authorities: form.text("authorities").into_iter().collect(),
            fingerprints: form.list("fingerprints"),
        };
        let found = cx.call(DiscoverDirectory { body: location.clone() }).await?;
        // With an authority, the nodes refuse below, and say what is wrong with the certificate.
        if location.authorities.is_empty() && found.untrusted().any(|it| it.fingerprint.is_some()) {
            return cx.show(ask_for_trust(&cx, &found, location.fingerprints));
        }
        let body = DirectoryConnectionSpec {
            name: form.text("name"),
            location,
            account: form.get("account").into(),
            password: form.secret("password").unwrap_or_default(),
            base: form.text("base"),
        };
        let connected = cx.call(ConnectDirectory { body }).await?;
        cx.show(report(&cx, &connected))
    })
    .await
}

/// Shows the unknown certificates. The page carries the form with its password, so that nobody
/// types that twice and any node can go on. Browsers keep no copy of it.
fn ask_for_trust(cx: &ConsoleRequest, found: &DirectoryServers, mut trusted: Vec<String>) -> View {
    let card = Card::of(Text::new("The password has not been sent to any server yet."));
    let card = card.with(servers::unknown_certificates(found));
    trusted.extend(servers::unknown_fingerprints(found));
    let mut accept = Action::post("Trust and connect", cx.here()).confirming(cx).first();
    for name in ["domain", "account", "password", "servers", "base", "name"] {
        accept = accept.field(name, cx.form().secret(name).unwrap_or_default());
    }
    let accept = accept.field("fingerprints", trusted.join("\n"));
    View::new("Verify server certificates")
        .lead("These certificates were not issued by a trusted certificate authority (CA).")
        .with(card.with(Actions::new([accept, Action::link("Cancel", "directories")])))
}

fn report(cx: &ConsoleRequest, connected: &ConnectedDirectory) -> View {
    let ConnectedDirectory { directory, found, lockouts, findings, .. } = connected;
    let ldap = directory.ldap.as_ref();
    let lockouts: Vec<_> = lockouts.iter().map(lockout).collect();
    let facts = Facts::new([
        ("Product", ldap.and_then(|ldap| ldap.product.clone()).unwrap_or_default()),
        ("Base DN", ldap.and_then(|ldap| ldap.base.clone()).unwrap_or_default()),
        ("Local site", found.site.clone().unwrap_or_default()),
        ("Account lockout", lockouts.join("; ")),
    ]);
    let page = page_of(&directory.name);
    let uses = Form::next_step(cx, "Continue", uses(cx, directory, false));
    let mut wide = vec![Card::new("Set up sync and sign-in").with(uses.to(format!("{page}/use")))];
    wide.extend(servers::advice_cards(cx, findings));
    let narrow = vec![Card::new("Detected settings").with(facts).with(servers::table(found))];
    View::new(format!("Connected to {}", directory.name)).with(CardColumns { wide, narrow })
}

fn lockout(rule: &DirectoryLockout) -> String {
    let failures = counted(rule.failures, "failed attempt", "failed attempts");
    match rule.seconds {
        Some(seconds) => {
            format!("{failures} within {}", counted(seconds.div_ceil(60), "minute", "minutes"))
        }
        None => failures,
    }
}

/// Whether the page "What is it for?" has something to offer.
pub(super) fn has_more_uses(
    cx: &ConsoleRequest,
    directory: &DirectoryView,
    is_source: bool,
) -> bool {
    cx.caller.has(AddSource::NEEDS) && !uses(cx, directory, is_source).is_empty()
}

/// What the directory could be used for, and is not yet.
fn uses(cx: &ConsoleRequest, directory: &DirectoryView, is_source: bool) -> Vec<Field> {
    let people = Field::switch("people", "Sync users from this directory", true).hint(
        "Select the users to sync on the next page. You can preview the changes before any \
         users are added.",
    );
    let sign_in = Field::switch(
        "sign-in",
        "Use this directory for portal and console sign-in",
        true,
    )
    .hint(
        "Users sign in with their directory password. Users who have a Watchword password, such \
         as the initial owner, continue to use it.",
    );
    let is_asked = |site: &&str| directory.clients.iter().any(|client| client == site);
    let can_be_read = directory.ldap.as_ref().is_some_and(|ldap| ldap.base.is_some());
    let offers = [
        (people, can_be_read && !is_source && cx.may::<AddSource>()),
        (sign_in, !["portal", "console"].iter().all(is_asked) && cx.may::<UseDirectoryForSignIn>()),
    ];
    offers.into_iter().filter_map(|(field, is_offered)| is_offered.then_some(field)).collect()
}

async fn put_to_use(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let directory = cx.call(ShowDirectory { name: name.clone() }).await?.record;
    let is_source = source::of_directory(&cx, &name).await?.is_some();
    let form = Form::new(&cx, "Continue", uses(&cx, &directory, is_source)).back(&page);
    cx.ask(View::new(format!("Set up sync and sign-in for {name}")).with(Card::of(form)), async {
        let mut news = "Settings saved.";
        if cx.form().has("sign-in") {
            cx.call(UseDirectoryForSignIn { name: name.clone() }).await?;
            news = "The portal and console now use this directory for primary authentication.";
        }
        if !cx.form().has("people") {
            return cx.done(&page, news);
        }
        let body = SourceSpec { directory: name.clone(), fields: SourceEdit::default() };
        let added = cx.call(AddSource { body }).await?;
        cx.done(&format!("{}/rule", source::page_of(&added.name)), news)
    })
    .await
}
