//! Enrols an app.

use std::sync::Arc;

use super::ownership::{distinct_label, hand_over, replace_devices};
use super::trial::connect_app;
use crate::command::audit::{Subject, own_tracer, record_traced_own_change};
use crate::command::refusal::check_text;
use crate::command::{Apply, Moment, Refusal, Text};
use crate::format::Fields;
use crate::history::event::{BY_USER, UserEventKind};
use crate::id::DeviceId;
use crate::state::State;
use crate::user::activation::CodeDigest;
use crate::user::device::{Device, Kind, PublicKey};
use crate::user::notice::NoticeAuthor;

/// Enrols an app that shows an activation code. The code is used up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActivateApp {
    /// Digest of the code.
    pub digest: CodeDigest,
    /// A digest of the code and the key, so that a repeated command enrols the same device.
    pub device: DeviceId,
    /// The name of the phone.
    pub label: Arc<str>,
    /// The app's own key.
    pub public_key: PublicKey,
}

impl Apply for ActivateApp {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        check_text(&self.label, false, Text::Label)?;
        if let Some(there) = state.app(self.device) {
            // The proposer repeats the command because it has not learned the outcome of the first one.
            let key = &self.public_key;
            let is_same = matches!(&there.kind, Kind::App { public_key, .. } if public_key == key);
            return if is_same { Ok(()) } else { Err(Refusal::IdTaken) };
        }
        let enrols = state.enrols_app(&self.digest, at.now);
        let invited = state.activations.get(&self.digest, at.now);
        let invited = invited.filter(|it| !state.is_portal_only(it, at.now)).map(|it| it.user);
        let user = enrols.or(invited).ok_or(Refusal::ActivationUnknown)?;
        let kind = Kind::App { public_key: self.public_key.clone(), push: None };
        let (label, serial) = (self.label.clone(), Arc::default());
        let device = Device {
            user: Some(user),
            serial,
            label,
            kind,
            created: at.now,
            exported: None,
            token: None,
            issuer: None,
            origin: None,
            imported: None,
            enrolled_by: None,
        };
        if enrols.is_some() {
            connect_app(state, &self.digest, (self.device, device));
            return Ok(());
        }
        let (subject, before) =
            (Subject::device_of(state, user, self.device), Fields::new(state.format()));
        let old = state.activations.get(&self.digest, at.now).and_then(|invited| invited.replaces);
        let account = state.account(user).ok_or(Refusal::UserUnknown)?;
        let voucher = state.invitation_voucher(user);
        let tracer = own_tracer(state, user, None);
        let label = distinct_label(state, user, &device, old);
        hand_over(state, self.device, Device { label, ..device })?;
        state.note_enrolled_by(self.device, voucher);
        replace_devices(state, at, user, old.as_slice(), None);
        state.activations.forget(&self.digest);
        record_traced_own_change(state, at, user, "device.add", subject, &before, tracer);
        // The issuer has seen the code, and so has anybody who has read the mail.
        state.announce_change(at.index, &account, NoticeAuthor::Invited);
        state.record_event(
            at.now,
            user,
            &BY_USER.into(),
            UserEventKind::AppEnrolled { label: self.label.clone() },
        );
        Ok(())
    }
}
