//! How far a method resists phishing, as shown.

use watchword_api::{self as api, PasskeyView, aaguid_text};
use watchword_base::clock;
use watchword_core::client::CONSOLE;
use watchword_core::factor::Factor;
use watchword_core::login::access::{Origin, Situation};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::device::{Device, Passkey};
use watchword_core::user::strength::{AttestationFailure, EnrolledBy, PasskeyGrade};

pub(super) fn passkey_view(state: &State, passkey: &Passkey) -> PasskeyView {
    let model = passkey.traits.map(|traits| traits.model).filter(|model| *model != [0; 16]);
    PasskeyView {
        grade: state.grade_of(passkey).into(),
        model: model.as_ref().map(aaguid_text),
        syncable: passkey.traits.map(|traits| traits.is_syncable),
        synced: passkey.traits.map(|traits| traits.is_synced),
        attestation_failure: passkey.traits.and_then(|it| it.attestation_failure).map(failure_code),
    }
}

fn failure_code(failure: AttestationFailure) -> api::AttestationFailure {
    match failure {
        AttestationFailure::Missing => api::AttestationFailure::Missing,
        AttestationFailure::UnsupportedFormat => api::AttestationFailure::UnsupportedFormat,
        AttestationFailure::UnknownRoot => api::AttestationFailure::UnknownRoot,
        AttestationFailure::Expired => api::AttestationFailure::Expired,
        AttestationFailure::InvalidCertificate => api::AttestationFailure::InvalidCertificate,
        AttestationFailure::InvalidSignature => api::AttestationFailure::InvalidSignature,
    }
}

pub(super) fn enrolled_by(voucher: EnrolledBy) -> api::EnrolledBy {
    match voucher {
        EnrolledBy::Administrator => api::EnrolledBy::Administrator,
        EnrolledBy::Import => api::EnrolledBy::Import,
        EnrolledBy::Source => api::EnrolledBy::Source,
        EnrolledBy::Password => api::EnrolledBy::Password,
        EnrolledBy::Invitation => api::EnrolledBy::Invitation,
        EnrolledBy::LaterInvitation => api::EnrolledBy::LaterInvitation,
        EnrolledBy::AccessPass => api::EnrolledBy::AccessPass,
        EnrolledBy::Method(_) | EnrolledBy::Passkey(_) => api::EnrolledBy::Method,
    }
}

pub(super) fn enrolled_with(voucher: EnrolledBy) -> Option<api::DeviceType> {
    if let EnrolledBy::Method(factor) = voucher {
        return Some(factor.into());
    }
    matches!(voucher, EnrolledBy::Passkey(_)).then(|| Factor::Passkey.into())
}

/// Until when `device` waits at one of its user's applications.
pub(crate) fn waits_until(state: &State, device: &Device) -> Option<Timestamp> {
    let now = clock::now().max(state.time());
    // Few methods wait even under the strictest rule, so a list of users seldom reads the policies.
    state.waits_until(device, PasskeyGrade::Attested, now)?;
    let id = device.user?;
    let user = state.user(id)?;
    let is_administrator = !state.grants(id).is_empty();
    state
        .clients()
        .filter(|(it, client)| client.is_open_to(user) && (*it != CONSOLE || is_administrator))
        .find_map(|(client, _)| {
            let situation = Situation::at(state, client, Some(id), Origin::signed(""), now)?;
            situation.obstacle(device)?.end()
        })
}
