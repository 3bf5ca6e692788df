//! Logins through the API for programs: one thread with one kept connection for each login in
//! flight.

use std::cell::RefCell;
use std::str::FromStr;
use std::time::{Duration, Instant};

use futures::future::join_all;
use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::client::conn::http1::SendRequest;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HOST, HeaderValue};
use hyper::{Request, StatusCode, Uri};
use serde::{Deserialize, Serialize};
use tokio::runtime::Runtime;
use tokio::time::timeout;
use watchword_core::directory::Trust;
use watchword_front_web::SDK_PATH;

use super::BenchError;
use super::generator::{Run, Target};
use super::pool::Login;
use super::totals::{Totals, Verdict};
use crate::cli::client::connection::HttpsServer;

/// How long to wait before a connection that ended is made again.
const PAUSE: Duration = Duration::from_millis(50);

/// Nodes that serve the API, and how to ask them.
pub(super) struct Sdk {
    servers: Vec<HttpsServer>,
    route: Uri,
    authorization: HeaderValue,
    password: Option<String>,
    timeout: Duration,
}

/// The connections of the only thread.
pub(super) struct Lane {
    runtime: Runtime,
    connections: Vec<SendRequest<Full<Bytes>>>,
}

#[derive(Serialize)]
struct LoginRequest<'a> {
    username: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    password: Option<&'a str>,
    passcode: &'a str,
}

#[derive(Deserialize)]
struct LoginStatus<'a> {
    status: &'a str,
}

impl Sdk {
    /// `servers` are addresses as for `watchword login`. `key` is one from `watchword key add`.
    pub(super) fn new(
        servers: &[String],
        trust: &Trust,
        key: &str,
        password: Option<String>,
        timeout: Duration,
    ) -> Result<Self, BenchError> {
        let servers = servers.iter().map(|server| HttpsServer::new(server, trust));
        let servers = servers.collect::<Result<_, _>>().map_err(api)?;
        let mut authorization = HeaderValue::from_str(&format!("Bearer {}", key.trim()))
            .map_err(|_| BenchError::Key)?;
        authorization.set_sensitive(true);
        let route =
            Uri::from_str(&format!("{SDK_PATH}/authentications")).map_err(|_| BenchError::Key)?;
        Ok(Self { servers, route, authorization, password, timeout })
    }

    fn request(&self, run: &Run<'_>, server: &HttpsServer, login: Login) -> Request<Full<Bytes>> {
        let user = run.users.all.get(login.user as usize);
        let passcode = user.map(|user| user.passcode(login.moving_factor)).unwrap_or_default();
        let asked = LoginRequest {
            username: user.map_or("", |user| &user.name),
            password: self.password.as_deref(),
            passcode: &passcode,
        };
        let body = serde_json::to_vec(&asked).unwrap_or_default();
        let mut request = Request::new(Full::new(Bytes::from(body)));
        *request.method_mut() = hyper::Method::POST;
        *request.uri_mut() = self.route.clone();
        let headers = request.headers_mut();
        headers.insert(AUTHORIZATION, self.authorization.clone());
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        if let Ok(host) = HeaderValue::from_str(server.authority()) {
            headers.insert(HOST, host);
        }
        request
    }

    /// Keeps one login going.
    async fn log_in(
        &self,
        run: &Run<'_>,
        tally: &RefCell<Totals>,
        server: &HttpsServer,
        mut connection: SendRequest<Full<Bytes>>,
    ) {
        while !run.interrupt.is_raised() {
            let next = run.next(&mut tally.borrow_mut(), Instant::now());
            // There are at least as many users as connections: nobody waits for a free one.
            let Some(flight) = next else { break };
            let request = self.request(run, server, flight.login);
            let answer = timeout(self.timeout, exchange(&mut connection, request)).await;
            let now = Instant::now();
            match answer {
                Ok(Ok((status, body))) => match judge(status, &body) {
                    Ok(verdict) => run.count(&mut tally.borrow_mut(), flight, verdict, now),
                    Err(reason) => tally.borrow_mut().wrong(reason),
                },
                Ok(Err(_)) | Err(_) => {
                    tally.borrow_mut().counts(flight.is_measured).unknown += 1;
                    match server.connect().await {
                        Ok(again) => connection = again,
                        Err(_) => {
                            tally.borrow_mut().unreachable += 1;
                            tokio::time::sleep(PAUSE).await;
                        }
                    }
                }
            }
            run.give_back(flight.login);
        }
    }
}

impl Target for Sdk {
    type Lane = Lane;

    fn prepare(&self, in_flight: u32) -> Result<Vec<Lane>, BenchError> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .map_err(BenchError::Thread)?;
        let connections = runtime.block_on(async {
            let mut connections = Vec::new();
            for (_, server) in (0..in_flight).zip(self.servers.iter().cycle()) {
                connections.push(server.connect().await.map_err(api)?);
            }
            Ok::<_, BenchError>(connections)
        })?;
        Ok(vec![Lane { runtime, connections }])
    }

    fn work(&self, run: &Run<'_>, lane: Lane) -> Result<Totals, BenchError> {
        let tally = RefCell::new(Totals::new());
        let connections = lane.connections.into_iter().zip(self.servers.iter().cycle());
        let logins =
            connections.map(|(connection, server)| self.log_in(run, &tally, server, connection));
        lane.runtime.block_on(join_all(logins));
        let mut tally = tally.into_inner();
        tally.stopped.get_or_insert_with(Instant::now);
        Ok(tally)
    }
}

async fn exchange(
    connection: &mut SendRequest<Full<Bytes>>,
    request: Request<Full<Bytes>>,
) -> hyper::Result<(StatusCode, Bytes)> {
    connection.ready().await?;
    let response = connection.send_request(request).await?;
    let status = response.status();
    Ok((status, response.into_body().collect().await?.to_bytes()))
}

/// What the answer says about the login, or what is wrong with it.
fn judge(status: StatusCode, body: &[u8]) -> Result<Verdict, &'static str> {
    match status {
        StatusCode::OK | StatusCode::CREATED => {}
        StatusCode::UNAUTHORIZED => return Err("the key is not accepted (401)"),
        StatusCode::FORBIDDEN => return Err("the key may not do that (403)"),
        StatusCode::TOO_MANY_REQUESTS => return Err("too many requests (429)"),
        StatusCode::SERVICE_UNAVAILABLE => return Err("the node does not know (503)"),
        _ => return Err("neither 200 nor 201"),
    }
    match serde_json::from_slice(body) {
        Ok(LoginStatus { status: "accepted" }) => Ok(Verdict::Accepted),
        Ok(LoginStatus { status: "refused" }) => Ok(Verdict::Refused),
        Ok(LoginStatus { status: "open" }) => Ok(Verdict::Asked),
        _ => Err("the answer is not that of a login"),
    }
}

fn api(failure: crate::cli::Failure) -> BenchError {
    BenchError::Api(failure.0)
}
