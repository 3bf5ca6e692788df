//! Format 1: logins.

use std::sync::Arc;

use smol_str::SmolStr;

use crate::command::{ChallengeReport, ContactFailure, Finding, FirstProof, LoginClaim, Proof};
use crate::factor::recovery::RecoveryDigest;
use crate::format::layout::layouts;
use crate::id::{ChallengeId, ClientId, DeviceId, DirectoryId, RequestId, UserId};
use crate::login::attempt::{Acceptance, Asker, Attempt, Exemption, Reason, Verdict};
use crate::login::challenge::ChallengeRef;
use crate::login::challenge::held_reply::HeldReply;
use crate::login::challenge::open_challenge::{
    Approval, ChallengeMethod, LoginMark, OpenChallenge, SmsDigest,
};
use crate::login::memory::remembered::{LoginKey, RecentLogin};
use crate::time::Timestamp;

layouts! { V1:
    struct LoginClaim {
        request: RequestId,
        asker: Asker,
        client_revision: u64,
        username: SmolStr,
        user: Option<UserId>,
        remote: SmolStr,
        is_remote_signed: bool,
        challenge: Option<ChallengeRef>,
        finding: Finding,
        reply: Option<Arc<[u8]>>,
    }
    enum Finding {
        0 => Proven { first: FirstProof, second: Proof, pin: Option<u64> },
        1 => Failed(Reason),
        2 => Renewed { attempt: u64, pin: u64 },
    }
    enum FirstProof {
        0 => Client,
        1 => Password { revision: u64 },
        2 => Directory { directory: DirectoryId, revision: u64 },
    }
    enum Proof {
        0 => Passcode { device: DeviceId, moving_factor: u64 },
        1 => Bypass { revision: u64 },
        2 => UnknownUser,
        3 => NotDemanded,
        4 => TrustedNetwork,
        5 => Remembered,
        6 => Approved { device: DeviceId },
        7 => Texted { passcode: SmsDigest },
        8 => Recovery { device: DeviceId, code: RecoveryDigest },
        9 => Answered { device: DeviceId },
        10 => Exempt(Exemption),
        11 => OutOfReach,
    }
    struct Attempt {
        time: Timestamp,
        request: RequestId,
        asker: Asker,
        username: SmolStr,
        user: Option<UserId>,
        remote: SmolStr,
        verdict: Verdict,
        has_reply: bool,
    }
    enum Asker {
        0 => Client(ClientId),
        1 => AdminTest as Console,
    }
    enum Verdict {
        0 => Accepted(Acceptance),
        1 => Refused(Reason),
    }
    enum Acceptance {
        0 => Passcode(DeviceId),
        1 => Bypass,
        2 => UnknownUser,
        3 => FirstFactor,
        4 => TrustedNetwork,
        5 => Remembered,
        6 => Approved(DeviceId),
        7 => Called(DeviceId),
        8 => Texted(DeviceId),
        9 => Replied(DeviceId),
        10 => Recovery(DeviceId),
        11 => Answered(DeviceId),
        12 => Exempt(Exemption),
        13 => NewPin,
    }
    enum Exemption {
        0 => Disabled,
        1 => Undelivered,
        2 => Unenrolled,
    }
    enum Reason {
        0 => UserUnknown,
        1 => UserNameMalformed,
        2 => UserDisabled,
        3 => UserBlocked,
        4 => PasswordLocked,
        5 => PasscodeLocked,
        6 => PasswordWrong,
        7 => PasswordMissing,
        8 => PasswordExpired,
        9 => PasswordMustChange,
        10 => DirectoryDisabled,
        11 => DirectoryExpired,
        12 => DirectoryLocked,
        13 => DirectoryRestricted,
        14 => PasswordUncheckable,
        15 => IdentityDiffers,
        16 => PasscodeWrong,
        17 => PasscodeUsed,
        18 => PasscodeOutsideWindow,
        19 => PasscodeMissing,
        20 => PinWrong,
        21 => AnswerWrong,
        22 => PinExpired,
        23 => DeviceMissing,
        24 => FactorNotAllowed,
        25 => DeviceRevoked,
        26 => ChallengeExpired,
        27 => ChallengeAnswered,
        28 => ChallengeUnknown,
        29 => ClientRemoved,
        30 => RequestReplayed,
        31 => Declined,
        32 => FraudReported,
        33 => NumberWrong,
        34 => Unanswered,
        35 => Undelivered,
        36 => TextLost,
        37 => PhoneBusy,
        38 => PhoneUnanswered,
        39 => PhoneHungUp,
        40 => PhoneSilent,
        41 => PhoneMachine,
        42 => PhoneWrongKeys,
        43 => Superseded,
        44 => TooManyQuestions,
    }
    struct ChallengeRef {
        id: ChallengeId,
        expires: Timestamp,
    }
    struct OpenChallenge {
        id: ChallengeId,
        unanswered: LoginClaim,
        first: FirstProof,
        asked: ChallengeMethod,
        asked_first: ChallengeMethod,
        approved: Option<Approval>,
        mark: LoginMark,
        received: Timestamp,
        opened: Timestamp,
        expires: Timestamp,
        exempts_undelivered: bool,
        missed: Arc<[(DeviceId, u64)]>,
    }
    enum ChallengeMethod {
        0 => App { number: Option<u8> },
        1 => Call { by: u64 },
        2 => Text { phone: DeviceId, passcode: SmsDigest, is_due: bool },
        3 => Reply { phone: DeviceId, passcode: SmsDigest },
    }
    struct Approval {
        device: DeviceId,
        pin: Option<u64>,
    }
    enum ChallengeReport {
        0 => Approved(Approval),
        1 => Declined(DeviceId),
        2 => Fraud(DeviceId),
        3 => WrongPin(DeviceId),
        4 => WrongNumber(DeviceId),
        5 => Unreached(ContactFailure),
        6 => None,
        7 => LastWrongPin(DeviceId),
        8 => Turned { from: ChallengeMethod, to: ChallengeMethod, for_ms: u64 },
        9 => RangInVain { phone: DeviceId, by: u64 },
    }
    enum ContactFailure {
        0 => Undelivered,
        1 => Busy,
        2 => Unanswered,
        3 => HungUp,
        4 => Silent,
        5 => Machine,
        6 => WrongKeys,
        7 => Refused,
        8 => TextLost,
        9 => Abandoned,
    }
    struct HeldReply {
        request: RequestId,
        expires: Timestamp,
        sealed: Arc<[u8]>,
    }
    struct RecentLogin {
        key: LoginKey,
        device: DeviceId,
        since: Timestamp,
        expires: Timestamp,
    }
    struct LoginKey {
        user: UserId,
        client: Option<ClientId>,
        remote: SmolStr,
    }
}
