//! Options that every application has in the API, but that cannot take effect at some kinds.
//!
//! A request that sets one is refused. An application that has one already, or gets it from a shared policy,
//! keeps working, and shows a warning.

use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::{Advice, listed};
use watchword_core::client::{
    Client, ClientPolicy, ExemptionScope, FirstFactor, OidcClient, PORTAL, Pace, SecondFactor,
    WebClient, WebProtocol, built_in,
};
use watchword_core::command::{ClientFields, PutClient};
use watchword_core::id::{ClientId, PolicyId};
use watchword_core::login::access::policy::needs_second;
use watchword_core::login::attempt::Asker;
use watchword_core::state::State;

/// One option of an application.
struct Setting {
    /// Its field in the API.
    field: &'static str,
    label: &'static str,
    owner: Owner,
    differs: fn(&PutClient, &PutClient) -> bool,
}

/// Who sets an option.
#[derive(PartialEq)]
enum Owner {
    Application,
    /// The shared policy, if the application has one.
    Policy,
}

/// Why some applications cannot enforce some options.
struct Limitation {
    applies: fn(&State, &PutClient) -> bool,
    settings: &'static [Setting],
    reason: &'static str,
}

macro_rules! setting {
    ($field:literal, $label:literal, $owner:ident, $value:expr) => {
        Setting {
            field: $field,
            label: $label,
            owner: Owner::$owner,
            differs: |one, other| differs(one, other, $value),
        }
    };
}

const DENIED_NETWORKS: Setting =
    setting!("denied_networks", "denied networks", Policy, |it| &it.policy.denied_networks);
const LIMITATIONS: &[Limitation] = &[
    Limitation {
        applies: |_, it| matches!(it.fields, ClientFields::Ldap(_) | ClientFields::PrivacyIdea(_)),
        settings: &[DENIED_NETWORKS],
        reason: "it does not report the user's IP address; block these networks in the application \
                 or its firewall",
    },
    Limitation {
        applies: |_, it| web(it).is_none() && built_in(it.id).is_none(),
        settings: &[
            setting!("passkeys", "allowed passkeys", Policy, |it| it.policy.passkeys.grade),
            setting!("passkey_models", "passkey models", Policy, |it| &it.policy.passkeys.models),
        ],
        reason: "passkeys work only in the portal, the console and web applications",
    },
    Limitation {
        applies: |_, it| it.id == PORTAL,
        settings: &[setting!("exempt", "the exemption for disabled users", Policy, |it| {
            it.policy.exemptions.disabled
        })],
        reason: "a disabled user never gets a session",
    },
    Limitation {
        applies: |state, it| state.source_of_client(it.id).is_some(),
        settings: &[
            DENIED_NETWORKS,
            setting!("allowed_groups", "allowed groups", Application, |it| &it
                .policy
                .allowed_groups),
        ],
        reason: "they apply to sign-ins, not to a SCIM token; restrict the sync source instead",
    },
    Limitation {
        applies: |_, it| oidc(it).is_some_and(|oidc| oidc.redirect_uris.is_empty()),
        settings: SIGN_IN_SETTINGS,
        reason: "an application without a redirect URI only introspects tokens; change the \
                 application that issues them",
    },
];
/// What acts only while a user signs in, or on the tokens that this issues.
const SIGN_IN_SETTINGS: &[Setting] = &[
    setting!("first_factor", "primary authentication", Application, |it| &it.policy.first_factor),
    setting!("passkey_alone", "passwordless sign-in", Application, |it| it.policy.passkey_alone),
    setting!("number_matching", "number matching", Application, |it| it.policy.number_matching),
    setting!("rate", "the rate limit", Application, |it| it.pace.rate_per_second),
    setting!("second_factor_seconds", "the MFA prompt frequency", Application, |it| {
        web(it).map(|web| web.second_factor_ms)
    }),
    setting!("group_filter", "the group filter", Application, |it| web(it)
        .map(|web| &web.group_filter)),
    setting!("attributes", "claims", Application, |it| oidc(it).map(|oidc| &oidc.attributes)),
    setting!("default_scopes", "default scopes", Application, |it| {
        oidc(it).map(|oidc| &oidc.default_scopes)
    }),
    setting!("offline_seconds", "offline access", Application, |it| {
        oidc(it).map(|oidc| oidc.offline_ms)
    }),
    setting!("access_token_seconds", "the access token lifetime", Application, |it| {
        oidc(it).map(|oidc| oidc.access_token_seconds)
    }),
    setting!("id_token_seconds", "the ID token lifetime", Application, |it| {
        oidc(it).map(|oidc| oidc.id_token_seconds)
    }),
    setting!("backchannel_logout_uri", "back-channel logout", Application, |it| {
        oidc(it).map(|oidc| &oidc.backchannel_logout_uri)
    }),
];

