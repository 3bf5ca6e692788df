//! Base32 and base64, RFC 4648.

const BASE32: &[u8] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
const BASE64: &[u8] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/// Section 6, without padding.
pub(super) fn base32(bytes: &[u8]) -> String {
    digits(bytes, 5, BASE32)
}

/// Section 4.
pub(super) fn base64(bytes: &[u8]) -> String {
    let digits = digits(bytes, 6, BASE64);
    let width = digits.len().next_multiple_of(4);
    format!("{digits:=<width$}")
}

/// A digit for each `width` bits.
fn digits(bytes: &[u8], width: usize, alphabet: &[u8]) -> String {
    let bits: Vec<u8> =
        bytes.iter().flat_map(|byte| (0..8).rev().map(move |bit| byte >> bit & 1)).collect();
    let digit = |bits: &[u8]| {
        let value = (0..width).fold(0_usize, |value, place| {
            value << 1 | usize::from(bits.get(place).copied().unwrap_or(0))
        });
        alphabet.get(value).copied().map_or('A', char::from)
    };
    bits.chunks(width).map(digit).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Section 10.
    #[test]
    fn the_test_vectors_come_out() {
        assert_eq!(
            ["", "f", "foob", "fooba"].map(|text| base32(text.as_bytes())),
            ["", "MY", "MZXW6YQ", "MZXW6YTB"]
        );
        assert_eq!(
            ["", "f", "fo", "foo", "foob"].map(|text| base64(text.as_bytes())),
            ["", "Zg==", "Zm8=", "Zm9v", "Zm9vYg=="]
        );
    }
}
