//! What an identity provider does to its groups.

use watchword_admin::{ActorContext, Admin, AdminError};
use watchword_api::{self as api, ScimGroupEdit, ScimGroupSpec};

use super::{Outcome as _, Scene};

impl Scene {
    /// Returns the group's SCIM id.
    pub(crate) async fn add_scim_group(&self, token: &'static str, name: &str) -> String {
        let body = ScimGroupSpec {
            name: name.to_owned(),
            external_id: String::new(),
            members: Vec::new(),
        };
        let add =
            async move |admin| holder(admin, token).await?.call(api::AddScimGroup { body }).await;
        self.admin(add).await.done().id
    }

    pub(crate) async fn rename_scim_group(&self, token: &'static str, id: &str, name: &str) {
        let body = ScimGroupEdit { name: Some(name.to_owned()), ..ScimGroupEdit::default() };
        let edit = api::EditScimGroup { id: id.to_owned(), body };
        self.admin(async move |admin| holder(admin, token).await?.call(edit).await).await.done();
    }

    pub(crate) async fn remove_scim_group(&self, token: &'static str, id: &str) {
        let remove = api::RemoveScimGroup { id: id.to_owned() };
        self.admin(async move |admin| holder(admin, token).await?.call(remove).await).await.done();
    }
}

async fn holder(admin: Admin, token: &str) -> Result<Admin, AdminError> {
    let actor = admin.holder(token).await?.expect("a valid token");
    Ok(admin.with_context(ActorContext::new(actor, "", None)))
}
