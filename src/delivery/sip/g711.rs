//! Speech as PBXs carry it (ITU-T G.711).

/// G.711 µ-law to 16 bits (ITU-T G.711 table 2).
pub(super) fn linear(mu: u8) -> i32 {
    let mu = !mu;
    let magnitude = ((i32::from(mu & 0x0f) << 3) + 0x84) << (mu >> 4 & 7);
    if mu & 0x80 == 0 { magnitude - 0x84 } else { 0x84 - magnitude }
}

/// 16 bits to G.711 A-law (ITU-T G.711 table 1).
pub(super) fn alaw(sample: i32) -> u8 {
    let (sign, magnitude) = if sample >= 0 { (0x80, sample >> 4) } else { (0, !sample >> 4) };
    let exponent = (32 - (magnitude >> 4).leading_zeros()).min(7);
    let mantissa = magnitude >> exponent.saturating_sub(1) & 0x0f;
    let byte = (exponent << 4) as i32 | mantissa | sign;
    u8::try_from(byte ^ 0x55).unwrap_or(0x55)
}

/// 16 bits to G.711 µ-law (ITU-T G.711 table 2).
pub fn mu(sample: i16) -> u8 {
    let sample = i32::from(sample);
    let (sign, magnitude) = if sample < 0 { (0x80, -sample) } else { (0, sample) };
    // The largest values of 16 bits exceed the range of µ-law.
    let magnitude = magnitude.min(0x7f7b) + 0x84;
    let exponent = magnitude.ilog2().saturating_sub(7);
    let mantissa = magnitude >> (exponent + 3) & 0x0f;
    !u8::try_from(sign | (exponent << 4) as i32 | mantissa).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn speech_keeps_its_loudness_in_the_other_coding() {
        // Expected values from ITU-T G.191's reference conversion.
        for (sample, byte) in [(0, 0xd5), (-1, 0x55), (32_767, 0xaa), (-32_768, 0x2a), (8, 0xd5)] {
            assert_eq!(alaw(sample), byte, "{sample}");
        }
        assert_eq!((linear(0xff), linear(0x80), linear(0x00)), (0, 32_124, -32_124));
        assert_eq!((mu(0), mu(i16::MAX), mu(i16::MIN)), (0xff, 0x80, 0x00));
    }

    #[test]
    fn what_was_said_in_mu_law_is_said_so_again() {
        for byte in (0..=u8::MAX).filter(|byte| *byte != 0x7f) {
            let sample = i16::try_from(linear(byte)).expect("16 bits");
            assert_eq!(mu(sample), byte, "{sample}");
        }
    }

    proptest! {
        #[test]
        fn no_sample_makes_it_panic(sample in any::<i16>(), byte in any::<u8>()) {
            let _ = (alaw(sample.into()), linear(byte), mu(sample));
        }
    }
}
