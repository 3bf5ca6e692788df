//! Format 2: what the state holds in its further tables.

use core::net::IpAddr;
use std::sync::Arc;

use smol_str::SmolStr;

use crate::access::permission::Permission;
use crate::access::role::{Grant, Role};
use crate::access::{Access, Holder};
use crate::client::RadiusHabits;
use crate::client::capabilities::AddressHabits;
use crate::command::{FirstProof, Proof};
use crate::format::layout::layouts;
use crate::id::{AccessId, ChallengeId, ClientId, DeviceId, UserId};
use crate::login::attempt::{Acceptance, Reason};
use crate::login::open_challenge::{LoginMark, TextDigest};
use crate::login::recent_accepts::AcceptedLogin;
use crate::login::sms_dedup::HeardText;
use crate::login::unfinished::{SoFar, TextBefore, Unfinished};
use crate::time::Timestamp;
use crate::user::device::{Device, Passkey};
use crate::user::enrolment::Enrolment;
use crate::user::name::UserName;
use crate::user::name_index::FullName;
use crate::user::notice::{News, Notice};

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
        news: News,
        mail: Arc<str>,
        phones: Arc<[Arc<str>]>,
        is_told: bool,
    }
    enum News {
        0 => Added { device: DeviceId, label: Arc<str> },
        1 => Removed { label: Arc<str> },
        2 => Pin,
        3 => Bypass,
    }
    struct Unfinished {
        challenge: ChallengeId,
        attempt: u64,
        so_far: SoFar,
        expires: Timestamp,
    }
    enum SoFar {
        0 => Shown { first: FirstProof, second: Acceptance },
        1 => Unasked,
        2 => Over(Reason),
        3 => Texted(TextBefore),
    }
    struct TextBefore {
        challenge: ChallengeId,
        phone: DeviceId,
        passcode: TextDigest,
    }
    struct AcceptedLogin {
        mark: LoginMark,
        second: Proof,
        since: Timestamp,
        attempt: u64,
    }
    struct HeardText {
        text: TextDigest,
        at: Timestamp,
    }
    struct AddressHabits {
        client: ClientId,
        address: IpAddr,
        habits: RadiusHabits,
        since: u64,
    }
}
