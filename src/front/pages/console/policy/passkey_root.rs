//! Attestation roots: the makers whose security keys a policy can require.

use axum::routing::get;
use data_encoding::BASE64;
use watchword_api::{
    AddPasskeyRoots, ListPasskeyRoots, PasskeyRootUpload, PasskeyRootView, RemovePasskeyRoot,
};
use watchword_sign_in::PageResult;

use crate::console::component::{Action, Card, Cell, Field, Form, Table, View, counted};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

pub(super) const PAGE: &str = "policies/passkey-roots";
pub(in crate::console) const ADD: &str = "policies/passkey-roots/add";

pub(in crate::console) fn routes() -> Vec<Route> {
    vec![
        Route::new("/policies/passkey-roots", ListPasskeyRoots::NEEDS, get(list)),
        Route::new("/policies/passkey-roots/add", AddPasskeyRoots::NEEDS, get_or_post(add)),
        Route::new("/policies/passkey-roots/remove", RemovePasskeyRoot::NEEDS, get_or_post(remove)),
    ]
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let roots = cx.call(ListPasskeyRoots {}).await?;
    let row = |root: &PasskeyRootView| {
        let to = address(&format!("{PAGE}/remove"), [("fingerprint", &*root.fingerprint)]);
        let remove = Action::link("Remove", to).about(&root.subject).dangerous();
        vec![
            Cell::text(&root.subject).note(format!("SHA-256: {}", in_groups(&root.fingerprint))),
            Cell::time(&root.expires),
            Cell::number(root.passkeys),
            Cell::actions(remove.when(cx.may::<RemovePasskeyRoot>())),
        ]
    };
    let table = Table::new(&["Subject", "Expires", "Passkeys", "Actions"], roots.iter().map(row))
        .otherwise("No attestation roots. To require attested passkeys, add the maker's root.");
    let add = Action::link("Add root", ADD).first().when(cx.may::<AddPasskeyRoots>());
    let view = View::new("Attestation roots")
        .lead("A maker's root certificate proves that a passkey is on one of its security keys.");
    cx.show(view.offering(add).with(Card::of(table)))
}

/// A fingerprint that people can compare, and that wraps on a narrow screen.
fn in_groups(fingerprint: &str) -> String {
    fingerprint.as_bytes().chunks(8).map(String::from_utf8_lossy).collect::<Vec<_>>().join(" ")
}

async fn add(cx: ConsoleRequest) -> PageResult {
    let file = Field::file("certificate", "Root certificate")
        .hint("A PEM, DER or Base64 file from the maker of your security keys.")
        .required();
    let form = Form::new(&cx, "Add root", [file]).back(PAGE);
    let view = View::new("Add attestation root").lead(
        "Only passkeys that are registered afterwards are attested. Browsers will ask users for \
         consent to share their key's model.",
    );
    cx.ask(view.with(Card::of(form)), async {
        let certificate = BASE64.encode(cx.file_named("certificate").unwrap_or_default());
        cx.call(AddPasskeyRoots { body: PasskeyRootUpload { certificate } }).await?;
        cx.done(PAGE, "Attestation root added.")
    })
    .await
}

async fn remove(cx: ConsoleRequest) -> PageResult {
    let fingerprint = cx.query.get("fingerprint").to_owned();
    let roots = cx.call_if_allowed(ListPasskeyRoots {}).await?.unwrap_or_default();
    // A second copy of the form finds the root gone, and must still make the same call.
    let root = roots.iter().find(|root| root.fingerprint == fingerprint);
    let affected = root.map_or_else(
        || "Its passkeys".to_owned(),
        |it| counted(it.passkeys, "passkey", "passkeys"),
    );
    let what = format!(
        "{affected} will no longer count as attested, and will be denied where a policy requires \
         attestation."
    );
    let name = root.map_or("Attestation root", |root| root.subject.as_str());
    cx.remove((name, RemovePasskeyRoot { fingerprint }), &what, (PAGE, PAGE)).await
}
