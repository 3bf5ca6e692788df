//! Issues printed letters.

use watchword_admin_kit::mail::reminder::{code_of, printed_code, repeatable_seed};
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, LETTERS_MAX, LetterEffect, Letters};
use watchword_base::{clock, compiled_here};
use watchword_cluster::off_thread;
use watchword_core::access::actor::Actor;
use watchword_core::access::revocation::Issuer;
use watchword_core::campaign::outreach::NewCode;
use watchword_core::campaign::{Campaign, Standing};
use watchword_core::command::{IssueLetter, Refusal};
use watchword_core::id::{CampaignId, UserId};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::reminder::CodeSeed;
use watchword_delivery::letter::print::{AddressedLetter, document};

use super::{find_campaign, members};
use crate::Campaigns;
use crate::mail::campaign::{CampaignLetter, Channel};

#[compiled_here]
impl Handler<api::PrintLetters> for Campaigns {
    async fn handle(&self, caller: &Caller, op: api::PrintLetters) -> Result<Letters> {
        let state = caller.state_for(api::PrintLetters::NEEDS).await?;
        let (campaign, record) = find_campaign(caller, &state, api::PrintLetters::NEEDS, &op.name)?;
        if state.settings().app_url().is_empty() {
            return Err(AdminError::PublicUrlMissing);
        }
        let is_named = !op.body.users.is_empty();
        let mut users = if is_named {
            named(caller, &state, (campaign, record), &op.body.users)?
        } else {
            let (state, record, actor) =
                (state.clone(), record.clone(), caller.context.actor.clone());
            let found = off_thread(move || without_email(&state, (campaign, &record), &actor));
            found.await.map_err(|_| AdminError::UnexpectedResult)?
        };
        if users.is_empty() {
            let reason =
                "no remaining user needs a letter: all get emails, or cannot use the portal";
            return Err(AdminError::Conflict(reason.to_owned()));
        }
        let later = users.split_off(users.len().min(LETTERS_MAX));
        let mut revoked = Vec::new();
        for &user in &users {
            if issue(caller, campaign, user, is_named).await? {
                revoked.push(state.own_name(user).to_string());
            }
        }
        let issued = caller.cluster.state();
        let letters = users.iter().map(|&user| letter(caller, &issued, campaign, user));
        let letters = letters.collect::<Result<Vec<_>, _>>()?;
        let now = clock::now().max(state.time());
        let more = later.iter().filter(|&&user| !state.has_letter(campaign, user, now)).count();
        Ok(Letters {
            html: document(&record.name, &letters),
            count: letters.len() as u64,
            more: more as u64,
            revoked,
        })
    }

    /// The answer is too long to keep, and the state has what it takes to write it again.
    fn repetition(_: &api::PrintLetters) -> Repetition {
        Repetition::Anew
    }
}

/// What a letter by name does to the code of `user`.
///
/// # Errors
/// Why the user can get none.
pub(super) fn effect(
    state: &State,
    (id, campaign): (CampaignId, &Campaign),
    user: UserId,
    now: Timestamp,
) -> Result<LetterEffect, &'static str> {
    if state.standing(campaign, user, now) != Some(Standing::Remaining) {
        return Err("the user has met the goal, or is not in the campaign");
    }
    if state.settings().app_url().is_empty() {
        return Err("the public URL (app.url) is not set");
    }
    let is_repeatable = letter_seed(state, user, now).is_some();
    if state.has_guest_code(user) && is_repeatable && state.rules().has_outbox {
        let obstacle = state.user(user).and_then(|user| state.portal_obstacle(user));
        return obstacle.map_or(Ok(LetterEffect::GuestCode), Err);
    }
    if let Some(obstacle) = state.outreach_obstacle(user) {
        return Err(obstacle);
    }
    Ok(if !state.gets_campaign_code(user) || state.activations().of_user(user, now).is_none() {
        LetterEffect::SameCode
    } else if state.has_letter(id, user, now) {
        LetterEffect::ReplacesLetter
    } else if is_repeatable {
        LetterEffect::SameCode
    } else {
        LetterEffect::ReplacesInvitation
    })
}

/// The seed of the code that a letter repeats. An administrator's code ends with that administrator's rights, so
/// it must not become the campaign's. A guest's code stays its issuer's.
fn letter_seed(state: &State, user: UserId, now: Timestamp) -> Option<CodeSeed> {
    let open = state.activations().of_user(user, now)?;
    let has_owner = matches!(open.issuer, Some(Issuer::Administrator(_) | Issuer::Key(_)));
    let may_repeat = open.campaign.is_some() || open.chooses_password || !has_owner;
    repeatable_seed(state, user, now).filter(|_| may_repeat)
}

/// Records a letter for `user`. Returns whether that has ended a code.
///
/// The letter repeats the open code, so that emails and letters which went out keep working. Only a lost letter,
/// which somebody asks for by name, gets a new one.
async fn issue(
    caller: &Caller,
    campaign: CampaignId,
    user: UserId,
    is_named: bool,
) -> Result<bool> {
    // An email may have brought the user a code since the download began.
    let state = caller.cluster.state();
    let now = clock::now().max(state.time());
    let open = state.activations().of_user(user, now).map(|invitation| invitation.digest);
    let code_from = |seed| code_of(&caller.keys, &seed).map(|(_, digest)| NewCode { digest, seed });
    let is_lost = is_named && state.has_letter(campaign, user, now);
    let seed = if is_lost { None } else { letter_seed(&state, user, now) };
    let code = match seed.map(code_from).transpose()? {
        Some(code) if Some(code.digest) == open => code,
        _ => code_from(caller.draw()?)?,
    };
    caller.propose(IssueLetter { campaign, user, code }.into()).await?;
    Ok(state.gets_campaign_code(user) && open.is_some_and(|digest| digest != code.digest))
}

fn named(
    caller: &Caller,
    state: &State,
    campaign: (CampaignId, &Campaign),
    names: &[String],
) -> Result<Vec<UserId>> {
    if names.len() > LETTERS_MAX {
        return Err(AdminError::field(
            "users",
            format!("at most {LETTERS_MAX} letters can be printed at once"),
        ));
    }
    let now = clock::now().max(state.time());
    let mut users = Vec::new();
    for name in names {
        let (id, _) = caller.find_visible(state, api::PrintLetters::NEEDS, name)?;
        let refusal =
            |reason| AdminError::Conflict(format!("cannot print a letter for {name}: {reason}"));
        if effect(state, campaign, id, now).map_err(refusal)? == LetterEffect::GuestCode {
            // No letter of the others is replaced if this one is refused.
            state.check_permission(&caller.context.actor, api::EditUser::NEEDS, Some(id))?;
            if printed_code(&caller.keys, state, id, now)?.is_none() {
                return Err(refusal("the code of the guest invitation cannot be repeated"));
            }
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
        state.is_written_to_by(id, user)
            && state.standing(campaign, user, now) == Some(Standing::Remaining)
            && state.check_permission(actor, IssueLetter::PERMISSION, Some(user)).is_ok()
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
    let code = printed_code(&caller.keys, state, user, now)?;
    let letter = CampaignLetter { campaign, user, code: code.as_ref(), channel: Channel::Paper };
    let (letter, record) =
        letter.write(state, now).zip(state.user(user)).ok_or(Refusal::ChangedMeanwhile)?;
    let lines = [record.profile.full_name.to_string(), state.own_name(user).to_string()];
    Ok(AddressedLetter {
        reader: lines.into_iter().filter(|line| !line.is_empty()).collect(),
        letter,
    })
}
