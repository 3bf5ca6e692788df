//! Everything that can be written into the log.
//!
//! A command is one struct in one file, which also says what it does, who may ask for it, and how the
//! history records it. This file lists them. [`crate::format`] says how they are stored.

mod applied;
mod audit;
mod change;
mod if_unchanged;
mod refusal;
mod transaction;
mod violation;

mod access {
    pub(super) mod add_key;
    pub(super) mod end_access;
    pub(super) mod end_lapsed_grants;
    pub(super) mod end_other_sessions;
    pub(super) mod end_sessions;
    pub(super) mod forget_browsers;
    pub(super) mod grant_roles;
    pub(super) mod keep_answer;
    pub(super) mod note_key_owners;
    pub(super) mod note_use;
    pub(super) mod open_portal_session;
    pub(super) mod open_request;
    pub(super) mod open_session;
    pub(super) mod put_role;
    pub(super) mod remember_browser;
    pub(super) mod remove_role;
    pub(super) mod revert;
    pub(super) mod step_up;
    pub(super) mod take_over_key;
}

mod alone {
    pub(super) mod hand_in;
    pub(super) mod reclaim_leases;
    pub(super) mod renew_lease;
    pub(super) mod return_lease;
    pub(super) mod set_deputy;
}

mod campaign {
    pub(super) mod issue_letter;
    pub(super) mod note_progress;
    pub(super) mod put_campaign;
    pub(super) mod remind_campaign;
    pub(super) mod remove_campaign;
    pub(super) mod skip_prompt;
    pub(super) mod track_emails;
}
mod client {
    pub(super) mod add_client;
    pub(super) mod edit_client;
    pub(super) mod learn_client;
    pub(super) mod put_client;
    pub(super) mod put_dictionary;
    pub(super) mod remove_client;
    pub(super) mod remove_dictionary;
}

mod cluster {
    pub(super) mod admit_node;
    pub(super) mod advance_measured_time;
    pub(super) mod change_settings;
    pub(super) mod checkpoint;
    pub(super) mod close_gap;
    pub(super) mod confirm_recovery_key;
    pub(super) mod correct_time;
    pub(super) mod create_token;
    pub(super) mod edit_node;
    pub(super) mod enable_feature;
    pub(super) mod finish_review;
    pub(super) mod found;
    pub(super) mod name_reviewer;
    pub(super) mod note_alerts;
    pub(super) mod note_backup;
    pub(super) mod note_download;
    pub(super) mod note_export;
    pub(super) mod note_exposure;
    pub(super) mod note_fingerprints;
    pub(super) mod note_forwarded;
    pub(super) mod note_journal;
    pub(super) mod note_recovery_key_shown;
    pub(super) mod record_incidents;
    pub(super) mod recover;
    pub(super) mod reinstate;
    pub(super) mod remove_node;
    pub(super) mod reseal;
    pub(super) mod retire_keys;
    pub(super) mod revoke_token;
    pub(super) mod schedule_backups;
    pub(super) mod settle_audit_notices;
    pub(super) mod sign_history;
    pub(super) mod start_backups;
    pub(super) mod stop_backups;
    pub(super) mod use_key;
}

mod device {
    pub(super) mod activate_app;
    pub(super) mod add_device;
    pub(super) mod advance_device;
    pub(super) mod assign_device;
    pub(super) mod bar_import;
    pub(super) mod begin_enrolment;
    pub(super) mod cancel_enrolment;
    pub(super) mod discard_token;
    pub(super) mod export_devices;
    pub(super) mod give_app_key;
    pub(super) mod import_device;
    pub(super) mod invite_app;
    pub(super) mod lose_device;
    pub(super) mod new_device;
    pub(super) mod note_passkey_synced;
    pub(super) mod ownership;
    pub(super) mod remove_app;
    pub(super) mod rename_device;
    pub(super) mod replace_codes;
    pub(super) mod resync_device;
    pub(super) mod revoke_device;
    pub(super) mod subscribe_app;
    pub(super) mod trial;
    pub(super) mod unsubscribe_app;
    pub(super) mod withdraw_invitation;
}

