//! What a node has found out about a request.
//!
//! The node has examined the request against its own state, which may be old. So its finding is only
//! a claim, and `apply` checks everything again that may have changed since.

use std::sync::Arc;

use smol_str::SmolStr;

use super::follow_up::FollowUp;
use crate::client::Source;
use crate::factor::recovery::RecoveryDigest;
use crate::gateway::{GatewayIdentity, SessionDescription};
use crate::id::{AccessId, DeviceId, DirectoryId, RequestId, UserId};
use crate::login::access::Origin;
use crate::login::attempt::{Asker, Exemption, Reason};
use crate::login::browser::Browser;
use crate::login::challenge::ChallengeRef;
use crate::login::challenge::open_challenge::SmsDigest;
use crate::login::lockout::PasswordMark;
use crate::login::lockout::admission::Entrance;
use crate::login::lockout::denied_input::InputMark;
use crate::login::memory::remembered_browser::BrowserDigest;
use crate::node::NodeId;
use crate::user::activation::CodeDigest;

/// What a node found out about one request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoginClaim {
    /// The request; a copy of it gets the same decision.
    pub request: RequestId,
    /// Who asked.
    pub asker: Asker,
    /// Revision of the client that the examination relied on; zero for the console.
    pub client_revision: u64,
    /// The user name as presented, cut to the longest that is stored.
    pub username: SmolStr,
    /// The user it names, or `None` when it names nobody.
    pub user: Option<UserId>,
    /// Where the user is, as the client says.
    pub remote: SmolStr,
    /// Whether the client has signed `remote`. If not, somebody else may have written it, and it
    /// counts for nothing.
    pub is_remote_signed: bool,
    /// The user's browser, if the login is at a page.
    pub browser: Browser,
    /// The challenge that the request answers.
    pub challenge: Option<ChallengeRef>,
    /// What the node found.
    pub finding: Finding,
    /// A directory's reply that goes to the client with the verdict; see [`crate::login::challenge::held_reply`].
    pub reply: Option<Arc<[u8]>>,
    /// The refusals that the node does not pass on.
    pub follow_up: FollowUp,
    /// The note that a deputy has given for the passcode; see [`crate::alone::Turn`].
    pub note: Option<u64>,
    /// What the request has shown before its first factor.
    pub entrance: Entrance,
    /// What the node knows about the text that the finding is about.
    pub typed: Typed,
    /// The node that has received the request.
    pub node: Option<NodeId>,
    /// The gateway or server that has sent it.
    pub gateway: Option<Arc<GatewayIdentity>>,
    /// The session that an accept opens at the gateway, if the application uses Disconnect.
    pub gateway_session: Option<Arc<SessionDescription>>,
    /// For an administrator's test: of what, and by whom.
    pub test: Option<Arc<str>>,
    /// Whether an [outage plan](crate::outage) has replaced the directory. It only marks the record, and decides nothing.
    pub is_emergency: bool,
}

/// What `apply` must know about the user's input to count it. It never sees the input itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Typed {
    /// Nothing further.
    #[default]
    Plain,
    /// A wrong password with this mark. The same one counts once.
    Password(PasswordMark),
    /// A response that was computed from a password. It differs each time, even if the password does not.
    Response,
    /// A wrong second factor that had no chance to be right, or is a typing error of a right one.
    NoGuess,
    /// The passcode came with the one before it.
    TwoPasscodes,
    /// A wrong password with this mark that a directory has counted. It counts again, because several
    /// nodes may have passed it on before any of them knew the mark.
    DirectoryPassword(PasswordMark),
    /// Digits at the end of a wrong password, which matched no passcode either.
    BlindGuess,
    /// A denied second factor with this mark, which the node has compared.
    Guess(InputMark),
    /// The same, but it is [no guess](Self::NoGuess).
    Mistake(InputMark),
    /// A second factor that was denied before. The node has compared it with nothing that can be guessed.
    Repeat(InputMark),
}

impl LoginClaim {
    /// Where the user is, if that is known.
    pub(super) fn place(&self) -> Option<&str> {
        self.origin().place()
    }

