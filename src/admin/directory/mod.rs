//! Directories: servers that know the users' passwords when Watchword does not.

mod browse;
mod connect;
mod connection_test;
pub(crate) mod definition;
mod health;
mod ldap;
mod lockout;
mod radius;
mod stored_secret;
mod survey;
mod winbind;

use std::sync::Arc;

use data_encoding::HEXLOWER;
use watchword_api::{
    self as api, DirectoryFields, DirectoryReport, DirectoryType, DirectoryView, LdapView,
    PasswordSource, PasswordSources, Person, RadiusView, TextOf, Versioned,
};
use watchword_base::compiled_here;
use watchword_core::client::{FirstFactor, Source};
use watchword_core::command::NoteTest;
use watchword_core::command::{
    AddDirectory, EditDirectory, PutDirectory, RecordVersion, RemoveDirectory,
};
use watchword_core::directory::{Bind, Directory, DirectoryKind, Ldap, RadiusTarget, Trust};
use watchword_core::id::DirectoryId;
use watchword_core::state::State;
use watchword_core::user::name_index::FullName;
use watchword_directory::DirectoryUser;
use zeroize::Zeroizing;

pub(crate) use self::browse::uuid;
use super::{Admin, AdminError, Handler, validation_hint};
use crate::record_version::versioned;
use crate::user::end_date::last_day;
use watchword_base::error_chain::chain;
use watchword_directory::{Answer, Question, Relayed};

/// How long one operation may take if nobody sets it.
const TIMEOUT_MS: u64 = 2_000;

#[compiled_here]
impl Handler<api::AddDirectory> for Admin {
    async fn handle(&self, op: api::AddDirectory) -> Result<DirectoryView, AdminError> {
        let spec = op.body;
        self.follow_data_key().await?;
        let id = DirectoryId(self.draw()?);
        let kind = match &spec.fields {
            DirectoryFields::Ldap(fields) => {
                let ldap = self.changed_ldap(id, &ldap::none(), fields)?;
                self.refuse_loop(&ldap.servers).await?;
                DirectoryKind::Ldap(ldap)
            }
            DirectoryFields::Radius(fields) => {
                DirectoryKind::Radius(self.changed_target(id, &radius::none(), fields)?)
            }
            DirectoryFields::Winbind(fields) => {
                DirectoryKind::Winbind(winbind::changed(&winbind::none(), fields)?)
            }
        };
        let put = PutDirectory { id, name: spec.name.trim().into(), kind };
        let name = put.name.to_string();
        let proposed = self.propose(AddDirectory(put).into()).await;
        proposed.map_err(|error| validation_hint::of_directory(error, &spec.fields))?;
        Ok(self.call(api::ShowDirectory { name }).await?.record)
    }
}

