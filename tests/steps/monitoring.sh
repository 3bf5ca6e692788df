# The metrics, the alerting rules and the dashboard, with a real Prometheus.
# shellcheck shell=bash

step_monitoring() {
  install_debian "curl curl" "python3 python3"
  # Debian 12 ships promtool in this package.
  unpack_debian target/peers/prometheus prometheus
  build_packaged_program
  PATH=$PWD/target/peers/prometheus/usr/bin:$PATH tests/deploy/monitoring.sh "$(packaged_program)"
}
