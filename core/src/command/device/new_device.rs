//! A device that a command brings, and its checks.

use std::sync::Arc;

use crate::access::revocation::Issuer;
use crate::command::refusal::check_text;
use crate::command::user::validation::compact;
use crate::command::{Moment, Refusal, Text};
use crate::factor::{DIGITS_MAX, DIGITS_MIN};
use crate::id::{DeviceId, UserId};
use crate::limits::{QUESTIONS_MAX, RECOVERY_CODES_MAX, SEALED_BYTES_MAX};
use crate::state::State;
use crate::user::User;
use crate::user::device::{Device, Kind, Oath, Question};

/// A device to enrol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewDevice {
    /// Drawn at random by the proposer. Its secrets are sealed for this id.
    pub id: DeviceId,
    /// The serial number printed on it; empty if it has none.
    pub serial: Arc<str>,
    /// A name for people.
    pub label: Arc<str>,
    /// The kind of device.
    pub kind: Kind,
}

/// Checks a new device, without its owner.
pub(in crate::command) fn check_device(state: &State, new: &NewDevice) -> Result<(), Refusal> {
    check_fields(state, new)?;
    state.check_token_key(&new.kind, false)
}

/// The same without asking whether its key had a life before.
pub(super) fn check_fields(state: &State, new: &NewDevice) -> Result<(), Refusal> {
    check_text(&new.label, false, Text::Label)?;
    check_text(&new.serial, false, Text::Serial)?;
    if state.devices.contains_key(&new.id) {
        return Err(Refusal::IdTaken);
    }
    // If the same token existed twice, each passcode could be used twice.
    if state.device_by_serial(&new.serial).is_some() {
        return Err(Refusal::SerialTaken(new.serial.clone()));
    }
    let fits = match &new.kind {
        Kind::Oath { key, oath } => {
            let period_fits = match oath {
                Oath::Totp(totp) => matches!(totp.period_seconds, 30 | 60),
                Oath::Hotp(_) => true,
            };
            period_fits
                && (DIGITS_MIN..=DIGITS_MAX).contains(&oath.digits())
                && key.as_bytes().len() <= SEALED_BYTES_MAX
        }
        Kind::App { .. } => true,
        Kind::Passkey(passkey) => passkey.is_well_formed(),
        Kind::Phone(phone) => phone.is_well_formed(),
        Kind::Codes(codes) | Kind::ScratchCodes { codes, .. } => {
            (1..=RECOVERY_CODES_MAX).contains(&codes.len())
        }
        Kind::Questions(questions) => {
            questions.iter().try_for_each(|one| check_text(&one.text, true, Text::Question))?;
            let fits = |one: &Question| one.answer.as_bytes().len() <= SEALED_BYTES_MAX;
            (1..=QUESTIONS_MAX).contains(&questions.len()) && questions.iter().all(fits)
        }
    };
    if fits { Ok(()) } else { Err(Refusal::DeviceMalformed) }
}

/// The record of a device that has passed [`check_device`].
pub(in crate::command) fn enrolled(new: &NewDevice, user: Option<UserId>, at: Moment) -> Device {
    let kind = new.kind.clone();
    let issuer = at.issuer.filter(|issuer| {
        matches!(
            (&kind, issuer),
            (Kind::Codes(_) | Kind::ScratchCodes { .. }, Issuer::Administrator(_) | Issuer::Key(_))
        )
    });
    Device {
        user,
        serial: compact(&new.serial),
        label: compact(&new.label),
        kind,
        created: at.now,
        exported: None,
        token: None,
        issuer: issuer.map(Box::new),
        origin: None,
        imported: None,
        enrolled_by: None,
    }
}

/// Refuses something that `owner` has already, except as one of the devices that are `replaced`.
pub(super) fn check_distinct(
    state: &State,
    owner: &User,
    new: &Kind,
    replaced: &[DeviceId],
) -> Result<(), Refusal> {
    let kept = state.devices_of(owner).filter(|(id, _)| !replaced.contains(id));
    for (_, device) in kept {
        match (new, &device.kind) {
            (Kind::Phone(new), Kind::Phone(phone)) if new == phone => {
                return Err(Refusal::NumberTaken);
            }
            (Kind::Questions(_), Kind::Questions(_)) => return Err(Refusal::QuestionsTaken),
            _ => {}
        }
    }
    Ok(())
}
