//! A bind: the only request that changes whose rights a connection has.
//!
//! Each bind first takes the connection to the directory away from the relay (RFC 4513 section 4).
//! The relay gets one back only with an accept. So until then, and after any refusal, there is no
//! connection on which a request could run with anybody's rights.

use metrics::{counter, histogram};
use watchword_auth::{BindOutcome, BindRequest, DirectoryConnection};
use watchword_base::error_chain::chain;
use watchword_base::log_throttle;
use watchword_core::login::attempt::Reason;
use zeroize::Zeroizing;

use super::{Failure, Identity, Session, UNBOUND_REQUEST_BYTES_MAX};
use crate::application::Application;
use crate::closing::Closing;
use crate::credentials::Credentials;
use crate::message::response::{self, ResultCode};
use crate::message::{Bind, Operation, Request};
use crate::metrics::{LDAP_BIND_SECONDS, LDAP_BINDS};
use crate::{Refusal, screen};

/// The same for every cause: that a phone has rung would tell that the password is right.
const UNDECIDED: &str = "the sign-in could not be completed; try again, or use another node";

impl Session {
    pub(super) async fn bind(
        &mut self,
        request: &Request<'_>,
        bind: Bind<'_>,
    ) -> Result<(), Failure> {
        self.identity = Identity::Anonymous;
        let quiet = self.relay.detach().await?.zip(self.server.take());
        let connection = quiet.map(|(wire, server)| DirectoryConnection { wire, server });
        screen::check(request)?;
        let (name, password) = match Credentials::of(bind)? {
            Credentials::Password { name, password } => (name, password),
            Credentials::Pending => {
                self.relay.respond(&response::empty_challenge(request.id));
                return Ok(());
            }
            // It gives no rights, so the directory need not be asked. Load balancers use it as
            // their health check, perhaps from an address that is no application's.
            Credentials::Anonymous if self.shared.binds.decider.serves() => {
                count("anonymous");
                self.relay.respond(&response::result(request, ResultCode::Success, ""));
                return Ok(());
            }
            Credentials::Anonymous => return Err(Refusal::NotReady.into()),
        };
        let Application { id, revision, name: client, .. } = self.admit_password()?;
        let busy = self.slot.mark_busy().ok_or(Closing::TooMany)?;
        let password = Zeroizing::new(password.to_vec());
        let login = BindRequest {
            peer: Some(self.source),
            message_id: request.id.cast_signed(),
            controls: request.raw_controls.to_vec(),
            connection,
            ..BindRequest::new(id, revision, name.to_owned(), password)
        };
        match self.decide(login).await? {
            Ok(BindOutcome::Accepted { response, connection, bound, .. }) => {
                count(if bound.is_lookup_account() { "lookup" } else { "accepted" });
                if let Some(connection) = connection {
                    self.attach(connection);
                }
                self.identity = Identity::Bound { bound, _busy: busy };
                self.relay.respond(&response);
            }
            Ok(BindOutcome::Refused { response, reason, .. }) => {
                count("refused");
                if matches!(reason, Reason::PasswordExpired | Reason::PasswordMustChange) {
                    self.identity = Identity::PasswordExpired;
                }
                self.relay.respond(&response);
            }
            Err(error) => {
                count("undecided");
                if !error.is_usual() {
                    log_throttle::once_a_second("ldap_bind", |suppressed| {
                        let error = chain(&error);
                        tracing::error!(%client, error, suppressed, "login not decided");
                    });
                }
                self.relay.respond(&response::result(request, ResultCode::Unavailable, UNDECIDED));
            }
        }
        Ok(())
    }

    /// Returns the application as it is now, if it may send a password on this connection.
    fn admit_password(&mut self) -> Result<Application, Failure> {
        let known = self.known_application()?;
        let renewed = self.shared.binds.decider.look(|state| known.renewed(state, self.source));
        let application = self.application.insert(renewed.ok_or(Closing::ClientChanged)?);
        if self.relay.has_unread() {
            return Err(Closing::EarlyRequest.into());
        }
        if !self.is_tls && !self.source.is_loopback() {
            if application.require_tls {
                return Err(Refusal::TlsRequired.into());
            }
            self.shared.warn_of_clear_password(application, self.source);
        }
        match self.shared.admits_bind(application) {
            true => Ok(application.clone()),
            false => Err(Refusal::RateLimited.into()),
        }
    }

    /// Waits for the decision. The application must send nothing meanwhile (RFC 4511 section
    /// 4.2.1). If it does, or leaves, the login goes on without it, so that a guess still counts.
    async fn decide(
        &mut self,
        login: BindRequest,
    ) -> Result<Result<BindOutcome, watchword_auth::Error>, Closing> {
        let begun = tokio::time::Instant::now();
        let decided = tokio::select! {
            biased;
            bytes = self.relay.next_request(UNBOUND_REQUEST_BYTES_MAX) => {
                let bytes = bytes?;
                return Err(match Request::read(&bytes).map(|request| request.operation) {
                    // It has given up waiting.
                    Some(Operation::Unbind | Operation::Abandon(_)) => Closing::Left,
                    _ => Closing::EarlyRequest,
                });
            }
            decided = self.shared.binds.bind(login) => decided,
        };
        histogram!(LDAP_BIND_SECONDS).record(begun.elapsed());
        if self.relay.has_unread() { Err(Closing::EarlyRequest) } else { Ok(decided) }
    }
}

fn count(result: &'static str) {
    counter!(LDAP_BINDS, "result" => result).increment(1);
}
