//! The forms of an application, and of the rules that applications can share.

use std::sync::Arc;

use super::{group_id, group_name, groups_by_id, groups_by_name};
use crate::client::{
    ClientPolicy, Exemptions, Expiry, LdapClient, Pace, PolicyRules, WebClient, WebProtocol,
};
use crate::command::{ClientFields, EditClient, PutClient, RadiusFields, Refusal};
use crate::id::ClientId;
use crate::revert::NextStep;
use crate::revert::slots::Slots;
use crate::state::State;
use crate::time::Timestamp;

/// The fields that a review looks at.
pub(in crate::revert) mod field {
    pub(in crate::revert) const USER_MATCH: &str = "require_user_match";
    pub(in crate::revert) const SECOND_FACTOR: &str = "second_factor";
    pub(in crate::revert) const GROUP_RULES: &str = "second_factor_of";
    pub(in crate::revert) const TRUSTED_NETWORKS: &str = "trusted_networks";
    pub(in crate::revert) const DENIED_NETWORKS: &str = "denied_networks";
    pub(in crate::revert) const REMEMBERING: &str = "remembering";
    pub(in crate::revert) const REMEMBER_BROWSER: &str = "remember_browser";
    pub(in crate::revert) const EXEMPT_DISABLED: &str = "exempt_disabled";
    pub(in crate::revert) const EXEMPT_UNDELIVERED: &str = "exempt_undelivered";
    pub(in crate::revert) const EXEMPT_UNENROLLED: &str = "exempt_unenrolled";
    pub(in crate::revert) const OLD_SERVER: &str = "old_server";
    pub(in crate::revert) const ALLOWED_GROUPS: &str = "allowed_groups";
    pub(in crate::revert) const IS_LIMITED: &str = "is_limited";
    pub(in crate::revert) const SECRET: &str = "secret";
    pub(in crate::revert) const SHARED: &str = "shared";
    pub(in crate::revert) const EXPIRIES: &str = "expiries";
}

#[derive(Clone, PartialEq, Eq)]
pub(in crate::revert) struct ClientForm {
    put: PutClient,
    rules: RulesForm,
    /// Whether it is limited to groups. An empty list must never come about by accident: it allows everybody.
    is_limited: bool,
}

#[derive(Clone, PartialEq, Eq)]
pub(in crate::revert) struct RulesForm(PolicyRules);

impl ClientForm {
    pub(super) fn of(state: &State, id: ClientId) -> Option<Self> {
        let mut put = PutClient::of(id, state.client(id)?);
        put.policy.allowed_groups = groups_by_id(state, &put.policy.allowed_groups);
        let rules = RulesForm::of(state, put.policy.rules());
        let is_limited = !put.policy.allowed_groups.is_empty();
        Some(Self { put, rules, is_limited })
    }

    pub(super) fn visit(&mut self, slots: &mut Slots<'_>) {
        let PutClient { id: _, name, policy, pace: Pace { timeout_ms, rate_per_second }, fields } =
            &mut self.put;
        let ClientPolicy {
            first_factor,
            passcode_input,
            application,
            number_matching,
            passkey_alone,
            catalogue_entry,
            old_server,
            address_attribute,
            eap,
            allowed_groups,
            shared,
            disconnect,
            // These are its rules.
            require_user_match: _,
            second_factor: _,
            second_factor_of: _,
            trusted_networks: _,
            denied_networks: _,
            remembering: _,
            remember_browser_ms: _,
            exemptions: _,
            expiries: _,
            passkeys: _,
        } = policy;
        slots.value("name", name);
        slots.value("timeout", timeout_ms);
        slots.value("rate", rate_per_second);
        slots.compound("first_factor", first_factor);
        slots.value("passcode_input", passcode_input);
        slots.value("application", application);
        slots.value("number_matching", number_matching);
        slots.value("passkey_alone", passkey_alone);
        slots.value("catalogue_entry", catalogue_entry);
        slots.compound(field::OLD_SERVER, old_server);
        slots.value("address_attribute", address_attribute);
        slots.compound("eap", eap);
        slots.set(field::ALLOWED_GROUPS, allowed_groups);
        slots.value(field::IS_LIMITED, &mut self.is_limited);
        slots.value(field::SHARED, shared);
        slots.compound("disconnect", disconnect);
        self.rules.visit(slots);
        visit_protocol(fields, slots);
    }

    pub(super) fn exemption_ends(&mut self) -> Vec<&mut Timestamp> {
        let mut ends = self.rules.exemption_ends();
        ends.extend(self.put.policy.old_server.as_mut().and_then(|it| it.until.as_mut()));
        ends
    }

    pub(super) fn into_command(self, state: &State) -> Result<EditClient, Refusal> {
        let Self { mut put, rules, is_limited } = self;
        if is_limited && put.policy.allowed_groups.is_empty() {
            return Err(Refusal::RevertWouldOpen);
        }
        put.policy.allowed_groups = groups_by_name(state, &put.policy.allowed_groups)?;
        put.policy.set_rules(rules.into_rules(state)?);
        Ok(EditClient(put))
    }
}

