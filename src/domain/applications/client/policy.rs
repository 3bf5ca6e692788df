//! How the users of a client are authenticated, as administrators say it.

use watchword_admin_kit::application::{group_factors, kind_of};
use watchword_admin_kit::directory::{first_factor_text, resolve_first_factor};
use watchword_admin_kit::group::name_check::group_not_found;
use watchword_admin_kit::user::exemption_end::DateMeaning;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{
    AllowedMethods, AttributeFilter, ClientType, ClientView, GroupMethods,
    PRIVACYIDEA_RATE_DEFAULT, PasswordSources, PolicyChange, PolicyExemptions, PolicyRulesChange,
    PolicyRulesView, TextOf, aaguid_text,
};
use watchword_base::clock;
use watchword_core::client::reply_rule::ReplyPolicy;
use watchword_core::client::{
    Client, ClientPolicy, Exemptions, FirstFactor, LdapClient, PORTAL, Pace, PasscodeInput,
    PolicyRules, RememberRule, Scope,
};
use watchword_core::command::ClientFields;
use watchword_core::id::ClientId;
use watchword_core::login::attempt::Asker;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_radius::dictionary::Dictionary;

use super::dictionary::names;
use super::reply_rule::{filter_text, parse_rules, resolve_filter, rules_text};
use super::{
    address_attribute, disconnect, eap, expiry, invalid, ldap, old_server, parse_addresses,
    passkey_rule, privacyidea,
};
use crate::policy::find_policy;

/// Each user's own source, if that should check the passwords at a new application of this `kind`.
pub(super) fn user_source_by_default(
    state: &State,
    kind: ClientType,
) -> Option<TextOf<PasswordSources>> {
    let sources = state.user_sources();
    let fits = match kind {
        ClientType::Radius | ClientType::Radsec | ClientType::Sdk => true,
        // The users of a directory that is not synced would be taken for local ones.
        ClientType::Oidc | ClientType::Saml | ClientType::ForwardAuth => {
            state.client(PORTAL).is_some_and(|portal| {
                portal.policy.first_factor.sources().iter().all(|it| sources.contains(it))
            })
        }
        ClientType::PrivacyIdea | ClientType::Adfs | ClientType::Entra | ClientType::Ldap => false,
    };
    let is_known = state.directory_by_name(PasswordSources::USER_SOURCE).is_none();
    (fits && is_known).then(|| PasswordSources::USER_SOURCE.into())
}

/// The policy and the pace of a new client: the defaults of its kind, with these changes.
pub(super) fn of_new_client(
    state: &State,
    kind: ClientType,
    change: &PolicyChange,
) -> Result<(ClientPolicy, Pace)> {
    let (mut policy, mut pace) = (ClientPolicy::new(FirstFactor::local()), Pace::default());
    match kind {
        ClientType::Radius | ClientType::Radsec => {}
        // A program has a field for each, and can show a number.
        ClientType::Sdk => {
            policy.passcode_input = PasscodeInput::Challenge;
            policy.number_matching = true;
        }
        // Windows checks the password itself.
        ClientType::PrivacyIdea => {
            policy.first_factor = FirstFactor::None;
            policy.number_matching = true;
            pace.rate_per_second = Some(PRIVACYIDEA_RATE_DEFAULT);
        }
        ClientType::Adfs | ClientType::Entra => {
            policy.first_factor = FirstFactor::None;
            policy.passcode_input = PasscodeInput::Challenge;
            policy.number_matching = true;
        }
        // One session serves them all only if they check passwords alike.
        ClientType::Oidc | ClientType::Saml | ClientType::ForwardAuth => {
            let portal = state.client(PORTAL).map(|portal| portal.policy.first_factor.clone());
            policy.first_factor = portal.unwrap_or_else(FirstFactor::local);
            policy.passcode_input = PasscodeInput::Challenge;
            policy.number_matching = true;
        }
        ClientType::Ldap => {
            pace.timeout_ms = LdapClient::TIMEOUT_MS;
            if change.first_factor.is_none() {
                policy.first_factor = ldap::usual_first_factor(state)?;
            }
        }
    }
    Ok((fitted(state, kind, change, &policy)?, changed_pace(change, pace)))
}

pub(super) fn of_edited_client(
    state: &State,
    client: &Client,
    change: &PolicyChange,
) -> Result<ClientPolicy> {
    fitted(state, kind_of(&client.kind), change, &client.policy)
}

