//! The session that a browser shows.

use std::sync::Arc;

use smol_str::SmolStr;
use watchword_base::clock;
use watchword_core::access::Access;
use watchword_core::command::SkipPrompt;
use watchword_core::id::AccessId;
use watchword_core::login::browser::Browser;
use watchword_core::state::State;

use super::digest;
use crate::Error;
use crate::web::WebTokens;

/// A browser that asks for a web application.
#[derive(Clone, Default)]
pub struct WebVisitor {
    /// The secret of its session. It is not checked.
    pub session: Option<String>,
    /// The secrets under which it was remembered, for any user and client.
    pub remembered: Vec<String>,
    /// Its address.
    pub remote: SmolStr,
    /// What it says about itself.
    pub browser: Browser,
    /// Whether a refusal leads it to a page that asks again. Only that one is recorded.
    pub asks_again: bool,
    /// Whether it can be shown a campaign's prompt before it enters.
    pub takes_prompt: bool,
}

/// The open session for web applications that has this secret.
pub(super) fn session_with(state: &State, secret: &str) -> Option<(AccessId, Arc<Access>)> {
    let id = secret.split('_').nth(1)?.parse().ok()?;
    let access = state.valid_access(id, clock::now())?;
    (access.digest == digest(secret) && access.web.is_some()).then(|| (id, access.clone()))
}

impl WebTokens {
    /// The open session for web applications that has this secret.
    ///
    /// # Errors
    /// When no fresh state can be read.
    pub async fn web_session(
        &self,
        secret: &str,
    ) -> Result<Option<(AccessId, Arc<Access>)>, Error> {
        Ok(self.decider.find(|state| session_with(state, secret)).await?)
    }

    /// Records that the user of that session has put a campaign's prompt off.
    ///
    /// # Errors
    /// When it cannot be recorded.
    pub async fn skip_prompt(&self, secret: &str) -> Result<(), Error> {
        let session = self.web_session(secret).await?;
        if let Some(user) = session.and_then(|(_, session)| session.person()) {
            // A refusal says that there is no prompt any more.
            self.decider.propose(SkipPrompt { user }.into()).await?;
        }
        Ok(())
    }
}
