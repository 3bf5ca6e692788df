//! Directories: servers that know the users' passwords when Watchword does not.

pub(crate) mod browse;
mod connect;
mod connection_test;
pub mod definition;
pub mod health;
mod ldap;
mod lockout;
pub mod outage;
mod radius;
mod stored_secret;
mod survey;
mod winbind;

use data_encoding::HEXLOWER;
use watchword_admin_kit::caller::record_version::versioned;
use watchword_admin_kit::caller::test_record::tested_name;
use watchword_admin_kit::find::find_directory;
use watchword_admin_kit::host::ldap_ports::refuse_loop;
use watchword_admin_kit::user::end_date::last_day;
use watchword_admin_kit::{AdminError, Caller, Handler, Result, validation_hint};
use watchword_api::{
    self as api, DirectoryFields, DirectoryReport, DirectoryType, DirectoryView, LdapView, Person,
    RadiusView, Versioned,
};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::command::{
    AddDirectory, EditDirectory, NoteTest, PutDirectory, RecordVersion, RemoveDirectory,
};
use watchword_core::directory::{Bind, Directory, DirectoryKind, Ldap, RadiusTarget, Trust};
use watchword_core::id::DirectoryId;
use watchword_core::state::State;
use watchword_core::user::name_index::FullName;
use watchword_directory::{Answer, DirectoryUser, Question, Relayed};
use zeroize::Zeroizing;

use self::connection_test::test_before_saving;
use self::ldap::changed_ldap;
use self::radius::changed_target;
use crate::Directories;

/// How long one operation may take if nobody sets it.
const TIMEOUT_MS: u64 = 2_000;

#[compiled_here]
impl Handler<api::AddDirectory> for Directories {
    async fn handle(&self, caller: &Caller, op: api::AddDirectory) -> Result<DirectoryView> {
        let spec = op.body;
        caller.follow_data_key().await?;
        let id = DirectoryId(caller.draw()?);
        let kind = match &spec.fields {
            DirectoryFields::Ldap(fields) => {
                let ldap = changed_ldap(caller, id, &ldap::none(), fields)?;
                refuse_loop(caller, &ldap.servers).await?;
                DirectoryKind::Ldap(ldap)
            }
            DirectoryFields::Radius(fields) => {
                DirectoryKind::Radius(changed_target(caller, id, &radius::none(), fields)?)
            }
            DirectoryFields::Winbind(fields) => {
                DirectoryKind::Winbind(winbind::changed(&winbind::none(), fields)?)
            }
        };
        let put = PutDirectory { id, name: spec.name.trim().into(), kind };
        let name = put.name.to_string();
        let proposed = caller.propose(AddDirectory(put).into()).await;
        proposed.map_err(|error| validation_hint::of_directory(error, &spec.fields))?;
        Ok(caller.call(self, api::ShowDirectory { name }).await?.record)
    }
}

#[compiled_here]
impl Handler<api::EditDirectory> for Directories {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::EditDirectory,
    ) -> Result<Versioned<DirectoryView>> {
        let (name, edit) = (op.name.as_str(), op.body);
        let new_name = edit.name.as_deref().map(str::trim);
        if let Some(DirectoryFields::Ldap(api::LdapEdit { servers: Some(urls), .. })) = &edit.fields
        {
            let servers = urls.iter().map(|url| ldap::parse_server(url, false));
            let servers: Vec<_> = servers.collect::<Result<_, _>>()?;
            refuse_loop(caller, &servers).await?;
        }
        if let Some(fields) = &edit.fields {
            let state = caller.state_for(api::EditDirectory::NEEDS).await?;
            let (id, directory) = find_directory(&state, name)?;
            let kind = changed_kind(caller, id, directory, fields);
            let kind = kind.map_err(|error| validation_hint::of_directory(error, fields))?;
            let test = edit.connection_test.unwrap_or_default();
            test_before_saving(caller, (id, directory.as_ref()), &kind, test).await?;
        }
        let changed = caller.change(|state| {
            let (id, directory) = find_directory(state, name)?;
            let kind = match &edit.fields {
                Some(fields) => changed_kind(caller, id, directory, fields)?,
                None => directory.kind.clone(),
            };
            let name = new_name.map_or_else(|| directory.name.clone(), Into::into);
            let put = PutDirectory { id, name, kind };
            Ok((RecordVersion::directory(state, id), EditDirectory(put).into()))
        });
        changed.await.map_err(|error| match &edit.fields {
            Some(fields) => validation_hint::of_directory(error, fields),
            None => error,
        })?;
        caller.call(self, api::ShowDirectory { name: new_name.unwrap_or(name).to_owned() }).await
    }

    async fn recall(
        &self,
        caller: &Caller,
        op: api::EditDirectory,
    ) -> Result<Versioned<DirectoryView>> {
        let name = op.body.name.map_or(op.name, |name| name.trim().to_owned());
        caller.call(self, api::ShowDirectory { name }).await
    }
}

