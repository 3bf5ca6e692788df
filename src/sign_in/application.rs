//! A sign-in to a web application. Each request of an application has a path of its own below the site,
//! with its own cookies. So two tabs never mix their sign-ins, and each returns to its own application.

use std::sync::Arc;

use axum::response::Response;
use watchword_api::{PageStep, SignIn};
use watchword_base::sender::Sender;

use crate::page::PageResult;
use crate::step::second_factor::PromptAnswer;
use crate::step::session;
use crate::visitor::Visitor;

/// The request for which somebody signs in. A front adds it to the extensions of each request below
/// its `root`.
#[derive(Clone)]
pub struct ApplicationVisit {
    /// Takes the place of the site's path in links and cookies.
    pub root: Arc<str>,
    /// The id of the application.
    pub id: Arc<str>,
    /// The name by which people know it.
    pub name: Arc<str>,
    /// Whether its protocol can tell it that nobody has signed in.
    pub takes_refusal: bool,
    /// The two letters of the language that it asks for. The visitor's own choice wins.
    pub language: Option<Arc<str>>,
}

impl Visitor {
    /// The id of the application, if the site is for applications. Without a request of one, it is an id
    /// that none has: such a site must never sign somebody in to the console.
    pub(crate) fn application_id(&self) -> Option<String> {
        let id = || self.application.as_ref().map(|it| it.id.to_string()).unwrap_or_default();
        self.site.profile.is_for_applications().then(id)
    }

    /// The secret of the session, if a new one for applications replaces it.
    pub(crate) fn replaced_session(&self) -> Option<String> {
        self.secret.clone().filter(|_| self.site.profile.is_for_applications())
    }

    /// The secret of the session. It is not checked.
    pub fn session(&self) -> Option<&str> {
        self.secret.as_deref()
    }

    /// The secrets under which the browser was remembered.
    pub fn remembered_secrets(&self) -> &[String] {
        &self.browser.secrets
    }

    /// Where the browser is.
    pub fn sender(&self) -> Sender {
        self.from
    }

    /// What the browser says about itself.
    pub fn user_agent(&self) -> &str {
        self.user_agent.as_ref().and_then(|agent| agent.to_str().ok()).unwrap_or_default()
    }

    /// Asks for the second factor of somebody whose first one the ticket in `step` shows.
    ///
    /// # Errors
    /// When no node answers.
    pub async fn begin_with_ticket(&self, step: PageStep) -> PageResult {
        let page = Some(PageStep { begins: true, ..step });
        let begun = session::send(self, SignIn { page, ..SignIn::default() }).await?;
        session::next_page(self, Some(begun), &PromptAnswer::default()).await
    }

    /// Leads to the first page of the request, which says `why` its sign-in has ended. Only that page
    /// knows whether the next one begins with the password.
    pub(crate) fn start_over(&self, why: &str) -> Response {
        let mut response = self.set_notice(self.redirect(""), Some(why));
        self.forget_question(&mut response);
        self.keep_only_username(&mut response);
        response
    }

    /// The name of the person who has last given a right password for this request. May be empty.
    pub fn last_username(&self) -> &str {
        &self.pending.username
    }

    /// Has the browser forget the secret of its session.
    pub fn forget_session(&self, response: Response) -> Response {
        self.clear_session(response)
    }
}
