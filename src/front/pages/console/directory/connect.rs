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
        Field::text("domain", "Domain").hint("Its name in DNS, such as corp.example.org."),
        Field::text("account", "Account that reads")
            .hint("An ordinary account will do. For OpenLDAP, enter its distinguished name."),
        Field::secret("password", "Its password"),
    ];
    let rare = [
        Field::lines("servers", "Servers")
            .hint("Only if DNS does not name them. One a line, such as ldap.example.org."),
        Field::text("base", "Search below").hint("Leave it empty to ask the directory."),
        Field::lines("authorities", "Certificate of the authority")
            .hint("In PEM. With it, nodes also trust the servers' future certificates."),
        Field::lines("fingerprints", "Accepted fingerprints").hint("SHA-256, one a line."),
        Field::text("name", "Name in Watchword").hint("Leave it empty to use the domain."),
    ];
    usual.into_iter().chain(Field::folded("Servers, base and certificates", rare)).collect()
}

async fn connect(cx: ConsoleRequest) -> PageResult {
    let view = View::new("Connect a directory")
        .lead("Active Directory, OpenLDAP or FreeIPA. The nodes find out the rest.")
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
    let card = Card::of(Text::new("No server has got the password yet."));
    let card = card.with(servers::unknown_certificates(found));
    trusted.extend(servers::unknown_fingerprints(found));
    let mut accept = Action::post("Trust and connect", cx.here()).first();
    for name in ["domain", "account", "password", "servers", "base", "name"] {
        accept = accept.field(name, cx.form().secret(name).unwrap_or_default());
    }
    let accept = accept.field("fingerprints", trusted.join("\n"));
    View::new("Are these your servers?")
        .lead("The nodes do not know who has issued their certificates.")
        .with(card.with(Actions::new([accept, Action::link("Cancel", "directories")])))
}

fn report(cx: &ConsoleRequest, connected: &ConnectedDirectory) -> View {
    let ConnectedDirectory { directory, found, lockouts, findings, .. } = connected;
    let ldap = directory.ldap.as_ref();
    let lockouts: Vec<_> = lockouts.iter().map(lockout).collect();
    let facts = Facts::new([
        ("Product", ldap.and_then(|ldap| ldap.product.clone()).unwrap_or_default()),
        ("Base", ldap.and_then(|ldap| ldap.base.clone()).unwrap_or_default()),
        ("Site of this node", found.site.clone().unwrap_or_default()),
        ("Locks accounts", lockouts.join("; ")),
    ]);
    let page = page_of(&directory.name);
    let uses = Form::next_step(cx, "Continue", uses(cx, directory, false));
    let mut wide = vec![Card::new("What is it for?").with(uses.to(format!("{page}/use")))];
    wide.extend(servers::advice_cards(cx, findings));
    let narrow = vec![Card::new("What the nodes found").with(facts).with(servers::table(found))];
    View::new(format!("{} is connected", directory.name)).with(CardColumns { wide, narrow })
}

fn lockout(rule: &DirectoryLockout) -> String {
    let failures = counted(rule.failures, "wrong password", "wrong passwords");
    match rule.seconds {
        Some(seconds) => {
            format!("after {failures} in {}", counted(seconds.div_ceil(60), "minute", "minutes"))
        }
        None => format!("after {failures}"),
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
    let people = Field::switch("people", "Take people from it", true)
        .hint("You choose who comes on the next page. Nobody is added before you see a preview.");
    let sign_in = Field::switch("sign-in", "Check passwords of portal and console there", true)
        .hint("People then sign in with the password that they know. Those who have one in Watchword, as the first owner does, keep using that.");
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
    cx.ask(View::new(format!("What is {name} for?")).with(Card::of(form)), async {
        let mut news = "It is saved.";
        if cx.form().has("sign-in") {
            cx.call(UseDirectoryForSignIn { name: name.clone() }).await?;
            news = "Portal and console now check passwords in the directory.";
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