/// The rules of a shared policy with these changes.
pub(crate) fn changed_rules(
    state: &State,
    change: PolicyRulesChange,
    old: &PolicyRules,
) -> Result<PolicyRules> {
    let policy = changed(&change.into(), state, &old.to_policy())?;
    let mut groups = policy.second_factor_of.iter().map(|(group, _)| group);
    match groups.find(|group| state.group_by_name(group).is_none()) {
        Some(group) => Err(AdminError::field("second_factor_of", group_not_found(state, group))),
        None => Ok(policy.rules()),
    }
}

/// Refuses shared rules that `client` could not have as its own.
pub(crate) fn check_rules_fit(
    state: &State,
    id: ClientId,
    client: &Client,
    rules: &PolicyRules,
) -> Result<()> {
    let (kind, mut policy) = (kind_of(&client.kind), client.policy.clone());
    policy.set_rules(rules.clone());
    check_browser_rules(id, kind, &policy)?;
    for_kind(state, kind, &PolicyChange::default(), policy).map(drop)
}

/// Returns `old` with these changes, unless they would do nothing for this kind of client.
fn fitted(
    state: &State,
    kind: ClientType,
    change: &PolicyChange,
    old: &ClientPolicy,
) -> Result<ClientPolicy> {
    let old = with_shared_policy(state, change, old)?;
    let policy = changed(change, state, &old)?;
    if let Some(shared) = policy.shared.and_then(|id| state.policy(id))
        && policy.rules() != old.rules()
    {
        return Err(AdminError::field(
            "shared_policy",
            format!(
                "allowed methods, exemptions, networks and remembered MFA come from the shared \
                 policy {:?}; edit that policy, or give the application its own policy",
                shared.name
            ),
        ));
    }
    for_kind(state, kind, change, policy)
}

/// Returns `old` with the shared policy that the change names. Without one, it keeps its rules.
fn with_shared_policy(
    state: &State,
    change: &PolicyChange,
    old: &ClientPolicy,
) -> Result<ClientPolicy> {
    let mut policy = old.clone();
    match change.shared_policy.as_deref().map(str::trim) {
        None => {}
        Some("") => policy.shared = None,
        Some(name) => {
            let (id, shared) = find_policy(state, name)?;
            policy.shared = Some(id);
            policy.set_rules(shared.rules.clone());
        }
    }
    Ok(policy)
}

/// Refuses what would do nothing, or would be unsafe, for this kind of client.
fn for_kind(
    state: &State,
    kind: ClientType,
    change: &PolicyChange,
    policy: ClientPolicy,
) -> Result<ClientPolicy> {
    if policy.address_attribute.is_some()
        && !matches!(kind, ClientType::Radius | ClientType::Radsec)
    {
        return invalid("the IP address attribute applies only to RADIUS applications");
    }
    if policy.disconnect.is_some() && kind != ClientType::Radius {
        return Err(AdminError::field(
            "disconnect",
            "Disconnect applies only to RADIUS applications over UDP",
        ));
    }
    eap::check(kind, &policy)?;
    match kind {
        ClientType::Radius | ClientType::Radsec => Ok(policy),
        ClientType::Sdk => refuse_reply(change, "an API application").map(|()| policy),
        ClientType::PrivacyIdea => {
            refuse_reply(change, "a plug-in")?;
            privacyidea::check_policy(&policy).map(|()| policy)
        }
        ClientType::Adfs => refuse_reply(change, "AD FS").map(|()| policy),
        ClientType::Oidc | ClientType::Entra | ClientType::Saml | ClientType::ForwardAuth => {
            refuse_reply(change, "a web application").map(|()| policy)
        }
        ClientType::Ldap => {
            refuse_reply(change, "an LDAP application")?;
            ldap::fitted_policy(state, change, policy)
        }
    }
}

/// Refuses what only works where people sign in on our own pages, for a client whose people do not.
pub(super) fn check_browser_rules(
    id: ClientId,
    kind: ClientType,
    policy: &ClientPolicy,
) -> Result<()> {
    let has_rules = policy.passkey_alone || policy.remember_browser_ms > 0;
    match has_rules && !kind.is_web() && !Asker::Client(id).is_at_own_pages() {
        true => Err(AdminError::invalid(
            "passwordless sign-in and remembered browsers require the Watchword sign-in page, \
             so they are available only for the portal and web applications",
        )),
        false => Ok(()),
    }
}

