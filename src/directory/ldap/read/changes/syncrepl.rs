//! The changes at a server with syncrepl (RFC 4533), asked for once in each read.
//!
//! OpenLDAP names the deleted entries only while they are in its session log. Otherwise it names
//! all entries that remain, and a roll call finds out who is missing.

use ldap3::{LdapError, LdapResult, ResultEntry, Scope, SearchOptions};

use super::{CHANGES_MAX, ChangeSet};
use crate::ldap::ServerError;
use crate::ldap::read::control::{self, SyncDone, SyncNews};
use crate::ldap::read::cursor::ServerPosition;
use crate::ldap::read::session::{NO_ATTRIBUTES, ReadSession};
use crate::ldap::read::{FullRead, ReadError};
use crate::ldap::result_code::{ResultText, code};
use crate::ldap::server::ANYTHING;

/// The server's present position. `None`: it has no syncrepl for this account.
pub(super) async fn position(
    session: &mut ReadSession<'_>,
) -> Result<Option<ServerPosition>, ReadError> {
    // OpenLDAP's cookie is that of the whole database, so the search of one entry yields it.
    let (context, controls) = (session.context.clone(), control::syncrepl(None));
    let answer = session.ask(&context, Scope::Base, ANYTHING, NO_ATTRIBUTES, controls).await;
    let (_, result) = answer.map_err(search_error)?;
    let cookie = done(&result).and_then(|done| done.cookie);
    Ok(cookie.map(|cookie| ServerPosition::Syncrepl(cookie.to_vec())))
}

/// The changes since `cookie`, or why everybody must be read.
pub(super) async fn since(
    session: &mut ReadSession<'_>,
    cookie: &[u8],
) -> Result<Result<ChangeSet, FullRead>, ReadError> {
    let mut changes = ChangeSet::none(ServerPosition::Syncrepl(cookie.to_vec()));
    let mut is_understood = true;
    let (ldap, context) = (&mut session.ldap, &session.context);
    let asked = async {
        let limit = i32::try_from(CHANGES_MAX).unwrap_or(i32::MAX);
        ldap.with_search_options(SearchOptions::new().sizelimit(limit));
        ldap.with_controls(control::syncrepl(Some(cookie)));
        let mut stream =
            ldap.streaming_search(context, Scope::Subtree, ANYTHING, NO_ATTRIBUTES).await?;
        while let Some(message) = stream.next().await? {
            match news(message) {
                Some(SyncNews::Changed(_)) if changes.ids.len() > CHANGES_MAX => {}
                Some(SyncNews::Changed(ids)) => changes.ids.extend(ids),
                Some(SyncNews::Remaining) => changes.may_hide_deletions = true,
                None => is_understood = false,
            }
        }
        Ok::<_, LdapError>(stream.finish().await)
    };
    let result = session.server.listed(asked).await.map_err(search_error)?;
    if result.rc == code::SIZE_LIMIT_EXCEEDED || changes.ids.len() > CHANGES_MAX {
        return Ok(Err(FullRead::ManyChanges));
    }
    if result.rc != code::SUCCESS {
        return Ok(Err(FullRead::Refused(ResultText(&result).to_string())));
    }
    let done = done(&result).filter(|_| is_understood);
    let done = done.ok_or_else(|| session.incomplete("changes"))?;
    changes.may_hide_deletions |= !done.names_deleted;
    changes.position = ServerPosition::Syncrepl(done.cookie.unwrap_or(cookie).to_vec());
    Ok(Ok(changes))
}

/// Tells a closed connection from other failures: the search itself may have stopped the server.
fn search_error(error: impl Into<ReadError>) -> ReadError {
    match error.into() {
        ReadError::Server(ServerError::Broken(server)) => ReadError::SyncreplDisconnect(server),
        error => error,
    }
}

fn done(result: &LdapResult) -> Option<SyncDone<'_>> {
    let value = control::value(&result.ctrls, control::SYNC_DONE)?;
    SyncDone::decode(value).filter(|_| result.rc == code::SUCCESS)
}

/// What a message says. `None`: it is malformed.
fn news(message: ResultEntry) -> Option<SyncNews> {
    /// The tag of the value in an intermediate response (RFC 4511 section 4.13).
    const VALUE: u64 = 1;
    if message.is_ref() {
        // A referral may have taken the place of entries.
        return Some(SyncNews::Remaining);
    }
    if !message.is_intermediate() {
        return SyncNews::of_entry(control::value(&message.1, control::SYNC_STATE)?);
    }
    let value = message.0.expect_constructed()?.into_iter().find(|field| field.id == VALUE)?;
    SyncNews::of_info(&value.expect_primitive()?)
}
