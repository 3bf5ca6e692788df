"""Queries the Prometheus that monitoring.sh started. Usage: ADDRESS:PORT scraped|dashboard"""

import json
import re
import sys
import time
from pathlib import Path
from urllib.parse import urlencode
from urllib.request import ProxyHandler, build_opener

ROOT = Path(__file__).resolve().parents[2]
METRIC = re.compile(r"\b(?:watchword|process)_\w+")


def get(path):
    with build_opener(ProxyHandler({})).open(f"http://{sys.argv[1]}/api/v1/{path}", timeout=5) as response:
        return json.load(response)["data"]


def has_data(query):
    try:
        series = get("query?" + urlencode({"query": query}))["result"]
    except OSError:
        return False
    return any(one["value"][1] != "NaN" for one in series)


def wait_for_data(queries, seconds):
    """Returns a problem for each query that still has no data at the deadline."""
    deadline = time.monotonic() + seconds
    while (queries := [query for query in queries if not has_data(query)]) and time.monotonic() < deadline:
        time.sleep(0.2)
    return [f"no data: {query}" for query in queries]


def scraped():
    return wait_for_data(["count(up == 1) == 3"], 40)


def dashboard():
    panels = json.loads((ROOT / "deploy/grafana/watchword.json").read_text())["panels"]
    queries = [target["expr"].replace("$__rate_interval", "1m") for panel in panels for target in panel["targets"]]
    problems = wait_for_data(queries, 10)
    rules = [rule for group in get("rules")["groups"] for rule in group["rules"]]
    problems += [f"rule {rule['name']} is not healthy" for rule in rules if rule["health"] != "ok"]
    known = {*get("label/__name__/values"), *METRIC.findall((ROOT / "docs/reference/metrics.md").read_text())}
    named = set(METRIC.findall(" ".join(queries + [rule["query"] for rule in rules])))
    return problems + [f"neither exported nor documented: {name}" for name in sorted(named - known)]


if __name__ == "__main__":
    sys.exit("\n".join({"scraped": scraped, "dashboard": dashboard}[sys.argv[2]]()) or 0)
