//! Gateways behind a load balancer that hides their addresses. `tests/it/balancer` has real
//! balancers, and the PROXY protocol.

mod shared_address;
