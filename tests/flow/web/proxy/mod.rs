//! Forward-auth. The proxies here ask as the real ones do; `tests/it/web/proxies` has those.

mod check;
mod cookie;
mod ingress;
mod sign_in;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use axum::body::Body;
use axum::http::Request;
use watchword_api::{ClientProtocol, ForwardAuthChange, PolicyChange};

use crate::harness::{Loaded, ORIGIN, Scene, WebTab, text, texts};

const PASSWORD: &str = "correct horse";
const WIKI: &str = "https://wiki.example.com";
const CANTEEN: &str = "https://canteen.example.net";
const COOKIE: &str = "__Host-watchword-site";
pub(crate) const NAVIGATION: [(&str, &str); 2] =
    [("accept", "text/html"), ("sec-fetch-mode", "navigate")];

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Proxy {
    Nginx,
    Haproxy,
    Caddy,
    Envoy,
}

const PROXIES: [Proxy; 4] = [Proxy::Nginx, Proxy::Haproxy, Proxy::Caddy, Proxy::Envoy];

impl Proxy {
    /// What the nodes say about a request for `url`. The proxy's own headers replace those `typed`.
    pub(crate) async fn ask(self, at: &Scene, url: &str, typed: &[(&str, &str)]) -> Loaded {
        let (scheme, rest) = url.split_once("://").expect("a scheme");
        let (host, target) = rest.split_at(rest.find('/').expect("a path"));
        let query = target.find('?').map_or("", |start| &target[start..]);
        let (method, path, own) = match self {
            Self::Nginx => ("GET", "nginx/auth".to_owned(), vec![("x-original-url", url)]),
            Self::Haproxy => ("GET", "haproxy".to_owned(), vec![("x-original-url", url)]),
            Self::Caddy => (
                "GET",
                format!("forward-auth{query}"),
                vec![
                    ("x-forwarded-proto", scheme),
                    ("x-forwarded-host", host),
                    ("x-forwarded-uri", target),
                ],
            ),
            Self::Envoy => (
                "PUT",
                format!("envoy{target}"),
                vec![("x-forwarded-proto", scheme), ("host", host)],
            ),
        };
        let mut headers = typed.to_vec();
        headers.retain(|(name, _)| own.iter().all(|(other, _)| name != other));
        headers.extend(own);
        let answer = call(at, method, &path, &headers).await;
        if self == Self::Nginx && answer.status == 401 {
            return call(at, method, "nginx/sign-in", &headers).await;
        }
        answer
    }
}

async fn call(at: &Scene, method: &str, path: &str, headers: &[(&str, &str)]) -> Loaded {
    let request = Request::builder().method(method).uri(format!("/sso/proxy/{path}"));
    let request = headers
        .iter()
        .fold(request, |request, &(name, value)| request.header(name, value.as_bytes()));
    at.serve_web(request.body(Body::empty()).expect("a request")).await
}

#[track_caller]
pub(crate) fn header<'a>(answer: &'a Loaded, name: &str) -> &'a str {
    let value = answer.headers.get(name).unwrap_or_else(|| panic!("no {name}: {answer:?}"));
    value.to_str().expect("ASCII")
}

/// A tab of a browser that visits sites behind a proxy. Its clone is another tab.
#[derive(Clone)]
struct Visitor {
    at: Scene,
    proxy: Proxy,
    tab: WebTab,
    /// The values of cookies, by host and name.
    cookies: Rc<RefCell<BTreeMap<(String, String), String>>>,
    /// The proxy loses cookies whose names end like this.
    loses: Option<&'static str>,
    requests: Rc<Cell<usize>>,
}

impl Visitor {
    fn new(at: &Scene, proxy: Proxy) -> Self {
        let (cookies, requests) = Default::default();
        Self { at: at.clone(), proxy, tab: at.web_tab(), cookies, loses: None, requests }
    }

    /// Signs in to a site that needs only the password.
    async fn signed_in(at: &Scene, proxy: Proxy, site: &str, name: &str) -> Self {
        let mut visitor = Self::new(at, proxy);
        let ticket = visitor.ticket(&format!("{site}/"), name).await;
        visitor.arrive(&ticket).await;
        visitor
    }