mod directory {
    pub(super) mod add_directory;
    pub(super) mod edit_directory;
    pub(super) mod learn_server;
    pub(super) mod put_directory;
    pub(super) mod remove_directory;
}

mod gateway {
    pub(super) mod block_gateway;
    pub(super) mod disconnect_user;
    pub(super) mod end_drill;
    pub(super) mod forget_gateway;
    pub(super) mod learn_gateway_habits;
    pub(super) mod note_accounting;
    pub(super) mod note_drill_requests;
    pub(super) mod note_gateways;
    pub(super) mod record_gateway_faults;
    pub(super) mod report_gateways;
    pub(super) mod review_disconnects;
    pub(super) mod settle_disconnects;
    pub(super) mod start_drill;
    pub(super) mod stop_drill;
    pub(super) mod unblock_gateway;
}

mod group {
    pub(super) mod add_group;
    pub(super) mod grant_group_roles;
    pub(super) mod link_group;
    pub(super) mod remove_group;
    pub(super) mod rename_group;
}

mod https {
    pub(super) mod advance_order;
    pub(super) mod put_certificate;
    pub(super) mod renew_certificate;
    pub(super) mod set_acme;
    pub(super) mod set_eap_certificate;
}

mod level_four;

mod login {
    pub(super) mod alone;
    pub(super) mod answer_challenge;
    pub(super) mod burst;
    pub(super) mod challenge;
    pub(super) mod check;
    pub(super) mod claim;
    pub(super) mod conclude;
    pub(super) mod conclude_all;
    pub(super) mod consequence;
    pub(super) mod emergency;
    pub(super) mod end_ticket;
    pub(super) mod expired_password;
    pub(super) mod follow_up;
    pub(super) mod hold_reply;
    pub(super) mod old_server;
    pub(super) mod outdated;
    pub(super) mod passkey_alone;
    pub(super) mod record_incomplete;
    pub(super) mod redeem_login;
    pub(super) mod second_factor;
    pub(super) mod session_proof;
    pub(super) mod start_challenge;
    pub(super) mod verdict;
    pub(super) mod waiver;
    pub(super) mod wrong_guess;
}

mod outage {
    pub(super) mod forget_passwords;
    pub(super) mod note_outage;
    pub(super) mod record;
    pub(super) mod remove_outage_plan;
    pub(super) mod set_outage_plan;
    pub(super) mod start_emergency;
    pub(super) mod stop_emergency;
    pub(super) mod store_password;
}

mod outbox {
    pub(super) mod queue_fraud_report;
    pub(super) mod retry_messages;
    pub(super) mod track_messages;
}

mod policy {
    pub(super) mod exempt_user;
    pub(super) mod expiry;
    pub(super) mod put_policy;
    pub(super) mod remove_policy;
    pub(super) mod set_attestation_roots;
}

mod provider {
    pub(super) mod add_provider;
    pub(super) mod edit_provider;
    pub(super) mod note_test;
    pub(super) mod put_provider;
    pub(super) mod put_recording;
    pub(super) mod remove_provider;
    pub(super) mod remove_recording;
}

mod recovery {
    pub(super) mod approve_recovery;
    pub(super) mod ask_for_passkey;
    pub(super) mod confirm_call;
    pub(super) mod end_call;
    pub(super) mod issue_access_pass;
    pub(super) mod request_recovery;
    pub(super) mod reset_guesses;
    pub(super) mod revoke_access_pass;
}

mod report {
    pub(super) mod add_totals;
    pub(super) mod note_coverage;
    pub(super) mod note_report_mailed;
}

mod setup {
    pub(super) mod add_first_owner;
    pub(super) mod add_owner_link;
    pub(super) mod note_mail_test;
    pub(super) mod show_setup_list;
}

mod sync {
    pub(super) mod add_source;
    pub(super) mod approve_leavers;
    pub(super) mod decide_links;
    pub(super) mod edit_source;
    pub(super) mod end_run;
    pub(super) mod invite_people;
    pub(super) mod note_invited;
    pub(super) mod put_scim_group;
    pub(super) mod put_source;
    pub(super) mod record;
    pub(super) mod remove_scim_group;
    pub(super) mod remove_source;
    pub(super) mod request_run;
    pub(super) mod sweep_leavers;
    pub(super) mod sync_groups;
    pub(super) mod sync_people;
    pub(super) mod unlink_user;
}

