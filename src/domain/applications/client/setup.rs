//! What to enter in an application, and what would keep it from working.
//!
//! The commands and the console show this as it is, for any kind of client.

use std::collections::BTreeSet;

use watchword_admin_kit::find::find_client;
use watchword_admin_kit::group::empty_groups;
use watchword_admin_kit::host::ldap_ports::find_loop;
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{
    self as api, Advice, AlertKind, ClientSetup, LdapListenerView, Remedy, SetupValue, StatusView,
};
use watchword_auth::{Logins, own_directory};
use watchword_base::compiled_here;
use watchword_core::client::{Client, ClientKind, LdapClient, LookupAccount};
use watchword_core::directory::{Bind, Ldap};
use watchword_core::id::ClientId;
use watchword_core::state::State;

use super::catalogue::entry::Entry;
use super::catalogue::recipe::Placeholders;
use super::ldap::{Behind, account_name};
use super::web::setup::WebSetup;
use super::{adfs, privacyidea};
use crate::Applications;

#[compiled_here]
impl Handler<api::ShowApplicationSetup> for Applications {
    async fn handle(&self, caller: &Caller, op: api::ShowApplicationSetup) -> Result<ClientSetup> {
        let state = caller.state_for(api::ShowApplicationSetup::NEEDS).await?;
        let (id, client) = find_client(&state, &op.name)?;
        setup_of(caller, &state, (id, client), Entry::of(client)?, None).await
    }
}

