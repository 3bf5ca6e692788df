//! The app for phones: a page that users can add to their home screens.
//!
//! The nodes serve it themselves, so that a phone need not trust anybody else. The page uses only
//! the API in [`super::app`], and the portal's colour and logo.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, LazyLock};

use axum::Router;
use axum::extract::State;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE, HeaderName};
use axum::response::Redirect;
use axum::routing::get;
use serde_json::json;
use watchword_api::PORTAL_PAGE;
use watchword_auth::{APP_PAGE, Prompts};
use watchword_base::language::{Translation, english};
use watchword_base::output::fill;
use watchword_core::settings::Settings;

const SCRIPT: &str = "text/javascript; charset=utf-8";
const PAGE: &str = include_str!("page/index.html");
const WORKER: &str = include_str!("page/worker.js");
const WORDS: &str = include_str!("page/words.js");
const WORDS_NAME: &str = "words.js";
/// The page says this in every language, because only a script could choose one.
const NO_SCRIPT: &str = english("If nothing appears, turn on JavaScript and reload the page.");
/// The page's other scripts and its style sheet. All are served below [`VERSION`].
const FILES: [(&str, &str); 10] = [
    ("app.css", include_str!("page/app.css")),
    ("accounts.js", include_str!("page/accounts.js")),
    ("app.js", include_str!("page/app.js")),
    ("keys.js", include_str!("page/keys.js")),
    ("login.js", include_str!("page/login.js")),
    ("nodes.js", include_str!("page/nodes.js")),
    ("push.js", include_str!("page/push.js")),
    ("setup.js", include_str!("page/setup.js")),
    ("store.js", include_str!("page/store.js")),
    ("view.js", include_str!("page/view.js")),
];
/// The product's icons. Home screens and notifications of iPhones do not show SVG.
const ICONS: [(&str, &str, &[u8]); 2] = [
    ("icon.svg", "image/svg+xml", include_bytes!("page/icon.svg")),
    ("icon.png", "image/png", include_bytes!("page/icon.png")),
];
/// The product's logo, as the portal draws it.
const OWN_LOGO: &str = r#"<svg viewBox="0 0 24 24" aria-hidden="true"><path d="M12 3l8 3v6c0 4.6-3.2 7.7-8 9-4.8-1.3-8-4.4-8-9V6zM8 11l2 4 2-4 2 4 2-4"/></svg>"#;

/// Differs as soon as a file differs. So no phone runs scripts of two releases together, although
/// nodes of both may answer it.
static VERSION: LazyLock<String> = LazyLock::new(|| {
    let mut hasher = DefaultHasher::new();
    (PAGE, WORKER, WORDS, FILES).hash(&mut hasher);
    for translation in translations() {
        (translation.code, translation.file()).hash(&mut hasher);
    }
    format!("{:016x}", hasher.finish())
});

/// Headers that protect the page. It runs only scripts from this node, and no other page can
/// contain it.
const HEADERS: [(HeaderName, &str); 4] = [
    (
        HeaderName::from_static("content-security-policy"),
        "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
    ),
    (HeaderName::from_static("x-content-type-options"), "nosniff"),
    (HeaderName::from_static("referrer-policy"), "no-referrer"),
    // Browsers check for a new version each time, because an upgraded node has a new app.
    (CACHE_CONTROL, "no-cache"),
];

/// Makes a file that shows the organisation.
type Branded = fn(&Settings) -> String;

/// The routes of the page and its files.
pub(super) fn router() -> Router<Arc<Prompts>> {
    let to_page = || async { Redirect::to(APP_PAGE) };
    let to_portal = || async { Redirect::to(PORTAL_PAGE) };
    let mut router = Router::new()
        // Without a path, HAProxy checks a server by `OPTIONS /`.
        .route("/", get(to_portal).options(to_portal))
        .route(APP_PAGE.trim_end_matches('/'), get(to_page));
    let branded: [(&str, &'static str, Branded); 3] = [
        ("", "text/html; charset=utf-8", page),
        ("worker.js", SCRIPT, worker),
        ("app.webmanifest", "application/manifest+json", manifest),
    ];
    for (name, kind, make) in branded {
        let file = move |State(prompts): State<Arc<Prompts>>| async move {
            (HEADERS, [(CONTENT_TYPE, kind)], prompts.decider.look(|state| make(state.settings())))
        };
        router = router.route(&format!("{APP_PAGE}{name}"), get(file));
    }
    let versioned = FILES.map(|(name, content)| {
        let kind = if name == "app.css" { "text/css; charset=utf-8" } else { SCRIPT };
        (format!("{}/{name}", *VERSION), kind, content.as_bytes())
    });
    let icons = ICONS.map(|(name, kind, content)| (name.to_owned(), kind, content));
    for (name, kind, content) in versioned.into_iter().chain(icons) {
        let file = move || async move { (HEADERS, [(CONTENT_TYPE, kind)], content) };
        router = router.route(&format!("{APP_PAGE}{name}"), get(file));
    }
    let versioned_path = |name: &str| format!("{APP_PAGE}{}/{name}", *VERSION);
    for translation in translations() {
        let file = move || async move { (HEADERS, [(CONTENT_TYPE, SCRIPT)], texts(translation)) };
        router = router.route(&versioned_path(&texts_name(translation)), get(file));
    }
    let file = || async { (HEADERS, [(CONTENT_TYPE, SCRIPT)], words()) };
    router.route(&versioned_path(WORDS_NAME), get(file))
}

/// The languages besides English, in which the app is written.
fn translations() -> impl Iterator<Item = &'static Translation> {
    Translation::all().iter().filter(|translation| translation.code != "en")
}