/// Refuses an option that `put` sets or changes, and that cannot take effect.
pub(super) fn check_effective(caller: &Caller, state: &State, put: &PutClient) -> Result<()> {
    let stored = state.client(put.id);
    // An export of an existing cluster must apply to a new one. The plan shows the warning.
    if caller.is_applying_file && stored.is_none_or(|client| client.revision == 0) {
        return Ok(());
    }
    let old = stored.map(|client| PutClient::of(put.id, client));
    let is_new = |setting: &Setting| {
        let is_shared = setting.owner == Owner::Policy && put.policy.shared.is_some();
        !is_shared && old.as_ref().is_none_or(|old| (setting.differs)(old, put))
    };
    for (limitation, settings) in ineffective(state, put) {
        if let Some(setting) = settings.into_iter().find(|setting| is_new(setting)) {
            return Err(AdminError::field(setting.field, limitation.text(put, &[setting])));
        }
    }
    Ok(())
}

/// The warnings for one application.
pub fn advice(state: &State, id: ClientId, client: &Client) -> Vec<Advice> {
    let put = PutClient::of(id, client);
    let found = ineffective(state, &put).into_iter();
    let texts = found.map(|(limitation, settings)| limitation.text(&put, &settings));
    texts.chain(stricter_than_issuers(state, client)).map(Advice::from).collect()
}

/// Says which rules of a shared policy some of its applications cannot enforce.
pub(crate) fn shared_advice(state: &State, policy: PolicyId) -> Vec<Advice> {
    let has_exempt_users =
        state.user_exemptions().any(|(_, scope, _)| scope == ExemptionScope::Policy(policy));
    let mut texts = Vec::new();
    for (id, client) in state.clients_with_policy(policy) {
        let put = PutClient::of(id, client);
        for (limitation, mut settings) in ineffective(state, &put) {
            settings.retain(|setting| setting.owner == Owner::Policy);
            if !settings.is_empty() {
                texts.push(limitation.text(&put, &settings));
            }
        }
        if has_exempt_users && (built_in(id).is_some() || needs_second(state, Asker::Client(id))) {
            texts.push(format!("exempt users still need MFA at application {}", client.name));
        }
    }
    texts.sort_unstable();
    texts.into_iter().map(Advice::from).collect()
}

impl Limitation {
    fn text(&self, put: &PutClient, settings: &[&Setting]) -> String {
        let labels = listed(settings.iter().map(|setting| setting.label), "or");
        format!("application {} cannot apply {labels}: {}", put.name, self.reason)
    }
}

/// The options that `put` has set in vain, by cause.
fn ineffective(
    state: &State,
    put: &PutClient,
) -> Vec<(&'static Limitation, Vec<&'static Setting>)> {
    let defaults = with_defaults(state, put);
    let limitations = LIMITATIONS.iter().filter(|limitation| (limitation.applies)(state, put));
    let found = limitations.map(|limitation| {
        let set = limitation.settings.iter().filter(|it| (it.differs)(put, &defaults));
        (limitation, set.collect::<Vec<_>>())
    });
    found.filter(|(_, settings)| !settings.is_empty()).collect()
}

/// `put` with the values that the options above have if nobody sets them.
fn with_defaults(state: &State, put: &PutClient) -> PutClient {
    // The API's default follows the portal, and the console's form starts with local passwords.
    let own = &put.policy.first_factor;
    let follows_portal = state.client(PORTAL).is_some_and(|it| it.policy.first_factor == *own);
    let is_default = follows_portal || matches!(own, FirstFactor::UserSource(_));
    let first_factor = if is_default { own.clone() } else { FirstFactor::local() };
    PutClient {
        id: put.id,
        name: put.name.clone(),
        policy: ClientPolicy { number_matching: true, ..ClientPolicy::new(first_factor) },
        pace: Pace::default(),
        fields: ClientFields::Web(WebClient::new(WebProtocol::Oidc(OidcClient::default()))),
    }
}

/// Warns if an API lists methods, but other applications issue tokens for it without MFA.
fn stricter_than_issuers(state: &State, api: &Client) -> Option<String> {
    let audience = &api.oidc().filter(|oidc| oidc.redirect_uris.is_empty())?.audience;
    let groups = api.policy.second_factor_of.iter().map(|(_, allowed)| allowed);
    if !groups.chain([&api.policy.second_factor]).any(|it| matches!(it, SecondFactor::Only(_))) {
        return None;
    }
    let rules = api.policy.rules();
    let is_laxer_issuer = |other: &&Client| {
        other.oidc().is_some_and(|it| it.audience == *audience && !it.redirect_uris.is_empty())
            && other.policy.has_waivers()
            && other.policy.rules() != rules
    };
    let issuers = state.clients().map(|(_, client)| client).filter(is_laxer_issuer);
    let mut names: Vec<_> = issuers.map(|client| &*client.name).collect();
    names.sort_unstable();
    (!names.is_empty()).then(|| {
        format!(
            "a token that {} issued without MFA is inactive at application {}, unless this policy \
             has the same exemption; assign one shared policy, or allow any method here",
            listed(&names, "or"),
            api.name
        )
    })
}

fn differs<'a, T: PartialEq>(
    one: &'a PutClient,
    other: &'a PutClient,
    value: impl Fn(&'a PutClient) -> T,
) -> bool {
    value(one) != value(other)
}

fn web(put: &PutClient) -> Option<&WebClient> {
    if let ClientFields::Web(web) = &put.fields { Some(web) } else { None }
}

fn oidc(put: &PutClient) -> Option<&OidcClient> {
    if let WebProtocol::Oidc(oidc) = &web(put)?.protocol { Some(oidc) } else { None }
}
