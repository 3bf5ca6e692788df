//! The HTTP front: the API, apps, metrics and health.
//!
//! It translates, and decides nothing. `dispatch.rs` hands each operation of [`watchword_api`] to
//! [`watchword_admin`]; `app.rs` calls [`watchword_auth`]; `error.rs` translates their errors.

mod app;
mod browser;
mod caller;
mod config;
mod dispatch;
mod error;
mod export;
mod health;
mod journal;
mod metric_help;
mod origin;
mod page;
mod precondition;
mod process_metrics;
mod request;
mod route;
mod sdk;
mod server;
mod slow_answer;
mod socket;
mod upload;
mod witness;

pub use app::{
    APP_PATH, Activated, Activation, AnswerRequest, AppRequest, LoginsRequest, PushRequest,
    RemovalRequest, WaitingLogin,
};
pub use app::{router as app_router, with_pages, with_sdk};
pub use browser::for_browsers;
pub use config::{HttpsConfig, MetricsConfig};
pub use health::{Monitored, router as health_router, waiting_router, with_health};
pub use sdk::{
    ForwardingApi, InProcessApi, for_programs, forwarding_api, in_process_api, with_programs,
};
pub use server::{AlpnHandoff, HttpListener, HttpStream, Server, tls};
pub use socket::router as admin_router;
pub use upload::{Uploads, with_uploads};
pub use witness::router as witness_router;
