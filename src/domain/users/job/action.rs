//! The steps of bulk actions that need nothing but the state.
//!
//! Each proposes the command of the action for one user, whatever the user has already. It is left out only
//! if it would end something that is not there.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use watchword_admin_kit::Result;
use watchword_admin_kit::caller::read_modify_write::guarded;
use watchword_admin_kit::search::inventory::Activity;
use watchword_api::MethodType;
use watchword_base::clock;
use watchword_core::client::{ExemptionScope, UserExemption};
use watchword_core::command::{
    AddNote, AssignDevice, BlockUser, DeleteUser, DisconnectUser, EndSessions, ExemptUser,
    ForgetBrowsers, GrantBypass, HoldUser, RecordVersion, RemoveNote, RestoreUser,
    RevokeAccessPass, RevokeDevice, UnblockUser, UnlinkUser,
};
use watchword_core::id::{ClientId, DeviceId, UserId};
use watchword_core::limits::TIME_AHEAD_MS;
use watchword_core::time::Timestamp;
use watchword_core::user::device::Device;
use watchword_core::user::method_kind::MethodKind;
use watchword_core::user::{User, UserEntry};
use watchword_core::{Command, State};

use super::step::{Plan, Step, UserStep, left};
use crate::user::help_desk::needs_unblocking;

/// What is done to one user.
#[derive(Clone, Serialize, Deserialize)]
pub enum Action {
    Block {
        reason: String,
        until: Option<Timestamp>,
    },
    /// `only`: no block but one with this reason.
    Unblock {
        reason: String,
        only: Option<String>,
    },
    /// Undoes a block with the reason `only`, which has replaced this one.
    RestoreBlock {
        only: String,
        reason: String,
        until: Option<Timestamp>,
    },
    Bypass {
        reason: String,
    },
    RevokePass,
    SignOut,
    Disconnect,
    ForgetBrowsers,
    RemoveMethod {
        device: DeviceId,
        rule: Removal,
    },
    /// Gives a hardware token back, if it is still in stock.
    AssignToken(DeviceId),
    AddNote(String),
    /// The latest note with this text.
    RemoveNote(String),
    Hold(String),
    /// No hold but one with this reason, if there is one.
    Release(Option<String>),
    Exempt {
        client: ClientId,
        reason: String,
        until: Option<Timestamp>,
        /// The cluster's time when `until` was read. No correction of the time reaches a job.
        #[serde(default)]
        planned: Timestamp,
    },
    /// `only`: no exemption but one with this reason.
    Unexempt {
        client: ClientId,
        only: Option<String>,
    },
    Unlink,
    Delete,
}

/// Which methods to remove.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Removal {
    pub(super) method: Option<MethodType>,
    pub(super) unused_days: Option<u16>,
    pub outdated: bool,
    pub(super) including_last: bool,
}

impl Removal {
    /// The methods of `user` that it covers.
    pub fn devices(self, state: &State, activity: &Activity, user: &User) -> Vec<DeviceId> {
        let now = clock::now().max(state.time());
        let covers = |id: DeviceId, device: &Device| {
            MethodKind::of(device).is_some_and(|kind| {
                let mut campaigns = state.campaigns().filter(|(_, it)| it.covers(user));
                self.method.is_none_or(|it| it == kind.into())
                    && (!self.outdated || campaigns.any(|(_, it)| it.ends(kind, device.created)))
            }) && self.unused_days.is_none_or(|days| activity.is_unused((id, device), days, now))
        };
        state
            .devices_of(user)
            .filter(|(id, device)| covers(*id, device))
            .map(|(id, _)| id)
            .collect()
    }
}

impl fmt::Display for Removal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.method.map_or("any method", MethodType::label))?;
        if let Some(days) = self.unused_days {
            let unit = if days == 1 { "day" } else { "days" };
            write!(f, ", if unused for more than {days} {unit}")?;
        }
        if self.outdated {
            f.write_str(", if a campaign replaces or retires it")?;
        }
        let last = if self.including_last { "including" } else { "except" };
        write!(f, ", {last} a user's last method")
    }
}

