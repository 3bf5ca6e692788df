//! Authenticator apps and hardware tokens, checked against oathtool and other PSKC tools.

mod devices;
mod stock;
