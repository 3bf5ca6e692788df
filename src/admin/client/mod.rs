//! Clients: the systems that may ask for a decision.

pub(crate) mod dictionary;
mod policy;
mod protocol;
pub(crate) mod reply_rule;
mod timeout_advice;

use std::sync::Arc;

use ipnet::IpNet;
pub use policy::PolicyChange;
pub use protocol::{ClientProtocol, RadiusChange, RadsecChange, SdkChange};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::Command;
use watchword_core::access::permission::Permission;
use watchword_core::client::{
    CONSOLE, Client, ClientKind, ClientPolicy, FirstFactor, PORTAL, Pace, PasscodeInput,
    Requirement, Scope,
};
use watchword_core::command::{PutClient, Seen};
use watchword_core::id::ClientId;
use watchword_core::state::State;

use super::client::dictionary::names;
use super::{Admin, AdminError};
use watchword_radius::dictionary::Dictionary;

/// A client to add. Absent fields have their defaults.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClientSpec {
    /// Unique name.
    #[schemars(transform = crate::json_schema::name)]
    pub name: String,
    /// The protocol that it speaks, and how nodes recognise it.
    pub protocol: ClientProtocol,
    /// How its users are authenticated.
    #[serde(default)]
    pub policy: PolicyChange,
}

impl ClientSpec {
    /// A client that sends RADIUS from `addresses` and knows `secret`.
    pub fn radius(name: String, addresses: Vec<String>, secret: String) -> Self {
        let (addresses, secret) = (Some(addresses), Some(secret));
        let change = RadiusChange { addresses, secret, ..RadiusChange::default() };
        Self { name, protocol: ClientProtocol::Radius(change), policy: PolicyChange::default() }
    }
}

/// Changes to a client. Absent fields stay as they are.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ClientEdit {
    /// A new name.
    #[schemars(transform = crate::json_schema::name)]
    pub name: Option<String>,
    /// How nodes recognise it; the protocol stays the same.
    pub protocol: Option<ClientProtocol>,
    /// How its users are authenticated.
    pub policy: PolicyChange,
}

impl ClientEdit {
    /// Goes back to the policy of a new client, but for what decides how safe a login is.
    pub fn blank() -> Self {
        Self { policy: PolicyChange::blank(), ..Self::default() }
    }
}

/// A client as shown.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ClientView {
    /// Id.
    pub id: String,
    /// Name.
    pub name: String,
    /// `radius`, `radsec` or `sdk`.
    pub kind: String,
    /// How nodes recognise it: by addresses or ranges that it sends from, or by names or digests of
    /// its certificate.
    pub known_by: Vec<String>,
    /// The systems that check the password.
    pub first_factor: String,
    /// Whether unknown users are refused.
    pub require_user_match: bool,
    /// How password and passcode share one field.
    #[schemars(with = "Option<crate::json_schema::PasscodeInput>")]
    pub passcode_input: Option<PasscodeInput>,
    /// Whether Message-Authenticator is demanded. This field and the next six are for RADIUS over
    /// UDP only.
    #[schemars(with = "Option<crate::json_schema::Requirement>")]
    pub require_message_authenticator: Option<Requirement>,
    /// Whether Proxy-State without Message-Authenticator is refused.
    #[schemars(with = "Option<crate::json_schema::Requirement>")]
    pub limit_proxy_state: Option<Requirement>,
    /// Whether an accepted login has shown that it signs its requests.
    pub seen_signing: bool,
    /// The addresses from which it has signed requests. `auto` demands a signature from these;
    /// before feature level 2, from all addresses of the client.
    pub seen_signing_from: Vec<String>,
    /// Whether an accepted login has shown that it sends requests of its own, without Proxy-State.
    pub seen_without_proxy: bool,
    /// From which addresses, in the same way.
    pub seen_without_proxy_from: Vec<String>,
    /// Until when the earlier shared secret is still valid.
    pub old_secret_until: Option<String>,
    /// The application to which users log in. If it is empty, users see the client's name.
    pub application: String,
    /// The second factor that the client demands.
    pub second_factor: String,
    /// Another second factor for the users of some groups.
    pub second_factor_of: Vec<String>,
    /// Whether users who approve in an app must repeat a number that the login shows.
    pub number_matching: bool,
    /// Users who need only the first factor nevertheless.
    pub exempt: String,
    /// Addresses or ranges whose users are not asked for the second factor.
    pub trusted_networks: Vec<String>,
    /// For how many seconds a login with both factors is remembered; zero: not at all.
    pub remember_seconds: u64,
    /// The clients at which a login is remembered, if it is.
    #[schemars(with = "Option<crate::json_schema::Scope>")]
    pub remember_scope: Option<Scope>,
    /// Milliseconds that the client waits for an answer.
    pub timeout_ms: u64,
    /// Requests per second that one node takes from it; zero: no limit.
    pub rate: u32,
    /// Attributes that an accept carries in addition, as administrators write them; secrets are
    /// left out.
    pub reply: Vec<String>,
    /// The attributes of a RADIUS target that the client gets.
    pub reply_filter: String,
    /// A warning if a value does not fit the cluster's settings, with the command that corrects it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub advice: Option<String>,
}

