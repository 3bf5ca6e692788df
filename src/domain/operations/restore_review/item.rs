//! What a review keeps or revokes, as the API shows it.

use watchword_api::{HeldItem, HeldKind};
use watchword_base::clock::rfc3339;
use watchword_core::access::Holder;
use watchword_core::access::role::Grant;
use watchword_core::gap::review::{Review, ReviewItem};
use watchword_core::state::State;

/// All items of the open review: by kind, and then by name.
pub(super) fn held_items(state: &State) -> Vec<(ReviewItem, HeldItem)> {
    let Some(review) = state.review() else { return Vec::new() };
    let items = state.review_items().into_iter();
    let mut items: Vec<_> = items.filter_map(|it| Some((it, view(state, review, it)?))).collect();
    items.sort_by_cached_key(|(_, view)| (view.kind as u8, !view.always_kept, view.name.clone()));
    items
}

fn view(state: &State, review: &Review, item: ReviewItem) -> Option<HeldItem> {
    Some(match item {
        ReviewItem::LegacyServer(id) => {
            let client = state.client(id)?;
            let directory = state.directory(client.policy.old_server?.directory);
            HeldItem {
                detail: directory.map(|it| it.name.to_string()).unwrap_or_default(),
                ..named(HeldKind::LegacyServer, "legacy", &client.name)
            }
        }
        ReviewItem::UserRoles(id) => {
            let user = state.user(id)?;
            HeldItem {
                detail: user.profile.full_name.to_string(),
                permissions: roles(state.grants(id)),
                last_used: review.last_seen(id).map(rfc3339),
                always_kept: review.owner() == Some(id),
                ..named(HeldKind::User, "user", user.name.as_str())
            }
        }
        ReviewItem::GroupRoles(id) => {
            let group = state.group(id)?;
            let members = state.members_of(&group.name);
            let origin = if group.origin.is_some() { "synced" } else { "local" };
            let noun = if group.members == 1 { "member" } else { "members" };
            HeldItem {
                detail: format!("{} {noun}, {origin}", group.members),
                permissions: roles(&group.grants),
                last_used: members.filter_map(|(id, _)| review.last_seen(id)).max().map(rfc3339),
                ..named(HeldKind::Group, "group", &group.name)
            }
        }
        ReviewItem::Key(id) => {
            let key = state.accesses().get(id)?;
            let Holder::Application { client, permissions, .. } = &key.holder else { return None };
            HeldItem {
                id: format!("key:{id}"),
                detail: key.label.to_string(),
                permissions: permissions.iter().map(|it| it.name().to_owned()).collect(),
                last_used: review.last_use(key).map(rfc3339),
                ..named(HeldKind::ApiKey, "key", &state.client(*client)?.name)
            }
        }
    })
}

fn named(kind: HeldKind, prefix: &str, name: &str) -> HeldItem {
    HeldItem {
        id: format!("{prefix}:{name}"),
        kind,
        name: name.to_owned(),
        detail: String::new(),
        permissions: Vec::new(),
        last_used: None,
        always_kept: false,
    }
}

/// Those that no group has given.
fn roles(grants: &[Grant]) -> Vec<String> {
    let role = |grant: &Grant| match &*grant.groups {
        [] => grant.role.to_string(),
        groups => format!("{} for {}", grant.role, groups.join(", ")),
    };
    grants.iter().filter(|grant| grant.via.is_none()).map(role).collect()
}
