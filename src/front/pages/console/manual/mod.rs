//! The manual, as `docs/build` renders it, and the chapter that belongs to each page.
//!
//! It is not compiled into the program, so that building the program needs no mdBook. It needs no
//! session: administrators need it most when the cluster is down and nobody can sign in.

mod book;
mod chapter;

use std::sync::Arc;
use std::{env, io};

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use tokio::sync::OnceCell;
use tokio::task::spawn_blocking;

use self::book::Book;
pub(super) use self::chapter::Chapter;
use crate::console::CONSOLE_PATH;

/// Where the manual is, below the console's path.
const PATH: &str = "/manual";
/// Where its files are, from the program's folder: `/usr/bin` leads to `/usr/share`.
const FOLDER: &str = "../share/watchword/manual";

/// Read at the first request. A failure is not kept, so the manual can be installed later.
type LazyBook = Arc<OnceCell<Book>>;

pub(super) fn router() -> Router {
    let to_start = || async { Redirect::to(&format!("{CONSOLE_PATH}{PATH}/index.html")) };
    Router::new()
        .route(PATH, get(to_start))
        .route(&format!("{PATH}/"), get(to_start))
        .route(&format!("{PATH}/{{*name}}"), get(serve))
        .with_state(LazyBook::default())
}

async fn serve(State(book): State<LazyBook>, Path(name): Path<String>) -> Response {
    match book.get_or_try_init(read_book).await {
        Ok(book) => book.response(&name),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            let text = "The manual is not installed on this node. The packages include it.\n\
                        In a source checkout, read the folder docs, or run docs/build.\n";
            (StatusCode::NOT_FOUND, text).into_response()
        }
        Err(error) => {
            tracing::warn!(%error, folder = FOLDER, "cannot read the manual beside the program");
            let text = "This node cannot read the manual. Its log has the reason.\n";
            (StatusCode::INTERNAL_SERVER_ERROR, text).into_response()
        }
    }
}

async fn read_book() -> io::Result<Book> {
    let folder = env::current_exe()?.with_file_name(FOLDER);
    spawn_blocking(move || Book::read(&folder)).await?
}
