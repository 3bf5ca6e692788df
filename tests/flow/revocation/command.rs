//! Which commands may give a right in a history. A new command does not compile until it is listed here.
//!
//! One that may give a right needs an act that names it, or a line in the script of all operations. Any
//! other must give none, in any history.

use watchword_core::Command;

macro_rules! commands {
    (widening { $($widening:ident)* } others { $($other:ident)* }) => {
        pub(super) const WIDENING: &[&str] = &[$(stringify!($widening)),*];

        /// The names of the commands in `command`, without their envelopes.
        pub(super) fn names(command: &Command) -> Vec<&'static str> {
            match command {
                Command::Change(change) => names(&change.command),
                Command::IfUnchanged(guarded) => names(&guarded.command),
                Command::Transaction(transaction) => {
                    transaction.changes.iter().flat_map(names).collect()
                }
                $(Command::$widening(_) => vec![stringify!($widening)],)*
                $(Command::$other(_) => vec![stringify!($other)],)*
            }
        }
    };
}

commands! {
    widening {
        AddClient AddDevice AddKey AddUser AssignDevice ChangeUser EditClient ExemptUser
        GrantBypass GrantGroupRoles GrantRoles ImportDevice LinkGroup PutScimGroup RestoreUser
        Revert SyncPeople TakeOverKey UnblockGateway UnblockUser
    }
    others {
        // These replace a password check, and give no right. `core/tests/state/login/outage` checks them.
        ForgetPasswords NoteOutage RemoveOutagePlan SetOutagePlan StartEmergency StopEmergency
        StorePassword
        BlockGateway FinishReview NameReviewer ReportGateways
        LearnGatewayHabits RecordGatewayFaults
        NoteExposure Reinstate // No history has a restore. `core/tests/state/rewind.rs` checks these.
        ActivateApp AddDirectory AddFirstOwner AddGroup AddNote AddOwnerLink AddProvider AddSource
        AddTotals AdmitNode AdvanceDevice AdvanceMeasuredTime AdvanceOrder AnswerChallenge
        ApproveLeavers ApproveRecovery AskForPasskey AssignApplicationName BarImport BeginEnrolment
        BlockUser CancelEnrolment ChangeNames ChangePassword ChangeSettings ChangeSigningKey
        Checkpoint ChoosePassword ClaimReminder Conclude ConcludeAll ConfirmCall CorrectTime
        CreateToken DecideLinks DeleteUser DiscardToken DisconnectUser DismissFraudReport
        DisownLogin DisputeChange EditDirectory EditNode EditProvider EditSource EnableFeature
        EndAccess EndCall EndClientSession EndDrill EndLapsedGrants EndLapsedSessions
        EndOtherSessions EndRun EndSessions EndTicket EnterClient ErasePerson ExportDevices
        ForgetBrowsers ForgetGateway Found GiveAppKey HandIn HoldReply HoldUser InviteApp
        InvitePeople IssueAccessPass IssueLetter KeepAnswer LearnClient LearnServer LinkEntraByName
        LoseDevice NoteAccounting NoteActivity NoteAlerts NoteBackup NoteCoverage NoteDownload
        NoteDrillRequests NoteFingerprints NoteForwarded NoteGateways NoteInvited NoteKeyOwners
        NoteMailTest NoteNotified NotePasskeySynced NoteProgress NoteReportMailed NoteTest NoteUse
        NoteExport NoteRecoveryKeyShown
        NoteVerification OpenPortalSession OpenRequest OpenSession PutCampaign PutCertificate
        PutDictionary PutPolicy PutRecording PutRole ReclaimLeases RecordIncidents RecordIncomplete
        Recover RedeemLogin RefreshTokens RememberBrowser RemindCampaign RemoveApp RemoveCampaign
        RemoveClient RemoveDictionary RemoveDirectory RemoveGroup RemoveNode RemoveNote RemovePolicy
        RemoveProvider RemoveRecording RemoveRole RemoveScimGroup RemoveSource RenameDevice
        RenameGroup RenewCertificate RenewLease RenewPassword RenewPin ReplaceCodes
        RequestInvitation RequestRecovery RequestRun Reseal ResetGuesses ResyncDevice RetireKeys
        ReturnLease ReviewDisconnects RevokeAccessPass RevokeDevice RevokeToken ScheduleBackups
        SetAcme SetAttestationRoots SetDeputy SetEapCertificate SetEntraLink SettleAuditNotices
        SettleDisconnects SettleLogouts ShowSetupList SignHistory SkipPrompt StartChallenge
        StartDrill StartReminders StepUp StopBackups StopDrill SubscribeApp SweepLeavers SyncGroups
        TrackEmails UnlinkUser UnsubscribeApp UseKey WithdrawInvitation
        CloseGap ConfirmRecoveryKey NoteJournal QueueFraudReport RetryMessages StartBackups TrackMessages
    }
}

pub(super) fn may_widen(command: &Command) -> bool {
    names(command).iter().any(|name| WIDENING.contains(name))
}
