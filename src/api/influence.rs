//! Whose sign-ins an operation can influence.
//!
//! Who controls a factor controls the account, and a wrong password can lock it. So each operation that
//! does more than read says how far it reaches, and each answer comes with a guard.

/// Whose sign-ins an operation can influence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Influence {
    /// Nobody's.
    Nobody,
    /// Only those of the caller, whom a session or a link identifies.
    Caller,
    /// It is a step of a sign-in. Its failures count and are logged like all others.
    SignIn,
    /// Those of the users whom it names. For a user with a role, it also needs `administrators.edit`. The
    /// audit log names the caller.
    NamedUsers,
    /// Everybody's, through something that they share, such as a directory, a provider or a policy. A
    /// greater role stays out of reach: see `core/src/access/own_factor.rs`.
    Everybody,
    /// It gives out secrets with which anybody's factors can be made. Only an owner's permissions allow it.
    Secrets,
}

impl Influence {
    /// Its name in the manual.
    pub fn name(self) -> &'static str {
        match self {
            Self::Nobody => "nobody",
            Self::Caller => "caller",
            Self::SignIn => "sign-in",
            Self::NamedUsers => "named users",
            Self::Everybody => "everybody",
            Self::Secrets => "secrets",
        }
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::state::State;

    use super::*;
    use crate::{Audience, Declaration, Permission, declarations};

    /// The names of the operations for which `is_wrong`.
    fn all_that(is_wrong: impl Fn(&Declaration) -> bool) -> Vec<&'static str> {
        declarations().iter().filter(|one| is_wrong(one)).map(|one| one.name).collect()
    }

    #[test]
    fn every_operation_that_does_more_than_read_says_whose_sign_ins_it_influences() {
        assert_eq!(all_that(|one| one.influence.is_some() == one.is_safe()), [""; 0]);
    }

    #[test]
    fn the_permission_of_an_operation_fits_its_influence() {
        let administrator = State::default().role("administrator").expect("it is built in");
        let fits = |one: &Declaration| match one.influence {
            None | Some(Influence::Nobody) => true,
            Some(Influence::Caller) => one.needs().is_none(),
            Some(Influence::SignIn) => {
                [Audience::Anybody, Audience::Needs(Permission::LogUsersIn)].contains(&one.audience)
            }
            Some(Influence::NamedUsers) => one.permissions().any(|it| !it.only_shows()),
            Some(Influence::Everybody) => {
                one.permissions().any(|it| !it.only_shows() && it != Permission::HelpUsers)
            }
            Some(Influence::Secrets) => one.permissions().any(|it| !administrator.contains(&it)),
        };
        assert_eq!(all_that(|one| !fits(one)), [""; 0]);
    }
}
