#!/usr/bin/env bash
# Checks the metrics, the alerting rules and the dashboard against three nodes, a witness and a real Prometheus.
#
# Usage: tests/deploy/monitoring.sh PATH/TO/watchword
# Needs prometheus and promtool on PATH, and 13 loopback ports from FIRST_PORT.

# The helpers wait without a limit.
[ -n "${MONITORING_HAS_TIMEOUT:-}" ] || MONITORING_HAS_TIMEOUT=yes exec timeout --kill-after 10 180 "$0" "$@"

# shellcheck source=../bench/lib/common.sh
source "$(dirname "$0")/../bench/lib/common.sh"
nodes=3 first_port=${FIRST_PORT:-32000} users=30 kind=hotp
# shellcheck source=../bench/lib/nodes.sh
source "$bench/lib/nodes.sh"
witness=4 prometheus=127.0.0.1:$((first_port + 12)) failed=0
queries() { python3 "$root/tests/deploy/monitoring_queries.py" "$prometheus" "$1"; }

promtool check rules "$root/deploy/prometheus/alerts.yml"
promtool test rules "$root/deploy/prometheus/alerts_test.yml"

start_nodes
add_users
cat > "$dir/prometheus.yml" <<CONF
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: ["$root/deploy/prometheus/alerts.yml"]
scrape_configs:
  - job_name: watchword
    static_configs:
      - targets: [$(for node in $(members); do printf '"127.0.0.1:%s",' $(($(radius_port "$node") + 1)); done)]
CONF
prometheus --config.file "$dir/prometheus.yml" --storage.tsdb.path "$dir/tsdb" --web.listen-address "$prometheus" --log.level error &
pids[0]=$!

# A rate needs sign-ins between two scrapes.
queries scraped
load_nodes --users-file "$dir/users.csv" --in-flight 3 --requests 30 --warm-up 0s
queries dashboard || failed=1

configure "$witness"
sed -i '/^\[radius\]/,/^$/d' "$dir/$witness/watchword.toml"
token=$(on 1 token create --witness | sed -n 1p)
run "$witness" join "127.0.0.1:$(peer_port 1)" --token "$token" --witness
until_serving "$witness" 0.1
[[ $(metrics "$witness") == *'watchword_is_witness 1'* ]] || fail "node $witness is not a witness"

for node in $(members) "$witness"; do
    echo "Checking the metrics of node $node"
    metrics "$node" > "$dir/metrics"
    [ -s "$dir/metrics" ] || fail "node $node returned no metrics"
    promtool check metrics < "$dir/metrics" || failed=1
done
exit "$failed"