/// The settings of `directory` with the changes in `fields`, which must not expose its secret.
fn changed_kind(
    caller: &Caller,
    id: DirectoryId,
    directory: &Directory,
    fields: &DirectoryFields,
) -> Result<DirectoryKind> {
    let kind = match (&directory.kind, fields) {
        (DirectoryKind::Ldap(old), DirectoryFields::Ldap(edit)) => {
            DirectoryKind::Ldap(changed_ldap(caller, id, old, edit)?)
        }
        (DirectoryKind::Radius(old), DirectoryFields::Radius(edit)) => {
            DirectoryKind::Radius(changed_target(caller, id, old, edit)?)
        }
        (DirectoryKind::Winbind(old), DirectoryFields::Winbind(edit)) => {
            DirectoryKind::Winbind(winbind::changed(old, edit)?)
        }
        (kept, _) => {
            let protocol = protocol(kept);
            let other = format!(
                "these settings do not apply to directory {}, which is of type {protocol}",
                directory.name
            );
            return Err(AdminError::invalid(other));
        }
    };
    stored_secret::check(&directory.kind, &kind, fields)?;
    Ok(kind)
}

#[compiled_here]
impl Handler<api::RemoveDirectory> for Directories {
    async fn handle(&self, caller: &Caller, op: api::RemoveDirectory) -> Result<()> {
        let (directory, _) = find_directory(&caller.state().await?, &op.name)?;
        caller.propose(RemoveDirectory { directory }.into()).await
    }
}

#[compiled_here]
impl Handler<api::ShowDirectory> for Directories {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ShowDirectory,
    ) -> Result<Versioned<DirectoryView>> {
        let state = caller.state_for(api::ShowDirectory::NEEDS).await?;
        let (id, directory) = find_directory(&state, &op.name)?;
        Ok(versioned(&RecordVersion::directory(&state, id), view(&state, id, directory)))
    }
}

#[compiled_here]
impl Handler<api::ListDirectories> for Directories {
    async fn handle(&self, caller: &Caller, _: api::ListDirectories) -> Result<Vec<DirectoryView>> {
        let state = caller.state_for(api::ListDirectories::NEEDS).await?;
        let views = state.directories().map(|(id, directory)| view(&state, id, directory));
        let mut views: Vec<_> = views.collect();
        views.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(views)
    }
}

/// Tries a password at each server of a directory, until one refuses it. Counts nothing here; a
/// wrong password counts in the directory.
#[compiled_here]
impl Handler<api::TestDirectory> for Directories {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::TestDirectory,
    ) -> Result<Vec<DirectoryReport>> {
        let test = op.body;
        let state = caller.state_for(api::TestDirectory::NEEDS).await?;
        let (id, directory) = find_directory(&state, &op.name)?;
        // Most directories ignore a domain, so the test may reach any user of this name.
        let alike = state.called_alike(&FullName::canonical(&test.username)?);
        let users = alike.iter().filter_map(|name| state.named(name)).map(|(id, _)| id);
        let user = users.min_by_key(|user| state.grants(*user).is_empty());
        let name = tested_name(&test.username);
        caller.note_test(NoteTest::Directory { user, name }).await?;
        let password = Zeroizing::new(test.password);
        let question = Question {
            name: &test.username,
            entry: None,
            password: Some(password.as_bytes()),
            relayed: &Relayed::default(),
            continuation: None,
            is_stranger: false,
            cluster: state.nodes().cluster(),
        };
        let said = caller.reach.directories.try_each(id, directory, &question).await?;
        if said.iter().any(|(_, answered)| answered.is_ok()) {
            caller.logins.observations.recent_errors.clear_directory(&directory.name);
        }
        let report = |(server, answered): (String, Result<Answer, _>)| match answered {
            Ok(answer) => DirectoryReport {
                server,
                accepted: answer == Answer::Right,
                detail: answer.to_string(),
            },
            Err(error) => DirectoryReport { server, accepted: false, detail: chain(&error) },
        };
        Ok(said.into_iter().map(report).collect())
    }
}

