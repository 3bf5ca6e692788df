//! What format 6 adds on the topic "gateway".

use crate::format::layout::additions;

additions! { V6: }
