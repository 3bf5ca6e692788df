//! Hands out the keys of tokens, so that they are not lost with the cluster.

use std::sync::Arc;

use data_encoding::BASE64;
use watchword_admin_kit::user::method::parse_id;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, ExportPage, ExportedToken};
use watchword_base::compiled_here;
use watchword_core::State;
use watchword_core::command::ExportDevices;
use watchword_core::id::DeviceId;
use watchword_core::user::device::{Device, Kind, Oath};
use watchword_keys::Owner;
use zeroize::Zeroizing;

use crate::Users;

/// Tokens that are handed out in one request.
const PAGE_TOKENS: usize = 500;

/// Hands out keys of tokens. Before that, all nodes record it with each token.
#[compiled_here]
impl Handler<api::ExportTokens> for Users {
    async fn handle(&self, caller: &Caller, op: api::ExportTokens) -> Result<ExportPage> {
        let after = op.body.after.as_deref().map(parse_id).transpose()?;
        let state = caller.state().await?;
        let mut tokens = tokens_after(&state, after);
        let is_last = tokens.len() <= PAGE_TOKENS;
        tokens.truncate(PAGE_TOKENS);
        let devices: Vec<_> = tokens.iter().map(|(id, _)| *id).collect();
        let next = devices.last().filter(|_| !is_last).map(ToString::to_string);
        if !devices.is_empty() {
            let by = caller.caller_name(&state);
            tracing::warn!(%by, count = devices.len(), "token keys exported");
            caller.propose(ExportDevices { devices, by }.into()).await?;
        }
        let exported = tokens.iter().map(|(id, device)| {
            let user = device.user.and_then(|user| state.user(user));
            exported(caller, *id, device, user.map(|user| user.name.to_string()))
        });
        Ok(ExportPage { tokens: exported.collect::<Result<_, _>>()?, next })
    }

    /// The record must have each time that keys leave the nodes.
    fn repetition(_: &api::ExportTokens) -> Repetition {
        Repetition::Anew
    }
}

fn exported(
    caller: &Caller,
    id: DeviceId,
    device: &Device,
    username: Option<String>,
) -> Result<ExportedToken> {
    let Kind::Oath { key, oath } = &device.kind else {
        return Err(AdminError::UnexpectedResult);
    };
    let (totp, counter) = match oath {
        Oath::Totp(totp) => (Some(totp), None),
        Oath::Hotp(hotp) => (None, Some(hotp.next_counter)),
    };
    let key = caller.keys.open(Owner::DeviceKey(id), key)?;
    Ok(ExportedToken {
        id: id.to_string(),
        serial: device.serial.to_string(),
        label: device.label.to_string(),
        username,
        kind: device.factor().name().to_owned(),
        key: Zeroizing::new(BASE64.encode(&key)),
        algorithm: oath.algorithm(),
        digits: oath.digits(),
        period_seconds: totp.map(|totp| totp.period_seconds),
        counter,
        drift_steps: totp.map_or(0, |totp| totp.drift),
        last_step: totp.and_then(|totp| totp.last_step),
    })
}

/// The tokens after `after`, by id: one more than a page holds, if there are that many.
fn tokens_after(state: &State, after: Option<DeviceId>) -> Vec<(DeviceId, Arc<Device>)> {
    let tokens = state.devices().filter(|(_, device)| device.oath().is_some());
    let behind = tokens.filter(|(id, _)| after.is_none_or(|after| *id > after));
    behind.take(PAGE_TOKENS + 1).map(|(id, device)| (id, device.clone())).collect()
}
