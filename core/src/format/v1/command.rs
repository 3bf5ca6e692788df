//! Format 1: log entries and their commands.

use std::sync::Arc;

use crate::client::RadiusCapabilities;
use crate::command::{
    ActivateApp, AddClient, AddDevice, AddDirectory, AddProvider, AddUser, AdmitNode,
    AnswerChallenge, AssignDevice, BlockUser, ChallengeReport, ChangeSettings, ChangeUser,
    Checkpoint, Command, Conclude, ConcludeAll, CreateToken, DeleteUser, EditClient, EditDirectory,
    EditNode, EditProvider, EnableFeature, Entry, ExportDevices, FirstProof, Found, GrantBypass,
    HoldReply, InviteApp, LearnClient, LearnServer, LoginClaim, NewDevice, NewPassword, NewPin,
    NodeChange, PinLogin, PutClient, PutDictionary, PutDirectory, PutProvider, PutRecording,
    Recover, RemoveClient, RemoveDictionary, RemoveDirectory, RemoveNode, RemoveProvider,
    RemoveRecording, RenewPin, Reseal, ResealedSecret, ResyncDevice, RetireKeys, RevokeDevice,
    RevokeToken, StartChallenge, SubscribeApp, UnblockUser, UnsubscribeApp, UseKey, UserChange,
};
use crate::format::layout::layouts;
use crate::id::{ChallengeId, ClientId, DeviceId, DirectoryId, ProviderId, TokenId, UserId};
use crate::login::challenge::held_reply::HeldReply;
use crate::login::challenge::open_challenge::{ChallengeMethod, LoginMark};
use crate::node::{Authority, NodeId, VotePolicy};
use crate::recording::{PromptKey, Recording};
use crate::sealed::{KeyId, Sealed};
use crate::settings::Value;
use crate::time::Timestamp;
use crate::user::Profile;
use crate::user::activation::CodeDigest;
use crate::user::device::PublicKey;
use crate::user::name::UserName;

