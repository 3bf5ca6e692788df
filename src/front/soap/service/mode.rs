//! The predecessor's modes, and what they are in Watchword: methods, kinds of phones, and the PIN.

use watchword_api::{DeviceType, UserView};
use watchword_core::user::Method;
use watchword_core::user::device::Contact;

use crate::contract::types::{Mode3, PhoneAppMode, PinMode2, SmsDirection, SmsMode};

pub(super) fn method_of(mode: Mode3) -> Option<Method> {
    match mode {
        Mode3::PhoneApp => Some(Method::App),
        Mode3::VoiceCall => Some(Method::Call),
        Mode3::SmsText => Some(Method::Text),
        Mode3::OathToken => Some(Method::Passcode),
        Mode3::Invalid | Mode3::Unspecified => None,
    }
}

pub(super) fn has_device(user: &UserView, method: Method) -> bool {
    user.devices.iter().any(|device| match method {
        Method::App => device.kind == DeviceType::App,
        Method::Call => device.kind == DeviceType::Call,
        Method::Text => device.kind == DeviceType::Text,
        Method::Passcode => matches!(device.kind, DeviceType::Totp | DeviceType::Hotp),
        // The predecessor has no such mode.
        Method::Passkey => false,
    })
}

/// The method that the user has chosen, or else the first that the user has, in the default order.
pub(super) fn mode(user: &UserView) -> Mode3 {
    match user.method.into_iter().chain(Method::ALL).find(|method| has_device(user, *method)) {
        Some(Method::App) => Mode3::PhoneApp,
        Some(Method::Call) => Mode3::VoiceCall,
        Some(Method::Text) => Mode3::SmsText,
        Some(Method::Passcode) => Mode3::OathToken,
        Some(Method::Passkey) | None => Mode3::Unspecified,
    }
}

pub(super) fn sms_direction(user: &UserView) -> SmsDirection {
    let direction = user.devices.iter().find_map(|device| match device.contact? {
        Contact::Text => Some(SmsDirection::OneWay),
        Contact::Reply => Some(SmsDirection::TwoWay),
        Contact::Call => None,
    });
    direction.unwrap_or(SmsDirection::Unspecified)
}

/// One PIN counts for all methods here.
pub(super) fn pin_modes(user: &UserView) -> (PinMode2, SmsMode, PhoneAppMode) {
    match user.has_pin {
        true => (PinMode2::Pin, SmsMode::OtpPlusPin, PhoneAppMode::Pin),
        false => (PinMode2::Standard, SmsMode::Otp, PhoneAppMode::Standard),
    }
}
