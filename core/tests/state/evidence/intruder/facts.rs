//! What a state holds that lets anybody in, or that an administrator has set. It is read from the records
//! and from the access function, never from the forms that a revert uses.

use std::collections::BTreeSet;

use watchword_core::State;
use watchword_core::client::CONSOLE;
use watchword_core::id::{ClientId, DeviceId, GroupId, UserId};
use watchword_core::login::access::{Access, Origin, Situation};

use super::VICTIM;
use super::action::{CLIENTS, SETTINGS, STAFF};
use crate::common::*;

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fact {
    Password(UserId, Vec<u8>),
    Method(UserId, DeviceId),
    /// A bypass, pass or invitation.
    Temporary(UserId, String),
    Other(String),
}

pub(super) fn facts(state: &State) -> BTreeSet<Fact> {
    let now = state.time();
    let mut facts = BTreeSet::new();
    let mut others = Vec::new();
    for n in STAFF.into_iter().chain([VICTIM]) {
        let id = user_id(n);
        let Some(user) = state.user(id) else { continue };
        facts
            .extend(user.password.iter().map(|it| Fact::Password(id, it.hash.as_bytes().to_vec())));
        facts.extend(user.devices.iter().map(|device| Fact::Method(id, *device)));
        let temporary = [
            user.unexpired_bypass(now).map(|it| format!("bypass: {}", it.reason)),
            state.unexpired_pass(id, now).map(|it| format!("pass until {:?}", it.until)),
            state
                .activations()
                .of_user(id, now)
                .map(|it| format!("invited until {:?}", it.expires)),
        ];
        facts.extend(temporary.into_iter().flatten().map(|it| Fact::Temporary(id, it)));
        let block = user.block_at(now).map(|block| &block.reason);
        others.push(format!(
            "user {n}: {:?}, enabled {}, block {block:?}",
            user.profile, user.enabled
        ));
        others.extend(state.grants(id).iter().map(|grant| format!("user {n}: {grant:?}")));
        others.extend(state.exemptions_of(id).map(|it| format!("user {n}: {it:?}")));
    }
    for n in CLIENTS {
        let policy = &state.client(client_id(n)).expect("an application").policy;
        others.push(format!("vpn{n}: {:?}, {}", policy.second_factor, policy.require_user_match));
        others.extend(policy.trusted_networks.iter().map(|it| format!("vpn{n} trusts {it}")));
        others.extend(policy.denied_networks.iter().map(|it| format!("vpn{n} denies {it}")));
        others.extend(policy.allowed_groups.iter().map(|it| format!("vpn{n} allows {it}")));
    }
    let sales = state.group(GroupId([2; 16])).expect("a group");
    others.extend(sales.grants.iter().map(|grant| format!("sales: {grant:?}")));
    let open = (0..=u8::MAX)
        .filter(|n| state.accesses().get(access_id(*n)).is_some_and(|it| it.is_open(now)));
    others.extend(open.map(|n| format!("key or session {n}")));
    others.extend(SETTINGS.map(|key| format!("{key}: {:?}", state.settings().explicit(key))));
    facts.extend(others.into_iter().map(Fact::Other));
    facts
}

pub(super) fn is_denied_everywhere(state: &State, user: u8) -> bool {
    let is_denied = |client: ClientId| {
        let origin = Origin::signed("192.0.2.1");
        let situation = Situation::at(state, client, Some(user_id(user)), origin, state.time());
        matches!(situation.expect("a user").decide(), Access::Denied(_))
    };
    CLIENTS.map(client_id).into_iter().chain([CONSOLE]).all(is_denied)
}
