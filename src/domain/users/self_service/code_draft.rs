//! Recovery codes that count only when their user has saved them.
//!
//! Nothing is stored until then. The codes follow from the data key and a random seed, which only
//! the id of the draft has. So every node shows the same codes, and no backup can.

use aws_lc_rs::constant_time::verify_slices_are_equal;
use data_encoding::HEXLOWER;
use watchword_admin_kit::mail::reminder::CODES_LABEL;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, CodeDraft};
use watchword_auth::in_groups;
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::command::{NewDevice, ReplaceCodes};
use watchword_core::factor::recovery::new_code;
use watchword_core::id::DeviceId;
use watchword_core::state::State;
use watchword_core::user::self_service::Offer;

use super::account::{CODES, SessionHolder, check_offer, session_holder};
use crate::SelfService;
use crate::user::device::sheet_of;

type Seed = [u8; 16];

#[compiled_here]
impl Handler<api::DraftOwnCodes> for SelfService {
    async fn handle(&self, caller: &Caller, _: api::DraftOwnCodes) -> Result<CodeDraft> {
        let state = caller.state().await?;
        let holder = check_offer(caller, &state, Offer::Codes)?;
        let seed: Seed = caller.draw()?;
        shown_draft(caller, draft_id(caller, &state, holder, &seed)?, Some(seed))
    }
}

#[compiled_here]
impl Handler<api::ShowCodeDraft> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::ShowCodeDraft) -> Result<CodeDraft> {
        let waiting = waiting_draft(caller, &caller.state().await?, &op.id)?;
        shown_draft(caller, op.id, waiting)
    }
}

#[compiled_here]
impl Handler<api::KeepCodeDraft> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::KeepCodeDraft) -> Result<()> {
        let state = caller.state().await?;
        let SessionHolder { user, .. } = session_holder(caller, &state)?;
        let Some(seed) = waiting_draft(caller, &state, &op.id)? else { return Ok(()) };
        let id = drafted_sheet(caller, &seed)?;
        let kind = sheet_of(id, &drafted_codes(caller, &seed)?);
        let device = NewDevice { id, serial: "".into(), label: CODES_LABEL.into(), kind };
        match caller.propose(ReplaceCodes { user, device }.into()).await {
            // The first of two clicks has won.
            Err(AdminError::Refused(Refusal::IdTaken)) => Ok(()),
            kept => kept,
        }
    }
}

/// The seed of the caller's draft with this id. `None`: its codes count already.
fn waiting_draft(caller: &Caller, state: &State, id: &str) -> Result<Option<Seed>> {
    let holder = session_holder(caller, state)?;
    let unknown = || AdminError::NotFound { what: "recovery code draft", name: id.to_owned() };
    let bytes = HEXLOWER.decode(id.as_bytes()).map_err(|_| unknown())?;
    let seed: Seed = bytes.first_chunk().copied().ok_or_else(unknown)?;
    let sheet = state.device(drafted_sheet(caller, &seed)?);
    if sheet.is_some_and(|sheet| sheet.user == Some(holder.user)) {
        return Ok(None);
    }
    let right = draft_id(caller, state, holder, &seed)?;
    verify_slices_are_equal(right.as_bytes(), id.as_bytes()).map_err(|_| unknown())?;
    check_offer(caller, state, Offer::Codes)?;
    Ok(Some(seed))
}

/// The seed, and a proof of the session and of the sheets that the draft replaces. Without
/// these, a tab that was left open could void newer codes.
fn draft_id(caller: &Caller, state: &State, holder: SessionHolder, seed: &Seed) -> Result<String> {
    let user = state.user(holder.user).ok_or(Refusal::AccessUnknown)?;
    let sheets = state.devices_of(user).filter(|(_, device)| device.codes().is_some());
    let sheets: Vec<u8> = sheets.flat_map(|(id, _)| id.0).collect();
    let parts: [&[u8]; 3] = [seed, &holder.session.0, &sheets];
    let proof = caller.keys.short_digest("draft of codes", &parts)?;
    Ok(HEXLOWER.encode(&[*seed, proof].concat()))
}

fn drafted_sheet(caller: &Caller, seed: &Seed) -> Result<DeviceId> {
    Ok(DeviceId(caller.keys.short_digest("drafted sheet", &[seed])?))
}

fn drafted_codes(caller: &Caller, seed: &Seed) -> Result<Vec<String>> {
    let code = |number: u64| -> Result<String> {
        let parts: [&[u8]; 2] = [seed, &number.to_be_bytes()];
        Ok(new_code(caller.keys.short_digest("drafted code", &parts)?))
    };
    (0..).take(CODES).map(code).collect()
}

fn shown_draft(caller: &Caller, id: String, waiting: Option<Seed>) -> Result<CodeDraft> {
    let codes = waiting.map(|seed| drafted_codes(caller, &seed)).transpose()?.unwrap_or_default();
    Ok(CodeDraft { id, codes: codes.iter().map(|code| in_groups(code)).collect() })
}
