#!/usr/bin/env bash
# Sign-ins by OpenID Connect with an open session: one durable node, and npm's oidc-provider, which keeps nothing on disk. They
# run in turn. Prints medians, and the median of the pairs' ratios.
#
#   tests/bench/web/oidc.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# A sign-in is the request of the browser and the request for tokens, with PKCE and a secret, over connections that stay open.
# Both servers speak TLS, and sign one ID token with RSA-2048. It needs node and npm, and `tests/run setup`.
#
# Environment:
#   IN_FLIGHT=32          sign-ins at once, each of another user
#   PAIRS=5
#   SECONDS_EACH=10
#   PORTS=28690           the first of five ports on loopback
#   PEERS=target/peers    where oidc-provider is installed
source "$(dirname "$0")/../lib/common.sh"
peers=$(realpath "${PEERS:-$root/target/peers}")
users=${IN_FLIGHT:-32}
seconds=${SECONDS_EACH:-10}
kind=hotp
nodes=1
first_port=${PORTS:-28690}
callback=https://wiki.example.org/callback

[ -d "$peers/oidc-provider/node_modules" ] ||
    npm install --silent --no-audit --no-fund --prefix "$peers/oidc-provider" oidc-provider@9.16.1
export NODE_PATH=$peers/node/node_modules:$peers/oidc-provider/node_modules

source "$bench/lib/nodes.sh"

with_https
start_nodes
add_users
ours=https://127.0.0.1:$(https_port 1)
theirs=https://127.0.0.1:$((first_port + 4))
on 1 settings set app.url "$ours" > "$dir/settings.log"
secret=$(on 1 application add oidc wiki --redirect-uri "$callback" --format json | sed -n 's/.*"secret": *"\([^"]*\)".*/\1/p')

coproc provider { exec node "$bench/lib/oidc_provider.js" "$theirs" "$dir/server.pem" "$dir/server.key" "$secret" "$callback" 2> "$dir/provider.log"; }
pids+=("$provider_PID")
until [ "${said:-}" = ready ]; do
    read -r said <&"${provider[0]}" || { cat "$dir/provider.log" >&2; exit 1; }
done

# Each run signs its users in anew, with their next passcode.
declare -A issuer=([watchword]=$ours/sso [oidc-provider]=$theirs)
measure() {
    NODE_EXTRA_CA_CERTS=$dir/server.pem node "$bench/load/oidc.js" "${issuer[$1]}" "$secret" "$callback" "$dir/users.csv" "$pair" "$seconds"
}
take_turns sign-ins measure watchword oidc-provider
for server in watchword oidc-provider; do
    printf '%-14s %.0f sign-ins a second, p99 %.0f ms\n' "$server" "$(median 1 "$dir/sign-ins.$server")" "$(median 2 "$dir/sign-ins.$server")"
done
printf '%-14s %.2f\n' ratio "$(ratio sign-ins 1 oidc-provider)"
pairs sign-ins 1 oidc-provider | record 'OpenID Connect sign-ins' /s oidc-provider
