//! The requests of a NAS as bytes, and the replies to them. This uses no sockets, so tests/flow
//! can send the same requests in its own network.

use watchword_base::random;
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Code;
use watchword_radius::request::{MessageAuthenticatorRule, Request, SentRequest};
use watchword_radius::secret::Secret;

/// The shared secret of the clients that the tests add.
pub const SECRET: &str = "xyzzy5461-shared";

/// The content of a request.
#[derive(Clone, Default)]
pub struct Question {
    user: Option<Vec<u8>>,
    password: Option<Vec<u8>>,
    attributes: Vec<(AttributeType, Vec<u8>)>,
    is_unsigned: bool,
    is_status: bool,
}

/// A request in bytes, and the data to check its reply.
pub struct Sent {
    pub bytes: Vec<u8>,
    pub expected: SentRequest,
}

/// A reply that was verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    pub code: Code,
    pub bytes: Vec<u8>,
    pub attributes: Vec<(AttributeType, Vec<u8>)>,
}

impl Question {
    /// A login.
    pub fn login(user: &str, password: &str) -> Self {
        Self::encoded(user.as_bytes(), password.as_bytes())
    }

    /// A login in any encoding.
    pub fn encoded(user: &[u8], password: &[u8]) -> Self {
        let (user, password) = (Some(user.to_vec()), Some(password.to_vec()));
        Self { user, password, ..Self::default() }
    }

    /// A login without a password. The test adds what replaces it.
    pub fn named(user: &str) -> Self {
        Self { user: Some(user.as_bytes().to_vec()), ..Self::default() }
    }

    /// A Status-Server.
    pub fn status() -> Self {
        Self { is_status: true, ..Self::default() }
    }

    /// Leaves out Message-Authenticator, like clients from before CVE-2024-3596.
    pub fn unsigned(mut self) -> Self {
        self.is_unsigned = true;
        self
    }

    /// Adds an attribute.
    pub fn with(mut self, kind: AttributeType, value: &[u8]) -> Self {
        self.attributes.push((kind, value.to_vec()));
        self
    }

    /// Makes this the answer to a challenge.
    pub fn answering(self, challenge: &Answer) -> Self {
        let state = challenge.first(AttributeType::STATE).expect("a challenge has a State");
        self.with(AttributeType::STATE, state)
    }

    /// Encodes the question, with a new Request Authenticator.
    pub fn sealed(&self, identifier: u8, secret: &Secret) -> Sent {
        let authenticator = random::bytes().expect("random bytes");
        let mut bytes = Vec::new();
        let mut request = if self.is_status {
            Request::status_server(&mut bytes, identifier, authenticator)
        } else {
            Request::access(&mut bytes, identifier, authenticator, !self.is_unsigned)
        };
        if let Some(user) = &self.user {
            request.attributes.push_split(AttributeType::USER_NAME, user).expect("fits");
        }
        if let Some(password) = &self.password {
            request.push_password(password, secret).expect("fits");
        }
        for (kind, value) in &self.attributes {
            request.attributes.push(*kind, value).expect("fits");
        }
        let (_, expected) = request.sign(secret);
        Sent { bytes, expected }
    }
}

impl Sent {
    /// Checks a reply. Every reply must be authentic, and its Message-Authenticator must come
    /// first.
    pub fn verified(&self, bytes: &[u8], secret: &Secret) -> Answer {
        let rule = MessageAuthenticatorRule::Required;
        let packet = self.expected.verify_reply(bytes, secret, rule);
        let packet = packet.expect("the reply is authentic");
        let attributes: Vec<_> =
            packet.attributes().map(|found| (found.kind, found.value.to_vec())).collect();
        let first = attributes.first().map(|(kind, _)| *kind);
        assert_eq!(first, Some(AttributeType::MESSAGE_AUTHENTICATOR));
        Answer { code: packet.code, bytes: bytes.to_vec(), attributes }
    }
}

impl Answer {
    /// Returns the first value of `kind`.
    pub fn first(&self, kind: AttributeType) -> Option<&[u8]> {
        self.all(kind).next()
    }

    /// Returns all values of `kind`, in order.
    pub fn all(&self, kind: AttributeType) -> impl Iterator<Item = &[u8]> {
        self.attributes.iter().filter(move |(one, _)| *one == kind).map(|(_, value)| &value[..])
    }

    /// Returns the text that the user sees.
    pub fn prompt(&self) -> String {
        assert_eq!(self.code, Code::AccessChallenge);
        let prompt = self.first(AttributeType::REPLY_MESSAGE).expect("a prompt");
        String::from_utf8(prompt.to_vec()).expect("text")
    }

    /// Returns the number that the login shows.
    pub fn number(&self) -> u8 {
        let prompt = self.prompt();
        let mut words = prompt.split(|letter: char| !letter.is_ascii_digit());
        let number = words.find(|word| !word.is_empty()).and_then(|number| number.parse().ok());
        number.unwrap_or_else(|| panic!("a number: {prompt}"))
    }
}
