//! Files that the browser saves.

use axum::body::Body;
use axum::http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::{IntoResponse, Response};
use watchword_api::PASSPHRASE_BYTES_MIN;
use watchword_sign_in::PageError;

use crate::console::component::Field;
use crate::console::impact;
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::RoutePath;
use crate::console::shared::url::segment;

/// The forms whose answer is a file. Nothing may be sent ahead of it, however long it takes.
pub(in crate::console) const FORM_PATHS: [&str; 3] =
    ["/backups/download", "/campaigns/letters", "/tokens/download"];

/// Whether a request asks for a file. The nodes record those that have logs or personal data.
pub(in crate::console) fn is_requested(cx: &ConsoleRequest, route: Option<RoutePath>) -> bool {
    let path = route.map_or("", |RoutePath(path)| path);
    path.ends_with("/export")
        || path.ends_with("/file")
        || cx.query.has("csv")
        || (cx.sent.is_some() && FORM_PATHS.contains(&path))
        || impact::is_export(cx)
}

/// A file with this name and media type.
pub(in crate::console) fn file(name: &str, media_type: &str, content: impl Into<Body>) -> Response {
    let disposition = format!("attachment; filename=\"{}\"", segment(name));
    let headers = [
        (CONTENT_TYPE, media_type),
        (CONTENT_DISPOSITION, &disposition),
        (CACHE_CONTROL, "no-store"),
    ];
    (headers, content.into()).into_response()
}

/// Asks twice for the passphrase of a file: with a slip in it, nobody could open the file.
pub(in crate::console) fn passphrase_fields(label: &str, hint: &str) -> [Field; 2] {
    [
        Field::secret("passphrase", label)
            .hint(format!("At least {PASSPHRASE_BYTES_MIN} characters. {hint}")),
        Field::secret("again", "Confirm passphrase"),
    ]
}

/// The passphrase of those fields, unless both are empty.
pub(in crate::console) fn passphrase(form: &FormData) -> Result<Option<String>, PageError> {
    let typed = form.secret("passphrase");
    if typed != form.secret("again") {
        return Err(PageError::refused("the passphrases do not match").in_field("again"));
    }
    match typed.as_ref().is_some_and(|typed| typed.len() < PASSPHRASE_BYTES_MIN) {
        true => Err(too_short()),
        false => Ok(typed),
    }
}

/// The same where there must be one.
pub(in crate::console) fn required_passphrase(form: &FormData) -> Result<String, PageError> {
    passphrase(form)?.ok_or_else(too_short)
}

fn too_short() -> PageError {
    PageError::refused(format!(
        "the passphrase must be at least {PASSPHRASE_BYTES_MIN} characters long"
    ))
    .in_field("passphrase")
}
