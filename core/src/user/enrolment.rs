//! Methods that users try before they count.
//!
//! A user who adds a phone or a token first shows that it works, by a login that lets nobody in: see
//! [`Asker::Trial`]. The entry that decides this login adds the method, and removes what it replaces.
//! Until then it blocks nothing. Nobody needs to tidy up: after a while it is forgotten.

use std::sync::Arc;

use crate::expiring::{Expiring, ExpiringTable, Index};
use crate::id::{AccessId, DeviceId, EnrolmentId, UserId};
use crate::limits::{ENROLMENTS_MAX, USER_ENROLMENTS_MAX};
use crate::login::attempt::Asker;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::user::activation::CodeDigest;
use crate::user::device::{Device, Kind};

/// A method that its user is trying.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Enrolment {
    /// The user.
    pub user: UserId,
    /// The session in which the user adds it.
    pub session: AccessId,
    /// The method, as it will be. `None`: no app has shown the code yet.
    pub method: Option<(DeviceId, Arc<Device>)>,
    /// The methods that it replaces.
    pub replaces: Arc<[DeviceId]>,
    /// The device, when it has worked and counts. Its user may not have heard of it yet.
    pub added: Option<DeviceId>,
    /// How often it has failed.
    pub failures: u32,
    /// When it is forgotten.
    pub until: Timestamp,
}

/// All methods that are being tried.
pub type Enrolments = ExpiringTable<(EnrolmentId, Arc<Enrolment>), EnrolmentIndex>;

/// The enrolments of each user and device.
#[derive(Clone, Default)]
pub struct EnrolmentIndex {
    by_user: OrdMap<(UserId, EnrolmentId), ()>,
    by_device: OrdMap<DeviceId, EnrolmentId>,
}

impl Expiring for (EnrolmentId, Arc<Enrolment>) {
    type Key = EnrolmentId;
    type Time = Timestamp;

    fn time_and_key(&self) -> (Timestamp, Self::Key) {
        (self.1.until, self.0)
    }
}

impl Index<(EnrolmentId, Arc<Enrolment>)> for EnrolmentIndex {
    fn insert(&mut self, (id, enrolment): &(EnrolmentId, Arc<Enrolment>)) {
        self.by_user.insert((enrolment.user, *id), ());
        if let Some((device, _)) = &enrolment.method {
            self.by_device.insert(*device, *id);
        }
    }

    fn remove(&mut self, (id, enrolment): &(EnrolmentId, Arc<Enrolment>)) {
        self.by_user.remove(&(enrolment.user, *id));
        if let Some((device, _)) = &enrolment.method {
            self.by_device.remove(device);
        }
    }
}

impl EnrolmentId {
    /// The enrolment of the app that will show the code with this digest.
    pub fn of_code(digest: &CodeDigest) -> Self {
        Self(std::array::from_fn(|at| digest.get(at).copied().unwrap_or_default()))
    }
}

impl Enrolments {
    /// The enrolment with this id, which may have ended.
    pub fn get(&self, id: EnrolmentId) -> Option<&Arc<Enrolment>> {
        self.record(&id).map(|(_, enrolment)| enrolment)
    }

    /// The enrolments of `user`.
    pub fn of_user(&self, user: UserId) -> impl Iterator<Item = (EnrolmentId, &Arc<Enrolment>)> {
        let all = self.index().by_user.range((user, EnrolmentId([0; 16]))..);
        let all = all.take_while(move |((whose, _), ())| *whose == user);
        all.filter_map(|(&(_, id), ())| Some((id, self.get(id)?)))
    }

    /// The enrolment of this device.
    pub fn of_device(&self, device: DeviceId) -> Option<(EnrolmentId, &Arc<Enrolment>)> {
        let id = *self.index().by_device.get(&device)?;
        Some((id, self.get(id)?))
    }

    /// Begins an enrolment. Forgets those that have ended at `now`, and those that end first if a user
    /// or the cluster has too many.
    pub(crate) fn begin(&mut self, id: EnrolmentId, enrolment: Enrolment, now: Timestamp) {
        let user = enrolment.user;
        self.put(id, enrolment);
        let of_user: Vec<_> = self.of_user(user).map(|(id, one)| (one.until, id)).collect();
        if of_user.len() > USER_ENROLMENTS_MAX
            && let Some((_, first)) = of_user.into_iter().filter(|(_, one)| *one != id).min()
        {
            self.take(first);
        }
        self.expire(now, ENROLMENTS_MAX);
    }

