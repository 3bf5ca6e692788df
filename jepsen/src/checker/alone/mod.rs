//! The checkers of a run with a branch that may go on alone.
//!
//! They read the operations `consume`. Each is one try at one node, and has the value `{"try": N}`.
//! Its verdict may also be `challenge`: the node asks for the next passcode, and has decided nothing.

pub mod cuts;
pub mod race;
pub mod record;

use serde_json::Value;

use crate::operation::Operation;

/// The answer to a try; `None` if there was none.
fn verdict<'a>(operation: &Operation<'a>) -> Option<&'a str> {
    operation.value().get("verdict").and_then(Value::as_str)
}

fn is_accepted(operation: &Operation<'_>) -> bool {
    operation.f() == "consume" && verdict(operation) == Some("accept")
}

fn is_approval(operation: &Operation<'_>) -> bool {
    operation.key().contains("/approval/")
}

/// Histories made by hand, in which `n3` is the deputy.
#[cfg(test)]
mod sample {
    use serde_json::{Value, json};

    use crate::branch::{Cut, TWO_CUTS};
    use crate::sample::Sample;

    impl Sample {
        /// Adds a cut, with the operations that `during` adds.
        pub(super) fn cut(&mut self, cut: Cut, restarts_ms: Value, during: impl FnOnce(&mut Self)) {
            self.nemesis(TWO_CUTS, "start", 1);
            self.events.last_mut().expect("added").evidence =
                json!({"acted": 1, "cut": cut, "deputy": "n3", "restarts_ms": restarts_ms});
            during(self);
            self.nemesis(TWO_CUTS, "stop", 1);
        }

        /// Adds tries that overlap, each with its node and its verdict. An empty verdict is no answer.
        /// Returns their numbers.
        pub(super) fn race(&mut self, key: &str, tries: &[(&str, &str)]) -> Vec<usize> {
            let mut numbers = Vec::new();
            for (node, _) in tries {
                let number = self.invoke("consume", key, json!({"try": self.events.len()}));
                self.events[number].node = Some((*node).to_owned());
                numbers.push(number);
            }
            for (&number, (_, verdict)) in numbers.iter().zip(tries) {
                match *verdict {
                    "" => self.info(number),
                    verdict => self.ok(number, json!({"try": number, "verdict": verdict})),
                }
            }
            numbers
        }
    }
}
