//! What format 6 adds on the topic "sync".

use crate::format::layout::additions;

additions! { V6: }