    /// Where the request comes from.
    pub(super) fn origin(&self) -> Origin<'_> {
        let (is_signed, entrance) = (self.is_remote_signed, self.entrance);
        Origin { is_signed, entrance, ..Origin::signed(&self.remote) }
    }
}

/// What a node found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Finding {
    /// Both factors were shown.
    Proven {
        /// The first factor.
        first: FirstProof,
        /// The second factor, or its replacement.
        second: Proof,
        /// Revision of the PIN that was shown with the second factor.
        pin: Option<u64>,
    },
    /// A reason to refuse.
    Failed(Reason),
    /// The user has shown everything in an earlier login, but the PIN had expired. The user has
    /// changed it since.
    Renewed {
        /// Number of that login's attempt.
        attempt: u64,
        /// Revision of the new PIN.
        pin: u64,
    },
}

impl Finding {
    /// Both factors were shown, and no PIN.
    pub fn proven(first: FirstProof, second: Proof) -> Self {
        Self::Proven { first, second, pin: None }
    }

    /// Returns the second factor if the user has typed it. When the client asks again, it sends the
    /// same.
    pub fn typed(self) -> Option<Proof> {
        match self {
            Self::Proven { second, .. } => Some(second).filter(|second| second.is_typed()),
            Self::Failed(_) | Self::Renewed { .. } => None,
        }
    }
}

/// How the first factor was shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FirstProof {
    /// The client says that it has checked the factor.
    Client,
    /// The local password with this revision matched.
    Password {
        /// Revision of the password that was compared.
        revision: u64,
    },
    /// A directory has accepted the password.
    Directory {
        /// The directory.
        directory: DirectoryId,
        /// Its revision when it was asked.
        revision: u64,
    },
    /// As `Client`, but in a request that the client has signed.
    Signed,
    /// No password: the passkey that is the second factor has verified its user. The node has also
    /// found that the source which would have checked the password has an account that may be used.
    Passkey {
        /// That source.
        source: Source,
        /// Revision of the local password, or of the directory when it was asked.
        revision: u64,
    },
    /// A directory has found the password right, but it must be changed. That lets nobody in.
    Expired {
        /// The directory.
        directory: DirectoryId,
        /// Its revision when it was asked.
        revision: u64,
        /// Whether an administrator has set the password. If not, it is too old.
        is_reset: bool,
    },
    /// The user has shown it earlier in the same [session](crate::web).
    Session {
        /// The session.
        sid: AccessId,
    },
    /// The user's stored password matched, in an [emergency](crate::outage) or a drill.
    Stored {
        /// The directory that was not asked.
        directory: DirectoryId,
        /// Its revision.
        revision: u64,
        /// The serial of the stored password.
        serial: u32,
    },
}

impl FirstProof {
    /// Whether a stored password has replaced the directory's check.
    pub fn is_stored(self) -> bool {
        matches!(self, Self::Stored { .. })
    }

    /// Whether only the client has checked the factor.
    pub fn is_vouched(self) -> bool {
        matches!(self, Self::Client | Self::Signed)
    }

    /// Whether a passkey has replaced the password.
    pub fn is_passkey(self) -> bool {
        matches!(self, Self::Passkey { .. })
    }

    /// The session that has stood in for the password.
    pub fn session(self) -> Option<AccessId> {
        if let Self::Session { sid } = self { Some(sid) } else { None }
    }

    /// The source that the proof relies on, with its revision. `None`: the client has checked it, or
    /// a session has it.
    pub fn source(self) -> Option<(Source, u64)> {
        match self {
            Self::Client | Self::Signed | Self::Session { .. } => None,
            Self::Password { revision } => Some((Source::Local, revision)),
            Self::Directory { directory, revision }
            | Self::Expired { directory, revision, .. }
            | Self::Stored { directory, revision, .. } => {
                Some((Source::Directory(directory), revision))
            }
            Self::Passkey { source, revision } => Some((source, revision)),
        }
    }
}

