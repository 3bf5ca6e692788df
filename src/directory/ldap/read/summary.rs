//! What a complete read says about itself.

use std::fmt;

/// The end of a complete read.
#[derive(Clone, Debug)]
pub struct ReadSummary {
    /// Where the next read starts. Keep it only after all steps are applied.
    pub cursor: Vec<u8>,
    /// The URL of the server that was read.
    pub server: String,
    /// How changes are found at this server.
    pub method: ReadMethod,
    /// Why everybody was read. `None`: only the changes were.
    pub full: Option<FullRead>,
    /// How many people were read with all their fields.
    pub entries: u64,
    /// Sentences about what the administrator should know.
    pub notes: Vec<String>,
}

/// How a read finds out what has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadMethod {
    /// Active Directory's list of changes, which takes a special right.
    DirSync,
    /// The update sequence numbers of one domain controller.
    Usn,
    /// OpenLDAP's list of changes (RFC 4533).
    Syncrepl,
    /// The time of each entry's last change.
    Timestamp,
}

impl fmt::Display for ReadMethod {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::DirSync => "DirSync",
            Self::Usn => "uSNChanged",
            Self::Syncrepl => "syncrepl",
            Self::Timestamp => "modifyTimestamp",
        })
    }
}

/// Why a read has fetched everybody.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FullRead {
    /// There is no cursor for these settings.
    NoCursor,
    /// The last full read was a day ago. It catches what no server reports, such as a change of the
    /// account's rights.
    Daily,
    /// The last read was missing people.
    AfterPartial,
    /// The cursor belongs to this other server.
    OtherServer(String),
    /// The server's history is not the one that the cursor knows.
    Restored,
    /// The server refuses to list the changes, for this reason.
    Refused(String),
    /// The cursor is that of syncrepl, which is no longer allowed.
    SyncreplOff,
    /// A full read is quicker.
    ManyChanges,
    /// This container has changed. If it was renamed or moved, so were the people in it.
    Container(String),
}

impl fmt::Display for FullRead {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoCursor => f.write_str(
                "This is the first sync with these settings, or a full sync was requested.",
            ),
            Self::Daily => f.write_str("A full sync runs once a day."),
            Self::AfterPartial => f.write_str("The server omitted users in the last sync."),
            Self::OtherServer(server) => {
                write!(f, "The last sync used a different server, {server}.")
            }
            Self::Restored => f.write_str("The server was restored from a backup or replaced."),
            Self::Refused(why) => write!(f, "The server did not return changes: {why}."),
            Self::SyncreplOff => f.write_str("Syncrepl was disabled."),
            Self::ManyChanges => f.write_str("Too many entries changed for an incremental sync."),
            Self::Container(dn) => write!(f, "The container {dn} was renamed, moved or changed."),
        }
    }
}
