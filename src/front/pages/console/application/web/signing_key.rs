//! The keys with which Watchword signs what it tells web applications.

use axum::routing::get;
use watchword_api::{
    ActivateSigningKey, AddSigningKey, ListSigningKeys, RemoveSigningKey, SigningKeySpec,
    SigningKeyState, SigningKeyView, SigningPurpose,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Card, Cell, Facts, Form, Text, Tone, View, sentence};
use crate::console::shared::download;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

pub(in crate::console::application) const PAGE: &str = "applications/signing-keys";

pub(in crate::console::application) fn routes() -> Vec<Route> {
    let activate = get_or_post(activate);
    vec![
        Route::new("/applications/signing-keys", ListSigningKeys::NEEDS, get(list)),
        Route::new("/applications/signing-keys/file", ListSigningKeys::NEEDS, get(certificate)),
        Route::new("/applications/signing-keys/add", AddSigningKey::NEEDS, get_or_post(add)),
        Route::new("/applications/signing-keys/activate", ActivateSigningKey::NEEDS, activate),
        Route::new(
            "/applications/signing-keys/remove",
            RemoveSigningKey::NEEDS,
            get_or_post(remove),
        ),
    ]
}

/// The link to the certificate that signs for SAML now.
pub(in crate::console::application) fn saml_certificate_link() -> Action {
    Action::link("Download certificate", format!("{PAGE}/file"))
}

/// Who uses the keys for this purpose, and how a new one takes over.
fn words(purpose: SigningPurpose) -> (&'static str, &'static str) {
    match purpose {
        SigningPurpose::Tokens => (
            "OpenID Connect and Entra",
            "A new key is published immediately and becomes active after two days. Applications \
             retrieve it automatically.",
        ),
        SigningPurpose::Saml => (
            "SAML",
            "A new key is not used until you activate it. Upload its certificate to each \
             application first.",
        ),
    }
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let keys = cx.call(ListSigningKeys {}).await?;
    let cards = [SigningPurpose::Tokens, SigningPurpose::Saml].map(|purpose| {
        let (users, how) = words(purpose);
        let own: Vec<_> = keys.iter().filter(|key| key.purpose == purpose).collect();
        if own.is_empty() {
            return Card::new(users).with(Text::quiet(
                "A signing key is generated when you add the first application of this type.",
            ));
        }
        let to = address(&format!("{PAGE}/add"), [("purpose", purpose.as_str())]);
        let replace = Action::link("Rotate", to).about(format!("the signing key for {users}"));
        Card::new(users)
            .offering(replace.when(cx.may::<AddSigningKey>()))
            .with(Text::quiet(how))
            .with_all(own.into_iter().map(|key| facts(&cx, key)))
    });
    let view = View::new("Signing keys").lead(
        "Watchword uses these keys to sign the tokens and SAML responses that it issues to web \
         applications.",
    );
    cx.show(view.with_all(cards))
}

fn facts(cx: &ConsoleRequest, key: &SigningKeyView) -> Facts {
    let state = match (key.state, &key.signs_from) {
        (SigningKeyState::Active, Some(time)) => {
            Cell::pill(Tone::Good, "active").note(format!("Since {time}."))
        }
        (SigningKeyState::Active, None) => Cell::pill(Tone::Good, "active"),
        (SigningKeyState::Waiting, Some(time)) => {
            Cell::pill(Tone::Warn, "pending").note(format!("Becomes active at {time}."))
        }
        (SigningKeyState::Waiting, None) => {
            Cell::pill(Tone::Warn, "pending").note("Not used until you activate it.")
        }
        (SigningKeyState::Replaced, _) => {
            Cell::pill(Tone::Plain, "inactive").note("Remains published until you remove it.")
        }
    };
    let link = |label: &str, page: &str| {
        let to = address(&format!("{PAGE}/{page}"), [("id", key.id.as_str())]);
        Action::link(label, to).about(name_of(key))
    };
    let is_spare = key.state != SigningKeyState::Active;
    let actions = [
        Some(link("Download", "file")),
        link("Activate", "activate").when(is_spare && cx.may::<ActivateSigningKey>()),
        link("Remove", "remove").dangerous().when(is_spare && cx.may::<RemoveSigningKey>()),
    ];
    let facts = [
        ("Status", state),
        ("Key ID", Cell::text(&key.id)),
        ("Created", Cell::time(&key.created)),
        ("SHA-256 fingerprint", Cell::copyable(&key.fingerprint)),
        ("SHA-1 fingerprint", Cell::copyable(&key.sha1_fingerprint)),
        ("Certificate", Cell::actions(actions.into_iter().flatten())),
    ];
    Facts::of_cells(facts.map(|(name, cell)| (name.to_owned(), cell)))
}

/// Enough of its id to tell it from the others.
fn name_of(key: &SigningKeyView) -> String {
    key.id.chars().take(8).collect()
}

/// The key that the page's address names, or else the one that signs for SAML.
async fn chosen(cx: &ConsoleRequest) -> Result<SigningKeyView, PageError> {
    let is_meant = |key: &SigningKeyView| match cx.query.given("id") {
        Some(id) => key.id == id,
        None => key.purpose == SigningPurpose::Saml && key.state == SigningKeyState::Active,
    };
    let key = cx.call(ListSigningKeys {}).await?.into_iter().find(is_meant);
    key.ok_or_else(|| PageError::NotFound("Signing key not found.".to_owned()))
}

async fn certificate(cx: ConsoleRequest) -> PageResult {
    let key = chosen(&cx).await?;
    let name = format!("watchword-{}-{}.pem", key.purpose, name_of(&key));
    Ok(download::file(&name, "application/x-pem-file", key.certificate))
}

async fn add(cx: ConsoleRequest) -> PageResult {
    let purpose = match cx.query.get("purpose") {
        "saml" => SigningPurpose::Saml,
        _ => SigningPurpose::Tokens,
    };
    let (users, how) = words(purpose);
    let card = Card::of(Text::new(how)).with(Form::new(&cx, "Generate key", []).back(PAGE));
    cx.ask(View::new(format!("Rotate signing key for {users}")).with(card), async {
        cx.call(AddSigningKey { body: SigningKeySpec { purpose } }).await?;
        cx.done(PAGE, "New signing key published.")
    })
    .await
}

async fn activate(cx: ConsoleRequest) -> PageResult {
    let key = chosen(&cx).await?;
    let warning = key.activation_warning.as_deref();
    let warning = warning.map(|text| Text::notice(Tone::Warn, "", sentence(text)));
    let what = "This key will be used for signing immediately. The current key remains published, and you \
     can reactivate it later.";
    let form = Form::new(&cx, "Activate key", []).back(PAGE);
    let view = View::new(format!("Activate signing key {}?", name_of(&key))).with_all(warning);
    cx.ask(view.with(Card::of(Text::new(what)).with(form)), async {
        cx.call(ActivateSigningKey { id: key.id.clone() }).await?;
        cx.done(PAGE, "Signing key activated.")
    })
    .await
}

async fn remove(cx: ConsoleRequest) -> PageResult {
    let key = chosen(&cx).await?;
    let name = format!("signing key {}", name_of(&key));
    let what = "The key will no longer be published and cannot be reactivated.";
    cx.ask(cx.warning(format!("Remove {name}?"), what, "Remove key", PAGE), async {
        cx.call(RemoveSigningKey { id: key.id.clone() }).await?;
        cx.done(PAGE, "Signing key removed.")
    })
    .await
}
