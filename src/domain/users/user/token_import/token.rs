//! A token from a file: whether the cluster has it, and the command that adds it.

use watchword_admin_kit::caller::read_modify_write::guarded;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::{self as api, DeviceSpec, TokenRow, parse_key, parse_short_key};
use watchword_core::command::{ImportDevice, NewDevice, RecordVersion};
use watchword_core::factor::{KEY_BYTES_MIN, is_same_key};
use watchword_core::id::{DeviceId, UserId};
use watchword_core::mutant::Mutant;
use watchword_core::user::device::{Device, Kind, Oath};
use watchword_core::user::import::{Fingerprint, ImportMark};
use watchword_core::{Command, Refusal, State};
use watchword_keys::Owner;
use zeroize::Zeroizing;

use crate::user::device::{check_new_key, device_with_key, find_device};

/// A token as a file describes it.
pub(super) struct FileToken {
    pub(super) device: NewDevice,
    pub(super) oath: Oath,
    pub(super) key: Zeroizing<Vec<u8>>,
    pub(super) mark: ImportMark,
}

impl FileToken {
    pub(super) fn check_length(&self, allows_short_keys: bool) -> Result<()> {
        if !self.mark.has_short_key || allows_short_keys {
            return Ok(());
        }
        let bits = self.key.len() * 8;
        let reason =
            format!("the secret key is only {bits} bits long; allow short keys to import it");
        Err(AdminError::invalid(reason))
    }
}

pub(super) fn file_token(caller: &Caller, spec: DeviceSpec) -> Result<FileToken> {
    let spec = spec.resolved()?;
    let read = |text: &str| parse_key(text).or_else(|error| parse_short_key(text).ok_or(error));
    let (device, key) = device_with_key(caller, &spec, spec.key.as_deref().map(read).transpose()?)?;
    let Kind::Oath { oath, .. } = device.kind.clone() else {
        return Err(AdminError::UnexpectedResult);
    };
    let has_short_key = key.len() < KEY_BYTES_MIN;
    let mark = ImportMark { has_short_key, ..ImportMark::in_use(Fingerprint::of_token(&key)) };
    Ok(FileToken { device, oath, key, mark })
}

/// The command that adds a token from a maker's file, where the serial number identifies it.
/// [`Refusal::SerialTaken`] says that it is there already.
pub(crate) fn makers_token(
    caller: &Caller,
    state: &State,
    row: TokenRow,
    allows_short_keys: bool,
) -> Result<Command> {
    let revives = row.device.revive;
    let token = file_token(caller, row.device)?;
    let serial = &token.device.serial;
    let find = |name| caller.find_visible(state, api::ImportTokens::NEEDS, name);
    let user = row.username.as_deref().map(find).transpose()?;
    // An export gives tokens without a serial number their id instead.
    let there = find_device(state, serial).ok().and_then(|id| Some((id, state.device(id)?)));
    if let Some((id, device)) = there {
        check_same(caller, state, &token, id, device)?;
        if let Some((_, user)) = user.filter(|(user, _)| device.user != Some(*user)) {
            let reason =
                format!("token {serial:?} already exists but is not assigned to {}", user.name);
            return Err(AdminError::invalid(reason));
        }
        return Err(Refusal::SerialTaken(serial.clone()).into());
    }
    token.check_length(allows_short_keys)?;
    if let Some((_, user)) = user {
        check_new_key(caller, state, user, (&token.key, token.oath.algorithm()))?;
    }
    caller.fingerprinter.check_token_key(state, &token.key, token.oath.algorithm(), revives)?;
    let revives = revives || Mutant::ReviveSecrets.is_active();
    let (user, FileToken { device, mark, .. }) = (user.map(|(id, _)| id), token);
    let mark = ImportMark { was_in_use: false, ..mark };
    let command = ImportDevice { user, device, mark, pin: None, revives }.into();
    Ok(if_same_devices(state, user, command))
}

/// Refuses a token that has the serial number or the key of `there`, but makes other passcodes.
pub(super) fn check_same(
    caller: &Caller,
    state: &State,
    token: &FileToken,
    id: DeviceId,
    there: &Device,
) -> Result<()> {
    // Before the answer shows whether the key and the user are right.
    state.check_permission(&caller.context.actor, api::ImportTokens::NEEDS, there.user)?;
    let refused = |what: &str| {
        Err(AdminError::invalid(match &*token.device.serial {
            "" => format!("the token {what}"),
            serial => format!("serial number {serial:?} {what}"),
        }))
    };
    let Kind::Oath { key, oath } = &there.kind else {
        return refused("conflicts with an existing method that is not a token");
    };
    let (key, algorithm) = (caller.keys.open(Owner::DeviceKey(id), key)?, token.oath.algorithm());
    if !is_same_key((&key, algorithm), (&token.key, algorithm)) {
        return refused(
            "conflicts with an existing token that has a different secret key; use a unique \
                 serial number",
        );
    }
    let parameters = |oath: &Oath| {
        let period = if let Oath::Totp(totp) = oath { Some(totp.period_seconds) } else { None };
        (period, oath.digits(), oath.algorithm())
    };
    match parameters(oath) == parameters(&token.oath) {
        true => Ok(()),
        false => refused(
            "already exists with the same secret key but different parameters; check the \
                 digits, algorithm and time step",
        ),
    }
}

/// A command that counts only while the user has the devices with which its token was compared.
pub(super) fn if_same_devices(state: &State, user: Option<UserId>, command: Command) -> Command {
    match user {
        Some(user) => guarded(RecordVersion::devices(state, user), command),
        None => command,
    }
}
