//! New recovery codes. They count only when the person has saved them, so no reload and no closed
//! tab leaves somebody without codes.

use askama::Template;
use axum::extract::{Path, Query};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use watchword_api::{CodeDraft, DraftOwnCodes, KeepCodeDraft, Offer, ShowCodeDraft};
use watchword_sign_in::{MessagePage, Page, PageError, PageResult, Visitor, english, render};

use crate::portal::hex_id::HexId;
use crate::portal::home::LastAction;
use crate::portal::signed_in_user::{AccountExt, ConfirmedUser, PortalUser};

#[derive(Template)]
#[template(path = "portal/codes.html")]
struct CodesPage {
    page: Page,
    has_codes: bool,
}

pub(crate) async fn explain(
    ConfirmedUser(PortalUser { account, page, .. }): ConfirmedUser,
    Query(last_action): Query<LastAction>,
) -> PageResult {
    account.check(Offer::Codes)?;
    let page = page.with_notice(last_action.notice());
    render(&CodesPage { page, has_codes: account.has(Offer::Codes) })
}

pub(crate) async fn begin(visitor: Visitor) -> PageResult {
    let draft = visitor.call(DraftOwnCodes {}).await?;
    Ok(visitor.redirect(&format!("codes/{}", draft.id)))
}

#[derive(Template)]
#[template(path = "portal/new_codes.html")]
struct NewCodesPage {
    page: Page,
    draft: CodeDraft,
    username: String,
    has_codes: bool,
}

impl NewCodesPage {
    /// The codes for a file or a password manager, with what they are for.
    fn text(&self) -> String {
        let head = [
            format!("{} · {}", self.page.say("Recovery codes"), self.page.name()),
            format!("{} {}", self.page.say("Account:"), self.username),
            self.page.say("Each code works once."),
        ];
        format!("{}\r\n\r\n{}\r\n", head.join("\r\n"), self.draft.codes.join("\r\n"))
    }

    /// The same as an address, so that saving needs neither script nor another second factor.
    fn file(&self) -> String {
        let text = self.text();
        format!("data:text/plain;charset=utf-8,{}", utf8_percent_encode(&text, NON_ALPHANUMERIC))
    }
}

pub(crate) async fn show(
    Path(id): Path<HexId>,
    PortalUser { visitor, account, page }: PortalUser,
) -> PageResult {
    match PageError::optional(visitor.call(ShowCodeDraft { id: id.into() }).await)? {
        Some(draft) if draft.codes.is_empty() => Ok(visitor.redirect("?done=codes")),
        Some(draft) => {
            let has_codes = account.has(Offer::Codes);
            render(&NewCodesPage { page, draft, username: account.username, has_codes })
        }
        None => expired(page),
    }
}

pub(crate) async fn keep(
    Path(id): Path<HexId>,
    PortalUser { visitor, page, .. }: PortalUser,
) -> PageResult {
    match PageError::optional(visitor.call(KeepCodeDraft { id: id.into() }).await)? {
        Some(()) => Ok(visitor.redirect("?done=codes")),
        None => expired(page),
    }
}

fn expired(page: Page) -> PageResult {
    let text = english("These codes do not work. Discard them, and get new ones.");
    render(&MessagePage::new(page, english("These codes have expired"), text).leading_to("codes"))
}
