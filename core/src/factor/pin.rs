//! Recognises PINs that are too easy to guess.

/// So many consecutive or equal digits make a PIN weak.
const RUN: usize = 3;
/// So many digits of a phone number, in their order, make a PIN weak.
const NUMBER_RUN: usize = 4;

/// Whether `pin` contains three consecutive or equal digits, or four digits of one of the user's
/// phone `numbers`.
pub fn is_weak<'a>(pin: &str, mut numbers: impl Iterator<Item = &'a str>) -> bool {
    let steps = |step: i16| {
        pin.as_bytes().windows(RUN).any(|run| {
            run.windows(2).all(|pair| match pair {
                [one, next] => i16::from(*next) - i16::from(*one) == step,
                _ => false,
            })
        })
    };
    let is_of = |number: &str| {
        let runs = pin.as_bytes().windows(NUMBER_RUN);
        runs.into_iter().any(|run| number.as_bytes().windows(NUMBER_RUN).any(|part| part == run))
    };
    steps(0) || steps(1) || steps(-1) || numbers.any(is_of)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_guessed_first_is_weak() {
        let is_weak = |pin| is_weak(pin, ["+493012345678", "+498150"].into_iter());
        for pin in ["1234", "9876", "5551", "4711222", "8150", "930146"] {
            assert!(is_weak(pin), "{pin}");
        }
        for pin in ["4711", "2580", "135791", "0815"] {
            assert!(!is_weak(pin), "{pin}");
        }
    }
}
