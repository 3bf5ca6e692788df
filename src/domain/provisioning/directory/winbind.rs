//! Directories that are Windows domains, asked through winbind.

use watchword_admin_kit::{AdminError, Result};
use watchword_api::{WinbindEdit, WinbindView};
use watchword_core::directory::Winbind;

/// The path of the helper on Debian.
const PROGRAM: &str = "/usr/bin/ntlm_auth";
/// Number of helpers if nobody sets it. With each helper, winbind asks a controller for one user at
/// a time, which takes some 6 ms.
const HELPERS: u8 = 4;
/// How long one question may take if nobody sets it. winbind needs some seconds to notice that a
/// controller is gone.
const TIMEOUT_MS: u64 = 5_000;

/// The values before anything is set.
pub(super) fn none() -> Winbind {
    Winbind { program: PROGRAM.into(), domain: "".into(), helpers: HELPERS, timeout_ms: TIMEOUT_MS }
}

/// `old` with the changes in `edit`.
pub(super) fn changed(old: &Winbind, edit: &WinbindEdit) -> Result<Winbind> {
    let text = |new: &Option<String>, old: &std::sync::Arc<str>| {
        new.as_deref().map_or_else(|| old.clone(), |new| new.trim().into())
    };
    let domain = text(&edit.domain, &old.domain);
    if domain.is_empty() {
        return Err(AdminError::invalid("winbind requires the NetBIOS domain name"));
    }
    Ok(Winbind {
        program: text(&edit.program, &old.program),
        domain,
        helpers: edit.helpers.unwrap_or(old.helpers),
        timeout_ms: edit.timeout_ms.unwrap_or(old.timeout_ms),
    })
}

pub(super) fn view(winbind: &Winbind) -> WinbindView {
    WinbindView { domain: winbind.domain.to_string(), helpers: winbind.helpers }
}
