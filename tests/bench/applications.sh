#!/usr/bin/env bash
# What the number of applications costs. Each program runs two nodes of its own: one with few applications, and one with many.
#
#   tests/bench/applications.sh [PATH/TO/watchword [EARLIER/watchword…]]     otherwise target/dist/watchword
#
# The part `fronts` compares sign-ins with 10 and with 10,000 applications, of five kinds in equal numbers. Web sign-ins use an open session,
# and forward auth is the proxy's check of a request. In the part `gateways`, 500 and 5,000 new gateways each send their first sign-in.
# It needs slapd, node and h2load (Debian's nghttp2-client).
#
# Environment:
#   PARTS="fronts gateways"
#   FRONTS="radius rest ldap oidc saml forward-auth"
#   PAIRS=5
#   SECONDS_EACH=2
#   PORTS=29000          the first of the ports on loopback
# shellcheck disable=SC2034 # the libraries read them
compares=yes
# shellcheck source=tests/bench/lib/common.sh
source "$(dirname "$0")/lib/common.sh"
nodes=1
slapd_port=${PORTS:-29000}
first_port=$((slapd_port + 1))
users=5000
kind=hotp
seconds=${SECONDS_EACH:-2}
site=https://wiki.example.org
declare -A node_of=([few]=1 [many]=2)
declare -A gateways=([few]=500 [many]=5000)
export NODE_PATH=$root/target/peers/node/node_modules

# shellcheck source=tests/bench/lib/nodes.sh
source "$bench/lib/nodes.sh"
# shellcheck source=tests/bench/lib/slapd.sh
source "$bench/lib/slapd.sh"
make_certificate

url() { echo "https://127.0.0.1:$((first_port + 5 + $1))"; }
ldap_port() { echo $((first_port + 7 + $1)); }
more_config() {
    printf '\n[https]\nlisten = "127.0.0.1:%s"\ncertificate_file = "%s"\nkey_file = "%s"\n' \
        "$((first_port + 5 + $1))" "$dir/server.pem" "$dir/server.key"
    printf '\n[ldap]\nlisten = ["127.0.0.1:%s"]\ntls_listen = []\n' "$(ldap_port "$1")"
}

# new_node NODE: an empty cluster of `program`, with the users.
new_node() {
    first_node=$1
    [ -z "${pids[$1]:-}" ] || stop "$1"
    rm -rf "${dir:?}/$1"
    start_nodes
    add_users
}

# add_applications COUNT KIND…: through the node's socket, because a process for each would take minutes.
add_applications() {
    "$bench/load/applications.py" add "$dir/$first_node/data/admin.sock" "$@"
}

# visit ARGUMENT…: a browser at the node.
visit() {
    curl --silent --show-error --fail --cacert "$dir/server.pem" --cookie "$dir/$first_node/jar" --cookie-jar "$dir/$first_node/jar" \
        --header 'Accept: text/html' --header 'Sec-Fetch-Site: same-origin' --output "$dir/page" "$@"
}

