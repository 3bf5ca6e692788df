//! Where somebody signs in: at the console, at the portal, or at a web application.

use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::PageStep;
use watchword_core::client::{CONSOLE, Client, FirstFactor, PORTAL};
use watchword_core::id::{AccessId, ClientId};
use watchword_core::login::attempt::Asker;
use watchword_core::state::State;

/// The client of a sign-in.
#[derive(Clone, Copy)]
pub(crate) struct SignInSite {
    pub(crate) client: ClientId,
    /// The session that the browser has for web applications.
    pub(super) replaces: Option<AccessId>,
}

/// The site that a request names.
pub(crate) async fn sign_in_site(
    caller: &Caller,
    is_portal: bool,
    application: Option<&str>,
) -> Result<SignInSite> {
    let Some(id) = application else {
        let client = if is_portal { PORTAL } else { CONSOLE };
        return Ok(SignInSite { client, replaces: None });
    };
    let unknown = || AdminError::NotFound { what: "web application", name: id.to_owned() };
    let client = id.parse().map_err(|_| unknown())?;
    let is_web = |state: &State| state.client(client).and_then(Client::web).is_some();
    match caller.cluster.look(is_web) || is_web(&caller.state().await?) {
        true => Ok(SignInSite { client, replaces: None }),
        false => Err(unknown()),
    }
}

/// `site`, for a browser that shows the secret of a session.
pub(super) async fn replacing(
    caller: &Caller,
    site: SignInSite,
    secret: Option<&str>,
) -> Result<SignInSite> {
    let Some(secret) = secret.filter(|_| site.is_web()) else { return Ok(site) };
    Ok(SignInSite {
        replaces: caller.logins.web.web_session(secret).await?.map(|(id, _)| id),
        ..site
    })
}

/// Refuses a step at a web application that no page has led to. Where the application checks the
/// password, only a ticket says who the user is: otherwise anybody could ring any phone.
pub(super) fn check_web_step(
    caller: &Caller,
    site: SignInSite,
    step: Option<&PageStep>,
) -> Result<()> {
    let asks_password = |state: &State| {
        state.client(site.client).is_some_and(|it| it.policy.first_factor != FirstFactor::None)
    };
    let has_ticket = |step: &PageStep| {
        let open = |text: &str| caller.logins.tickets.open_ticket(Asker::Client(site.client), text);
        step.ticket.as_deref().and_then(open).is_some()
    };
    let is_led = |step| caller.cluster.look(asks_password) || has_ticket(step);
    match !site.is_web() || step.is_some_and(is_led) {
        true => Ok(()),
        false => Err(AdminError::NotFound { what: "sign-in", name: String::new() }),
    }
}

impl SignInSite {
    fn is_web(self) -> bool {
        ![CONSOLE, PORTAL].contains(&self.client)
    }
}
