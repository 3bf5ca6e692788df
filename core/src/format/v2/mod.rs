//! Format 2, released as 06e0438. It never changes.
//!
//! It adds variants to the types of format 1, but no field. Twins of commands and tables of the
//! snapshot hold its further fields.

mod command;
mod record;
mod side_tables;
mod state;
mod twins;

pub(super) use side_tables::SideTables;
pub(super) use twins::Twins;

use std::sync::Arc;

use smol_str::SmolStr;

use super::layout::additions;
use crate::access::permission::Permission;
use crate::client::ClientKind;
use crate::command::{
    AddKey, BeginEnrolment, CancelEnrolment, ChallengeReport, Change, ChangeNames, ClientFields,
    Command, CorrectTime, Countable, DisownLogin, DisputeChange, EndAccess, EndSessions,
    ErasePerson, FirstProof, GiveAppKey, GrantRoles, IfUnchanged, LoseDevice, NoteForwarded,
    NoteNotified, NoteUse, OpenSession, Proof, PutRole, Refusal, RemoveRole, ReplaceCodes,
    SignHistory, StepUp, Text, WithdrawInvitation,
};
use crate::data_key::Secret;
use crate::directory::Trust;
use crate::factor::Factor;
use crate::id::{ClientId, DeviceId, EnrolmentId};
use crate::login::attempt::{Acceptance, Asker, Reason};
use crate::provider::{Body, Gateway};
use crate::settings::SettingError;
use crate::user::activation::CodeDigest;
use crate::user::device::{Kind, Passkey};

additions! { V2:
    enum Command {
        // The tags that are missing belong to the twins.
        49 => IfUnchanged(IfUnchanged),
        50 => CorrectTime(CorrectTime),
        55 => ChangeNames(ChangeNames),
        56 => Change(Change),
        57 => PutRole(PutRole),
        58 => RemoveRole(RemoveRole),
        59 => GrantRoles(GrantRoles),
        60 => SignHistory(SignHistory),
        61 => AddKey(AddKey),
        62 => OpenSession(OpenSession),
        63 => EndAccess(EndAccess),
        64 => EndSessions(EndSessions),
        65 => NoteUse(NoteUse),
        67 => ErasePerson(ErasePerson),
        68 => BeginEnrolment(BeginEnrolment),
        69 => CancelEnrolment(CancelEnrolment),
        70 => LoseDevice(LoseDevice),
        71 => ReplaceCodes as RenewSheet(ReplaceCodes),
        72 => StepUp as ShowAgain(StepUp),
        73 => NoteNotified as NoteTold(NoteNotified),
        74 => DisputeChange as Object(DisputeChange),
        75 => GiveAppKey(GiveAppKey),
        76 => DisownLogin(DisownLogin),
        78 => NoteForwarded(NoteForwarded),
        79 => WithdrawInvitation(WithdrawInvitation),
    }
    enum Refusal {
        65 => ChangedMeanwhile,
        66 => OnePerson { name: SmolStr, other: SmolStr },
        67 => NameShared { name: SmolStr, other: SmolStr },
        68 => NameUnknown(Arc<str>),
        69 => NameNeeded(Arc<str>),
        70 => RequestForgotten,
        71 => NoChange,
        72 => NotPermitted(Permission),
        73 => NoAdministrator,
        74 => LastOwner,
        75 => OwnerLimited,
        76 => OwnerDisabled,
        77 => RoleBuiltIn(Arc<str>),
        78 => RoleUnknown(Arc<str>),
        79 => RoleInUse(Arc<str>),
        80 => ClientHasNoKeys(Arc<str>),
        81 => KeyLasts,
        82 => AccessUnknown,
        83 => SignInUnknown,
        84 => ConsoleNeedsBoth,
        85 => PortalNeedsPassword,
        86 => NotOffered,
        87 => SecondFactorNeeded,
        88 => LastMethod,
        89 => EnrolmentUnknown,
        90 => NoticeUnknown,
        91 => PortalClosed,
        92 => TooManyApps,
    }
    enum Text {
        15 => Answer,
        16 => RoleName,
        17 => Explanation,
    }
    enum Countable {
        21 => Names,
        22 => Roles,
        23 => Administrators,
        24 => Grants,
        25 => Keys,
    }
    enum SettingError {
        8 => NotAPicture(Arc<str>),
    }
    enum Kind {
        5 => Passkey(Box<Passkey>),
    }
    enum Factor {
        7 => Passkey as passkey,
    }
    enum FirstProof {
        3 => Signed,
    }
    enum Proof {
        12 => Passkey { device: DeviceId, counter: u32 },
        13 => Invited { code: CodeDigest },
    }
    enum Asker {
        2 => Event(ClientId),
        3 => StepUp as Again(ClientId),
        4 => Trial(EnrolmentId),
    }
    enum Acceptance {
        14 => Passkey(DeviceId),
        15 => Invited,
    }
    enum Reason {
        45 => Abandoned,
        46 => NameShared,
        47 => Cancelled,
    }
    enum ChallengeReport {
        10 => Cancelled,
    }
    enum ClientKind {
        2 => Sdk,
    }
    enum ClientFields {
        2 => Sdk,
    }
    enum Gateway {
        8 => HttpSaying { url: Arc<str>, body: Body, trust: Trust, taken: Arc<[Arc<str>]> },
    }
    enum Secret {
        10 => AppToken(DeviceId),
    }
}

/// The settings that it adds. A node of an earlier level would refuse them.
pub(super) const SETTINGS: &[&str] = &[
    "alert.mail",
    "alert.webhook",
    "app.trial_message",
    "history.days",
    "notify.added",
    "notify.bypass",
    "notify.change_message",
    "notify.pin",
    "notify.removed",
    "portal.apps_max",
    "portal.bypass_minutes_max",
    "portal.colour",
    "portal.country",
    "portal.help",
    "portal.logo",
    "portal.name",
    "portal.offers",
    "portal.open",
    "portal.questions",
    "portal.session_minutes",
    "portal.suggests",
    "syslog.fingerprint",
    "syslog.server",
];
