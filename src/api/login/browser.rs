//! The browser of a sign-in or a session.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::login::browser::Browser;

/// What a browser has said about itself in `User-Agent`. It helps people to recognise their own
/// sign-ins, and proves nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BrowserView {
    /// Such as `Firefox`. Absent if it is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Such as `Windows` or `iPhone`. Absent if it is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub system: Option<String>,
}

impl BrowserView {
    /// `None`: nothing is known about it.
    pub fn of(browser: Browser) -> Option<Self> {
        (browser != Browser::default()).then(|| Self {
            name: browser.name.map(|name| name.as_str().to_owned()),
            system: browser.system.map(|system| system.as_str().to_owned()),
        })
    }

    /// Both names, joined by a language's word for "on", or the one that is known.
    pub fn joined_by(&self, on: &str) -> String {
        let known: Vec<_> = self.name.iter().chain(&self.system).map(String::as_str).collect();
        known.join(&format!(" {on} "))
    }
}

/// In English, such as "Firefox on Windows".
impl fmt::Display for BrowserView {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.joined_by("on"))
    }
}
