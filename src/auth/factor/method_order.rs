//! The order in which a user who has typed no passcode is asked: app, call, SMS or passcode.

use std::collections::BTreeSet;
use std::vec;

use watchword_core::client::SecondFactor;
use watchword_core::id::DeviceId;
use watchword_core::login::access::front::Front;
use watchword_core::provider::Medium;
use watchword_core::user::Method;
use watchword_core::user::device::{Contact, Device};

use crate::request::login_context::LoginContext;

/// How a user who has typed no passcode is asked for the second factor.
pub(crate) enum Channel {
    /// In the apps.
    App,
    /// By a call.
    Call,
    /// By a text to this phone.
    Text(DeviceId),
    /// By a text to this phone, which is answered from there.
    Reply(DeviceId),
    /// Where the login is typed.
    Passcode,
}

impl LoginContext<'_> {
    /// Ways to ask for the second factor, best first: what was requested just now (`choice`), the
    /// user's preference, then the client's order. Ways that cannot work here are left out.
    pub(crate) fn channels(&self, choice: Option<Method>) -> vec::IntoIter<Channel> {
        let takes_challenge = self.request.takes_challenge();
        let front = self.front();
        let channels = self.methods(choice).into_iter().flat_map(|method| {
            let is_such = |device: &Device| {
                Method::of(device.factor()) == Some(method) && front.asks_for(device.input())
            };
            let devices = self.devices.iter().chain(&self.app_tokens);
            let devices = devices.filter(move |(_, device)| is_such(device));
            let mut channels: Vec<_> = devices
                .filter_map(|(id, device)| match method {
                    Method::App => Some(Channel::App),
                    Method::Call => {
                        self.provider_media.contains(&Medium::Call).then_some(Channel::Call)
                    }
                    Method::Text => {
                        let is_answered =
                            device.phone().is_some_and(|one| one.contact == Contact::Reply);
                        let channel =
                            if is_answered { Channel::Reply(*id) } else { Channel::Text(*id) };
                        self.provider_media.contains(&Medium::Text).then_some(channel)
                    }
                    // A passkey answers the question for a passcode.
                    Method::Passcode | Method::Passkey => Some(Channel::Passcode),
                })
                .collect();
            if method != Method::Text {
                // Only texts go to one phone at a time.
                channels.truncate(1);
            }
            channels.sort_by_key(|channel| self.has_lost(channel));
            channels
        });
        let mut channels: Vec<_> = channels.collect();
        // A second provider may succeed. Without one, other ways come first, unless the user asked
        // for a text.
        let has_another =
            self.provider_media.iter().filter(|one| **one == Medium::Text).count() > 1;
        if !has_another && choice != Some(Method::Text) {
            channels.sort_by_key(|channel| self.has_lost(channel));
        }
        let is_exempt = self.is_out_of_reach && self.request.policy.exemptions.undelivered;
        let has_codes = |device: &Device| device.codes().is_some_and(|codes| !codes.is_empty());
        let has_passkey =
            takes_challenge && self.devices.iter().any(|(_, device)| device.passkey().is_some());
        // Users type a recovery code, or that of an invitation, in place of a passcode. The login
        // asks for one only if it can ask for nothing else.
        let has_code = self.is_invited || self.devices.iter().any(|(_, device)| has_codes(device));
        let needs_code = has_code && !is_exempt && self.questions().is_none();
        if channels.is_empty() && takes_challenge && (needs_code || has_passkey) {
            channels.push(Channel::Passcode);
        }
        // A user who has a pass has probably lost what the login would ask for.
        if self.access_pass.is_some() && takes_challenge && choice.is_none() {
            channels.retain(|channel| !matches!(channel, Channel::Passcode));
            channels.insert(0, Channel::Passcode);
        }
        channels.into_iter()
    }

    /// What this request can ask for. It may differ from [`State::front`](watchword_core::State::front),
    /// which knows only the application's settings.
    fn front(&self) -> Front {
        if !self.request.takes_challenge() {
            Front::OneField
        } else if self.is_at_pages && self.request.is_polling {
            Front::Pages
        } else {
            Front::Prompts
        }
    }

    /// Whether the user has a passkey that this client cannot ask for, and nothing that shows a passcode.
    pub(crate) fn has_only_useless_passkey(&self) -> bool {
        !self.is_at_pages
            && self.access_pass.is_none()
            && self.app_tokens.is_empty()
            && self.devices.iter().all(|(_, device)| device.oath().is_none())
            && self.devices.iter().any(|(_, device)| device.passkey().is_some())
    }

    /// All methods, best first, whether the user has them or not.
    pub(crate) fn methods(&self, choice: Option<Method>) -> Vec<Method> {
        let order = match self.request.policy.second_factor_for(&self.user) {
            SecondFactor::Only(factors) => {
                factors.iter().filter_map(|factor| Method::of(*factor)).collect()
            }
            SecondFactor::None | SecondFactor::Any => with_passkey(self.settings.method_order()),
        };
        // A token's passcode is always one of the ways. It comes last if the order does not contain
        // it.
        let order = order.into_iter().chain([Method::Passcode]);
        let mut methods: Vec<_> = choice.into_iter().chain(self.user.method).chain(order).collect();
        let mut known = BTreeSet::new();
        methods.retain(|method| known.insert(method.name()));
        methods
    }

    /// Whether the latest text on this way did not arrive.
    fn has_lost(&self, channel: &Channel) -> bool {
        matches!(channel, Channel::Text(phone) | Channel::Reply(phone) if self.lost.contains(phone))
    }
}

/// The setting is for all clients, and most cannot ask for a passkey. Where one can, it comes before
/// calls, texts and passcodes: it costs nothing, and nobody can be talked out of it.
fn with_passkey(mut order: Vec<Method>) -> Vec<Method> {
    order.insert(usize::from(order.first() == Some(&Method::App)), Method::Passkey);
    order
}
