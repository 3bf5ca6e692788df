//! Refuses JSON that would take far more memory than its text, before anything is built from it.
//!
//! Parsed, the seven bytes of `{"a":0}` take some 600. So a limit on bytes is not enough.

/// Deepest nesting.
const DEPTH_MAX: usize = 64;

/// How much a JSON document may hold.
#[derive(Clone, Copy, Debug)]
pub struct JsonLimits {
    /// Objects and arrays together.
    pub containers_max: usize,
    /// Items of all arrays and fields of all objects together. An empty one counts as one.
    pub values_max: usize,
}

/// The limit that a JSON document exceeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum JsonExcess {
    /// It nests too deeply.
    #[error("exceeds the limit of {DEPTH_MAX} levels of nesting")]
    Depth,
    /// It has more objects and arrays than this.
    #[error("exceeds the limit of {0} objects and arrays")]
    Containers(usize),
    /// It has more values than this.
    #[error("exceeds the limit of {0} values")]
    Values(usize),
}

impl JsonLimits {
    /// Checks `json` in one pass that allocates nothing. Its parser says whether it is valid.
    ///
    /// # Errors
    /// At the first excess.
    pub fn check(self, json: &[u8]) -> Result<(), JsonExcess> {
        let (mut depth, mut containers, mut values) = (0_usize, 0_usize, 0_usize);
        let mut bytes = json.iter();
        while let Some(byte) = bytes.next() {
            match byte {
                b'"' => skip_string(&mut bytes),
                b'{' | b'[' => {
                    depth += 1;
                    containers += 1;
                    values += 1;
                }
                b'}' | b']' => depth = depth.saturating_sub(1),
                b',' => values += 1,
                _ => continue,
            }
            if depth > DEPTH_MAX {
                return Err(JsonExcess::Depth);
            }
            if containers > self.containers_max {
                return Err(JsonExcess::Containers(self.containers_max));
            }
            if values > self.values_max {
                return Err(JsonExcess::Values(self.values_max));
            }
        }
        Ok(())
    }
}

/// Moves past the closing quote.
fn skip_string(bytes: &mut std::slice::Iter<'_, u8>) {
    while let Some(byte) = bytes.next() {
        match byte {
            b'"' => return,
            b'\\' => {
                bytes.next();
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_stands_outside_strings_counts() {
        let limits = JsonLimits { containers_max: 2, values_max: 4 };
        assert_eq!(limits.check(br#"{"a\\": "\"[[[,,,", "b": [1, 2]}"#), Ok(()));
        assert_eq!(limits.check(br#"["\\", {}, {}]"#), Err(JsonExcess::Containers(2)));
        assert_eq!(limits.check(b"[1, 2, 3, 4, 5]"), Err(JsonExcess::Values(4)));
    }

    #[test]
    fn nesting_is_limited() {
        let limits = JsonLimits { containers_max: 1_000, values_max: 1_000 };
        assert_eq!(limits.check("[]".repeat(100).as_bytes()), Ok(()));
        assert_eq!(limits.check("[".repeat(DEPTH_MAX + 1).as_bytes()), Err(JsonExcess::Depth));
    }
}
