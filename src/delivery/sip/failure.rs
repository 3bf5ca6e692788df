//! Explains why a call has failed: because of the phone, the user or the PBX (RFC 3261 section
//! 21).

use rsipstack::sip::{HasHeaders, HeadersExt, Response, StatusCode};

use super::CallError;
use crate::{Fault, ProviderError};

/// Returns why the PBX has refused the call.
pub(super) fn refused(answer: &Response, has_rung: bool) -> CallError {
    let after = answer.header_value("Retry-After");
    let after = after.and_then(|value| value.split([' ', ';', '(']).next()?.parse::<u64>().ok());
    why(&answer.status_code, has_rung, cause(answer), after)
}

/// `has_rung`: whether the phone has rung. If not, the answer comes from the network, and no user
/// has decided anything. `cause` is the code of ITU-T Q.850.
fn why(
    status: &StatusCode,
    has_rung: bool,
    cause: Option<u8>,
    after_seconds: Option<u64>,
) -> CallError {
    match cause {
        Some(17) => return CallError::Busy,
        // The phone is off, rings but nobody answers, or is out of reach.
        Some(18..=20) => return CallError::Unanswered,
        _ => {}
    }
    match status.code() {
        486 | 600 => CallError::Busy,
        // Temporarily unavailable; cancelled.
        480 | 487 => CallError::Unanswered,
        // The phone has rung for too long. If it has not rung, the PBX has found no route to
        // it.
        408 if has_rung => CallError::Unanswered,
        // Whatever the code means, the phone has rung and the user has not accepted the call.
        _ if has_rung => CallError::Declined,
        code => {
            let fault = match code {
                401 | 407 => Fault::Ours,
                500..600 => Fault::Moment {
                    after_ms: after_seconds.map(|after| after.saturating_mul(1_000)),
                },
                // This includes 603, which some PBXes send if they have no better reason.
                _ => Fault::Recipient,
            };
            CallError::Provider(ProviderError::refused(fault, status.to_string()))
        }
    }
}

/// Reads the reason of the network behind the PBX, as in `Reason: Q.850;cause=34` (RFC 3326).
fn cause(answer: &Response) -> Option<u8> {
    let reasons = answer.headers().iter().filter(|one| one.name().eq_ignore_ascii_case("Reason"));
    let texts: Vec<String> = reasons.map(|one| one.value().replace(' ', "")).collect();
    let reason = texts.iter().flat_map(|text| text.split(',')).find_map(|one| {
        let (protocol, rest) = one.split_once(';')?;
        protocol.eq_ignore_ascii_case("Q.850").then_some(rest)
    })?;
    reason.split(';').find_map(|part| part.strip_prefix("cause=")?.parse().ok())
}

#[cfg(test)]
mod tests {
    use rsipstack::sip::{Header, Headers};

    use super::*;

    #[test]
    fn a_networks_refusal_is_told_from_a_persons() {
        let said = |status: StatusCode, reason: &str, has_rung: bool| {
            let mut headers = Headers::default();
            if !reason.is_empty() {
                headers.push(Header::Other("Reason".to_owned(), reason.to_owned()));
            }
            let answer = Response { status_code: status, headers, ..Response::default() };
            match refused(&answer, has_rung) {
                CallError::Provider(error) => format!("{:?}", error.fault()),
                error => format!("{error:?}"),
            }
        };
        for (status, reason, has_rung, expected) in [
            (StatusCode::Decline, "", false, "Recipient"),
            (StatusCode::Decline, "", true, "Declined"),
            (StatusCode::Decline, "SIP;cause=603, Q.850 ;cause=17;text=\"busy\"", false, "Busy"),
            (StatusCode::Decline, "Q.850;cause=34", false, "Recipient"),
            (StatusCode::ServerInternalError, "Q.850;cause=18", false, "Unanswered"),
            (StatusCode::ServiceUnavailable, "", false, "Moment { after_ms: None }"),
            (StatusCode::RequestTimeout, "", true, "Unanswered"),
            (StatusCode::RequestTimeout, "", false, "Recipient"),
            (StatusCode::BusyHere, "", false, "Busy"),
        ] {
            assert_eq!(said(status.clone(), reason, has_rung), expected, "{status} {reason}");
        }
    }
}
