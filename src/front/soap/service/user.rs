//! Shows, changes and deletes users.

use axum::http::StatusCode;
use watchword_api::{self as api, DeviceType, DeviceView, UserEdit, UserState};
use watchword_core::user::Method;

use super::{
    edit_user, full_name, join_groups, mode, new_user, phone, required, show_user, split_groups,
    user_to_edit,
};
use crate::api_client::SoapCaller;
use crate::contract::arguments::{ChangeUserInformation, Enable, UserChange, UserQuery};
use crate::contract::reply::{Answer, DevicesOutput, Exists};
use crate::contract::settings::{SettingsOutput, UserSettings};
use crate::contract::types::UserDevice;
use crate::error::{Failure, SoapResult};

pub(crate) async fn exists(caller: &SoapCaller, query: UserQuery) -> SoapResult<Exists> {
    match show_user(caller, &query.username).await {
        Ok(_) => Ok(Exists(true)),
        Err(failure) if failure.code == StatusCode::NOT_FOUND.as_u16() => Ok(Exists(false)),
        Err(failure) => Err(failure),
    }
}

pub(crate) async fn settings<const VERSION: u8>(
    caller: &SoapCaller,
    query: UserQuery,
) -> SoapResult<Answer<SettingsOutput<VERSION>>> {
    let user = show_user(caller, &query.username).await?;
    let (first_name, last_name) = full_name::split(&user.full_name);
    let (pin_mode, sms_mode, phone_app_mode) = mode::pin_modes(&user);
    let token =
        user.devices.iter().find(|it| matches!(it.kind, DeviceType::Totp | DeviceType::Hotp));
    let period = token.and_then(|token| i32::try_from(token.period_seconds?).ok());
    let settings = UserSettings {
        first_name: first_name.to_owned(),
        last_name: last_name.to_owned(),
        email_address: user.mail.clone(),
        user_group: join_groups(&user.groups),
        phone: phone::user_phone(&user),
        mode: mode::mode(&user),
        pin_mode,
        sms_direction: mode::sms_direction(&user),
        sms_mode,
        phone_app_mode,
        // A blocked user stayed enabled there, too.
        enabled: user.state != UserState::Disabled,
        pin_change_required: user.pin_expired,
        language: user.language.clone().unwrap_or_default(),
        oath_token_exists: token.is_some(),
        oath_token_serial_number: token.and_then(|token| token.serial.clone()).unwrap_or_default(),
        oath_token_time_interval: period.unwrap_or_default(),
        phone_app_activated: mode::has_device(&user, Method::App),
    };
    Ok(Answer::with(SettingsOutput(Some(settings))))
}

/// The predecessor's devices are apps. A script that deletes them all must not take tokens away.
pub(crate) async fn devices(
    caller: &SoapCaller,
    query: UserQuery,
) -> SoapResult<Answer<DevicesOutput>> {
    let user = show_user(caller, &query.username).await?;
    let apps = user.devices.into_iter().filter(|device| device.kind == DeviceType::App);
    let device = |app: DeviceView| UserDevice {
        user_device_id: app.id,
        device_name: app.label,
        ..UserDevice::default()
    };
    Ok(Answer::with(DevicesOutput { user_devices: Some(apps.map(device).collect()) }))
}

/// Sends only what differs from what a script reads. A source may own the rest, and a key for some
/// groups may not name groups at all.
pub(crate) async fn change_information(
    caller: &SoapCaller,
    change: ChangeUserInformation,
) -> SoapResult<Answer> {
    let new = change.user_information.ok_or_else(|| Failure::invalid("userInformation is null"))?;
    let user = user_to_edit(caller, &change.username).await?;
    let old = full_name::split(&user.full_name);
    let name =
        (new.first_name.as_deref().unwrap_or(old.0), new.last_name.as_deref().unwrap_or(old.1));
    let full_name = Some(full_name::join(name.0, name.1));
    let groups = new.user_group.filter(|text| *text != join_groups(&user.groups));
    let edit = UserEdit {
        full_name: full_name.filter(|joined| name != old && *joined != user.full_name),
        mail: new.email_address.filter(|mail| *mail != user.mail),
        groups: groups.as_deref().map(split_groups),
        ..UserEdit::default()
    };
    edit_user(caller, &change.username, edit).await?;
    Ok(Answer::done())
}

pub(crate) async fn enable(caller: &SoapCaller, change: Enable) -> SoapResult<Answer> {
    let edit = UserEdit { enabled: Some(true), ..UserEdit::default() };
    let user = edit_user(caller, &change.username, edit).await?;
    if change.send_email && user.devices.is_empty() && !user.mail.is_empty() {
        return Ok(Answer::done_before(new_user::invite(caller, user.username).await));
    }
    Ok(Answer::done())
}

pub(crate) async fn disable(caller: &SoapCaller, change: UserChange) -> SoapResult<Answer> {
    let edit = UserEdit { enabled: Some(false), ..UserEdit::default() };
    edit_user(caller, &change.username, edit).await?;
    Ok(Answer::done())
}

pub(crate) async fn delete(caller: &SoapCaller, change: UserChange) -> SoapResult<Answer> {
    let user = required("username", &change.username)?;
    caller.call(api::DeleteUser { user, query: api::Deletion::default() }).await?;
    Ok(Answer::done())
}
