//! What a request shows before its password, and the passwords that were wrong before. Both matter only
//! while somebody is failing to sign in as the user.

use watchword_core::client::Source;
use watchword_core::command::Typed;
use watchword_core::directory::DirectoryKind;
use watchword_core::factor::recovery::RecoveryCode;
use watchword_core::login::lockout::PasswordMark;
use watchword_core::login::lockout::admission::Entrance;
use watchword_core::user::recovery::AccessPass;

use crate::reply::challenge::{ChallengeToken, challenged_client};
use crate::request::login_context::LoginContext;
use crate::{Credential, Error, Verifier};

impl Verifier {
    /// Finds out which locks do not apply to this request.
    pub(super) fn note_entrance(&self, context: &LoginContext<'_>) -> Result<(), Error> {
        let LoginContext { request, user, .. } = context;
        let is_clear = user.password_lockout.is_clear() && user.passcode_lockout.is_clear();
        if is_clear {
            return Ok(());
        }
        let has_first = || {
            let token = request.challenge.as_ref();
            let token = token
                .and_then(|it| ChallengeToken::open(&self.keys, challenged_client(request), it));
            // A directory's question may be for a password.
            let is_ours =
                matches!(token, Some(ChallengeToken::Pending(_) | ChallengeToken::Alias { .. }));
            is_ours || (request.challenge.is_none() && request.first_shown.is_some())
        };
        request.observed().entrance = if self.factors.has_fresh_passkey(context)? {
            if request.passkey_alone().is_some() {
                Entrance::Proven
            } else {
                Entrance::PasskeyAndPassword
            }
        } else if has_first() {
            Entrance::Session
        } else if self.comes_with_pass(context) {
            Entrance::AccessPass
        } else {
            Entrance::Password
        };
        Ok(())
    }

    /// Whether the user's temporary access pass follows the password in the same field.
    fn comes_with_pass(&self, context: &LoginContext<'_>) -> bool {
        let Credential::Typed(typed) = &context.request.credential else { return false };
        let Some(pass) = context.access_pass else { return false };
        let behind = context.separated(typed).and_then(|split| split.passcode);
        let code = behind.and_then(|behind| RecoveryCode::parse(&String::from_utf8_lossy(&behind)));
        code.is_some_and(|code| AccessPass::digest_of(&code, context.id) == pass)
    }

    /// Whether the request has a wrong password that was counted a moment ago. A directory would count it again.
    pub(super) fn repeats_wrong_password(&self, context: &LoginContext<'_>) -> Result<bool, Error> {
        let lockout = &context.user.password_lockout;
        if lockout.is_clear() {
            return Ok(false);
        }
        let limits = context.settings.password_limits();
        let mark = self.password_mark(context)?;
        Ok(mark.is_some_and(|mark| lockout.has_counted(mark, context.now, limits)))
    }

    /// Notes what `apply` needs to count a wrong password.
    pub(super) fn note_wrong_password(&self, context: &LoginContext<'_>) -> Result<(), Error> {
        if let Credential::Response { .. } = context.request.credential {
            context.note_typed(Typed::Response);
        } else if let Some(mark) = self.password_mark(context)? {
            let request = context.request;
            let was_passed_on = !request.directory_answers.is_empty()
                || request.directory_bind().is_some_and(|bind| bind.answer().is_some());
            let typed = if was_passed_on { Typed::DirectoryPassword } else { Typed::Password };
            context.note_typed(typed(mark));
        }
        Ok(())
    }

    /// Equal for requests that ask the same sources about the same text. `None`: the same text may be right
    /// the next time, because a RADIUS server also rejects for other reasons, or has not answered.
    fn password_mark(&self, context: &LoginContext<'_>) -> Result<Option<PasswordMark>, Error> {
        let request = context.request;
        let Credential::Typed(typed) = &request.credential else { return Ok(None) };
        let is_doubtful = request.challenge.is_some()
            || context.old_server.is_some()
            || request.directory_answers.is_unanswered();
        if is_doubtful {
            return Ok(None);
        }
        let mut asked = vec![request.policy.passcode_input as u8];
        for source in context.sources {
            let revision = match source {
                Source::Local => 0,
                Source::Directory(id) => match context.directory(*id) {
                    Some(it) if !matches!(it.kind, DirectoryKind::Radius(_)) => it.revision,
                    _ => return Ok(None),
                },
            };
            asked.extend(revision.to_be_bytes());
        }
        // The directory may accept a password that is not the stored one.
        asked.extend(context.emergency_password.iter().flat_map(|it| it.serial.to_be_bytes()));
        // Each saved `password,passcode` has another passcode, but a directory sees only the password.
        let is_split = context.user.password.is_none() && context.demands_second_factor();
        let split = if is_split { context.separated(typed) } else { None };
        // The same text without a separator may have been read in another way, so its mark differs.
        let (purpose, password) = match &split {
            Some(split) => ("wrong password before a separator", &split.password),
            None => ("wrong password", typed),
        };
        let digest = self.keys.short_digest(purpose, &[&context.id.0, &asked, password]);
        Ok(digest.map_err(Error::Challenge)?.first_chunk().copied())
    }
}
