//! What may keep a campaign from working.

use watchword_admin_kit::application::signs_users_in;
use watchword_admin_kit::mail::mail_obstacle;
use watchword_admin_kit::search::cohort::Cohort;
use watchword_api::{MethodType, listed};
use watchword_core::campaign::{Campaign, Goal, Standing};
use watchword_core::client::{SecondFactor, built_in};
use watchword_core::id::CampaignId;
use watchword_core::login::attempt::Asker;
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::user::method_kind::MethodKind;

use crate::self_service::application::offers_taken;

/// Applications that a warning names.
const NAMED_MAX: usize = 5;

pub(super) fn all(
    state: &State,
    (id, campaign): (CampaignId, &Campaign),
    cohorts: &[(Cohort, u64)],
) -> Vec<String> {
    let remaining = || cohorts.iter().filter(|(cohort, _)| cohort.standing == Standing::Remaining);
    let unable: u64 =
        remaining().filter(|(it, _)| it.obstacle.is_some()).map(|(_, users)| users).sum();
    let unable = remaining().find_map(|(cohort, _)| cohort.obstacle).map(|reason| {
        let users = if unable == 1 { "1 user".to_owned() } else { format!("{unable} users") };
        format!("{users} cannot meet the goal in the portal. For example, {reason}.")
    });
    let mail = mail_obstacle(state).filter(|_| remaining().any(|(cohort, _)| cohort.has_mail));
    let mail = mail.map(|reason| format!("No emails are sent, because {reason}."));
    let nobody = cohorts
        .is_empty()
        .then(|| "No users are affected. Check the groups and the methods.".to_owned());
    let warnings =
        [nobody, mail, unable, unavailable(state, campaign), unusable(state, campaign, cohorts)];
    warnings.into_iter().flatten().chain(conflicts(state, (id, campaign))).collect()
}

/// Warns if the cluster can offer none of the wanted methods.
fn unavailable(state: &State, campaign: &Campaign) -> Option<String> {
    let missing = |kind: &MethodKind| match kind {
        MethodKind::Passkey if state.passkey_domain().is_none() => {
            Some("Passkeys require a public URL (app.url) with a hostname.")
        }
        MethodKind::Text if state.carriers(Medium::Text).is_empty() => {
            Some("There is no SMS provider.")
        }
        MethodKind::Call if state.carriers(Medium::Call).is_empty() => {
            Some("There is no voice provider.")
        }
        _ => None,
    };
    let reasons: Option<Vec<_>> = campaign.goal.wanted().iter().map(missing).collect();
    reasons.map(|reasons| reasons.join(" "))
}

/// Names the applications of the campaign's users at which none of the wanted methods works.
fn unusable(state: &State, campaign: &Campaign, cohorts: &[(Cohort, u64)]) -> Option<String> {
    let wanted = campaign.goal.wanted();
    let clients =
        state.clients().filter(|&(id, _)| built_in(id).is_none() && signs_users_in(state, id));
    let refusing = clients.filter(|&(id, client)| {
        cohorts.iter().filter_map(|(cohort, _)| state.user(cohort.example)).any(|user| {
            let demanded = client.policy.second_factor_for(user);
            let taken = offers_taken(demanded, state.front(Asker::Client(id)));
            client.is_open_to(user)
                && *demanded != SecondFactor::None
                && !wanted.iter().any(|kind| taken.iter().any(|name| name == kind.offer().name()))
        })
    });
    let mut names: Vec<_> = refusing.map(|(_, client)| client.name.to_string()).collect();
    names.sort_unstable();
    let more = names.len().saturating_sub(NAMED_MAX);
    names.truncate(NAMED_MAX);
    names.extend((more > 0).then(|| format!("{more} more")));
    let methods: Vec<_> = wanted.iter().map(|&kind| MethodType::from(kind).label()).collect();
    (!names.is_empty() && campaign.goal != Goal::Enrol).then(|| {
        format!(
            "The new method ({}) does not work at {}. Users need another method there.",
            listed(&methods, "or"),
            listed(&names, "and")
        )
    })
}

/// Warns of campaigns that retire every method which this one asks for.
fn conflicts(
    state: &State,
    (id, campaign): (CampaignId, &Campaign),
) -> impl Iterator<Item = String> {
    let others = state.campaigns().filter(move |(other, _)| *other != id);
    others.filter_map(|(_, other)| {
        let undoes = |one: &Campaign, other: &Campaign| {
            matches!(one.goal, Goal::Retire { retired, .. } if other.goal.wanted() == [retired])
        };
        (undoes(other, campaign) || undoes(campaign, other)).then(|| {
            format!(
                "This campaign conflicts with {:?}: one retires the method that the other asks for. Make \
                 sure that no user is in both.",
                other.name
            )
        })
    })
}
