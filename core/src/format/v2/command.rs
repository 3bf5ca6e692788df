//! Format 2: its commands.

use std::sync::Arc;

use smol_str::SmolStr;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::role::Grant;
use crate::command::{
    AddKey, BeginEnrolment, CancelEnrolment, Change, ChangeNames, Command, CorrectTime,
    DisownLogin, DisputeChange, EndAccess, EndSessions, ErasePerson, GiveAppKey, GrantRoles,
    IfUnchanged, LoseDevice, NewDevice, NewMethod, NoteForwarded, NoteNotified, NoteUse,
    OpenSession, PutRole, RecordDigest, RecordVersion, RemoveRole, ReplaceCodes, SignHistory,
    StepUp, WithdrawInvitation,
};
use crate::format::layout::layouts;
use crate::history::record::SignedDigest;
use crate::id::{
    AccessId, ClientId, DeviceId, DirectoryId, EnrolmentId, ProviderId, RequestId, UserId,
};
use crate::sealed::Sealed;
use crate::user::activation::CodeDigest;
use crate::user::name_index::FullName;

layouts! { V2:
    struct IfUnchanged {
        seen: RecordVersion,
        command: Box<Command>,
    }
    struct CorrectTime {}
    struct ChangeNames {
        user: UserId,
        add: Vec<FullName>,
        remove: Vec<FullName>,
    }
    struct Change {
        request: RequestId,
        since: u64,
        actor: Actor,
        from: SmolStr,
        command: Box<Command>,
    }
    struct PutRole {
        name: Arc<str>,
        permissions: Vec<Permission>,
    }
    struct RemoveRole {
        name: Arc<str>,
    }
    struct GrantRoles {
        user: UserId,
        grants: Vec<Grant>,
    }
    struct SignHistory(SignedDigest)
    struct AddKey {
        id: AccessId,
        digest: [u8; 32],
        client: ClientId,
        label: Arc<str>,
        permissions: Vec<Permission>,
        groups: Vec<Arc<str>>,
        for_ms: Option<u64>,
    }
    struct OpenSession {
        id: AccessId,
        digest: [u8; 32],
        user: UserId,
        attempt: u64,
        from: Arc<str>,
        for_ms: u64,
        client: ClientId,
    }
    struct EndAccess {
        access: AccessId,
    }
    struct EndSessions {
        user: UserId,
    }
    struct NoteUse {
        access: AccessId,
    }
    struct ErasePerson {
        user: UserId,
    }
    struct BeginEnrolment {
        user: UserId,
        session: AccessId,
        method: NewMethod,
        replaces: Vec<DeviceId>,
    }
    struct CancelEnrolment {
        enrolment: EnrolmentId,
    }
    struct LoseDevice {
        device: DeviceId,
    }
    struct ReplaceCodes {
        user: UserId,
        device: NewDevice,
    }
    struct StepUp {
        session: AccessId,
        attempt: u64,
    }
    struct NoteNotified {
        notice: u64,
    }
    struct DisputeChange {
        notice: u64,
    }
    struct GiveAppKey {
        device: DeviceId,
        key: Sealed,
    }
    struct DisownLogin {
        user: UserId,
        session: AccessId,
        reason: Arc<str>,
    }
    struct NoteForwarded {
        next: u64,
    }
    struct WithdrawInvitation {
        user: UserId,
    }
    enum RecordVersion {
        0 => Client(ClientId, Option<RecordDigest>),
        1 => Directory(DirectoryId, Option<RecordDigest>),
        2 => Provider(ProviderId, Option<RecordDigest>),
        3 => Devices(UserId, Option<Arc<[DeviceId]>>),
        4 => User(UserId, Option<RecordDigest>),
    }
    enum NewMethod {
        0 => App(CodeDigest),
        1 => Device(NewDevice),
        2 => Stock(DeviceId),
    }
}