/// How the second factor was shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Proof {
    /// A passcode of the device matched at this time step or counter.
    Passcode {
        /// The device.
        device: DeviceId,
        /// Time step (TOTP) or counter (HOTP).
        moving_factor: u64,
    },
    /// The bypass with this revision replaces it.
    Bypass {
        /// Revision of the bypass.
        revision: u64,
    },
    /// No user has this name, and the client accepts such names with the first factor alone.
    UnknownUser,
    /// The client demands no second factor.
    NotDemanded,
    /// The user comes from a network that the client trusts.
    TrustedNetwork,
    /// The user has shown both factors recently.
    Remembered,
    /// The user has approved the login in an app, in a call or by a text. Only an answer to an open
    /// challenge leads to this.
    Approved {
        /// The app, or the phone.
        device: DeviceId,
    },
    /// The user has typed something that may be the passcode from the text. `apply` compares it.
    Texted {
        /// Digest of the text that the user has typed.
        passcode: SmsDigest,
    },
    /// A recovery code of this sheet.
    Recovery {
        /// The sheet.
        device: DeviceId,
        /// Digest of the code.
        code: RecoveryDigest,
    },
    /// The user has answered as many of these questions as the settings want.
    Answered {
        /// The questions.
        device: DeviceId,
    },
    /// The client exempts the user. Only an answer to an open challenge may give as the reason that
    /// no provider could send the text or make the call.
    Exempt(Exemption),
    /// The client exempts users whom no provider reaches, and no provider can reach this one.
    OutOfReach,
    /// A signature of this passkey.
    Passkey {
        /// The passkey.
        device: DeviceId,
        /// Its counter. For a synced passkey, the node counts.
        counter: u32,
    },
    /// The code of an invitation, at the portal: the help desk has given it to the user, who has no
    /// other second factor at hand.
    Invited {
        /// Digest of the code.
        code: CodeDigest,
    },
    /// The secret of a remembered browser replaces it.
    Browser {
        /// Digest of the secret.
        digest: BrowserDigest,
    },
    /// The user has shown it earlier in the same [session](crate::web).
    Session {
        /// The session.
        sid: AccessId,
    },
    /// The user's [temporary access pass](crate::user::recovery::AccessPass).
    AccessPass {
        /// Digest of the pass.
        digest: RecoveryDigest,
    },
    /// The client's [old server](crate::login::access::old_server) has accepted the login.
    OldServer {
        /// Its directory.
        directory: DirectoryId,
        /// The directory's revision when it was asked.
        revision: u64,
    },
}

impl Proof {
    /// Whether the user has shown a second factor, now or in answer to this login. Everything else
    /// only replaces one.
    pub fn is_shown(self) -> bool {
        match self {
            Self::Passcode { .. }
            | Self::Approved { .. }
            | Self::Texted { .. }
            | Self::Recovery { .. }
            | Self::Answered { .. }
            | Self::Passkey { .. }
            | Self::AccessPass { .. }
            | Self::Invited { .. } => true,
            Self::Bypass { .. }
            | Self::UnknownUser
            | Self::NotDemanded
            | Self::TrustedNetwork
            | Self::Remembered
            | Self::Browser { .. }
            | Self::Session { .. }
            | Self::OldServer { .. }
            | Self::Exempt(_)
            | Self::OutOfReach => false,
        }
    }

    /// Whether it is a passcode or a code that the user has typed.
    fn is_typed(self) -> bool {
        match self {
            Self::Passcode { .. }
            | Self::Texted { .. }
            | Self::Recovery { .. }
            | Self::AccessPass { .. }
            | Self::Invited { .. } => true,
            Self::Approved { .. }
            | Self::Passkey { .. }
            | Self::Answered { .. }
            | Self::Bypass { .. }
            | Self::UnknownUser
            | Self::NotDemanded
            | Self::TrustedNetwork
            | Self::Remembered
            | Self::Browser { .. }
            | Self::Session { .. }
            | Self::OldServer { .. }
            | Self::Exempt(_)
            | Self::OutOfReach => false,
        }
    }
}
