//! Campaigns: their rule, their emails and letters, and their pages.

mod count;
mod letter;
mod outreach;
mod rule;

use watchword_api::{
    self as api, CampaignGoal, CampaignSpec, CampaignView, MethodType, UserFilter,
};
use watchword_base::clock;

use crate::harness::{Outcome as _, Scene, text, texts};

const PASSWORD: &str = "correct horse";
const HOUR_MS: u64 = 3_600_000;

/// A campaign for `group` to enrol within so many hours.
pub(crate) async fn enrolment(at: &Scene, group: &str, hours: u64) -> CampaignSpec {
    let now = at.run(async |_| clock::now()).await;
    CampaignSpec {
        name: text(group),
        groups: texts(&[group]),
        goal: Some(CampaignGoal::Enrol),
        deadline: Some(clock::rfc3339(now.plus_ms(hours * HOUR_MS))),
        ..CampaignSpec::default()
    }
}

/// One for `group` to move from authenticator apps to passkeys within an hour.
pub(crate) async fn retirement(at: &Scene, group: &str) -> CampaignSpec {
    CampaignSpec {
        goal: Some(CampaignGoal::Retire),
        old_method: Some(MethodType::Authenticator),
        methods: Some(vec![MethodType::Passkey]),
        ..enrolment(at, group, 1).await
    }
}

pub(crate) async fn add(at: &Scene, body: CampaignSpec) -> CampaignView {
    at.perform(api::AddCampaign { body }).await.done()
}

async fn show(at: &Scene, name: &str) -> CampaignView {
    at.perform(api::ShowCampaign { name: name.to_owned() }).await.done()
}

pub(super) async fn usernames(at: &Scene, query: UserFilter) -> Vec<String> {
    let page = at.perform(api::ListUsers { query }).await.done();
    page.items.into_iter().map(|user| user.username).collect()
}
