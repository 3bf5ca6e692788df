//! An application that logs a user in by an LDAP bind at one node.

use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};

use super::client::Client;
use crate::client::ldap::Ldap;
use crate::db::Directory;
use crate::history::{Event, Kind};
use crate::workload::Stage;

/// One connection of the application, and a client of the history.
pub(in crate::workload) struct Application<'a> {
    client: Client<'a>,
    node: &'a str,
    ldap: Ldap,
}

impl<'a> Application<'a> {
    /// Connects to each of `hosts` that can be reached. Binds on these connections can then leave at
    /// the same moment. Each waits for its answer for `timeout`.
    ///
    /// # Errors
    /// When there is no such host.
    pub(in crate::workload) fn connect(
        stage: &'a Stage<'a>,
        hosts: &[usize],
        timeout: Duration,
    ) -> Result<Vec<Self>> {
        let mut connected = Vec::new();
        for &host in hosts {
            if let Ok(ldap) = Ldap::connect(stage.db.ldap(host)?, timeout) {
                let (client, node) = (Client::new(stage.recorder), stage.db.name(host));
                connected.push(Self { client, node, ldap });
            }
        }
        Ok(connected)
    }

    /// Binds as `user`, and records that as the operation `f`. Returns whether the node has accepted
    /// the bind, or `None` if that is unknown.
    pub(in crate::workload) fn bind(
        &mut self,
        f: &str,
        key: &str,
        user: &str,
        password: &str,
    ) -> Option<bool> {
        let begun = self.client.begin(f, key, Value::Null, self.node, "ldap");
        let code = self.ldap.bind(&Directory::dn(user), password);
        let verdict = code
            .map_err(|error| error.to_string())
            .and_then(|code| code.verdict().ok_or_else(|| format!("result code {}", code.0)));
        let is_accepted = verdict.as_ref().ok().map(|verdict| verdict == "accept");
        self.client.end(match verdict {
            Ok(verdict) => {
                Event { value: json!({ "verdict": verdict }), ..begun.completed(Kind::Ok) }
            }
            Err(error) => Event { error: Some(error), ..begun.completed(Kind::Info) },
        });
        is_accepted
    }

    /// Asks whose rights the connection has, and records that as the operation `consume`: it is
    /// accepted if the connection has anybody's.
    pub(in crate::workload) fn try_rights(&mut self, key: &str) {
        let begun = self.client.begin("consume", key, Value::Null, self.node, "ldap");
        self.client.end(match self.ldap.who_am_i() {
            Ok(identity) => {
                let verdict = if identity.is_empty() { "reject" } else { "accept" };
                let value = json!({ "verdict": verdict, "identity": identity });
                Event { value, ..begun.completed(Kind::Ok) }
            }
            Err(error) => Event { error: Some(error.to_string()), ..begun.completed(Kind::Fail) },
        });
    }
}
