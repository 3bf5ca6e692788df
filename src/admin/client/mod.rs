//! Clients: the systems that may ask for a decision.

pub(crate) mod dictionary;
mod policy;
mod protocol;
pub(crate) mod reply_rule;
mod timeout_advice;

use std::sync::Arc;

use ipnet::IpNet;
use watchword_api::{ClientEdit, ClientProtocol, ClientSpec, ClientType, ClientView};
use watchword_core::access::permission::Permission;
use watchword_core::client::{
    CONSOLE, Client, ClientKind, ClientPolicy, FirstFactor, PORTAL, Pace, PasscodeInput,
};
use watchword_core::command::{AddClient, EditClient, PutClient, RemoveClient, Seen};
use watchword_core::id::ClientId;
use watchword_core::state::State;

use super::client::dictionary::names;
use super::{Admin, AdminError};
use watchword_radius::dictionary::Dictionary;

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
                policy::check_for_program(&spec.policy)?;
                ClientPolicy {
                    passcode_input: PasscodeInput::Challenge,
                    number_matching: true,
                    ..ClientPolicy::new(FirstFactor::local())
                }
            }
            _ => ClientPolicy::new(FirstFactor::local()),
        };
        let policy = policy::changed(&spec.policy, &state, &policy)?;
        let put = PutClient {
            id,
            name: spec.name.trim().into(),
            policy,
            pace: policy::changed_pace(&spec.policy, Pace::default()),
            fields: policy::with_changed_reply(
                &spec.policy,
                &state,
                None,
                self.new_protocol(id, &spec.protocol)?,
            )?,
        };
        let name = put.name.clone();
        self.propose(AddClient(put).into()).await?;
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
                policy::check_for_program(&edit.policy)?;
            }
            let fields = self.changed_protocol(state, id, client, edit.protocol.as_ref())?;
            let put = PutClient {
                id,
                name: new_name.map_or_else(|| client.name.clone(), Into::into),
                policy: policy::changed(&edit.policy, state, &client.policy)?,
                pace: policy::changed_pace(&edit.policy, client.pace),
                fields: policy::with_changed_reply(
                    &edit.policy,
                    state,
                    client.kind.reply(),
                    fields,
                )?,
            };
            Ok((Seen::client(state, id), EditClient(put).into()))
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
        self.propose(RemoveClient { client }.into()).await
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
        timeout_ms: client.pace.timeout_ms,
        rate: client.pace.rate_per_second.unwrap_or(0),
        advice: timeout_advice::advice(state, client),
        ..policy::view(state, names, client)
    };
    match &client.kind {
        ClientKind::Radius(radius) => protocol::radius_view(state, (id, radius), shown),
        ClientKind::Radsec(radsec) => protocol::radsec_view(&radsec.certificate, shown),
        ClientKind::Sdk => {
            ClientView { kind: ClientType::Sdk, known_by: vec!["keys".to_owned()], ..shown }
        }
    }
}
