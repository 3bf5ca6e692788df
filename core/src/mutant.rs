//! Rules that a test run can break on purpose (a *control*), to show that the checkers of the
//! simulation and of the runs on real processes notice. `docs/develop/controls.md` describes each.
//!
//! In a build with the feature `mutants`, `WATCHWORD_MUTANT=accept_used` breaks that one rule in
//! each process that has the variable. Without the feature, nothing can break a rule; with it, no
//! release can be built.

#[cfg(feature = "mutants")]
use std::sync::LazyLock;

#[cfg(feature = "mutants")]
use serde::{Deserialize, de::IntoDeserializer, de::value::Error};

#[cfg(all(feature = "mutants", not(debug_assertions)))]
compile_error!("a release has no mutants");

/// The rules. The code of each rule asks whether to break it: `Mutant::AcceptUsed.is_active()`.
#[derive(Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "mutants", derive(Deserialize), serde(rename_all = "snake_case"))]
#[expect(missing_docs, reason = "a name says what is broken")]
pub enum Mutant {
    // The replicated decision.
    ForgetDecisions,
    DecideAgain,
    AcceptUsed,
    RepeatForOthers,
    AcceptExpiredChallenge,
    OverwriteOthers,
    KeepBypass,
    KeepAnswered,
    RedeemAgain,
    RefreshAgain,
    ChangeAgain,
    ForgetAnswers,
    RepeatForEver,
    ForgetEarlierKeys,
    TrustRights,
    AdmitAtNode,
    SnapshotWithoutUsed,
    // Sources of people.
    TrustOldRun,
    // The replicas.
    AnswerBeforeSync,
    ForgetVote,
    ReadLocally,
    TrustLeadership,
    TimeAtApply,
    TrustAnyClock,
    TrustAnyDay,
    AcceptRolledBack,
    MarkUnwritten,
    FixedTiming,
    SlowIsDead,
    // The witness.
    SendUnsealed,
    WitnessNeverLeads,
    WitnessKeepsLead,
    WitnessVotesBlindly,
    // A site that is alone.
    SkipNote,
    ForgetNotes,
    NoteWhileAlone,
    TakeAnyStep,
    OutliveLease,
    TrustJournal,
    SkipJournal,
    HandInTwice,
    RewindOnHandIn,
    TakeLeasedToken,
    KeepChallengesAlone,
    // Nodes without data.
    FoundBesideSilent,
    // Backups and restores.
    SkipEntry,
    ShipUncommitted,
    OmitGap,
    KeepEpoch,
    // The server.
    SkipPassword,
    AskAgain,
    ShowAgain,
    TakeForStranger,
    MuteReturningAlerts,
    // What years do.
    IgnoreInactivity,
    OutliveExemption,
    FollowLatePasscodes,
    KeepTypingErrors,
    ChargeRepeats,
    IgnorePasswordAge,
    IgnoreHolidays,
    // Access that was taken away.
    HoldLeavers,
    ExpireBlocks,
    ReapplyFile,
    ReviveSecrets,
    ImportAgain,
    DropLocalGroups,
    LinkByName,
    // The LDAP front.
    ReleaseBindEarly,
}

impl Mutant {
    /// Whether this process breaks the rule.
    #[cfg(not(feature = "mutants"))]
    pub const fn is_active(self) -> bool {
        false
    }

    /// Whether this process breaks the rule.
    #[cfg(feature = "mutants")]
    pub fn is_active(self) -> bool {
        *CHOSEN == Some(self)
    }
}

#[cfg(feature = "mutants")]
#[expect(clippy::disallowed_methods, clippy::panic, reason = "no release has this")]
static CHOSEN: LazyLock<Option<Mutant>> = LazyLock::new(|| {
    let name = std::env::var("WATCHWORD_MUTANT").ok()?;
    let mutant = Mutant::deserialize(name.into_deserializer());
    Some(mutant.unwrap_or_else(|error: Error| panic!("WATCHWORD_MUTANT: {error}")))
});
