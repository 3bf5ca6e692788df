//! Campaigns as administrators and users see them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::slice::from_ref;

use watchword_admin_kit::mail::mail_obstacle;
use watchword_admin_kit::search::cohort::Cohort;
use watchword_admin_kit::search::roster::cohorts;
use watchword_admin_kit::search::user_flag::covers;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::{
    self as api, ApplicationLoss, CampaignProgress, CampaignState, CampaignTask, CampaignView,
    MemberFilter, OutboxStatus, UserCampaign,
};
use watchword_base::clock::{self, rfc3339};
use watchword_cluster::off_thread;
use watchword_core::access::role::UserScope;
use watchword_core::campaign::{Campaign, Progress, Standing};
use watchword_core::command::Refusal;
use watchword_core::id::{CampaignId, ClientId, UserId};
use watchword_core::outbox::{MessageId, MessageStatus, Topic};
use watchword_core::state::State;
use watchword_delivery::calendar;

use super::{letter, warning};
use crate::outbox::MessageCounts;

/// The campaign `id` of `state`, with the users whom the caller may see.
pub(super) async fn of(caller: &Caller, state: &State, id: CampaignId) -> Result<CampaignView> {
    let reach = state.reach(&caller.context.actor, api::ShowCampaign::NEEDS)?;
    let campaign = state.campaign(id).ok_or(Refusal::CampaignUnknown)?.clone();
    let index = caller.index.of(state);
    let state = state.clone();
    let view = off_thread(move || {
        let cohorts = cohorts(&state, index.as_deref(), (id, &campaign), &reach);
        describe(&state, (id, &campaign), &cohorts, &reach)
    });
    view.await.map_err(|_| AdminError::UnexpectedResult)
}

fn describe(
    state: &State,
    (id, campaign): (CampaignId, &Campaign),
    cohorts: &[(Cohort, u64)],
    reach: &UserScope,
) -> CampaignView {
    let now = clock::now().max(state.time());
    let count = |is_counted: &dyn Fn(&Cohort) -> bool| -> u64 {
        cohorts.iter().filter(|(cohort, _)| is_counted(cohort)).map(|(_, users)| users).sum()
    };
    let matching = |filter| count(&|it| it.matches(filter));
    let remaining = matching(MemberFilter::Remaining);
    let emailed = matching(MemberFilter::Emailed);
    let groups: Vec<_> = campaign.groups.iter().filter(|it| covers(reach, from_ref(*it))).collect();
    let by_group = groups.iter().copied().map(|group| CampaignProgress {
        label: group.to_string(),
        done: count(&|it| it.standing == Standing::Done && it.groups.contains(group)),
        remaining: count(&|it| it.standing == Standing::Remaining && it.groups.contains(group)),
    });
    let status = state.campaign_status(id).filter(|_| *reach == UserScope::Everybody);
    let zone = state.settings().user_time_zone();
    let day = |progress: &Progress| CampaignProgress {
        label: calendar::date(progress.time, &zone),
        done: progress.done.into(),
        remaining: progress.remaining.into(),
    };
    let done = matching(MemberFilter::Done);
    let mut by_day: Vec<_> = status.iter().flat_map(|it| it.progress.iter()).map(day).collect();
    // Today's record was made in the morning.
    if let Some(today) = by_day.last_mut().filter(|it| it.label == calendar::date(now, &zone)) {
        today.done = done;
        today.remaining = remaining;
    }
    let is_sending = *reach == UserScope::Everybody && mail_obstacle(state).is_none();
    CampaignView {
        name: campaign.name.to_string(),
        state: match remaining {
            _ if now < campaign.starts => CampaignState::Scheduled,
            _ if now < campaign.deadline => CampaignState::Active,
            0 => CampaignState::Completed,
            _ => CampaignState::Overdue,
        },
        groups: groups.iter().map(ToString::to_string).collect(),
        has_other_groups: groups.len() < campaign.groups.len(),
        task: CampaignTask::from(campaign),
        start_date: calendar::date(campaign.starts, &zone),
        deadline_date: calendar::date(campaign.deadline, &zone),
        reminder_days: campaign.reminder_days,
        grace_applications: campaign
            .grace_clients
            .iter()
            .filter_map(|&it| name_of(state, it))
            .collect(),
        done,
        remaining,
        without_email: matching(MemberFilter::NoEmail),
        emailed,
        email_rejected: matching(MemberFilter::EmailRejected),
        needing_letter: matching(MemberFilter::NeedsLetter),
        with_letter: matching(MemberFilter::HasLetter),
        letter_copies: count(&|it| it.is_written_to && it.matches(MemberFilter::HasLetter)),
        lacks_public_url: state.settings().app_url().is_empty(),
        unable: matching(MemberFilter::Unable),
        losing_access: matching(MemberFilter::LosingAccess),
        losses: losses(state, cohorts),
        by_group: by_group.collect(),
        by_day,
        emails_sent: emails_sent(state, id, reach),
        sending: is_sending
            .then(|| MessageCounts::of_emails(emailed).forecast(state, now.max(campaign.starts))),
        warnings: warning::all(state, (id, campaign), cohorts, reach),
    }
}

