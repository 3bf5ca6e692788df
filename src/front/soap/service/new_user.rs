//! Adds a user. The API needs several steps for what the predecessor did in one.

use axum::http::StatusCode;
use watchword_api::{
    self as api, ImportRow, InvitationSpec, PhoneSpec, PinSpec, RowOutcome, UserEdit, UserSpec,
};
use watchword_core::time::DAY_MS;
use watchword_core::user::device::Contact;

use super::phone::Number;
use super::{edit_user, full_name, mode, required, split_groups};
use crate::api_client::SoapCaller;
use crate::contract::arguments::AddUser;
use crate::contract::reply::Answer;
use crate::contract::types::{
    AddUserSettings3, Mode3, PhoneAppMode, PinMode2, SmsDirection, SmsMode,
};
use crate::error::{Failure, SoapResult};

/// What follows when the user is there.
struct FurtherSteps {
    backup_phone: Option<PhoneSpec>,
    pin: Option<PinSpec>,
    edit: UserEdit,
}

pub(crate) async fn add(caller: &SoapCaller, arguments: AddUser) -> SoapResult<Answer> {
    let username = required("username", &arguments.username)?;
    let settings =
        arguments.add_user_settings.ok_or_else(|| Failure::invalid("addUserSettings is null"))?;
    let (row, steps) = plan(&username, &settings)?;
    let must_enrol = row.phone.is_none() || settings.mode == Mode3::PhoneApp;
    let is_invited = arguments.send_email && settings.enabled && !row.user.mail.is_empty();
    // The call names one user, so it may reuse the name of a deleted one.
    let query = api::ImportQuery { dry_run: false, overwrite: true };
    let import = api::ImportUsers { query, body: vec![row] };
    match caller.call(import).await?.pop() {
        Some(RowOutcome::Added) => {}
        Some(RowOutcome::Exists) => {
            return Err(Failure::conflict(format!("the user {username:?} exists already")));
        }
        Some(RowOutcome::Refused(reason)) => return Err(Failure::invalid(reason)),
        None => return Err(Failure::internal("the import has returned no row")),
    }
    if let Err(failure) = finish(caller, &username, steps).await {
        return Err(take_back(caller, username, failure).await);
    }
    if is_invited && must_enrol {
        return Ok(Answer::done_before(invite(caller, username).await));
    }
    Ok(Answer::done())
}

/// Mails the user a link to the app.
pub(super) async fn invite(caller: &SoapCaller, user: String) -> SoapResult<()> {
    let body = InvitationSpec {
        seconds: DAY_MS / 1000,
        mail: true,
        replaces: None,
        choose_password: false,
    };
    let failure = match caller
        .call(api::InviteUser { user, body })
        .await
        .map(|sent| sent.unsent.filter(|_| !sent.queued))
    {
        Ok(None) => return Ok(()),
        Ok(Some(reason)) => Failure::new(StatusCode::BAD_GATEWAY, reason),
        Err(failure) => failure,
    };
    let description = format!("the change is made, but no mail was sent: {}", failure.description);
    Err(Failure { description, ..failure })
}

fn plan(username: &str, settings: &AddUserSettings3) -> SoapResult<(ImportRow, FurtherSteps)> {
    let contact = match (settings.mode, settings.sms_direction) {
        (Mode3::SmsText, SmsDirection::TwoWay) => Contact::Reply,
        (Mode3::SmsText, _) => Contact::Text,
        _ => Contact::Call,
    };
    let numbers = Number::parse_two(
        [&settings.country_code, &settings.phone, &settings.extension],
        [&settings.backup_country_code, &settings.backup_phone, &settings.backup_extension],
    )?;
    let mut phones = numbers.iter().map(|number| number.spec(contact));
    let (phone, backup_phone, pin) = (phones.next(), phones.next(), pin(settings)?);
    let user = UserSpec {
        username: username.to_owned(),
        full_name: full_name::join(&settings.first_name, &settings.last_name),
        mail: settings.email_address.trim().to_owned(),
        groups: split_groups(&settings.user_group),
        // If the steps break off, the user must not get in without the PIN.
        disabled: !settings.enabled || pin.is_some(),
        ..UserSpec::default()
    };
    // A user can only choose a method that is there. An app or a token comes later.
    let has_method = phone.is_some() && matches!(settings.mode, Mode3::SmsText | Mode3::VoiceCall);
    let method = mode::method_of(settings.mode).filter(|_| has_method);
    let edit = UserEdit {
        enabled: (settings.enabled && user.disabled).then_some(true),
        method: method.map(|method| method.name().to_owned()),
        ..UserEdit::default()
    };
    Ok((ImportRow { user, device: None, phone }, FurtherSteps { backup_phone, pin, edit }))
}

/// The predecessor kept a PIN that the user's mode did not ask for. Here, every login would.
fn pin(settings: &AddUserSettings3) -> SoapResult<Option<PinSpec>> {
    let pin = settings.pin.trim();
    let (is_needed, field) = match settings.mode {
        Mode3::VoiceCall => (settings.pin_mode != PinMode2::Standard, "PinMode to standard"),
        Mode3::SmsText => (settings.sms_mode == SmsMode::OtpPlusPin, "SmsMode to otp"),
        Mode3::PhoneApp => (
            matches!(settings.phone_app_mode, PhoneAppMode::Pin | PhoneAppMode::Voiceprint),
            "PhoneAppMode to standard",
        ),
        Mode3::OathToken | Mode3::Invalid | Mode3::Unspecified => (!pin.is_empty(), ""),
    };
    if is_needed && pin.is_empty() {
        return Err(Failure::invalid(format!("this mode needs a Pin; give one, or set {field}")));
    }
    let temporary = settings.pin_change_required;
    Ok(is_needed.then(|| PinSpec { pin: Some(pin.to_owned()), temporary }))
}

async fn finish(caller: &SoapCaller, username: &str, steps: FurtherSteps) -> SoapResult<()> {
    if let Some(body) = steps.backup_phone {
        caller.call(api::AddPhone { user: username.to_owned(), body }).await?;
    }
    if let Some(body) = steps.pin {
        caller.call(api::SetPin { user: username.to_owned(), body }).await?;
    }
    edit_user(caller, username, steps.edit).await.map(drop)
}

/// Deletes a user who could not be finished, so that the script can try again.
async fn take_back(caller: &SoapCaller, user: String, failure: Failure) -> Failure {
    match caller.call(api::DeleteUser { user, query: api::Deletion::default() }).await {
        Ok(()) => failure,
        Err(other) => {
            let description = format!(
                "{}; the user is incomplete, and could not be deleted again: {}",
                failure.description, other.description
            );
            Failure { description, ..failure }
        }
    }
}
