#!/usr/bin/env bash
# Many logins that wait for their users at once, each asked in an app: what they cost each node in memory and threads, and how long
# the logins of others take meanwhile.
#
#   tests/bench/waiting.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# Three logins, as many as may, wait for each user, as a phone takes a while to enrol, and is woken by a push service that takes
# connections and never answers. One of them approves while all the others wait; those are refused when their time is over.
#
# Environment:
#   NODES=3
#   WAITING=10000         logins that wait at once
#   SECONDS_WAITING=60    for how long
#   PORTS=29340           the first ports on loopback, five for each node
source "$(dirname "$0")/lib/common.sh"
nodes=${NODES:-3}
waiting=${WAITING:-10000}
seconds=${SECONDS_WAITING:-60}
first_port=${PORTS:-29340}
users=1000
phones=$(((waiting + 2) / 3))
kind=hotp
password="correct horse"

source "$bench/lib/nodes.sh"

more_config() {
    printf '\n[https]\nlisten = "127.0.0.1:%s"\ncertificate_file = "%s"\nkey_file = "%s"\n' \
        "$(https_port "$1")" "$dir/server.pem" "$dir/server.key"
}
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=authority \
    -keyout "$dir/ca.key" -out "$dir/ca.pem" 2> /dev/null
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=node -CA "$dir/ca.pem" -CAkey "$dir/ca.key" \
    -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=critical,CA:FALSE \
    -keyout "$dir/server.key" -out "$dir/server.pem" 2> /dev/null

# A push service that hangs.
python3 -c 'import socket, time
listener = socket.create_server(("127.0.0.1", 0), backlog=4096)
print(listener.getsockname()[1], flush=True)
time.sleep(86400)' > "$dir/push.port" &
pids[99]=$!
until [ -s "$dir/push.port" ]; do sleep 0.1; done
openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$dir/push.p8" 2> /dev/null

start_nodes
add_users
on 1 provider add apns phones --topic org.example.mfa --team TEAM --key-id KEY --key-file "$dir/push.p8" \
    --url "https://127.0.0.1:$(cat "$dir/push.port")" --ca-file "$dir/ca.pem" > "$dir/provider.log"
on 1 application edit bench --first-factor local --timeout "$((seconds + 20))s" > "$dir/client.log"
on 1 settings set app.seconds "$seconds" > "$dir/settings.log"
# Without a token, so that they are asked in the app.
"$watchword" bench users --count "$phones" --kind hotp --prefix waiting > "$dir/waiting.csv"
awk -F, -v OFS=, -v hash="\"$cheap_hash\"" '{ print $1, (NR == 1 ? "password_hash" : hash) }' "$dir/waiting.csv" > "$dir/import.csv"
on 1 user import "$dir/import.csv" > "$dir/import.log" 2>&1
on 1 settings set invitation.needs_password 0 > /dev/null
# The generator never logs one line's user in twice at once.
awk '{ print } NR > 1 { print; print }' "$dir/waiting.csv" > "$dir/thrice.csv"

enrol() {
    local code
    code=$("$watchword" method invite "$1" --format json --config "$dir/1/watchword.toml" | sed -n 's/.*"code": "\([^"]*\)".*/\1/p')
    "$watchword" phone activate "$code" --server "https://127.0.0.1:$https" --ca-file "$dir/ca.pem" --file "$dir/phones/$1" > /dev/null
    "$watchword" phone wake "apns:$(printf %s "$1" | od -An -tx1 | tr -d ' \n')" --file "$dir/phones/$1"
}
export -f enrol
export watchword dir
https=$(https_port 1)
export https
mkdir "$dir/phones"
echo "enrolling $phones phones" >&2
awk -F, 'NR > 1 { print $1 }' "$dir/waiting.csv" | xargs -P 4 -I{} bash -c 'enrol {}'

others() {
    (log_in "$dir/run.json" --password "$password" --users-file "$dir/users.csv" --in-flight "$nodes" --seconds 5) || { cat "$dir/run.json.log" >&2; exit 1; }
    echo "$1: logins of others p50 $(field p50) µs, p99 $(field p99) µs"
}
in_flight() {
    local node
    for node in $(seq "$nodes"); do curl --silent "127.0.0.1:$(($(radius_port "$node") + 1))/metrics"; done |
        awk '$1 == "watchword_radius_in_flight" { sum += $2 } END { print sum + 0 }'
}
each_node() {
    local node
    for node in $(seq "$nodes"); do
        awk -v node="$node" -v when="$1" '$1 == "VmRSS:" { memory = $2 / 1024 } $1 == "Threads:" { threads = $2 }
            END { printf "%s: node %d has %.0f MiB, %d threads\n", when, node, memory, threads }' "/proc/${pids[$node]}/status"
    done
}

others "nobody waits"
each_node "nobody waits"
log_in "$dir/waiting.json" --password "$password" --users-file "$dir/thrice.csv" --send password --in-flight "$waiting" --requests "$waiting" \
    --timeout "$((seconds + 20))s" --retries 0 &
pids[0]=$!
for _ in $(seq 300); do
    count=$(in_flight)
    [ "$count" -lt "$waiting" ] || break
    sleep 0.1
done
each_node "$count wait"
others "$count wait"
each_node "5 s later"
phone=(--server "https://127.0.0.1:$(https_port "$nodes")" --file "$(find "$dir/phones" -type f -print -quit)")
login=$("$watchword" phone logins "${phone[@]}" --format json | sed -n '/"login"/{s/.*: "\(.*\)".*/\1/p;q}')
begun=$(date +%s%N)
"$watchword" phone approve "$login" "${phone[@]}"
echo "that took $((($(date +%s%N) - begun) / 1000000)) ms"
# All but one are refused, which is what the generator complains of.
wait "${pids[0]}" || true
pids[0]=
echo "accepted: $(field accepts "$dir/waiting.json"), refused: $(field rejects "$dir/waiting.json"), unanswered: $(field timeouts "$dir/waiting.json")"
each_node "nobody waits any more"
