//! Holds back the answer of an export until it is recorded.

use axum::http::request::Parts;
use watchword_admin::{Admin, DataRead, ReadPurpose};
use watchword_api::{Declaration, EXPORT, PAGE, RequestParts};

use super::dispatch::Pending;

/// Marks a call that this node's own pages make. No header could prove that.
#[derive(Clone, Copy)]
pub(super) struct FromOwnPages;

/// `pending`, followed by its audit record if it is an export.
pub(super) fn audited(
    pending: Pending,
    admin: &Admin,
    operation: &Declaration,
    head: &Parts,
    request: &RequestParts<'_>,
) -> Pending {
    let page = head.headers.get(PAGE).filter(|_| head.extensions.get::<FromOwnPages>().is_some());
    let purpose = ReadPurpose {
        is_file: head.headers.contains_key(EXPORT),
        page: page.and_then(|id| id.to_str().ok()?.parse().ok()),
    };
    let Some(read) = DataRead::begin(admin, operation, request, purpose) else { return pending };
    Box::pin(async move {
        let response = pending.await?;
        read.finish(response.body()).await;
        Ok(response)
    })
}
