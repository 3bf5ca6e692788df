//! Finds the applications that a request names, without a scan of all of them.
//!
//! The index is derived from the applications. It is never stored, and no digest covers it.

use std::sync::Arc;

use ipnet::IpNet;

use super::{Client, ProxyClient, SecondFactor, WebProtocol};
use crate::id::ClientId;
use crate::persistent_map::{OrdMap, changes};
use crate::state::State;

/// Something by which a request or an administrator names an application.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ClientKey {
    /// The name of the application.
    Name(Arc<str>),
    /// The client ID of an OpenID Connect or Entra application.
    OpenId(Arc<str>),
    /// The entity ID of a SAML application.
    SamlEntity(Arc<str>),
    /// The host of a site behind a reverse proxy, as [`ProxyClient::host_of`] returns it.
    SiteHost(Arc<str>),
    /// An address range of an LDAP application.
    LdapRange(IpNet),
    /// A group whose new members may get into the application without MFA.
    WaivedByJoining(Arc<str>),
    /// A group whose former members may.
    WaivedByLeaving(Arc<str>),
}

/// The keys of all applications.
#[derive(Clone, Default)]
pub(crate) struct ClientIndex(OrdMap<(ClientKey, ClientId), ()>);

impl ClientIndex {
    /// Indexes `clients`.
    pub(crate) fn of<'a>(clients: impl Iterator<Item = (ClientId, &'a Client)>) -> Self {
        let entries = clients
            .flat_map(|(id, client)| keys_of(client).into_iter().map(move |key| ((key, id), ())));
        Self(entries.collect())
    }
}

fn keys_of(client: &Client) -> Vec<ClientKey> {
    let mut keys = vec![ClientKey::Name(client.name.clone())];
    if let Some(ldap) = client.ldap() {
        keys.extend(ldap.addresses.iter().map(|range| ClientKey::LdapRange(range.trunc())));
    }
    match client.web().map(|web| &web.protocol) {
        Some(WebProtocol::Oidc(oidc)) => keys.push(ClientKey::OpenId(oidc.client_id.clone())),
        Some(WebProtocol::Entra(entra)) => keys.push(ClientKey::OpenId(entra.client_id.clone())),
        Some(WebProtocol::Saml(saml)) => keys.push(ClientKey::SamlEntity(saml.entity_id.clone())),
        Some(WebProtocol::Proxy(proxy)) => {
            let hosts = proxy.origins.iter().map(|origin| ProxyClient::host_of(origin));
            keys.extend(hosts.map(|host| ClientKey::SiteHost(host.into())));
        }
        None => {}
    }
    if client.policy.has_password_only_rule() {
        keys.extend(client.allowed_groups().iter().cloned().map(ClientKey::WaivedByJoining));
        keys.extend(client.policy.second_factor_of.iter().map(|(group, methods)| match methods {
            SecondFactor::None => ClientKey::WaivedByJoining(group.clone()),
            SecondFactor::Any | SecondFactor::Only(_) => ClientKey::WaivedByLeaving(group.clone()),
        }));
    }
    keys
}

/// The applications of a state, for a front that keeps a table of its own. A clone is one pointer.
#[derive(Clone, Default)]
pub struct ClientList(OrdMap<ClientId, Arc<Client>>);

impl ClientList {
    /// The applications that were added, changed or removed since `earlier`. Unchanged ones cost next
    /// to nothing.
    pub fn changed_since(&self, earlier: &Self) -> Vec<ClientId> {
        changes(&earlier.0, &self.0).map(|change| *change.key).collect()
    }

    /// The application with this id.
    pub fn get(&self, id: ClientId) -> Option<&Client> {
        self.0.get(&id).map(Arc::as_ref)
    }
}

impl State {
    /// The applications that have `key`, by id. Most keys belong to one application at most.
    pub fn clients_with(&self, key: ClientKey) -> impl Iterator<Item = (ClientId, &Client)> {
        let first = (key, ClientId([0; 16]));
        let entries = self.client_index.0.range(first.clone()..);
        entries
            .take_while(move |((key, _), ())| *key == first.0)
            .filter_map(|((_, id), ())| Some((*id, self.client(*id)?)))
    }

    /// All applications as they are now.
    pub fn client_list(&self) -> ClientList {
        ClientList(self.clients.clone())
    }

    /// Adds an application, or replaces it. Nothing else may change a field that is a [`ClientKey`].
    pub(crate) fn insert_client(&mut self, id: ClientId, client: Client) {
        self.remove_client_keys(id);
        for key in keys_of(&client) {
            self.client_index.0.insert((key, id), ());
        }
        self.clients.insert(id, Arc::new(client));
    }

    /// Removes an application, and returns it.
    pub(crate) fn remove_client(&mut self, id: ClientId) -> Option<Arc<Client>> {
        self.remove_client_keys(id);
        self.clients.remove(&id)
    }

    fn remove_client_keys(&mut self, id: ClientId) {
        for key in self.clients.get(&id).into_iter().flat_map(|client| keys_of(client)) {
            self.client_index.0.remove(&(key, id));
        }
    }
}
