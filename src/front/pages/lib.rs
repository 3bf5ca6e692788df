//! Pages for people: the portal, and the console for administrators and help desks.
//!
//! Both are clients of the API for programs, and have no rights but those of the person who is signed in.
//! Inside a node they call the API in the process. In a perimeter network the portal calls it over HTTPS,
//! so that host needs no key and keeps no data.
//!
//! Everything works without script. The modules beside `portal` and `console` are what the two share:
//! the way to the nodes, the sign-in, the guards and the files.

mod answer;
mod colour;
mod console;
mod file;
mod guard;
mod nodes;
mod page;
mod portal;
mod qr;
mod remote;
mod sign_in;
mod trouble;
mod visitor;
mod words;

use std::sync::Arc;

use axum::Router;
use axum::http::StatusCode;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::routing::{get, post};
pub use console::{CONSOLE_FORM_BYTES_MAX, CONSOLE_PATH, console, console_pages};
pub use nodes::{Ask, Nodes};
pub use portal::{PORTAL_FORM_BYTES_MAX, PORTAL_PATH, portal};
pub use remote::Remote;

/// The portal or the console.
#[derive(Clone)]
pub(crate) struct Site {
    /// The path below which it is served.
    root: &'static str,
    nodes: Nodes,
    look: Arc<page::Look>,
}

impl Site {
    fn new(root: &'static str, nodes: Nodes) -> Self {
        Self { root, nodes, look: Arc::default() }
    }

    fn is_portal(&self) -> bool {
        self.root == PORTAL_PATH
    }

    /// These pages, with the sign-in, the guards and the files.
    fn serve(self, pages: Router<Self>) -> Router {
        let pages = pages
            .route("/sign-in", post(sign_in::begin))
            .route("/sign-in/next", get(sign_in::next).post(sign_in::answer))
            .route("/sign-out", post(sign_in::sign_out))
            .fallback(StatusCode::NOT_FOUND)
            .layer(from_fn(guard::check))
            .layer(from_fn_with_state(self.clone(), trouble::explain));
        pages.merge(file::router()).with_state(self)
    }
}
