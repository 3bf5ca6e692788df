//! The steps of a job. Each becomes one command, or none if it is done already.
//!
//! A step names its user by id, so a new name or a namesake does not mislead it. It never overwrites
//! what somebody has changed since it was planned. So undoing a step is just another step.

use serde::{Deserialize, Serialize};
use watchword_admin_kit::caller::read_modify_write::guarded;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::ImportRow;
use watchword_base::clock;
use watchword_core::access::actor::Actor;
use watchword_core::command::{
    AddDevice, ChangeNames, ChangeUser, DeleteUser, DiscardToken, GrantBypass, NewDevice,
    RecordVersion, RevokeDevice, UnblockUser, WithdrawInvitation,
};
use watchword_core::id::{DeviceId, UserId};
use watchword_core::revert::UserPart;
use watchword_core::user::UserEntry;
use watchword_core::user::activation::CodeDigest;
use watchword_core::user::device::Kind;
use watchword_core::user::name_index::FullName;
use watchword_core::{Command, State};

use super::Jobs;
use super::account::Account;
use super::action::{self, Action};
use super::later_changes::LaterChanges;
use crate::user::import_row::{rehearse, row_addition};
use crate::user::invitation::{
    OUTRANKS_MAIL, PlannedInvitation, bulk_invitation, check_not_expired, check_usable,
};
use crate::user::profile_edit::ProfileEdit;
use crate::user::view;

#[derive(Clone, Serialize, Deserialize)]
pub enum Step {
    /// `is_shared`: an earlier row has the same name, with another domain.
    #[serde(skip)]
    Add {
        row: Box<ImportRow>,
        is_shared: bool,
    },
    /// Removes a device that still belongs to this user, or is still in stock.
    Revoke {
        device: DeviceId,
        owner: Option<UserId>,
    },
    Change(UserId, UserStep),
    /// Brings a deleted user back.
    Restore(UserId),
}

/// What is done to a user who exists.
#[derive(Clone, Serialize, Deserialize)]
pub enum UserStep {
    /// Only if the user is still like this.
    Delete(Box<Account>),
    Edit(Box<ProfileEdit>),
    AddNames(Vec<String>),
    RemoveNames(Vec<String>),
    #[serde(skip)]
    AddPhone(Box<NewDevice>),
    Invite {
        is_again: bool,
    },
    /// Only the invitation with this digest, if there is one.
    EndInvitation(Option<CodeDigest>),
    Unlock,
    EndBypass,
    Act(Action),
}

/// What a step does to a state.
pub struct Plan {
    pub command: Command,
    pub(super) undo: Vec<Step>,
    /// What it leaves out.
    pub(super) remark: Option<String>,
    /// The invitation that the command makes.
    pub(super) invitation: Option<PlannedInvitation>,
    /// Whether it only records a decision that leaves the user as before.
    pub(super) only_confirms: bool,
}

impl Step {
    /// Whether it must wait for others of its kind. Hashing passwords competes with logins. And the
    /// check that an owner remains asks directories, which `apply` cannot repeat.
    pub(super) fn needs_turn(&self, state: &State) -> bool {
        match self {
            Self::Add { row, .. } => row.user.password.is_some(),
            Self::Revoke { owner, .. } => owner.is_some_and(|id| !state.grants(id).is_empty()),
            Self::Change(id, _) => !state.grants(*id).is_empty(),
            Self::Restore(_) => false,
        }
    }

    /// The existing user whom it is about.
    pub(super) fn user(&self) -> Option<UserId> {
        match self {
            Self::Add { .. } => None,
            Self::Revoke { owner, .. } => *owner,
            Self::Change(id, _) | Self::Restore(id) => Some(*id),
        }
    }

    /// Whether it may be written to a disk. What an import adds can hold passwords and keys.
    pub(super) fn can_be_saved(&self) -> bool {
        !matches!(self, Self::Add { .. } | Self::Change(_, UserStep::AddPhone(_)))
    }
}

impl Plan {
    pub fn of(command: impl Into<Command>, undo: impl IntoIterator<Item = Step>) -> Self {
        let (command, undo) = (command.into(), undo.into_iter().collect());
        Self { command, undo, remark: None, invitation: None, only_confirms: false }
    }
}

