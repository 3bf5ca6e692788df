//! What to enter in an application, and what would keep it from working.
//!
//! The commands and the console show this as it is, for any kind of client.

use std::collections::BTreeSet;

use watchword_api::{
    self as api, Advice, AlertKind, ClientSetup, LdapListenerView, Remedy, SetupValue, StatusView,
};
use watchword_auth::{Logins, own_directory};
use watchword_base::compiled_here;
use watchword_core::client::{Client, ClientKind, LdapClient, LookupAccount};
use watchword_core::directory::{Bind, Ldap};
use watchword_core::id::ClientId;
use watchword_core::state::State;

use super::catalogue::{Entry, Placeholders};
use super::ldap::{Behind, account_name};
use super::web::WebSetup;
use super::{adfs, find_client, privacyidea};
use crate::alert::LDAP_STRANGER;
use crate::cluster::ldap_ports::find_loop;
use crate::{Admin, AdminError, Handler};

#[compiled_here]
impl Handler<api::ShowApplicationSetup> for Admin {
    async fn handle(&self, op: api::ShowApplicationSetup) -> Result<ClientSetup, AdminError> {
        let state = self.state_for(api::ShowApplicationSetup::NEEDS).await?;
        let (id, client) = find_client(&state, &op.name)?;
        self.setup_of(&state, (id, client), Entry::of(client)?, None).await
    }
}

impl Admin {
    /// The set-up of a client, with the recipe of `entry`. `secret` is one that was just made for it.
    pub(super) async fn setup_of(
        &self,
        state: &State,
        (id, client): (ClientId, &Client),
        entry: Option<&Entry>,
        secret: Option<&str>,
    ) -> Result<ClientSetup, AdminError> {
        let nodes = match client.kind {
            ClientKind::Radsec(_) | ClientKind::PrivacyIdea(_) => Vec::new(),
            ClientKind::Sdk if entry.is_none() => Vec::new(),
            _ => self.statuses(state).await,
        };
        let placeholders = Placeholders { state, client, nodes: &nodes, secret };
        let setup = match &client.kind {
            ClientKind::Radius(_) => placeholders.radius_setup(),
            ClientKind::Radsec(_) => ClientSetup::default(),
            ClientKind::Sdk => {
                let urls = nodes.iter().filter_map(|node| Some(&node.api.as_ref()?.url));
                let values = urls.map(|url| value("API", &format!("{url}{}", api::SDK_PATH), ""));
                ClientSetup { values: values.collect(), ..ClientSetup::default() }
            }
            ClientKind::PrivacyIdea(_) => privacyidea::setup(state, id, client, secret),
            ClientKind::Adfs(_) => adfs::setup(state, &nodes),
            ClientKind::Web(web) => {
                let shown = self.shown.iter().find(|(section, _)| *section == "https");
                let chain = shown.map(|(_, certificate)| certificate.chain()).unwrap_or_default();
                let empty_groups = self.empty_groups(state, &web.groups).await?;
                WebSetup { state, web, nodes: &nodes, chain, secret, empty_groups }.lines()
            }
            ClientKind::Ldap(ldap) => {
                let behind = Behind::of(state, &client.policy)?;
                let setup = LdapSetup { state, client, ldap, behind, nodes: &nodes };
                let warnings = setup.warnings(&self.logins).await;
                ClientSetup::new(setup.values(), warnings)
            }
        };
        Ok(ClientSetup { recipe: entry.map(|entry| placeholders.recipe(entry)), ..setup })
    }
}

/// An LDAP application, and all that it depends on.
struct LdapSetup<'a> {
    state: &'a State,
    client: &'a Client,
    ldap: &'a LdapClient,
    behind: Option<Behind<'a>>,
    /// The nodes that answer.
    nodes: &'a [StatusView],
}

