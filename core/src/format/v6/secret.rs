//! What format 6 adds on the topic "secret".

use crate::format::layout::additions;

additions! { V6: }
