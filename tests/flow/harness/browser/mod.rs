//! A browser at the portal or the console of one node, and a program that sets its own headers.
//!
//! Unlike the rest of the harness, these do not wait for the other nodes. So they also work at a
//! node that is cut off, and can tell how long a page takes.

pub(super) mod form;
pub(super) mod html;
pub(super) mod tab;
pub(super) mod web;

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::http::header::{AUTHORIZATION, CONTENT_TYPE, COOKIE, LOCATION, SET_COOKIE};
use axum::http::{HeaderMap, HeaderName, Request, Response};
use tokio::time::Instant;
use watchword_admin::{Admin, AdminError, Dispatch};
use watchword_api::{Operation, SDK_PATH};
use watchword_base::sender::Sender;
use watchword_front_pages::{CONSOLE_PATH, PORTAL_PATH};

use super::routers::Front;
use super::scene::Scene;

/// An answer, and how long the node has taken for it in simulated time.
#[derive(Debug)]
pub(crate) struct Loaded {
    pub(crate) status: u16,
    pub(crate) headers: HeaderMap,
    pub(crate) text: String,
    pub(crate) took: Duration,
}

/// The pages that a browser opens.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Pages {
    Console,
    Portal,
    /// The portal on a host of its own, which sends its changes with idempotency keys.
    PortalInDmz,
}

/// A browser. It keeps cookies and follows redirections.
pub(crate) struct Browser {
    scene: Scene,
    pages: Pages,
    cookies: BTreeMap<String, String>,
}

impl Scene {
    /// Starts a browser that asks this node.
    pub(crate) fn browser(&self, pages: Pages) -> Browser {
        Browser { scene: self.clone(), pages, cookies: BTreeMap::new() }
    }

    /// Has the pages at this node answer one request.
    pub(crate) async fn serve(&self, pages: Pages, request: Request<Body>) -> Loaded {
        self.serve_front(Front::Pages(pages), request).await
    }

    async fn serve_front(&self, front: Front, request: Request<Body>) -> Loaded {
        let answer = self.routers().answer(front, request);
        self.host().run(|_| load(answer)).await.expect("the node runs")
    }

    /// Calls the API with these headers. `route` is a method, a path and perhaps a body.
    pub(crate) async fn request(
        &self,
        secret: &str,
        route: &str,
        headers: &[(HeaderName, &str)],
    ) -> Loaded {
        let mut words = route.splitn(3, ' ').map(str::to_owned);
        let [method, path, body] = [(); 3].map(|()| words.next().unwrap_or_default());
        let request = Request::builder()
            .method(method.as_str())
            .uri(format!("{SDK_PATH}{path}"))
            .header(AUTHORIZATION, format!("Bearer {secret}"))
            .header(CONTENT_TYPE, "application/json");
        let request =
            headers.iter().fold(request, |all, (name, value)| all.header(name, value.as_bytes()));
        let request = request.body(Body::from(body)).expect("a request");
        let from = Sender::At(Ipv4Addr::new(192, 0, 2, 80).into());
        let routers = self.routers();
        self.host().run(move |_| load(routers.api()(request, from))).await.expect("the node runs")
    }

    /// Carries out one operation as root on this node's host.
    pub(crate) async fn perform_on_host<O: Operation>(
        &self,
        operation: O,
    ) -> Result<O::Answer, AdminError>
    where
        Admin: Dispatch<O>,
    {
        let done = self.host().run(async move |node| node.admin.call(operation).await);
        done.await.expect("the node runs")
    }
}

impl Browser {
    /// Opens a page. `path` begins behind the path of the site.
    pub(crate) async fn open(&mut self, path: &str) -> Loaded {
        self.follow(path, None).await
    }

    /// Sends a form, and returns the page to which it leads.
    pub(crate) async fn send(&mut self, path: &str, form: &str) -> Loaded {
        self.follow(path, Some(form)).await
    }

    /// Signs in with a password and then a passcode. Returns the first page, with the time of all
    /// steps.
    pub(crate) async fn sign_in(&mut self, name: &str, password: &str, passcode: &str) -> Loaded {
        let asked = self.send("/sign-in", &format!("username={name}&password={password}")).await;
        let page = self.send("/sign-in/next", &format!("answer={passcode}")).await;
        assert!(page.text.contains("Sign out"), "{asked:?}\n{page:?}");
        Loaded { took: asked.took + page.took, ..page }
    }

    /// The secret of its session.
    pub(crate) fn secret(&self) -> &str {
        &self.cookies["watchword"]
    }

    async fn follow(&mut self, path: &str, form: Option<&str>) -> Loaded {
        let mut page = self.ask(path, form).await;
        while let Some(to) = page.headers.get(LOCATION) {
            let to = to.to_str().expect("an address");
            let to = to.trim_start_matches(CONSOLE_PATH).trim_start_matches(PORTAL_PATH);
            let next = self.ask(to, None).await;
            page = Loaded { took: page.took + next.took, ..next };
        }
        page
    }

    async fn ask(&mut self, path: &str, form: Option<&str>) -> Loaded {
        let cookies = self.cookies.iter().map(|(name, value)| format!("{name}={value}"));
        let request = Request::builder()
            .method(if form.is_some() { "POST" } else { "GET" })
            .uri(path)
            .header(COOKIE, cookies.collect::<Vec<_>>().join("; "))
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            .header("sec-fetch-site", "same-origin")
            .body(Body::from(form.unwrap_or_default().to_owned()));
        let page = self.scene.serve(self.pages, request.expect("a request")).await;
        for line in page.headers.get_all(SET_COOKIE) {
            let cookie =
                line.to_str().ok().and_then(|line| line.split(';').next()?.split_once('='));
            let (name, value) = cookie.expect("a cookie");
            self.cookies.insert(name.to_owned(), value.to_owned());
        }
        page
    }
}

async fn load(answer: impl Future<Output = Response<Body>>) -> Loaded {
    let begun = Instant::now();
    let (head, body) = answer.await.into_parts();
    let body = to_bytes(body, usize::MAX).await.expect("a body");
    let text = String::from_utf8_lossy(&body).into_owned();
    Loaded { status: head.status.as_u16(), headers: head.headers, text, took: begun.elapsed() }
}
