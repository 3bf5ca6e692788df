//! The hidden field with the id of a form: see [`crate::form`].

use aws_lc_rs::digest::{self, SHA256};
use axum::body::Bytes;
use data_encoding::HEXLOWER;
use watchword_base::random::{self, RandomError};

const FIELD: &str = "form-id";
/// Hexadecimal digits of an id: a drawn value, and a digest.
const DIGITS: usize = 64;

/// A new random value, in 32 hexadecimal digits.
pub(crate) fn drawn() -> Result<String, RandomError> {
    Ok(HEXLOWER.encode(&random::bytes::<16>()?))
}

/// A digest of all parts, in 32 hexadecimal digits.
pub(crate) fn digest(parts: &[&[u8]]) -> String {
    let hash = digest::digest(&SHA256, &parts.join(&b' '));
    HEXLOWER.encode(hash.as_ref().get(..16).unwrap_or_default())
}

/// The page, with `id` in each form that is posted to us. A form for another site has only the fields
/// of its protocol. Templates escape `<` in all values, so each tag here is their own.
pub(crate) fn with_id(page: &str, id: &str) -> String {
    let field = format!(r#"<input type="hidden" name="{FIELD}" value="{id}">"#);
    let stamp = |part: &str| {
        let tag = part.rsplit_once("<form ").and_then(|(_, form)| form.split_once('>'));
        match part.strip_suffix("</form>") {
            Some(form) if tag.is_some_and(|(tag, _)| is_posted_to_us(tag)) => {
                format!("{form}{field}</form>")
            }
            _ => part.to_owned(),
        }
    };
    page.split_inclusive("</form>").map(stamp).collect()
}

/// Our own forms name only a path.
fn is_posted_to_us(tag: &str) -> bool {
    let action = tag.split_once(r#" action=""#).map_or("", |(_, action)| action);
    let has_scheme = action.split(['/', '?', '"']).next().is_some_and(|it| it.contains(':'));
    tag.contains(r#"method="post""#) && !has_scheme
}

/// The id of a form that was sent, and the form for its handler. Only a form with a file keeps the
/// field.
pub(crate) fn take_id(form: Bytes) -> (Option<String>, Bytes) {
    let name = format!("{FIELD}=");
    let fields = || form.split(|&byte| byte == b'&');
    let id_of = |field: &[u8]| field.strip_prefix(name.as_bytes()).and_then(read_id);
    if let Some(id) = fields().find_map(id_of) {
        let others: Vec<_> = fields().filter(|field| id_of(field).is_none()).collect();
        return (Some(id), others.join(&b'&').into());
    }
    // RFC 7578 section 4.2.
    let head = format!("name=\"{FIELD}\"\r\n\r\n");
    let mut places = form.windows(head.len() + DIGITS);
    let id = places.find_map(|place| place.strip_prefix(head.as_bytes()).and_then(read_id));
    (id, form)
}

fn read_id(text: &[u8]) -> Option<String> {
    let is_id = text.len() == DIGITS && text.iter().all(u8::is_ascii_hexdigit);
    is_id.then(|| String::from_utf8_lossy(text).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_forms_that_are_posted_get_the_id() {
        let page = r#"<form role="search"></form><form class="a" method="post"><p></form>end"#;
        let stamped = page.replace("<p>", r#"<p><input type="hidden" name="form-id" value="7">"#);
        assert_eq!(with_id(page, "7"), stamped);
    }

    #[test]
    fn no_other_site_gets_the_id() {
        let form = |action| format!(r#"<form method="post" action="{action}"></form>"#);
        let foreign = form("https://wiki.example.org/callback");
        assert_eq!(with_id(&foreign, "7"), foreign);
        for own in ["/sign-in?then=https://wiki.example.org/", "?step=a:b", "next"] {
            assert!(with_id(&form(own), "7").contains(FIELD), "{own}");
        }
    }

    #[test]
    fn the_id_is_found_in_both_encodings() {
        let id = "a".repeat(DIGITS);
        let taken = take_id(format!("pin=1&form-id={id}&what=x").into());
        assert_eq!(taken, (Some(id.clone()), "pin=1&what=x".into()));
        let parts =
            format!("--b\r\nContent-Disposition: form-data; name=\"form-id\"\r\n\r\n{id}\r\n");
        assert_eq!(take_id(parts.clone().into()), (Some(id), parts.into()));
        assert_eq!(take_id("form-id=%0a".into()), (None, "form-id=%0a".into()));
    }
}
