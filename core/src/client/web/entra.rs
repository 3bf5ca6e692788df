//! Microsoft Entra, which checks the first factor and asks Watchword for the second (External MFA).

use std::sync::Arc;

use super::{check_list, check_name, check_origin, invalid};
use crate::command::Violation;
use crate::directory::Trust;

/// An external authentication method in Entra.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EntraClient {
    /// The `client_id` that Entra sends. It is the audience of our tokens.
    pub client_id: Arc<str>,
    /// The id of the app registration, in lower case. It is the audience of Entra's hints.
    pub app_id: Arc<str>,
    /// The ids of the tenants whose users may sign in, in lower case.
    pub tenants: Arc<[Arc<str>]>,
    /// The origin of Microsoft's cloud, such as `https://login.microsoftonline.com`. Its keys are
    /// fetched there, and answers go there.
    pub authority: Arc<str>,
    /// How nodes check the certificate of that host.
    pub trust: Trust,
}

impl EntraClient {
    pub(super) fn check(&self) -> Result<(), Violation> {
        check_name("a client ID", &self.client_id).map_err(Violation::at("client_id"))?;
        check_origin(&self.authority).map_err(Violation::at("cloud"))?;
        if !self.authority.starts_with("https://") {
            return Err(Violation::new(
                "cloud",
                "the Microsoft cloud URL must start with https://",
            ));
        }
        if self.tenants.is_empty() {
            return Err(Violation::new(
                "tenants",
                "an Entra application requires at least one tenant ID",
            ));
        }
        check_guid("an app ID", &self.app_id).map_err(Violation::at("app_id"))?;
        check_list("tenants", &self.tenants, |tenant| check_guid("a tenant ID", tenant))
            .map_err(Violation::at("tenants"))
    }
}

/// Whether `text` is a GUID as Entra writes it: in lower case, and without braces.
pub fn is_guid(text: &str) -> bool {
    let is_hex = text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f' | b'-'));
    is_hex && text.split('-').map(str::len).eq([8, 4, 4, 4, 12])
}

pub(crate) fn check_guid(what: &str, text: &str) -> Result<(), String> {
    match is_guid(text) {
        true => Ok(()),
        false => invalid(&format!(
            "{text:?} is not {what}; expected a GUID such as aaaabbbb-0000-cccc-1111-dddd2222eeee"
        )),
    }
}
