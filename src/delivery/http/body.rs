//! Looks for errors in an answer with a success status. Some gateways answer 200 to every request,
//! and write the error into the body.
//!
//! An accepted text must never look refused, or nobody could log in through that gateway. So an
//! answer counts as a refusal only if it cannot mean success, unless an administrator has
//! configured what success looks like.

use std::sync::Arc;

use serde_json::{Map, Value};

use crate::Fault;

/// Words that mean failure, in a field with the result.
const FAILED: [&str; 6] = ["error", "fail", "failed", "failure", "rejected", "invalid"];

/// Returns why the gateway has refused the text. `None`: it has accepted it. If `taken` is not
/// empty, the answer to an accepted text contains one of these.
pub(super) fn fault(body: &[u8], taken: &[Arc<str>]) -> Option<Fault> {
    let text = String::from_utf8_lossy(body);
    match taken {
        [] => known_fault(&text),
        _ if taken.iter().any(|words| says(&text, words)) => None,
        _ => known_fault(&text).or(Some(Fault::Recipient)),
    }
}

/// Whether `text` contains `words`, but not as part of a longer word or number. Blanks next to
/// punctuation do not matter.
fn says(text: &str, words: &str) -> bool {
    let (text, words) = (without_blanks(text), without_blanks(words));
    text.match_indices(&words).any(|(at, found)| {
        let (before, rest) = text.split_at(at);
        let behind = rest.strip_prefix(found).unwrap_or_default();
        !are_joined(before, found) && !are_joined(found, behind)
    })
}

/// Removes all blanks that do not separate two words.
fn without_blanks(text: &str) -> String {
    text.split_whitespace().fold(String::new(), |mut text, word| {
        if are_joined(&text, word) {
            text.push(' ');
        }
        text + word
    })
}

/// Whether the two texts would become one word without a blank.
fn are_joined(before: &str, behind: &str) -> bool {
    before.ends_with(char::is_alphanumeric) && behind.starts_with(char::is_alphanumeric)
}

/// Finds an error in the formats of known gateways.
fn known_fault(text: &str) -> Option<Fault> {
    match serde_json::from_str(text) {
        Ok(value) => of_value(&value),
        Err(_) => {
            // For example `ERR: 114, Cannot route message` and `ERROR:101`.
            let word = text.trim_start().split(|letter: char| !letter.is_ascii_alphabetic()).next();
            let is_error = |word: &str| word.eq_ignore_ascii_case("err") || has_failed(word);
            word.is_some_and(is_error).then_some(Fault::Recipient)
        }
    }
}

fn of_value(value: &Value) -> Option<Fault> {
    match value {
        Value::Array(values) => values.iter().find_map(of_value),
        Value::Object(object) => by_number(object)
            .or_else(|| object.iter().find_map(|(name, value)| of_field(name, value))),
        _ => None,
    }
}

fn of_field(name: &str, value: &Value) -> Option<Fault> {
    let name: String = name.chars().filter(char::is_ascii_alphabetic).collect();
    let is_refused = match (&*name.to_ascii_lowercase(), value) {
        ("error" | "errors" | "errorcode", value) => holds_error(value),
        ("success", Value::Bool(is_taken)) => !is_taken,
        ("status" | "state" | "result" | "groupname", Value::String(word)) => has_failed(word),
        _ => false,
    };
    if is_refused { Some(Fault::Recipient) } else { of_value(value) }
}

/// The format of Vonage and its imitators: a number as text, where 0 means success. For others, 1
/// means success.
fn by_number(object: &Map<String, Value>) -> Option<Fault> {
    let status = object.get("status")?.as_str().filter(|status| status.len() <= 2)?;
    match status.parse::<u8>().ok()? {
        0 => None,
        1 if !object.contains_key("error-text") => None,
        // Too many requests, or an internal error.
        1 | 5 => Some(Fault::NOT_NOW),
        // The request, the account and its password.
        2..=4 => Some(Fault::Ours),
        // No credit.
        9 => Some(Fault::Theirs),
        _ => Some(Fault::Recipient),
    }
}

fn has_failed(word: &str) -> bool {
    FAILED.iter().any(|known| word.eq_ignore_ascii_case(known))
}

/// Whether an error field contains an error. Some gateways always send the field.
fn holds_error(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => false,
        Value::Bool(true) => true,
        Value::Number(code) => code.as_i64() != Some(0),
        Value::String(text) => !text.trim_matches('0').is_empty(),
        Value::Array(values) => !values.is_empty(),
        Value::Object(object) => !object.is_empty(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_in_the_body_of_a_success_is_seen() {
        for (body, expected) in [
            ("", None),
            ("0: Accepted for delivery", None),
            ("3: Queued for later delivery", None),
            ("ID: 0123", None),
            ("100", None),
            (
                r#"{"sid": "SM0", "status": "queued", "error_code": null, "error_message": null}"#,
                None,
            ),
            (r#"{"message-count": "1", "messages": [{"status": "0", "to": "49"}]}"#, None),
            (r#"{"ErrorCode": "000", "ErrorMessage": "Success"}"#, None),
            (r#"{"status": "1", "message": "sent"}"#, None),
            (r#"{"status": 200, "success": true, "errors": []}"#, None),
            // An answer that was cut off.
            (r#"{"messages": [{"error": "#, None),
            ("ERR: 114, Cannot route message", Some(Fault::Recipient)),
            ("ERROR:101", Some(Fault::Recipient)),
            (r#"{"status": "9"}"#, Some(Fault::Theirs)),
            (r#"{"messages": [{"status": "1", "error-text": "Throttled"}]}"#, Some(Fault::NOT_NOW)),
            (
                r#"{"messages": [{"status": "4", "error-text": "Bad Credentials"}]}"#,
                Some(Fault::Ours),
            ),
            (r#"{"messages": [{"status": {"groupName": "REJECTED"}}]}"#, Some(Fault::Recipient)),
            (r#"{"status": "failure", "errors": [{"code": 4}]}"#, Some(Fault::Recipient)),
            (r#"{"success": false}"#, Some(Fault::Recipient)),
            (r#"{"error": 103, "message": "no such number"}"#, Some(Fault::Recipient)),
        ] {
            assert_eq!(fault(body.as_bytes(), &[]), expected, "{body}");
        }
    }

    #[test]
    fn an_administrator_says_what_success_looks_like() {
        let taken = ["\"code\": 0".into(), "100".into(), "SENT OK".into()];
        for (body, expected) in [
            (r#"{"id":7,"code":0}"#, None),
            (r#"{"code":   0, "error": "none"}"#, None),
            ("100", None),
            ("sent: 100;", None),
            ("SENT  OK 7", None),
            (r#"{"id":7,"code":01}"#, Some(Fault::Recipient)),
            ("1001", Some(Fault::Recipient)),
            ("ABSENT OK", Some(Fault::Recipient)),
            ("", Some(Fault::Recipient)),
            // A known error code still decides the cause.
            (r#"{"status": "9"}"#, Some(Fault::Theirs)),
        ] {
            assert_eq!(fault(body.as_bytes(), &taken), expected, "{body}");
        }
    }
}
