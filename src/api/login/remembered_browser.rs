//! Browsers in which people need not show their second factor again.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::wire::{Created, Items, Json, NoContent};
use crate::{BrowserView, NoFields};

operations! {
    tag: "Sessions";
    service: Sessions;

    /// Have the browser remembered, within a minute after a sign-in with a second factor.
    RememberOwnBrowser: POST "/account/browsers" {
        audience: SignedIn,
        influence: Caller,
        body: Json<NoFields>,
        answer: Created<BrowserSecret>,
    }

    /// List one's remembered browsers.
    ListOwnBrowsers: GET "/account/browsers" {
        audience: SignedIn,
        answer: Items<RememberedBrowserView>,
    }

    /// Forget one of one's remembered browsers.
    ForgetOwnBrowser: DELETE "/account/browsers/{id}" {
        audience: SignedIn,
        influence: Caller,
        path: { id: String },
        answer: NoContent,
    }

    /// List the remembered browsers of a user.
    ListBrowsers: GET "/users/{user}/browsers" {
        audience: Needs(SeeLogins),
        path: { user: String },
        answer: Items<RememberedBrowserView>,
    }

    /// Forget all remembered browsers of a user.
    ForgetBrowsers: DELETE "/users/{user}/browsers" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        answer: NoContent,
    }

    /// Forget one remembered browser of a user.
    ForgetBrowser: DELETE "/users/{user}/browsers/{id}" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String, id: String },
        answer: NoContent,
    }
}

/// What a browser keeps in order to be recognised.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct BrowserSecret {
    /// The browser's id. The secret contains it.
    pub id: String,
    /// Send it in `browsers` when the person signs in. Shown once.
    pub secret: String,
}

/// A browser that replaces the second factor of one person at one application.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RememberedBrowserView {
    /// Id.
    pub id: String,
    /// The name by which people know the application.
    pub application: String,
    /// What the browser said about itself. Absent if that is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub browser: Option<BrowserView>,
    /// The address from which it came when it was remembered.
    pub from: String,
    /// When that was.
    pub since: String,
    /// When it ends.
    pub expires: String,
    /// When it last replaced a second factor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub used: Option<String>,
}
