//! The link by which a person objects to a change: the number of its notice, and a proof that only
//! the nodes can make.

use aws_lc_rs::constant_time::verify_slices_are_equal;
use data_encoding::HEXLOWER;
use watchword_admin_kit::{Caller, Handler, Repetition, Result};
use watchword_api as api;
use watchword_base::{clock, compiled_here};
use watchword_core::Refusal;
use watchword_core::command::DisputeChange;
use watchword_core::language::Language;
use watchword_core::state::State;
use watchword_keys::Keyring;

use crate::SelfService;
use crate::mail::change::ChangeWords;
use crate::mail::method_name::method_name;

/// Somebody says by the link in a notice that the change was not theirs. It is undone, and the account
/// is blocked. The link works once.
#[compiled_here]
impl Handler<api::DisputeChange> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::DisputeChange) -> Result<()> {
        let state = caller.state().await?;
        let notice = notice_of(caller, &state, &op.body.link)?.ok_or(Refusal::NoticeUnknown)?;
        caller.replica.propose_alone(DisputeChange { notice }.into()).await
    }
}

/// Whoever has the link has the mail or the SMS, and learns only the names of later methods besides.
#[compiled_here]
impl Handler<api::PreviewDispute> for SelfService {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::PreviewDispute,
    ) -> Result<api::DisputePreview> {
        let state = caller.state().await?;
        let language = op.body.language.parse().unwrap_or(Language::ENGLISH);
        let number = notice_of(caller, &state, &op.body.link)?;
        Ok(api::DisputePreview { change: number.and_then(|it| describe(&state, it, language)) })
    }

    fn repetition(_: &api::PreviewDispute) -> Repetition {
        Repetition::Anew
    }
}

/// The change of a notice, and what an objection would do now.
fn describe(state: &State, number: u64, language: Language) -> Option<api::DisputedChange> {
    let notice = state.disputable_notice(number, clock::now())?;
    let mut words = ChangeWords::of(state, notice)?;
    words.reader.language = language;
    let facts = words.facts().into_iter().map(|(name, value)| api::ChangeFact { name, value });
    let lost = state.disputed_methods(number, notice.user).into_iter();
    let lost = lost.filter_map(|id| state.device(id));
    let lost =
        lost.map(|device| method_name(language, Some(device.factor()), &device.shown_name()));
    Some(api::DisputedChange {
        summary: words.summary().text(),
        facts: facts.collect(),
        removes: lost.collect(),
        blocks: state.dispute_blocks(notice.user),
        guessing: notice.news.is_about_guesses(),
    })
}

/// The number of the notice that has this link. `None`: there is none, or not any more.
fn notice_of(caller: &Caller, state: &State, link: &str) -> Result<Option<u64>> {
    let Some((number, shown)) = link.split_once('-') else { return Ok(None) };
    let known = number.parse().ok().filter(|number| state.notices().get(*number).is_some());
    let Some(number) = known else { return Ok(None) };
    let right = proof(&caller.keys, state, number)?;
    let is_valid = verify_slices_are_equal(right.as_bytes(), shown.as_bytes()).is_ok();
    Ok(is_valid.then_some(number))
}

/// The link of the notice with this number, behind the address of the portal.
pub(crate) fn dispute_link(keys: &Keyring, state: &State, number: u64) -> Result<String> {
    Ok(link_with(number, &proof(keys, state, number)?))
}

/// A link of the same length, which proves nothing.
pub(crate) fn sample_dispute_link(number: u64) -> String {
    link_with(number, &HEXLOWER.encode(&[0; 16]))
}

fn link_with(number: u64, proof: &str) -> String {
    format!("not-me/{number}-{proof}")
}

fn proof(keys: &Keyring, state: &State, number: u64) -> Result<String> {
    let binding = state.link_binding(number).ok_or(Refusal::NoticeUnknown)?;
    Ok(HEXLOWER.encode(&keys.short_digest("objection", &[&binding])?))
}
