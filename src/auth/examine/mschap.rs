//! The first factor by MS-CHAPv2: a response to a challenge. It works for users whose NT hash is
//! stored.
//!
//! The comparison takes microseconds, while a typed password costs an argon2 hash. CHAP and MS-CHAP
//! version 1 are not supported: CHAP needs the password in the clear, and MS-CHAP version 1 does
//! not prove to the user that the server knows the password.

use std::sync::atomic::Ordering;

use watchword_core::command::FirstProof;
use watchword_core::login::attempt::Reason;
use watchword_core::mutant::Mutant;
use watchword_core::user::Password;
use watchword_keys::Owner;
use watchword_radius::mschap::{Login, NtHash};

use crate::examine::Examination;
use crate::request::login_context::LoginContext;
use crate::{Credential, Error, RelayedReply, Request, Verifier};

impl Verifier {
    /// Compares the response that the user has sent. `None`: it is no MS-CHAPv2 response, or the
    /// user has no NT hash.
    pub(crate) async fn examine_response(
        &self,
        context: &LoginContext<'_>,
        password: &Password,
    ) -> Result<Option<Examination>, Error> {
        let Some(login) = login(context.request) else { return Ok(None) };
        let sealed = password.nt_hash.as_ref();
        let opened = sealed.map(|sealed| self.keys.open(Owner::UserNtHash(context.id), sealed));
        let opened = opened.transpose().map_err(|source| context.key_error(source))?;
        let hash = opened.and_then(|bytes| NtHash::parse(&bytes));
        let username = name(context.request);
        context.compared.fetch_add(1, Ordering::Relaxed);
        // A user without a hash must take the same time.
        let answers = login.answers(username, hash.as_ref().unwrap_or(&NtHash::of("")));
        let Some(hash) = hash else { return Ok(None) };
        let right = answers || Mutant::SkipPassword.is_active();
        context.request.trace_step(format_args!(
            "primary authentication: the MS-CHAPv2 response is {}",
            if right { "correct" } else { "incorrect" },
        ));
        if !right {
            return self.conclude_wrong(context, None, Reason::PasswordWrong).await.map(Some);
        }
        let first = FirstProof::Password { revision: password.revision };
        let reply_attributes = RelayedReply::new(login.success(username, &hash.session_key()));
        let examination = self.examine_second_factor(context, first, None, &[]).await?;
        Ok(Some(examination.with_accept_attributes(Some(reply_attributes))))
    }
}

/// Takes as much time as a wrong response of a known user.
pub(crate) fn compare_dummy_response(request: &Request) {
    if let Some(login) = login(request) {
        std::hint::black_box(login.answers(name(request), &NtHash::of("")));
    }
}

/// The name from which the user's device has computed the response.
fn name(request: &Request) -> &[u8] {
    request.relayed.user_name().unwrap_or(request.username.as_bytes())
}

/// The MS-CHAPv2 login that the request contains, if there is one.
fn login(request: &Request) -> Option<Login> {
    match request.credential {
        Credential::Response { .. } => request.relayed.mschap_login(),
        Credential::Typed(_) | Credential::Passkey(_) | Credential::Nothing => None,
    }
}