impl Action {
    /// What it does to `user` for the administrator `by`. `None`: there is nothing to do.
    pub fn plan(
        &self,
        state: &State,
        (user, record): UserEntry<'_>,
        by: Arc<str>,
    ) -> Result<Option<Plan>> {
        let now = clock::now().max(state.time());
        let undone_by = |command: Command, undo: Self| {
            Some(Plan::of(command, [Step::Change(user, UserStep::Act(undo))]))
        };
        let lasting = |command: Command| Some(Plan::of(command, []));
        let if_unchanged = |command| guarded(RecordVersion::user(state, user), command);
        let is_meant =
            |only: &Option<String>, text: &str| only.as_ref().is_none_or(|it| it == text);
        let exemption = |client| {
            let mut all = state.exemptions_of(user).filter(|(_, it)| it.lasts(now));
            all.find(|(scope, _)| *scope == ExemptionScope::Client(client)).map(|(_, it)| it)
        };
        let restoring = |client: ClientId, old: &UserExemption| Self::Exempt {
            client,
            reason: old.reason.to_string(),
            until: old.until,
            planned: now,
        };
        Ok(match self {
            Self::Block { until, .. } | Self::Exempt { until, .. }
                if until.is_some_and(|it| it <= now) =>
            {
                None
            }
            Self::Block { reason, until } => {
                let for_ms = until.map(|until| until.ms_since(now));
                let block = BlockUser { user, reason: reason.as_str().into(), by, for_ms };
                let block = state.without_shortening(block, now);
                let only = block.reason.to_string();
                let undo = match record.block_at(now) {
                    Some(old) => Self::RestoreBlock {
                        only,
                        reason: old.reason.to_string(),
                        until: old.until,
                    },
                    None => Self::Unblock { reason: String::new(), only: Some(only) },
                };
                undone_by(if_unchanged(block.into()), undo)
            }
            Self::RestoreBlock { only, .. }
                if record.block_at(now).is_none_or(|block| *block.reason != **only) =>
            {
                None
            }
            Self::RestoreBlock { until: Some(until), .. } if *until <= now => {
                lasting(if_unchanged(UnblockUser { user, reason: "".into(), by }.into()))
            }
            Self::RestoreBlock { reason, until, .. } => {
                let for_ms = until.map(|until| until.ms_since(now));
                lasting(if_unchanged(
                    BlockUser { user, reason: reason.as_str().into(), by, for_ms }.into(),
                ))
            }
            Self::Unblock { reason, only } => {
                let command =
                    if_unchanged(UnblockUser { user, reason: reason.as_str().into(), by }.into());
                match record.block_at(now) {
                    Some(block) if is_meant(only, &block.reason) => undone_by(
                        command,
                        Self::Block { reason: block.reason.to_string(), until: block.until },
                    ),
                    None if only.is_none() && needs_unblocking(state, (user, record), now) => {
                        lasting(command)
                    }
                    Some(_) | None => None,
                }
            }
            Self::Bypass { reason } => {
                let for_ms = state.settings().bypass_seconds() * 1000;
                let command = GrantBypass { user, reason: reason.as_str().into(), by, for_ms };
                Some(Plan::of(command, [Step::Change(user, UserStep::EndBypass)]))
            }
            Self::RevokePass => state
                .unexpired_pass(user, now)
                .and_then(|_| lasting(RevokeAccessPass { user }.into())),
            Self::SignOut => lasting(EndSessions { user }.into()),
            Self::Disconnect => state
                .gateways()
                .sessions
                .of(user)
                .next()
                .and_then(|_| lasting(DisconnectUser { user }.into())),
            Self::ForgetBrowsers => {
                let command = ForgetBrowsers { user, browser: None };
                state.browsers_of(user, now).next().and_then(|_| lasting(command.into()))
            }
            &Self::RemoveMethod { device, rule } => {
                remove_method(state, (user, record), device, rule)?
            }
            &Self::AssignToken(device) => {
                if state.device(device).is_none_or(|token| token.user.is_some_and(|it| it != user))
                {
                    return Err(left("the hardware token is no longer in stock"));
                }
                lasting(AssignDevice { device, user: Some(user) }.into())
            }
            Self::AddNote(text) => undone_by(
                AddNote { user, text: text.as_str().into(), by }.into(),
                Self::RemoveNote(text.clone()),
            ),
            Self::RemoveNote(text) => {
                let note = state.notes(user).iter().rfind(|note| *note.text == **text);
                note.and_then(|note| lasting(RemoveNote { user, number: note.number }.into()))
            }
            Self::Hold(reason) => {
                let command = HoldUser { user, reason: Some(reason.as_str().into()), by };
                let undo = match state.deletion_hold(user) {
                    Some(old) => Self::Hold(old.text.to_string()),
                    None => Self::Release(Some(reason.clone())),
                };
                undone_by(command.into(), undo)
            }
            Self::Release(only) => {
                state.deletion_hold(user).filter(|it| is_meant(only, &it.text)).and_then(|hold| {
                    undone_by(
                        HoldUser { user, reason: None, by }.into(),
                        Self::Hold(hold.text.to_string()),
                    )
                })
            }
            Self::Exempt { until: Some(until), planned, .. }
                if until.is_duration_end() && planned.ms_since(now) > TIME_AHEAD_MS =>
            {
                return Err(left(
                    "the clock was corrected after this exemption's duration began; create the \
                     exemption again",
                ));
            }
            &Self::Exempt { client, ref reason, until, planned: _ } => {
                // The earlier exemption may have expired by the time of an undo, so this one ends first.
                let mut undo = vec![Self::Unexempt { client, only: Some(reason.clone()) }];
                if let Some(old) = exemption(client) {
                    undo.push(restoring(client, old));
                }
                let exemption = Some(UserExemption { until, reason: reason.as_str().into(), by });
                let command = ExemptUser { user, scope: ExemptionScope::Client(client), exemption };
                Some(Plan::of(
                    command,
                    undo.into_iter().map(|it| Step::Change(user, UserStep::Act(it))),
                ))
            }
            &Self::Unexempt { client, ref only } => {
                exemption(client).filter(|it| is_meant(only, &it.reason)).and_then(|old| {
                    let command =
                        ExemptUser { user, scope: ExemptionScope::Client(client), exemption: None };
                    undone_by(command.into(), restoring(client, old))
                })
            }
            Self::Unlink => record.link.as_ref().and_then(|_| lasting(UnlinkUser { user }.into())),
            Self::Delete => Some(Plan::of(DeleteUser { user }, [Step::Restore(user)])),
        })
    }

