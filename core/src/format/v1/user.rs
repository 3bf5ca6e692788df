//! Format 1: users and their devices.

use std::sync::Arc;

use crate::command::{NewDevice, NewPassword, NewPin, PinLogin, UserChange};
use crate::factor::recovery::RecoveryDigest;
use crate::factor::{Algorithm, Factor};
use crate::format::layout::layouts;
use crate::history::event::{UserEvent, UserEventKind};
use crate::id::{ChallengeId, DeviceId, UserId};
use crate::language::Language;
use crate::login::lockout::Lockout;
use crate::sealed::Sealed;
use crate::sparse::Sparse;
use crate::time::Timestamp;
use crate::user::activation::{Activation, CodeDigest};
use crate::user::device::{
    Contact, Device, Export, Hotp, Kind, Oath, Phone, PublicKey, Question, Totp,
};
use crate::user::device_ids::DeviceIds;
use crate::user::name::UserName;
use crate::user::{Block, Bypass, Method, Password, Pin, Profile, User};

layouts! { V1:
    struct User {
        name: UserName,
        profile: Sparse<Profile>,
        enabled: bool,
        password: Option<Box<Password>>,
        pin: Option<Box<Pin>>,
        devices: DeviceIds,
        has_enrolled: bool,
        method: Option<Method>,
        block: Option<Box<Block>>,
        bypass: Option<Box<Bypass>>,
        password_lockout: Sparse<Lockout>,
        passcode_lockout: Sparse<Lockout>,
        created: Timestamp,
    }
    struct Profile {
        full_name: Arc<str>,
        mail: Arc<str>,
        groups: Arc<[Arc<str>]>,
        language: Option<Language>,
    }
    enum Method {
        0 => App as app,
        1 => Call as call,
        2 => Text as text,
        3 => Passcode as passcode,
    }
    struct Password {
        hash: Sealed,
        nt_hash: Option<Sealed>,
        revision: u64,
    }
    struct Pin {
        hash: Sealed,
        digits: u8,
        revision: u64,
        set: Timestamp,
        is_temporary: bool,
        renewable_from: u64,
        earlier: Arc<[Sealed]>,
    }
    struct Block {
        reason: Arc<str>,
        by: Arc<str>,
        since: Timestamp,
        until: Option<Timestamp>,
    }
    struct Bypass {
        reason: Arc<str>,
        by: Arc<str>,
        until: Timestamp,
        revision: u64,
    }
    struct Lockout {
        failures: u32,
        last_failure: Timestamp,
        locked_until: Timestamp,
    }
    struct NewPassword {
        hash: Sealed,
        nt_hash: Option<Sealed>,
    }
    struct NewPin {
        hash: Sealed,
        digits: u8,
        is_temporary: bool,
    }
    struct UserChange {
        name: Option<UserName>,
        full_name: Option<Arc<str>>,
        mail: Option<Arc<str>>,
        groups: Option<Arc<[Arc<str>]>>,
        language: Option<Option<Language>>,
        enabled: Option<bool>,
        password: Option<Option<NewPassword>>,
        forget_nt_hash: bool,
        pin: Option<Option<NewPin>>,
        method: Option<Option<Method>>,
    }
    enum PinLogin {
        0 => Attempt(u64),
        1 => Call { challenge: ChallengeId, phone: DeviceId },
    }
    struct Device {
        user: Option<UserId>,
        serial: Arc<str>,
        label: Arc<str>,
        kind: Kind,
        created: Timestamp,
        exported: Option<Arc<Export>>,
    }
    struct Export {
        at: Timestamp,
        by: Arc<str>,
    }
    enum Kind {
        0 => Oath { key: Sealed, oath: Oath },
        1 => App { public_key: PublicKey, push: Option<Sealed> },
        2 => Phone(Phone),
        3 => Codes(Arc<[RecoveryDigest]>),
        4 => Questions(Arc<[Question]>),
    }
    enum Oath {
        0 => Totp(Totp),
        1 => Hotp(Hotp),
    }
    struct Totp {
        algorithm: Algorithm,
        digits: u8,
        period_seconds: u32,
        drift: i32,
        last_step: Option<u64>,
    }
    struct Hotp {
        algorithm: Algorithm,
        digits: u8,
        next_counter: u64,
    }
    struct Phone {
        number: Arc<str>,
        extension: Arc<str>,
        contact: Contact,
    }
    enum Contact {
        0 => Text as text,
        1 => Call as call,
        2 => Reply as reply,
    }
    struct Question {
        text: Arc<str>,
        answer: Sealed,
    }
    enum Factor {
        0 => Totp as totp,
        1 => Hotp as hotp,
        2 => App as app,
        3 => Text as text,
        4 => Call as call,
        5 => Recovery as recovery,
        6 => Questions as questions,
    }
    enum Algorithm {
        0 => Sha1 as sha1,
        1 => Sha256 as sha256,
        2 => Sha512 as sha512,
    }
    struct NewDevice {
        id: DeviceId,
        serial: Arc<str>,
        label: Arc<str>,
        kind: Kind,
    }
    struct Activation {
        digest: CodeDigest,
        user: UserId,
        expires: Timestamp,
    }
    struct UserEvent {
        time: Timestamp,
        user: UserId,
        username: UserName,
        by: Arc<str>,
        kind: UserEventKind,
    }
    enum UserEventKind {
        0 => Blocked { until: Option<Timestamp>, reason: Arc<str> },
        1 => Unblocked { reason: Arc<str> },
        2 => Bypassed { until: Timestamp, reason: Arc<str> },
        3 => BypassWithdrawn,
        4 => BypassUsed,
        5 => AppInvited,
        6 => AppEnrolled { label: Arc<str> },
    }
}
