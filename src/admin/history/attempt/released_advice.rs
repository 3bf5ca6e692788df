//! The field `advice` of a sign-in, in the words of the releases before 1.0.0.
//!
//! Syslog, CSV and JSON keep these texts, so they never change. People read `next_step`, which
//! [`crate::login::refusal_advice`] words.

use watchword_api::ClientType;
use watchword_core::client::{Client, ClientKind};
use watchword_core::login::attempt::Reason;

use crate::login::refusal_advice::is_outer_name;

/// The advice for a refusal at this kind of client.
pub(super) fn advice_at(kind: Option<ClientType>, reason: Reason) -> &'static str {
    use Reason::*;
    // The usual mistake with a new LDAP application: its own account is taken for a person.
    match (kind, reason) {
        (Some(ClientType::Ldap), UserUnknown) => {
            "No user has this name. If the application searches with this account, add it as a lookup account. Otherwise add the person."
        }
        (Some(ClientType::Ldap), DeviceMissing) => {
            "The person has no method yet. Send an invitation. If the application searches with this account, add it as a lookup account."
        }
        (Some(ClientType::Ldap), PasscodeMissing) => {
            "LDAP cannot ask for a code. The person types it behind the password and a comma."
        }
        (Some(ClientType::PrivacyIdea), PasswordWrong) => {
            "The password was wrong or missing. If it happens to everybody, compare the plug-in's settings with the application's page."
        }
        _ => advice(reason),
    }
}

/// The advice for a refusal of `name`, where EAP makes the usual one wrong.
pub(super) fn eap_advice(client: &Client, name: &str, reason: Reason) -> Option<&'static str> {
    use Reason::*;
    let is_radius = matches!(client.kind, ClientKind::Radius(_) | ClientKind::Radsec(_));
    let ends_eap = !client.policy.eap.is_empty();
    match reason {
        PasswordUncheckable if ends_eap => Some(
            "MSCHAPv2 needs a Windows domain, a RADIUS directory, or a password here that was set with --mschap. Otherwise set the device to EAP-TTLS with PAP, or to PEAP with GTC.",
        ),
        PasscodeMissing if ends_eap => Some(
            "The device cannot ask for a code. Invite the person to add the app, or have the phone called. Only with PAP or GTC can a token's code follow the password and a comma.",
        ),
        UserUnknown | UserNameMalformed if is_radius && !ends_eap && is_outer_name(name) => Some(
            "PEAP and EAP-TTLS send this name in place of the person's. Choose the application's EAP methods, so that Watchword sees the real one.",
        ),
        _ => None,
    }
}

/// One or two sentences for somebody who has the user on the phone.
fn advice(reason: Reason) -> &'static str {
    use Reason::*;
    match reason {
        UserUnknown | UserNameMalformed => {
            "Nobody has this name. Ask how it was typed, or add the person."
        }
        NameShared => "Several people have this name. Ask the person to type the domain, too.",
        UserDisabled => {
            "An administrator has disabled the person. Find out why before you enable them."
        }
        UserBlocked => "Read why the person is blocked. Verify the caller before you unblock.",
        PasswordLocked => {
            "Too many passwords were wrong. Look for a device that still has an old one, verify the caller, then unlock."
        }
        PasscodeLocked => "Too many codes were wrong. Verify the caller, then unlock.",
        PasswordWrong => {
            "Ask about the keyboard's layout, and whether the password was changed lately."
        }
        PasswordMissing => {
            "No directory of this application knows the person, and there is no password here. Set one, or check the application."
        }
        PasswordExpired | PasswordMustChange => {
            "The person must choose a new password first: by signing in to the portal, or at a work computer."
        }
        DirectoryDisabled | DirectoryExpired | DirectoryLocked | DirectoryRestricted => {
            "The directory refuses the account. Its administrator can change that; nothing here helps."
        }
        PasswordUncheckable => {
            "The gateway sends the password in a form that no directory can check. Set it to PAP. If it sends EAP, choose the application's EAP methods."
        }
        IdentityDiffers => "The directory knows somebody else by this name. Check its filter.",
        EntryUnknown => {
            "Check the name, and the directory's base and filter. If the application searches with this account, add it as a lookup account."
        }
        EntryMismatch => {
            "Two people have this name, in different units or domains. Rename the user, or narrow the directory's filter."
        }
        NotInGroup => "Add the person to one of the groups that may use this application.",
        PasscodeWrong => {
            "If the person has typed it right, the token's clock or counter may be off: resync it."
        }
        PasscodeOutsideWindow => "The token's clock or counter is off: resync it.",
        PasscodeUsed => "Each code works once. Ask the person to wait for the next one.",
        NotItsTurn => {
            "A site is cut off, or its deputy is down, so only every second code works. Ask the person to try the next one."
        }
        NeedsCluster => {
            "The site was cut off. Until it is back, only the app, time-based codes, SMS codes and calls work there."
        }
        CounterFell => {
            "The security key is faulty, or somebody has copied it. Verify the caller, remove the key, and send an invitation."
        }
        PasscodeMissing => {
            "This gateway cannot ask for a code. The person types it behind the password and a comma."
        }
        PinWrong => "The PIN was wrong or missing. Verify the caller, then set a new one.",
        PinExpired => "The person must choose a new PIN, and can do so in the portal.",
        AnswerWrong => "Verify the caller in another way, then give a one-time bypass.",
        DeviceMissing => "The person has no method yet. Send an invitation.",
        FactorNotAllowed => {
            "The application takes none of the person's methods. Invite them to add one that it takes."
        }
        DeviceRevoked => "The method was removed. The person uses another, or needs an invitation.",
        ChallengeExpired | ChallengeAnswered | ChallengeUnknown | RequestReplayed => {
            "The answer came too late, or twice. Ask the person to begin again."
        }
        ClientRemoved => "The application was removed at this moment.",
        Declined => "The person has declined. Ask whether somebody else has tried to sign in.",
        FraudReported => "Somebody else knows the password. Have it changed before you unblock.",
        NumberWrong => "The person must enter the number in the app that the sign-in shows.",
        Unanswered => {
            "Ask whether the phone has a connection and allows notifications. If it is not at hand, give a one-time bypass."
        }
        TooManyQuestions => {
            "Earlier sign-ins still wait. Ask the person to answer them, or to wait a minute."
        }
        Undelivered => {
            "No provider has taken the SMS or the call. Test the phone; if that fails too, give a one-time bypass."
        }
        TextLost => "Check the number, and test it. A call may get through where an SMS does not.",
        PhoneBusy | PhoneUnanswered | PhoneMachine => {
            "Nobody took the call. Check the number, and ask the person to keep the line free."
        }
        PhoneHungUp | PhoneSilent | PhoneWrongKeys => {
            "The person must listen to the call, and press the key that it names."
        }
        Abandoned => "The gateway gave up before the person approved. Let it wait longer.",
        Superseded | Cancelled | PromptUnanswered | DirectoryUnavailable | ClusterUnavailable
        | NodeFailed | DomainUnknown | NetworkDenied | AccountEnded | GuessBudgetSpent
        | Inactive | Throttled | PasskeySynced => "",
    }
}
