//! Reads JSON strictly: an unknown field is an error, and each error points to its field.

use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde_path_to_error::Segment;

use super::{InvalidRequest, limit, shape};

/// Reads the body of a request.
///
/// # Errors
/// When it is no `T`, has a field that `T` does not read, has an array in place of an object, or is
/// too long in any part.
pub fn read_json<T: DeserializeOwned + JsonSchema>(text: &[u8]) -> Result<T, InvalidRequest> {
    limit::check(text)?;
    // `decode` reports a syntax error, with its field.
    if text.contains(&b'[')
        && let Ok(tree) = serde_json::from_slice(text)
    {
        shape::check::<T>(&tree)?;
    }
    // Not from the tree, which has lost duplicate fields and the positions for errors.
    decode(text)
}

/// Reads a body with a whole configuration. Its records stay trees, so only the body itself can be an array in
/// place of an object.
pub(super) fn read_configuration<T: DeserializeOwned>(text: &[u8]) -> Result<T, InvalidRequest> {
    limit::check_configuration(text)?;
    if text.trim_ascii_start().starts_with(b"[") {
        return Err(invalid("expected an object, found an array", String::new()));
    }
    decode(text)
}

/// Reads a text that has passed [`limit::check`].
pub(super) fn decode<T: DeserializeOwned>(text: &[u8]) -> Result<T, InvalidRequest> {
    let (mut reader, mut unread) =
        (serde_json::Deserializer::from_slice(text), None::<(String, String)>);
    let mut track = serde_path_to_error::Track::new();
    let read = {
        let tracked = serde_path_to_error::Deserializer::new(&mut reader, &mut track);
        serde_ignored::deserialize(tracked, |field| {
            unread.get_or_insert_with(|| (field.to_string(), ignored(&field)));
        })
    };
    let read = read.and_then(|read| reader.end().map(|()| read));
    match unread {
        Some((field, pointer)) => Err(invalid(&format!("unknown field `{field}`"), pointer)),
        None => read.map_err(|error| {
            let (reason, path) = (error.to_string(), track.path());
            let missing =
                reason.strip_prefix("missing field `").and_then(|rest| rest.split_once('`'));
            let parts = path.iter().filter_map(|part| match part {
                Segment::Seq { index } => Some(index.to_string()),
                Segment::Map { key } => Some(key.clone()),
                Segment::Enum { variant } => Some(variant.clone()),
                Segment::Unknown => None,
            });
            let parts = parts.chain(missing.map(|(field, _)| field.to_owned()));
            invalid(&reason, parts.map(|part| pointer(&part)).collect())
        }),
    }
}

pub(super) fn invalid(reason: &str, pointer: String) -> InvalidRequest {
    InvalidRequest { pointer, ..InvalidRequest::new(format!("invalid request body: {reason}")) }
}

/// A part of a JSON pointer (RFC 6901 section 3).
pub(super) fn pointer(part: &str) -> String {
    format!("/{}", part.replace('~', "~0").replace('/', "~1"))
}

/// Where an unknown field is, as a JSON pointer.
fn ignored(path: &serde_ignored::Path<'_>) -> String {
    use serde_ignored::Path;
    match path {
        Path::Root => String::new(),
        Path::Seq { parent, index } => ignored(parent) + &pointer(&index.to_string()),
        Path::Map { parent, key } => ignored(parent) + &pointer(key),
        Path::Some { parent }
        | Path::NewtypeStruct { parent }
        | Path::NewtypeVariant { parent } => ignored(parent),
    }
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;

    #[derive(Debug, Deserialize, JsonSchema)]
    struct Lenient {
        #[expect(dead_code, reason = "it is read only")]
        name: Option<String>,
    }

    #[test]
    fn a_field_that_nobody_reads_is_refused_whatever_its_type_says() {
        assert!(read_json::<Vec<Lenient>>(b"[{\"name\": null}]").is_ok());
        let refused = read_json::<Vec<Lenient>>(b"[{}, {\"name\": \"jo\", \"size\": 1}]");
        let refused = refused.expect_err("refused");
        assert_eq!(
            (&*refused.reason, &*refused.pointer),
            ("invalid request body: unknown field `1.size`", "/1/size")
        );
        let refused = read_json::<Vec<Lenient>>(b"[{}, {\"name\": 7}]").expect_err("refused");
        assert_eq!(refused.pointer, "/1/name");
        let refused = read_json::<std::collections::BTreeMap<String, u8>>(b"{\"a.b\": \"c\"}");
        assert_eq!(refused.expect_err("refused").pointer, "/a.b");
        assert!(read_json::<Lenient>(b"{} {}").is_err(), "something follows");
    }
}