fn visit_protocol(fields: &mut ClientFields, slots: &mut Slots<'_>) {
    match fields {
        ClientFields::Radius(RadiusFields {
            addresses,
            secret,
            previous_secret: _,
            require_message_authenticator,
            limit_proxy_state,
            reply,
            shared_address,
            nas_identifiers,
        }) => {
            slots.set("addresses", addresses);
            slots.opaque(field::SECRET, NextStep::ReplaceSecret, secret);
            slots.value("require_message_authenticator", require_message_authenticator);
            slots.value("limit_proxy_state", limit_proxy_state);
            slots.compound("reply", reply);
            slots.value("shared_address", shared_address);
            slots.compound("nas_identifiers", nas_identifiers);
        }
        ClientFields::Radsec(radsec) => {
            slots.compound("certificate", &mut radsec.certificate);
            slots.compound("reply", &mut radsec.reply);
        }
        ClientFields::Ldap(LdapClient {
            addresses,
            lookup_accounts,
            burst_ms,
            prompts_each_bind,
            shares_passcodes,
            require_tls,
            tell_reasons,
            allows_listing,
        }) => {
            slots.set("addresses", addresses);
            slots.set("lookup_accounts", lookup_accounts);
            slots.value("burst", burst_ms);
            slots.value("prompts_each_bind", prompts_each_bind);
            slots.value("shares_passcodes", shares_passcodes);
            slots.value("require_tls", require_tls);
            slots.value("tell_reasons", tell_reasons);
            slots.value("allows_listing", allows_listing);
        }
        ClientFields::PrivacyIdea(plug_in) => slots.set("addresses", &mut plug_in.addresses),
        ClientFields::Adfs(adfs) => slots.compound("adfs", adfs),
        ClientFields::Web(web) => visit_web(web, slots),
        ClientFields::Sdk => {}
    }
}

fn visit_web(web: &mut WebClient, slots: &mut Slots<'_>) {
    let WebProtocol::Oidc(oidc) = &mut web.protocol else { return slots.compound("web", web) };
    // These two have slots of their own.
    let secret = oidc.secret.take();
    let mut redirect_uris = std::mem::take(&mut oidc.redirect_uris);
    slots.opaque(field::SECRET, NextStep::ReplaceSecret, &secret.map(|it| it.number));
    slots.set("redirect_uris", &mut redirect_uris);
    slots.compound("web", web);
    if let WebProtocol::Oidc(oidc) = &mut web.protocol {
        oidc.secret = secret;
        oidc.redirect_uris = redirect_uris;
    }
}

impl RulesForm {
    pub(super) fn of(state: &State, mut rules: PolicyRules) -> Self {
        rules.group_names_mut().for_each(|name| *name = group_id(state, name));
        Self(rules)
    }

    pub(super) fn visit(&mut self, slots: &mut Slots<'_>) {
        let PolicyRules {
            require_user_match,
            second_factor,
            second_factor_of,
            trusted_networks,
            denied_networks,
            remembering,
            remember_browser_ms,
            exemptions: Exemptions { disabled, undelivered, unenrolled_until },
            expiries,
            passkeys,
        } = &mut self.0;
        slots.value(field::USER_MATCH, require_user_match);
        slots.value(field::SECOND_FACTOR, second_factor);
        slots.set(field::TRUSTED_NETWORKS, trusted_networks);
        slots.set(field::DENIED_NETWORKS, denied_networks);
        slots.value(field::REMEMBERING, remembering);
        slots.value(field::REMEMBER_BROWSER, remember_browser_ms);
        slots.value(field::EXEMPT_DISABLED, disabled);
        slots.value(field::EXEMPT_UNDELIVERED, undelivered);
        slots.value(field::EXEMPT_UNENROLLED, unenrolled_until);
        slots.compound("passkeys", passkeys);

        // The first rule that matches counts, so their order is a slot, too.
        let mut order: Vec<Arc<str>> =
            second_factor_of.iter().map(|(group, _)| group.clone()).collect();
        let mut group_rules = second_factor_of.to_vec();
        slots.compound("group_order", &mut order);
        slots.map(field::GROUP_RULES, &mut group_rules);
        group_rules.sort_by_key(|(group, _)| {
            order.iter().position(|it| it == group).unwrap_or(usize::MAX)
        });
        *second_factor_of = group_rules.into();

        let mut ends: Vec<_> = expiries.iter().map(|it| (it.of.clone(), it.until)).collect();
        slots.map(field::EXPIRIES, &mut ends);
        *expiries = ends.into_iter().map(|(of, until)| Expiry { of, until }).collect();
    }

    pub(super) fn exemption_ends(&mut self) -> Vec<&mut Timestamp> {
        let PolicyRules { expiries, exemptions, .. } = &mut self.0;
        let ends = Arc::make_mut(expiries).iter_mut().map(|expiry| &mut expiry.until);
        ends.chain(exemptions.unenrolled_until.as_mut()).collect()
    }

    pub(super) fn into_rules(self, state: &State) -> Result<PolicyRules, Refusal> {
        // An exemption that comes back may have expired meanwhile.
        let mut rules = self.0.at(state.time);
        for name in rules.group_names_mut() {
            *name = group_name(state, name)?;
        }
        Ok(rules)
    }
}
