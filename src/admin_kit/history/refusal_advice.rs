//! What a help desk or a user does next when a login was refused.

use watchword_api::{ClientType, LoginAdvice};
use watchword_core::client::{Client, ClientKind};
use watchword_core::login::attempt::Reason;
use watchword_core::state::State;
use watchword_core::user::User;

/// The advice for a refusal at this kind of client.
pub fn advice_at(kind: Option<ClientType>, reason: Reason) -> &'static str {
    use Reason::*;
    // The usual mistake with a new LDAP application: its own account is taken for a person.
    match (kind, reason) {
        (Some(ClientType::Ldap), UserUnknown) => {
            "User not found. If the application uses this account for searches, add it as a \
             service account. Otherwise, add the user."
        }
        (Some(ClientType::Ldap), DeviceMissing) => {
            "The user has not enrolled a method. Send an invitation. If the application uses \
             this account for searches, add it as a service account."
        }
        (Some(ClientType::Ldap), PasscodeMissing) => {
            "LDAP cannot prompt for a passcode. Ask the user to append a comma and the passcode \
             to their password."
        }
        (Some(ClientType::PrivacyIdea), PasswordWrong) => {
            "The password was incorrect or missing. If all users are affected, compare the \
             plug-in's settings with the application's setup values."
        }
        _ => advice(reason),
    }
}

/// The advice for a wrong code of a user who has no token that could be out of sync.
pub(crate) fn tokenless_advice(state: &State, user: &User, reason: Reason) -> Option<&'static str> {
    let has_token = state.devices_of(user).any(|(_, device)| device.oath().is_some());
    (reason == Reason::PasscodeWrong && !has_token).then_some(
        "If the user did not make this attempt, someone else may know the password. Otherwise, ask \
         the user to check the code, or send a new invitation.",
    )
}

/// The advice for a refusal of `name`, where EAP makes the usual one wrong.
pub(crate) fn eap_advice(client: &Client, name: &str, reason: Reason) -> Option<&'static str> {
    use Reason::*;
    let is_radius = matches!(client.kind, ClientKind::Radius(_) | ClientKind::Radsec(_));
    let ends_eap = !client.policy.eap.is_empty();
    match reason {
        PasswordUncheckable if ends_eap => Some(
            "MS-CHAPv2 requires a Windows domain, a RADIUS directory, or a local password \
             stored for MS-CHAPv2. Otherwise, configure the device for EAP-TTLS with PAP or \
             PEAP with GTC.",
        ),
        PasscodeMissing if ends_eap => Some(
            "The device cannot prompt for a passcode. Invite the user to enrol the Watchword \
             app, or use a voice call. Appending a comma and a passcode to the password works \
             only with PAP or GTC.",
        ),
        UserUnknown | UserNameMalformed if is_radius && !ends_eap && is_outer_name(name) => Some(
            "This is the anonymous outer identity sent by PEAP and EAP-TTLS. Enable EAP methods \
             for the application so that Watchword receives the real username.",
        ),
        _ => None,
    }
}

/// Whether `name` is what devices usually send outside a tunnel (RFC 7542 section 2.4).
pub fn is_outer_name(name: &str) -> bool {
    let user = name.split_once('@').map_or(name, |(user, _)| user);
    user.eq_ignore_ascii_case("anonymous") || name.starts_with('@')
}

