//! Operations that are declared `slow`, because they wait for a person or read the whole history.
//!
//! If one is not done before proxies give up, its answer begins with the status 200 and spaces, which
//! JSON allows. If it then fails, the answer has the problem, and breaks off: see
//! [`late_refusal`](watchword_api::wire::late_refusal).

use axum::body::{Body, Bytes};
use axum::http::Response;
use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse;
use futures::StreamExt;
use futures::stream::{self, BoxStream};
use watchword_base::heartbeat::{self, Progress};

use super::dispatch::Pending;
use super::error::{ApiError, ApiResult, ErrorDetails};
use super::sdk::problem;

/// The answer of such an operation.
pub(super) async fn answer(operation: Pending) -> ApiResult<Response<Body>> {
    let beats = match heartbeat::watch(operation).await {
        Progress::Done(answer) => return Ok(answer?.map(Body::from)),
        Progress::Late(beats) => beats,
    };
    let parts = beats.flat_map(|beat| match beat {
        None => stream::iter([Ok(Bytes::from_static(b" "))]).boxed(),
        Some(Ok(answer)) => stream::iter([Ok(answer.into_body())]).boxed(),
        Some(Err(error)) => break_off(error),
    });
    Ok(([(CONTENT_TYPE, "application/json")], Body::from_stream(parts)).into_response())
}

fn break_off(error: ApiError) -> BoxStream<'static, Result<Bytes, String>> {
    // This logs the error.
    let mut refusal = error.into_response();
    let status = refusal.status();
    let details = refusal.extensions_mut().remove::<ErrorDetails>();
    let document = details.map(|details| Ok(problem::document(status, details).into()));
    let end = async move {
        // The connection discards what it has not sent when the body fails.
        tokio::task::yield_now().await;
        Err(status.to_string())
    };
    stream::iter(document).chain(stream::once(end)).boxed()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use axum::http::StatusCode;
    use futures::FutureExt;
    use watchword_api::Problem;
    use watchword_api::wire::late_refusal;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_late_failure_says_why_before_the_answer_breaks_off() {
        let operation = async {
            tokio::time::sleep(Duration::from_secs(40)).await;
            Err(ApiError::refused(StatusCode::PAYLOAD_TOO_LARGE, "too many entries"))
        };
        let Ok(begun) = answer(operation.boxed()).await else { panic!("the answer begins") };
        let mut parts: Vec<_> = begun.into_body().into_data_stream().collect().await;
        assert!(parts.pop().expect("an end").is_err());

        let received: Vec<u8> = parts.into_iter().flat_map(|part| part.expect("data")).collect();
        let problem = Problem::read(&late_refusal(&received).expect("a refusal")).expect("JSON");
        assert_eq!(problem.status, StatusCode::PAYLOAD_TOO_LARGE);
        assert_eq!(problem.detail, "too many entries");
        assert!(late_refusal(b"  ").is_none());
    }
}
