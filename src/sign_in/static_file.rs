//! The files that pages load.

use std::io::Read;
use std::sync::{Arc, LazyLock};

use aws_lc_rs::digest::{Context, SHA256};
use axum::Router;
use axum::body::Bytes;
use axum::http::header::{
    ACCEPT_ENCODING, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_SECURITY_POLICY, CONTENT_TYPE, VARY,
    X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use data_encoding::{BASE64, HEXLOWER};
use flate2::Compression;
use flate2::read::GzEncoder;
use watchword_base::weighted_list::by_preference;

use crate::colour;
use crate::site::{Site, SiteProfile};
use crate::visitor::Visitor;

const SCRIPT: &str = "text/javascript; charset=utf-8";
const STYLE: &str = "text/css; charset=utf-8";
/// The files of every site.
const SHARED: &[StaticFile] = &[
    StaticFile::style("/style.css", include_str!("files/style.css")),
    StaticFile::script("/portal.js", include_str!("files/portal.js")),
    StaticFile::script("/sign-in.js", include_str!("files/sign_in.js")),
    // htmx 4.0.1, under the Zero-Clause BSD licence: https://htmx.org.
    StaticFile::script("/htmx.js", include_str!("files/htmx.min.js")),
    StaticFile {
        path: "/icon.svg",
        kind: "image/svg+xml",
        content: include_str!("files/icon.svg"),
    },
];

/// A file that is part of the program.
pub struct StaticFile {
    path: &'static str,
    /// Its content type.
    kind: &'static str,
    content: &'static str,
}

impl StaticFile {
    /// A style sheet at `path`, which begins behind that of the site.
    pub const fn style(path: &'static str, content: &'static str) -> Self {
        Self { path, kind: STYLE, content }
    }

    /// The same for a script.
    pub const fn script(path: &'static str, content: &'static str) -> Self {
        Self { path, kind: SCRIPT, content }
    }
}

/// A short digest of the files of a site.
pub(crate) fn version(profile: &dyn SiteProfile) -> String {
    let mut digest = Context::new(&SHA256);
    SHARED.iter().chain(profile.files()).for_each(|file| digest.update(file.content.as_bytes()));
    HEXLOWER.encode(digest.finish().as_ref()).chars().take(8).collect()
}

pub(crate) fn router(profile: &dyn SiteProfile) -> Router<Site> {
    let mut router =
        Router::new().route("/colour.css", get(colour_style)).route("/logo", get(logo));
    for &StaticFile { path, kind, content } in SHARED.iter().chain(profile.files()) {
        let packed = Arc::new(LazyLock::new(move || gzip(content)));
        let file = move |asked: HeaderMap| async move {
            let headers = [
                (CONTENT_TYPE, kind),
                (CACHE_CONTROL, "public, max-age=31536000, immutable"),
                (VARY, "accept-encoding"),
            ];
            match takes_gzip(&asked).then(|| Option::clone(&packed)).flatten() {
                Some(packed) => (headers, [(CONTENT_ENCODING, "gzip")], packed).into_response(),
                None => (headers, content).into_response(),
            }
        };
        router = router.route(path, get(file));
    }
    router
}

fn takes_gzip(headers: &HeaderMap) -> bool {
    let taken = headers.get(ACCEPT_ENCODING).and_then(|taken| taken.to_str().ok());
    taken.is_some_and(|taken| {
        by_preference(taken).iter().any(|one| one.eq_ignore_ascii_case("gzip"))
    })
}

/// Only these files are packed. The length of a packed page would tell something about its secrets.
fn gzip(content: &str) -> Option<Bytes> {
    let mut packed = Vec::new();
    GzEncoder::new(content.as_bytes(), Compression::best()).read_to_end(&mut packed).ok()?;
    Some(packed.into())
}

/// The organisation's own logo. A browser that opens it by itself runs no script that is in it.
async fn logo(visitor: Visitor) -> Response {
    let page = visitor.page().await;
    let picture = page.logo().strip_prefix("data:").and_then(|uri| {
        let (kind, content) = uri.split_once(";base64,")?;
        Some((kind.to_owned(), BASE64.decode(content.as_bytes()).ok()?))
    });
    let Some((kind, content)) = picture else { return StatusCode::NOT_FOUND.into_response() };
    let headers = [
        (CONTENT_TYPE, kind.as_str()),
        (CACHE_CONTROL, "public, max-age=60"),
        (CONTENT_SECURITY_POLICY, "default-src 'none'; style-src 'unsafe-inline'; sandbox"),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    (headers, content).into_response()
}

/// The organisation's own colour.
async fn colour_style(visitor: Visitor) -> Response {
    let style = colour::style(visitor.page().await.colour()).unwrap_or_default();
    ([(CONTENT_TYPE, STYLE), (CACHE_CONTROL, "public, max-age=60")], style).into_response()
}
