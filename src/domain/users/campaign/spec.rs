//! Turns a request into a campaign.

use std::sync::Arc;

use watchword_admin_kit::find::find_client;
use watchword_admin_kit::user::end_date::day_start;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{CampaignGoal, CampaignSpec, MethodType};
use watchword_base::clock;
use watchword_base::date::Date;
use watchword_core::campaign::{Campaign, Goal};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::method_kind::MethodKind;
use watchword_delivery::calendar;

/// `old` with the changes of `spec`, or a new campaign.
pub(super) fn apply(state: &State, old: Option<&Campaign>, spec: CampaignSpec) -> Result<Campaign> {
    let now = clock::now().max(state.time());
    let goal = goal(old.map(|it| &it.goal), &spec)?;
    let groups = groups(state, old, &spec)?;
    let name = spec.name.map(|name| name.trim().into()).or_else(|| Some(old?.name.clone()));
    // Entering the day of the start again must not move it, or other methods would count as old.
    let start_date = old.map(|it| calendar::date(it.starts, &state.settings().user_time_zone()));
    let starts = spec.starts.filter(|text| Some(text) != start_date.as_ref());
    let starts = starts.map(|text| time(state, "starts", &text)).transpose()?;
    let deadline = spec.deadline.map(|text| time(state, "deadline", &text)).transpose()?;
    // It would lock users out without a word.
    if deadline.is_some_and(|new| new <= now && old.is_none_or(|old| old.deadline != new)) {
        return Err(AdminError::field("deadline", "the deadline must be in the future"));
    }
    let grace_clients = match spec.grace_applications {
        Some(names) => {
            names.iter().map(|name| Ok(find_client(state, name)?.0)).collect::<Result<_>>()?
        }
        None => old
            .filter(|_| goal == Goal::Enrol)
            .map_or_else(Arc::default, |it| it.grace_clients.clone()),
    };
    let usual_days = u32::try_from(state.settings().reminder_days()).unwrap_or(u32::MAX);
    let text = spec.message.map(|text| text.trim().replace("\r\n", "\n").into());
    Ok(Campaign {
        name: name.ok_or_else(|| AdminError::field("name", "enter a name"))?,
        groups,
        goal,
        starts: starts.or(old.map(|it| it.starts)).unwrap_or(now),
        deadline: deadline
            .or(old.map(|it| it.deadline))
            .ok_or_else(|| AdminError::field("deadline", "enter a deadline"))?,
        text: text.or_else(|| Some(old?.text.clone())).unwrap_or_else(|| "".into()),
        reminder_days: spec.reminder_days.or(old.map(|it| it.reminder_days)).unwrap_or(usual_days),
        grace_clients,
    })
}

fn groups(state: &State, old: Option<&Campaign>, spec: &CampaignSpec) -> Result<Arc<[Arc<str>]>> {
    let named = |name: &String| {
        let group = state.group_by_name(name.trim()).map(|(_, group)| group.name.clone());
        group.ok_or_else(|| AdminError::field("groups", format!("group {name:?} does not exist")))
    };
    match (spec.groups.as_deref(), old) {
        (Some([_, ..]), _) if spec.all_users => {
            Err(AdminError::field("groups", "specify either groups or all users, not both"))
        }
        _ if spec.all_users => Ok(Arc::default()),
        (Some(names @ [_, ..]), _) => names.iter().map(named).collect(),
        (None, Some(old)) => Ok(old.groups.clone()),
        (Some([]), _) | (None, None) => {
            Err(AdminError::field("groups", "select at least one group, or all users"))
        }
    }
}

fn goal(old: Option<&Goal>, spec: &CampaignSpec) -> Result<Goal> {
    let word = spec.goal.or(old.map(CampaignGoal::from));
    let word = word.ok_or_else(|| AdminError::field("goal", "select a goal"))?;
    let kept = old.filter(|old| CampaignGoal::from(*old) == word);
    let takes_methods = matches!(word, CampaignGoal::Add | CampaignGoal::Retire);
    let takes_old = matches!(word, CampaignGoal::Replace | CampaignGoal::Retire);
    if !takes_methods && spec.methods.as_ref().is_some_and(|all| !all.is_empty()) {
        return Err(AdminError::field(
            "methods",
            "only the goals add and retire take methods to set up",
        ));
    }
    if !takes_old && spec.old_method.is_some() {
        return Err(AdminError::field(
            "old_method",
            "only the goals replace and retire take an old method",
        ));
    }
    let wanted = || {
        let chosen = |all: &[MethodType]| -> Vec<MethodKind> {
            MethodKind::ALL.into_iter().filter(|&kind| all.contains(&kind.into())).collect()
        };
        let kinds = spec.methods.as_deref().map(chosen).or_else(|| Some(kept?.wanted().to_vec()));
        let kinds = kinds.filter(|kinds| !kinds.is_empty()).map(Arc::from);
        kinds.ok_or_else(|| {
            AdminError::field("methods", "select at least one method for users to set up")
        })
    };
    let ended = || {
        let kind = spec.old_method.map(MethodKind::from).or_else(|| kept?.ended());
        kind.ok_or_else(|| {
            AdminError::field("old_method", "select the method that will stop working")
        })
    };
    Ok(match word {
        CampaignGoal::Enrol => Goal::Enrol,
        CampaignGoal::Add => Goal::Add(wanted()?),
        CampaignGoal::Replace => Goal::Replace(ended()?),
        CampaignGoal::Retire => Goal::Retire { retired: ended()?, wanted: wanted()? },
    })
}

/// The beginning of a day, or a moment in RFC 3339.
fn time(state: &State, field: &str, text: &str) -> Result<Timestamp> {
    let moment = || {
        let time =
            humantime::parse_rfc3339(text).ok()?.duration_since(std::time::UNIX_EPOCH).ok()?;
        Some(Timestamp(clock::in_ms(time)))
    };
    let day = || Date::parse(text).map(|date| day_start(state, date, 0));
    moment().map_or_else(day, Ok).map_err(|error| {
        let reason = format!("{error}, or a time such as 2027-03-31T18:00:00Z");
        AdminError::field(field, reason)
    })
}
