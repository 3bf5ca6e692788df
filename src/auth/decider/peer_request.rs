//! The kinds of requests that one node sends to another, and how they are told apart.

/// Begins a request for a note.
const NOTE: u8 = 1;
/// Begins a round of EAP.
const EAP_ROUND: u8 = 2;
/// Begins a request about a directory.
const DIRECTORY: u8 = 3;

/// A request of another node. Only the part that answers it can read its content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PeerRequest<'a> {
    /// Asks a deputy for a note; see [`crate::Deputy::answer_note`].
    Note(&'a [u8]),
    /// A round of EAP, for the node that holds its handshake.
    EapRound(&'a [u8]),
    /// Work at a directory; see [`crate::Verifier::answer_directory_request`].
    Directory(&'a [u8]),
    /// An administrator's request. It is JSON with nothing before it, as released nodes send it.
    Management(&'a [u8]),
}

impl<'a> PeerRequest<'a> {
    /// Reads what another node has sent.
    pub fn read(bytes: &'a [u8]) -> Self {
        match bytes {
            [NOTE, content @ ..] => Self::Note(content),
            [EAP_ROUND, content @ ..] => Self::EapRound(content),
            [DIRECTORY, content @ ..] => Self::Directory(content),
            json => Self::Management(json),
        }
    }

    pub(crate) fn to_bytes(self) -> Vec<u8> {
        match self {
            Self::Note(content) => [&[NOTE], content].concat(),
            Self::EapRound(content) => [&[EAP_ROUND], content].concat(),
            Self::Directory(content) => [&[DIRECTORY], content].concat(),
            Self::Management(json) => json.to_vec(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_arrives_as_it_was_sent_and_json_stays_as_it_is() {
        let management = PeerRequest::Management(b"{}");
        for request in [PeerRequest::Note(b"{}"), PeerRequest::EapRound(&[NOTE]), management] {
            assert_eq!(PeerRequest::read(&request.to_bytes()), request);
        }
        assert_eq!(PeerRequest::read(b"{}"), management);
    }
}
