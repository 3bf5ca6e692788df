//! The browsers in which a person needs no second factor.

use askama::Template;
use axum::extract::Path;
use watchword_api::{ForgetOwnBrowser, ListOwnBrowsers, RememberedBrowserView};
use watchword_sign_in::{Page, PageError, PageResult, Visitor, render};

use crate::portal::hex_id::HexId;
use crate::portal::signed_in_user::PortalUser;

struct BrowserRow {
    view: RememberedBrowserView,
    name: String,
    /// Whether the visitor uses it now.
    is_current: bool,
}

#[derive(Template)]
#[template(path = "portal/browsers.html")]
struct BrowsersPage {
    page: Page,
    browsers: Vec<BrowserRow>,
}

/// Whether any browser is remembered.
pub(crate) async fn has_any(visitor: &Visitor) -> Result<bool, PageError> {
    Ok(!visitor.call(ListOwnBrowsers {}).await?.is_empty())
}

pub(crate) async fn list(PortalUser { visitor, page, .. }: PortalUser) -> PageResult {
    let row = |view: RememberedBrowserView| BrowserRow {
        name: view.browser.as_ref().map_or_else(|| view.from.clone(), |it| page.browser(it)),
        is_current: visitor.is_browser(&view.id),
        view,
    };
    let browsers = visitor.call(ListOwnBrowsers {}).await?.into_iter().map(row).collect();
    render(&BrowsersPage { page, browsers })
}

pub(crate) async fn forget(visitor: Visitor, Path(id): Path<HexId>) -> PageResult {
    PageError::optional(visitor.call(ForgetOwnBrowser { id: id.into() }).await)?;
    Ok(visitor.redirect("browsers"))
}
