//! Tokens with serial numbers: imported from makers' files, kept in stock, given to users and taken
//! back.

use watchword_api::{self as api, DeviceView, Page, RowOutcome, page_size};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::command::{AssignDevice, RecordVersion};
use watchword_core::id::DeviceId;
use watchword_keys::Owner;

use crate::user::device::device_view;
use crate::user::token_import::token::rehearse;
use crate::{Admin, AdminError, Handler, Repetition};

#[compiled_here]
impl Handler<api::ListStock> for Admin {
    async fn handle(&self, op: api::ListStock) -> Result<Page<DeviceView>, AdminError> {
        let (after, limit) = (op.query.after.as_deref(), page_size(op.query.limit));
        let state = self.state_for(api::ListStock::NEEDS).await?;
        let in_stock = state.numbered_after(after).filter(|(_, device)| device.user.is_none());
        let mut rest = in_stock.peekable();
        let page: Vec<_> =
            rest.by_ref().take(limit).map(|(id, device)| device_view(&state, id, device)).collect();
        let next = rest.peek().and(page.last()).and_then(|last| last.serial.clone());
        Ok(Page { items: page, next, total: Some(state.stock().count()) })
    }
}

/// Imports tokens, in order, each on its own. With `dry_run`, only finds out what the result
/// would be. Answers in order.
#[compiled_here]
impl Handler<api::ImportTokens> for Admin {
    async fn handle(&self, op: api::ImportTokens) -> Result<Vec<RowOutcome>, AdminError> {
        let rows = op.body;
        self.fingerprinter.catch_up().await?;
        let state = self.state_for(api::ImportTokens::NEEDS).await?;
        let mut after = state.clone();
        let prepared = rows.into_iter().enumerate().map(|(place, row)| {
            let admin = self.with_context(self.context.for_row(place));
            let command = admin.makers_token(&after, row, false)?;
            rehearse(&mut after, command)
        });
        let is_there = |_: usize, refusal: &Refusal| matches!(refusal, Refusal::SerialTaken(_));
        self.propose_rows(&state, prepared, is_there, op.query.dry_run).await
    }

    fn repetition(op: &api::ImportTokens) -> Repetition {
        Repetition::unless(op.query.dry_run)
    }
}

#[compiled_here]
impl Handler<api::AssignToken> for Admin {
    async fn handle(&self, op: api::AssignToken) -> Result<DeviceView, AdminError> {
        let device =
            self.find_visible_device(&self.state_for(api::AssignToken::NEEDS).await?, &op.id)?;
        let Some(username) = &op.body.username else {
            self.propose(AssignDevice { device, user: None }.into()).await?;
            return self.current_device(device).await;
        };
        self.change(|state| {
            let (id, user) = self.find_visible(state, api::AssignToken::NEEDS, username)?;
            let token = state.device(device).filter(|token| token.user.is_none());
            if let Some((key, oath)) = token.and_then(|token| token.key().zip(token.oath())) {
                let key = self.keys.open(Owner::DeviceKey(device), key)?;
                self.check_new_key(state, user, (&key, oath.algorithm()))?;
            }
            Ok((RecordVersion::devices(state, id), AssignDevice { device, user: Some(id) }.into()))
        })
        .await?;
        self.current_device(device).await
    }
}

impl Admin {
    /// A device as it is now.
    pub(crate) async fn current_device(&self, id: DeviceId) -> Result<DeviceView, AdminError> {
        let state = self.state().await?;
        let device = state.device(id).ok_or(Refusal::DeviceUnknown)?;
        device.user.into_iter().for_each(|user| self.context.note_subject(user));
        Ok(device_view(&state, id, device))
    }
}
