//! Format 3: what a client needs when it comes from another server.

use crate::client::AddressAttribute;
use crate::client::reply_rule::AttributeId;
use crate::format::layout::layouts;
use crate::id::DirectoryId;
use crate::login::access::old_server::OldServer;
use crate::time::Timestamp;

layouts! { V3:
    struct OldServer {
        directory: DirectoryId,
        until: Option<Timestamp>,
    }
    struct AddressAttribute {
        id: AttributeId,
        is_binary: bool,
    }
}
