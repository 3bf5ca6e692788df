//! Blocks, bypasses, PINs and lost phones.

use watchword_api::{self as api, BlockSpec, BypassSpec, PinSpec, UnblockReason};
use watchword_core::limits::TEXT_BYTES_MAX;

use super::required;
use crate::api_client::SoapCaller;
use crate::contract::arguments::{Bypass, ChangePin, DeviceChange, ReasonedChange};
use crate::contract::reply::Answer;
use crate::error::{Failure, SoapResult};

pub(crate) async fn block(caller: &SoapCaller, change: ReasonedChange) -> SoapResult<Answer> {
    let user = required("username", &change.username)?;
    let body = BlockSpec {
        reason: reason(&change.reason, &change.modify_username),
        ..BlockSpec::default()
    };
    caller.call(api::BlockUser { user, body }).await?;
    Ok(Answer::done())
}

pub(crate) async fn unblock(caller: &SoapCaller, change: ReasonedChange) -> SoapResult<Answer> {
    let user = required("username", &change.username)?;
    let query = UnblockReason { reason: reason(&change.reason, &change.modify_username) };
    caller.call(api::UnblockUser { user, query }).await?;
    Ok(Answer::done())
}

pub(crate) async fn bypass(caller: &SoapCaller, bypass: Bypass) -> SoapResult<Answer> {
    let user = required("username", &bypass.username)?;
    let seconds = Some(u64::from(bypass.bypass_seconds)).filter(|seconds| *seconds > 0);
    let body = BypassSpec { reason: reason(&bypass.reason, &bypass.modify_username), seconds };
    caller.call(api::BypassUser { user, body }).await?;
    Ok(Answer::done())
}

pub(crate) async fn change_pin(caller: &SoapCaller, change: ChangePin) -> SoapResult<Answer> {
    let user = required("username", &change.username)?;
    let new = change.user_pin.ok_or_else(|| Failure::invalid("userPin is null"))?;
    // Without one, the API would generate a PIN that nobody ever learns.
    let body =
        PinSpec { pin: Some(required("Pin", &new.pin)?), temporary: new.pin_change_required };
    caller.call(api::SetPin { user, body }).await?;
    Ok(Answer::done())
}

pub(crate) async fn delete_device(caller: &SoapCaller, change: DeviceChange) -> SoapResult<Answer> {
    let id = required("userDeviceId", &change.user_device_id)?;
    caller.call(api::RemoveMethod { id }).await?;
    Ok(Answer::done())
}

/// A reason as the API takes it: one line, neither empty nor too long. The audit names the key as the
/// actor. Nobody has checked `modify_username`, so it is only a part of the reason.
fn reason(given: &str, modify_username: &str) -> String {
    let line = |text: &str| text.replace(char::is_control, " ").trim().to_owned();
    let (given, by) = (line(given), line(modify_username));
    let given = if given.is_empty() { "no reason given" } else { given.as_str() };
    let mut reason = if by.is_empty() { given.to_owned() } else { format!("{given} (for {by})") };
    while reason.len() > TEXT_BYTES_MAX {
        reason.pop();
    }
    reason
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_reason_keeps_a_user_from_being_blocked() {
        assert_eq!(reason("lost\nphone", "CORP\\ann"), "lost phone (for CORP\\ann)");
        assert_eq!(reason(" ", ""), "no reason given");
        assert_eq!(reason(&"€".repeat(100), "ann").len(), 255);
    }
}