fn refuse_reply(change: &PolicyChange, who: &str) -> Result<()> {
    let has_rules = change.reply.as_ref().is_some_and(|rules| !rules.is_empty());
    let filters =
        change.reply_filter.as_ref().is_some_and(|it| it.parse() != Ok(AttributeFilter::All));
    match has_rules || filters {
        true => Err(AdminError::invalid(format!(
            "{who} cannot have reply attributes; they apply only to RADIUS"
        ))),
        false => Ok(()),
    }
}

/// Returns `old` with these changes.
fn changed(change: &PolicyChange, state: &State, old: &ClientPolicy) -> Result<ClientPolicy> {
    let old_server = old_server::changed(state, change, old.old_server)?;
    let mut policy = ClientPolicy {
        first_factor: match &change.first_factor {
            Some(text) => resolve_first_factor(state, text)?,
            None => old.first_factor.clone(),
        },
        require_user_match: change.require_user_match.unwrap_or(old.require_user_match),
        passcode_input: change.passcode_input.unwrap_or(old.passcode_input),
        application: match &change.application {
            Some(text) => text.trim().into(),
            None => old.application.clone(),
        },
        second_factor: match &change.second_factor {
            Some(text) => text.parse()?.0,
            None => old.second_factor.clone(),
        },
        second_factor_of: match &change.second_factor_of {
            Some(texts) => group_factors(texts.iter().cloned())?,
            None => old.second_factor_of.clone(),
        },
        number_matching: change.number_matching.unwrap_or(old.number_matching),
        exemptions: match &change.exempt {
            Some(text) => exemptions(state, text.parse()?, old.exemptions)?,
            // The old server takes the place of this exemption.
            None if old_server.is_some() => Exemptions { unenrolled_until: None, ..old.exemptions },
            None => old.exemptions,
        },
        trusted_networks: match &change.trusted_networks {
            Some(networks) => {
                parse_addresses(networks).map_err(|error| error.in_field("trusted_networks"))?
            }
            None => old.trusted_networks.clone(),
        },
        remembering: remembering(change, old.remembering),
        passkey_alone: change.passkey_alone.unwrap_or(old.passkey_alone),
        remember_browser_ms: match change.remember_browser_seconds {
            Some(seconds) => seconds.saturating_mul(1000),
            None => old.remember_browser_ms,
        },
        catalogue_entry: old.catalogue_entry.clone(),
        old_server,
        address_attribute: match &change.address_attribute {
            Some(name) => address_attribute::parse(&*names(state)?, name)?,
            None => old.address_attribute,
        },
        eap: match &change.eap {
            Some(names) => eap::parse(names)?,
            None => old.eap.clone(),
        },
        allowed_groups: old.allowed_groups.clone(),
        denied_networks: match &change.denied_networks {
            Some(networks) => {
                parse_addresses(networks).map_err(|error| error.in_field("denied_networks"))?
            }
            None => old.denied_networks.clone(),
        },
        expiries: old.expiries.clone(),
        shared: old.shared,
        passkeys: passkey_rule::changed(change, &old.passkeys)?,
        disconnect: disconnect::changed(change, old.disconnect.as_deref())?,
    };
    policy.expiries =
        expiry::changed(state, change.expiries.as_deref(), &old.rules(), &policy.rules())?;
    if change.expiries.iter().flatten().any(|expiry| expiry.may_have_passed) {
        policy.set_rules(policy.rules().at(clock::now().max(state.time())));
    }
    Ok(policy)
}

/// Gives a RADIUS client the reply that it had as `old`, with these changes.
pub(super) fn with_changed_reply(
    change: &PolicyChange,
    state: &State,
    old: Option<&ReplyPolicy>,
    mut fields: ClientFields,
) -> Result<ClientFields> {
    let Some(reply) = fields.reply_mut() else { return Ok(fields) };
    let names = names(state)?;
    *reply = old.cloned().unwrap_or_default();
    if let Some(texts) = &change.reply {
        reply.rules = parse_rules(&names, texts)?;
    }
    if let Some(text) = &change.reply_filter {
        reply.filter = resolve_filter(&names, text)?;
    }
    Ok(fields)
}

