#!/usr/bin/env bash
# Asks each operation of the API for programs for what its document allows and for what it forbids, and fails if an answer is
# not as the document says:
#
#   tests/contract.sh target/release/watchword [ROLE]
#
# With a role, it asks as somebody who has that role, otherwise as an owner. Takes a minute or two. Needs schemathesis 4 (`pip install schemathesis`), openssl, iproute2, and a system that lets
# the user make a network namespace. In one, the node and its fixed ports disturb nobody.
set -euo pipefail
program=$(realpath "$1")
role=${2:-owner}
[ "${3:-}" = alone ] || exec unshare --map-root-user --net "$0" "$program" "$role" alone
ip link set lo up

dir=$(mktemp -d)
cd "$dir"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \
  -addext subjectAltName=DNS:localhost -keyout key.pem -out cert.pem 2>openssl.log
(umask 077 && openssl rand -hex 32 >data.key)
cat >watchword.toml <<'END'
data_dir = "data"
key.key_file = "data.key"
peers.listen = "127.0.0.1:4001"
radius.listen = ["127.0.0.1:4002"]
radius.accounting = []
metrics.listen = "127.0.0.1:4003"
https = { listen = "127.0.0.1:4000", certificate_file = "cert.pem", key_file = "key.pem" }
END
cat >schemathesis.toml <<'END'
seed = 1
continue-on-failure = true
request-timeout = 20
tls-verify = "cert.pem"
warnings = false

[parameters]
wait = 0
wait_seconds = 0

[generation]
max-examples = 5
database = "none"

# No schema says the rules about several fields, and those about what there is already.
[checks.positive_data_acceptance]
expected-statuses = ["2xx", 400, 403, 404, 409, 412, 429, 503]

# An If-Match that names no version matches none, so 412 is its refusal.
[checks.negative_data_rejection]
expected-statuses = [400, 401, 403, 404, 405, 406, 409, 412, 415, 422, 428, 429, "5xx"]

# Each row of an import is refused by itself, in an answer that is a success.
[[operations]]
include-path-regex = "^/(import|stock)"
checks.negative_data_rejection.enabled = false
END

export WATCHWORD_CONFIG=$dir/watchword.toml
"$program" init >init.log
"$program" serve >serve.log 2>&1 &
node=$!
trap 'kill "$node"; wait "$node" || true; rm -r "$dir"' EXIT
for _ in $(seq 50); do "$program" status >status.log 2>&1 && break || sleep 0.2; done
"$program" application add sdk contract >client.log
# The list has the permissions of each role.
mapfile -t permissions < <("$program" role list | grep "^ *$role " | grep -oE '[a-z]+\.[a-z]+|backup' | sed 's/^/--permission=/')
key=$("$program" key add contract "${permissions[@]}")

# Left out is what takes the key or the node out of service, and what has the node ask other hosts.
left_out=()
for operation in remove_application remove_key end_session sign_out drain_node transfer_leadership replace_data_key remove_member edit_member \
  put_provider add_directory edit_directory discover_directory connect_directory; do
  left_out+=("--exclude-operation-id=$operation")
done
# The document is taken as it is served. A request may also have `null` for an absent field, as released programs
# send it (docs/api/rest-api.md), so such a request is not expected to be refused.
cat >hooks.py <<'END'
import schemathesis

def has_null_field(value):
    if isinstance(value, dict):
        return any(field is None or has_null_field(field) for field in value.values())
    return isinstance(value, list) and any(has_null_field(item) for item in value)

# The command line sends `null` as the whole body of these.
TAKE_NULL = {"accept_time", "roll_back_settings", "renew_scim_token"}

@schemathesis.hook
def filter_failure(context, failure, case, response):
    is_null_body = case.body is None and case.operation.definition.raw["operationId"] in TAKE_NULL
    return not (type(failure).__name__ == "AcceptedNegativeData" and (is_null_body or has_null_field(case.body)))
END
export SCHEMATHESIS_HOOKS=$dir/hooks.py
api=https://localhost:4000/MultiFactorAuthWebServiceSdk/v1
curl --silent --fail --cacert cert.pem "$api/openapi.json" >openapi.json
timeout 600 st run openapi.json --url "$api" --no-color --no-shrink \
  --header "Authorization: Bearer $key" --phases coverage,fuzzing "${left_out[@]}"
