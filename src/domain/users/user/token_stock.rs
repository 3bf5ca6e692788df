//! Tokens with serial numbers: imported from makers' files, kept in stock, given to users and taken
//! back.

use watchword_admin_kit::{Caller, Handler, Repetition, Result};
use watchword_api::{self as api, DeviceView, Page, RowOutcome, page_size};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::command::{AssignDevice, RecordVersion};
use watchword_core::id::DeviceId;
use watchword_keys::Owner;

use super::device::{check_new_key, device_view, find_visible_device};
use super::import::propose_rows;
use super::token_import::token::makers_token;
use crate::Users;
use crate::user::import_row::rehearse;

#[compiled_here]
impl Handler<api::ListStock> for Users {
    async fn handle(&self, caller: &Caller, op: api::ListStock) -> Result<Page<DeviceView>> {
        let (after, limit) = (op.query.after.as_deref(), page_size(op.query.limit));
        let state = caller.state_for(api::ListStock::NEEDS).await?;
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
impl Handler<api::ImportTokens> for Users {
    async fn handle(&self, caller: &Caller, op: api::ImportTokens) -> Result<Vec<RowOutcome>> {
        let rows = op.body;
        caller.fingerprinter.catch_up().await?;
        let state = caller.state_for(api::ImportTokens::NEEDS).await?;
        let mut after = state.clone();
        let prepared = rows.into_iter().enumerate().map(|(place, row)| {
            let row_caller = caller.with_context(caller.context.for_row(place));
            let command = makers_token(&row_caller, &after, row, false)?;
            rehearse(&mut after, command)
        });
        let is_there = |_: usize, refusal: &Refusal| matches!(refusal, Refusal::SerialTaken(_));
        propose_rows(caller, &state, prepared, is_there, op.query.dry_run).await
    }

    fn repetition(op: &api::ImportTokens) -> Repetition {
        Repetition::unless(op.query.dry_run)
    }
}

#[compiled_here]
impl Handler<api::AssignToken> for Users {
    async fn handle(&self, caller: &Caller, op: api::AssignToken) -> Result<DeviceView> {
        let device =
            find_visible_device(caller, &caller.state_for(api::AssignToken::NEEDS).await?, &op.id)?;
        let Some(username) = &op.body.username else {
            caller.propose(AssignDevice { device, user: None }.into()).await?;
            return current_device(caller, device).await;
        };
        caller
            .change(|state| {
                let (id, user) = caller.find_visible(state, api::AssignToken::NEEDS, username)?;
                let token = state.device(device).filter(|token| token.user.is_none());
                if let Some((key, oath)) = token.and_then(|token| token.key().zip(token.oath())) {
                    let key = caller.keys.open(Owner::DeviceKey(device), key)?;
                    check_new_key(caller, state, user, (&key, oath.algorithm()))?;
                }
                Ok((
                    RecordVersion::devices(state, id),
                    AssignDevice { device, user: Some(id) }.into(),
                ))
            })
            .await?;
        current_device(caller, device).await
    }
}

/// A device as it is now.
pub(crate) async fn current_device(caller: &Caller, id: DeviceId) -> Result<DeviceView> {
    let state = caller.state().await?;
    let device = state.device(id).ok_or(Refusal::DeviceUnknown)?;
    device.user.into_iter().for_each(|user| caller.context.note_subject(user));
    Ok(device_view(&state, id, device))
}
