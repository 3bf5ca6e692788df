//! Format 3 gives the field `votes` of format 1 a third value.

use crate::format::Format;
use crate::format::bytes::{Malformed, Reader, Writer};
use crate::format::description::Description;
use crate::format::holds::{Holds, NOTHING};
use crate::format::stored::Stored;
use crate::node::VotePolicy;

/// The two released values keep the bytes and the words of a boolean.
impl Stored for VotePolicy {
    const HOLDS: Holds = NOTHING;

    fn write(&self, out: &mut Writer) {
        match self {
            Self::Never => out.byte(0),
            Self::Automatic => out.byte(1),
            Self::Always => out.tag(Format::V3, 2),
        }
    }

    fn read(input: &mut Reader<'_>) -> Result<Self, Malformed> {
        match input.byte()? {
            0 => Ok(Self::Never),
            1 => Ok(Self::Automatic),
            2 if input.format() >= Format::V3 => Ok(Self::Always),
            _ => Err(Malformed::Invalid("VotePolicy")),
        }
    }

    fn describe(&self, _: Format) -> Description {
        match self {
            Self::Never => Description::Bool(false),
            Self::Automatic => Description::Bool(true),
            Self::Always => Description::Text("always".to_owned()),
        }
    }
}
