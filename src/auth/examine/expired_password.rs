//! A password that is right, but must be changed.
//!
//! At the nodes' own pages the login goes on to its second factor, and then asks for a new password.
//! A Windows logon continues too, and Windows asks. Everywhere else it is refused at once, so that nobody
//! is called or texted in vain.

use watchword_core::client::SecondFactor;
use watchword_core::command::FirstProof;
use watchword_core::directory::Directory;
use watchword_core::id::DirectoryId;
use watchword_core::login::attempt::Reason;
use watchword_directory::{Answer, Reply, changes_passwords};

use crate::request::login_context::LoginContext;
use crate::{Request, Verifier};

impl Verifier {
    /// What a directory's `reply` means for the login, and its proof if that is a right password.
    pub(super) fn directory_finding(
        &self,
        request: &Request,
        (id, directory): (DirectoryId, &Directory),
        reply: &Reply,
    ) -> (Answer, FirstProof) {
        let revision = directory.revision;
        if request.is_windows_logon && reply.windows_may_allow {
            request.trace_step(format_args!(
                "primary authentication: the password is correct, and Windows will decide"
            ));
            return (Answer::Right, FirstProof::Directory { directory: id, revision });
        }
        let is_reset = match reply.answer {
            Answer::Refused(Reason::PasswordMustChange) => Some(true),
            Answer::Refused(Reason::PasswordExpired) => Some(false),
            // After the last grace login, its user could no longer change it.
            Answer::Right if reply.is_grace => Some(false),
            _ => None,
        };
        match is_reset.filter(|_| changes_passwords(directory) && self.renews_passwords(request)) {
            Some(is_reset) => {
                (Answer::Right, FirstProof::Expired { directory: id, revision, is_reset })
            }
            None => (reply.answer, FirstProof::Directory { directory: id, revision }),
        }
    }

    /// Why the password `first` is refused, unless it is good or this login can change it.
    pub(super) fn unrenewable_password(
        &self,
        context: &LoginContext<'_>,
        first: FirstProof,
    ) -> Option<Reason> {
        let LoginContext { request, id, user, .. } = context;
        let reason = self.decider.look(|state| state.password_expiry(*id, first))?;
        request.trace_step(format_args!(
            "primary authentication: the password is correct, but cannot be used: {reason}"
        ));
        let can_prove = user.devices.is_empty()
            || *request.policy.second_factor_for(user) != SecondFactor::None;
        (!can_prove || !self.renews_passwords(request)).then_some(reason)
    }

    /// Whether nothing replaces the second factor, because the login will change the password.
    pub(super) fn guards_new_password(
        &self,
        context: &LoginContext<'_>,
        first: FirstProof,
    ) -> bool {
        !context.user.devices.is_empty()
            && self.decider.look(|state| state.password_expiry(context.id, first)).is_some()
    }

    fn renews_passwords(&self, request: &Request) -> bool {
        request.asker.is_login() && self.decider.look(|state| state.is_at_pages(request.asker))
    }
}
