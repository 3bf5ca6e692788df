//! A gap as the API shows it.

use watchword_admin_kit::application::gap_kind;
use watchword_api::{MfaException, MfaExceptionKind as Kind, Provenance};
use watchword_base::clock::rfc3339;
use watchword_core::access::permission::Permission;
use watchword_core::client::{ExemptionScope, PORTAL};
use watchword_core::id::{ClientId, PolicyId};
use watchword_core::login::access::gap::{Cover, Exception, Gap, GapLine};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_domain_applications::client::ldap::account_name;

use super::{Check, Usage};

/// One line of the check.
pub(super) struct Line {
    pub(super) gap: Gap,
    pub(super) view: MfaException,
    /// When it was set, if the audit log says so.
    pub(super) set: Option<Timestamp>,
}

impl Line {
    /// The line, without what the audit log says.
    pub(super) fn new(check: &Check, line: GapLine, usage: Option<&Usage>) -> Self {
        let (state, GapLine { gap, users, until }) = (&check.state, line);
        let (client, policy) = place(state, &gap);
        let kind = gap_kind(&gap);
        let subject = match &gap {
            Gap::Rule(_, Exception::Group(group)) => Some(group.to_string()),
            Gap::Rule(_, Exception::TrustedNetwork(network)) => Some(network.to_string()),
            other => other.lookup_account(state).map(|account| account_name(state, account)),
        };
        let has_users = !matches!(kind, Kind::UnknownUsers | Kind::ServiceAccount);
        // The log has no binds of service accounts, and does not say who has granted a bypass.
        let is_logged = !matches!(kind, Kind::ServiceAccount | Kind::SelfServiceBypass);
        let is_visible = gap.user().is_none_or(|user| {
            state.check_permission(&check.actor, Permission::SeeLogins, Some(user)).is_ok()
        });
        let uses = |usage: &Usage| usage.get(&Cover::Gap(gap.clone())).copied().unwrap_or(0);
        let view = MfaException {
            kind,
            subject,
            application: client.and_then(|id| state.client(id)).map(|it| it.name.to_string()),
            policy: policy.and_then(|id| state.policy(id)).map(|it| it.name.to_string()),
            username: gap.user().map(|user| state.own_name(user).to_string()),
            users: (has_users && check.may(Permission::SeeUsers)).then_some(users),
            uses: usage.filter(|_| is_logged && is_visible).map(uses),
            provenance: Provenance::Unavailable,
            set_by: grantor(check, &gap),
            set_at: None,
            expires: until.map(rfc3339),
        };
        Self { gap, view, set: None }
    }

    /// Whether it is the portal's exemption without an end, which was the default up to 1.1.
    pub(super) fn is_default(&self) -> bool {
        self.gap == Gap::Rule(PORTAL, Exception::Unenrolled) && self.view.expires.is_none()
    }
}

/// The application of a gap, and the shared policy that has it.
fn place(state: &State, gap: &Gap) -> (Option<ClientId>, Option<PolicyId>) {
    match *gap {
        Gap::Rule(client, Exception::OldServer | Exception::Burst)
        | Gap::LookupAccount(client, _)
        | Gap::ExemptUser(_, ExemptionScope::Client(client)) => (Some(client), None),
        Gap::Rule(client, _) => {
            (Some(client), state.client(client).and_then(|it| it.policy.shared))
        }
        Gap::ExemptUser(_, ExemptionScope::Policy(policy)) => (None, Some(policy)),
        Gap::Invitations => (Some(PORTAL), None),
        Gap::Bypass(_) | Gap::AccessPass(_) | Gap::SelfServiceBypass => (None, None),
    }
}

/// Who has granted a user's own gap. The state keeps that for longer than the audit log.
fn grantor(Check { state, now, .. }: &Check, gap: &Gap) -> Option<String> {
    let by = match *gap {
        Gap::ExemptUser(user, scope) => &state.exemptions_of(user).find(|it| it.0 == scope)?.1.by,
        Gap::Bypass(user) => &state.effective_bypass(user, *now)?.by,
        Gap::AccessPass(user) => &state.effective_pass(user, *now)?.by,
        Gap::Rule(..) | Gap::LookupAccount(..) | Gap::Invitations | Gap::SelfServiceBypass => {
            return None;
        }
    };
    (!by.is_empty()).then(|| by.to_string())
}
