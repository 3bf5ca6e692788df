"""What a node uses while it is idle, by its own metrics, and whether that grows."""

import time
from dataclasses import dataclass
from urllib.request import urlopen

from company import NODES


@dataclass
class Reading:
    node: str
    memory_mib: float
    descriptors: float
    tasks: float
    processor_percent: float

    def __str__(self):
        return (f"{self.node}: {self.memory_mib:.0f} MiB, {self.descriptors:.0f} descriptors, {self.tasks:.0f} tasks, "
                f"{self.processor_percent:.2f} % of a core")


# How much the last part may add to the one before it: a share, and a constant. A part has some 200,000 sign-ins
# and at least 100 of each kind, so that one leaked descriptor or task for any kind exceeds these.
ALLOWANCES = {"memory_mib": (0.1, 8), "descriptors": (0, 8), "tasks": (0, 12), "processor_percent": (0.5, 0.2)}


def scrape(address):
    with urlopen(f"http://{address}:7480/metrics", timeout=30) as answer:
        lines = [line.rsplit(" ", 1) for line in answer.read().decode().splitlines() if line and line[0] != "#"]
    return {name: float(value) for name, value in lines}


def read_when_idle(until):
    """Leaves the first half of the time for timeouts to pass. Takes the least of each value, as periodic work comes and goes."""
    time.sleep(max(until - time.monotonic(), 0) / 2)
    begun, samples = time.monotonic(), {node: [scrape(address)] for node, address in NODES.items()}
    while True:
        time.sleep(10)
        for node, address in NODES.items():
            samples[node].append(scrape(address))
        if time.monotonic() + 10 > until:
            break
    seconds = time.monotonic() - begun

    def reading(node, series):
        memory, descriptors, tasks = (min(sample[name] for sample in series)
                                      for name in ("process_resident_memory_bytes", "process_open_fds", "watchword_tasks"))
        used = series[-1]["process_cpu_seconds_total"] - series[0]["process_cpu_seconds_total"]
        return Reading(node, memory / 2**20, descriptors, tasks, 100 * used / seconds)

    return [reading(node, series) for node, series in samples.items()]


def growth(earlier, later):
    """Compares the sums of the nodes, because the console's connections and the leader's work can move between them."""
    faults = []
    for name, (share, constant) in ALLOWANCES.items():
        before, after = (sum(getattr(reading, name) for reading in readings) for readings in (earlier, later))
        if after > before * (1 + share) + constant:
            faults.append(f"{name} of all nodes grew from {before:.1f} to {after:.1f}")
    return faults