mod user {
    pub(super) mod add_note;
    pub(super) mod add_user;
    pub(super) mod assign_application_name;
    pub(super) mod block_user;
    pub(super) mod change_names;
    pub(super) mod change_password;
    pub(super) mod change_user;
    pub(super) mod choose_password;
    pub(super) mod claim_reminder;
    pub(super) mod credentials;
    pub(super) mod delete_user;
    pub(super) mod dismiss_fraud_report;
    pub(super) mod disown_login;
    pub(super) mod dispute_change;
    pub(super) mod erase_person;
    pub(super) mod grant_bypass;
    pub(super) mod hold_user;
    pub(super) mod note_activity;
    pub(super) mod note_notified;
    pub(super) mod note_verification;
    pub(super) mod remove_note;
    pub(super) mod renew_password;
    pub(super) mod renew_pin;
    pub(super) mod request_invitation;
    pub(super) mod restore_user;
    pub(super) mod start_reminders;
    pub(super) mod unblock_user;
    pub(super) mod validation;
}

mod web {
    pub(super) mod change_signing_key;
    pub(super) mod end_client_session;
    pub(super) mod end_lapsed_sessions;
    pub(super) mod enter_client;
    pub(super) mod link_entra_by_name;
    pub(super) mod refresh_tokens;
    pub(super) mod set_entra_link;
    pub(super) mod settle_logouts;
}

pub(crate) use alone::hand_in::apply_effect;
pub use applied::{Applied, Decision, OpenedChallenge};
pub use change::ChangeOrigin;
pub use client::put_client::{ClientFields, PutClient, RadiusFields};
pub use device::new_device::NewDevice;
pub(crate) use device::ownership::revoke as revoke_device;
pub use directory::put_directory::PutDirectory;
pub use login::claim::{Finding, FirstProof, LoginClaim, Proof, Typed};
pub use login::follow_up::FollowUp;
pub use provider::put_provider::PutProvider;
pub(crate) use refusal::check_count;
pub use refusal::{Countable, Refusal, Text};
pub use sync::put_source::PutSource;
pub use user::credentials::{NewPassword, NewPin};
pub(crate) use user::validation::checked_profile;
pub use violation::Violation;

use crate::access::actor::Actor;
use crate::access::revocation::Issuer;
use crate::revert::{NextStep, Reversal};
use crate::sealed::Sealed;
use crate::state::State;
use crate::time::Timestamp;
use audit::Audited;

/// Defines [`Command`] from the list below, and exports what the commands' files define.
macro_rules! commands {
    (
        audited { $($folder:ident::$file:ident::$audited:ident => $reversal:expr,)* }
        internal { $($other_folder:ident::$other_file:ident::$internal:ident,)* }
        envelopes { $($envelope_file:ident::$envelope:ident,)* }
    ) => {
        $(pub use $folder::$file::*;)*
        $(pub use $other_folder::$other_file::*;)*
        $(pub use $envelope_file::*;)*
        commands!($($audited)* $($internal)* $($envelope)*);

        impl Command {
            /// The change that somebody asks for, without the condition under which it is made.
            fn audited(&self) -> Option<&dyn Audited> {
                match self {
                    $(Self::$audited(change) => Some(change),)*
                    Self::IfUnchanged(guarded) => guarded.command.audited(),
                    $(Self::$internal(_))|* | Self::Change(_) | Self::Transaction(_) => None,
                }
            }

            /// How the change that somebody asks for is reverted.
            fn reversal(&self) -> Reversal {
                use {NextStep::*, Reversal::*};
                match self {
                    $(Self::$audited(_) => $reversal,)*
                    Self::IfUnchanged(guarded) => guarded.command.reversal(),
                    $(Self::$internal(_))|* | Self::Change(_) | Self::Transaction(_) => NoEffect,
                }
            }
        }
    };
    ($($name:ident)*) => {
        /// Everything that can change the state.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum Command {
            $(#[doc = concat!("See [`", stringify!($name), "`].")] $name($name),)*
        }

        $(impl From<$name> for Command {
            fn from(command: $name) -> Self {
                Self::$name(command)
            }
        })*

        impl Command {
            fn dispatch(&self, state: &mut State, at: Moment) -> Result<Applied, Refusal> {
                match self {
                    $(Self::$name(command) => command.apply(state, at).map(Applied::from),)*
                }
            }

            /// The sealed secrets that it brings into the state.
            pub fn secrets(&self, state: &State) -> Vec<&Sealed> {
                match self {
                    $(Self::$name(command) => command.secrets(state),)*
                }
            }
        }
    };
}

