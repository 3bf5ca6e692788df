//! What a node recommends, with the next step as a value.
//!
//! The text of an advice names no command, flag or page. Each front offers the [`Remedy`] in its own
//! way: the command line as a command, and the console as a link or a button.

use std::collections::BTreeMap;
use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::quoted;

/// Something that an administrator should know or change.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub struct Advice {
    /// The finding, for people.
    pub text: String,
    /// The next step, if Watchword can offer it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remedy: Option<Remedy>,
}

/// A step that fixes a problem. A code never changes, but a release may add new ones.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum Remedy {
    /// Choose a value for a setting.
    EditSetting {
        /// Its key.
        key: String,
    },
    /// Give settings these values.
    ApplySettings {
        /// The values, by the keys of their settings.
        values: BTreeMap<String, String>,
    },
    /// Change an application.
    EditApplication {
        /// Its name.
        application: String,
        /// The recommended values, by the options of `watchword application edit`.
        values: BTreeMap<String, String>,
    },
    /// Create an API key.
    CreateApiKey {
        /// The application that needs it.
        application: String,
    },
    /// Review and trust the certificates of a directory's servers.
    TrustDirectory {
        /// Its name.
        directory: String,
    },
    /// Run a sync, which also confirms a source after a restore.
    RunSync {
        /// The source's name.
        source: String,
    },
    /// Add an SMTP server.
    AddSmtpServer,
    /// Upload a certificate for the cluster.
    UploadCertificate,
    /// Upload a dedicated certificate for EAP.
    UploadEapCertificate,
    /// Order a certificate by ACME.
    OrderCertificate,
    /// Add an attestation root for passkeys.
    AddPasskeyRoot,
    /// Review the signing keys.
    ReviewSigningKeys,
    /// Finish the upgrade.
    FinishUpgrade,
    /// Reclaim the leases of deputies that are gone.
    ReclaimLeases,
    /// Review the sign-ins that sites have allowed in offline mode.
    ReviewOfflineSignIns,
    /// Restore a user's guess budget, after the password was changed.
    ResetGuesses {
        /// The username.
        user: String,
    },
    /// Review the users whose passcodes somebody is guessing.
    ReviewGuessedUsers,
    /// Review the rules of an application.
    ReviewApplication {
        /// Its name.
        application: String,
    },
    /// List some users.
    FindUsers {
        /// What to search for.
        search: String,
    },
    /// Review the rules of a shared policy.
    ReviewPolicy {
        /// Its name.
        policy: String,
    },
    /// Assign the role `owner` to another user.
    AddOwner,
    /// Schedule backups.
    ScheduleBackups,
    /// List the secrets that must be replaced after a compromise.
    ListExposedSecrets,
    /// Save the recovery key, and confirm it.
    SaveRecoveryKey,
    /// Review the disconnects that wait or have failed.
    ReviewDisconnects,
    /// Review a directory's outage plan.
    ReviewOutagePlan {
        /// The directory's name.
        directory: String,
    },
    /// A step of a later release.
    #[serde(other)]
    Other,
}

impl Advice {
    /// Advice with a next step.
    pub fn new(text: impl Into<String>, remedy: Remedy) -> Self {
        Self { text: text.into(), remedy: Some(remedy) }
    }

    /// Each as a sentence with its command, for the fields that earlier releases have as text.
    pub fn sentences(all: &[Self]) -> Vec<String> {
        all.iter().map(ToString::to_string).collect()
    }
}

impl From<String> for Advice {
    fn from(text: String) -> Self {
        Self { text, remedy: None }
    }
}

/// The text, and the command that fixes it.
impl fmt::Display for Advice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.remedy.as_ref().and_then(Remedy::command) {
            Some(command) => write!(f, "{}; run: {command}", self.text.trim_end_matches('.')),
            None => f.write_str(&self.text),
        }
    }
}

