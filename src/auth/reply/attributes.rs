//! Keeps a directory's reply attributes in the log, sealed, so that any node can send the reply.
//!
//! This crate never reads them: they are in the protocol of the client and the directory.

use std::sync::Arc;

use watchword_core::Applied;
use watchword_core::command::HoldReply;
use watchword_core::id::RequestId;
use watchword_core::login::challenge::held_reply::HeldReply;
use watchword_keys::Owner;

use crate::reply::challenge::PendingLogin;
use crate::{Error, RelayedReply, Replies, Request};

impl Replies {
    /// Has all nodes keep the attributes `reply_attributes` until the user has answered. Returns
    /// the login with a reference to them.
    pub(crate) async fn hold_reply_attributes(
        &self,
        request: &Request,
        login: PendingLogin,
        reply_attributes: Option<RelayedReply>,
    ) -> Result<PendingLogin, Error> {
        let Some(sealed) = self.seal_reply_attributes(request, reply_attributes.as_ref())? else {
            return Ok(login);
        };
        let expires = login.challenge.expires;
        let held = HeldReply { request: request.id, expires, sealed };
        match self.decider.propose(HoldReply(held).into()).await? {
            Applied::Done => Ok(PendingLogin { reply: Some(request.id), ..login }),
            _ => Err(Error::ReplyLost),
        }
    }

    pub(crate) fn seal_reply_attributes(
        &self,
        request: &Request,
        reply_attributes: Option<&RelayedReply>,
    ) -> Result<Option<Arc<[u8]>>, Error> {
        let Some(reply_attributes) = reply_attributes else { return Ok(None) };
        let sealed = self.keys.seal(Owner::Reply(request.id), reply_attributes.as_bytes());
        Ok(Some(sealed.map_err(Error::Reply)?.as_bytes().into()))
    }

    /// The attributes that are kept for a login whose user has answered, if there are any.
    pub(crate) async fn attributes_of_login(
        &self,
        login: &PendingLogin,
    ) -> Result<Option<RelayedReply>, Error> {
        let Some(request) = login.reply else { return Ok(None) };
        self.held_attributes(request).await?.ok_or(Error::ReplyLost).map(Some)
    }

    /// The attributes that are kept for the reply to `request`. `None`: there are none, or they
    /// cannot be opened any more.
    pub(crate) async fn held_attributes(
        &self,
        request: RequestId,
    ) -> Result<Option<RelayedReply>, Error> {
        let held = self
            .decider
            .find(|state| state.held_replies().get(request).map(|held| held.sealed.clone()))
            .await?;
        let opened = held.and_then(|held| self.keys.open_bytes(Owner::Reply(request), &held).ok());
        Ok(opened.map(RelayedReply::new))
    }
}
