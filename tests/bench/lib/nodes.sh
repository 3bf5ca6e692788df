# Nodes on this machine, for the scripts that source this file after common.sh.
#
# Each node is a process with its own data directory "$dir/NODE", as durable as any. It listens on
# three ports of loopback, one after the other: RADIUS, metrics, peers.
#
# The script sets: nodes, first_port, users, kind; and perhaps promote_after, compare_every, a number of groups, or a function
# more_config NODE that prints what else belongs into the node's file.
# shellcheck shell=bash
# shellcheck disable=SC2154 # the script sets them

umask 077
dir=$(mktemp -d)
# The process of each node, by its number.
pids=()
stop_all() {
    for pid in "${pids[@]}"; do kill "$pid" 2> /dev/null || true; done
    for pid in "${pids[@]}"; do wait "$pid" 2> /dev/null || true; done
    rm -rf "$dir"
}
trap stop_all EXIT

# Each program that is compared has a cluster of its own, whose nodes have the next numbers. The functions below mean the cluster that
# use_cluster NAME has chosen last. The first program always makes the load.
first_node=1
program=$watchword
use_cluster() {
    local name
    first_node=1 program=${program_of[$1]}
    for name in "${names[@]}"; do
        [ "$name" != "$1" ] || break
        first_node=$((first_node + nodes))
    done
}
members() { seq "$first_node" "$((first_node + nodes - 1))"; }

radius_port() { echo $((first_port + 3 * ($1 - 1))); }
peer_port() { echo $((first_port + 3 * ($1 - 1) + 2)); }

configure() {
    local node=$1 base
    base=$(radius_port "$1")
    mkdir "$dir/$node"
    cat > "$dir/$node/watchword.toml" <<CONF
data_dir = "data"

[key]
key_file = "data.key"

[peers]
listen = "127.0.0.1:$((base + 2))"

[radius]
listen = ["127.0.0.1:$base"]
accounting = []

[metrics]
listen = "127.0.0.1:$((base + 1))"

[raft]
promote_after = "${promote_after:-100ms}"
compare_every = "${compare_every:-60s}"

[log]
level = "warn"
CONF
    if declare -F more_config > /dev/null; then more_config "$node" >> "$dir/$node/watchword.toml"; fi
}

# A certificate for servers on loopback: "$dir/server.pem", with "$dir/server.key".
make_certificate() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=server \
        -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=critical,CA:FALSE \
        -keyout "$dir/server.key" -out "$dir/server.pem" 2> /dev/null
}

# Nodes that start from now on also listen for HTTPS, at ports behind all others.
https_port() { echo $((first_port + 3 * nodes + $1 - 1)); }
with_https() {
    make_certificate
    # shellcheck disable=SC2317 # configure calls it
    more_config() {
        printf '\n[https]\nlisten = "127.0.0.1:%s"\ncertificate_file = "%s"\nkey_file = "%s"\n' \
            "$(https_port "$1")" "$dir/server.pem" "$dir/server.key"
    }
}

on() { local node=$1; shift; "$program" "$@" --config "$dir/$node/watchword.toml"; }

# In the background, and not through `on`, so that its process id is the node's.
run() {
    local node=$1; shift
    "$program" "$@" --config "$dir/$node/watchword.toml" >> "$dir/$node/serve.log" 2>&1 &
    pids[node]=$!
}
serve() { run "$1" serve; }
# serve_copy NODE: from a copy of its data. Releases up to 1.1 do not notice a copy.
serve_copy() {
    if [[ $("$program" serve --help) == *--moved* ]]; then run "$1" serve --moved; else serve "$1"; fi
}
# join NODE ADDRESS TOKEN
join() { run "$1" join "$2" --token "$3"; }

# stop NUMBER…: of pids
stop() {
    local number
    for number in "$@"; do
        kill "${pids[number]}"
        wait "${pids[number]}" || true
        unset "pids[number]"
    done
}

# crash NODE
crash() {
    kill -KILL "${pids[$1]}"
    wait "${pids[$1]}" 2> /dev/null || true
    unset "pids[$1]"
}

# more_memory COMMAND…: MiB by which the peak of node 1 exceeds what it held before.
more_memory() {
    local file=/proc/${pids[1]}/status before
    echo 5 > "/proc/${pids[1]}/clear_refs"
    before=$(awk '/^VmRSS/ { print $2 }' "$file")
    "$@" > /dev/null
    awk -v before="$before" '/^VmHWM/ { print ($2 - before) / 1024 }' "$file"
}

# The node's status on one line without spaces; nothing while it does not answer.
status() { on "$1" status --format json 2> /dev/null | tr -d ' \n'; }