/// What a sign-in page may tell the refused user. It does not say which part of a guess was right.
pub fn for_user(reason: Reason) -> LoginAdvice {
    use Reason::*;
    match reason {
        PasscodeWrong
        | PasscodeUsed
        | PasscodeOutsideWindow
        | PasscodeMissing
        | PinWrong
        | AnswerWrong
        | NumberWrong => LoginAdvice::Wrong,
        NotItsTurn => LoginAdvice::NextCode,
        ChallengeExpired | ChallengeAnswered | ChallengeUnknown | RequestReplayed | Unanswered
        | Superseded | Abandoned | Cancelled | PinExpired | DeviceRevoked => LoginAdvice::Expired,
        Declined => LoginAdvice::Declined,
        TextLost | PhoneWrongKeys => LoginAdvice::Unreached,
        _ if reason.is_unreached() => LoginAdvice::Unreached,
        PasscodeLocked | PasswordLocked | TooManyQuestions | Throttled | AwaitingSync => {
            LoginAdvice::Wait
        }
        // The portal may add somebody whom a directory knows.
        UserUnknown | DeviceMissing | FactorNotAllowed => LoginAdvice::Enrol,
        _ => LoginAdvice::HelpDesk,
    }
}

/// One or two sentences for somebody who has the user on the phone.
fn advice(reason: Reason) -> &'static str {
    use Reason::*;
    match reason {
        UserUnknown => {
            "Check the username that was entered. If the user was renamed, add the old username as \
             an alias. Otherwise, add the user."
        }
        UserNameMalformed => "Check the username that was entered.",
        DomainUnknown => {
            "The domain in the username is not the user's domain. If it is another name for that \
             domain, add it to the user.realms setting."
        }
        NameShared => "Multiple users have this username. Ask the user to include the domain.",
        UserDisabled => {
            "An administrator disabled this user. Review the reason before you re-enable the \
             account."
        }
        UserBlocked => {
            "Review why the user is blocked. Verify the caller before you unblock the user."
        }
        PasswordLocked => {
            "Too many incorrect passwords. Check for a device with an old saved password, \
             verify the caller, then unlock the user."
        }
        PasscodeLocked => "Too many incorrect passcodes. Verify the caller, then unlock the user.",
        GuessBudgetSpent => {
            "Too many passcodes were guessed, so someone may know the password. Have the password \
             changed, then reset the guess budget. Until then, the user can enter two consecutive \
             passcodes, or use a push notification, a passkey or a recovery code."
        }
        Inactive => {
            "The user has not signed in for too long. Check that the account is still needed, \
             verify the caller, then unlock the user."
        }
        Throttled => {
            "Too many usernames failed from this IP address, and the user has not signed in from \
             it before. Ask the user to sign in from their usual location, or to try again later."
        }
        PasswordWrong => {
            "If the user made this attempt, ask them to check the keyboard layout, and whether the \
             password was changed recently."
        }
        PasswordMissing => {
            "The user has no password that this application accepts. Check the application's \
             primary authentication. If it accepts local passwords, set one."
        }
        NotInDirectory => {
            "The user was not found in this application's directories, and their local password \
             is not accepted here. Check the directory's user filter, or change the \
             application's primary authentication."
        }
        PasswordExpired | PasswordMustChange => {
            "The user must change their password first, in the portal or on a work computer."
        }
        DirectoryDisabled | DirectoryExpired | DirectoryLocked | DirectoryRestricted => {
            "The directory denied the sign-in. This cannot be fixed in Watchword; contact the \
             directory administrator."
        }
        PasswordUncheckable => {
            "The RADIUS client sent no password, or uses an authentication protocol that the \
             directories do not support. Configure the client for PAP. If it uses EAP, enable EAP methods for the \
             application."
        }
        IdentityDiffers => {
            "This username matches a different account in the directory. Check the directory's user \
         filter. If a RADIUS server accepted it under one of your domains, add that to the \
         user.realms setting."
        }
        EntryUnknown => {
            "Check the username and the directory's base DN and user filter. If the application \
             uses this account for searches, add it as a service account."
        }
        EntryMismatch => {
            "Two accounts in different OUs or domains have this username. Rename the user, or \
             narrow the directory's user filter."
        }
        NetworkDenied => {
            "The policy of this application denies sign-ins from this IP address. If that is a mistake, remove the network from its denied networks."
        }
        AccountEnded => {
            "The user's end date has passed. To restore access, change or remove the end date."
        }
        NotInGroup => "Add the user to a group that has access to this application.",
        PasscodeWrong => {
            "If the user did not make this attempt, someone else may know the password. If the \
             passcode was entered correctly, the token may be out of sync. Resync the token."
        }
        PasscodeOutsideWindow => "The token is out of sync. Resync the token.",
        PasscodeUsed => {
            "Each passcode can be used only once. Ask the user to wait for the next passcode. A restore also uses up six minutes of TOTP and ten HOTP passcodes."
        }
        NotItsTurn => {
            "A site is disconnected, its deputy node is down, or a counter-based token needs two \
             consecutive passcodes after a restore. Ask the user to try again with the next passcode."
        }
        AwaitingSync => {
            "After a restore, directory users wait for the first sync, five minutes at most. Ask \
             the user to try again."
        }
        NeedsCluster => {
            "The site was disconnected. Until it reconnects, only the Watchword app, time-based \
             passcodes, SMS passcodes and voice calls work at that site."
        }
        PasskeySynced => {
            "The passkey was registered as device-bound, but now reports that it can be synced. \
             The user needs a security key or another device-bound passkey for this application."
        }
        CounterFell => {
            "The security key may be faulty or cloned. Verify the caller, remove the security \
             key, and send an invitation."
        }
        PasscodeMissing => {
            "This RADIUS client cannot prompt for a passcode. Ask the user to append a comma \
             and the passcode to their password."
        }
        PinWrong => "The PIN was incorrect or missing. Verify the caller, then reset the PIN.",
        PinExpired => "The user must set a new PIN. They can do this in the portal.",
        AnswerWrong => "Verify the caller with another method, then grant a one-time bypass.",
        DeviceMissing => "The user has not enrolled a method. Send an invitation.",
        FactorNotAllowed => {
            "None of the user's methods is allowed for this application. Invite the user to \
             enrol an allowed method."
        }
        DeviceRevoked => {
            "The method was removed. Ask the user to use another method, or send an invitation."
        }
        ChallengeExpired | ChallengeAnswered | ChallengeUnknown | RequestReplayed => {
            "The response arrived too late or was a duplicate. Ask the user to sign in again."
        }
        ClientRemoved => "The application was removed during the sign-in.",
        GatewayBlocked => "An administrator blocked the gateway. Ask the user to use another one.",
        Declined => {
            "The user denied the request. Ask whether someone else may have tried to sign in."
        }
        FraudReported => {
            "The password may be compromised. Make sure it is changed before you unblock the user."
        }
        NumberWrong => "The user must enter the number shown at sign-in into the Watchword app.",
        Unanswered => {
            "Check that the phone is online and allows notifications. If the user does not have \
             the phone, grant a one-time bypass."
        }
        TooManyQuestions => {
            "Earlier sign-in requests are still pending. Ask the user to respond to them or \
             wait a minute."
        }
        Undelivered => {
            "No provider accepted the SMS or voice call. Test the phone. If the test also \
             fails, grant a one-time bypass."
        }
        TextLost => "Check and test the phone number. If SMS delivery fails, try a voice call.",
        PhoneBusy | PhoneUnanswered | PhoneMachine => {
            "The call was not answered. Check the phone number, and make sure that the line is \
             not busy."
        }
        PhoneHungUp | PhoneSilent | PhoneWrongKeys => {
            "The user must answer the call and press the key when prompted."
        }
        Abandoned => {
            "The RADIUS client timed out before the user approved the request. Increase its timeout."
        }
        PromptUnanswered => {
            "Primary authentication succeeded, but no second factor was entered. The VPN client may not support prompts. If the user did not try to sign in, reset the password."
        }
        DirectoryUnavailable => {
            "No directory server responded. Test the directory, then ask the user to try again."
        }
        ClusterUnavailable => {
            "The node had no quorum or was not ready. Check the cluster status, then ask the user to try again."
        }
        NodeFailed => "The node was overloaded or had an internal error. Check its log.",
        Superseded | Cancelled => "",
    }
}
