//! Columns that say whether somebody may log in.
//!
//! Other programs have many names for them, and several of them in one table. Some write words where
//! others write yes and no. If such a column were passed over, people who have left could log in.

use super::cell::{has_word, is_null, shown};
use super::{Row, RowError, bad};

/// What a column says about its user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Access {
    /// `yes` means that the user is disabled.
    Disabled,
    /// `yes` means that the user is enabled.
    Enabled,
    /// A word, such as `active` or `suspended`.
    Status,
    /// A word like that, or a part of a country.
    Region,
    /// The state in our own export, which also shows a lockout or a block. A lockout passes by
    /// itself. A block is not imported, so a new user who has one is disabled instead.
    Summary,
    /// The flags of a Windows account.
    Flags,
    /// Its name looks like [`Self::Disabled`], but may be about something else.
    Unclear,
}

/// What else may be in the name of such a column.
const AROUND: [&str; 9] =
    ["is", "user", "account", "login", "logon", "signin", "benutzer", "konto", "employee"];
/// Words for people who may not log in, also as names of columns.
const DISABLED: &str = "disabled suspended inactive locked blocked blockcredential \
    blockcredentials deactivated deprovisioned terminated archived deleted gesperrt \
    deaktiviert inaktiv blockiert gelöscht ausgeschieden desactivado deshabilitado bloqueado \
    suspendido inactivo désactivé desactive bloqué suspendu inactif disabilitato disattivato \
    bloccato sospeso inattivo geblokkeerd uitgeschakeld inactief nsaccountlock";
/// Words for people who may.
const ENABLED: &str = "enabled active activated aktiv aktiviert freigegeben activo activado \
    habilitado actif activé attivo attivato abilitato actief ingeschakeld ok";
/// A column whose name has one of these in it is not passed over without a look at it.
const STEMS: &str = "disabled suspended blocked inactive gesperrt deaktiviert inaktiv \
    deactivated";

impl Access {
    /// What the column with this name says. The name has letters and digits alone, in lower case.
    pub(super) fn of(name: &str) -> Option<Self> {
        let mut word = name;
        // `Account is disabled`, `User status`.
        while let Some(rest) = AROUND.iter().find_map(|around| word.strip_prefix(around)) {
            word = rest;
        }
        match word {
            "status" | "statut" | "zustand" => Some(Self::Status),
            "state" | "estado" | "stato" | "état" => Some(Self::Region),
            "control" if name == "useraccountcontrol" => Some(Self::Flags),
            _ if has_word(DISABLED, word) || has_word(DISABLED, name) => Some(Self::Disabled),
            "ok" => None,
            _ if has_word(ENABLED, word) => Some(Self::Enabled),
            _ if STEMS.split(' ').any(|stem| name.contains(stem)) => Some(Self::Unclear),
            _ => None,
        }
    }

    /// Whether the column may hold something else.
    pub(super) fn may_be_unused(self) -> bool {
        matches!(self, Self::Region | Self::Unclear)
    }

    /// Whether the user is disabled; `None` if the value says nothing about that.
    fn is_disabled(self, column: &str, value: &str) -> Result<Option<bool>, RowError> {
        let letters = value.chars().filter(|letter| letter.is_alphanumeric());
        let word: String = letters.flat_map(char::to_lowercase).collect();
        let said = match (has_word(DISABLED, &word), has_word(ENABLED, &word)) {
            (true, _) => Some(true),
            (_, true) => Some(false),
            _ => None,
        };
        let flag = watchword_core::yes_no::parse(value);
        match self {
            Self::Disabled => {
                said.or(flag).map(Some).ok_or_else(|| bad("disabled", "yes or no", value))
            }
            Self::Enabled => {
                let flag = flag.map(|is_enabled| !is_enabled);
                said.or(flag).map(Some).ok_or_else(|| bad("enabled", "yes or no", value))
            }
            Self::Status => said.map(Some).ok_or_else(|| RowError::Status(shown(value))),
            Self::Region => Ok(said),
            Self::Summary => Ok(if word == "locked" { None } else { said }),
            Self::Flags => {
                let flags: u32 = value.parse().map_err(|_| RowError::Status(shown(value)))?;
                // ACCOUNTDISABLE in MS-ADTS section 2.2.16.
                Ok(Some(flags & 2 != 0))
            }
            Self::Unclear if said.or(flag) == Some(true) => {
                Err(RowError::Access { column: column.to_owned(), value: shown(value) })
            }
            Self::Unclear => Ok(None),
        }
    }
}

