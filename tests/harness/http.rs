//! HTTP: the smallest client that can read metrics and health, and curl for everything else.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::process::Command;

use super::{DEADLINE, run};

/// The response that curl has got.
#[derive(Debug)]
pub struct Fetched {
    pub status: u16,
    /// The type of the body; empty if there is none.
    pub kind: String,
    pub body: String,
}

/// Status and body of a GET.
pub fn get(address: SocketAddr, path: &str) -> (u16, String) {
    let mut stream = TcpStream::connect(address).expect("the port is open");
    stream.set_read_timeout(Some(DEADLINE)).expect("a timeout is set");
    let request = format!("GET {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).expect("the request is sent");
    let mut answer = String::new();
    stream.read_to_string(&mut answer).expect("the answer is text");
    let (head, body) = answer.split_once("\r\n\r\n").expect("the answer has a head");
    let status = head.split(' ').nth(1).and_then(|status| status.parse().ok());
    assert!(!head.to_lowercase().contains("transfer-encoding"), "one piece: {head}");
    (status.expect("the answer has a status"), body.to_owned())
}

/// Makes curl send a request with these arguments. Accepts any response.
pub fn fetch(url: &str, arguments: &[&str]) -> Fetched {
    let mut command = Command::new("curl");
    command.args(["--silent", "--write-out", "\n%{http_code} %{content_type}"]);
    let said = run(command.args(arguments).arg(url), "").done();
    let (body, ended) = said.rsplit_once('\n').expect("a status");
    let (status, kind) = ended.split_once(' ').expect("a type");
    let status = status.parse().expect("a status");
    Fetched { status, kind: kind.to_owned(), body: body.to_owned() }
}
