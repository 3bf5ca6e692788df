#!/usr/bin/env bash
# Wrong passcodes or passwords for many users at once, as somebody tries them who has a list of names: what that writes to the
# log, what it costs, and how long the logins of somebody else take meanwhile.
#
#   tests/bench/spray.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# With passcodes the client has checked the first factor, so that nothing but the nodes' own rules slows the tries down; with
# passwords there is no second factor, and the hashes of those who are attacked cost what hashes cost. Each run has victims of
# its own, whom nobody has locked out yet, and a quiet window before it. Figures are medians of all runs.
#
# Environment:
#   WRONG=passcode        or password
#   NODES=3
#   TRIES=100000          in each run
#   VICTIMS=1000          users whom they are for
#   IN_FLIGHT=32          tries under way at once
#   ADDRESSES=0           how many Calling-Station-Ids the tries name; 0: none. All packets stay on loopback
#   REAL_IN_FLIGHT=NODES  logins of real users under way at once
#   RUNS=3
#   SECONDS_QUIET=5       of the window before
#   PORTS=29240           the first ports on loopback, three for each node
source "$(dirname "$0")/lib/common.sh"
wrong=${WRONG:-passcode}
nodes=${NODES:-3}
tries=${TRIES:-100000}
victims=${VICTIMS:-1000}
in_flight=${IN_FLIGHT:-32}
addresses=${ADDRESSES:-0}
real_in_flight=${REAL_IN_FLIGHT:-$nodes}
runs=${RUNS:-3}
quiet=${SECONDS_QUIET:-5}
first_port=${PORTS:-29240}
users=1000
kind=hotp

source "$bench/lib/nodes.sh"

start_nodes
add_users
case $wrong in
    passcode) right_one=() wrong_one=() ;;
    password)
        right_one=(--send password --password "correct horse")
        # However long the hashes of those before take.
        wrong_one=(--send password --password "battery staple" --timeout 60s --retries 0)
        on 1 application edit bench --first-factor local --second-factor none --timeout 60s > "$dir/client.log"
        ;;
    *) echo "$0: WRONG is passcode or password, not $wrong" >&2; exit 2 ;;
esac
if [ "$addresses" -gt 0 ]; then
    right_one+=(--user-address 192.0.2.1)
    wrong_one+=(--user-address 198.18.0.0 --user-addresses "$addresses")
fi

throttled() {
    local node
    for node in $(seq "$nodes"); do metrics "$node"; done | awk '/^watchword_throttled_sign_ins_total/ { sum += $2 } END { print sum + 0 }'
}
applied() { status 1 | sed 's/.*"applied":\([0-9]*\).*/\1/'; }
# Clock ticks of CPU that all nodes have used.
ticks() {
    local node
    for node in $(seq "$nodes"); do sed 's/.*) //' "/proc/${pids[$node]}/stat"; done | awk '{ sum += $12 + $13 } END { print sum }'
}

echo "quiet p50, p99 µs | meanwhile p50, p99 µs | tries/s | entries per 10,000 tries | CPU ms per try |" \
    "logins/s quiet, meanwhile | share kept | tries throttled"
for run in $(seq "$runs"); do
    "$watchword" bench users --count "$victims" --kind hotp --prefix "run${run}victim" |
        awk -F, -v OFS=, -v hash="\"$usual_hash\"" '{ print $0, (NR == 1 ? "password_hash" : hash) }' > "$dir/victims.csv"
    on 1 user import "$dir/victims.csv" > "$dir/victims.log" 2>&1
    # Other keys than the victims have.
    "$watchword" bench users --count "$victims" --kind hotp --prefix "run${run}victim" --seed 2 > "$dir/spray.csv"
    (log_in "$dir/quiet.json" --users-file "$dir/users.csv" --in-flight "$real_in_flight" --seconds "$quiet" "${right_one[@]}") ||
        { cat "$dir/quiet.json.log" >&2; exit 1; }
    entries=$(applied) used=$(ticks) stopped=$(throttled) begun=$(date +%s.%N)
    log_in "$dir/spray.json" --users-file "$dir/spray.csv" --in-flight "$in_flight" --requests "$tries" "${wrong_one[@]}" &
    pids[0]=$!
    sleep 0.5
    # As long as the tries last.
    log_in "$dir/good.json" --users-file "$dir/users.csv" --in-flight "$real_in_flight" --seconds 3600 "${right_one[@]}" &
    good=$! pids[nodes+1]=$!
    # Each try is a refusal, which is what the generator complains of.
    wait "${pids[0]}" || true
    took=$(echo "$begun $(date +%s.%N)" | awk '{ print $2 - $1 }')
    kill -TERM "$good"
    wait "$good" || { cat "$dir/good.json.log" >&2; exit 1; }
    pids[0]='' pids[nodes+1]=''
    refused=$(field rejects "$dir/spray.json")
    logins=$(field logins "$dir/good.json")
    entries=$(($(applied) - entries - logins)) used=$(($(ticks) - used))
    [ "${refused:-0}" -gt 0 ] || { cat "$dir/spray.json.log" >&2; exit 1; }
    echo "$(field p50 "$dir/quiet.json") $(field p99 "$dir/quiet.json") $(field p50 "$dir/good.json") $(field p99 "$dir/good.json")" \
        "$refused $took $entries $used $(getconf CLK_TCK)" \
        "$(field per_second "$dir/quiet.json") $(field per_second "$dir/good.json") $(($(throttled) - stopped))" |
        awk '{ print $1, $2, $3, $4, int($5 / $6), int($7 * 10000 / $5), $8 * 1000 / $9 / $5, $10, $11, $11 / $10, $12 }' |
        tee -a "$dir/figures"
done
echo "medians: $(for column in $(seq 11); do median "$column" "$dir/figures"; done | tr '\n' ' ')"
