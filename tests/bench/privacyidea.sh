#!/usr/bin/env bash
# One node and privacyIDEA with PostgreSQL side by side: the same HOTP tokens, and the same requests to /validate/check by HTTPS.
#
#   tests/bench/privacyidea.sh [PATH/TO/watchword]     otherwise target/dist/watchword
#
# privacyIDEA runs in Gunicorn, and is tuned in its favour: its tokens have no PIN, it signs neither responses nor audit entries, and it
# reads its users from a file. The generator is written in Python and shares the cores, which costs the faster server more.
#
# Environment:
#   PAIRS=5
#   IN_FLIGHT=8
#   SECONDS_EACH=5
#   USERS=200
#   WORKERS=4            Gunicorn's processes
#   PORTS=28970          the first of five ports on loopback
# shellcheck disable=SC2034 # the libraries read them
# shellcheck source=tests/bench/lib/common.sh
source "$(dirname "$0")/lib/common.sh"
nodes=1
privacyidea_port=${PORTS:-28970}
first_port=$((privacyidea_port + 1))
in_flight=${IN_FLIGHT:-8}

# shellcheck source=tests/bench/lib/nodes.sh
source "$bench/lib/nodes.sh"
# shellcheck source=tests/bench/lib/postgresql.sh
source "$bench/lib/postgresql.sh"
trap 'stop_all; postgresql_stop' EXIT

# Each server has its own file, because the generator notes beside it which passcodes are used.
"$watchword" bench users --count "${USERS:-200}" --kind hotp | tee "$dir/privacyIDEA.csv" > "$dir/watchword.csv"

with_https
start_nodes
import_users "$dir/watchword.csv"
on 1 application add privacyidea bench --address 127.0.0.1/32 --rate 0 > "$dir/client.log" 2>&1
key=$(on 1 key add bench 2> /dev/null | grep -o 'wwk_\S*')

postgresql_start
head -c 96 /dev/urandom > "$dir/enckey"
cat > "$dir/pi.cfg" <<CONF
SQLALCHEMY_DATABASE_URI = "postgresql+psycopg2://postgres@/postgres?host=$POSTGRESQL"
SECRET_KEY = "$(openssl rand -hex 16)"
PI_PEPPER = "$(openssl rand -hex 16)"
PI_ENCFILE = "$dir/enckey"
PI_LOGFILE = "$dir/privacyidea.log"
PI_LOGLEVEL = 40
PI_AUDIT_NO_SIGN = True
PI_NO_RESPONSE_SIGN = True
PI_ENGINE_REGISTRY_CLASS = "shared"
CONF
export PYTHONPATH=$root/target/peers/privacyidea PRIVACYIDEA_CONFIGFILE=$dir/pi.cfg
/usr/bin/python3 "$bench/lib/privacyidea_users.py" "$dir/privacyIDEA.csv" > "$dir/privacyidea.out"
sql --command ANALYZE
# The configuration is complete, so no request needs to ask whether it has changed.
echo 'PI_CHECK_RELOAD_CONFIG = 3600' >> "$dir/pi.cfg"
gunicorn --bind "127.0.0.1:$privacyidea_port" --certfile "$dir/server.pem" --keyfile "$dir/server.key" \
    --workers "${WORKERS:-4}" --threads 2 --keep-alive 60 'privacyidea.app:create_app(config_name="production", silent=True)' \
    >> "$dir/privacyidea.out" 2>&1 &
pids[2]=$!
until curl --silent --output /dev/null --cacert "$dir/server.pem" "https://127.0.0.1:$privacyidea_port/healthz/livez"; do
    kill -0 "${pids[2]}" || fail "privacyIDEA did not start: $(cat "$dir/privacyidea.out")"
    sleep 0.2
done

declare -A url=([watchword]=https://127.0.0.1:$(https_port 1)/privacyidea/$key [privacyIDEA]=https://127.0.0.1:$privacyidea_port)
measure() { "$bench/load/validate.py" "${url[$1]}" "$dir/server.pem" "$dir/$1.csv" "$in_flight" "${SECONDS_EACH:-5}"; }

# privacyIDEA's workers load their modules and configuration with their first requests.
measure privacyIDEA > /dev/null
take_turns validate measure privacyIDEA watchword
report_rates validate "passcode by HTTPS, $in_flight in flight" privacyIDEA
