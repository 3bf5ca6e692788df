//! Products of others that log users in through Watchword. Each test runs the whole product up to
//! its own result.

mod oathtool;
mod old_server;
mod openvpn;
mod radsec;
mod radtest;
mod strongswan;
mod version_1_1;
