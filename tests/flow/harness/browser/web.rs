//! A browser without script that web applications send to the nodes, and these applications' own calls.
//! Each request goes to the next node that runs.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};
use std::rc::Rc;

use axum::body::Body;
use axum::http::header::{ACCEPT, CONTENT_TYPE, COOKIE, LOCATION, REFRESH, SET_COOKIE};
use axum::http::{HeaderMap, Request};
use watchword_api::SSO_PATH;
use watchword_base::sender::Sender;

use crate::harness::{Front, Html, Loaded, Scene, User};

/// The value for the setting `app.url`.
pub(crate) const ORIGIN: &str = "https://mfa.example.org";
const SENDER: Sender = Sender::At(IpAddr::V4(Ipv4Addr::new(192, 0, 2, 80)));

impl Scene {
    /// Has this node answer one request for single sign-on or the portal. It comes from 192.0.2.80,
    /// unless it has a [`Sender`].
    pub(crate) async fn serve_web(&self, mut request: Request<Body>) -> Loaded {
        request.extensions_mut().get_or_insert(SENDER);
        self.serve_front(Front::Sso, request).await
    }

    /// Starts a browser with one tab.
    pub(crate) fn web_tab(&self) -> WebTab {
        let (profile, address, headers, page, left_for) = Default::default();
        let scene = self.clone();
        WebTab { scene, profile, sender: SENDER, address, status: 0, headers, page, left_for }
    }
}

/// What all tabs of a browser share.
#[derive(Default)]
struct Profile {
    /// The values of cookies, by path and name.
    cookies: RefCell<BTreeMap<(String, String), String>>,
    requests: Cell<usize>,
}

/// A tab. Its clone is another tab of the same browser.
#[derive(Clone)]
pub(crate) struct WebTab {
    scene: Scene,
    profile: Rc<Profile>,
    /// Where its requests come from.
    pub(crate) sender: Sender,
    /// The path and query of the last page at the nodes.
    pub(crate) address: String,
    pub(crate) status: u16,
    pub(crate) headers: HeaderMap,
    pub(crate) page: Html,
    /// The request with which the browser has left for another site.
    pub(crate) left_for: Option<Departure>,
}

/// A request for an application.
#[derive(Clone, Debug)]
pub(crate) struct Departure {
    /// The whole address.
    pub(crate) url: String,
    pub(crate) is_post: bool,
    /// The fields of the form, or else of the query.
    pub(crate) fields: BTreeMap<String, String>,
}

impl WebTab {
    /// Follows a link on another site. `address` is a path at the nodes, or begins with [`ORIGIN`].
    pub(crate) async fn open(&mut self, address: &str) {
        self.go(address, None, true).await;
    }

    /// Sends a form of another site. It comes without cookies.
    pub(crate) async fn post_from_elsewhere(&mut self, address: &str, fields: &[(&str, &str)]) {
        self.go(address, Some(serde_urlencoded::to_string(fields).expect("a form")), false).await;
    }

    /// Sends these fields as a script of the page does.
    pub(crate) async fn post(&mut self, address: &str, fields: &[(&str, &str)]) {
        self.go(address, Some(serde_urlencoded::to_string(fields).expect("a form")), true).await;
    }

    /// Presses the button with this label, after something was `typed` into its form.
    pub(crate) async fn press(&mut self, label: &str, typed: &[(&str, &str)]) {
        let with_button = |form: Html| {
            let button = form.all("button").into_iter().find(|button| button.text() == label)?;
            Some((form, button))
        };
        let found = self.page.all("form").into_iter().find_map(with_button);
        let (form, button) = found.unwrap_or_else(|| panic!("no {label}: {}", self.page.text()));
        let mut fields = form.values();
        fields.retain(|(name, _)| typed.iter().all(|(other, _)| name != other));
        fields.extend(typed.iter().map(|&(name, value)| (name.to_owned(), value.to_owned())));
        fields.extend(button.has("name").then(|| (button.get("name"), button.get("value"))));
        let actions = [button.get("formaction"), form.get("action"), self.address.clone()];
        let action = actions.into_iter().find(|action| !action.is_empty()).expect("an address");
        self.go(&action, Some(serde_urlencoded::to_string(fields).expect("a form")), true).await;
    }

    /// Fills in the first page of a sign-in.
    pub(crate) async fn type_password(&mut self, name: &str, password: &str) {
        self.press("Continue", &[("username", name), ("password", password)]).await;
    }

