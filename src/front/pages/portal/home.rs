//! The first page: a person's methods, and what happened lately.

use askama::Template;
use axum::extract::Query;
use serde::Deserialize;
use watchword_api::{AccountView, MethodKind, Offer};
use watchword_sign_in::{
    CampaignNotice, PASSWORD_CHANGED, Page, PageResult, SiteProfile, Visitor, english, render,
};

use crate::portal::activity::{LoginRow, logins};
use crate::portal::application::Applications;
use crate::portal::method::OwnMethod;
use crate::portal::profile::Portal;
use crate::portal::signed_in_user::{AccountExt, PortalUser};
use crate::portal::{lost_methods, way_back};

/// Sign-ins on this page.
const LOGINS: usize = 3;

#[derive(Template)]
#[template(path = "portal/account.html")]
struct HomePage {
    page: Page,
    account: AccountView,
    methods: Vec<OwnMethod>,
    logins: Vec<LoginRow>,
    has_browsers: bool,
    /// The sign-in page that has sent the person here.
    way_back: Option<String>,
    /// The applications that take none of the methods. May be empty.
    closed: String,
}

impl HomePage {
    fn comes_from_web_application(&self) -> bool {
        self.way_back.as_deref().is_some_and(way_back::is_of_web_application)
    }

    fn is_newest_limited(&self) -> bool {
        self.account.methods.last().is_some_and(|method| !method.limits.is_empty())
    }

    fn has_only_passkeys(&self) -> bool {
        let passkeys = self.account.methods.iter().filter(|it| it.kind == MethodKind::Passkey);
        passkeys.count() == self.account.everyday()
    }
}

/// What the page before has done.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct LastAction {
    done: String,
}

impl LastAction {
    pub(crate) fn is(&self, action: &str) -> bool {
        self.done == action
    }

    /// `page`, which says what was done to `account`.
    pub(crate) fn show_on(&self, mut page: Page, account: &AccountView) -> Page {
        if self.is("lost") {
            page.notice = Some(lost_methods::notice(&page, account));
            return page;
        }
        page.with_notice(self.notice().filter(|_| !self.done.starts_with("ended")))
    }

    pub(crate) fn notice(&self) -> Option<&'static str> {
        Some(match self.done.as_str() {
            "added" => english("Your new sign-in method is ready to use."),
            "limited" => english(
                "Your passkey has been added, but it does not work everywhere. See the details below.",
            ),
            "verified" => english("Your call is verified. The help desk can now continue."),
            "removed" => english("The method has been removed."),
            "lost-signed-out" => english(
                "You have been signed out everywhere. Whoever has your SIM card gets your text messages and calls until your carrier blocks it.",
            ),
            "changed" => english("Your changes have been saved."),
            "codes" => english("Your new recovery codes are ready to use."),
            "same-number" => english(
                "Nothing has changed. Text messages and calls will reach your new phone at the same number.",
            ),
            "password" => PASSWORD_CHANGED,
            "ended" => english("You have been signed out. Sign in again."),
            "ended-at-report" => english(
                "You have been signed out. If you have just reported a sign-in, your account may be blocked. Contact your help desk if you cannot sign in.",
            ),
            _ => return None,
        })
    }
}

/// The account, or the sign-in.
pub(crate) async fn home(visitor: Visitor, Query(last_action): Query<LastAction>) -> PageResult {
    if !visitor.has_session() {
        let invited = visitor.invitation().await?.map(|it| it.username).unwrap_or_default();
        let page = visitor.page().await.with_notice(last_action.notice());
        return Portal.sign_in_form(page, &invited);
    }
    let PortalUser { visitor, account, page } = PortalUser::of(visitor).await?;
    if account.everyday() == 0 {
        return Ok(visitor.redirect(match last_action.done.as_str() {
            "lost" => "add?done=lost",
            "password" => "add?done=password",
            _ => "add",
        }));
    }
    let mut methods = OwnMethod::all(&page, &account);
    let mut logins = logins(&visitor, &page, &methods).await?;
    // The nodes have only the latest uses in memory. A person's own sign-ins reach further back.
    for method in methods.iter_mut().filter(|method| method.view.used.is_none()) {
        let latest = logins.iter().find(|login| method.has_let_in(&login.view));
        method.view.used = latest.map(|login| login.view.time.clone());
    }
    let closed = Applications::of(&visitor).await?.needing_a_method(&account, &logins);
    logins.truncate(LOGINS);
    let page = match last_action.done == "ending-bypass" && account.bypass_until.is_none() {
        true => page.with_needless_form(english(
            "Your one-time sign-in without your phone has already ended. There is nothing to cancel.",
        )),
        false => last_action.show_on(page, &account),
    };
    let way_back = way_back::address(&visitor).await?;
    let has_browsers = crate::portal::browsers::has_any(&visitor).await?;
    render(&HomePage { page, account, methods, logins, has_browsers, way_back, closed })
}
