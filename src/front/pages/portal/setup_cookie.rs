//! What the page of a method's setup shows. The nodes tell its secrets once and this host keeps nothing, so
//! the browser does. Then the page has an address of its own, and Back and reload work.

use axum::http::HeaderMap;
use axum::response::Response;
use data_encoding::BASE64URL_NOPAD;
use serde::{Deserialize, Serialize};
use watchword_api::EnrolmentView;
use watchword_sign_in::{PageError, PageResult, Visitor, cookies};

use crate::portal::PORTAL_PATH;

const NAME: &str = "watchword-setup";
/// Browsers drop cookies above 4,096 bytes, and no code is nearly as long.
const TYPED_CHARS_MAX: usize = 64;

/// Only the page of its enrolment gets it. It ends when the method is added, or the browser closes.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct SetupCookie {
    /// Other hosts of the domain can set cookies, too, but do not know this.
    enrolment: String,
    code: Option<String>,
    url: Option<String>,
    key: Option<String>,
    uri: Option<String>,
    /// The code that the user has last sent. `None`: the form was not sent yet.
    pub(crate) typed: Option<String>,
    /// Whether that code was used before.
    pub(crate) is_used: bool,
}

impl SetupCookie {
    /// The secrets of an enrolment that has just begun.
    pub(crate) fn new(enrolment: &EnrolmentView) -> Self {
        let EnrolmentView { id, code, url, key, uri, .. } = enrolment.clone();
        Self { enrolment: id, code, url, key, uri, ..Self::default() }
    }

    /// What the browser has for `enrolment`. Another browser has no secrets.
    pub(crate) fn read(headers: &HeaderMap, enrolment: &EnrolmentView) -> Self {
        let decode = |text: &str| {
            serde_json::from_slice::<Self>(&BASE64URL_NOPAD.decode(text.as_bytes()).ok()?).ok()
        };
        let own = cookies(headers, NAME).filter_map(decode).find(|it| it.enrolment == enrolment.id);
        own.unwrap_or_else(|| Self::new(enrolment))
    }

    /// The same after the user has sent this code.
    pub(crate) fn with_typed(self, typed: &str) -> Self {
        Self { typed: Some(typed.chars().take(TYPED_CHARS_MAX).collect()), ..self }
    }

    /// `enrolment` with its secrets.
    pub(crate) fn complete(self, enrolment: EnrolmentView) -> EnrolmentView {
        let Self { code, url, key, uri, .. } = self;
        EnrolmentView { code, url, key, uri, ..enrolment }
    }

    pub(crate) fn keep(&self, visitor: &Visitor, mut response: Response) -> PageResult {
        let value = BASE64URL_NOPAD.encode(&serde_json::to_vec(self).map_err(PageError::internal)?);
        visitor.set_cookie_at(&mut response, &path(&self.enrolment), (NAME, &value), None);
        Ok(response)
    }

    pub(crate) fn forget(visitor: &Visitor, mut response: Response, enrolment: &str) -> Response {
        visitor.set_cookie_at(&mut response, &path(enrolment), (NAME, ""), Some(0));
        response
    }
}

fn path(enrolment: &str) -> String {
    format!("{PORTAL_PATH}/add/try/{enrolment}")
}
