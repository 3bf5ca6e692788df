//! PSKC as privacyIDEA and eduMFA write it (`export_pskc` in `lib/importotp.py`).
//!
//! All names are in lower case, and three values differ from RFC 6030: the hash function is an
//! attribute, the drift is in seconds, and a TOTP token's `Counter` is its last used step.

use data_encoding::BASE32_NOPAD;
use watchword_api::{DeviceKind, DeviceSpec, TokenRow, read_algorithm};

use super::element::Element;
use super::opener::Opener;
use super::{PskcError, secret};

/// The name of the root element, by which the dialect is recognised.
pub(crate) const CONTAINER: &str = "keycontainer";
/// More steps than any clock is off.
const DRIFT_STEPS_MAX: f64 = 1e6;

pub(super) fn token(
    package: Element<'_>,
    key: Element<'_>,
    opener: Option<&Opener>,
) -> Result<TokenRow, PskcError> {
    let kind = match key.attribute("Algorithm").rsplit(':').next() {
        Some("hotp") => DeviceKind::Hotp,
        Some("totp") => DeviceKind::Totp,
        _ => return Err(PskcError::OtherToken),
    };
    let element = |name| package.descendant(name).ok_or(PskcError::Missing(name));
    // Python writes `None` where a token has no setting of its own.
    let plain = |name| {
        let value = element(name)?.child("PlainValue").ok_or(PskcError::Missing(name))?;
        Ok::<_, PskcError>(Some(value.trimmed_text()).filter(|text| text != "None"))
    };
    let counter = plain("Counter")?.and_then(|text| text.parse().ok());
    let counter: u64 = counter.ok_or(PskcError::Missing("Counter"))?;
    let algorithm = read_algorithm(element("Suite")?.attribute("hashalgo"));
    let digits = element("ResponseFormat")?.attribute("Length").parse();
    let mut device = DeviceSpec {
        key: Some(BASE32_NOPAD.encode(&secret(element("Data")?, opener)?) + "="),
        algorithm: algorithm.ok_or(PskcError::Missing("Suite"))?,
        digits: digits.map_err(|_| PskcError::Missing("Length"))?,
        serial: element("SerialNo")?.trimmed_text(),
        // It holds the token's description.
        label: element("Manufacturer")?.text(),
        ..DeviceSpec::new(kind)
    };
    match kind {
        DeviceKind::Hotp => device.counter = counter,
        DeviceKind::Totp => {
            let period = plain("TimeInterval")?.as_deref().unwrap_or("30").parse();
            device.period_seconds = period.map_err(|_| PskcError::Missing("TimeInterval"))?;
            let shift = plain("TimeDrift")?;
            let drift = drift_steps(shift.as_deref().unwrap_or("0"), device.period_seconds);
            device.drift_steps = drift.ok_or(PskcError::Missing("TimeDrift"))?;
            device.last_step = Some(counter).filter(|step| *step > 0);
        }
    }
    Ok(TokenRow { username: None, device })
}

/// The drift that a `timeShift` means. That is the seconds from the last login to the *start* of the
/// step that matched, so an exact clock has between minus one step and zero.
pub(crate) fn drift_steps(shift: &str, period_seconds: u32) -> Option<i32> {
    let steps = (shift.parse::<f64>().ok()? / f64::from(period_seconds)).ceil();
    (steps.abs() <= DRIFT_STEPS_MAX).then_some(steps as i32)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shift_is_rounded_up_to_steps() {
        for (shift, steps) in [("-29.0", 0), ("0", 0), ("-30.0", -1), ("1.0", 1), ("-61", -2)] {
            assert_eq!(drift_steps(shift, 30), Some(steps), "{shift}");
        }
        for (shift, period) in [("NaN", 30), ("inf", 30), ("1e30", 30), ("", 30), ("0", 0)] {
            assert_eq!(drift_steps(shift, period), None, "{shift}");
        }
    }
}
