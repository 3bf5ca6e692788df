//! An answer as a receipt keeps it: its headers, an empty line and its body, as in HTTP.

use hyper::Response;
use hyper::body::Bytes;
use zeroize::Zeroizing;

use crate::handler::{AnyAnswer, AnyOperation};
use crate::{AdminError, Result};

/// An encoded answer. It may hold a new secret.
pub(super) type Encoded = Zeroizing<Vec<u8>>;

pub(super) fn encode(operation: &dyn AnyOperation, answer: AnyAnswer) -> Result<Encoded> {
    let response = operation.write_answer(answer).ok_or(AdminError::UnexpectedResult)?;
    Ok(join(&response))
}

pub(super) fn decode(operation: &dyn AnyOperation, bytes: &[u8]) -> Result<AnyAnswer> {
    let answer = split(bytes).and_then(|response| operation.read_answer(response));
    answer.ok_or(AdminError::UnexpectedResult)
}

fn join(response: &Response<Bytes>) -> Encoded {
    let mut bytes = Encoded::default();
    for (name, value) in response.headers() {
        bytes
            .extend_from_slice(&[name.as_str().as_bytes(), b":", value.as_bytes(), b"\n"].concat());
    }
    bytes.push(b'\n');
    bytes.extend_from_slice(response.body());
    bytes
}

fn split(mut rest: &[u8]) -> Option<Response<Bytes>> {
    let mut response = Response::builder();
    loop {
        let (line, after) = split_once(rest, b'\n')?;
        let Some((name, value)) = split_once(line, b':') else {
            return response.body(Bytes::copy_from_slice(after)).ok();
        };
        (response, rest) = (response.header(name, value), after);
    }
}

fn split_once(bytes: &[u8], separator: u8) -> Option<(&[u8], &[u8])> {
    let at = memchr::memchr(separator, bytes)?;
    Some((bytes.get(..at)?, bytes.get(at + 1..)?))
}
