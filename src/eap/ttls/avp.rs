//! The attribute-value pairs inside the tunnel of EAP-TTLS (RFC 5281 section 10).

use crate::Cause;

/// A vendor, which is 0 for the attributes of RADIUS, and a code.
pub(crate) type Kind = (u32, u32);

const MICROSOFT: u32 = 311;
pub(crate) const USER_NAME: Kind = (0, 1);
pub(crate) const USER_PASSWORD: Kind = (0, 2);
pub(crate) const CHAP_PASSWORD: Kind = (0, 3);
pub(crate) const REPLY_MESSAGE: Kind = (0, 18);
const CHAP_CHALLENGE: Kind = (0, 60);
pub(crate) const EAP_MESSAGE: Kind = (0, 79);
pub(crate) const MS_CHAP_RESPONSE: Kind = (MICROSOFT, 1);
pub(crate) const MS_CHAP_ERROR: Kind = (MICROSOFT, 2);
pub(crate) const MS_CHAP_CHALLENGE: Kind = (MICROSOFT, 11);
pub(crate) const MS_CHAP2_RESPONSE: Kind = (MICROSOFT, 25);
pub(crate) const MS_CHAP2_SUCCESS: Kind = (MICROSOFT, 26);
const KNOWN: [Kind; 11] = [
    USER_NAME,
    USER_PASSWORD,
    CHAP_PASSWORD,
    REPLY_MESSAGE,
    CHAP_CHALLENGE,
    EAP_MESSAGE,
    MS_CHAP_RESPONSE,
    MS_CHAP_ERROR,
    MS_CHAP_CHALLENGE,
    MS_CHAP2_RESPONSE,
    MS_CHAP2_SUCCESS,
];

const HAS_VENDOR: u8 = 0x80;
const MANDATORY: u8 = 0x40;
const HEADER_BYTES: usize = 8;

/// The pairs of one message that we know.
pub(crate) struct Avps<'a>(Vec<(Kind, &'a [u8])>);

impl<'a> Avps<'a> {
    pub(crate) fn read(mut rest: &'a [u8]) -> Result<Self, Cause> {
        let mut avps = Self(Vec::new());
        while !rest.is_empty() {
            let (kind, flags, value) = split(&mut rest).ok_or(Cause::Malformed("AVP"))?;
            if !KNOWN.contains(&kind) {
                if flags & MANDATORY != 0 {
                    let (vendor, code) = kind;
                    return Err(Cause::NotOffered(format!("AVP {code} of vendor {vendor}")));
                }
            } else if avps.get(kind).is_some() && kind != EAP_MESSAGE {
                return Err(Cause::Malformed("message (duplicate AVP)"));
            } else {
                avps.0.push((kind, value));
            }
        }
        Ok(avps)
    }

    pub(crate) fn get(&self, kind: Kind) -> Option<&'a [u8]> {
        self.all(kind).next()
    }

    /// Only EAP-Message may occur more than once: some devices split it, as in RADIUS.
    pub(crate) fn all(&self, kind: Kind) -> impl Iterator<Item = &'a [u8]> {
        self.0.iter().filter(move |(found, _)| *found == kind).map(|(_, value)| *value)
    }
}

/// One mandatory pair, with its padding.
pub(crate) fn write((vendor, code): Kind, value: &[u8]) -> Vec<u8> {
    let (flags, vendor) = match vendor {
        0 => (MANDATORY, &[][..]),
        _ => (MANDATORY | HAS_VENDOR, &vendor.to_be_bytes()[..]),
    };
    let length = HEADER_BYTES + vendor.len() + value.len();
    let [_, high, middle, low] = (length as u32).to_be_bytes();
    let mut avp = [&code.to_be_bytes(), &[flags, high, middle, low], vendor, value].concat();
    avp.resize(length.next_multiple_of(4), 0);
    avp
}

/// Takes the first pair from `rest`. The last one may lack its padding.
fn split<'a>(rest: &mut &'a [u8]) -> Option<(Kind, u8, &'a [u8])> {
    let (code, after_code) = rest.split_first_chunk()?;
    let &[flags, high, middle, low] = after_code.first_chunk()?;
    let length = u32::from_be_bytes([0, high, middle, low]) as usize;
    let value = rest.get(HEADER_BYTES..length)?;
    let (vendor, value) = match flags & HAS_VENDOR {
        0 => (&[0; 4], value),
        _ => value.split_first_chunk()?,
    };
    *rest = rest.get(length.next_multiple_of(4)..).unwrap_or_default();
    Some(((u32::from_be_bytes(*vendor), u32::from_be_bytes(*code)), flags, value))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::tests::{hex, seeded};

    #[test]
    fn pairs_have_the_form_of_the_rfc() {
        assert_eq!(write(USER_NAME, b"bob"), hex("000000014000000b626f6200"));
        assert_eq!(write(MS_CHAP_ERROR, b"E"), hex("00000002c000000d0000013745000000"));
    }

    #[test]
    fn an_unknown_pair_is_skipped_unless_it_is_mandatory() {
        let name = |text: &str| {
            let bytes = hex(text);
            Avps::read(&bytes).map(|avps| avps.get(USER_NAME).map(<[u8]>::to_vec))
        };
        let bob = "000000014000000b626f62";
        assert_eq!(name(&format!("0000006300000008{bob}")), Ok(Some(b"bob".to_vec())));
        let unknown = Cause::NotOffered("AVP 99 of vendor 0".into());
        assert_eq!(name(&format!("0000006340000008{bob}")), Err(unknown));
        let twice = Cause::Malformed("message (duplicate AVP)");
        assert_eq!(name(&format!("{bob}00{bob}")), Err(twice));
        for cut in ["000000014000000c626f62", "0000000140000007", "00000001c000000a0000", "00"] {
            assert_eq!(name(cut), Err(Cause::Malformed("AVP")), "{cut}");
        }
    }

    proptest! {
        #![proptest_config(seeded(256))]

        #[test]
        fn pairs_are_read_as_they_were_written(
            kinds in prop::sample::subsequence(&KNOWN[..], 0..5),
            value in prop::collection::vec(any::<u8>(), 0..300),
        ) {
            let bytes: Vec<u8> = kinds.iter().flat_map(|kind| write(*kind, &value)).collect();
            let expected: Vec<_> = kinds.iter().map(|kind| (*kind, &value[..])).collect();
            prop_assert_eq!(Avps::read(&bytes).expect("pairs").0, expected);
        }
    }
}
