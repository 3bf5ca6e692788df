apiVersion: v2
name: watchword
description: Highly available multi-factor authentication (MFA) server
type: application
version: 0.2.0
# One load balancer for UDP and TCP needs 1.26.
kubeVersion: ">=1.26.0-0"
