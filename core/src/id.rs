//! Identifiers.
//!
//! Each is 128 bits, drawn at random (or hashed) by the proposer and carried in the command:
//! `apply` never makes one. They have the order of their bytes, which fixes the order of every map
//! in the state. The ids that one batch of an import makes begin alike.

use std::cmp::Ordering;
use std::fmt;

use serde::{Deserialize, Serialize};

macro_rules! identifier {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
        pub struct $name(pub [u8; 16]);

        // The same order as that of the bytes, but in two instructions: every search in a map
        // compares ids dozens of times.
        impl Ord for $name {
            fn cmp(&self, other: &Self) -> Ordering {
                u128::from_be_bytes(self.0).cmp(&u128::from_be_bytes(other.0))
            }
        }

        impl PartialOrd for $name {
            fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
                Some(self.cmp(other))
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(std::str::from_utf8(&hex(self.0)).unwrap_or_default())
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{self}")
            }
        }

        impl std::str::FromStr for $name {
            type Err = ParseIdError;

            fn from_str(text: &str) -> Result<Self, ParseIdError> {
                parse_hex(text).map(Self)
            }
        }
    };
}

identifier! {
    /// One user, for ever: a renamed user keeps it.
    UserId
}
identifier! {
    /// One enrolled device.
    DeviceId
}
identifier! {
    /// One client.
    ClientId
}
identifier! {
    /// One key of a program, or one session of a person.
    AccessId
}
identifier! {
    /// One key that signs for web applications.
    SigningKeyId
}
identifier! {
    /// One remembered browser.
    BrowserId
}
identifier! {
    /// One directory.
    DirectoryId
}
identifier! {
    /// One provider of texts or calls.
    ProviderId
}
identifier! {
    /// One request of a client, equal on every node that receives a copy of it (a hash).
    RequestId
}
identifier! {
    /// One cluster: nodes of two clusters never take each other for peers.
    ClusterId
}
identifier! {
    /// One token that admits nodes.
    TokenId
}
identifier! {
    /// One opened challenge.
    ChallengeId
}
identifier! {
    /// One method that its user is trying.
    EnrolmentId
}
identifier! {
    /// One group, for ever: a renamed group keeps it.
    GroupId
}
identifier! {
    /// One policy that clients share.
    PolicyId
}
identifier! {
    /// One campaign.
    CampaignId
}
identifier! {
    /// One source of people.
    SourceId
}
identifier! {
    /// One person, group or container, as its source knows it: an objectGUID, an entryUUID, or the id
    /// of a SCIM resource.
    ObjectId
}

/// The text is not 32 hexadecimal digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("an ID must be 32 hexadecimal digits")]
pub struct ParseIdError;

/// The digits of an id. Each login writes some ids, so this is fast.
pub(crate) fn hex(id: [u8; 16]) -> [u8; 32] {
    std::array::from_fn(|at| {
        let byte = id.get(at / 2).copied().unwrap_or_default();
        match if at % 2 == 0 { byte >> 4 } else { byte & 0xf } {
            digit @ 0..10 => b'0' + digit,
            digit => b'a' + digit - 10,
        }
    })
}

fn parse_hex(text: &str) -> Result<[u8; 16], ParseIdError> {
    let mut id = [0; 16];
    if text.len() != 32 {
        return Err(ParseIdError);
    }
    for (byte, digits) in id.iter_mut().zip(text.as_bytes().as_chunks::<2>().0) {
        let digits = std::str::from_utf8(digits).map_err(|_| ParseIdError)?;
        if !digits.bytes().all(|digit| digit.is_ascii_hexdigit()) {
            return Err(ParseIdError);
        }
        *byte = u8::from_str_radix(digits, 16).map_err(|_| ParseIdError)?;
    }
    Ok(id)
}

impl ObjectId {
    /// As a UUID is written (RFC 9562 section 4).
    pub fn to_uuid(self) -> String {
        let mut text = self.to_string();
        for at in [20, 16, 12, 8] {
            text.insert(at, '-');
        }
        text
    }

    /// Converts between the order of a UUID and that of Windows, which keeps the first three fields with
    /// the lowest byte in front (MS-DTYP section 2.3.4.2).
    pub fn swap_guid(bytes: [u8; 16]) -> [u8; 16] {
        let [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p] = bytes;
        [d, c, b, a, f, e, h, g, i, j, k, l, m, n, o, p]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_survives_its_text_form() {
        let id = UserId([0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 255]);
        assert_eq!(id.to_string(), "000102030405060708090a0b0c0d0eff");
        assert_eq!(id.to_string().parse(), Ok(id));
    }

    #[test]
    fn anything_but_32_digits_is_refused() {
        for text in
            ["", "0", "zz", "+0+0+0+0+0+0+0+0+0+0+0+0+0+0+0+0", "é0102030405060708090a0b0c0d0e0"]
        {
            assert_eq!(text.parse::<UserId>(), Err(ParseIdError), "{text}");
        }
    }
}
