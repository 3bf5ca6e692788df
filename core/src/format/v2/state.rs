//! Format 2: what the state holds in its further tables.

use core::net::IpAddr;
use std::sync::Arc;

use smol_str::SmolStr;

use crate::access::permission::Permission;
use crate::access::role::{Grant, Role};
use crate::access::{Access, Holder};
use crate::client::RadiusCapabilities;
use crate::client::capabilities::AddressCapabilities;
use crate::command::{FirstProof, Proof};
use crate::format::layout::layouts;
use crate::id::{AccessId, ChallengeId, ClientId, DeviceId, UserId};
use crate::login::attempt::{Acceptance, Reason};
use crate::login::challenge::open_challenge::{LoginMark, SmsDigest};
use crate::login::challenge::sms_dedup::SeenSms;
use crate::login::challenge::unfinished::{EarlierSms, LoginProgress, UnfinishedLogin};
use crate::login::memory::recent_accepts::AcceptedLogin;
use crate::time::Timestamp;
use crate::user::device::{Device, Passkey};
use crate::user::enrolment::Enrolment;
use crate::user::name::UserName;
use crate::user::name_index::FullName;
use crate::user::notice::{Notice, NoticeKind};

layouts! { V2:
    struct Passkey {
        credential: Arc<[u8]>,
        public_key: Arc<[u8]>,
        counter: u32,
    }
    struct FullName {
        user: UserName,
        domain: SmolStr,
    }
    struct Access {
        digest: [u8; 32],
        holder: Holder,
        label: Arc<str>,
        since: Timestamp,
        until: Option<Timestamp>,
        used: Option<Timestamp>,
        shown: Option<Timestamp>,
    }
    enum Holder {
        0 => Application {
            client: ClientId,
            permissions: Arc<[Permission]>,
            groups: Arc<[Arc<str>]>,
        },
        1 => Person { user: UserId, attempt: u64, client: ClientId },
    }
    struct Role {
        permissions: Arc<[Permission]>,
    }
    struct Grant {
        role: Arc<str>,
        groups: Arc<[Arc<str>]>,
    }
    enum Permission {
        0 => SeeUsers,
        1 => HelpUsers,
        2 => EditUsers,
        3 => ReadKeys,
        4 => SeeLogins,
        5 => SeeClients,
        6 => EditClients,
        7 => SeeDirectories,
        8 => EditDirectories,
        9 => SeeProviders,
        10 => EditProviders,
        11 => SeeSettings,
        12 => EditSettings,
        13 => SeeNodes,
        14 => EditNodes,
        15 => BackUp,
        16 => SeeChanges,
        17 => SeeAdministrators,
        18 => EditAdministrators,
        19 => LogUsersIn,
    }
    struct Enrolment {
        user: UserId,
        session: AccessId,
        method: Option<(DeviceId, Arc<Device>)>,
        replaces: Arc<[DeviceId]>,
        added: Option<DeviceId>,
        failures: u32,
        until: Timestamp,
    }
    struct Notice {
        user: UserId,
        time: Timestamp,
        news: NoticeKind,
        mail: Arc<str>,
        phones: Arc<[Arc<str>]>,
        is_sent: bool,
    }
    enum NoticeKind {
        0 => Added { device: DeviceId, label: Arc<str> },
        1 => Removed { label: Arc<str> },
        2 => Pin,
        3 => Bypass,
    }
    struct UnfinishedLogin {
        challenge: ChallengeId,
        attempt: u64,
        progress: LoginProgress,
        expires: Timestamp,
    }
    enum LoginProgress {
        0 => Shown { first: FirstProof, second: Acceptance },
        1 => Unasked,
        2 => Over(Reason),
        3 => Texted(EarlierSms),
    }
    struct EarlierSms {
        challenge: ChallengeId,
        phone: DeviceId,
        passcode: SmsDigest,
    }
    struct AcceptedLogin {
        mark: LoginMark,
        second: Proof,
        since: Timestamp,
        attempt: u64,
    }
    struct SeenSms {
        text: SmsDigest,
        at: Timestamp,
    }
    struct AddressCapabilities {
        client: ClientId,
        address: IpAddr,
        capabilities: RadiusCapabilities,
        since: u64,
    }
}