    /// Whether it would end the session in which an administrator does it to their own account.
    pub(super) fn signs_out(&self) -> bool {
        matches!(
            self,
            Self::Block { .. } | Self::SignOut | Self::RemoveMethod { .. } | Self::Delete
        )
    }
}

fn remove_method(
    state: &State,
    (user, record): UserEntry<'_>,
    device: DeviceId,
    rule: Removal,
) -> Result<Option<Plan>> {
    // The user may have used or removed it since the job was prepared.
    if !rule.devices(state, &Activity::of(state), record).contains(&device) {
        return Ok(None);
    }
    if state.method_kinds(record).count() == 1 && !rule.including_last {
        return Err(left("the user's last method is kept"));
    }
    Ok(Some(if state.device(device).is_some_and(|token| !token.serial.is_empty()) {
        let undo = Step::Change(user, UserStep::Act(Action::AssignToken(device)));
        Plan::of(AssignDevice { device, user: None }, [undo])
    } else {
        Plan::of(RevokeDevice { device }, [])
    }))
}

/// What undoes the deletion of `user`. `None`: the user is back already.
pub(super) fn restore(state: &State, user: UserId) -> Option<Plan> {
    state.user(user).is_none().then(|| Plan::of(RestoreUser { user, name: None }, []))
}
