//! The one sign-in for browsers, and what every page needs around it.
//!
//! A front describes itself by a [`SiteProfile`], and passes its pages to [`Site::serve`]. It gets
//! the pages for password and second factor, the cookie of the session, the check against forms of
//! other sites and forms that are sent twice, the pages for errors and the shared files. Its
//! handlers take a [`Visitor`], in whose name they call the API, and its templates extend
//! `templates/base.html`.
//!
//! This crate keeps nothing and decides nothing: it is a client of the API. So it also runs on a
//! host in a DMZ. It knows none of the fronts that use it.

mod api_client;
mod application;
mod campaign;
mod colour;
mod error_page;
mod form;
mod page;
mod page_calls;
mod refusal;
mod site;
mod slow_page;
mod static_file;
mod step;
mod visitor;

pub use api_client::{NodeApi, SendRequest};
pub use application::ApplicationVisit;
pub use campaign::CampaignNotice;
pub use error_page::{FailedRequest, PageError};
pub use page::{MessagePage, Page, PageResult, render, render_as};
pub use refusal::{
    ACCESS_PASS_REQUIRED, NO_USABLE_METHOD, PASSKEY_REQUIRED, STRONGER_METHOD_REQUIRED,
};
pub use site::{Site, SiteProfile};
pub use slow_page::keep_alive;
pub use static_file::StaticFile;
pub use step::need::passkey_rule;
pub use step::new_password::{PASSWORD_CHANGED, password_mismatch};
pub use step::second_factor::{PromptAnswer, PromptQuery, SecondFactorPrompt};
pub use step::setback::Setback;
pub use visitor::{Visitor, cookie, cookies, session_secret};
pub use watchword_base::language::{Translation, english};