impl Admin {
    /// Adds a client.
    ///
    /// # Errors
    /// When the name is taken, or another client is recognised in the same way, or a value is
    /// refused.
    pub async fn add_client(&self, spec: ClientSpec) -> Result<ClientView, AdminError> {
        let state = self.state().await?;
        let id = ClientId(self.draw()?);
        let policy = match spec.protocol {
            // A program has a field for each, and can show a number.
            ClientProtocol::Sdk(_) => {
                spec.policy.check_for_program()?;
                ClientPolicy {
                    passcode_input: PasscodeInput::Challenge,
                    number_matching: true,
                    ..ClientPolicy::new(FirstFactor::local())
                }
            }
            _ => ClientPolicy::new(FirstFactor::local()),
        };
        let policy = spec.policy.change(&state, &policy)?;
        let put = PutClient {
            id,
            name: spec.name.trim().into(),
            policy,
            pace: spec.policy.change_pace(Pace::default()),
            fields: self.new_protocol(id, &spec.protocol)?,
        };
        let name = put.name.clone();
        self.propose(Command::AddClient(put)).await?;
        self.client(&name).await
    }

    /// Changes a client.
    ///
    /// # Errors
    /// When there is no such client, or a value is refused.
    pub async fn edit_client(
        &self,
        name: &str,
        edit: ClientEdit,
    ) -> Result<ClientView, AdminError> {
        let new_name = edit.name.as_deref().map(str::trim);
        self.change(|state| {
            let (id, client) = find_client(state, name)?;
            if let ClientKind::Sdk = client.kind {
                edit.policy.check_for_program()?;
            }
            let put = PutClient {
                id,
                name: new_name.map_or_else(|| client.name.clone(), Into::into),
                policy: edit.policy.change(state, &client.policy)?,
                pace: edit.policy.change_pace(client.pace),
                fields: self.changed_protocol(state, id, client, edit.protocol.as_ref())?,
            };
            Ok((Seen::client(state, id), Command::EditClient(put)))
        })
        .await?;
        self.client(new_name.unwrap_or(name)).await
    }

    /// Removes a client.
    ///
    /// # Errors
    /// When there is no such client, or it is the nodes' own.
    pub async fn remove_client(&self, name: &str) -> Result<(), AdminError> {
        let (client, _) = find_client(&self.state().await?, name)?;
        if [CONSOLE, PORTAL].contains(&client) {
            return Err(AdminError::Invalid(format!(
                "people sign in by the policy of {name}: it can be changed, not removed"
            )));
        }
        self.propose(Command::RemoveClient { client }).await
    }

    /// The client called `name`.
    ///
    /// # Errors
    /// When there is none.
    pub async fn client(&self, name: &str) -> Result<ClientView, AdminError> {
        let state = self.see(Permission::SeeClients).await?;
        let (id, client) = find_client(&state, name)?;
        Ok(view(&state, &names(&state), id, client))
    }

    /// All clients, by name.
    ///
    /// # Errors
    /// When no fresh state can be read.
    pub async fn clients(&self) -> Result<Vec<ClientView>, AdminError> {
        let state = self.see(Permission::SeeClients).await?;
        let names = names(&state);
        let clients = state.clients().map(|(id, client)| view(&state, &names, id, client));
        let mut clients: Vec<_> = clients.collect();
        clients.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(clients)
    }
}

pub(super) fn find_client<'a>(
    state: &'a State,
    name: &str,
) -> Result<(ClientId, &'a Client), AdminError> {
    state
        .client_by_name(name)
        .ok_or_else(|| AdminError::NotFound { what: "client", name: name.to_owned() })
}

/// Addresses and ranges; a bare address is a range of one.
fn parse_addresses(texts: &[String]) -> Result<Arc<[IpNet]>, AdminError> {
    texts
        .iter()
        .map(|text| {
            let text = text.trim();
            text.parse::<IpNet>()
                .or_else(|_| text.parse::<std::net::IpAddr>().map(IpNet::from))
                .map_err(|_| AdminError::Invalid(format!("{text:?} is no address or range")))
        })
        .collect()
}

fn view(state: &State, names: &Dictionary, id: ClientId, client: &Client) -> ClientView {
    let shown = ClientView {
        id: id.to_string(),
        name: client.name.to_string(),
        timeout_ms: client.pace.patience_ms,
        rate: client.pace.rate_per_second.unwrap_or(0),
        advice: timeout_advice::advice(state, client),
        ..policy::view(state, names, &client.policy)
    };
    match &client.kind {
        ClientKind::Radius(radius) => protocol::radius_view(state, (id, radius), shown),
        ClientKind::Radsec(certificate) => protocol::radsec_view(certificate, shown),
        ClientKind::Sdk => {
            ClientView { kind: "sdk".to_owned(), known_by: vec!["keys".to_owned()], ..shown }
        }
    }
}
