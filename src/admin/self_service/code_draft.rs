//! Recovery codes that count only when their user has saved them.
//!
//! Nothing is stored until then. The codes follow from the data key and a random seed, which only
//! the id of the draft has. So every node shows the same codes, and no backup can.

use aws_lc_rs::constant_time::verify_slices_are_equal;
use data_encoding::HEXLOWER;
use watchword_api::{self as api, CodeDraft};
use watchword_auth::in_groups;
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::command::{NewDevice, ReplaceCodes};
use watchword_core::factor::recovery::new_code;
use watchword_core::id::DeviceId;
use watchword_core::state::State;
use watchword_core::user::self_service::Offer;

use crate::self_service::account::{CODES, SessionHolder};
use crate::user::device::{CODES_LABEL, sheet_of};
use crate::{Admin, AdminError, Handler};

type Seed = [u8; 16];

#[compiled_here]
impl Handler<api::DraftOwnCodes> for Admin {
    async fn handle(&self, _: api::DraftOwnCodes) -> Result<CodeDraft, AdminError> {
        let state = self.state().await?;
        let caller = self.check_offer(&state, Offer::Codes)?;
        let seed: Seed = self.draw()?;
        self.shown_draft(self.draft_id(&state, caller, &seed)?, Some(seed))
    }
}

#[compiled_here]
impl Handler<api::ShowCodeDraft> for Admin {
    async fn handle(&self, op: api::ShowCodeDraft) -> Result<CodeDraft, AdminError> {
        let waiting = self.waiting_draft(&self.state().await?, &op.id)?;
        self.shown_draft(op.id, waiting)
    }
}

#[compiled_here]
impl Handler<api::KeepCodeDraft> for Admin {
    async fn handle(&self, op: api::KeepCodeDraft) -> Result<(), AdminError> {
        let state = self.state().await?;
        let SessionHolder { user, .. } = self.session_holder(&state)?;
        let Some(seed) = self.waiting_draft(&state, &op.id)? else { return Ok(()) };
        let id = self.drafted_sheet(&seed)?;
        let kind = sheet_of(id, &self.drafted_codes(&seed)?);
        let device = NewDevice { id, serial: "".into(), label: CODES_LABEL.into(), kind };
        match self.propose(ReplaceCodes { user, device }.into()).await {
            // The first of two clicks has won.
            Err(AdminError::Refused(Refusal::IdTaken)) => Ok(()),
            kept => kept,
        }
    }
}

impl Admin {
    /// The seed of the caller's draft with this id. `None`: its codes count already.
    fn waiting_draft(&self, state: &State, id: &str) -> Result<Option<Seed>, AdminError> {
        let caller = self.session_holder(state)?;
        let unknown = || AdminError::NotFound { what: "recovery code draft", name: id.to_owned() };
        let bytes = HEXLOWER.decode(id.as_bytes()).map_err(|_| unknown())?;
        let seed: Seed = bytes.first_chunk().copied().ok_or_else(unknown)?;
        let sheet = state.device(self.drafted_sheet(&seed)?);
        if sheet.is_some_and(|sheet| sheet.user == Some(caller.user)) {
            return Ok(None);
        }
        let right = self.draft_id(state, caller, &seed)?;
        verify_slices_are_equal(right.as_bytes(), id.as_bytes()).map_err(|_| unknown())?;
        self.check_offer(state, Offer::Codes)?;
        Ok(Some(seed))
    }

    /// The seed, and a proof of the session and of the sheets that the draft replaces. Without
    /// these, a tab that was left open could void newer codes.
    fn draft_id(
        &self,
        state: &State,
        caller: SessionHolder,
        seed: &Seed,
    ) -> Result<String, AdminError> {
        let user = state.user(caller.user).ok_or(Refusal::AccessUnknown)?;
        let sheets = state.devices_of(user).filter(|(_, device)| device.codes().is_some());
        let sheets: Vec<u8> = sheets.flat_map(|(id, _)| id.0).collect();
        let parts: [&[u8]; 3] = [seed, &caller.session.0, &sheets];
        let proof = self.keys.short_digest("draft of codes", &parts)?;
        Ok(HEXLOWER.encode(&[*seed, proof].concat()))
    }

    fn drafted_sheet(&self, seed: &Seed) -> Result<DeviceId, AdminError> {
        Ok(DeviceId(self.keys.short_digest("drafted sheet", &[seed])?))
    }

    fn drafted_codes(&self, seed: &Seed) -> Result<Vec<String>, AdminError> {
        let code = |number: u64| -> Result<String, AdminError> {
            let parts: [&[u8]; 2] = [seed, &number.to_be_bytes()];
            Ok(new_code(self.keys.short_digest("drafted code", &parts)?))
        };
        (0..).take(CODES).map(code).collect()
    }

    fn shown_draft(&self, id: String, waiting: Option<Seed>) -> Result<CodeDraft, AdminError> {
        let codes = waiting.map(|seed| self.drafted_codes(&seed)).transpose()?.unwrap_or_default();
        Ok(CodeDraft { id, codes: codes.iter().map(|code| in_groups(code)).collect() })
    }
}