/// The script that chooses a language, and looks texts up.
fn words() -> String {
    let codes: Vec<_> = Translation::all().iter().map(|translation| translation.code).collect();
    let codes = codes.join(" ");
    fill(WORDS, &[("{{languages}}", codes.as_str())])
}

/// The script with the texts of one language.
fn texts(translation: &Translation) -> String {
    format!("LANGUAGES.{} = {};\n", translation.code, json!(translation.app_texts()))
}

fn texts_name(translation: &Translation) -> String {
    format!("words/{}.js", translation.code)
}

fn page(settings: &Settings) -> String {
    let logo = match settings.portal_logo().is_empty() {
        true => OWN_LOGO.to_owned(),
        false => format!(r#"<img src="{PORTAL_PAGE}logo" alt="">"#),
    };
    let (name, help) = (escaped(&settings.portal_name()), escaped(&settings.portal_help()));
    let (picture, no_script) = (picture(settings), no_script());
    let values = [
        ("{{version}}", VERSION.as_str()),
        ("{{portal}}", PORTAL_PAGE),
        ("{{picture}}", picture.as_str()),
        ("{{logo}}", logo.as_str()),
        ("{{name}}", name.as_str()),
        ("{{help}}", help.as_str()),
        ("{{no_script}}", no_script.as_str()),
    ];
    fill(PAGE, &values)
}

/// One paragraph for each language, English first.
fn no_script() -> String {
    let paragraph = |code: &str, text: &str| {
        format!(r#"<p translate="no" lang="{code}">{}</p>"#, escaped(text))
    };
    let mut paragraphs = paragraph("en", NO_SCRIPT);
    for translation in translations() {
        if let Some(text) = translation.app_texts().get(NO_SCRIPT) {
            paragraphs.push_str(&paragraph(translation.code, text));
        }
    }
    paragraphs
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;")
}

fn worker(settings: &Settings) -> String {
    let mut files = Vec::from(FILES.map(|(name, _)| name.to_owned()));
    files.push(WORDS_NAME.to_owned());
    files.extend(translations().map(texts_name));
    let (files, picture) = (files.join(" "), picture(settings));
    let values = [
        ("{{version}}", VERSION.as_str()),
        ("{{portal}}", PORTAL_PAGE),
        ("{{picture}}", picture.as_str()),
        ("{{files}}", files.as_str()),
    ];
    fill(WORKER, &values)
}

fn manifest(settings: &Settings) -> String {
    let icons = match settings.portal_logo().is_empty() {
        true => json!([
            { "src": "icon.svg", "sizes": "any", "type": "image/svg+xml" },
            { "src": "icon.png", "sizes": "512x512", "type": "image/png", "purpose": "maskable" },
        ]),
        false => json!([{ "src": format!("{PORTAL_PAGE}logo"), "sizes": "any" }]),
    };
    let name = settings.portal_name().to_string();
    let manifest = json!({
        "name": name,
        "short_name": name,
        "id": APP_PAGE,
        "start_url": "./",
        "scope": "./",
        "display": "standalone",
        "theme_color": "#ffffff",
        "background_color": "#f3f5f7",
        "icons": icons,
    });
    manifest.to_string()
}

/// The address of the picture for notifications and the home screens of iPhones.
fn picture(settings: &Settings) -> String {
    let logo = settings.portal_logo();
    match logo.is_empty() || logo.starts_with("data:image/svg") {
        true => "icon.png".to_owned(),
        false => format!("{PORTAL_PAGE}logo"),
    }
}
