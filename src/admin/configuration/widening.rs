//! Says how a planned change widens access, so that a reviewer sees it among many changes.

use ipnet::IpNet;
use watchword_admin_kit::Result;
use watchword_admin_kit::caller::owner::Transition;
use watchword_admin_kit::find::{find_outage_plan, find_user};
use watchword_api::{ConfigurationAction, ConfigurationChange};
use watchword_core::access::role::Grant;
use watchword_core::client::{Client, ClientKind, PolicyRules};
use watchword_core::group::is_weaker;
use watchword_core::outage::{OutagePlan, OutageStart};
use watchword_core::state::State;
use watchword_domain_operations::cluster::lease::terms_at;

use super::section::Section;

/// A way to widen access.
pub(super) struct Finding {
    pub(super) holds: bool,
    how: &'static str,
    /// The fields that can widen access only in this and other listed ways, by the last part of their names.
    pub(super) fields: &'static [&'static str],
}

fn finding(holds: bool, how: &'static str, fields: &'static [&'static str]) -> Finding {
    Finding { holds, how, fields }
}

pub(super) fn of(transition: &Transition, change: &ConfigurationChange) -> Result<Vec<String>> {
    let holding = findings(transition, change)?.into_iter().filter(|finding| finding.holds);
    Ok(holding.map(|finding| finding.how.to_owned()).collect())
}

/// The ways in which a change of this kind can widen access.
pub(super) fn findings(
    Transition { before, after }: &Transition,
    change: &ConfigurationChange,
) -> Result<Vec<Finding>> {
    let name = change.record.name.as_str();
    let is_new = change.action == ConfigurationAction::Create;
    let stays = change.action != ConfigurationAction::Delete;
    let changes = |field: &str| stays && change.fields.iter().any(|it| it.field.starts_with(field));
    Ok(match Section::named(&change.record.section)? {
        Section::Applications => match [before, after].map(|it| it.client_by_name(name)) {
            [Some((_, old)), Some((_, new))] => of_application(old, new),
            [None, Some((_, new))] => of_rules(&PolicyRules::default(), &new.policy.rules()),
            [_, None] => Vec::new(),
        },
        Section::Policies => match [before, after].map(|it| it.policy_by_name(name)) {
            [Some((_, old)), Some((_, new))] => of_rules(&old.rules, &new.rules),
            _ => Vec::new(),
        },
        Section::Roles => {
            let permissions = |state: &State| {
                let role = state.roles().find(|(role, ..)| *role == name);
                role.map_or_else(Vec::new, |(.., all)| Vec::from_iter(all))
            };
            vec![finding(
                !is_new && gains(&permissions(before), &permissions(after)),
                "more permissions",
                &["permissions"],
            )]
        }
        Section::Groups => {
            let [old, new] =
                [before, after].map(|it| it.group_by_name(name).map(|(_, it)| &*it.grants));
            let relinks = !is_new && changes("link");
            vec![of_grants(old, new), finding(relinks, "members from another group", &[])]
        }
        Section::Administrators => {
            let [old, new] =
                [before, after].map(|it| find_user(it, name).ok().map(|(user, _)| it.grants(user)));
            vec![of_grants(old, new)]
        }
        Section::Keys => vec![finding(stays, "a new API key", &[])],
        Section::Offline => match [before, after].map(|it| terms_at(it, name)) {
            [Some(old), Some(new)] => vec![
                finding(covers_more(&old.groups, &new.groups), "more users", &["groups"]),
                finding(covers_more(&old.clients, &new.clients), "more applications", &["clients"]),
                finding(new.hours > old.hours, "a longer lease", &["hours"]),
            ],
            [_, new] => vec![finding(new.is_some(), "offline sign-ins", &[])],
        },
        Section::OutagePlans => match [before, after].map(|it| find_outage_plan(it, name).ok()) {
            [Some((_, old)), Some((_, new))] => of_outage_plan(old, new),
            [_, new] => vec![finding(new.is_some(), "sign-ins without the directory", &[])],
        },
        Section::Sources => vec![finding(!is_new && changes("rules"), "other sync rules", &[])],
        Section::Directories => {
            let fields = ["ldap.servers", "ldap.base", "ldap.filter", "radius.servers", "winbind"];
            vec![finding(
                !is_new && fields.into_iter().any(changes),
                "another source of passwords",
                &[],
            )]
        }
        // Settings have no order of strictness.
        Section::Settings | Section::Providers => Vec::new(),
    })
}

/// The ranges by which a front chooses this application.
pub(super) fn ranges_of(client: &Client) -> &[IpNet] {
    match &client.kind {
        ClientKind::Radius(radius) => &radius.addresses,
        ClientKind::Ldap(ldap) => &ldap.addresses,
        ClientKind::Radsec(_)
        | ClientKind::Sdk
        | ClientKind::PrivacyIdea(_)
        | ClientKind::Adfs(_)
        | ClientKind::Web(_) => &[],
    }
}

fn of_application(old: &Client, new: &Client) -> Vec<Finding> {
    let [old_accounts, new_accounts] =
        [old, new].map(|it| it.ldap().map_or(&[][..], |ldap| &*ldap.lookup_accounts));
    let was = &old.policy;
    let is = &new.policy;
    // Other protocols have addresses, too, which this does not compare.
    let addresses: &[&str] = if ranges_of(old).is_empty() { &[] } else { &["addresses"] };
    let own = [
        finding(
            covers_more(old.allowed_groups(), new.allowed_groups()),
            "more users",
            &["allowed_groups", "allow_all_users"],
        ),
        finding(covers_more_hosts(ranges_of(old), ranges_of(new)), "more IP addresses", addresses),
        finding(was.first_factor != is.first_factor, "another primary authentication", &[]),
        finding(
            was.number_matching && !is.number_matching,
            "no number matching",
            &["number_matching"],
        ),
        finding(
            is.passkey_alone && !was.passkey_alone,
            "passkeys without a password",
            &["passkey_alone"],
        ),
        finding(gains(old_accounts, new_accounts), "another service account", &["lookup_accounts"]),
        finding(
            is.old_server.and_then(|it| it.until) > was.old_server.and_then(|it| it.until),
            "a legacy MFA server",
            &[],
        ),
    ];
    own.into_iter().chain(of_rules(&was.rules(), &is.rules())).collect()
}

fn of_rules(old: &PolicyRules, new: &PolicyRules) -> Vec<Finding> {
    let methods_of = |rules: &PolicyRules, group: &str| {
        let own = rules.second_factor_of.iter().find(|(name, _)| **name == *group);
        own.map_or(&rules.second_factor, |(_, methods)| methods).clone()
    };
    let mut groups = old.second_factor_of.iter().chain(new.second_factor_of.iter());
    let weakens_group = groups.any(|(it, _)| is_weaker(&methods_of(new, it), &methods_of(old, it)));
    // The first override of a user's groups counts.
    let order = |rules: &PolicyRules, other: &PolicyRules| {
        let names = rules.second_factor_of.iter().map(|(name, _)| name.clone());
        Vec::from_iter(names.filter(|name| other.second_factor_of.iter().any(|(it, _)| it == name)))
    };
    let lasts_longer = old.expiries.iter().any(|expiry| {
        new.has(&expiry.of) && new.end_of(&expiry.of).is_none_or(|until| until > expiry.until)
    });
    let was = old.exemptions;
    let is = new.exemptions;
    let exempts_more = (is.disabled && !was.disabled)
        || (is.undelivered && !was.undelivered)
        || is.unenrolled_until > was.unenrolled_until
        || (old.require_user_match && !new.require_user_match);
    let remembers_more = new.remembering.is_some_and(|is| {
        old.remembering.is_none_or(|was| is.for_ms > was.for_ms || is.scope != was.scope)
    });
    let takes_more_passkeys = new.passkeys.grade < old.passkeys.grade
        || covers_more(&old.passkeys.models, &new.passkeys.models);
    vec![
        finding(
            is_weaker(&new.second_factor, &old.second_factor),
            "weaker methods",
            &["second_factor", "shared_policy"],
        ),
        finding(
            weakens_group,
            "weaker methods for a group",
            &["second_factor_of", "shared_policy"],
        ),
        finding(
            order(old, new) != order(new, old),
            "another order of group policies",
            &["second_factor_of", "shared_policy"],
        ),
        finding(
            covers_more_hosts(&old.trusted_networks, &new.trusted_networks),
            "more trusted networks",
            &["trusted_networks", "shared_policy"],
        ),
        finding(
            covers_more_hosts(&new.denied_networks, &old.denied_networks),
            "fewer denied networks",
            &["denied_networks", "shared_policy"],
        ),
        finding(
            exempts_more,
            "more exemptions",
            &["exempt", "require_user_match", "shared_policy"],
        ),
        finding(lasts_longer, "a longer exemption", &["expiries", "shared_policy"]),
        finding(
            remembers_more || new.remember_browser_ms > old.remember_browser_ms,
            "fewer MFA prompts",
            &["remember_seconds", "remember_scope", "remember_browser_seconds", "shared_policy"],
        ),
        finding(
            takes_more_passkeys,
            "more kinds of passkeys",
            &["passkeys", "passkey_models", "shared_policy"],
        ),
    ]
}

fn of_outage_plan(old: &OutagePlan, new: &OutagePlan) -> Vec<Finding> {
    let becomes_automatic = new.start == OutageStart::Automatic && old.start != new.start;
    vec![
        finding(gains(&old.groups, &new.groups), "more users", &["groups"]),
        finding(gains(&old.clients, &new.clients), "more applications", &["applications"]),
        finding(becomes_automatic, "an automatic start", &["start"]),
        finding(new.hours > old.hours, "a longer emergency", &["hours"]),
        finding(new.password_days > old.password_days, "older passwords", &["password_days"]),
    ]
}

fn of_grants(old: Option<&[Grant]>, new: Option<&[Grant]>) -> Finding {
    let is_covered = |grant: &Grant| {
        let mut same_role = old.into_iter().flatten().filter(|it| it.role == grant.role);
        same_role.any(|it| !covers_more(&it.groups, &grant.groups))
    };
    finding(!new.into_iter().flatten().all(is_covered), "more administrator rights", &["roles"])
}

/// For lists that mean everything when they are empty.
fn covers_more<T: PartialEq>(old: &[T], new: &[T]) -> bool {
    !old.is_empty() && (new.is_empty() || gains(old, new))
}

fn covers_more_hosts(old: &[IpNet], new: &[IpNet]) -> bool {
    new.iter().any(|range| !old.iter().any(|it| it.contains(range)))
}

fn gains<T: PartialEq>(old: &[T], new: &[T]) -> bool {
    new.iter().any(|item| !old.contains(item))
}
