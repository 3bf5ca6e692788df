//! A kept revocation, as the API shows it.

use watchword_api::{KeptRevocation, RevocationKind as Kind};
use watchword_core::access::Holder;
use watchword_core::client::ExemptionScope;
use watchword_core::id::{ClientId, DeviceId, GroupId, PolicyId, UserId};
use watchword_core::rewind::{UserLoss, Withheld, WithheldId};
use watchword_core::state::State;

/// The kind, the name of the record, and what has happened to it.
type Wording = (Kind, String, String);

pub(super) fn view(state: &State, (_, id): WithheldId, item: &Withheld) -> KeptRevocation {
    let (kind, name, change) = wording(state, item);
    KeptRevocation { id, kind, name, change, can_undo: item.can_return() }
}

fn wording(state: &State, item: &Withheld) -> Wording {
    let of = |kind, name: &str, change: &str| (kind, name.to_owned(), change.to_owned());
    match item {
        Withheld::Setting(key, _) => of(Kind::Policy, key, "Setting tightened"),
        Withheld::Policy(id, _) => of(Kind::Policy, policy_name(state, *id), "Policy tightened"),
        Withheld::Application(id) => of(
            Kind::Application,
            client_name(state, *id),
            "Application deleted, or its secret, addresses, groups or password sources replaced",
        ),
        Withheld::ApplicationRules(id, _) => {
            of(Kind::Policy, client_name(state, *id), "Application tightened")
        }
        Withheld::Source(id) => {
            of(Kind::Application, &state.source_name(*id), "Sync source deleted; it is paused")
        }
        Withheld::Campaign(_, campaign) => {
            of(Kind::Exemption, &campaign.name, "Campaign's grace period or deadline shortened")
        }
        Withheld::Role(name, _) => of(Kind::Role, name, "Role deleted, or permissions removed"),
        Withheld::GroupRole(id, grant) => {
            let change = format!("Role {} removed from the group", grant.role);
            of(Kind::Role, group_name(state, *id), &change)
        }
        Withheld::Key(_, key) => {
            let application = match key.holder {
                Holder::Application { client, .. } => client_name(state, client),
                Holder::Person { .. } => "",
            };
            of(Kind::ApiKey, application, &labelled("API key revoked", &key.label))
        }
        Withheld::Token(id) => {
            let serial = state.stored_device(*id).map_or("", |token| &token.serial);
            of(Kind::Method, serial, "Hardware token deleted")
        }
        Withheld::Gateway(gateway) => {
            let name = format!("{} ({})", client_name(state, gateway.client), gateway.address);
            of(Kind::BlockedGateway, name.trim_start(), "Gateway blocked")
        }
        Withheld::User(user, loss) => {
            let (kind, change) = user_wording(state, loss);
            (kind, username(state, *user), change)
        }
    }
}

fn user_wording(state: &State, loss: &UserLoss) -> (Kind, String) {
    match loss {
        UserLoss::Deleted(_) => (Kind::DeletedUser, "User deleted".to_owned()),
        UserLoss::Disabled => (Kind::DisabledUser, "User disabled".to_owned()),
        UserLoss::EndDate(_) => (Kind::DisabledUser, "End date brought forward".to_owned()),
        UserLoss::Blocked(_) => (Kind::BlockedUser, "User blocked".to_owned()),
        UserLoss::Password => (Kind::Password, "Password replaced; set a new one".to_owned()),
        UserLoss::Pin => {
            (Kind::Password, "PIN set or replaced; set a new one, and unblock the user".to_owned())
        }
        UserLoss::Method(id) => (Kind::Method, method_removal(state, *id)),
        UserLoss::EntraAccount(_) => (Kind::Method, "Entra account unlinked".to_owned()),
        UserLoss::Alias(name) => (Kind::Alias, format!("Alias {name} removed")),
        UserLoss::Membership(id) => {
            (Kind::Membership, format!("Removed from group {}", group_name(state, *id)))
        }
        UserLoss::StrictGroup(id) => {
            (Kind::Membership, format!("Added to stricter group {}", group_name(state, *id)))
        }
        UserLoss::Role(grant) => (Kind::Role, format!("Role {} removed", grant.role)),
        UserLoss::Exemption(scope, _) => {
            let place = match *scope {
                ExemptionScope::Client(id) => client_name(state, id),
                ExemptionScope::Policy(id) => policy_name(state, id),
            };
            (Kind::Exemption, format!("Exemption for {place} ended or shortened"))
        }
    }
}

fn method_removal(state: &State, id: DeviceId) -> String {
    let Some(device) = state.stored_device(id) else { return "Method removed".to_owned() };
    let label = if device.serial.is_empty() { &device.label } else { &device.serial };
    labelled(&format!("Method {} removed", device.factor().name()), label)
}

fn labelled(change: &str, label: &str) -> String {
    if label.is_empty() { change.to_owned() } else { format!("{change} ({label})") }
}

fn username(state: &State, id: UserId) -> String {
    match state.restorable_user(id) {
        Some(entry) => entry.user.name.to_string(),
        None => state.own_name(id).to_string(),
    }
}

fn client_name(state: &State, id: ClientId) -> &str {
    state.stored_client(id).map_or("", |client| &client.name)
}

fn policy_name(state: &State, id: PolicyId) -> &str {
    state.policy(id).map_or("", |policy| &policy.name)
}

fn group_name(state: &State, id: GroupId) -> &str {
    state.group(id).map_or("", |group| &group.name)
}