impl Jobs {
    /// What `step` does to `state`. `None`: there is nothing to do.
    pub async fn plan(
        &self,
        worker: &Caller,
        state: &State,
        step: &Step,
        later: &LaterChanges,
    ) -> Result<Option<Plan>> {
        match *step {
            Step::Add { ref row, is_shared } => {
                let command = row_addition(worker, state, ImportRow::clone(row), is_shared).await?;
                self.plan_addition(state, command).map(Some)
            }
            Step::Revoke { device, owner } => {
                let is_there = state.device(device).is_some_and(|held| held.user == owner);
                if owner.is_none() && state.rules().fingerprints_secrets {
                    let is_left = is_there || state.reserves_token_key(device);
                    return Ok(is_left.then(|| Plan::of(DiscardToken { device }, [])));
                }
                Ok(is_there.then(|| Plan::of(RevokeDevice { device }, [])))
            }
            Step::Restore(user) => Ok(action::restore(state, user)),
            Step::Change(id, ref step) => match state.user(id) {
                Some(user) => self.plan_change(worker, state, (id, user), step, later),
                None if matches!(step, UserStep::Delete(_) | UserStep::Act(Action::Delete)) => {
                    Ok(None)
                }
                None => Err(left("the user no longer exists")),
            },
        }
    }

    fn plan_addition(&self, state: &State, command: Command) -> Result<Plan> {
        let Command::AddUser(added) = &command else { return Err(AdminError::UnexpectedResult) };
        let mut after = state.clone();
        rehearse(&mut after, command.clone())?;
        let delete = UserStep::Delete(Box::new(self.account_of(&after, added.id)?));
        // When its user is deleted, a token goes into stock, or its key may be reserved.
        let tokens = added.devices.iter().filter(|device| matches!(device.kind, Kind::Oath { .. }));
        let tokens = tokens.map(|token| Step::Revoke { device: token.id, owner: None });
        let undo: Vec<_> = [Step::Change(added.id, delete)].into_iter().chain(tokens).collect();
        Ok(Plan::of(command, undo))
    }

