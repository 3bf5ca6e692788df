//! Finds who loses access when distribution groups stop passing their members on to security groups.
//!
//! It reads a directory under the old rule and under the new one, so a change that the next sync would
//! make anyway is not blamed on the upgrade.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::TryStreamExt;
use watchword_api::{AccessLoss, UncheckedSource, UpgradePreview};
use watchword_base::error_chain::chain;
use watchword_core::State;
use watchword_core::id::{SourceId, UserId};
use watchword_core::sync::{DirectoryPreset, Presence, SyncSource};
use watchword_directory::Nesting;

use super::feed::{Feed, FeedStep};
use super::{SyncError, Synchroniser};

/// The users that a read keeps, each with the names of the groups that it gives them.
type Memberships = BTreeMap<UserId, BTreeSet<Arc<str>>>;

impl Synchroniser {
    /// What the first sync after the upgrade would take away.
    pub(crate) async fn preview_upgrade(&self, state: &State) -> UpgradePreview {
        let mut preview = UpgradePreview::default();
        if state.rules().follows_token_groups {
            return preview;
        }
        for (id, source) in state.sources() {
            if source.directory().is_none_or(|it| it.preset != DirectoryPreset::ActiveDirectory) {
                continue;
            }
            match self.losses(state, id, source).await {
                Ok(losses) => preview.losing_access.extend(losses),
                Err(error) => preview
                    .unchecked_sources
                    .push(UncheckedSource { name: source.name.to_string(), reason: chain(&error) }),
            }
        }
        preview.losing_access.sort_unstable_by(|one, other| one.username.cmp(&other.username));
        preview
    }

    async fn losses(
        &self,
        state: &State,
        id: SourceId,
        source: &Arc<SyncSource>,
    ) -> Result<Vec<AccessLoss>, SyncError> {
        let before = self.memberships(state, id, source, Nesting::AllGroups).await?;
        let after = self.memberships(state, id, source, Nesting::SecurityGroups).await?;
        let losses = before.iter().filter(|(user, groups)| after.get(user) != Some(groups));
        let losses = losses.map(|(user, groups)| {
            let then = after.get(user);
            let none = BTreeSet::new();
            let kept = then.unwrap_or(&none);
            AccessLoss {
                username: state.own_name(*user).to_string(),
                source: source.name.to_string(),
                deprovisioned: then.is_none(),
                groups: groups.difference(kept).map(ToString::to_string).collect(),
                gained_groups: kept.difference(groups).map(ToString::to_string).collect(),
            }
        });
        Ok(losses.collect())
    }

    async fn memberships(
        &self,
        state: &State,
        id: SourceId,
        source: &Arc<SyncSource>,
        nesting: Nesting,
    ) -> Result<Memberships, SyncError> {
        let allows_syncrepl = false;
        let feed = Feed::new(self, state, id, source, None, allows_syncrepl)?.with_nesting(nesting);
        let mut steps = feed.steps();
        let mut all = Memberships::new();
        while let Some(step) = steps.try_next().await? {
            let FeedStep::People(people) = step else { continue };
            for person in people {
                let Some((user, _)) = state.linked_user(id, person.object) else { continue };
                if !matches!(person.presence, Presence::Active | Presence::Unreadable) {
                    all.remove(&user);
                    continue;
                }
                let synced =
                    person.member_of.iter().filter_map(|it| state.group_by_origin(id, *it));
                let rule = person.rule.and_then(|place| source.rules.get(usize::from(place)));
                let assigned = rule.into_iter().flat_map(|rule| rule.groups.iter());
                let names = synced.map(|(_, group)| &group.name).chain(assigned);
                all.insert(user, names.cloned().collect());
            }
        }
        Ok(all)
    }
}
