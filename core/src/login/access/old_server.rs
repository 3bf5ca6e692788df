//! Moving user by user: who may still be let in by the MFA server that Watchword replaces.
//!
//! A user has moved with the first device, and for good. The old server knows nothing of that, and
//! still has the user's token. So the rules here are about names, too: the old server must never be
//! asked about a name that it may take for somebody else's.

use std::sync::Arc;

use unicode_normalization::UnicodeNormalization;

use crate::access::{Access, Holder};
use crate::client::{Client, PORTAL};
use crate::directory::DirectoryKind;
use crate::id::{DirectoryId, UserId};
use crate::login::attempt::{Acceptance, Verdict};
use crate::persistent_map::OrdMap;
use crate::sha256::sha256;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::user::name::UserName;
use crate::user::name_index::FullName;

/// The RADIUS server that checks both factors of a client's users until they have moved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OldServer {
    /// A RADIUS directory.
    pub directory: DirectoryId,
    /// From this time on it lets nobody in. `None`: it was stopped after a [gap](crate::gap).
    pub until: Option<Timestamp>,
}

impl OldServer {
    /// Whether it is asked at `now`.
    pub fn is_asked(self, now: Timestamp) -> bool {
        self.until.is_some_and(|until| now < until)
    }
}

/// The names that users have given up after they had moved. These are digests, because the users may
/// have been erased.
pub(crate) type FormerNames = OrdMap<[u8; 16], ()>;

impl State {
    /// The clients that have an old server, also if it is no longer asked.
    pub fn old_servers(&self) -> impl Iterator<Item = (&Client, OldServer)> {
        let clients = self.clients.iter();
        clients.filter_map(|(_, client)| Some((&**client, client.policy.old_server?)))
    }

    /// Whether an old server may let in `user`, who has typed the name `presented`.
    pub fn may_use_old_server(&self, user: &User, presented: &str) -> bool {
        user.enabled && !user.has_enrolled && self.is_own_name(user, presented)
    }

    /// Whether no reading of `presented` leads to somebody else than `user`.
    fn is_own_name(&self, user: &User, presented: &str) -> bool {
        let (Some(id), Ok(name)) = (self.user_id(&user.name), FullName::canonical(presented))
        else {
            return false;
        };
        // Watchword reads `ann@corp\bob` as bob, and another server may read it as ann.
        let separators = presented.nfkc().filter(|letter| ['@', '\\'].contains(letter)).count();
        separators <= 1
            // The old server may ignore the domain, which is all that tells namesakes apart.
            && self.holders(name.bare()).all(|holder| holder == id)
            // Or it may know a namesake in a domain that Watchword does not have.
            && !self.lacks_domain(id, &name, |_| true)
            && !self.former_names.contains_key(&digest(name.bare()))
    }

    /// Whether a directory could be an old server. Its clients may name it only later, or pause it.
    pub(crate) fn may_have_old_server(&self) -> bool {
        let mut kinds = self.directories.iter().map(|(_, directory)| &directory.kind);
        self.rules().has_old_servers && kinds.any(|kind| matches!(kind, DirectoryKind::Radius(_)))
    }

    /// Whether the old server has let the user of this portal session in, and still would. That is
    /// enough to add the first method, but never for an administrator.
    pub(crate) fn old_server_enrols(&self, session: &Access) -> bool {
        let Holder::Person { user, attempt, client: PORTAL } = session.holder else { return false };
        let old_server = self.client(PORTAL).and_then(|portal| portal.policy.old_server);
        let still_would =
            self.attempts.get(attempt).zip(self.user(user)).is_some_and(|(login, it)| {
                login.verdict == Verdict::Accepted(Acceptance::OldServer)
                    && self.may_use_old_server(it, &login.username)
            });
        still_would
            && old_server.is_some_and(|old| old.is_asked(self.time))
            && self.grants(user).is_empty()
    }

    /// Notes that `user` gives up a name. If somebody else gets it, or the user is deleted and added
    /// again, the old server would still take the old token for it.
    pub(crate) fn note_former_name(&mut self, user: UserId, name: &UserName) {
        if self.user(user).is_some_and(|user| user.has_enrolled)
            && self.may_have_old_server()
            && let Ok(bare) = UserName::canonical(name.as_str())
        {
            self.former_names.insert(digest(&bare), ());
        }
    }

    /// Stops asking old servers, because a lost entry may have given somebody the first device.
    pub(crate) fn stop_old_servers(&mut self) {
        let clients = self.clients.iter().filter(|(_, it)| it.policy.old_server.is_some());
        for id in clients.map(|(id, _)| *id).collect::<Vec<_>>() {
            let client = self.clients.get_mut(&id).map(Arc::make_mut);
            if let Some(old) = client.and_then(|client| client.policy.old_server.as_mut()) {
                old.until = None;
            }
        }
    }
}

fn digest(name: &UserName) -> [u8; 16] {
    let digest = sha256(name.as_str());
    digest.first_chunk().copied().unwrap_or_default()
}