    /// Opens `url`, and types the password. Returns the address with the ticket.
    async fn ticket(&mut self, url: &str, name: &str) -> String {
        assert!(self.go(url).await.is_none(), "no sign-in is needed");
        self.tab.type_password(name, PASSWORD).await;
        self.tab.departure().url
    }

    /// The `Cookie` header for `url`.
    fn cookies(&self, url: &str) -> String {
        let cookies = self.cookies.borrow();
        let own = cookies.iter().filter(|((host, _), _)| host == host_of(url));
        own.map(|((_, name), value)| format!("{name}={value}")).collect::<Vec<_>>().join("; ")
    }

    /// Sends one request for a page of a site, to the next node.
    async fn load(&self, url: &str) -> Loaded {
        let number = self.requests.replace(self.requests.get() + 1);
        let (node, cookies) = (self.at.node(number % self.at.nodes().len()), self.cookies(url));
        let headers = [NAVIGATION[0], NAVIGATION[1], ("cookie", cookies.as_str())];
        let answer = self.proxy.ask(&node, url, &headers).await;
        for line in answer.headers.get_all("set-cookie") {
            let pair = line.to_str().expect("ASCII").split(';').next();
            let (name, value) = pair.and_then(|pair| pair.split_once('=')).expect("a name");
            let (key, mut cookies) =
                ((host_of(url).to_owned(), name.to_owned()), self.cookies.borrow_mut());
            if value.is_empty() || self.loses.is_some_and(|end| name.ends_with(end)) {
                cookies.remove(&key);
            } else {
                cookies.insert(key, value.to_owned());
            }
        }
        answer
    }

    /// Follows redirects. Returns the address at which a site has let the visitor in, with the
    /// answer. `None`: the tab shows one of our pages.
    async fn go(&mut self, url: &str) -> Option<(String, Loaded)> {
        let mut url = url.to_owned();
        // As many as a browser follows.
        for _ in 0..20 {
            if url.starts_with(ORIGIN) {
                self.tab.open(&url).await;
                url = self.tab.left_for.clone()?.url;
                continue;
            }
            let answer = self.load(&url).await;
            if answer.status == 200 {
                return Some((url, answer));
            }
            url = header(&answer, "location").to_owned();
        }
        panic!("the redirects do not end: {url}");
    }

    /// The same, for a visitor who must get in.
    async fn arrive(&mut self, url: &str) -> (String, Loaded) {
        let arrived = self.go(url).await;
        arrived.unwrap_or_else(|| panic!("{:?}: {}", self.proxy, self.tab.page.text()))
    }

    /// The same, for a visitor who must get a page of ours with these words.
    async fn meet(&mut self, url: &str, words: &str) {
        let arrived = self.go(url).await;
        assert!(arrived.is_none(), "{:?} lets the visitor in: {arrived:?}", self.proxy);
        self.tab.assert_says(words);
    }

    /// Whether the cookies open `site` at once.
    async fn is_in(&self, site: &str) -> bool {
        self.load(&format!("{site}/")).await.status == 200
    }
}

fn host_of(url: &str) -> &str {
    url.split(['/', ':']).nth(3).expect("a host")
}

pub(crate) fn protocol(sites: &[&str]) -> ClientProtocol {
    ClientProtocol::ForwardAuth(ForwardAuthChange { sites: texts(sites), ..Default::default() })
}

fn password_only(policy: &mut PolicyChange) {
    policy.second_factor = text("none");
}

/// Adds Jo, and the application `wiki`, which needs only a password.
async fn set_up(at: &Scene) {
    at.user("jo").with_password(PASSWORD).await;
    at.add_web_client("wiki", protocol(&[WIKI]), password_only).await;
}

/// Checks that administrators can read `why` among the refused requests of `wiki`.
async fn assert_noted(at: &Scene, why: &str) {
    let mut details = Vec::new();
    for node in at.nodes() {
        let notes = node.run(async |node| {
            let client = node.logins.look(|state| state.client_by_name("wiki").map(|it| it.0));
            node.logins.web.refusals.of(client.expect("the client"))
        });
        details.extend(notes.await.into_iter().map(|(note, _)| note.detail));
    }
    assert!(details.iter().any(|it| it.contains(why)), "{why}: {details:#?}");
}