impl Remedy {
    /// [`Remedy::EditSetting`].
    pub fn edit_setting(key: &str) -> Self {
        Self::EditSetting { key: key.to_owned() }
    }

    /// [`Remedy::ApplySettings`].
    pub fn apply_settings<'a>(values: impl IntoIterator<Item = (&'a str, u64)>) -> Self {
        let values = values.into_iter().map(|(key, value)| (key.to_owned(), value.to_string()));
        Self::ApplySettings { values: values.collect() }
    }

    /// [`Remedy::EditApplication`].
    pub fn edit_application(application: &str, values: &[(&str, &str)]) -> Self {
        let values = values.iter().map(|&(option, value)| (option.to_owned(), value.to_owned()));
        Self::EditApplication { application: application.to_owned(), values: values.collect() }
    }

    /// The command that takes this step.
    pub fn command(&self) -> Option<String> {
        let arguments = match self {
            Self::EditSetting { key } => format!("settings set {key} VALUE"),
            Self::ApplySettings { values } => {
                let each = values.iter().map(|(key, value)| format!("settings set {key} {value}"));
                each.collect::<Vec<_>>().join(" && watchword ")
            }
            Self::EditApplication { application, values } => {
                let command = format!("application edit {}", quoted(application));
                values.iter().fold(command, |command, (option, value)| {
                    format!("{command} --{option} {}", quoted(value))
                })
            }
            Self::CreateApiKey { application } => format!("key add {}", quoted(application)),
            Self::TrustDirectory { directory } => format!("directory trust {}", quoted(directory)),
            Self::RunSync { source } => format!("sync run {}", quoted(source)),
            Self::AddSmtpServer => "provider add smtp".to_owned(),
            Self::UploadCertificate => "certificate upload".to_owned(),
            Self::UploadEapCertificate => "certificate eap upload".to_owned(),
            Self::OrderCertificate => "certificate order".to_owned(),
            Self::AddPasskeyRoot => "passkey root add FILE".to_owned(),
            Self::ReviewSigningKeys => "signing-key list".to_owned(),
            Self::FinishUpgrade => "upgrade --finish".to_owned(),
            Self::ReclaimLeases => "site reclaim".to_owned(),
            Self::ReviewOfflineSignIns => "site report".to_owned(),
            Self::ResetGuesses { user } => {
                format!("user reset-guesses {} --reason 'password changed'", quoted(user))
            }
            Self::ReviewGuessedUsers => "user list --status guessed".to_owned(),
            Self::ReviewApplication { application } => {
                format!("application show {}", quoted(application))
            }
            Self::FindUsers { search } => format!("user list --search {}", quoted(search)),
            Self::ReviewPolicy { policy } => format!("policy show {}", quoted(policy)),
            Self::AddOwner => "admin add USER --role owner".to_owned(),
            Self::ScheduleBackups => "backup-schedule set".to_owned(),
            Self::ListExposedSecrets => "security exposed-secrets".to_owned(),
            Self::SaveRecoveryKey => "recovery-key show".to_owned(),
            Self::ReviewDisconnects => "gateway disconnects".to_owned(),
            Self::ReviewOutagePlan { directory } => {
                format!("directory outage show {}", quoted(directory))
            }
            Self::Other => return None,
        };
        Some(format!("watchword {arguments}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_remedy_of_a_later_release_leaves_the_text() {
        let json = r#"{"text": "it is broken", "remedy": {"code": "of_the_future", "what": 1}}"#;
        let advice: Advice = serde_json::from_str(json).expect("advice");
        assert_eq!(advice.to_string(), "it is broken");
    }

    #[test]
    fn a_command_quotes_its_names() {
        let remedy = Remedy::edit_application("Office VPN", &[("timeout", "70s")]);
        assert_eq!(
            Advice::new("too short", remedy).to_string(),
            "too short; run: watchword application edit 'Office VPN' --timeout 70s"
        );
    }
}
