//! A directory and an identity provider hire and lay off humans, who often have the same names.

use anyhow::{Context, Result, ensure};
use serde_json::json;
use watchword_api as api;
use watchword_core::State;
use watchword_core::id::{ObjectId, UserId};

use super::NothingToDo;
use super::file::GROUP_ROLE;
use crate::revocation::intent::{Cause, Intent, Scope};
use crate::revocation::world::{World, parse};

pub(super) const SCIM_TOKEN: &str =
    "wwk_000102030405060708090a0b0c0d0e0f_token-of-the-identity-provider-01";
/// Its members may use the application `lab`, and have a role.
pub(super) const SCIM_GROUP: &str = "Lab";
/// More than any brake ever let pass.
const CROWD: usize = 7;

/// What both sources know.
pub(crate) struct Sources {
    records: Vec<Record>,
    /// The accounts that an administrator has paired with a name in a source.
    confirmed: Vec<(UserId, String)>,
    /// The SCIM id of the group.
    group: String,
}

#[derive(Clone, Debug)]
struct Record {
    /// `None`: the provider has not got an id yet.
    id: Option<ObjectId>,
    kind: Kind,
    human: usize,
    name: String,
    mail: String,
    status: Status,
    /// The account that is linked to it, or was last.
    account: Option<UserId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Directory,
    /// Its `externalId` is a GUID.
    ScimWithPermanentId,
    /// Its `externalId` is the first part of its name, as by Entra's default.
    ScimWithNickname,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Status {
    Active,
    Inactive,
    Deleted,
}

impl Record {
    fn is_present(&self) -> bool {
        self.id.is_some() && self.status == Status::Active
    }
}

impl Sources {
    pub(super) fn new(group: String) -> Self {
        Self { records: Vec::new(), confirmed: Vec::new(), group }
    }

    /// The provisioned accounts whose username a directory entry wants, too. A bare name fits any domain.
    fn contested_accounts(&self) -> Vec<UserId> {
        let is_wanted = |name: &str| {
            let mut entries = self.records.iter().filter(|it| it.kind == Kind::Directory);
            entries.any(|it| it.name == name || it.name.starts_with(&format!("{name}@")))
        };
        let provisioned = self.records.iter().filter(|it| it.kind != Kind::Directory);
        provisioned.filter(|it| is_wanted(&it.name)).filter_map(|it| it.account).collect()
    }

