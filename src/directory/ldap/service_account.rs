//! Whether the service account works, and when its password expires.
//!
//! Sign-ins share a connection that stays bound after the password has expired or changed. So only a
//! new bind shows what the next restart will find.

use std::sync::PoisonError;

use ldap3::{LdapResult, SearchEntry};
use tokio::time::Instant;
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_core::client::LookupAccount;
use watchword_core::directory::{Directory, Search};
use watchword_core::id::DirectoryId;
use watchword_core::login::attempt::Reason;
use watchword_core::time::Timestamp;

use super::read::fields::{time, windows_time};
use super::server::Server;
use super::{LdapDirectory, ServerError, password_policy, result_code};
use crate::{Answer, Directories, DirectoryClient};

/// Active Directory computes it from the policy that applies to the account (MS-ADTS section
/// 3.1.1.4.5.33).
const WINDOWS_EXPIRY: &str = "msDS-UserPasswordExpiryTimeComputed";
/// The same in FreeIPA.
const KERBEROS_EXPIRY: &str = "krbPasswordExpiration";

/// What a node knows about a directory's service account.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ServiceAccountStatus {
    /// Why its latest bind was rejected.
    pub rejection: Option<Reason>,
    /// When its password expires. `None`: never, or the directory does not say.
    pub password_expiry: Option<Timestamp>,
}

/// A bind of the service account.
#[derive(Clone)]
pub(super) struct AccountBind {
    pub(super) at: Instant,
    pub(super) result: LdapResult,
}

impl AccountBind {
    /// Why the server has rejected the account, if it has.
    pub(super) fn rejection(&self) -> Option<Reason> {
        match result_code::answer(&self.result)? {
            Answer::Wrong | Answer::Unknown => Some(Reason::PasswordWrong),
            Answer::Refused(reason) => Some(reason),
            Answer::Right | Answer::Asks | Answer::Uncheckable | Answer::Unanswered => None,
        }
    }
}

impl Directories {
    /// What sign-ins, syncs and [surveys](Self::survey) have shown with the present settings of
    /// `directory`. This asks no server.
    pub fn service_account(&self, id: DirectoryId, directory: &Directory) -> ServiceAccountStatus {
        let known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        match known.get(&id) {
            Some((revision, DirectoryClient::Ldap(client))) if *revision == directory.revision => {
                client.service_account()
            }
            _ => ServiceAccountStatus::default(),
        }
    }
}

impl LdapDirectory {
    fn service_account(&self) -> ServiceAccountStatus {
        let servers = self.locator.list().servers;
        let latest = servers.iter().filter_map(|it| it.account_bind()).max_by_key(|bind| bind.at);
        let password_expiry = *self.password_expiry.lock().unwrap_or_else(PoisonError::into_inner);
        ServiceAccountStatus {
            rejection: latest.and_then(|bind| bind.rejection()),
            password_expiry,
        }
    }

    /// Notes when the password expires, after `server` has accepted it.
    pub(super) async fn note_password_expiry(&self, server: &Server, search: &Search) {
        match self.read_password_expiry(server, search).await {
            Ok(expiry) => {
                *self.password_expiry.lock().unwrap_or_else(PoisonError::into_inner) = expiry;
            }
            Err(error) => {
                let (directory, error) = (&self.name, chain(&error));
                tracing::warn!(%directory, error, "cannot read when the service account password expires");
            }
        }
    }

    async fn read_password_expiry(
        &self,
        server: &Server,
        search: &Search,
    ) -> Result<Option<Timestamp>, ServerError> {
        let Some(account) = self.account(search) else { return Ok(None) };
        let left =
            server.account_bind().and_then(|it| password_policy::time_left(&it.result.ctrls));
        if let Some(left) = left {
            return Ok(Some(clock::now().plus_ms(clock::in_ms(left))));
        }
        let Some(LookupAccount::Entry { dn, .. }) = self.lookup_account(server, account.0).await?
        else {
            return Ok(None);
        };
        let entry = server.read(&dn, Some(account), &[WINDOWS_EXPIRY, KERBEROS_EXPIRY]).await?;
        Ok(entry.as_ref().and_then(password_expiry))
    }
}

fn password_expiry(entry: &SearchEntry) -> Option<Timestamp> {
    let second = windows_time(entry, WINDOWS_EXPIRY).or_else(|| time(entry, KERBEROS_EXPIRY))?;
    Some(Timestamp(second.saturating_mul(1_000)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_expiry_is_read_as_windows_and_freeipa_write_it() {
        // 2030-01-01T00:00:00Z.
        let end = Some(Timestamp(1_893_456_000_000));
        for (attribute, value, expected) in [
            (WINDOWS_EXPIRY, "135379296000000000", end),
            (WINDOWS_EXPIRY, "9223372036854775807", None),
            (KERBEROS_EXPIRY, "20300101000000Z", end),
        ] {
            let attrs = [(attribute.to_owned(), vec![value.to_owned()])].into();
            let entry = SearchEntry { dn: String::new(), attrs, bin_attrs: [].into() };
            assert_eq!(password_expiry(&entry), expected, "{value}");
        }
    }
}
