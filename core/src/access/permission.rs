//! What somebody may do, in groups of operations.
//!
//! Each operation of an administrator needs one permission, and so does each command that it
//! proposes. A role is a list of permissions.

use std::fmt;

macro_rules! permissions {
    ($($variant:ident = $name:literal: $doc:literal,)*) => {
        /// A permission.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Permission {
            $(#[doc = $doc] $variant,)*
        }

        impl Permission {
            /// All permissions.
            pub const ALL: [Self; [$($name),*].len()] = [$(Self::$variant),*];

            /// Its name, as administrators write it.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }

            /// What it allows.
            pub fn doc(self) -> &'static str {
                match self {
                    $(Self::$variant => $doc,)*
                }
            }
        }
    };
}

permissions! {
    SeeUsers = "users.see": "View users, their methods and their sign-in settings",
    HelpUsers = "users.help": "Support users: unblock, grant a one-time bypass, send an invitation, replace a hardware \
     token; cannot view or set secrets",
    EditUsers = "users.edit": "Add, edit and delete users and their methods, passwords and PINs",
    ReadKeys = "keys.read": "Read token secret keys",
    SeeLogins = "logins.see": "View the sign-in log, including why sign-ins were denied",
    SeeClients = "clients.see": "View applications and RADIUS dictionaries",
    EditClients = "clients.edit": "Manage applications and RADIUS dictionaries",
    SeeDirectories = "directories.see": "View directories and check their servers",
    EditDirectories = "directories.edit": "Manage directories, and test passwords against them",
    SeeProviders = "providers.see": "View notification providers",
    EditProviders = "providers.edit": "Manage and test notification providers, and manage voice recordings",
    SeeSettings = "settings.see": "View settings and their change history",
    EditSettings = "settings.edit": "Change settings",
    SeeNodes = "nodes.see": "View nodes and their status",
    EditNodes = "nodes.edit": "Add, remove and drain nodes, upgrade the cluster, rotate the data encryption key and \
     replace the HTTPS certificate",
    BackUp = "backup": "Create full backups of all data",
    SeeChanges = "changes.see": "View the audit log",
    SeeAdministrators = "administrators.see": "View roles and role assignments",
    EditAdministrators = "administrators.edit": "Manage roles, role assignments and administrator accounts",
    LogUsersIn = "logins.decide": "Authenticate users as an application",
    Provision = "users.provision": "Provision users and groups as the SCIM client of a sync source",
    MirrorBackups = "backup.mirror": "Copy the encrypted backup files, as a mirror does; for API keys, in no built-in role",
}

impl Permission {
    /// The permission with this name.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|permission| permission.name() == name)
    }

    /// The permissions that somebody who has this one has as well: who may change something may also
    /// see it.
    pub fn implied(self) -> &'static [Self] {
        match self {
            Self::HelpUsers | Self::ReadKeys => &[Self::SeeUsers],
            Self::EditUsers => &[Self::HelpUsers, Self::SeeUsers],
            Self::EditClients => &[Self::SeeClients],
            Self::EditDirectories => &[Self::SeeDirectories],
            Self::EditProviders => &[Self::SeeProviders],
            Self::EditSettings => &[Self::SeeSettings],
            Self::EditNodes => &[Self::SeeNodes],
            Self::EditAdministrators => &[Self::SeeAdministrators, Self::SeeUsers],
            Self::SeeUsers
            | Self::SeeLogins
            | Self::SeeClients
            | Self::SeeDirectories
            | Self::SeeProviders
            | Self::SeeSettings
            | Self::SeeNodes
            | Self::BackUp
            | Self::SeeChanges
            | Self::SeeAdministrators
            | Self::LogUsersIn
            | Self::Provision
            | Self::MirrorBackups => &[],
        }
    }

    /// The permission that somebody needs to give this one to an API key.
    pub(crate) fn granted_by(self) -> Self {
        if self == Self::MirrorBackups { Self::BackUp } else { self }
    }

    /// The permissions that administrators use. Entries of every format depend on this list.
    pub(crate) fn of_administrators() -> impl Iterator<Item = Self> {
        Self::ALL.into_iter().filter(|permission| *permission != Self::MirrorBackups)
    }

    /// Whether it is about single users. A role for some groups covers only their users, and has no
    /// other permission.
    pub fn is_about_users(self) -> bool {
        matches!(
            self,
            Self::SeeUsers
                | Self::HelpUsers
                | Self::EditUsers
                | Self::ReadKeys
                | Self::SeeLogins
                | Self::SeeChanges
                | Self::LogUsersIn
        )
    }

    /// Whether it only shows something.
    pub fn only_shows(self) -> bool {
        self.name().ends_with(".see")
    }
}

impl fmt::Display for Permission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
