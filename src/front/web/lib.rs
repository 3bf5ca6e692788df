//! The HTTP front: administration, apps, metrics and health.
//!
//! Handlers translate and decide nothing. Each calls one function of [`watchword_admin`], or of
//! [`watchword_auth`] for apps. `error.rs` translates the errors.

mod api;
mod app;
mod asked;
mod config;
mod error;
mod health;
mod journal;
mod origin;
mod page;
mod request;
mod route;
mod sdk;
mod server;

pub use api::router as admin_router;
pub use app::{
    APP_PATH, Activated, Activation, Answering, AppRequest, Asking, WaitingLogin, Waking,
};
pub use app::{router as app_router, with_pages, with_sdk};
pub use config::{HttpsConfig, MetricsConfig};
pub use error::ErrorBody;
pub use health::router as health_router;
pub use sdk::{Inside, SDK_PATH, inside, without_nulls};
pub use server::{Beside, HttpListener, HttpStream, Server, tls};
