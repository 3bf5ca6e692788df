//! Compares the rules by which a directory locks accounts with those by which Watchword locks
//! users. Watchword must lock first, and for at least as long as the directory remembers wrong
//! passwords. Otherwise anybody can lock accounts through Watchword.
//!
//! Familiar and unfamiliar origins share one counter, so the limit bounds what both send together.

use watchword_admin_kit::find::find_directory;
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{self as api, Advice, Remedy};
use watchword_base::compiled_here;
use watchword_core::directory::DirectoryKind;
use watchword_core::settings::{Kind, Setting};
use watchword_core::state::State;
use watchword_directory::Lockout;

use super::health::{check_directory, service_account_alert};
use crate::Directories;

/// Watchword's side: its settings, and the number of nodes.
struct OwnLockout {
    failures: u64,
    /// The times, each with the name of its setting.
    minutes: [(&'static str, u64); 2],
    nodes: u64,
}

/// Returns the reasons why anybody could lock accounts of a directory through Watchword, each
/// with a remedy. The list is empty if there is no such reason, or if the directory does not
/// show its rules. It also says if the directory rejects the service account, or soon will.
#[compiled_here]
impl Handler<api::ListDirectoryFindings> for Directories {
    async fn handle(&self, caller: &Caller, op: api::ListDirectoryFindings) -> Result<Vec<Advice>> {
        let state = caller.state_for(api::ListDirectoryFindings::NEEDS).await?;
        let (id, directory) = find_directory(&state, &op.name)?;
        let mut problem = None;
        if matches!(directory.kind, DirectoryKind::Ldap(_)) {
            let survey = check_directory(caller, id, directory).await?;
            let is_usable = survey.ready().next().is_some();
            let account = service_account_alert(caller, id, directory).map(|alert| alert.text);
            let mut troubles = survey.servers.into_iter().filter_map(|server| server.trouble);
            let search = troubles.find(|trouble| trouble.is_rejected).map(|it| it.reason);
            problem = account.or(search).map(Advice::from);
            // Reading the rules would show a wrong password to every server.
            if problem.is_some() && !is_usable {
                return Ok(Vec::from_iter(problem));
            }
        }
        let rules = caller.reach.directories.lockouts(id, directory).await?;
        let mut findings = advice(&state, &directory.name, &rules);
        findings.extend(problem);
        Ok(findings)
    }
}

#[compiled_here]
impl Handler<api::AdviseDirectory> for Directories {
    async fn handle(&self, caller: &Caller, op: api::AdviseDirectory) -> Result<Vec<String>> {
        Ok(Advice::sentences(
            &self.handle(caller, api::ListDirectoryFindings { name: op.name }).await?,
        ))
    }
}

/// The advice for the directory `name`, which locks accounts by these rules.
pub(super) fn advice(state: &State, name: &str, rules: &[Lockout]) -> Vec<Advice> {
    let settings = state.settings();
    let ours = OwnLockout {
        failures: settings.password_failures(),
        minutes: [
            ("lockout.minutes", settings.lockout_minutes()),
            ("lockout.reset_minutes", settings.lockout_reset_minutes()),
        ],
        nodes: state.nodes().full().count() as u64,
    };
    // The same settings hold for all accounts, so the strictest of several policies counts.
    let strictest = rules.iter().copied().reduce(|one, other| Lockout {
        failures: one.failures.min(other.failures),
        seconds: one.seconds.zip(other.seconds).map(|(one, other)| one.max(other)),
    });
    strictest.map(|rule| ours.advice(name, rule)).unwrap_or_default()
}

impl OwnLockout {
    fn advice(&self, directory: &str, theirs: Lockout) -> Vec<Advice> {
        let mut advice = Vec::new();
        // Each node may send one more wrong password before it learns about the failures at other
        // nodes.
        let most = theirs.failures.saturating_sub(self.nodes).max(1);
        let key = "lockout.password_failures";
        let most = possible(key, most);
        if self.failures == 0 || self.failures > most {
            let they = format!("locks out accounts after {} failed attempts", theirs.failures);
            advice.push(set(directory, &they, key, (self.failures, most)));
        }
        // Unfamiliar origins get half of the limit, rounded up. Of one, that leaves the user nothing.
        if most == 1 {
            let (threshold, least) = (theirs.failures, self.nodes + 2);
            let text = format!(
                "directory {directory} locks out accounts after {threshold} failed attempts, so \
                 Watchword must lock a user out after one wrong password from anywhere; raise its \
                 lockout threshold to at least {least}"
            );
            advice.push(text.into());
        }
        let Some(seconds) = theirs.seconds else {
            advice.push(
                format!(
                    "directory {directory} resets its lockout counter only after a successful \
                 sign-in, so Watchword cannot prevent account lockouts; configure the directory \
                 to reset the counter after a set time"
                )
                .into(),
            );
            return advice;
        };
        let window = seconds.div_ceil(60);
        for (key, minutes) in self.minutes {
            let least = possible(key, window);
            if minutes < least {
                let they = format!("resets its lockout counter after {window} minutes");
                advice.push(set(directory, &they, key, (minutes, least)));
            }
        }
        advice
    }
}

/// Says why a setting does not fit, and the value that does.
fn set(directory: &str, they: &str, key: &str, (value, wanted): (u64, u64)) -> Advice {
    let text = format!("directory {directory} {they}, so {key} should be {wanted}, not {value}");
    Advice::new(text, Remedy::apply_settings([(key, wanted)]))
}

/// `wanted`, or the highest value that the setting takes.
fn possible(key: &str, wanted: u64) -> u64 {
    match Setting::find(key) {
        Ok(Setting { kind: Kind::Integer { max, .. }, .. }) => wanted.min(*max),
        _ => wanted,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_windows_and_the_limit_are_compared() {
        let advice = |failures, minutes: [u64; 2], seconds| {
            let [lock, reset] = minutes;
            let minutes = [("lockout.minutes", lock), ("lockout.reset_minutes", reset)];
            OwnLockout { failures, minutes, nodes: 3 }
                .advice("corp", Lockout { failures: 10, seconds })
        };
        let remedies = |advice: Vec<Advice>| Vec::from_iter(advice.into_iter().map(|it| it.remedy));
        let set = |key, value| Some(Remedy::apply_settings([(key, value)]));
        assert_eq!(advice(7, [30, 30], Some(1_800)), []);
        assert_eq!(
            remedies(advice(8, [15, 15], Some(1_801))),
            [
                set("lockout.password_failures", 7),
                set("lockout.minutes", 31),
                set("lockout.reset_minutes", 31)
            ]
        );
        assert_eq!(remedies(advice(0, [30, 30], Some(60))), [set("lockout.password_failures", 7)]);
        assert_eq!(remedies(advice(7, [30, 30], None)), [None], "no setting helps");
    }

    #[test]
    fn a_threshold_that_leaves_nothing_for_familiar_origins_must_be_raised() {
        let minutes = [("lockout.minutes", 30), ("lockout.reset_minutes", 30)];
        let advice = |failures, threshold| {
            let theirs = Lockout { failures: threshold, seconds: Some(1_800) };
            Advice::sentences(&OwnLockout { failures, minutes, nodes: 3 }.advice("corp", theirs))
        };
        assert!(advice(1, 4)[0].ends_with("raise its lockout threshold to at least 5"));
        assert!(advice(2, 5).is_empty());
    }
}
