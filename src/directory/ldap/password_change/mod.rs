//! Changes a user's password at an LDAP server, with the old one.
//!
//! Active Directory has [its own way](windows). All others take the operation of RFC 3062.

mod windows;

use ldap3::LdapResult;
use ldap3::exop::PasswordModify;
use ldap3::result::ExopResult;
use watchword_core::directory::Bind;
use watchword_core::login::attempt::Reason;
use watchword_core::sync::DirectoryPreset;

use super::login_name::LoginName;
use super::result_code::{self, ResultText, code};
use super::server::Server;
use super::{LdapDirectory, ServerError, filled, password_policy};
use crate::{Answer, DirectoryError, NewPasswordError, PasswordReplacement};

/// How a change has ended.
type Changed = Result<(), NewPasswordError>;

impl LdapDirectory {
    /// Asks one server after the other. A read-only server refers to another, and is passed over.
    pub(crate) async fn change_password(
        &self,
        change: PasswordReplacement<'_>,
    ) -> Result<Changed, DirectoryError> {
        let servers = self.servers().await;
        self.ask_any(&servers, |server| self.change_at(server, change)).await
    }

    async fn change_at(
        &self,
        server: &Server,
        change: PasswordReplacement<'_>,
    ) -> Result<Changed, ServerError> {
        let Some(user) = LoginName::parse(change.name) else {
            return Ok(Err(NewPasswordError::Impossible));
        };
        let (dn, account) = match &self.bind {
            Bind::Template(template) => (filled(template, &user.bare), None),
            Bind::Search(search) => {
                let found = self.find(server, search, (&user, change.entry), false).await?;
                (found.map(|(dn, _)| dn), self.account(search))
            }
        };
        let Some(dn) = dn else { return Ok(Err(NewPasswordError::Impossible)) };
        let is_windows = match self.preset {
            Some(preset) => preset == DirectoryPreset::ActiveDirectory,
            None => *self.is_windows.get_or_try_init(|| self.names_a_domain(server)).await?,
        };
        match is_windows {
            true => server.change_unicode_password(&dn, account, change).await,
            false => server.modify_password(&dn, account, change).await,
        }
    }
}

impl Server {
    /// Binds as the user, who may do so after a reset and while grace logins are left. After that
    /// only `account` can ask for the change, if it may write passwords.
    async fn modify_password(
        &self,
        dn: &str,
        account: Option<(&str, &str)>,
        PasswordReplacement { old, new, .. }: PasswordReplacement<'_>,
    ) -> Result<Changed, ServerError> {
        let mut ldap = self.connect_as(None).await?;
        let bound = self.bind_on(&mut ldap, dn, old).await?;
        let user_id = match result_code::answer(&bound) {
            _ if bound.rc == code::SUCCESS => None,
            Some(Answer::Refused(Reason::PasswordExpired | Reason::PasswordMustChange))
                if account.is_some() =>
            {
                ldap = self.connect_as(account).await?;
                Some(dn)
            }
            Some(Answer::Wrong) => return Ok(Err(NewPasswordError::CurrentWrong)),
            _ => return self.refused_change(bound),
        };
        let modify = PasswordModify { user_id, old_pass: Some(old), new_pass: Some(new) };
        let modifying = ldap.with_controls(password_policy::request()).extended(modify);
        let ExopResult(_, result) = self.password_checked(modifying).await?;
        match (result.rc, password_policy::password_error(&result.ctrls)) {
            (code::SUCCESS, _) => Ok(Ok(())),
            (_, Some(error)) => Ok(Err(error)),
            (code::CONSTRAINT_VIOLATION, None) => {
                Ok(Err(error_in(&result.text).unwrap_or(NewPasswordError::NotAllowed)))
            }
            (_, None) => self.refused_change(result),
        }
    }

    /// The end of a change that was refused for another reason than the new password.
    fn refused_change(&self, result: LdapResult) -> Result<Changed, ServerError> {
        if matches!(result.rc, code::REFERRAL | code::BUSY | code::UNAVAILABLE) {
            return Err(self.unable(result));
        }
        // The user is only told to ask the help desk, so the help desk needs this.
        let (server, result) = (self.to_string(), ResultText(&result).to_string());
        tracing::warn!(server, result, "the directory does not let a user change the password");
        Ok(Err(NewPasswordError::Impossible))
    }
}

/// The broken rule that a server names in words, as Samba, 389 Directory Server and FreeIPA do.
fn error_in(text: &str) -> Option<NewPasswordError> {
    const WORDS: [(&[&str], NewPasswordError); 4] = [
        (&["too short", "characters long"], NewPasswordError::TooShort),
        (&["history", "already used", "reuse"], NewPasswordError::UsedBefore),
        (&["too young", "too soon", "minimum age"], NewPasswordError::TooRecent),
        (&["complexity", "quality", "syntax", "character classes"], NewPasswordError::TooSimple),
    ];
    let text = text.to_ascii_lowercase();
    let named = WORDS.iter().find(|(words, _)| words.iter().any(|word| text.contains(word)));
    named.map(|(_, error)| *error)
}