commands! {
    // What people and programs ask for. These implement `Audited`, too, and each states its `Reversal`.
    audited {
        access::add_key::AddKey => Traced,
        access::end_access::EndAccess => Traced,
        access::end_other_sessions::EndOtherSessions => NoEffect,
        access::end_sessions::EndSessions => NoEffect,
        access::forget_browsers::ForgetBrowsers => Traced,
        access::grant_roles::GrantRoles => Traced,
        access::put_role::PutRole => Traced,
        access::remember_browser::RememberBrowser => Traced,
        access::remove_role::RemoveRole => Traced,
        access::revert::Revert => Traced,
        access::take_over_key::TakeOverKey => Manual(Compare),
        alone::reclaim_leases::ReclaimLeases => Manual(CheckNodes),
        alone::set_deputy::SetDeputy => Manual(Compare),
        campaign::issue_letter::IssueLetter => Traced,
        campaign::put_campaign::PutCampaign => Traced,
        campaign::remind_campaign::RemindCampaign => NoEffect,
        campaign::remove_campaign::RemoveCampaign => Traced,
        client::add_client::AddClient => Traced,
        client::edit_client::EditClient => Traced,
        client::put_dictionary::PutDictionary => Manual(Compare),
        client::remove_client::RemoveClient => Traced,
        client::remove_dictionary::RemoveDictionary => Manual(Recreate),
        cluster::change_settings::ChangeSettings => Traced,
        cluster::confirm_recovery_key::ConfirmRecoveryKey => NoEffect,
        cluster::correct_time::CorrectTime => NoEffect,
        cluster::create_token::CreateToken => Manual(CheckNodes),
        cluster::edit_node::EditNode => Manual(CheckNodes),
        cluster::enable_feature::EnableFeature => Manual(Permanent),
        cluster::finish_review::FinishReview => Manual(Compare),
        cluster::name_reviewer::NameReviewer => Manual(Compare),
        cluster::note_download::NoteDownload => Manual(ReplaceAllSecrets),
        cluster::note_export::NoteExport => NoEffect,
        cluster::reinstate::Reinstate => Manual(Compare),
        cluster::note_recovery_key_shown::NoteRecoveryKeyShown => Manual(ReplaceAllSecrets),
        cluster::remove_node::RemoveNode => Manual(CheckNodes),
        cluster::retire_keys::RetireKeys => NoEffect,
        cluster::revoke_token::RevokeToken => Traced,
        cluster::schedule_backups::ScheduleBackups => Manual(ReplaceSecret),
        cluster::stop_backups::StopBackups => Manual(Compare),
        cluster::use_key::UseKey => NoEffect,
        device::add_device::AddDevice => Traced,
        device::advance_device::AdvanceDevice => NoEffect,
        device::assign_device::AssignDevice => Traced,
        device::bar_import::BarImport => Manual(Compare),
        device::begin_enrolment::BeginEnrolment => NoEffect,
        device::cancel_enrolment::CancelEnrolment => NoEffect,
        device::discard_token::DiscardToken => Traced,
        device::export_devices::ExportDevices => Manual(ReplaceTokens),
        device::import_device::ImportDevice => Traced,
        device::invite_app::InviteApp => Traced,
        device::lose_device::LoseDevice => Traced,
        device::rename_device::RenameDevice => NoEffect,
        device::replace_codes::ReplaceCodes => Traced,
        device::resync_device::ResyncDevice => NoEffect,
        device::revoke_device::RevokeDevice => Traced,
        device::withdraw_invitation::WithdrawInvitation => Traced,
        directory::add_directory::AddDirectory => Traced,
        directory::edit_directory::EditDirectory => Traced,
        directory::remove_directory::RemoveDirectory => Traced,
        gateway::block_gateway::BlockGateway => Manual(Compare),
        gateway::disconnect_user::DisconnectUser => NoEffect,
        gateway::forget_gateway::ForgetGateway => NoEffect,
        gateway::review_disconnects::ReviewDisconnects => NoEffect,
        gateway::start_drill::StartDrill => NoEffect,
        gateway::stop_drill::StopDrill => NoEffect,
        gateway::unblock_gateway::UnblockGateway => Manual(Compare),
        outage::remove_outage_plan::RemoveOutagePlan => Traced,
        outage::set_outage_plan::SetOutagePlan => Traced,
        outage::start_emergency::StartEmergency => Manual(Compare),
        outage::stop_emergency::StopEmergency => Manual(Compare),
        group::add_group::AddGroup => Traced,
        group::grant_group_roles::GrantGroupRoles => Traced,
        group::link_group::LinkGroup => Manual(Compare),
        group::remove_group::RemoveGroup => Traced,
        group::rename_group::RenameGroup => Traced,
        https::put_certificate::PutCertificate => Manual(ReplaceSecret),
        https::renew_certificate::RenewCertificate => NoEffect,
        https::set_acme::SetAcme => Manual(Compare),
        https::set_eap_certificate::SetEapCertificate => Manual(ReplaceSecret),
        outbox::retry_messages::RetryMessages => NoEffect,
        policy::exempt_user::ExemptUser => Traced,
        policy::put_policy::PutPolicy => Traced,
        policy::remove_policy::RemovePolicy => Traced,
        policy::set_attestation_roots::SetAttestationRoots => Manual(Compare),
        provider::add_provider::AddProvider => Traced,
        provider::edit_provider::EditProvider => Traced,
        provider::note_test::NoteTest => NoEffect,
        provider::put_recording::PutRecording => Manual(Compare),
        provider::remove_provider::RemoveProvider => Traced,
        provider::remove_recording::RemoveRecording => Manual(Recreate),
        recovery::approve_recovery::ApproveRecovery => NoEffect,
        recovery::ask_for_passkey::AskForPasskey => NoEffect,
        recovery::confirm_call::ConfirmCall => NoEffect,
        recovery::end_call::EndCall => NoEffect,
        recovery::issue_access_pass::IssueAccessPass => Traced,
        recovery::request_recovery::RequestRecovery => NoEffect,
        recovery::reset_guesses::ResetGuesses => Manual(ResetPassword),
        recovery::revoke_access_pass::RevokeAccessPass => Traced,
        setup::add_first_owner::AddFirstOwner => Traced,
        setup::add_owner_link::AddOwnerLink => Manual(Compare),
        setup::show_setup_list::ShowSetupList => NoEffect,
        sync::add_source::AddSource => Traced,
        sync::approve_leavers::ApproveLeavers => Manual(Compare),
        sync::decide_links::DecideLinks => Manual(Compare),
        sync::edit_source::EditSource => Traced,
        sync::put_scim_group::PutScimGroup => Manual(Compare),
        sync::remove_scim_group::RemoveScimGroup => Manual(Compare),
        sync::remove_source::RemoveSource => Traced,
        sync::request_run::RequestRun => Manual(Compare),
        sync::unlink_user::UnlinkUser => Manual(Compare),
        user::add_note::AddNote => NoEffect,
        user::add_user::AddUser => Traced,
        user::assign_application_name::AssignApplicationName => Traced,
        user::block_user::BlockUser => Traced,
        user::change_names::ChangeNames => Traced,
        user::change_password::ChangePassword => Traced,
        user::change_user::ChangeUser => Traced,
        user::delete_user::DeleteUser => Traced,
        user::dismiss_fraud_report::DismissFraudReport => Manual(Compare),
        user::disown_login::DisownLogin => Traced,
        user::erase_person::ErasePerson => Manual(Permanent),
        user::grant_bypass::GrantBypass => Traced,
        user::hold_user::HoldUser => Traced,
        user::note_verification::NoteVerification => NoEffect,
        user::remove_note::RemoveNote => NoEffect,
        user::restore_user::RestoreUser => Traced,
        user::unblock_user::UnblockUser => Traced,
        web::change_signing_key::ChangeSigningKey => Manual(Compare),
        web::set_entra_link::SetEntraLink => Traced,
    }
    // What only nodes propose.
    internal {
        access::end_lapsed_grants::EndLapsedGrants,
        access::keep_answer::KeepAnswer,
        access::note_key_owners::NoteKeyOwners,
        access::note_use::NoteUse,
        access::open_portal_session::OpenPortalSession,
        access::open_request::OpenRequest,
        access::open_session::OpenSession,
        access::step_up::StepUp,
        alone::hand_in::HandIn,
        alone::renew_lease::RenewLease,
        alone::return_lease::ReturnLease,
        client::learn_client::LearnClient,
        campaign::note_progress::NoteProgress,
        campaign::skip_prompt::SkipPrompt,
        campaign::track_emails::TrackEmails,
        cluster::admit_node::AdmitNode,
        cluster::advance_measured_time::AdvanceMeasuredTime,
        cluster::checkpoint::Checkpoint,
        cluster::close_gap::CloseGap,
        cluster::found::Found,
        cluster::note_alerts::NoteAlerts,
        cluster::note_backup::NoteBackup,
        cluster::note_exposure::NoteExposure,
        cluster::note_fingerprints::NoteFingerprints,
        cluster::note_forwarded::NoteForwarded,
        cluster::note_journal::NoteJournal,
        cluster::record_incidents::RecordIncidents,
        cluster::recover::Recover,
        cluster::reseal::Reseal,
        cluster::settle_audit_notices::SettleAuditNotices,
        cluster::sign_history::SignHistory,
        cluster::start_backups::StartBackups,
        device::activate_app::ActivateApp,
        device::give_app_key::GiveAppKey,
        device::note_passkey_synced::NotePasskeySynced,
        device::remove_app::RemoveApp,
        device::subscribe_app::SubscribeApp,
        device::unsubscribe_app::UnsubscribeApp,
        directory::learn_server::LearnServer,
        gateway::end_drill::EndDrill,
        gateway::learn_gateway_habits::LearnGatewayHabits,
        gateway::note_accounting::NoteAccounting,
        gateway::note_drill_requests::NoteDrillRequests,
        gateway::note_gateways::NoteGateways,
        gateway::record_gateway_faults::RecordGatewayFaults,
        gateway::report_gateways::ReportGateways,
        gateway::settle_disconnects::SettleDisconnects,
        https::advance_order::AdvanceOrder,
        login::answer_challenge::AnswerChallenge,
        login::conclude::Conclude,
        login::conclude_all::ConcludeAll,
        login::end_ticket::EndTicket,
        login::hold_reply::HoldReply,
        login::record_incomplete::RecordIncomplete,
        login::redeem_login::RedeemLogin,
        login::start_challenge::StartChallenge,
        outage::forget_passwords::ForgetPasswords,
        outage::note_outage::NoteOutage,
        outage::store_password::StorePassword,
        outbox::queue_fraud_report::QueueFraudReport,
        outbox::track_messages::TrackMessages,
        report::add_totals::AddTotals,
        report::note_coverage::NoteCoverage,
        report::note_report_mailed::NoteReportMailed,
        setup::note_mail_test::NoteMailTest,
        sync::end_run::EndRun,
        sync::invite_people::InvitePeople,
        sync::note_invited::NoteInvited,
        sync::sweep_leavers::SweepLeavers,
        sync::sync_groups::SyncGroups,
        sync::sync_people::SyncPeople,
        user::choose_password::ChoosePassword,
        user::claim_reminder::ClaimReminder,
        user::request_invitation::RequestInvitation,
        user::dispute_change::DisputeChange,
        user::note_activity::NoteActivity,
        user::note_notified::NoteNotified,
        user::start_reminders::StartReminders,
        user::renew_password::RenewPassword,
        user::renew_pin::RenewPin,
        web::end_client_session::EndClientSession,
        web::end_lapsed_sessions::EndLapsedSessions,
        web::enter_client::EnterClient,
        web::link_entra_by_name::LinkEntraByName,
        web::refresh_tokens::RefreshTokens,
        web::settle_logouts::SettleLogouts,
    }
    envelopes {
        change::Change,
        if_unchanged::IfUnchanged,
        transaction::Transaction,
    }
}

