//! Tokens with serial numbers: imported from makers' files, kept in stock, given to users and taken
//! back.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_api::{
    Assignment, DeviceKind, DeviceSpec, DeviceView, RowOutcome, TokenRow, parse_key,
};
use watchword_core::access::permission::Permission;
use watchword_core::command::{AddDevice, AssignDevice, NewDevice, Seen};
use watchword_core::factor::{Algorithm, is_same_key};
use watchword_core::id::{DeviceId, UserId};
use watchword_core::user::device::{Kind, Oath};
use watchword_core::{Command, Refusal, State};
use zeroize::Zeroizing;

use crate::read_modify_write::guarded;
use crate::user::device::{device_view, find_device, same_key};
use crate::user::import::check_batch;
use crate::{Admin, AdminError};
use watchword_keys::Owner;

/// Tokens in stock.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct StockPage {
    /// The first ones, by serial number.
    pub tokens: Vec<DeviceView>,
    /// The number of all tokens in stock.
    pub total: usize,
}

/// The tokens that the rows of one import have added so far.
#[derive(Default)]
struct TakenUp {
    /// The tokens, by serial number.
    tokens: BTreeMap<String, (NewDevice, Zeroizing<Vec<u8>>)>,
    /// The tokens that each user has got.
    given: BTreeMap<UserId, Vec<GivenToken>>,
}

/// A token that a row of an import gives to a user.
struct GivenToken {
    id: DeviceId,
    key: Zeroizing<Vec<u8>>,
    algorithm: Algorithm,
}

impl Admin {
    /// A page of the tokens in stock, by serial number, and where the next one begins.
    ///
    /// # Errors
    /// When no fresh state can be read.
    pub async fn stock_after(
        &self,
        after: Option<&str>,
        limit: usize,
    ) -> Result<(Vec<DeviceView>, Option<String>), AdminError> {
        let state = self.see(Permission::SeeUsers).await?;
        let in_stock = state.numbered_after(after).filter(|(_, device)| device.user.is_none());
        let mut rest = in_stock.peekable();
        let limit = limit.clamp(1, 1_000);
        let page: Vec<_> =
            rest.by_ref().take(limit).map(|(id, device)| device_view(id, device)).collect();
        let next = rest.peek().and(page.last()).and_then(|last| last.serial.clone());
        Ok((page, next))
    }

    /// Imports tokens, in order, each on its own. With `dry_run`, only finds out what the result
    /// would be. Answers in order.
    ///
    /// # Errors
    /// When they could not be proposed, or nobody knows whether they were: run the import again.
    pub async fn import_tokens(
        &self,
        rows: Vec<TokenRow>,
        dry_run: bool,
    ) -> Result<Vec<RowOutcome>, AdminError> {
        check_batch(&rows)?;
        let state = self.see(Permission::EditUsers).await?;
        let mut taken_up = TakenUp::default();
        let prepared = rows.into_iter().enumerate().map(|(place, row)| {
            self.by(self.by.for_row(place)).prepare_token(&state, &mut taken_up, row)
        });
        let is_there = |_: usize, refusal: &Refusal| matches!(refusal, Refusal::SerialTaken(_));
        self.propose_rows(&state, prepared, is_there, dry_run).await
    }