/// The set-up of a client, with the recipe of `entry`. `secret` is one that was just made for it.
pub(super) async fn setup_of(
    caller: &Caller,
    state: &State,
    (id, client): (ClientId, &Client),
    entry: Option<&Entry>,
    secret: Option<&str>,
) -> Result<ClientSetup> {
    let nodes = match client.kind {
        ClientKind::Radsec(_) | ClientKind::PrivacyIdea(_) => Vec::new(),
        ClientKind::Sdk if entry.is_none() => Vec::new(),
        _ => caller.statuses(state).await,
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
            let shown = caller.host.certificates.iter().find(|(section, _)| *section == "https");
            let chain = shown.map(|(_, certificate)| certificate.chain()).unwrap_or_default();
            let empty_groups = empty_groups(caller, state, &web.groups).await?;
            WebSetup { state, web, nodes: &nodes, chain, secret, empty_groups }.lines()
        }
        ClientKind::Ldap(ldap) => {
            let behind = Behind::of(state, &client.policy)?;
            let setup = LdapSetup { state, client, ldap, behind, nodes: &nodes };
            let warnings = setup.warnings(&caller.logins).await;
            ClientSetup::new(setup.values(), warnings)
        }
    };
    Ok(ClientSetup { recipe: entry.map(|entry| placeholders.recipe(entry)), ..setup })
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
        let needs_tls = self.ldap.require_tls && !self.is_local();
        let usable = self.listeners().filter(|it| it.has_tls || !needs_tls);
        let mut values: Vec<_> = usable.map(|it| value("Server", &it.url, tls_note(it))).collect();
        // All nodes with TLS first, then all without.
        values.sort_by_key(|server| !server.value.starts_with("ldaps:"));
        match self.behind.map(|behind| &behind.ldap.bind) {
            Some(Bind::Search(search)) => {
                values.push(value(
                    "Base DN",
                    &search.base,
                    "You can also keep the application's current base DN.",
                ));
            }
            Some(Bind::Template(_)) => {}
            None => values.extend([
                value("Base DN", own_directory::PEOPLE, ""),
                value("User attribute", "uid", ""),
                value("Group base DN", own_directory::GROUPS, ""),
            ]),
        }
        for account in self.ldap.lookup_accounts.iter() {
            let dn = match account {
                LookupAccount::Entry { dn, .. } => dn.to_string(),
                LookupAccount::User(id) if self.state.user(*id).is_none() => continue,
                LookupAccount::User(id) => own_directory::user_dn(self.state, *id),
            };
            values.push(value("Bind DN", &dn, "Use this account's password."));
        }
        let seconds = (self.client.pace.timeout_ms / 1_000).to_string();
        values.push(value(
            "Time-out",
            &seconds,
            "Bind timeout in seconds. Allows time for users to complete MFA.",
        ));
        values.push(value("Follow referrals", "no", "Referrals bypass Watchword."));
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
            let Ok(found) = logins.binds().lookup_account(Some(id), dn).await else { break };
            warnings.push(match found {
                Some(LookupAccount::Entry { object, .. }) if object == *known => continue,
                Some(LookupAccount::Entry { object: Some(_), .. }) => format!(
                    "{dn} no longer matches the saved service account for application {client} \
                     and is not exempt from MFA; if the account was re-created, remove the \
                     service account and add it again"
                ),
                _ => format!(
                    "service account {dn} for application {client} was not found in directory \
                     {directory}; if it was renamed or moved, enter its new DN in Watchword and \
                     in the application"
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
            [] => Some(Advice::new("LDAP is not enabled on any node", enable())),
            _ if !self.is_local() && self.listeners().all(|it| it.address.ip().is_loopback()) => {
                Some(format!(
                    "the nodes listen for LDAP only on loopback addresses, which application {} \
                     cannot reach; change [ldap] listen in their configuration files",
                    self.client.name
                ).into())
            }
            [only] if self.nodes.len() > 1 => {
                let node = only.node;
                let text = format!("LDAP is enabled only on node {node}, so applications cannot fail over if it \
                 goes down");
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
                "directory {} uses a bind template, so binds by distinguished name are \
                 rejected; configure the application to bind as {template}, or set a base DN \
                 and user filter for the directory",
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
                "LDAP requests from {} were recently rejected; if they came from your \
                 application or its load balancer, add the IP address",
                Vec::from_iter(strangers).join(", ")
            )
        })
    }

    fn tls_warning(&self) -> Option<Advice> {
        if self.is_local() {
            return None;
        }
        let name = &self.client.name;
        let mut without = self.nodes.iter().filter(|node| node.ldap.iter().any(|it| !it.has_tls));
        let mend = "set [ldap] certificate_file in the node's configuration file";
        match (self.ldap.require_tls, without.next().map(|status| status.node)) {
            (true, None) => None,
            (true, Some(node)) => Some(
                format!(
                    "application {name} requires TLS, but node {node} has no certificate and \
                 rejects its binds; {mend}"
                )
                .into(),
            ),
            (false, Some(node)) => Some(
                format!(
                    "node {node} has no certificate, so LDAP passwords are sent to it unencrypted; \
                 {mend}"
                )
                .into(),
            ),
            (false, None) => {
                let text = format!(
                    "application {name} may send passwords unencrypted; configure it to use \
                     TLS, then require TLS"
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
                    "service account {name} for application {client} was not found in directory \
                     {directory}; check the spelling, or ignore this warning if the account is \
                     hidden from searches"
                ));
            }
            LookupAccount::User(id) if !state.grants(*id).is_empty() => {
                return Some(format!(
                    "{name} is an administrator and cannot be a service account for application \
                     {client}; use a dedicated account"
                ));
            }
            LookupAccount::User(id) => match state.user(*id) {
                Some(user) => user,
                None => {
                    return Some(format!(
                        "a service account for application {client} was deleted; remove it from \
                         the application and add a new one"
                    ));
                }
            },
        };
        state.devices_of(user).next().map(|_| {
            format!(
                "service account {name} has an MFA method and may be a personal account, but is \
                 exempt from MFA for application {client}; use a dedicated account"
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
            "For TLS, use a hostname listed in the node's certificate."
        }
        LdapListenerView { url, .. } if url.starts_with("ldap:") => "Enable STARTTLS.",
        _ => "",
    }
}

/// The prefix of the address in the subject of an alert about an unknown LDAP application.
pub const LDAP_STRANGER: &str = "ldap ";