/// One log entry: what to do, and when the leader proposed it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The leader's clock. `apply` clamps it so that the state's time never runs backwards.
    pub time: Timestamp,
    /// The command.
    pub command: Command,
}

/// The entry's place in the log, its time, and whose right it relies on.
#[derive(Clone, Copy)]
pub(crate) struct Moment {
    /// Log index of the entry.
    pub(crate) index: u64,
    /// The state's time, clamped.
    pub(crate) now: Timestamp,
    /// The time that the leader's clock gave the entry. It may be earlier than that of the entry
    /// before. `apply` judges passcodes by this time: after a clock that was ahead is corrected,
    /// the clamped time is wrong until the right time reaches it.
    pub(crate) stamped: Timestamp,
    /// The issuer of what the command hands out. [`Change`] sets it.
    pub(crate) issuer: Option<Issuer>,
}

/// What a command does. Most have no `Output`, and the entry's result is [`Applied::Done`].
trait Apply<Output = ()> {
    /// Changes the state. After a refusal it must be as it was.
    fn apply(&self, state: &mut State, at: Moment) -> Result<Output, Refusal>;

    /// The sealed secrets that it brings into the state. They must be sealed under the current data key,
    /// so that a node needs no other.
    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        Vec::new()
    }
}

impl Command {
    /// Whether it is a change that somebody asks for. The envelope [`Change`] names who.
    pub fn is_change(&self) -> bool {
        self.audited().is_some()
    }