layouts! { V1:
    struct Entry {
        time: Timestamp,
        command: Command,
    }
    enum Command {
        0 => AddUser(AddUser),
        1 => ChangeUser(ChangeUser),
        2 => DeleteUser(DeleteUser),
        3 => BlockUser(BlockUser),
        4 => UnblockUser(UnblockUser),
        5 => GrantBypass(GrantBypass),
        6 => AddDevice(AddDevice),
        7 => AssignDevice(AssignDevice),
        8 => RevokeDevice(RevokeDevice),
        9 => ResyncDevice(ResyncDevice),
        10 => AddClient(AddClient),
        11 => EditClient(EditClient),
        12 => RemoveClient(RemoveClient),
        13 => LearnClient(LearnClient),
        14 => AddDirectory(AddDirectory),
        15 => EditDirectory(EditDirectory),
        16 => RemoveDirectory(RemoveDirectory),
        17 => LearnServer(LearnServer),
        18 => ChangeSettings(ChangeSettings),
        19 => EnableFeature(EnableFeature),
        20 => Conclude(Conclude),
        21 => HoldReply(HoldReply),
        22 => Found(Found),
        23 => CreateToken(CreateToken),
        24 => RevokeToken(RevokeToken),
        25 => AdmitNode(AdmitNode),
        26 => RemoveNode(RemoveNode),
        27 => EditNode(EditNode),
        28 => Recover(Recover),
        29 => Checkpoint(Checkpoint),
        30 => UseKey(UseKey),
        31 => Reseal(Reseal),
        32 => RetireKeys(RetireKeys),
        33 => PutDictionary(PutDictionary),
        34 => RemoveDictionary(RemoveDictionary),
        35 => InviteApp(InviteApp),
        36 => ActivateApp(ActivateApp),
        37 => StartChallenge as OpenChallenge(StartChallenge),
        38 => AnswerChallenge(AnswerChallenge),
        39 => AddProvider(AddProvider),
        40 => EditProvider(EditProvider),
        41 => RemoveProvider(RemoveProvider),
        42 => SubscribeApp(SubscribeApp),
        43 => ExportDevices(ExportDevices),
        44 => RenewPin(RenewPin),
        45 => ConcludeAll(ConcludeAll),
        46 => UnsubscribeApp(UnsubscribeApp),
        47 => PutRecording(PutRecording),
        48 => RemoveRecording(RemoveRecording),
    }
    struct AddUser {
        id: UserId,
        name: UserName,
        profile: Profile,
        password: Option<NewPassword>,
        enabled: bool,
        devices: Vec<NewDevice>,
    }
    struct ChangeUser {
        user: UserId,
        change: UserChange,
    }
    struct DeleteUser {
        user: UserId,
    }
    struct BlockUser {
        user: UserId,
        reason: Arc<str>,
        by: Arc<str>,
        for_ms: Option<u64>,
    }
    struct UnblockUser {
        user: UserId,
        reason: Arc<str>,
        by: Arc<str>,
    }
    struct GrantBypass {
        user: UserId,
        reason: Arc<str>,
        by: Arc<str>,
        for_ms: u64,
    }
    struct AddDevice {
        user: Option<UserId>,
        device: NewDevice,
    }
    struct AssignDevice {
        device: DeviceId,
        user: Option<UserId>,
    }
    struct RevokeDevice {
        device: DeviceId,
    }
    struct ResyncDevice {
        device: DeviceId,
        first: u64,
    }
    struct AddClient(PutClient)
    struct EditClient(PutClient)
    struct RemoveClient {
        client: ClientId,
    }
    struct LearnClient {
        client: ClientId,
        capabilities as habits: RadiusCapabilities,
    }
    struct AddDirectory(PutDirectory)
    struct EditDirectory(PutDirectory)
    struct RemoveDirectory {
        directory: DirectoryId,
    }
    struct LearnServer {
        directory: DirectoryId,
        revision: u64,
        server: u8,
    }
    struct ChangeSettings {
        by: Arc<str>,
        if_revision: Option<u64>,
        changes: Vec<(Arc<str>, Option<Value>)>,
    }
    struct EnableFeature {
        level: u32,
    }
    struct Conclude {
        claim as self: LoginClaim,
    }
    struct HoldReply(HeldReply)
    struct Found {
        authority: Authority,
        address: Arc<str>,
        public_key: Arc<[u8]>,
    }
    struct CreateToken {
        token: TokenId,
        public_key: Arc<[u8]>,
        for_ms: u64,
        uses: u32,
    }
    struct RevokeToken {
        token: TokenId,
    }
    struct AdmitNode {
        token: TokenId,
        address: Arc<str>,
        public_key: Arc<[u8]>,
        vote as votes: VotePolicy,
    }
    struct RemoveNode {
        node: NodeId,
    }
    struct EditNode {
        node: NodeId,
        change: NodeChange,
    }
    struct Recover {
        node: NodeId,
    }
    struct Checkpoint {}
    struct UseKey {
        key: KeyId,
        generation: u64,
        holders: Vec<NodeId>,
    }
    struct Reseal {
        items: Vec<ResealedSecret>,
    }
    struct RetireKeys {
        generation: u64,
    }
    struct PutDictionary {
        name: Arc<str>,
        text: Arc<str>,
        if_revision: u64,
    }
    struct RemoveDictionary {
        name: Arc<str>,
        if_revision: u64,
    }
    struct InviteApp {
        digest: CodeDigest,
        user: UserId,
        by: Arc<str>,
        for_ms: u64,
    }
    struct ActivateApp {
        digest: CodeDigest,
        device: DeviceId,
        label: Arc<str>,
        public_key: PublicKey,
    }
    struct StartChallenge {
        id: ChallengeId,
        unanswered: LoginClaim,
        first: FirstProof,
        asked: ChallengeMethod,
        mark: LoginMark,
        received: Timestamp,
        for_ms: u64,
        exempts_undelivered: bool,
    }
    struct AnswerChallenge {
        challenge: ChallengeId,
        answer: ChallengeReport,
    }
    struct AddProvider(PutProvider)
    struct EditProvider(PutProvider)
    struct RemoveProvider {
        provider: ProviderId,
    }
    struct SubscribeApp {
        device: DeviceId,
        push: Sealed,
    }
    struct ExportDevices {
        devices: Vec<DeviceId>,
        by: Arc<str>,
    }
    struct RenewPin {
        user: UserId,
        old: u64,
        shown_by: PinLogin,
        pin: NewPin,
    }
    struct ConcludeAll(Vec<LoginClaim>)
    struct UnsubscribeApp {
        device: DeviceId,
        push: Sealed,
    }
    struct PutRecording {
        spoken: PromptKey,
        sound: Recording,
    }
    struct RemoveRecording {
        spoken: PromptKey,
    }
}