#[compiled_here]
impl Handler<api::ListPeople> for Directories {
    async fn handle(&self, caller: &Caller, op: api::ListPeople) -> Result<Vec<Person>> {
        let name = op.name.as_str();
        let state = caller.state_for(api::ListPeople::NEEDS).await?;
        let (id, directory) = find_directory(&state, name)?;
        let people = caller.reach.directories.people(id, directory).await?.ok_or_else(|| {
            let name = &directory.name;
            AdminError::invalid(format!(
                "directory {name} cannot list users, because it has no base DN and user filter"
            ))
        });
        let person = |user: DirectoryUser| Person {
            username: user.username,
            full_name: user.full_name,
            mail: user.mail,
            groups: user.groups,
            id: user.id,
            entry: user.entry,
            disabled: user.is_disabled,
            valid_until: user.valid_until.map(|end| last_day(&state, end)),
        };
        let mut people: Vec<_> = people?.into_iter().map(person).collect();
        people.sort_by(|one, other| one.username.cmp(&other.username));
        Ok(people)
    }
}

fn protocol(kind: &DirectoryKind) -> DirectoryType {
    match kind {
        DirectoryKind::Ldap(_) => DirectoryType::Ldap,
        DirectoryKind::Radius(_) => DirectoryType::Radius,
        DirectoryKind::Winbind(_) => DirectoryType::Winbind,
    }
}

fn view(state: &State, id: DirectoryId, directory: &Directory) -> DirectoryView {
    let clients = state.clients().filter(|(_, client)| client.policy.asks(id));
    let (servers, ldap, radius, winbind) = match &directory.kind {
        DirectoryKind::Ldap(ldap) => {
            let servers = ldap.servers.iter().map(ToString::to_string).collect();
            (servers, Some(ldap_view(ldap)), None, None)
        }
        DirectoryKind::Radius(target) => {
            (radius::server_texts(target), None, Some(radius_view(target)), None)
        }
        DirectoryKind::Winbind(winbind) => {
            (vec![winbind.program.to_string()], None, None, Some(winbind::view(winbind)))
        }
    };
    DirectoryView {
        id: id.to_string(),
        name: directory.name.to_string(),
        kind: protocol(&directory.kind),
        servers,
        timeout_ms: directory.kind.timeout_ms(),
        clients: clients.map(|(_, client)| client.name.to_string()).collect(),
        ldap,
        radius,
        winbind,
    }
}

fn ldap_view(ldap: &Ldap) -> LdapView {
    let (template, search) = match &ldap.bind {
        Bind::Template(template) => (Some(template.to_string()), None),
        Bind::Search(search) => (None, Some(search)),
    };
    let digests: &[_] = match &ldap.trust {
        Trust::Fingerprints(digests) => digests,
        Trust::System | Trust::Authorities(_) => &[],
    };
    LdapView {
        security: ldap.servers.iter().map(|server| server.security).collect(),
        trust: match &ldap.trust {
            Trust::System => "system",
            Trust::Authorities(_) => "authorities",
            Trust::Fingerprints(_) => "fingerprints",
        }
        .to_owned(),
        fingerprints: digests.iter().map(|digest| HEXLOWER.encode(digest)).collect(),
        template,
        base: search.map(|search| search.base.to_string()),
        filter: search.map(|search| search.filter.to_string()),
        account: search.and_then(|search| Some(search.account.as_ref()?.0.to_string())),
        domain: (!ldap.domain.is_empty()).then(|| ldap.domain.to_string()),
        product: ldap.preset.map(|preset| preset.to_string()),
    }
}

fn radius_view(target: &RadiusTarget) -> RadiusView {
    RadiusView {
        require_message_authenticator: target.require_message_authenticator,
        signs: target.servers.iter().map(|server| server.signs).collect(),
        probe: target.probe,
        accounting_port: target.accounting_port,
    }
}
