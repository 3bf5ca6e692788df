//! `If-Match` and `If-None-Match` (RFC 9110 section 13.1).
//!
//! One departure from the RFC: a weak tag counts in `If-Match`, too. A version stands for the record,
//! not for its bytes, and proxies weaken the tag of each answer that they compress.

use axum::body::Bytes;
use axum::http::header::{CONTENT_TYPE, ETAG, IF_MATCH, IF_NONE_MATCH};
use axum::http::{HeaderMap, HeaderName, Method, Response, StatusCode};
use watchword_admin::{AdminError, Precondition};
use watchword_api::wire::read_entity_tag;
use watchword_core::Refusal;

use super::error::{ApiError, ApiResult};

/// Stands for every version.
const ANY: &str = "*";

/// What a request demands of its record.
pub(super) fn read(method: &Method, headers: &HeaderMap) -> ApiResult<Precondition> {
    let is_any = |versions: &[String]| versions.iter().any(|version| version == ANY);
    let one_of = versions(headers, &IF_MATCH)?;
    // A POST names an action or a list, and neither has a version to rule out.
    let none_of =
        if method == Method::POST { Vec::new() } else { versions(headers, &IF_NONE_MATCH)? };
    Ok(Precondition {
        one_of: (headers.contains_key(IF_MATCH) && !is_any(&one_of)).then_some(one_of),
        is_absent: is_any(&none_of),
        none_of,
    })
}

/// The answer to a request that only reads, after its precondition.
pub(super) fn apply(
    precondition: &Precondition,
    mut response: Response<Bytes>,
) -> ApiResult<Response<Bytes>> {
    let Some(version) = versions(response.headers(), &ETAG)?.pop() else { return Ok(response) };
    if !precondition.expects(&version) {
        return Err(AdminError::Refused(Refusal::ChangedMeanwhile).into());
    }
    if precondition.excludes(&version) {
        *response.status_mut() = StatusCode::NOT_MODIFIED;
        response.headers_mut().remove(CONTENT_TYPE);
        response.body_mut().clear();
    }
    Ok(response)
}

/// The versions in all lines of a header.
fn versions(headers: &HeaderMap, name: &HeaderName) -> ApiResult<Vec<String>> {
    let mut versions = Vec::new();
    for line in headers.get_all(name) {
        let line = String::from_utf8_lossy(line.as_bytes());
        for tag in line.split(',').map(str::trim).filter(|tag| !tag.is_empty()) {
            let reason = || format!("invalid version {tag} in {name}; send the record's ETag");
            let version = if tag == ANY { Some(ANY) } else { read_entity_tag(tag) };
            versions.push(version.ok_or_else(|| ApiError::invalid(reason()))?.to_owned());
        }
    }
    Ok(versions)
}