pub(super) fn changed_pace(change: &PolicyChange, old: Pace) -> Pace {
    Pace {
        timeout_ms: change.timeout_ms.unwrap_or(old.timeout_ms),
        rate_per_second: match change.rate {
            Some(rate) => Some(rate).filter(|rate| *rate > 0),
            None => old.rate_per_second,
        },
    }
}

fn remembering(change: &PolicyChange, old: Option<RememberRule>) -> Option<RememberRule> {
    let for_ms = match change.remember_seconds {
        Some(seconds) => seconds.saturating_mul(1000),
        None => old.map_or(0, |rule| rule.for_ms),
    };
    let scope = change.remember_scope.or(old.map(|rule| rule.scope)).unwrap_or(Scope::Address);
    (for_ms > 0).then_some(RememberRule { for_ms, scope })
}

fn exemptions(state: &State, new: PolicyExemptions, old: Exemptions) -> Result<Exemptions> {
    let PolicyExemptions { disabled, undelivered, unenrolled_until } = new;
    let until = unenrolled_until.map(|day| parse_date(state, &day, old.unenrolled_until));
    Ok(Exemptions { disabled, undelivered, unenrolled_until: until.transpose()? })
}

/// Reads a deadline. A day begins at midnight in the organisation's time zone.
pub(super) fn parse_date(state: &State, text: &str, old: Option<Timestamp>) -> Result<Timestamp> {
    let deadline = DateMeaning::Deadline.parse(state, text, old);
    deadline.map_err(|error| AdminError::invalid(error.to_string()))
}

/// The inverse of [`parse_date`].
pub(super) fn date_text(state: &State, time: Timestamp) -> String {
    DateMeaning::Deadline.text(state, time)
}

pub(crate) fn rules_view(state: &State, rules: &PolicyRules) -> PolicyRulesView {
    let Exemptions { disabled, undelivered, unenrolled_until } = rules.exemptions;
    let unenrolled_until = unenrolled_until.map(|until| date_text(state, until));
    let groups = rules.second_factor_of.iter().map(|(group, methods)| GroupMethods {
        group: group.to_string(),
        methods: AllowedMethods::from(methods),
    });
    PolicyRulesView {
        require_user_match: rules.require_user_match,
        second_factor: TextOf::new(AllowedMethods::from(&rules.second_factor)),
        second_factor_of: groups.map(TextOf::new).collect(),
        exempt: TextOf::new(PolicyExemptions { disabled, undelivered, unenrolled_until }),
        trusted_networks: rules.trusted_networks.iter().map(ToString::to_string).collect(),
        denied_networks: rules.denied_networks.iter().map(ToString::to_string).collect(),
        remember_seconds: rules.remembering.map_or(0, |rule| rule.for_ms / 1000),
        remember_scope: rules.remembering.map(|rule| rule.scope),
        remember_browser_seconds: rules.remember_browser_ms / 1000,
        expiries: rules.expiries.iter().map(|one| expiry::view(state, one)).collect(),
        passkeys: rules.passkeys.grade.into(),
        passkey_models: rules.passkeys.models.iter().map(aaguid_text).collect(),
    }
}

/// The part of the view that shows the policy.
pub(super) fn view(state: &State, names: &Dictionary, client: &Client) -> ClientView {
    let (policy, reply) = (&client.policy, client.kind.reply().cloned().unwrap_or_default());
    let shared = policy.shared.and_then(|id| state.policy(id));
    ClientView {
        first_factor: first_factor_text(state, &policy.first_factor),
        passcode_input: Some(policy.passcode_input),
        application: policy.application.to_string(),
        number_matching: policy.number_matching,
        passkey_alone: policy.passkey_alone,
        allowed_groups: client.allowed_groups().iter().map(ToString::to_string).collect(),
        shared_policy: shared.map(|shared| shared.name.to_string()),
        reply: rules_text(names, &reply.rules),
        reply_filter: filter_text(names, &reply.filter),
        old_server: policy.old_server.map(|old| old_server::view(state, old)),
        address_attribute: policy.address_attribute.map(|it| address_attribute::text(names, it)),
        eap: policy.eap.iter().map(|method| method.name().to_owned()).collect(),
        disconnect: policy.disconnect.as_deref().map(disconnect::view),
        ..ClientView::from(rules_view(state, &policy.rules()))
    }
}
