//! AD FS farms: the adapter's files, and the way back from the portal.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::wire::{Download, Json};

operations! {
    tag: "Applications";
    service: Applications;

    /// Download the AD FS adapter as a zip file, with its configuration and without a key.
    DownloadAdapter: GET "/applications/{name}/adapter" {
        audience: Needs(SeeClients),
        path: { name: String },
        answer: Download,
    }

    /// Check whether the portal may lead people back to an address.
    CheckReturnAddress: GET "/portal/return" {
        audience: Anybody,
        query: ReturnAddress,
        answer: Json<ReturnView>,
    }
}

/// An AD FS farm.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct AdfsClientChange {
    /// The name of the federation service, such as `fs.example.org`, or an address at it.
    pub federation_service: Option<String>,
    /// Whether AD FS always checks the password first. Only then can a bypass or a rule of the
    /// policy replace the second factor.
    pub after_password: Option<bool>,
}

/// An AD FS farm, as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct AdfsClientView {
    /// The name of the federation service.
    pub federation_service: String,
    /// Whether AD FS always checks the password first.
    pub after_password: bool,
}

/// The page from which somebody has come to the portal.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ReturnAddress {
    /// Its address.
    pub url: String,
}

/// Whether the portal may lead back to a page.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ReturnView {
    /// Whether it is a sign-in page of one of the applications.
    pub allowed: bool,
}
