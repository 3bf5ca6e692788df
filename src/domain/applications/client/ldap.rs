//! Applications that bind by LDAP: their defaults, what they cannot do, and their lookup accounts.

use std::sync::Arc;

use watchword_admin_kit::find::find_client;
use watchword_admin_kit::host::ldap_ports::refuse_loop;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::{
    ClientEdit, ClientProtocol, ClientView, LdapClientChange, LdapClientView, PolicyChange,
};
use watchword_base::error_chain::chain;
use watchword_core::client::{
    ClientPolicy, FirstFactor, LdapClient, LookupAccount, PasscodeInput, Scope, SecondFactor,
    Source,
};
use watchword_core::command::{Countable, Refusal};
use watchword_core::directory::{DirectoryKind, Ldap};
use watchword_core::factor::Factor;
use watchword_core::id::{ClientId, DirectoryId};
use watchword_core::limits::LOOKUP_ACCOUNTS_MAX;
use watchword_core::state::State;

use super::{invalid, parse_addresses, policy};

/// The directory behind an application.
#[derive(Clone, Copy)]
pub(super) struct Behind<'a> {
    pub(super) id: DirectoryId,
    pub(super) name: &'a str,
    pub(super) ldap: &'a Ldap,
}

impl<'a> Behind<'a> {
    /// `None` for Watchword's own users. Refuses any other first factor than these two.
    pub(super) fn of(state: &'a State, policy: &ClientPolicy) -> Result<Option<Self>> {
        let id = match *policy.first_factor.sources() {
            [Source::Local] => return Ok(None),
            [Source::Directory(id)] => id,
            _ => {
                return invalid(
                    "an LDAP application requires exactly one primary authentication source, \
                     which is also used for searches; specify one LDAP directory or \"local\"",
                );
            }
        };
        let directory = state.directory(id).ok_or(Refusal::DirectoryUnknown)?;
        match &directory.kind {
            DirectoryKind::Ldap(ldap) => Ok(Some(Self { id, name: &directory.name, ldap })),
            DirectoryKind::Radius(_) | DirectoryKind::Winbind(_) => invalid(format!(
                "directory {} is not an LDAP directory; choose an LDAP directory for this \
                 application, or connect one first",
                directory.name
            )),
        }
    }
}

pub(super) async fn new_ldap_client(
    caller: &Caller,
    state: &State,
    id: ClientId,
    policy: &ClientPolicy,
    change: &LdapClientChange,
) -> Result<LdapClient> {
    let client =
        changed(&LdapClient { allows_listing: true, ..LdapClient::new([].into()) }, change)?;
    refuse_shared_address(state, id, &client)?;
    let behind = Behind::of(state, policy)?;
    if let Some(behind) = behind {
        refuse_loop(caller, &behind.ldap.servers).await?;
    }
    let names = change.lookup_accounts.as_deref().unwrap_or_default();
    let lookup_accounts = lookup_accounts(caller, state, behind, names, &[]).await?;
    Ok(LdapClient { lookup_accounts, ..client })
}

/// The lookup accounts of the client `name` after this edit. `None`: they stay.
pub(super) async fn edited_lookup_accounts(
    caller: &Caller,
    name: &str,
    edit: &ClientEdit,
) -> Result<Option<Arc<[LookupAccount]>>> {
    let names = match &edit.protocol {
        Some(ClientProtocol::Ldap(change)) => change.lookup_accounts.as_deref(),
        _ => None,
    };
    if names.is_none() && edit.policy.first_factor.is_none() {
        return Ok(None);
    }
    let state = caller.state().await?;
    let (_, client) = find_client(&state, name)?;
    let Some(old) = client.ldap() else { return Ok(None) };
    let policy = policy::of_edited_client(&state, client, &edit.policy)?;
    let is_moved = policy.first_factor != client.policy.first_factor;
    let known: &[_] = if is_moved { &[] } else { &old.lookup_accounts };
    match names {
        Some(names) => {
            let behind = Behind::of(&state, &policy)?;
            lookup_accounts(caller, &state, behind, names, known).await.map(Some)
        }
        // In the new directory, the same name may be a person's.
        None if is_moved && !old.lookup_accounts.is_empty() => invalid(format!(
            "the service accounts for application {name} belong to its current primary \
             authentication source; remove or replace them when you change the source"
        )),
        None => Ok(None),
    }
}

