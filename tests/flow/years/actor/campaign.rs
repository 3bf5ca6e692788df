//! An administrator runs one campaign after another. Some users act in time, and others do not.

use anyhow::Result;
use watchword_api::{self as api, CampaignGoal, CampaignSpec, MethodType};

use crate::years::calendar::{date, is_ahead, midnight_in};
use crate::years::company::Company;
use crate::years::model::{App, Campaign, GROUPS, Goal};

const NAME: &str = "rollout";

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let event = match company.model.campaign {
        None => start(company).await?,
        Some(campaign) if is_ahead(Some(campaign.deadline)) => {
            return comply(company, campaign).await;
        }
        Some(_) => {
            company.at.perform(api::RemoveCampaign { name: NAME.to_owned() }).await?;
            company.model.campaign = None;
            "the campaign is removed".to_owned()
        }
    };
    for user in company.users(|it| !it.is_deleted) {
        company.note_change(user, &event);
    }
    Ok(())
}

async fn start(company: &mut Company) -> Result<String> {
    let grace = company.choose(&[App::Vpn, App::Shop, App::Wiki]);
    let goal = if company.one_in(2) { Goal::Enrol { grace } } else { Goal::NewPhones };
    let group = company.choose(&GROUPS);
    let deadline = midnight_in(company.random.u64(3..30));
    let spec = CampaignSpec {
        name: Some(NAME.to_owned()),
        groups: Some(vec![group.to_owned()]),
        deadline: Some(date(deadline)),
        ..CampaignSpec::default()
    };
    let body = match goal {
        Goal::Enrol { grace } => CampaignSpec {
            goal: Some(CampaignGoal::Enrol),
            grace_applications: Some(vec![grace.name().to_owned()]),
            ..spec
        },
        Goal::NewPhones => CampaignSpec {
            goal: Some(CampaignGoal::Replace),
            old_method: Some(MethodType::Authenticator),
            ..spec
        },
    };
    company.at.perform(api::AddCampaign { body }).await?;
    company.model.campaign = Some(Campaign { group, goal, deadline });
    company.totals.campaigns += 1;
    for token in company.model.people.iter_mut().filter_map(|it| it.token.as_mut()) {
        token.predates_campaign = true;
    }
    Ok(format!("the campaign {goal:?} starts for {group}, until {}", date(deadline)))
}

async fn comply(company: &mut Company, campaign: Campaign) -> Result<()> {
    let Some(user) = company.pick(|it| campaign.covers(it)) else { return Ok(()) };
    if company.model.people[user].token.is_some() {
        company.remove_token(user).await;
    }
    company.add_token(user).await
}
