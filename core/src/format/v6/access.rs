//! What format 6 adds on the topic "access".

use crate::format::layout::additions;

additions! { V6: }
