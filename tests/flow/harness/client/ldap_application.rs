//! An LDAP application for Watchword's own users. It hands its binds to a node as the front does.

use std::net::IpAddr;

use watchword_api::{self as api, ClientProtocol, ClientSpec, LdapClientChange, PolicyChange};
use watchword_auth::{BindOutcome, BindRequest};

use crate::harness::administration::texts;
use crate::harness::outcome::Outcome as _;
use crate::harness::scene::Scene;

/// A client that binds at one node.
#[derive(Clone)]
pub(crate) struct LdapApplication {
    scene: Scene,
    name: &'static str,
    peer: Option<IpAddr>,
}

/// The answer to a bind.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum BindAnswer {
    /// It is bound with this distinguished name.
    Bound(String),
    /// It gets these bytes.
    Refused(Vec<u8>),
    /// The node cannot decide, for this reason.
    Unavailable(String),
}

impl Scene {
    /// Adds an LDAP client at `address`, and applies `change` to it. It needs no TLS, which these nodes lack.
    pub(crate) async fn ldap_application(
        &self,
        name: &'static str,
        address: &str,
        change: impl FnOnce(&mut LdapClientChange),
    ) -> LdapApplication {
        let mut ldap = LdapClientChange { addresses: texts(&[address]), ..Default::default() };
        ldap.require_tls = Some(false);
        change(&mut ldap);
        let (protocol, policy) = (ClientProtocol::Ldap(ldap), PolicyChange::default());
        let body = ClientSpec { name: name.to_owned(), protocol, policy };
        self.perform(api::AddApplication { body }).await.done();
        LdapApplication { scene: self.clone(), name, peer: None }
    }
}

impl LdapApplication {
    /// The same application at another node.
    pub(crate) fn at(&self, node: usize) -> Self {
        Self { scene: self.scene.node(node), name: self.name, peer: self.peer }
    }

    /// The same application, whose binds come from `address`.
    pub(crate) fn from(&self, address: &str) -> Self {
        Self {
            scene: self.scene.clone(),
            name: self.name,
            peer: Some(address.parse().expect("an address")),
        }
    }

    /// Binds, and waits for the answer.
    pub(crate) async fn bind(&self, name: &str, typed: &str) -> BindAnswer {
        let (client, name, typed) = (self.name, name.to_owned(), typed.as_bytes().to_vec());
        let peer = self.peer;
        let binding = self.scene.host().run(async move |node| {
            let found = node.logins.look(|state| {
                state.client_by_name(client).map(|(id, client)| (id, client.revision))
            });
            let (id, revision) = found.expect("the client");
            match node
                .logins
                .binds()
                .bind(BindRequest { peer, ..BindRequest::new(id, revision, name, typed.into()) })
                .await
            {
                Ok(BindOutcome::Accepted { bound, .. }) => BindAnswer::Bound(bound.dn),
                Ok(BindOutcome::Refused { response, .. }) => BindAnswer::Refused(response),
                Err(error) => BindAnswer::Unavailable(error.to_string()),
            }
        });
        binding.await.expect("the node runs")
    }

    /// Whether a bind is accepted. The node must decide it.
    pub(crate) async fn binds(&self, name: &str, typed: &str) -> bool {
        match self.bind(name, typed).await {
            BindAnswer::Bound(_) => true,
            BindAnswer::Refused(_) => false,
            BindAnswer::Unavailable(error) => panic!("{name} is not decided: {error}"),
        }
    }
}
