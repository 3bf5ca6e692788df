//! A tab of a browser without script, behind a balancer. Each request goes to the next node, and
//! every other one through a host in a DMZ.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use axum::body::Body;
use axum::http::Request;
use axum::http::header::{CONTENT_TYPE, COOKIE, LOCATION, REFERER, SET_COOKIE};
use tokio::time::sleep;
use watchword_front_pages::{CONSOLE_PATH, PORTAL_PATH};

use super::html::Html;
use super::{Loaded, Pages};
use crate::harness::scene::Scene;

const USER_AGENT: &str =
    "Mozilla/5.0 (Windows NT 10.0; Win64; x64; rv:128.0) Gecko/20100101 Firefox/128.0";

/// A request, as a reload repeats it. Its addresses begin behind the path of the site.
#[derive(Clone, Debug, Default)]
pub(crate) struct Visit {
    pub(crate) path: String,
    pub(crate) form: Option<String>,
    referrer: String,
}

/// What all tabs of a browser share.
#[derive(Default)]
struct Profile {
    cookies: RefCell<BTreeMap<String, String>>,
    requests: Cell<usize>,
}

/// A tab. Its clone is another tab of the same browser.
#[derive(Clone)]
pub(crate) struct Tab {
    scene: Scene,
    is_console: bool,
    profile: Rc<Profile>,
    /// How long each request and each answer is on its way.
    pub(crate) delay: Duration,
    /// The request that the page answers.
    pub(crate) visit: Visit,
    pub(crate) status: u16,
    pub(crate) page: Html,
}

impl Scene {
    /// Starts a browser with one tab.
    pub(crate) fn tab(&self, pages: Pages) -> Tab {
        Tab {
            scene: self.clone(),
            is_console: matches!(pages, Pages::Console),
            profile: Rc::default(),
            delay: Duration::ZERO,
            visit: Visit::default(),
            status: 0,
            page: Html::default(),
        }
    }
}

impl Tab {
    fn root(&self) -> &'static str {
        if self.is_console { CONSOLE_PATH } else { PORTAL_PATH }
    }

    /// The request for an address on this page, perhaps with a form.
    pub(crate) fn to(&self, address: &str, form: Option<String>) -> Visit {
        let path = if address.is_empty() { &self.visit.path } else { address };
        // `/administrators` begins like the console's root, too.
        let behind =
            path.strip_prefix(self.root()).filter(|it| !it.starts_with(char::is_alphabetic));
        let path = behind.unwrap_or(path).to_owned();
        Visit { path, form, referrer: self.visit.path.clone() }
    }

    /// Opens a page.
    pub(crate) async fn open(&mut self, address: &str) {
        self.go(self.to(address, None)).await;
    }

    /// Sends the last request again.
    pub(crate) async fn reload(&mut self) {
        self.go(self.visit.clone()).await;
    }

    /// Sends a request, and shows the page to which it leads.
    pub(crate) async fn go(&mut self, mut visit: Visit) {
        for _ in 0..10 {
            let answer = self.ask(&visit).await;
            for line in answer.headers.get_all(SET_COOKIE) {
                let pair = line.to_str().ok().and_then(|it| it.split(';').next()?.split_once('='));
                let (name, value) = pair.expect("a cookie");
                self.profile.cookies.borrow_mut().insert(name.to_owned(), value.to_owned());
            }
            let Some(to) = answer.headers.get(LOCATION) else {
                (self.visit, self.status, self.page) = (visit, answer.status, Html(answer.text));
                return;
            };
            let next = self.to(to.to_str().expect("an address"), None);
            visit = Visit { referrer: visit.referrer, ..next };
        }
        panic!("the redirections do not end: {visit:?}");
    }

    /// Sends a request, and takes no notice of the answer: the next click has come first.
    pub(crate) async fn ask(&self, visit: &Visit) -> Loaded {
        let cookies = self.profile.cookies.borrow().clone();
        let cookies: Vec<_> = cookies.iter().map(|(name, it)| format!("{name}={it}")).collect();
        let encoding = match visit.form.as_ref().is_some_and(|form| form.starts_with("--part\r\n"))
        {
            true => "multipart/form-data; boundary=part",
            false => "application/x-www-form-urlencoded",
        };
        let request = Request::builder()
            .method(if visit.form.is_some() { "POST" } else { "GET" })
            .uri(&visit.path)
            .header(COOKIE, cookies.join("; "))
            .header(REFERER, format!("https://mfa.example.org{}{}", self.root(), visit.referrer))
            .header(CONTENT_TYPE, encoding)
            .header("user-agent", USER_AGENT)
            .header("sec-fetch-site", "same-origin")
            .body(Body::from(visit.form.clone().unwrap_or_default()));
        let number = self.profile.requests.replace(self.profile.requests.get() + 1);
        let pages = match (self.is_console, number % 2) {
            (true, _) => Pages::Console,
            (false, 0) => Pages::Portal,
            (false, _) => Pages::PortalInDmz,
        };
        let node = self.scene.node(number % self.scene.nodes().len());
        sleep(self.delay).await;
        let answer = node.serve(pages, request.expect("a request")).await;
        sleep(self.delay).await;
        answer
    }
}