/// Whether a user is disabled: one column that says so is enough.
pub(super) fn is_disabled(row: &Row<'_>) -> Result<bool, RowError> {
    let mut is_disabled = false;
    for (access, place, column) in &row.heading.access {
        let value = row.number_at(*place).filter(|value| !is_null(value));
        if let Some(value) = value {
            is_disabled |= access.is_disabled(column, value)?.unwrap_or_default();
        }
    }
    Ok(is_disabled)
}

/// The places of the columns in which this row says whether its user is disabled.
pub(super) fn stating(row: &Row<'_>) -> Vec<usize> {
    let says = |(access, place, column): &&(Access, usize, String)| {
        let value = row.number_at(*place).filter(|value| !is_null(value));
        // An existing user has the block already.
        let is_block = *access == Access::Summary && value == Some("blocked");
        !is_block
            && value.is_some_and(|value| matches!(access.is_disabled(column, value), Ok(Some(_))))
    };
    row.heading.access.iter().filter(says).map(|(_, place, _)| *place).collect()
}

#[cfg(test)]
mod tests {
    use super::super::user::tests::rows;
    use super::*;

    #[test]
    fn columns_are_known_by_what_they_say_about_people() {
        for (name, access) in [
            ("disabled", Some(Access::Disabled)),
            ("accountisdisabled", Some(Access::Disabled)),
            ("nsaccountlock", Some(Access::Disabled)),
            ("isactive", Some(Access::Enabled)),
            ("accountstatus", Some(Access::Status)),
            ("useraccountcontrol", Some(Access::Flags)),
            ("kontogesperrtam", Some(Access::Unclear)),
            ("lockedout", None),
            ("mfaenabled", None),
            ("user", None),
            ("office", None),
        ] {
            assert_eq!(Access::of(name), access, "{name}");
        }
    }

    #[test]
    fn who_is_disabled_elsewhere_is_not_enabled_here() {
        for (heading, value) in [
            ("Block credential", "True"),
            ("Status [READ ONLY]", "Suspended"),
            ("account status", "locked"),
            ("Gesperrt", "ja"),
            ("Gesperrt;Deaktiviert", "nein;ja"),
            ("Account disabled;Enabled", ";No"),
            ("Activo", "no"),
            ("State", "inactive"),
            ("userAccountControl", "514"),
            ("disabled", "1.0"),
        ] {
            let said = rows(&format!("username;{heading}\njo;{value}\nmo;\n"));
            let disabled: Vec<_> =
                said.into_iter().map(|(_, row)| row.map(|row| row.user.disabled)).collect();
            assert_eq!(disabled[0], Ok(true), "{heading}");
        }
        for (heading, value) in
            [("State", "Ohio"), ("Status", "Active"), ("userAccountControl", "512"), ("Aktiv", "x")]
        {
            let said = rows(&format!("username;{heading}\njo;{value}\n"));
            assert!(said[0].1.as_ref().is_ok_and(|row| !row.user.disabled), "{heading}");
        }
    }

    #[test]
    fn what_may_say_that_somebody_is_disabled_is_not_passed_over() {
        for (heading, value, reason) in [
            ("Status", "on leave", "unknown status \"on leave\""),
            ("Gesperrt (HR)", "am Montag", "disabled must be yes or no, not \"am Montag\""),
            ("Badge blocked", "yes", "column \"Badge blocked\" contains \"yes\""),
        ] {
            let said = rows(&format!("username;{heading}\njo;{value}\n"));
            let error = said[0].1.as_ref().err().expect("refused");
            assert!(error.starts_with(reason), "{error}");
        }
        assert!(rows("username;Badge blocked\njo;no\n")[0].1.is_ok());
    }
}
