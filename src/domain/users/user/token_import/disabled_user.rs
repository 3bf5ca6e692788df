//! Disables the users whom the other server has disabled. An import never enables anybody.

use watchword_admin_kit::find::find_user;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{EntryOutcome, EntryReport};
use watchword_core::command::{BlockUser, ChangeUser, UserChange};
use watchword_core::id::UserId;
use watchword_import::token_file::Owner;

use super::plan::Planner;
use crate::user::import_row::is_about_row;

const REASON: &str = "disabled in the imported file";

impl Planner<'_> {
    /// Adds an entry for `owner`, if that user is here and can sign in.
    pub(super) fn plan_disabled_user(&mut self, owner: &Owner) -> Result<()> {
        let is_out = match find_user(&self.state, &owner.name) {
            Ok((_, user)) => {
                !user.enabled || user.block.as_ref().is_some_and(|it| it.until.is_none())
            }
            Err(error) => matches!(error, AdminError::NotFound { .. } | AdminError::Name(_)),
        };
        if is_out {
            return Ok(());
        }
        let mut report = EntryReport {
            place: format!("user {}", owner.name),
            serial: None,
            owner: Some(owner.name.clone()),
            description: "user account".to_owned(),
            outcome: EntryOutcome::Exists,
            remarks: Vec::new(),
            has_short_key: false,
            revive_as: None,
        };
        let remark = if self.is_named(&report) {
            "remains enabled in Watchword".to_owned()
        } else {
            match self.user(&owner.name).and_then(|user| self.shut_out(user)) {
                Ok(done) => {
                    report.outcome = EntryOutcome::Updated;
                    done.to_owned()
                }
                Err(error) if is_about_row(&error) => {
                    report.outcome = EntryOutcome::Bad;
                    error.to_string()
                }
                Err(error) => return Err(error),
            }
        };
        report.remarks = vec!["marked as disabled in the file".to_owned(), remark];
        self.plan.entries.push(report);
        Ok(())
    }

    /// Says what it has done. Only a source can disable its users, so these are blocked.
    fn shut_out(&mut self, user: UserId) -> Result<&'static str> {
        if self.state.user(user).is_some_and(|user| user.link.is_some()) {
            let by = self.caller.caller_name(&self.state);
            self.change(BlockUser { user, reason: REASON.into(), by, for_ms: None }.into())?;
            return Ok("the import blocks the user");
        }
        let change = UserChange { enabled: Some(false), ..UserChange::default() };
        self.change(ChangeUser { user, change }.into())?;
        Ok("the import disables the user")
    }
}
