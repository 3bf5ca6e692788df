//! Issues printed letters.

use watchword_admin_kit::mail::reminder::{code_of, open_code};
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, LETTERS_MAX, Letters};
use watchword_base::{clock, compiled_here};
use watchword_cluster::off_thread;
use watchword_core::access::actor::Actor;
use watchword_core::campaign::outreach::NewCode;
use watchword_core::campaign::{Campaign, Standing};
use watchword_core::command::{IssueLetter, Refusal};
use watchword_core::id::{CampaignId, UserId};
use watchword_core::state::State;
use watchword_delivery::letter::print::{AddressedLetter, document};

use super::find_campaign;
use super::sender::members;
use crate::Campaigns;
use crate::mail::campaign::{CampaignLetter, Channel};

#[compiled_here]
impl Handler<api::PrintLetters> for Campaigns {
    async fn handle(&self, caller: &Caller, op: api::PrintLetters) -> Result<Letters> {
        let state = caller.state_for(api::PrintLetters::NEEDS).await?;
        let (campaign, record) = find_campaign(&state, &op.name)?;
        if state.settings().app_url().is_empty() {
            return Err(AdminError::PublicUrlMissing);
        }
        let is_named = !op.body.users.is_empty();
        let mut users = if is_named {
            named(caller, &state, record, &op.body.users)?
        } else {
            let (state, record, actor) =
                (state.clone(), record.clone(), caller.context.actor.clone());
            let found = off_thread(move || without_email(&state, (campaign, &record), &actor));
            found.await.map_err(|_| AdminError::UnexpectedResult)?
        };
        if users.is_empty() {
            let reason = "no remaining user needs a letter: all have an email address, or cannot use the portal";
            return Err(AdminError::Conflict(reason.to_owned()));
        }
        let now = clock::now().max(state.time());
        let later = users.split_off(users.len().min(LETTERS_MAX));
        for &user in &users {
            // A copy has the same code, so that the letters which were handed out keep working.
            let invitation = state.activations().of_user(user, now).filter(|_| !is_named);
            let seed = match invitation.and_then(|it| it.campaign) {
                Some(code) => code.seed,
                None => caller.draw()?,
            };
            let code = NewCode { digest: code_of(&caller.keys, &seed)?.1, seed };
            caller.propose(IssueLetter { campaign, user, code }.into()).await?;
        }
        let issued = caller.cluster.state();
        let letters = users.iter().map(|&user| letter(caller, &issued, campaign, user));
        let letters = letters.collect::<Result<Vec<_>, _>>()?;
        let more = later.iter().filter(|&&user| !state.has_letter(campaign, user, now)).count();
        Ok(Letters {
            html: document(&record.name, &letters),
            count: letters.len() as u64,
            more: more as u64,
        })
    }

    /// The answer is too long to keep, and the state has what it takes to write it again.
    fn repetition(_: &api::PrintLetters) -> Repetition {
        Repetition::Anew
    }
}

fn named(
    caller: &Caller,
    state: &State,
    campaign: &Campaign,
    names: &[String],
) -> Result<Vec<UserId>> {
    if names.len() > LETTERS_MAX {
        return Err(AdminError::field(
            "users",
            format!("at most {LETTERS_MAX} letters can be printed at once"),
        ));
    }
    let mut users = Vec::new();
    for name in names {
        let (id, _) = caller.find_visible(state, api::PrintLetters::NEEDS, name)?;
        let is_remaining = state.standing(campaign, id, clock::now()) == Some(Standing::Remaining);
        let done =
            (!is_remaining).then_some("the user has met the goal, or is not in the campaign");
        if let Some(reason) = done.or_else(|| state.outreach_obstacle(id)) {
            return Err(AdminError::Conflict(format!(
                "cannot print a letter for {name}: {reason}"
            )));
        }
        if !users.contains(&id) {
            users.push(id);
        }
    }
    Ok(users)
}

/// The remaining users whom no email reaches and who have no letter, by name. If all have one, all of them. Blocks.
fn without_email(
    state: &State,
    (id, campaign): (CampaignId, &Campaign),
    actor: &Actor,
) -> Vec<UserId> {
    let now = clock::now().max(state.time());
    let needs_paper = |&user: &UserId| {
        state.user(user).is_some_and(|record| {
            record.profile.mail.is_empty()
                && state.standing(campaign, user, now) == Some(Standing::Remaining)
                && state.outreach_obstacle(user).is_none()
                && state.check_permission(actor, IssueLetter::PERMISSION, Some(user)).is_ok()
        })
    };
    let all = members(state, campaign).into_iter().filter(needs_paper);
    let (served, waiting): (Vec<_>, Vec<_>) =
        all.partition(|&user| state.has_letter(id, user, now));
    let mut users = if waiting.is_empty() { served } else { waiting };
    users.sort_by_cached_key(|&user| state.own_name(user));
    users
}

fn letter(
    caller: &Caller,
    state: &State,
    campaign: CampaignId,
    user: UserId,
) -> Result<AddressedLetter> {
    let now = clock::now().max(state.time());
    let code = open_code(&caller.keys, state, user, now)?;
    let letter = CampaignLetter { campaign, user, code: code.as_ref(), channel: Channel::Paper };
    let (letter, record) =
        letter.write(state, now).zip(state.user(user)).ok_or(Refusal::ChangedMeanwhile)?;
    let lines = [record.profile.full_name.to_string(), state.own_name(user).to_string()];
    Ok(AddressedLetter {
        reader: lines.into_iter().filter(|line| !line.is_empty()).collect(),
        letter,
    })
}