fn emails_sent(state: &State, id: CampaignId, reach: &UserScope) -> u64 {
    let UserScope::Groups(groups) = reach else {
        return state.campaign_status(id).map_or(0, |status| status.emails.into());
    };
    let users: BTreeSet<_> =
        groups.iter().flat_map(|it| state.member_ids_after(it, None)).collect();
    users.into_iter().map(|user| u64::from(state.outreach(id, user).emails)).sum()
}

fn losses(state: &State, cohorts: &[(Cohort, u64)]) -> Vec<ApplicationLoss> {
    let mut counts = BTreeMap::<ClientId, u64>::new();
    for (cohort, users) in cohorts {
        cohort.loses.iter().for_each(|&client| *counts.entry(client).or_default() += users);
    }
    let loss =
        |(client, users)| Some(ApplicationLoss { application: name_of(state, client)?, users });
    let mut losses: Vec<_> = counts.into_iter().filter_map(loss).collect();
    losses.sort_by_cached_key(|loss| (Reverse(loss.users), loss.application.clone()));
    losses
}

fn name_of(state: &State, client: ClientId) -> Option<String> {
    state.client(client).map(|client| client.name.to_string())
}

/// Where the user `id` stands in each campaign.
pub(crate) fn campaigns_of(state: &State, id: UserId) -> Vec<UserCampaign> {
    let now = clock::now().max(state.time());
    let all = state.campaigns().filter_map(|(campaign, record)| {
        let standing = state.standing(record, id, now)?;
        let outreach = state.outreach(campaign, id);
        let message = state.outbox().get(MessageId::to(id, Topic::Campaign(campaign)));
        let unsent = message.filter(|it| it.status != MessageStatus::Sent);
        Some(UserCampaign {
            name: record.name.to_string(),
            done: standing == Standing::Done,
            emailed: outreach.last_sent().map(rfc3339),
            email_rejected: outreach.is_rejected(),
            email_status: unsent.map(|it| email_status(it.status)),
            email_reason: unsent.map(|it| it.reason.to_string()).filter(|it| !it.is_empty()),
            letter: letter::effect(state, (campaign, record), id, now).ok(),
            printed: outreach.printed.filter(|_| state.has_letter(campaign, id, now)).map(rfc3339),
            skips: outreach.skips,
        })
    });
    all.collect()
}

fn email_status(status: MessageStatus) -> OutboxStatus {
    match status {
        MessageStatus::Waiting | MessageStatus::Sending | MessageStatus::Sent => {
            OutboxStatus::Waiting
        }
        MessageStatus::Deferred => OutboxStatus::Deferred,
        MessageStatus::Rejected | MessageStatus::Unconfirmed | MessageStatus::Voided => {
            OutboxStatus::Failed
        }
    }
}
