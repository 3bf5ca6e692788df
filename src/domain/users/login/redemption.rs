//! Sign-ins of programs that keep their state in the browser: what their pages offer, and the one
//! login that completes each.

use watchword_admin_kit::error::done;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, ChoicesView, PORTAL_PAGE};
use watchword_base::compiled_here;
use watchword_core::client::FirstFactor;
use watchword_core::command::RedeemLogin;
use watchword_core::id::{ClientId, RequestId, UserId};
use watchword_core::login::access::policy;
use watchword_core::login::attempt::Asker;
use watchword_core::login::memory::redemption::Redemption;
use watchword_core::sha256::Sha256;
use watchword_core::user::User;
use watchword_core::user::name::NameError;
use watchword_core::user::name_index::FullName;
use watchword_core::{Command, Refusal, State};

use super::{covers_login, program};
use crate::SignIns;

#[compiled_here]
impl Handler<api::ShowChoices> for SignIns {
    async fn handle(&self, caller: &Caller, op: api::ShowChoices) -> Result<ChoicesView> {
        let (client, state) = (program(caller)?, caller.state().await?);
        let api::ChoicesQuery { username, sign_in } = op.query;
        covers_login(caller, &username)?;
        // Other programs learn nothing about a user before the password was right.
        if state.client(client).is_none_or(|it| it.policy.first_factor != FirstFactor::None) {
            return Err(AdminError::invalid(
                "available only to applications that verify passwords themselves; set the \
                 application's primary authentication to none",
            ));
        }
        let user = state.named(&username);
        let is_member = |user: &User| state.client(client).is_some_and(|it| it.is_open_to(user));
        let member = user.filter(|(_, user)| is_member(user));
        let ways = member.map(|(id, _)| caller.logins.api().ways(Asker::Client(client), id));
        let (settings, farm) = (state.settings(), state.client(client).and_then(|it| it.adfs()));
        Ok(ChoicesView {
            ways: ways.into_iter().flatten().map(str::to_owned).collect(),
            has_pin: user.is_some_and(|(_, user)| user.pin.is_some()),
            namesake: state.find_user(&username) == Err(NameError::OtherDomain)
                || user.is_some_and(|(id, _)| is_namesake(&state, client, id, &username)),
            redeemed: state.redemptions().has_sign_in(sign_in_id(client, &sign_in)),
            always_asks: policy::needs_second(&state, Asker::Client(client)),
            federation_service: farm.map(|farm| farm.host.to_string()).unwrap_or_default(),
            portal: match settings.app_url().trim_end_matches('/') {
                "" => String::new(),
                url => format!("{url}{PORTAL_PAGE}enrol"),
            },
            help: settings.portal_help().to_string(),
        })
    }
}

#[compiled_here]
impl Handler<api::RedeemAuthentication> for SignIns {
    async fn handle(&self, caller: &Caller, op: api::RedeemAuthentication) -> Result<()> {
        let (spec, client, state) = (op.body, program(caller)?, caller.state().await?);
        covers_login(caller, &spec.username)?;
        if spec.sign_in.is_empty() {
            let reason = "sign_in: required; use a random identifier for each sign-in".to_owned();
            return Err(AdminError::field("sign_in", reason));
        }
        let user = state.named(&spec.username).map(|(id, _)| id);
        if user.is_some_and(|id| is_namesake(&state, client, id, &spec.username)) {
            return Err(Refusal::NotRedeemable.into());
        }
        let redemption = Redemption {
            attempt: spec.attempt,
            sign_in: sign_in_id(client, &spec.sign_in),
            request: RequestId(caller.draw()?),
        };
        let redeem = Command::from(RedeemLogin { client, user, redemption });
        let result =
            done(caller.until_known(true, || caller.cluster.propose(redeem.clone())).await?);
        watchword_auth::metrics::count_redemption(result.is_ok());
        result
    }
}

/// The id of the sign-in that `client` calls `name`. It is not keyed, so it outlasts a new data key.
fn sign_in_id(client: ClientId, name: &str) -> RequestId {
    let digest = Sha256::new().chain_update(client.0).chain_update(name).finalize();
    RequestId(std::array::from_fn(|at| digest.get(at).copied().unwrap_or_default()))
}

/// Whether `name` is somebody else's, in another domain. Nothing else would notice: the program has
/// checked that person's password, or none.
fn is_namesake(state: &State, client: ClientId, user: UserId, name: &str) -> bool {
    // AD FS sends UPNs. A user may have chosen another account's as an email address.
    let is_upn = state.client(client).is_some_and(|client| client.adfs().is_some());
    FullName::canonical(name).is_ok_and(|name| {
        state.is_from_elsewhere(user, &name) || (is_upn && state.is_only_mail_alias(user, &name))
    })
}