/// Finds the accounts with these names. The directory is not asked for those that are `known`, so an
/// administrator can remove another one while it is down.
async fn lookup_accounts(
    caller: &Caller,
    state: &State,
    behind: Option<Behind<'_>>,
    names: &[String],
    known: &[LookupAccount],
) -> Result<Arc<[LookupAccount]>> {
    if names.len() > LOOKUP_ACCOUNTS_MAX {
        let (what, max) = (Countable::LookupAccounts, LOOKUP_ACCOUNTS_MAX as u64);
        return Err(Refusal::TooMany { what, max }.into());
    }
    let mut accounts = Vec::new();
    for name in names {
        let name = name.trim();
        let kept = known.iter().find(|account| account_name(state, account) == name);
        let account = match kept {
            _ if name.is_empty() => continue,
            Some(account) => account.clone(),
            None => match find_lookup_account(caller, state, behind, name).await {
                // A file may be applied before its users exist. The plan warns of that.
                Err(AdminError::Invalid(_)) if caller.is_applying_file && behind.is_none() => {
                    continue;
                }
                found => found?,
            },
        };
        if !accounts.contains(&account) {
            accounts.push(account);
        }
    }
    Ok(accounts.into())
}

async fn find_lookup_account(
    caller: &Caller,
    state: &State,
    behind: Option<Behind<'_>>,
    name: &str,
) -> Result<LookupAccount> {
    // The directory may be only in a draft, which sign-ins do not know.
    let found = match behind.and_then(|it| Some((it.id, state.directory(it.id)?))) {
        Some((id, directory)) => {
            let found = caller.reach.directories.lookup_account(id, directory, name).await;
            found.map_err(|error| chain(&error))
        }
        None => {
            caller.logins.binds().lookup_account(None, name).await.map_err(|error| chain(&error))
        }
    };
    let found = found.map_err(|why| {
        AdminError::Conflict(format!("cannot look up service account {name}: {why}"))
    })?;
    match (found, behind) {
        (Some(account), _) => Ok(account),
        (None, Some(Behind { name: directory, .. })) => invalid(format!(
            "account {name} was not found or is not unique in directory {directory}; enter \
             its distinguished name"
        )),
        (None, None) => invalid(format!(
            "user {name} not found; choose a directory for primary authentication, or create \
             the account as a user with a password"
        )),
    }
}

/// The state refuses this, too, but cannot say what to do about two applications on one host.
fn refuse_shared_address(state: &State, id: ClientId, new: &LdapClient) -> Result<()> {
    // A repeated request finds its own client.
    for (_, other) in state.clients().filter(|(other, _)| *other != id) {
        let Some(held) = other.ldap() else { continue };
        if let Some(address) = new.addresses.iter().find(|it| held.addresses.contains(&it.trunc()))
        {
            return Err(AdminError::field(
                "addresses",
                format!(
                    "{address} is already used by application {}, and each LDAP application \
                     requires a unique IP address; add the service account to that application, \
                     or connect from a different IP address",
                    other.name
                ),
            ));
        }
    }
    Ok(())
}

/// An application that asks a directory today should go on seeing that directory.
pub(super) fn usual_first_factor(state: &State) -> Result<FirstFactor> {
    let speaking = state.directories().filter(|(_, it)| matches!(it.kind, DirectoryKind::Ldap(_)));
    let speaking: Vec<_> = speaking.map(|(id, directory)| (id, &*directory.name)).collect();
    match speaking.as_slice() {
        [] => Ok(FirstFactor::local()),
        [(id, _)] => Ok(FirstFactor::Sources([Source::Directory(*id)].into())),
        several => {
            let mut names: Vec<_> = several.iter().map(|(_, name)| *name).collect();
            names.sort_unstable();
            Err(AdminError::field(
                "first_factor",
                format!(
                    "multiple LDAP directories are configured; for primary authentication, \
                     specify one of them ({}) or \"local\"",
                    names.join(", ")
                ),
            ))
        }
    }
}

