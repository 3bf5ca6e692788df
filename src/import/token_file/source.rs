//! The kinds of files, and how each is recognised.

use std::fmt;

use super::{authelia, fernet, freeipa, google_authenticator, multiotp, privacyidea_csv, uri};
use crate::pskc::privacyidea::CONTAINER;

/// Which program wrote a file, and in which format. eduMFA writes privacyIDEA's formats.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// RFC 6030.
    Pskc,
    /// A table with named columns.
    Table,
    /// `--format pi`: JSON, encrypted with Fernet.
    PrivacyIdea,
    /// `--format yaml`.
    PrivacyIdeaYaml,
    /// `--format csv`.
    PrivacyIdeaCsv,
    /// `--format pskc`.
    PrivacyIdeaPskc,
    /// A realm, or its files of users.
    Keycloak,
    /// `totp export csv`.
    AutheliaCsv,
    /// `totp export`.
    AutheliaYaml,
    /// `otpauth://` URIs, one a line, as Authelia and multiOTP print them.
    Uris,
    /// The entries below `cn=otp`, as LDIF.
    FreeIpa,
    /// The files in multiOTP's folder `users`.
    MultiOtp,
    /// The files of the PAM module, one for each user.
    GoogleAuthenticator,
}

impl Source {
    /// The format of `text`. Whatever has no mark of another format is taken for a table.
    pub(super) fn of(text: &str) -> Self {
        let is_content = |line: &&str| !line.is_empty() && *line != "---" && !line.starts_with('#');
        let first = text.lines().map(str::trim).find(is_content).unwrap_or_default();
        match first {
            _ if first.starts_with('<') && text.contains(&format!("<{CONTAINER}")) => {
                Self::PrivacyIdeaPskc
            }
            _ if first.starts_with('<') => Self::Pskc,
            _ if first.starts_with(fernet::PREFIX) => Self::PrivacyIdea,
            _ if first.starts_with("- ") && text.contains(" otpkey:") => Self::PrivacyIdeaYaml,
            _ if privacyidea_csv::is_file(text) => Self::PrivacyIdeaCsv,
            _ if first.starts_with(['{', '[']) && text.contains("\"realm\"") => Self::Keycloak,
            _ if authelia::is_list(first) => Self::AutheliaYaml,
            multiotp::HEADER => Self::MultiOtp,
            _ if freeipa::is_ldif(first) => Self::FreeIpa,
            _ if google_authenticator::is_file(text) => Self::GoogleAuthenticator,
            _ if uri::is_list(first) => Self::Uris,
            _ if authelia::is_csv(text) => Self::AutheliaCsv,
            _ => Self::Table,
        }
    }

    /// Whether the source has a file for each user.
    pub(super) fn is_per_user(self) -> bool {
        matches!(self, Self::MultiOtp | Self::GoogleAuthenticator)
    }

    /// Whether makers deliver new tokens in this format. The others hold tokens that are in use.
    pub fn is_from_maker(self) -> bool {
        matches!(self, Self::Pskc | Self::Table)
    }

    /// Whether it may have disabled tokens too, and shows them like the others.
    pub fn hides_state(self) -> bool {
        matches!(self, Self::PrivacyIdeaCsv | Self::PrivacyIdeaPskc | Self::Uris)
    }

    /// Whether its program knows authenticator apps only, and no tokens with printed serial numbers.
    pub fn has_only_apps(self) -> bool {
        matches!(
            self,
            Self::Keycloak
                | Self::AutheliaCsv
                | Self::AutheliaYaml
                | Self::Uris
                | Self::GoogleAuthenticator
        )
    }
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Pskc => "PSKC",
            Self::Table => "CSV token list",
            Self::PrivacyIdea => "encrypted privacyIDEA export",
            Self::PrivacyIdeaYaml => "YAML from privacyIDEA or eduMFA",
            Self::PrivacyIdeaCsv => "CSV from privacyIDEA or eduMFA",
            Self::PrivacyIdeaPskc => "PSKC from privacyIDEA or eduMFA",
            Self::Keycloak => "Keycloak export",
            Self::AutheliaCsv => "CSV from Authelia",
            Self::AutheliaYaml => "YAML from Authelia",
            Self::Uris => "otpauth URIs",
            Self::FreeIpa => "LDIF from FreeIPA",
            Self::MultiOtp => "multiOTP user files",
            Self::GoogleAuthenticator => "google-authenticator files",
        })
    }
}