#[compiled_here]
impl Handler<api::EditDirectory> for Admin {
    async fn handle(&self, op: api::EditDirectory) -> Result<Versioned<DirectoryView>, AdminError> {
        let (name, edit) = (op.name.as_str(), op.body);
        let new_name = edit.name.as_deref().map(str::trim);
        if let Some(DirectoryFields::Ldap(api::LdapEdit { servers: Some(urls), .. })) = &edit.fields
        {
            let servers = urls.iter().map(|url| ldap::parse_server(url, false));
            let servers: Vec<_> = servers.collect::<Result<_, _>>()?;
            self.refuse_loop(&servers).await?;
        }
        if let Some(fields) = &edit.fields {
            let state = self.state_for(api::EditDirectory::NEEDS).await?;
            let (id, directory) = find_directory(&state, name)?;
            let kind = self.changed_kind(id, directory, fields);
            let kind = kind.map_err(|error| validation_hint::of_directory(error, fields))?;
            let test = edit.connection_test.unwrap_or_default();
            self.test_before_saving((id, directory.as_ref()), &kind, test).await?;
        }
        let changed = self.change(|state| {
            let (id, directory) = find_directory(state, name)?;
            let kind = match &edit.fields {
                Some(fields) => self.changed_kind(id, directory, fields)?,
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
        self.call(api::ShowDirectory { name: new_name.unwrap_or(name).to_owned() }).await
    }

    async fn recall(&self, op: api::EditDirectory) -> Result<Versioned<DirectoryView>, AdminError> {
        let name = op.body.name.map_or(op.name, |name| name.trim().to_owned());
        self.call(api::ShowDirectory { name }).await
    }
}

impl Admin {
    /// The settings of `directory` with the changes in `fields`, which must not expose its secret.
    fn changed_kind(
        &self,
        id: DirectoryId,
        directory: &Directory,
        fields: &DirectoryFields,
    ) -> Result<DirectoryKind, AdminError> {
        let kind = match (&directory.kind, fields) {
            (DirectoryKind::Ldap(old), DirectoryFields::Ldap(edit)) => {
                DirectoryKind::Ldap(self.changed_ldap(id, old, edit)?)
            }
            (DirectoryKind::Radius(old), DirectoryFields::Radius(edit)) => {
                DirectoryKind::Radius(self.changed_target(id, old, edit)?)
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
}

#[compiled_here]
impl Handler<api::RemoveDirectory> for Admin {
    async fn handle(&self, op: api::RemoveDirectory) -> Result<(), AdminError> {
        let (directory, _) = find_directory(&self.state().await?, &op.name)?;
        self.propose(RemoveDirectory { directory }.into()).await
    }
}

#[compiled_here]
impl Handler<api::ShowDirectory> for Admin {
    async fn handle(&self, op: api::ShowDirectory) -> Result<Versioned<DirectoryView>, AdminError> {
        let state = self.state_for(api::ShowDirectory::NEEDS).await?;
        let (id, directory) = find_directory(&state, &op.name)?;
        Ok(versioned(&RecordVersion::directory(&state, id), view(&state, id, directory)))
    }
}

#[compiled_here]
impl Handler<api::ListDirectories> for Admin {
    async fn handle(&self, _: api::ListDirectories) -> Result<Vec<DirectoryView>, AdminError> {
        let state = self.state_for(api::ListDirectories::NEEDS).await?;
        let views = state.directories().map(|(id, directory)| view(&state, id, directory));
        let mut views: Vec<_> = views.collect();
        views.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(views)
    }
}

/// Tries a password at each server of a directory, until one refuses it. Counts nothing here; a
/// wrong password counts in the directory.
#[compiled_here]
impl Handler<api::TestDirectory> for Admin {
    async fn handle(&self, op: api::TestDirectory) -> Result<Vec<DirectoryReport>, AdminError> {
        let test = op.body;
        let state = self.state_for(api::TestDirectory::NEEDS).await?;
        let (id, directory) = find_directory(&state, &op.name)?;
        // Most directories ignore a domain, so the test may reach any user of this name.
        let alike = state.called_alike(&FullName::canonical(&test.username)?);
        let users = alike.iter().filter_map(|name| state.named(name)).map(|(id, _)| id);
        let user = users.min_by_key(|user| state.grants(*user).is_empty());
        let name = crate::test_record::tested_name(&test.username);
        self.note_test(NoteTest::Directory { user, name }).await?;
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
        let said = self.reach.directories.try_each(id, directory, &question).await?;
        if said.iter().any(|(_, answered)| answered.is_ok()) {
            self.logins.recent_errors.clear_directory(&directory.name);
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
impl Handler<api::ListPeople> for Admin {
    async fn handle(&self, op: api::ListPeople) -> Result<Vec<Person>, AdminError> {
        let name = op.name.as_str();
        let state = self.state_for(api::ListPeople::NEEDS).await?;
        let (id, directory) = find_directory(&state, name)?;
        let people = self.reach.directories.people(id, directory).await?.ok_or_else(|| {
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

pub(super) fn find_directory<'a>(
    state: &'a State,
    name: &str,
) -> Result<(DirectoryId, &'a Arc<Directory>), AdminError> {
    state
        .directory_by_name(name)
        .ok_or_else(|| AdminError::NotFound { what: "directory", name: name.to_owned() })
}

/// Looks up the directories that `text` names.
pub(super) fn resolve_first_factor(
    state: &State,
    text: &TextOf<PasswordSources>,
) -> Result<FirstFactor, AdminError> {
    let Ok(PasswordSources(named)) = text.parse();
    if named.is_empty() {
        return Ok(FirstFactor::None);
    }
    let is_keyword = |named: &PasswordSource| {
        matches!(named, PasswordSource::Directory(name) if name == PasswordSources::USER_SOURCE)
            && state.directory_by_name(PasswordSources::USER_SOURCE).is_none()
    };
    if named.iter().any(is_keyword) {
        if named.len() > 1 {
            return Err(AdminError::invalid("user-source cannot be combined with other sources"));
        }
        return Ok(FirstFactor::UserSource(state.user_sources()));
    }
    let source = |named: &PasswordSource| match named {
        PasswordSource::Local => Ok(Source::Local),
        PasswordSource::Directory(name) => {
            find_directory(state, name).map(|(id, _)| Source::Directory(id))
        }
    };
    let sources: Arc<[Source]> = named.iter().map(source).collect::<Result<_, _>>()?;
    if let Some((_, others)) = sources.split_last()
        && let Some(name) = others.iter().find_map(|source| hides_strangers(state, source))
    {
        return Err(AdminError::invalid(format!(
            "directory {name} must be last in the list, because its bind template cannot \
             distinguish an unknown user from an incorrect password; move it to the end, or \
             configure a base DN and a user filter"
        )));
    }
    Ok(FirstFactor::Sources(sources))
}

/// The name of a directory that does not say whether it knows a user. An LDAP server does not say
/// it when users bind by the names of their entries. Active Directory, which takes other names,
/// does.
fn hides_strangers<'a>(state: &'a State, source: &Source) -> Option<&'a str> {
    let Source::Directory(id) = source else { return None };
    let directory = state.directory(*id)?;
    match &directory.kind {
        DirectoryKind::Ldap(Ldap { bind: Bind::Template(template), .. }) => {
            template.contains('=').then_some(&*directory.name)
        }
        DirectoryKind::Ldap(_) | DirectoryKind::Radius(_) | DirectoryKind::Winbind(_) => None,
    }
}

/// The inverse of [`resolve_first_factor`].
pub(super) fn first_factor_text(state: &State, first: &FirstFactor) -> TextOf<PasswordSources> {
    if let FirstFactor::UserSource(_) = first {
        return PasswordSources::USER_SOURCE.into();
    }
    let named = |source: &Source| match source {
        Source::Local => PasswordSource::Local,
        Source::Directory(id) => {
            PasswordSource::Directory(state.directory(*id).map_or("?", |it| &it.name).to_owned())
        }
    };
    TextOf::new(PasswordSources(first.sources().iter().map(named).collect()))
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

/// `HOST[:PORT]`, an IPv6 address in brackets; `None` when it is something else.
pub fn host_and_port(text: &str, standard: u16) -> Option<(&str, u16)> {
    let text = text.strip_suffix('/').unwrap_or(text);
    let (host, port) = match text.strip_prefix('[') {
        Some(rest) => {
            let (host, port) = rest.split_once(']')?;
            host.parse::<std::net::Ipv6Addr>().ok()?;
            (host, if port.is_empty() { None } else { Some(port.strip_prefix(':')?) })
        }
        None => match text.split_once(':') {
            Some((host, port)) => (host, Some(port)),
            None => (text, None),
        },
    };
    let port = port.map_or(Ok(standard), str::parse).ok()?;
    let is_name = !host.is_empty() && !host.contains(['/', '?', '#', '@', ' ', '[', ']']);
    (is_name && port != 0).then_some((host, port))
}
