//! Format 4. It is open until the next release, so new fields, variants and types go here.
//!
//! A field or variant of an earlier type goes into `additions!`, and a new type into `layouts!`. A new
//! variant takes a free tag. [`super::layout`] explains both macros.

use std::sync::Arc;

use smol_str::SmolStr;

use super::layout::{additions, layouts};
use crate::access::Access;
use crate::access::permission::Permission;
use crate::command::{
    AssignApplicationName, Command, DismissFraudReport, IncompleteLogin, OpenPortalSession,
    RecordIncomplete, Refusal, SetEapCertificate,
};
use crate::command::{NoteTest, RequestRun};
use crate::data_key::Secret;
use crate::https::{Acme, AcmeKeyType, Https, HttpsCertificate};
use crate::id::{AccessId, ClientId, DeviceId, RequestId, UserId};
use crate::login::attempt::{Attempt, Reason};
use crate::login::browser::Browser;
use crate::login::burst::BurstAnswer;
use crate::login::stored_passcode::StoredPasscodes;
use crate::sync::{Linking, PersonProblem, SourceLimits, SyncSource};
use crate::time::Timestamp;
use crate::user::name::UserName;
use crate::user::naming::application::{PinnedName, Reservation};

additions! { V4:
    struct Access {
        withheld: Arc<[Permission]>,
    }
    struct Acme {
        key_type: AcmeKeyType,
    }
    struct Attempt {
        delay_ms: u32,
        has_local_password: bool,
    }
    struct BurstAnswer {
        remote: SmolStr,
    }
    struct Https {
        eap_certificate: Option<HttpsCertificate>,
    }
    enum Secret {
        64 => EapKey,
    }
    struct RequestRun {
        relinking: Linking,
    }
    struct SyncSource {
        relinking: Linking,
        limits: SourceLimits,
    }
    enum NoteTest {
        2 => SignIn { user: Option<UserId>, name: SmolStr },
        3 => Directory { user: Option<UserId>, name: SmolStr },
    }
    enum PersonProblem {
        9 => NameOutsideDomains(Arc<str>),
        10 => MailOutsideDomains(Arc<str>),
    }
    enum Reason {
        54 => PromptUnanswered,
        55 => DirectoryUnavailable,
        56 => ClusterUnavailable,
        57 => NodeFailed,
        58 => DomainUnknown,
    }
    enum Refusal {
        232 => ApplicationNameTaken(Arc<str>),
        233 => OwnFactorNeeded,
    }
    enum Command {
        205 => RecordIncomplete(RecordIncomplete),
        206 => DismissFraudReport(DismissFraudReport),
        207 => OpenPortalSession(OpenPortalSession),
        208 => AssignApplicationName(AssignApplicationName),
        215 => SetEapCertificate(SetEapCertificate),
    }
}

layouts! { V4:
    enum AcmeKeyType {
        0 => EcdsaP256,
        1 => Rsa2048,
    }
    struct RecordIncomplete(Vec<IncompleteLogin>)
    struct IncompleteLogin {
        request: RequestId,
        time: Timestamp,
        client: ClientId,
        username: SmolStr,
        user: Option<UserId>,
        remote: SmolStr,
        browser: Browser,
        reason: Reason,
    }
    struct DismissFraudReport {
        user: UserId,
    }
    struct OpenPortalSession {
        id: AccessId,
        digest: [u8; 32],
        parent: AccessId,
    }
    struct AssignApplicationName {
        user: UserId,
        name: SmolStr,
    }
    struct SetEapCertificate {
        certificate: Option<HttpsCertificate>,
    }
    struct SourceLimits {
        domains: Arc<[Arc<str>]>,
        groups: Option<Arc<[Arc<str>]>>,
    }
    struct StoredPasscodes {
        token: DeviceId,
        client: ClientId,
        moving_factors: Arc<[u64]>,
        index: u64,
    }
    struct PinnedName {
        name: SmolStr,
        account: UserName,
    }
    enum Reservation {
        0 => User(UserId),
        1 => Namesake([u8; 16]),
        2 => Nobody,
    }
}
