//! What may keep a campaign from working.

use watchword_admin_kit::application::signs_users_in;
use watchword_admin_kit::mail::mail_obstacle;
use watchword_admin_kit::outbox::done_at;
use watchword_admin_kit::search::cohort::Cohort;
use watchword_api::{MemberFilter, MethodType, listed};
use watchword_base::clock;
use watchword_core::access::role::UserScope;
use watchword_core::campaign::{Campaign, Goal, Standing};
use watchword_core::client::{SecondFactor, built_in};
use watchword_core::id::CampaignId;
use watchword_core::login::attempt::Asker;
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::user::method_kind::MethodKind;

use super::{concerns, members};
use crate::self_service::application::offers_taken;

/// Applications that a warning names.
const NAMED_MAX: usize = 5;

pub(super) fn all(
    state: &State,
    (id, campaign): (CampaignId, &Campaign),
    cohorts: &[(Cohort, u64)],
    reach: &UserScope,
) -> Vec<String> {
    let remaining = || cohorts.iter().filter(|(cohort, _)| cohort.standing == Standing::Remaining);
    let unable = remaining().filter_map(|(cohort, _)| cohort.obstacle).min().map(|reason| {
        format!("Some users cannot meet the goal in the portal. For one of them, {reason}.")
    });
    let mail = mail_obstacle(state).filter(|_| remaining().any(|(cohort, _)| cohort.has_mail));
    let mail = mail.map(|reason| format!("No emails are sent, because {reason}."));
    let needs_letters = remaining().any(|(cohort, _)| cohort.matches(MemberFilter::NeedsLetter));
    let letters = (needs_letters && state.settings().app_url().is_empty()).then(|| {
        "No letters can be printed, because the public URL (app.url) is not set.".to_owned()
    });
    let sees_all = *reach == UserScope::Everybody;
    let nobody = (sees_all && cohorts.is_empty())
        .then(|| "No users are affected. Check the groups and the methods.".to_owned());
    let late = if sees_all { late_emails(state, (id, campaign), cohorts) } else { None };
    let warnings = [
        nobody,
        mail,
        letters,
        late,
        unable,
        unavailable(state, campaign),
        unusable(state, campaign, cohorts),
    ];
    warnings.into_iter().flatten().chain(conflicts(state, (id, campaign), reach)).collect()
}

/// Warns if the deadline comes before every user has had a first email.
fn late_emails(
    state: &State,
    (id, campaign): (CampaignId, &Campaign),
    cohorts: &[(Cohort, u64)],
) -> Option<String> {
    let start = clock::now().max(state.time()).max(campaign.starts);
    if start >= campaign.deadline {
        return None;
    }
    let late_end =
        |emails| done_at(state, Medium::Mail, emails, start).filter(|end| *end > campaign.deadline);
    // To look at each user takes long, and is needless if there is time to email them all.
    let emailed = cohorts.iter().filter(|(cohort, _)| cohort.matches(MemberFilter::Emailed));
    late_end(emailed.map(|(_, users)| users).sum())?;
    let unserved = members(state, campaign).into_iter().filter(|&user| {
        let outreach = state.outreach(id, user);
        outreach.emails == 0 && !outreach.is_rejected() && state.is_emailed_by(id, user, start)
    });
    let unserved = unserved.count() as u64;
    let end = late_end(unserved).filter(|_| unserved > 0)?;
    Some(format!(
        "Some users get their first email only after the deadline: sending takes until {}. Move the \
         deadline, or raise the mail server's sending limits.",
        clock::rfc3339(end)
    ))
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
    reach: &UserScope,
) -> impl Iterator<Item = String> {
    let others = state.campaigns().filter(move |(other, _)| *other != id);
    others.filter_map(move |(_, other)| {
        let undoes = |one: &Campaign, other: &Campaign| {
            matches!(one.goal, Goal::Retire { retired, .. } if other.goal.wanted() == [retired])
        };
        let is_conflict = undoes(other, campaign) || undoes(campaign, other);
        (is_conflict && concerns(state, other, reach)).then(|| {
            format!(
                "This campaign conflicts with {:?}: one retires the method that the other asks for. Make \
                 sure that no user is in both.",
                other.name
            )
        })
    })
}
