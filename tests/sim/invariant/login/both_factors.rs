//! No login is accepted without both factors: a right password, if the node checks it, and a right
//! passcode, an approval or a bypass.

use crate::history::{ChangeRequest, PasscodeEntry};
use crate::invariant::{Invariant, Moment};

pub(crate) struct BothFactors;

impl Invariant for BothFactors {
    fn name(&self) -> &'static str {
        "no accept without both factors"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        for number in moment.accepted() {
            let login = &moment.history.logins[number];
            let stands_in = || {
                let changes = &moment.history.changes;
                changes.iter().any(|change| match change.wish {
                    ChangeRequest::Bypass(person)
                    | ChangeRequest::Answer { person, approves: true, .. } => {
                        person == login.person
                    }
                    _ => false,
                })
            };
            let second = match login.typed {
                PasscodeEntry::Right(_) => true,
                PasscodeEntry::Wrong => false,
                PasscodeEntry::Nothing => stands_in(),
            };
            if login.password == Some(false) || !second {
                return Err(format!(
                    "login {number} of {} was accepted with password {:?} and passcode {:?}",
                    moment.history.name(login),
                    login.password,
                    login.typed
                ));
            }
        }
        Ok(())
    }
}