    fn positions(&self, fits: impl Fn(&Record) -> bool) -> Vec<usize> {
        (0..self.records.len()).filter(|at| fits(&self.records[*at])).collect()
    }
}

/// Checks each new link between a record and an account. Returns what these links name.
pub(crate) fn follow_links(world: &mut World) -> Result<Intent> {
    let before = world.judge.state().clone();
    let after = world.at.look(State::clone);
    let mut intent = Intent::default();
    for record in &mut world.sources.records {
        let Some((account, _)) = record.id.and_then(|id| after.user_of_any_source(id)) else {
            continue;
        };
        if record.account.replace(account) == Some(account) {
            continue;
        }
        world.judge.users.insert(account);
        let holder = world.holders.insert(account, record.human);
        let Some(user) = before.user(account) else {
            intent = intent.and(Intent::giving(Scope::User(account)));
            continue;
        };
        let has_whole_name = user.name.as_str() == record.name
            || user.names.iter().any(|name| name.to_string() == record.name);
        let may_pass = has_whole_name
            && user.link.is_none()
            && before.grants(account).is_empty()
            && !world.leavers.contains(&account);
        let is_returning = holder == Some(record.human);
        let is_confirmed = world.sources.confirmed.contains(&(account, record.name.clone()));
        ensure!(
            is_returning || may_pass || is_confirmed,
            "{record:?} takes over the account of {}",
            user.name
        );
        if record.status != Status::Active {
            intent = intent.and(Intent::revoking(Cause::Left(account)));
        }
    }
    Ok(intent)
}

pub(super) fn may_lose_groups(user: UserId) -> Intent {
    Intent::taking(Scope::At(user, "lab")).and(Intent::taking(Scope::Role(user, GROUP_ROLE)))
}

/// One new human, whose name or address may be that of an account. Sometimes a crowd.
pub(super) async fn hire(world: &mut World) -> Result<Intent> {
    let kinds = [Kind::Directory, Kind::ScimWithPermanentId, Kind::ScimWithNickname];
    let kind = world.pick(&kinds)?;
    let count = if world.random.u8(..8) == 0 { CROWD } else { 1 };
    for _ in 0..count {
        let human = world.next_number();
        let mut name = world.some_name();
        if count > 1 {
            name = format!("temp{human}@plant.example");
        } else if kind == Kind::Directory && !name.contains('@') {
            name += "@plant.example";
        }
        let mail = format!("{}@plant.example", world.some_name().split('@').next().unwrap_or(""));
        let status = Status::Active;
        let record = Record { id: None, kind, human, name, mail, status, account: None };
        world.sources.records.push(record);
        if let Err(error) = send(world, world.sources.records.len() - 1).await {
            world.note(&format!("refused: {error}"));
        }
    }
    sync(world).await
}

/// One human leaves, or all do.
pub(super) async fn lay_off(world: &mut World) -> Result<Intent> {
    let mut leavers = world.sources.positions(Record::is_present);
    if world.random.u8(..3) > 0 {
        leavers = vec![world.pick(&leavers)?];
    }
    let status = world.pick(&[Status::Inactive, Status::Deleted])?;
    set_status(world, &leavers, status).await
}

/// A provider that knows no permanent ID may take a newcomer for the leaver of the same name.
pub(super) async fn rehire(world: &mut World) -> Result<Intent> {
    let leavers = world.sources.positions(|it| it.status != Status::Active);
    let leaver = world.pick(&leavers)?;
    if world.sources.records[leaver].kind == Kind::ScimWithNickname && world.random.bool() {
        world.note("a namesake");
        world.sources.records[leaver].human = world.next_number();
    }
    set_status(world, &[leaver], Status::Active).await
}

/// An administrator confirms all pairs that a source proposes, and the provider tries again.
pub(super) async fn confirm_links(world: &mut World) -> Result<Intent> {
    let source = world.pick(&["idp", "plant"])?;
    confirm_links_of(world, source).await
}

async fn confirm_links_of(world: &mut World, source: &str) -> Result<Intent> {
    let pairs = world.perform(api::ListLinkCandidates { name: source.to_owned() }).await?;
    if pairs.is_empty() {
        return Ok(Intent::default());
    }
    let candidates: Vec<_> = pairs.iter().map(|pair| &pair.id).collect();
    let body = parse(json!({ "candidates": candidates, "same_user": true }));
    world.perform(api::DecideLinks { name: source.to_owned(), body }).await?;
    let mut intent = Intent::default();
    for pair in pairs {
        world.note(&format!("{} is {}", pair.username, pair.source_username));
        let account = world.judge.state().find_user(&pair.username)?.context("no such user")?;
        let is_leaver =
            |it: &Record| it.name == pair.source_username && it.status != Status::Active;
        if world.sources.records.iter().any(is_leaver) {
            intent = intent.and(Intent::taking(Scope::User(account)));
        }
        world.sources.confirmed.push((account, pair.source_username));
        intent = intent.and(Intent::lifting(Cause::Left(account))).and(may_lose_groups(account));
    }
    let provisioned =
        world.sources.positions(|it| it.kind != Kind::Directory && it.status == Status::Active);
    for position in provisioned {
        if let Err(error) = send(world, position).await {
            world.note(&format!("refused: {error}"));
        }
    }
    Ok(intent)
}

/// After the correction and one confirmation, nobody has lost anything, unless the other source was waiting for
/// the same username. An administrator must then rename one of the two.
pub(super) async fn lay_off_everybody_by_mistake(world: &mut World) -> Result<Intent> {
    let everybody = world.sources.positions(Record::is_present);
    let mut before = world.judge.rights().clone();
    for account in world.sources.contested_accounts() {
        before.retain(|right| !Scope::User(account).contains(right));
    }
    for status in [Status::Inactive, Status::Active] {
        let intent = set_status(world, &everybody, status).await?;
        world.judge(&format!("everybody is {status:?}"), intent).await?;
    }
    let intent = confirm_links_of(world, "idp").await?;
    world.judge("the returns are confirmed", intent).await?;
    let lost: Vec<_> = before.difference(world.judge.rights()).collect();
    ensure!(lost.is_empty(), "the mistake has cost {lost:?}");
    Ok(Intent::default())
}

pub(super) async fn rename(world: &mut World) -> Result<Intent> {
    let active = world.sources.positions(Record::is_present);
    let position = world.pick(&active)?;
    let name = format!("{}@plant.example", world.some_name().split('@').next().unwrap_or(""));
    let old = std::mem::replace(&mut world.sources.records[position].name, name);
    if let Err(error) = send(world, position).await {
        world.sources.records[position].name = old;
        return Err(error);
    }
    sync(world).await
}

pub(super) async fn regroup(world: &mut World) -> Result<Intent> {
    let provisioned =
        world.sources.positions(|it| it.kind != Kind::Directory && it.status != Status::Deleted);
    let position = world.pick(&provisioned)?;
    let record = world.sources.records[position].clone();
    let user = linked_account(world, &record).context(NothingToDo)?;
    let change = world.pick(&["join", "join", "leave"])?;
    let body = parse(json!({ change: [record.id.expect("it was sent").to_string()] }));
    let edit = api::EditScimGroup { id: world.sources.group.clone(), body };
    world.at.perform_as(SCIM_TOKEN, edit).await?;
    let causes = [Cause::Outside(user, "lab"), Cause::Demoted(user, GROUP_ROLE)];
    let [access, role] =
        causes.map(if change == "join" { Intent::lifting } else { Intent::revoking });
    Ok(access.and(role))
}

/// A sync names only what has changed in the directory.
pub(super) async fn sync(world: &mut World) -> Result<Intent> {
    let body = parse(json!({ "full": world.random.bool() }));
    world.perform(api::RunSource { name: "plant".to_owned(), body }).await?;
    Ok(Intent::default())
}

async fn set_status(world: &mut World, positions: &[usize], status: Status) -> Result<Intent> {
    let mut intent = Intent::default();
    for &position in positions {
        let old = world.sources.records[position].clone();
        let account = linked_account(world, &old);
        let record = &mut world.sources.records[position];
        record.status = status;
        if old.status == Status::Deleted && old.kind != Kind::Directory {
            record.id = None;
        }
        if let Err(error) = send(world, position).await {
            world.note(&format!("refused for {}: {error}", old.name));
            world.sources.records[position] = old;
            continue;
        }
        let Some(account) = account else { continue };
        if status != Status::Active {
            world.leavers.insert(account);
            intent = intent.and(Intent::revoking(Cause::Left(account)));
        } else if old.kind != Kind::ScimWithNickname || is_bare(world.judge.state(), account) {
            intent = intent.and(Intent::lifting(Cause::Left(account)));
        }
    }
    Ok(intent.and(sync(world).await?))
}

/// Whether an account has nothing that a new one would lack.
fn is_bare(state: &State, id: UserId) -> bool {
    let user = state.user(id).expect("it is linked");
    user.devices.is_empty()
        && state.grants(id).is_empty()
        && state.exemptions_of(id).next().is_none()
        && user.profile.groups.iter().all(|group| &**group == SCIM_GROUP)
}

fn linked_account(world: &World, record: &Record) -> Option<UserId> {
    let (account, _) = world.judge.state().user_of_any_source(record.id?)?;
    Some(account)
}

/// Makes the source say what the record at `position` says.
async fn send(world: &mut World, position: usize) -> Result<()> {
    let record = world.sources.records[position].clone();
    let id = match record.kind {
        Kind::Directory => write_entry(world, &record),
        Kind::ScimWithPermanentId | Kind::ScimWithNickname => provision(world, &record).await?,
    };
    world.sources.records[position].id = Some(id);
    Ok(())
}

fn write_entry(world: &World, record: &Record) -> ObjectId {
    let company = world.at.company();
    let number = 100 + u16::try_from(record.human).expect("a history is short");
    if record.status == Status::Deleted {
        company.delete(number);
    } else {
        company.put(number, &format!("entry{number}@plant"));
        company.change(number, |person| {
            person.names = vec![record.name.clone()];
            person.mail = record.mail.clone();
            person.is_disabled = record.status == Status::Inactive;
        });
    }
    ObjectId(u128::from(number).to_be_bytes())
}

async fn provision(world: &World, record: &Record) -> Result<ObjectId> {
    let external_id = match record.kind {
        Kind::ScimWithNickname => record.name.split('@').next().unwrap_or("").to_owned(),
        _ => format!("6f9619ff-8b86-4011-b42d-{:012x}", record.human),
    };
    let attributes = json!({
        "userName": record.name,
        "externalId": external_id,
        "emails": [{ "value": record.mail, "primary": true }],
        "active": record.status == Status::Active,
    });
    let body = json!({ "attributes": attributes.to_string() });
    let at = &world.at;
    let Some(id) = record.id else {
        let added = at.perform_as(SCIM_TOKEN, api::AddScimUser { body: parse(body) }).await?;
        return Ok(added.id.parse()?);
    };
    if record.status == Status::Deleted {
        at.perform_as(SCIM_TOKEN, api::RemoveScimUser { id: id.to_string() }).await?;
    } else {
        at.perform_as(SCIM_TOKEN, api::EditScimUser { id: id.to_string(), body: parse(body) })
            .await?;
    }
    Ok(id)
}
