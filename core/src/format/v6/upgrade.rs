//! What format 6 adds on the topic "upgrade".

use crate::format::layout::additions;

additions! { V6: }