# until_ready NODE VOTERS
until_ready() {
    until status "$1" | grep -Eq "\"voters\":\[([0-9]+,?){$2}\].*\"ready\":true"; do
        kill -0 "${pids[$1]}" || { cat "$dir/$1/serve.log" >&2; exit 1; }
        sleep 0.1
    done
}

# metrics NODE: nothing while it does not answer. This costs the node and the machine less than `status`.
metrics() { curl --silent "127.0.0.1:$(($(radius_port "$1") + 1))/metrics" || true; }

# until_serving NODE SECONDS: asks at these intervals.
until_serving() {
    until [[ $(metrics "$1") == *$'\nwatchword_ready 1'* ]]; do
        kill -0 "${pids[$1]}" || { cat "$dir/$1/serve.log" >&2; exit 1; }
        sleep "$2"
    done
}

start_nodes() {
    start_first_node
    join_other_nodes
}

start_first_node() {
    configure "$first_node"
    on "$first_node" init > "$dir/init.log"
    serve "$first_node"
    until_ready "$first_node" 1
}

join_other_nodes() {
    local node token=
    [ "$nodes" = 1 ] || token=$(on "$first_node" token create --uses "$((nodes - 1))" | head -n 1)
    for node in $(members | tail -n +2); do
        configure "$node"
        join "$node" "127.0.0.1:$(peer_port "$first_node")" "$token"
    done
    until_ready "$first_node" "$nodes"
}

# Hashes of the password "correct horse": as users have them, one that costs next to nothing to compare with, and the NT hash.
# shellcheck disable=SC2016,SC2034 # no variables, and the scripts read it
usual_hash='$argon2id$v=19$m=19456,t=2,p=1$YmVuY2gtc2FsdC1yZWFs$VZMH9vguqk8DEQ0yEc/IVf95pK7FMMgQ1iehfXBDAAc'
# shellcheck disable=SC2016
cheap_hash='$argon2id$v=19$m=8,t=1,p=1$YmVuY2gtc2FsdA$aos39jD/nEfh7JOd1W78zsLKuoP+B3578zNxzrZsKls'
nt_hash=cfc43211ba8dc470832267827cac1407

# Users in "$dir/users.csv" with that password, and the client.
add_users() {
    "$watchword" bench users --count "$users" --kind "$kind" > "$dir/users.csv"
    awk -F, -v OFS=, -v hash="\"$cheap_hash\"" -v nt="$nt_hash" \
        '{ print $0, (NR == 1 ? "password_hash" : hash), (NR == 1 ? "nt_hash" : nt) }' \
        "$dir/users.csv" |
        awk -v groups="${groups:-0}" '{ print $0 (groups == 0 ? "" : NR == 1 ? ",groups" : ",group" (NR - 2) % groups) }' > "$dir/import.csv"
    import_users "$dir/import.csv"
    add_client
}

# import_users FILE
import_users() { on "$first_node" user import "$1" > "$dir/import.log" 2>&1 || { cat "$dir/import.log" >&2; exit 1; }; }

# A client that sends passcodes alone, with its secret in "$dir/secret".
add_client() {
    printf 'bench-secret-0123456789\n' > "$dir/secret"
    on "$first_node" application add radius bench --address 127.0.0.1/32 --secret-file "$dir/secret" --first-factor none > "$dir/client.log"
}

# log_in FILE ARGUMENT…: what the generator reports of logins at all nodes. It takes the place of the shell that it is called in.
log_in() {
    local file=$1 node servers=()
    shift
    for node in $(members); do servers+=(--server "127.0.0.1:$(radius_port "$node")"); done
    exec "$watchword" bench radius "${servers[@]}" --secret-file "$dir/secret" --warm-up 0s --format json "$@" > "$file" 2> "$file.log"
}

# Of the generator's latest report.
field() { sed -n "s/.*\"$1\": \([0-9.]*\).*/\1/p" "${2:-$dir/run.json}" | head -n 1; }

# load_radius ARGUMENT…: one run of the generator, for `field` and `rates`. A wrong reply or a refused passcode ends the script.
load_radius() {
    "$watchword" bench radius --secret-file "$dir/secret" --format json "$@" > "$dir/run.json" 2> "$dir/run.json.log" ||
        { cat "$dir/run.json.log" >&2; exit 1; }
}

# load_nodes ARGUMENT…: the same, spread over all nodes.
load_nodes() {
    local node servers=()
    for node in $(members); do servers+=(--server "127.0.0.1:$(radius_port "$node")"); done
    load_radius "${servers[@]}" "$@"
}

rates() { echo "$(field per_second) $(field p50) $(field p99)"; }
