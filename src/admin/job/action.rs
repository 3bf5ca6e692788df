//! The steps of bulk actions that need nothing but the state.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use watchword_api::MethodType;
use watchword_base::clock;
use watchword_core::client::{ExemptionScope, UserExemption};
use watchword_core::command::{
    AddNote, AssignDevice, BlockUser, DeleteUser, DisconnectUser, EndSessions, ExemptUser,
    ForgetBrowsers, GrantBypass, HoldUser, RemoveNote, RestoreUser, RevokeAccessPass, RevokeDevice,
    UnblockUser, UnlinkUser,
};
use watchword_core::id::{ClientId, DeviceId, UserId};
use watchword_core::time::Timestamp;
use watchword_core::user::device::Device;
use watchword_core::user::method_kind::MethodKind;
use watchword_core::user::{User, UserEntry};
use watchword_core::{Command, State};

use super::step::{Plan, Step, UserStep, left};
use crate::AdminError;
use crate::search::Activity;

/// What is done to one user.
#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Action {
    Block {
        reason: String,
        until: Option<Timestamp>,
    },
    /// `only`: no block but one with this reason.
    Unblock {
        reason: String,
        only: Option<String>,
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
pub(super) struct Removal {
    pub(super) method: Option<MethodType>,
    pub(super) unused_days: Option<u16>,
    pub(super) outdated: bool,
    pub(super) including_last: bool,
}

impl Removal {
    /// The methods of `user` that it covers.
    pub(super) fn devices(self, state: &State, activity: &Activity, user: &User) -> Vec<DeviceId> {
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

impl Action {
    /// What it does to `user` for the administrator `by`. `None`: there is nothing to do.
    pub(super) fn plan(
        &self,
        state: &State,
        (user, record): UserEntry<'_>,
        by: Arc<str>,
    ) -> Result<Option<Plan>, AdminError> {
        let now = clock::now().max(state.time());
        let undone_by = |command: Command, undo: Self| {
            Some(Plan::of(command, [Step::Change(user, UserStep::Act(undo))]))
        };
        let lasting = |command: Command| Some(Plan::of(command, []));
        let is_meant =
            |only: &Option<String>, text: &str| only.as_ref().is_none_or(|it| it == text);
        let exemption = |client| {
            let mut all = state.exemptions_of(user).filter(|(_, it)| it.lasts(now));
            all.find(|(scope, _)| *scope == ExemptionScope::Client(client)).map(|(_, it)| it)
        };
        Ok(match self {
            Self::Block { until, .. } | Self::Exempt { until, .. }
                if until.is_some_and(|it| it <= now) =>
            {
                None
            }
            Self::Block { .. } if record.block_at(now).is_some() => None,
            Self::Block { reason, until } => {
                let for_ms = until.map(|until| until.ms_since(now));
                let undo = Self::Unblock { reason: String::new(), only: Some(reason.clone()) };
                undone_by(
                    BlockUser { user, reason: reason.as_str().into(), by, for_ms }.into(),
                    undo,
                )
            }
            Self::Unblock { reason, only } => {
                record.block_at(now).filter(|it| is_meant(only, &it.reason)).and_then(|block| {
                    let undo = Self::Block { reason: block.reason.to_string(), until: block.until };
                    undone_by(UnblockUser { user, reason: reason.as_str().into(), by }.into(), undo)
                })
            }
            Self::Bypass { .. } if record.bypass_at(now).is_some() => None,
            Self::Bypass { reason } => {
                let for_ms = state.settings().bypass_seconds() * 1000;
                let command = GrantBypass { user, reason: reason.as_str().into(), by, for_ms };
                Some(Plan::of(command, [Step::Change(user, UserStep::EndBypass)]))
            }
            Self::RevokePass => {
                state.access_pass(user, now).and_then(|_| lasting(RevokeAccessPass { user }.into()))
            }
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
            Self::AddNote(text)
                if state.notes(user).last().is_some_and(|it| *it.text == **text) =>
            {
                None
            }
            Self::AddNote(text) => undone_by(
                AddNote { user, text: text.as_str().into(), by }.into(),
                Self::RemoveNote(text.clone()),
            ),
            Self::RemoveNote(text) => {
                let note = state.notes(user).iter().rfind(|note| *note.text == **text);
                note.and_then(|note| lasting(RemoveNote { user, number: note.number }.into()))
            }
            Self::Hold(_) if state.deletion_hold(user).is_some() => None,
            Self::Hold(reason) => {
                let command = HoldUser { user, reason: Some(reason.as_str().into()), by };
                undone_by(command.into(), Self::Release(Some(reason.clone())))
            }
            Self::Release(only) => {
                state.deletion_hold(user).filter(|it| is_meant(only, &it.text)).and_then(|hold| {
                    undone_by(
                        HoldUser { user, reason: None, by }.into(),
                        Self::Hold(hold.text.to_string()),
                    )
                })
            }
            &Self::Exempt { client, .. } if exemption(client).is_some() => None,
            &Self::Exempt { client, ref reason, until } => {
                let exemption = Some(UserExemption { until, reason: reason.as_str().into(), by });
                let command = ExemptUser { user, scope: ExemptionScope::Client(client), exemption };
                undone_by(command.into(), Self::Unexempt { client, only: Some(reason.clone()) })
            }
            &Self::Unexempt { client, ref only } => {
                exemption(client).filter(|it| is_meant(only, &it.reason)).and_then(|old| {
                    let command =
                        ExemptUser { user, scope: ExemptionScope::Client(client), exemption: None };
                    undone_by(
                        command.into(),
                        Self::Exempt { client, reason: old.reason.to_string(), until: old.until },
                    )
                })
            }
            Self::Unlink => record.link.as_ref().and_then(|_| lasting(UnlinkUser { user }.into())),
            Self::Delete => {
                let undo = state.rules().keeps_deleted_users.then_some(Step::Restore(user));
                Some(Plan::of(DeleteUser { user }, undo))
            }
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
) -> Result<Option<Plan>, AdminError> {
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
