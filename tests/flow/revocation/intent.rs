//! What an act names: the rights that it may give or take, and those that must then stay away.

use watchword_core::id::{AccessId, UserId};
use watchword_core::time::Timestamp;

use super::right::{Credential, Right, Secret};

#[derive(Clone, Debug, Default)]
pub(super) struct Intent {
    pub(super) may_give: Vec<Scope>,
    pub(super) may_take: Vec<Scope>,
    pub(super) revokes: Vec<Revocation>,
    /// The revocations that it ends.
    pub(super) lifts: Vec<Cause>,
    /// Those that it ends only if an import has made them.
    pub(super) lifts_imported: Vec<Cause>,
    /// It ends all revocations of this author, as an undo or a revert does.
    pub(super) lifts_all_by: Option<Author>,
}

/// Rights that must stay away.
#[derive(Clone, Debug)]
pub(super) struct Revocation {
    pub(super) cause: Cause,
    pub(super) author: Author,
    /// The end that its author has given.
    pub(super) until: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Author {
    Host,
    Job(usize),
    Import(usize),
    /// The administrator whose changes are reverted.
    Intruder,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Cause {
    Disabled(UserId),
    /// The user's source has said so.
    Left(UserId),
    Blocked(UserId),
    Deleted(UserId),
    /// The end date has passed.
    Expired(UserId),
    /// The end date is some years away.
    Expiring(UserId),
    /// The user has left the group that may use this application.
    Outside(UserId, &'static str),
    /// The user has joined the group that may not use its token at this application.
    Restricted(UserId, &'static str),
    Unexempted(UserId, &'static str),
    Demoted(UserId, &'static str),
    /// This application no longer takes the users' tokens.
    Tightened(&'static str),
    TokenRevoked(Secret),
    ApiKeyRevoked(AccessId),
    SecretReplaced(Secret),
}

/// A set of rights.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Scope {
    Everything,
    /// All rights of the users whom no act has added.
    Strangers,
    User(UserId),
    At(UserId, &'static str),
    TokensAt(UserId, &'static str),
    PasswordAt(UserId, &'static str),
    Role(UserId, &'static str),
    AllTokensAt(&'static str),
    Token(Secret),
    ApiKey(AccessId),
    SharedSecret(Secret),
}

impl Intent {
    /// It may give and take this.
    pub(super) fn naming(scope: Scope) -> Self {
        Self { may_give: vec![scope.clone()], may_take: vec![scope], ..Self::default() }
    }

    pub(super) fn giving(scope: Scope) -> Self {
        Self { may_give: vec![scope], ..Self::default() }
    }

    pub(super) fn taking(scope: Scope) -> Self {
        Self { may_take: vec![scope], ..Self::default() }
    }

    pub(super) fn revoking(cause: Cause) -> Self {
        let revocation = Revocation { cause: cause.clone(), author: Author::Host, until: None };
        Self { revokes: vec![revocation], ..Self::taking(cause.scope()) }
    }

    pub(super) fn lifting(cause: Cause) -> Self {
        Self { lifts: vec![cause.clone()], ..Self::giving(cause.scope()) }
    }

    pub(super) fn and(mut self, other: Self) -> Self {
        self.may_give.extend(other.may_give);
        self.may_take.extend(other.may_take);
        self.revokes.extend(other.revokes);
        self.lifts.extend(other.lifts);
        self.lifts_imported.extend(other.lifts_imported);
        self.lifts_all_by = self.lifts_all_by.or(other.lifts_all_by);
        self
    }

    pub(super) fn by(mut self, author: Author) -> Self {
        for revocation in &mut self.revokes {
            revocation.author = author;
        }
        self
    }

    /// The same in a file, which gives back only what a file has taken.
    pub(super) fn imported(self) -> Self {
        Self { lifts: Vec::new(), lifts_imported: self.lifts, ..self }
    }

    /// What it takes to undo it.
    pub(super) fn undone(self, author: Author) -> Self {
        Self {
            may_give: self.may_take,
            may_take: self.may_give,
            lifts_all_by: Some(author),
            ..Self::default()
        }
    }
}

impl Cause {
    pub(super) fn user(&self) -> Option<UserId> {
        match self.scope() {
            Scope::User(user)
            | Scope::At(user, _)
            | Scope::TokensAt(user, _)
            | Scope::PasswordAt(user, _)
            | Scope::Role(user, _) => Some(user),
            _ => None,
        }
    }

    pub(super) fn scope(&self) -> Scope {
        match self.clone() {
            Self::Disabled(user)
            | Self::Left(user)
            | Self::Blocked(user)
            | Self::Deleted(user)
            | Self::Expired(user)
            | Self::Expiring(user) => Scope::User(user),
            Self::Outside(user, application) => Scope::At(user, application),
            Self::Restricted(user, application) => Scope::TokensAt(user, application),
            Self::Unexempted(user, application) => Scope::PasswordAt(user, application),
            Self::Demoted(user, role) => Scope::Role(user, role),
            Self::Tightened(application) => Scope::AllTokensAt(application),
            Self::TokenRevoked(key) => Scope::Token(key),
            Self::ApiKeyRevoked(key) => Scope::ApiKey(key),
            Self::SecretReplaced(secret) => Scope::SharedSecret(secret),
        }
    }
}

impl Scope {
    /// [`Self::Strangers`] has no right here, because only the judge knows who they are.
    pub(super) fn contains(&self, right: &Right) -> bool {
        if let Right::SignIn { user, application, with } = right {
            return self.contains_sign_in(*user, application, with);
        }
        match (self, right) {
            (Self::Everything, _) => true,
            (Self::User(named), Right::Role { user, .. }) => named == user,
            (Self::Role(named, name), Right::Role { user, role }) => named == user && name == role,
            (Self::Token(named), Right::Token(key)) => named == key,
            (Self::ApiKey(named), Right::ApiKey(key)) => named == key,
            (Self::SharedSecret(named), Right::SharedSecret(secret)) => named == secret,
            _ => false,
        }
    }

    fn contains_sign_in(&self, user: UserId, application: &str, with: &Credential) -> bool {
        let is_token = matches!(with, Credential::Token(_));
        match self {
            Self::Everything => true,
            Self::User(named) => *named == user,
            Self::At(named, at) => *named == user && *at == application,
            Self::TokensAt(named, at) => *named == user && *at == application && is_token,
            Self::PasswordAt(named, at) => {
                *named == user && *at == application && *with == Credential::Nothing
            }
            Self::AllTokensAt(at) => *at == application && is_token,
            Self::Token(named) => matches!(with, Credential::Token(key) if key == named),
            Self::Strangers | Self::Role(..) | Self::ApiKey(_) | Self::SharedSecret(_) => false,
        }
    }
}