    fn plan_change(
        &self,
        worker: &Caller,
        state: &State,
        (user, record): UserEntry<'_>,
        step: &UserStep,
        later: &LaterChanges,
    ) -> Result<Option<Plan>> {
        let now = clock::now().max(state.time());
        let if_unchanged = |command: Command| guarded(RecordVersion::user(state, user), command);
        let undoing = |step: UserStep| [Step::Change(user, step)];
        let held = |names: &[String], is_held: bool| -> Result<Vec<FullName>> {
            let names = names.iter().map(|name| FullName::canonical(name));
            let mut names = names.collect::<Result<Vec<_>, _>>()?;
            names.retain(|name| record.names.contains(name) == is_held);
            Ok(names)
        };
        let is_own = matches!(worker.context.actor, Actor::Administrator { user: own, .. } | Actor::Session { user: own, .. } if own == user);
        let invitation = state.activations().of_user(user, now).map(|open| open.digest);
        Ok(match step {
            UserStep::Delete(account) => {
                if self.account_of(state, user)? != **account {
                    return Err(left(
                        "the user's account, invitation or token usage changed after the job \
                         was created",
                    ));
                }
                Some(Plan::of(if_unchanged(DeleteUser { user }.into()), []))
            }
            // A repeated decision is recorded, so that no undo or revert of an earlier one overrides it.
            UserStep::Edit(edit)
                if !later.is_undo
                    && let Some(change) = edit.confirmation(state, record) =>
            {
                let command = if_unchanged(ChangeUser { user, change }.into());
                Some(Plan { only_confirms: true, ..Plan::of(command, []) })
            }
            UserStep::Edit(edit) => {
                let (mut edit, mut overtaken) =
                    edit.left_for(state, record, later.fields_of(user), &later.former_groups);
                if later.is_undo
                    && later.has_edited(user, UserPart::EndDate)
                    && edit.valid_until.take().is_some()
                {
                    overtaken.push("end date");
                }
                let remark = (!overtaken.is_empty()).then(|| {
                    format!(
                        "{} changed or confirmed since the job was created",
                        overtaken.join(" and ")
                    )
                });
                if edit == ProfileEdit::default() {
                    return remark.map_or(Ok(None), |remark| Err(left(&remark)));
                }
                if is_own && edit.enabled == Some(false) {
                    return Err(left("you cannot disable your own account in a bulk operation"));
                }
                let command = ChangeUser { user, change: edit.change(state, record)? }.into();
                let undo = undoing(UserStep::Edit(Box::new(edit.reversed())));
                Some(Plan { remark, ..Plan::of(if_unchanged(command), undo) })
            }
            UserStep::AddNames(names) => {
                let add = held(names, false)?;
                let undo =
                    undoing(UserStep::RemoveNames(add.iter().map(ToString::to_string).collect()));
                (!add.is_empty()).then(|| {
                    Plan::of(
                        if_unchanged(ChangeNames { user, add, remove: Vec::new() }.into()),
                        undo,
                    )
                })
            }
            UserStep::RemoveNames(names) => {
                let remove = held(names, true)?;
                (!remove.is_empty())
                    .then(|| Plan::of(ChangeNames { user, add: Vec::new(), remove }, []))
            }
            UserStep::AddPhone(phone) => {
                let undo = [Step::Revoke { device: phone.id, owner: Some(user) }];
                Some(Plan::of(
                    AddDevice { user: Some(user), device: NewDevice::clone(phone) },
                    undo,
                ))
            }
            UserStep::Invite { is_again: false } if invitation.is_some() => None,
            UserStep::Invite { .. } => {
                Some(plan_invitation(worker, state, (user, record), invitation.is_some())?)
            }
            UserStep::EndInvitation(digest) => {
                let is_open = match digest {
                    Some(_) if invitation.is_some() && invitation != *digest => {
                        return Err(left("the user has a newer invitation"));
                    }
                    Some(_) => invitation.is_some(),
                    None => invitation.is_some() || state.reminder(user).is_some(),
                };
                is_open.then(|| Plan::of(WithdrawInvitation { user }, []))
            }
            // A block has a reason that somebody should read first.
            UserStep::Unlock if !view(state, user, record).can_be_unlocked() => None,
            UserStep::Unlock => {
                state.check_unlock(&worker.context.actor, user, now)?;
                let unlock = UnblockUser { user, reason: "".into(), by: worker.caller_name(state) };
                Some(Plan::of(if_unchanged(unlock.into()), []))
            }
            UserStep::Act(action) if is_own && action.signs_out() => {
                return Err(left("you cannot do this to your own account in a bulk operation"));
            }
            UserStep::Act(action) => {
                let plan = action.plan(state, (user, record), worker.caller_name(state))?;
                if plan.is_some() && matches!(action, Action::Unblock { .. }) {
                    state.check_unlock(&worker.context.actor, user, now)?;
                }
                plan
            }
            // A bypass that ends at once replaces it.
            UserStep::EndBypass => record.unexpired_bypass(now).map(|_| {
                let (reason, by) = ("withdrawn".into(), worker.caller_name(state));
                Plan::of(GrantBypass { user, reason, by, for_ms: 0 }, [])
            }),
        })
    }
}

fn plan_invitation(
    worker: &Caller,
    state: &State,
    (user, record): UserEntry<'_>,
    has_earlier: bool,
) -> Result<Plan> {
    if !record.enabled {
        return Err(left("the user is disabled"));
    }
    if record.profile.mail.is_empty() {
        return Err(left("the user has no email address"));
    }
    if state.outranks_a_supplier(user) {
        return Err(left(OUTRANKS_MAIL));
    }
    check_not_expired(record)?;
    // Further codes would push out earlier ones.
    if !has_earlier && state.invitation_room(clock::now()) == 0 {
        return Err(left("too many pending invitations; try again after some are used"));
    }
    if !state.awaits_password(user) {
        check_usable(state, record)?;
    }
    let invitation = bulk_invitation(worker, state, user)?;
    // Undoing a resend would leave the user with no invitation.
    let end = UserStep::EndInvitation(Some(invitation.command.digest));
    let undo = (!has_earlier).then_some(Step::Change(user, end));
    let plan = Plan::of(invitation.command.clone(), undo);
    Ok(Plan { invitation: Some(invitation), ..plan })
}

/// The reason for which a user is left out.
pub(super) fn left(reason: &str) -> AdminError {
    AdminError::Conflict(reason.to_owned())
}