    /// Answers the page that asks for a code with that of `user` at this counter.
    pub(crate) async fn type_passcode(&mut self, user: &User, counter: u64) {
        self.type_answer(&user.passcode(counter)).await;
    }

    /// Answers the page that asks for a code.
    pub(crate) async fn type_answer(&mut self, answer: &str) {
        let form =
            self.page.all("form").into_iter().find(|form| form.0.contains("name=\"answer\""));
        let form = form.unwrap_or_else(|| panic!("no code is asked for: {}", self.page.text()));
        let label = form.all("button").into_iter().find(|it| !it.has("name")).expect("a button");
        self.press(&label.text(), &[("answer", answer)]).await;
    }

    /// The request with which the browser has left.
    #[track_caller]
    pub(crate) fn departure(&self) -> Departure {
        self.left_for.clone().unwrap_or_else(|| panic!("the browser stays: {}", self.page.text()))
    }

    #[track_caller]
    pub(crate) fn assert_says(&self, words: &str) {
        let text = self.page.text();
        assert!(self.left_for.is_none(), "the browser has left for {:?}", self.left_for);
        assert!(text.contains(words), "{words:?} is not in: {text}");
    }

    /// The value of the cookie that all requests of applications share.
    pub(crate) fn cookie(&self, name: &str) -> Option<String> {
        self.profile.cookies.borrow().get(&(SSO_PATH.to_owned(), name.to_owned())).cloned()
    }

    async fn go(&mut self, address: &str, mut form: Option<String>, mut has_cookies: bool) {
        let mut address = address.to_owned();
        self.left_for = None;
        for _ in 0..10 {
            let path = address.strip_prefix(ORIGIN).unwrap_or(&address).to_owned();
            if !path.starts_with('/') {
                let query = address.split_once('?').unwrap_or_default().1;
                let fields = serde_urlencoded::from_str(query).expect("a query");
                self.left_for = Some(Departure { url: address, is_post: false, fields });
                return;
            }
            let Loaded { status, headers, text, .. } =
                self.ask(&path, form.take(), has_cookies).await;
            (self.address, self.status, self.headers, self.page) =
                (path, status, headers, Html(text));
            has_cookies = true;
            let header = |name| self.headers.get(name).map(|it| it.to_str().expect("an address"));
            match header(LOCATION).or_else(|| header(REFRESH)?.strip_prefix("0;url=")) {
                Some(next) => address = next.to_owned(),
                None => {
                    let form = self.page.all("form").into_iter().find(|it| it.get("id") == "reply");
                    self.left_for = form.map(|form| Departure {
                        url: form.get("action"),
                        is_post: true,
                        fields: form.values().into_iter().collect(),
                    });
                    return;
                }
            }
        }
        panic!("the redirections do not end: {address}");
    }

    async fn ask(&self, path: &str, form: Option<String>, has_cookies: bool) -> Loaded {
        let cookies = self.profile.cookies.borrow().clone();
        let cookies =
            cookies.iter().rev().filter(|((root, _), _)| has_cookies && path.starts_with(root));
        let cookies: Vec<_> = cookies.map(|((_, name), value)| format!("{name}={value}")).collect();
        let request = Request::builder()
            .method(if form.is_some() { "POST" } else { "GET" })
            .uri(path)
            .extension(self.sender)
            .header(ACCEPT, "text/html")
            .header(COOKIE, cookies.join("; "))
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            .header("sec-fetch-site", if has_cookies { "same-origin" } else { "cross-site" })
            .body(Body::from(form.unwrap_or_default()));
        let number = self.profile.requests.replace(self.profile.requests.get() + 1);
        let mut nodes = self.scene.nodes();
        nodes.retain(|node| node.host().running.borrow().is_some());
        let node = &nodes[number % nodes.len()];
        let answer = node.serve_web(request.expect("a request")).await;
        for line in answer.headers.get_all(SET_COOKIE) {
            let line = line.to_str().expect("a cookie");
            let (name, value) =
                line.split(';').next().and_then(|it| it.split_once('=')).expect("a name");
            let root = line.split("; ").find_map(|part| part.strip_prefix("Path=")).unwrap_or("/");
            let (key, mut cookies) =
                ((root.to_owned(), name.to_owned()), self.profile.cookies.borrow_mut());
            match value {
                "" => cookies.remove(&key),
                value => cookies.insert(key, value.to_owned()),
            };
        }
        answer
    }
}
