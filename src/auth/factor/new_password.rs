//! New local passwords: which ones a user may choose, and how they are stored.

use watchword_core::command::NewPassword;
use watchword_core::factor::PASSWORD_BYTES;
use watchword_core::id::UserId;
use watchword_core::normalize::{composed, plain};
use watchword_core::user::{Password, Profile, User};
use watchword_directory::NewPasswordError;
use watchword_keys::Owner;
use watchword_radius::mschap::NtHash;
use zeroize::Zeroizing;

use crate::factor::credential_split::password_forms;
use crate::{Error, Factors, PasswordOwner, hash_password};

impl Factors {
    /// Hashes and seals a password for the log; the NT hash too, if it is for MS-CHAPv2.
    ///
    /// # Errors
    /// When it cannot be hashed or sealed.
    pub async fn hashed_password(
        &self,
        user: UserId,
        password: &str,
        mschap: bool,
    ) -> Result<NewPassword, Error> {
        // Devices make their responses from the password as the user types it.
        let nt_hash = mschap.then(|| NtHash::of(&Zeroizing::new(composed(password))));
        let meant = Zeroizing::new(plain(password));
        let hash = watchword_cluster::off_thread(move || hash_password(meant.as_bytes())).await;
        let hash = hash.ok().and_then(Result::ok).ok_or(Error::Password)?;
        let seal = |owner, hash: &[u8]| self.keys.seal(owner, hash).map_err(Error::Challenge);
        let nt_hash = nt_hash.map(|hash| seal(Owner::UserNtHash(user), hash.as_bytes()));
        Ok(NewPassword {
            nt_hash: nt_hash.transpose()?,
            ..NewPassword::new(seal(Owner::UserPassword(user), hash.as_bytes())?)
        })
    }

    /// The password `new`, which a user has chosen. It works for MS-CHAPv2 if the `present` one did.
    ///
    /// # Errors
    /// When it cannot be hashed or sealed.
    pub async fn chosen_password(
        &self,
        (id, user): (UserId, &User),
        present: Option<&Password>,
        new: &str,
    ) -> Result<Result<NewPassword, NewPasswordError>, Error> {
        let length_min = self.decider.look(|state| state.settings().password_length_min());
        if let Err(error) = check_form(new) {
            return Ok(Err(error));
        }
        if (new.chars().count() as u64) < length_min {
            return Ok(Err(NewPasswordError::ShorterThan(length_min)));
        }
        let Profile { full_name, mail, .. } = &*user.profile;
        let owner = PasswordOwner { username: user.name.as_str(), full_name, mail };
        if let Err(error) = self.check_password_strength(new, owner).await? {
            return Ok(Err(error));
        }
        if let Some(present) = present
            && self.is_local_password(id, present, new).await?
        {
            return Ok(Err(NewPasswordError::UsedBefore));
        }
        self.hashed_password(id, new, present.is_some_and(|it| it.nt_hash.is_some())).await.map(Ok)
    }

    /// Whether `typed` is this `password` of `user`.
    pub(crate) async fn is_local_password(
        &self,
        user: UserId,
        password: &Password,
        typed: &str,
    ) -> Result<bool, Error> {
        let hash = self.keys.open(Owner::UserPassword(user), &password.hash);
        let hash = hash.map_err(Error::Challenge)?;
        for form in password_forms(&Zeroizing::new(typed.as_bytes().to_vec())) {
            if self.passwords.verify(form, Some(hash.clone())).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// Checks that a password can be typed at every client, also with a passcode behind it.
pub(crate) fn check_form(password: &str) -> Result<(), NewPasswordError> {
    if password.len().max(Zeroizing::new(plain(password)).len()) > *PASSWORD_BYTES.end() {
        Err(NewPasswordError::TooLong)
    } else if password.contains(char::is_control) {
        Err(NewPasswordError::NotAllowed)
    } else {
        Ok(())
    }
}
