//! Callbacks of providers over HTTP: the progress of a call, or an SMS from a user. Providers sign
//! them.

use std::sync::Arc;

use watchword_core::provider::Medium;

use crate::{AppError, Prompts};

/// A report of a provider.
pub struct ProviderCallback<'a> {
    /// The path of the address to which it was sent.
    pub path: &'a str,
    /// Its fields.
    pub fields: &'a [(String, String)],
    /// The provider's signature.
    pub signature: &'a str,
}

impl ProviderCallback<'_> {
    /// The value of a field.
    pub(crate) fn field(&self, name: &str) -> Option<&str> {
        self.fields.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }
}

impl Prompts {
    /// Checks that a provider for `medium` has signed `callback`. Returns the address at which
    /// phones and providers reach the nodes.
    pub(crate) fn verify_callback(
        &self,
        medium: Medium,
        callback: &ProviderCallback<'_>,
    ) -> Result<Arc<str>, AppError> {
        let (carriers, url, previous) = self.decider.look(|state| {
            (state.carriers(medium), state.settings().app_url(), state.settings().previous_url())
        });
        let servers = [Some(&url), previous.as_ref()].into_iter().flatten();
        let is_signed = servers.flat_map(|url| spellings(url)).any(|server| {
            let sent_to = format!("{server}{}", callback.path);
            self.backends.deliveries.is_signed(
                &carriers,
                &sent_to,
                callback.fields,
                callback.signature,
            )
        });
        if is_signed { Ok(url) } else { Err(AppError::Unknown) }
    }
}

/// Twilio signs some of what it sends as if the address had no port.
fn spellings(url: &str) -> [&str; 2] {
    let server = url.trim_end_matches('/');
    match server.rsplit_once(':') {
        Some((host, port)) if port.parse::<u16>().is_ok() => [server, host],
        _ => [server, server],
    }
}
