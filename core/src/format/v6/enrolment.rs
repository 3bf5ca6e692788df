//! What format 6 adds on the topic "enrolment".

use crate::format::layout::additions;

additions! { V6: }