# Signs in to the site, and does what its proxy would do.
open_session() {
    local proxy sign_in back
    proxy=$(url "$first_node")/sso/proxy/nginx
    sign_in=$(visit --location --header "X-Original-URL: $site/" --write-out '%{url_effective}' "$proxy/sign-in")
    visit --location --data-urlencode "username=$(awk -F, 'END { print $1 }' "$dir/users.csv")" --data-urlencode 'password=correct horse' \
        --data "step=$(grep -oPm1 'name="step" value="\K[^"]*' "$dir/page")" "${sign_in}sign-in"
    back=$(visit --header "X-Original-URL: $site/" --write-out '%{redirect_url}' "$proxy/sign-in")
    while [[ $back != "$site"/* ]]; do back=$(visit --write-out '%{redirect_url}' "$back"); done
    visit --header "X-Original-URL: $back" "$proxy/${back#"$site"/.watchword/}"
}

# prepare_fronts NODE APPLICATIONS: the six that are measured, the console and the portal are among them.
prepare_fronts() {
    local own=$dir/$1
    new_node "$1"
    # Each generator keeps its own counters, so it has its own users.
    head -n 33 "$dir/users.csv" > "$own/oidc.csv"
    sed -n '1p; 34,1033p' "$dir/users.csv" > "$own/ldap.csv"
    sed '2,1033d' "$dir/users.csv" > "$own/users.csv"
    {
        on "$1" settings set app.url "$(url "$1")"
        on "$1" directory connect example.org --name people --server "ldap://127.0.0.1:$slapd_port" --unprotected yes \
            --account "$reader" --account-password-file "$dir/reader.password" --sign-in no
        on "$1" application add ldap binds --address 127.0.0.1 --lookup-account "$reader"
        on "$1" application add sdk programs --first-factor none
        on "$1" key add programs > "$own/api.key"
        on "$1" application add oidc wiki --redirect-uri "$site/callback" --format json | grep -oP '"secret": *"\K[^"]*' > "$own/secret"
        on "$1" application add saml shop --entity-id "$site/saml" --consumer-url "$site/saml" --second-factor none
        on "$1" application add forward-auth site --site "$site" --second-factor none
    } > "$dir/client.log" 2>&1 || fail "$(cat "$dir/client.log")"
    add_applications "$(($2 - 8))" radius ldap oidc saml forward-auth
    open_session
}

# browse URL ARGUMENT…: requests a second, with the session.
browse() {
    local cookies
    cookies=$(awk 'NF == 7 { printf "%s=%s; ", $6, $7 }' "$dir/$first_node/jar")
    h2load --h1 --clients=32 --warm-up-time=200ms --duration="$seconds" --header "Cookie: $cookies" "$@" > "$dir/h2load.log"
    grep -Eq '^status codes: [1-9][0-9]* 2xx, 0 3xx, 0 4xx, 0 5xx' "$dir/h2load.log" || fail "$(cat "$dir/h2load.log")"
    grep -oP '^finished in .*, \K[0-9.]+(?= req/s)' "$dir/h2load.log"
}

# sign_ins few|many: a second, at `front`.
sign_ins() {
    first_node=${node_of[$1]}
    local own=$dir/$first_node base_url load
    base_url=$(url "$first_node")
    load=(--users-file "$own/users.csv" --in-flight 32 --seconds "$seconds" --warm-up 200ms)
    case $front in
    radius) load_nodes "${load[@]}" && field per_second ;;
    rest)
        "$watchword" bench sdk --server "$base_url" --ca-file "$dir/server.pem" --key-file "$own/api.key" "${load[@]}" --format json \
            > "$dir/run.json"
        field per_second
        ;;
    ldap)
        "$bench/load/ldap.py" binds "ldap://127.0.0.1:$(ldap_port "$first_node")" "$own/ldap.csv" 'correct horse' "$((pair - 1))" |
            awk '{ print 1e6 / $1 }'
        ;;
    oidc)
        NODE_EXTRA_CA_CERTS=$dir/server.pem node "$bench/load/oidc.js" "$base_url/sso" "$(cat "$own/secret")" "$site/callback" \
            "$own/oidc.csv" "$pair" "$seconds" | cut -d ' ' -f 1
        ;;
    saml) browse "$base_url/sso/saml/sign-in?SAMLRequest=$("$bench/load/applications.py" saml-request "$site/saml")" ;;
    forward-auth) browse "$base_url/sso/proxy/nginx/auth" --header "X-Original-URL: $site/" ;;
    *) fail "no front $front" ;;
    esac
}

# report SERIES UNIT
report() {
    printf '%-28s %10.2f %10.2f %-3s %6.2f\n' "$1" "$(median 1 "$dir/$1.few")" "$(median 1 "$dir/$1.many")" "$2" \
        "$(paste "$dir/$1.many" "$dir/$1.few" | awk '{ print $1 / $2 }' | median 1 -)" >> "$dir/table"
}

part_fronts() {
    local front
    prepare_fronts "${node_of[few]}" 10
    prepare_fronts "${node_of[many]}" 10000
    for front in ${FRONTS:-radius rest ldap oidc saml forward-auth}; do
        take_turns "$name, $front" sign_ins few many
        report "$name, $front" /s
    done
}

# first_sign_ins few|many: the seconds that they take together, at a copy of the node that has not heard from them.
first_sign_ins() {
    rm -rf "${dir:?}/1"
    cp -a "$dir/gateways.$1" "$dir/1"
    serve_copy 1
    until_ready 1 1
    "$bench/load/applications.py" sign-in "$(radius_port 1)" "$dir/users.csv" "${gateways[$1]}"
    stop 1
}

part_gateways() {
    local size
    for size in few many; do
        new_node 1
        add_applications "${gateways[$size]}" radius
        stop 1
        rm -rf "$dir/gateways.$size"
        mv "$dir/1" "$dir/gateways.$size"
    done
    take_turns "$name, gateways" first_sign_ins few many
    report "$name, gateways" s
}

start_slapd "ldap://127.0.0.1:$slapd_port" < <("$watchword" bench users --count "$users" --kind "$kind" | awk -F, 'NR > 1 { print $1 }' |
    people 'correct horse')
for name in "${names[@]}"; do
    program=${program_of[$name]}
    for part in ${PARTS:-fronts gateways}; do "part_$part"; done
done
printf '\n%-28s %10s %10s %10s\n' WORK FEW MANY RATIO
cat "$dir/table"