    /// Adds an enrolment, or changes it.
    pub(crate) fn put(&mut self, id: EnrolmentId, enrolment: Enrolment) {
        self.insert((id, Arc::new(enrolment)));
    }

    /// Ends an enrolment.
    pub(crate) fn take(&mut self, id: EnrolmentId) -> Option<Arc<Enrolment>> {
        self.remove(&id).map(|(_, enrolment)| enrolment)
    }

    /// Ends the enrolment of a token that was changed. Its copy would bring used passcodes back.
    pub(crate) fn end_of_device(&mut self, device: DeviceId) {
        if let Some((id, _)) = self.of_device(device) {
            self.take(id);
        }
    }

    /// Ends all enrolments of `user`.
    pub(crate) fn end_all_of(&mut self, user: UserId) {
        self.remove_all(self.of_user(user).map(|(id, _)| id).collect());
    }

    /// The device that is being tried, to change how its app is woken.
    pub(crate) fn device_mut(&mut self, device: DeviceId) -> Option<&mut Device> {
        let (id, _) = self.of_device(device)?;
        let (_, enrolment) = self.record_mut(&id)?;
        Arc::make_mut(enrolment).method.as_mut().map(|(_, device)| Arc::make_mut(device))
    }
}

impl State {
    /// The methods that users are trying.
    pub fn enrolments(&self) -> &Enrolments {
        &self.enrolments
    }

    /// The devices by which `user` may answer a request of `asker`: all, or the one that is being
    /// tried.
    pub fn devices_for<'a>(
        &'a self,
        asker: Asker,
        user: &'a User,
    ) -> impl Iterator<Item = (DeviceId, &'a Arc<Device>)> {
        let (held, tried) = match asker {
            Asker::Trial(id) => (&[][..], self.tried(id)),
            Asker::Client(_)
            | Asker::AdminTest
            | Asker::Event(_)
            | Asker::StepUp(_)
            | Asker::HelpDesk => (&user.devices[..], None),
        };
        held.iter().filter_map(|&id| Some((id, self.device(id)?))).chain(tried)
    }

    /// The device `id`, if a user may answer a request of `asker` by it.
    pub fn device_for(&self, asker: Asker, id: DeviceId) -> Option<&Arc<Device>> {
        match asker {
            Asker::Trial(trial) => {
                self.tried(trial).filter(|(tried, _)| *tried == id).map(|(_, device)| device)
            }
            Asker::Client(_)
            | Asker::AdminTest
            | Asker::Event(_)
            | Asker::StepUp(_)
            | Asker::HelpDesk => self.device(id),
        }
    }

    /// The app `id`, also if its user is only trying it.
    pub fn app(&self, id: DeviceId) -> Option<&Arc<Device>> {
        let tried = || self.tried(self.enrolments.of_device(id)?.0).map(|(_, device)| device);
        self.device(id).or_else(tried)
    }

    /// Who enrols an app by the code with this digest, if no app has shown it yet.
    pub fn enrols_app(&self, code: &CodeDigest, now: Timestamp) -> Option<UserId> {
        let enrolment = self.enrolments.get(EnrolmentId::of_code(code))?;
        let waits = enrolment.method.is_none() && enrolment.added.is_none();
        (waits && enrolment.until > now).then_some(enrolment.user)
    }

    /// The device of an enrolment, while it can still be added: as long as its session is open.
    fn tried(&self, id: EnrolmentId) -> Option<(DeviceId, &Arc<Device>)> {
        let enrolment = self.enrolments.get(id).filter(|one| one.until > self.time)?;
        let session = self.accesses.get(enrolment.session).filter(|one| one.is_open(self.time))?;
        // The password may not be enough any more: the user may have been invited since.
        if session.shown.is_none()
            && !self.password_enrols(enrolment.user, session)
            && !self.old_server_enrols(session)
        {
            return None;
        }
        let (device, tried) = enrolment.method.as_ref()?;
        // The user may have added other methods since.
        let is_app = matches!(tried.kind, Kind::App { .. });
        self.check_room(self.user(enrolment.user)?, is_app, &enrolment.replaces).ok()?;
        // A token may have been given to somebody else since.
        let is_free = self.device(*device).is_none_or(|token| token.user.is_none());
        is_free.then_some((*device, tried))
    }
}