    fn prepare_token(
        &self,
        state: &State,
        taken_up: &mut TakenUp,
        row: TokenRow,
    ) -> Result<Command, AdminError> {
        let spec = row.device.resolved()?;
        let serial = spec.serial.trim();
        let find = |name| self.find_visible(state, Permission::EditUsers, name);
        let user = row.username.as_deref().map(find).transpose()?;
        // An export gives tokens without a serial number their id instead.
        let there = find_device(state, serial).ok().and_then(|id| Some((id, state.device(id)?)));
        if let Some((id, device)) = there {
            // Before the answer shows whether the key and the user are right.
            state.check_permission(&self.by.actor, Permission::EditUsers, device.user)?;
            let key = device.key().map(|key| self.keys.open(Owner::DeviceKey(id), key));
            check_same(&spec, &device.kind, key.transpose()?.as_deref().map(Vec::as_slice))?;
            if let Some((_, user)) = user.filter(|(user, _)| device.user != Some(*user)) {
                let reason =
                    format!("token {serial:?} is there already, but is not {}'s", user.name);
                return Err(AdminError::Invalid(reason));
            }
            return Err(Refusal::SerialTaken(serial.into()).into());
        }
        if let Some((device, key)) = taken_up.tokens.get(serial) {
            check_same(&spec, &device.kind, Some(key))?;
            return Err(Refusal::SerialTaken(serial.into()).into());
        }
        let (device, key) = self.new_device(&spec)?;
        let new = (device.clone(), key.clone());
        let command = match user {
            None => AddDevice { user: None, device }.into(),
            Some((id, user)) => {
                let algorithm = spec.algorithm;
                self.check_new_key(state, user, (&key, algorithm))?;
                let given = taken_up.given.entry(id).or_default();
                let is_it =
                    |one: &GivenToken| is_same_key((&one.key, one.algorithm), (&key, algorithm));
                if given.iter().any(is_it) {
                    return Err(same_key());
                }
                let held = user.devices.iter().copied().chain(given.iter().map(|one| one.id));
                let seen = Seen::Devices(id, Some(held.collect()));
                given.push(GivenToken { id: device.id, key, algorithm });
                guarded(state, seen, AddDevice { user: Some(id), device }.into())
            }
        };
        if !serial.is_empty() {
            taken_up.tokens.insert(serial.to_owned(), new);
        }
        Ok(command)
    }

    /// The first `limit` tokens in stock.
    ///
    /// # Errors
    /// When no fresh state can be read.
    pub async fn stock(&self, limit: usize) -> Result<StockPage, AdminError> {
        let state = self.see(Permission::SeeUsers).await?;
        let tokens = state.stock().take(limit).map(|(id, token)| device_view(id, token));
        Ok(StockPage { tokens: tokens.collect(), total: state.stock().count() })
    }

    /// Gives a token, named by its serial number or id, to a user, or takes it back.
    ///
    /// # Errors
    /// When there is no such token or user, or it is another user's.
    pub async fn assign_device(
        &self,
        name: &str,
        to: Assignment,
    ) -> Result<DeviceView, AdminError> {
        let device = self.find_visible_device(&self.see(Permission::HelpUsers).await?, name)?;
        let Some(username) = &to.username else {
            self.propose(AssignDevice { device, user: None }.into()).await?;
            return self.current_device(device).await;
        };
        self.change(|state| {
            let (id, user) = self.find_visible(state, Permission::HelpUsers, username)?;
            let token = state.device(device).filter(|token| token.user.is_none());
            if let Some((key, oath)) = token.and_then(|token| token.key().zip(token.oath())) {
                let key = self.keys.open(Owner::DeviceKey(device), key)?;
                self.check_new_key(state, user, (&key, oath.algorithm()))?;
            }
            Ok((Seen::devices(state, id), AssignDevice { device, user: Some(id) }.into()))
        })
        .await?;
        self.current_device(device).await
    }

    /// A device as it is now.
    pub(crate) async fn current_device(&self, id: DeviceId) -> Result<DeviceView, AdminError> {
        let state = self.state().await?;
        let device = state.device(id).ok_or(AdminError::UnexpectedResult)?;
        Ok(device_view(id, device))
    }
}

/// Refuses a token if another one has its serial number. If both have the same key and kind, the
/// token exists already.
fn check_same(spec: &DeviceSpec, there: &Kind, key: Option<&[u8]>) -> Result<(), AdminError> {
    let refused = |what: &str| {
        let serial = spec.serial.trim();
        Err(AdminError::Invalid(format!("serial number {serial:?} {what}")))
    };
    let (Kind::Oath { oath, .. }, Some(key)) = (there, key) else {
        return refused("belongs to something that is no token");
    };
    let new = spec.key.as_deref().map(parse_key).transpose()?;
    if new.is_none_or(|new| !is_same_key((key, spec.algorithm), (&new, spec.algorithm))) {
        return refused("belongs to a token with another key; give this one a number of its own");
    }
    let is_same = match (spec.kind, oath) {
        (DeviceKind::Totp, Oath::Totp(totp)) => totp.period_seconds == spec.period_seconds,
        (DeviceKind::Hotp, Oath::Hotp(_)) => true,
        (DeviceKind::Totp, Oath::Hotp(_)) | (DeviceKind::Hotp, Oath::Totp(_)) => false,
    };
    if is_same && (oath.digits(), oath.algorithm()) == (spec.digits, spec.algorithm) {
        Ok(())
    } else {
        refused(
            "is there already with this key, but makes other passcodes: look at its digits, algorithm and time step",
        )
    }
}
