//! The ways in which somebody answers at a page, and which of them comes first.

use data_encoding::HEXLOWER;
use watchword_core::id::UserId;
use watchword_core::login::attempt::Acceptance;
use watchword_core::user::Method;

use crate::{ApiSignIns, Error};

/// A way to show the second factor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    /// One that can be somebody's default.
    Method(Method),
    /// A recovery code.
    Codes,
    /// The code of an invitation.
    Invitation,
    /// A temporary access pass.
    Pass,
    /// Answers to security questions.
    Questions,
}

impl Way {
    /// The ways that answer the question for a passcode, the usual one first. It costs nothing to ask
    /// for them.
    pub(super) const AT_HAND: [Self; 5] = [
        Self::Pass,
        Self::Method(Method::Passcode),
        Self::Method(Method::Passkey),
        Self::Invitation,
        Self::Codes,
    ];

    /// The way with this name.
    pub fn parse(name: &str) -> Option<Self> {
        let others = [Self::Codes, Self::Invitation, Self::Pass, Self::Questions];
        Method::ALL.map(Self::Method).into_iter().chain(others).find(|way| way.name() == name)
    }

    /// Its name, as [`ApiSignIns::ways`] has it.
    pub fn name(self) -> &'static str {
        match self {
            Self::Method(method) => method.name(),
            Self::Codes => "codes",
            Self::Invitation => "invitation",
            Self::Pass => "pass",
            Self::Questions => "questions",
        }
    }

    pub(super) fn is_at_hand(self) -> bool {
        Self::AT_HAND.contains(&self)
    }

    /// What a user types to be asked in this way.
    pub(super) fn word(self) -> &'static str {
        if self == Self::Questions { "?" } else { self.name() }
    }
}

impl ApiSignIns<'_> {
    /// What a browser keeps, so that `user` is next asked as now. `None`: this was no way for every
    /// day.
    pub(super) fn last_way(&self, user: UserId, by: Acceptance) -> Result<Option<String>, Error> {
        let method = match by {
            Acceptance::Passcode(_) => Method::Passcode,
            Acceptance::Approved(_) => Method::App,
            Acceptance::Called(_) => Method::Call,
            Acceptance::Texted(_) | Acceptance::Replied(_) => Method::Text,
            Acceptance::Passkey(_) | Acceptance::PasskeyAlone(_) => Method::Passkey,
            _ => return Ok(None),
        };
        Ok(Some(format!("{}.{}", method.name(), self.mark_of_default(user)?)))
    }

    /// The method that a browser has kept, if it is about `user`.
    pub(super) fn read_last_way(&self, user: UserId, kept: &str) -> Result<Option<Method>, Error> {
        let Some((name, mark)) = kept.split_once('.') else { return Ok(None) };
        Ok(if mark == self.mark_of_default(user)? { Method::parse(name) } else { None })
    }

    /// Differs for the next person at the same browser, and as soon as `user` has another default.
    fn mark_of_default(&self, user: UserId) -> Result<String, Error> {
        let default = self.decider.look(|state| state.user(user)?.method).map_or("", Method::name);
        let digest = self.keys.short_digest("last way", &[&user.0, default.as_bytes()]);
        Ok(HEXLOWER.encode(&digest.map_err(Error::Challenge)?))
    }
}
