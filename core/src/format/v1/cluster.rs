//! Format 1: nodes, data keys and settings.

use std::sync::Arc;

use crate::command::{NodeChange, ResealedSecret};
use crate::data_key::{DataKeys, Secret};
use crate::format::layout::layouts;
use crate::id::{ClientId, ClusterId, DeviceId, DirectoryId, ProviderId, TokenId, UserId};
use crate::node::{Authority, JoinToken, Node, NodeId, Nodes, VotePolicy};
use crate::persistent_map::OrdMap;
use crate::sealed::{KeyId, Sealed};
use crate::settings::{Settings, SettingsChange, Value};
use crate::time::Timestamp;

layouts! { V1:
    struct Nodes {
        epoch: u64,
        authority: Option<Arc<Authority>>,
        nodes: OrdMap<NodeId, Arc<Node>>,
        tokens: OrdMap<TokenId, JoinToken>,
    }
    struct Authority {
        cluster: ClusterId,
        certificate: Arc<[u8]>,
        key: Sealed,
    }
    struct Node {
        address: Arc<str>,
        public_key: Arc<[u8]>,
        admitted_by: Option<TokenId>,
        vote as votes: VotePolicy,
        priority: u8,
        admitted: Timestamp,
        removed: Option<Timestamp>,
    }
    struct JoinToken {
        public_key: Arc<[u8]>,
        expires: Timestamp,
        uses_left: u32,
    }
    struct NodeChange {
        address: Option<Arc<str>>,
        priority: Option<u8>,
    }
    struct DataKeys {
        current: Option<KeyId>,
        generation: u64,
        is_settled: bool,
        revision: u64,
    }
    enum Secret {
        0 => UserPassword(UserId),
        1 => UserNtHash(UserId),
        2 => DeviceKey(DeviceId),
        3 => ClientSecret(ClientId),
        4 => AuthorityKey,
        5 => DirectorySecret(DirectoryId),
        6 => PreviousClientSecret(ClientId),
        7 => ProviderPassword(ProviderId),
        8 => UserPin(UserId, u8),
        9 => Answer(DeviceId, u8),
    }
    struct ResealedSecret {
        secret: Secret,
        old: Sealed,
        new: Sealed,
    }
    struct Settings {
        values: OrdMap<Arc<str>, Value>,
        history: Arc<Vec<SettingsChange>>,
    }
    struct SettingsChange {
        revision: u64,
        time: Timestamp,
        by: Arc<str>,
        changes: Vec<(Arc<str>, Option<Value>, Option<Value>)>,
    }
    enum Value {
        0 => Integer(u64),
        1 => Text(Arc<str>),
    }
}