/// Refuses rules that could never apply to a bind: it has one question, and no address of the user.
pub(super) fn fitted_policy(
    state: &State,
    change: &PolicyChange,
    mut policy: ClientPolicy,
) -> Result<ClientPolicy> {
    Behind::of(state, &policy)?;
    if policy.number_matching {
        return Err(AdminError::field(
            "number_matching",
            "LDAP applications do not support number matching; disable it",
        ));
    }
    if policy.passcode_input == PasscodeInput::Challenge {
        return Err(AdminError::field(
            "passcode_input",
            "LDAP applications cannot prompt for a passcode; set the passcode input to auto, \
             separator or appended",
        ));
    }
    let no_address = "LDAP applications do not report the user's IP address";
    if !policy.trusted_networks.is_empty() {
        return Err(AdminError::field(
            "trusted_networks",
            format!("{no_address}, so trusted networks are not supported"),
        ));
    }
    // The scope of a shared policy cannot be adjusted for one application.
    let shared_scope = policy.shared.and(policy.remembering).map(|rule| rule.scope);
    if [change.remember_scope, shared_scope].contains(&Some(Scope::Address)) {
        return invalid(format!(
            "{no_address}; set the scope for remembered sign-ins to \"client\" or \"user\""
        ));
    }
    if let Some(rule) = policy.remembering.as_mut().filter(|rule| rule.scope == Scope::Address) {
        rule.scope = Scope::Client;
    }
    let groups = policy.second_factor_of.iter().map(|(_, demanded)| demanded);
    let needs_page = |factor: &Factor| matches!(factor, Factor::Passkey | Factor::Questions);
    let is_impossible = |demanded: &SecondFactor| matches!(demanded, SecondFactor::Only(all) if all.iter().all(needs_page));
    if groups.chain([&policy.second_factor]).any(is_impossible) {
        return Err(AdminError::field(
            "second_factor",
            "passkeys and security questions are not supported over LDAP; allow at least one \
             other method",
        ));
    }
    Ok(policy)
}

/// `old` with these changes, except for its lookup accounts.
pub(super) fn changed(old: &LdapClient, change: &LdapClientChange) -> Result<LdapClient> {
    let addresses = match &change.addresses {
        Some(addresses) => parse_addresses(addresses)?,
        None => old.addresses.clone(),
    };
    if addresses.is_empty() {
        return Err(AdminError::field(
            "addresses",
            "an LDAP application requires at least one IP address",
        ));
    }
    // A passcode can be repeated only within a window.
    let needs_window =
        change.burst_passcodes == Some(true) && !old.shares_passcodes && old.burst_ms == 0;
    let usual_burst_ms = if needs_window { LdapClient::USUAL_BURST_MS } else { old.burst_ms };
    Ok(LdapClient {
        addresses,
        lookup_accounts: old.lookup_accounts.clone(),
        burst_ms: change.burst_ms.unwrap_or(usual_burst_ms),
        prompts_each_bind: change.prompt_each_bind.unwrap_or(old.prompts_each_bind),
        shares_passcodes: change.burst_passcodes.unwrap_or(old.shares_passcodes),
        require_tls: change.require_tls.unwrap_or(old.require_tls),
        tell_reasons: change.tell_reasons.unwrap_or(old.tell_reasons),
        allows_listing: change.listing.unwrap_or(old.allows_listing),
    })
}

pub(super) fn view(state: &State, client: &LdapClient, shown: ClientView) -> ClientView {
    let accounts = client.lookup_accounts.iter().map(|account| account_name(state, account));
    let ldap = LdapClientView {
        lookup_accounts: accounts.collect(),
        burst_ms: client.burst_ms,
        prompt_each_bind: client.prompts_each_bind,
        burst_passcodes: client.shares_passcodes,
        require_tls: client.require_tls,
        tell_reasons: client.tell_reasons,
        listing: client.allows_listing,
    };
    let known_by = client.addresses.iter().map(ToString::to_string).collect();
    ClientView { known_by, ldap: Some(ldap), ..shown }
}

pub fn account_name(state: &State, account: &LookupAccount) -> String {
    match account {
        LookupAccount::Entry { dn, .. } => dn.to_string(),
        LookupAccount::User(id) if state.user(*id).is_some() => state.own_name(*id).to_string(),
        LookupAccount::User(id) => format!("deleted ({id})"),
    }
}