impl LdapSetup<'_> {
    fn values(&self) -> Vec<SetupValue> {
        let usable = self.listeners().filter(|it| it.has_tls || !self.ldap.require_tls);
        let mut values: Vec<_> = usable.map(|it| value("Server", &it.url, tls_note(it))).collect();
        // All nodes with TLS first, then all without.
        values.sort_by_key(|server| !server.value.starts_with("ldaps:"));
        match self.behind.map(|behind| &behind.ldap.bind) {
            Some(Bind::Search(search)) => {
                values.push(value("Base DN", &search.base, "Or the one that it has now."));
            }
            Some(Bind::Template(_)) => {}
            None => values.extend([
                value("Base DN", own_directory::PEOPLE, ""),
                value("User attribute", "uid", ""),
            ]),
        }
        for account in self.ldap.lookup_accounts.iter() {
            let dn = match account {
                LookupAccount::Entry { dn, .. } => dn.to_string(),
                LookupAccount::User(id) if self.state.user(*id).is_none() => continue,
                LookupAccount::User(id) => own_directory::user_dn(self.state, *id),
            };
            values.push(value("Bind DN", &dn, "With this account's own password."));
        }
        let seconds = (self.client.pace.timeout_ms / 1_000).to_string();
        values.push(value("Time-out", &seconds, "Seconds. A bind waits for the person's answer."));
        values.push(value("Follow referrals", "no", "They lead past Watchword."));
        values
    }

    async fn warnings(&self, logins: &Logins) -> Vec<Advice> {
        let mut warnings = Vec::new();
        if let Some(behind) = self.behind {
            let found = find_loop(&behind.ldap.servers, self.nodes).await;
            warnings.extend(found.map(|why| format!("in directory {}, {why}", behind.name)));
        }
        warnings.extend(self.template_warning());
        warnings.extend(self.stranger_warning());
        let accounts = self.ldap.lookup_accounts.iter();
        warnings.extend(accounts.filter_map(|account| self.account_warning(account)));
        warnings.extend(self.entry_warnings(logins).await);
        let others = warnings.into_iter().map(Advice::from);
        self.listener_warning().into_iter().chain(others).chain(self.tls_warning()).collect()
    }

    /// A lookup account is known by the id of its entry, but the application binds by a name. The
    /// two differ after somebody moves the entry, or deletes it and adds it again.
    async fn entry_warnings(&self, logins: &Logins) -> Vec<String> {
        let mut warnings = Vec::new();
        let Some(Behind { id, name: directory, .. }) = self.behind else { return warnings };
        let client = &self.client.name;
        for account in self.ldap.lookup_accounts.iter() {
            let LookupAccount::Entry { dn, object: known @ Some(_) } = account else { continue };
            // A silent directory has its own alert, and each further account would wait for it.
            let Ok(found) = logins.lookup_account(Some(id), dn).await else { break };
            warnings.push(match found {
                Some(LookupAccount::Entry { object, .. }) if object == *known => continue,
                Some(LookupAccount::Entry { object: Some(_), .. }) => format!(
                    "{dn} is no longer the entry that client {client} knows as a lookup account, so it needs a \
                     second factor; if it is the application's, remove the lookup account and add it again"
                ),
                _ => format!(
                    "directory {directory} no longer shows {dn}, a lookup account of client {client}; if \
                     it was renamed or moved, enter its new name here and in the application"
                ),
            });
        }
        warnings
    }

    fn listeners(&self) -> impl Iterator<Item = &LdapListenerView> {
        self.nodes.iter().flat_map(|node| &node.ldap)
    }

    /// Whether the application runs on the nodes' own hosts.
    fn is_local(&self) -> bool {
        self.ldap.addresses.iter().all(|range| range.addr().is_loopback())
    }

    fn listener_warning(&self) -> Option<Advice> {
        let enable = || Remedy::apply_settings([("ldap.port", 389), ("ldap.tls_port", 636)]);
        let listening: Vec<_> = self.nodes.iter().filter(|node| !node.ldap.is_empty()).collect();
        match listening.as_slice() {
            [] => Some(Advice::new("no node listens for LDAP", enable())),
            _ if !self.is_local() && self.listeners().all(|it| it.address.ip().is_loopback()) => {
                Some(format!(
                    "the nodes listen for LDAP only on loopback, where client {} cannot reach them; change \
                     [ldap] listen in their files",
                    self.client.name
                ).into())
            }
            [only] if self.nodes.len() > 1 => {
                let node = only.node;
                let text = format!("only node {node} listens for LDAP, so applications fail when it is down");
                Some(Advice::new(text, enable()))
            }
            _ => None,
        }
    }

    /// Most applications bind by distinguished names, and only a search tells whose those are.
    fn template_warning(&self) -> Option<String> {
        let behind = self.behind?;
        let Bind::Template(template) = &behind.ldap.bind else { return None };
        (!template.contains('=')).then(|| {
            format!(
                "directory {} does not search for users, so the nodes refuse binds by distinguished \
                 name; let the application bind as {template}, or give the directory a base and a filter",
                behind.name
            )
        })
    }

    /// The application may connect from another address than its administrator thinks.
    fn stranger_warning(&self) -> Option<String> {
        let alerts = self.nodes.iter().flat_map(|node| &node.alerts);
        let alerts = alerts.filter(|alert| alert.kind == AlertKind::Gateway);
        let strangers: BTreeSet<_> =
            alerts.filter_map(|alert| alert.subject.strip_prefix(LDAP_STRANGER)).collect();
        (!strangers.is_empty()).then(|| {
            format!(
                "the nodes have recently refused LDAP requests from {}; if that is your application or its \
                 load balancer, add the address",
                Vec::from_iter(strangers).join(", ")
            )
        })
    }

    fn tls_warning(&self) -> Option<Advice> {
        let name = &self.client.name;
        let mut without = self.nodes.iter().filter(|node| node.ldap.iter().any(|it| !it.has_tls));
        let mend = "set [ldap] certificate_file in its file";
        match (self.ldap.require_tls, without.next().map(|status| status.node)) {
            (true, None) => None,
            (true, Some(node)) => Some(format!(
                "client {name} requires TLS, but node {node} has no certificate and refuses its binds; {mend}"
            ).into()),
            (false, _) if self.is_local() => None,
            (false, Some(node)) => Some(format!(
                "node {node} has no certificate, so LDAP passwords reach it unencrypted; {mend}"
            ).into()),
            (false, None) => {
                let text = format!(
                    "application {name} may send passwords unencrypted; once it uses TLS, require TLS"
                );
                Some(Advice::new(text, Remedy::edit_application(name, &[("require-tls", "yes")])))
            }
        }
    }

    fn account_warning(&self, account: &LookupAccount) -> Option<String> {
        let (state, client) = (self.state, &self.client.name);
        let name = account_name(state, account);
        let user = match account {
            LookupAccount::Entry { object: Some(object), .. } => {
                state.user_of_any_source(*object)?.1
            }
            LookupAccount::Entry { object: None, .. } => {
                let searches =
                    |it: &Behind<'_>| matches!(it.ldap, Ldap { bind: Bind::Search(_), .. });
                let directory = self.behind.filter(searches)?.name;
                return Some(format!(
                    "directory {directory} shows no entry for {name}, a lookup account of client {client}; \
                     check the spelling, unless the entry is hidden on purpose"
                ));
            }
            LookupAccount::User(id) if !state.grants(*id).is_empty() => {
                return Some(format!(
                    "{name} is an administrator, so client {client} does not take it as a lookup account; give \
                     the application an account of its own"
                ));
            }
            LookupAccount::User(id) => match state.user(*id) {
                Some(user) => user,
                None => {
                    return Some(format!(
                        "a lookup account of client {client} was deleted; remove it from the client, and \
                         name the new one"
                    ));
                }
            },
        };
        state.devices_of(user).next().map(|_| {
            format!(
                "the lookup account {name} has a second factor, so it seems to be a person, but client \
                 {client} lets it in by its password alone; give the application an account of its own"
            )
        })
    }
}

/// A value to enter in an application. `note` may be empty.
pub(super) fn value(name: &str, value: &str, note: &str) -> SetupValue {
    SetupValue { name: name.to_owned(), value: value.to_owned(), note: note.to_owned() }
}

fn tls_note(listener: &LdapListenerView) -> &'static str {
    match listener {
        LdapListenerView { has_tls: false, .. } => "Not encrypted.",
        LdapListenerView { is_certified: false, .. } => {
            "For TLS, use a name in the node's certificate."
        }
        LdapListenerView { url, .. } if url.starts_with("ldap:") => "Turn on StartTLS.",
        _ => "",
    }
}