    /// Who asks for it, if it is in an envelope that says so.
    pub(crate) fn actor(&self) -> Option<&Actor> {
        match self {
            Self::Change(change) => Some(&change.actor),
            Self::Transaction(transaction) => transaction.changes.first()?.actor(),
            _ => None,
        }
    }

    /// The record that it changes, with this version. `None`: it changes no record that has one.
    pub fn expecting(&self, version: RecordDigest) -> Option<RecordVersion> {
        self.audited()?.expecting(version)
    }

    /// Applies the command of an entry, and ends the grants that lapse with it.
    pub(crate) fn apply_entry(&self, state: &mut State, at: Moment) -> Applied {
        let change = if let Self::Change(change) = self { &*change.command } else { self };
        // A transaction ends grants once, after its last change, so its rehearsal ends none.
        let ends_grants = state.rules().keeps_evidence && state.transactions.running.is_none();
        let change = change.audited().filter(|_| ends_grants);
        let before =
            change.map(|change| (state.copy_without_records(), change.subject(state).user));
        let applied = self.apply(state, at);
        if let Some((before, subject)) = before
            && applied == Applied::Done
        {
            state.end_grants_around_change(at.index, &before, subject);
        }
        state.judge_deferred_grants();
        applied
    }

    /// Applies the command. Every change of the state passes here.
    pub(crate) fn apply(&self, state: &mut State, at: Moment) -> Applied {
        let applied = self.check(state).and_then(|()| self.dispatch(state, at));
        applied.unwrap_or_else(Applied::Refused)
    }

    fn check(&self, state: &State) -> Result<(), Refusal> {
        state.check_level(self)?;
        if state.is_fork() && !self.works_alone() {
            return Err(Refusal::LeaseInvalid("changes are not possible in offline mode".into()));
        }
        let is_current =
            self.secrets(state).iter().all(|secret| state.data_keys.is_current(secret));
        if is_current { Ok(()) } else { Err(Refusal::DataKeyReplaced) }
    }
}
