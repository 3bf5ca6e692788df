#!/usr/bin/env python3
"""Prints the table of all.sh in Markdown, and draws its chart.

  report.py CHART.SVG FIGURES.TSV…

The first line of a file of figures is the script that has measured them. Each other line is one pair of runs, with tabs between: the
work, the unit, the peer, Watchword's figure and the peer's, and perhaps the p99 of both in microseconds.
Of the unit "/s" more is better, and of every other unit less.
"""

import math
import statistics
import sys
from dataclasses import dataclass, field
from html import escape
from pathlib import Path

WIDTH, ROW_HEIGHT, TOP = 820, 22, 76
LABELS_MAX = 7
# The right edges of the two columns of text, and the ends of the axis.
WORK_END, PEER_END, AXIS_START, AXIS_END = 304, 490, 520, 766
# The chart has its own background, because a page's theme need not be that of the system.
STYLE = """
svg { --back: #fff; --text: #1f2328; --faint: #59636e; --grid: #d1d9e0; --ahead: #4393e6; --behind: #e0873a; }
@media (prefers-color-scheme: dark) {
  svg { --back: #0d1117; --text: #e6edf3; --faint: #9198a1; --grid: #3d444d; --ahead: #2f76c9; --behind: #b8631c; }
}
text { font: 13px system-ui, sans-serif; fill: var(--text); }
.title { font-size: 15px; font-weight: 600; } .faint { fill: var(--faint); }
.back { fill: var(--back); stroke: var(--grid); } .grid { stroke: var(--grid); } .mark { stroke: var(--text); }
.ahead { fill: var(--ahead); } .behind { fill: var(--behind); }
"""


@dataclass
class Comparison:
    work: str
    unit: str
    peer: str
    script: str
    pairs: list[tuple[float, float]] = field(default_factory=list)
    p99_pairs: list[list[float]] = field(default_factory=list)

    def measurement(self) -> tuple[str, str]:
        """What it shares with the comparisons that differ only in their peer."""
        return self.work, self.script

    def ratios(self) -> list[float]:
        return [ours / theirs for ours, theirs in self.pairs]

    def advantage(self, ratio: float) -> float:
        """How many times as good Watchword is, at this ratio."""
        return ratio if self.unit == "/s" else 1 / ratio


def read(files: list[str]) -> list[Comparison]:
    comparisons: dict[tuple[str, str], Comparison] = {}
    for file in files:
        script, *lines = Path(file).read_text().splitlines()
        for line in lines:
            work, unit, peer, ours, theirs, *p99 = line.split("\t")
            if not (float(ours) > 0 and float(theirs) > 0):
                sys.exit(f"{file}: {work}: {ours} and {theirs} have no ratio; measure that again")
            one = comparisons.setdefault((work, peer), Comparison(work, unit, peer, script))
            one.pairs.append((float(ours), float(theirs)))
            one.p99_pairs.append([float(side) for side in p99])
    return list(comparisons.values())


def with_unit(figure: float, unit: str) -> str:
    """Three digits are more than the measurements have."""
    rounded = float(f"{figure:.3g}")
    return f"{rounded:,g}{'' if unit == '/s' else ' '}{unit}"


def table(comparisons: list[Comparison]) -> str:
    lines = ["| work | Watchword | compared with | ratio | range | p99 in ms: ours, theirs | command |", "|---|---|---|---|---|---|---|"]
    previous = None
    for one in comparisons:
        ours, theirs = (with_unit(statistics.median(side), one.unit) for side in zip(*one.pairs))
        work, ours, script = ("", "", "") if one.measurement() == previous else (one.work, ours, f"`{one.script}`")
        ratios = one.ratios()
        spread = f"{min(ratios):.2f} to {max(ratios):.2f}" if len(ratios) > 1 else ""
        p99 = ", ".join(f"{statistics.median(side) / 1000:.1f}" for side in zip(*one.p99_pairs))
        lines.append(f"| {work} | {ours} | {one.peer}: {theirs} | {statistics.median(ratios):.2f} | {spread} | {p99} | {script} |")
        previous = one.measurement()
    return "\n".join(lines)


def text(x: float, y: float, words: str, anchor: str, style: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y}" text-anchor="{anchor}" class="{style}">{escape(words)}</text>'


def chart(comparisons: list[Comparison]) -> str:
    """One bar for each measurement, beside its first peer. The axis is logarithmic, so half as good is as long as twice as good."""
    first: dict[tuple[str, str], Comparison] = {}
    for one in comparisons:
        first.setdefault(one.measurement(), one)
    powers = [math.log2(one.advantage(ratio)) for one in first.values() for ratio in one.ratios()]
    low, high = math.floor(min(-1, *powers)), math.ceil(max(1, *powers))
    bottom = TOP + ROW_HEIGHT * len(first)

    def x_of(advantage: float) -> float:
        return round(AXIS_START + (math.log2(advantage) - low) / (high - low) * (AXIS_END - AXIS_START), 1)

    title = "Watchword and its peers: how many times as good"
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" viewBox="0 0 {WIDTH} {bottom + 14}" role="img">',
        f"<title>{title}</title><style>{STYLE}</style>",
        f'<rect class="back" x="0.5" y="0.5" width="{WIDTH - 1}" height="{bottom + 13}" rx="6"/>',
        text(16, 26, title, "start", "title"),
        text(16, 45, "A higher rate, or less time, memory or disk. Bars are medians; lines span all pairs of runs.", "start", "faint"),
        text(PEER_END, TOP - 7, "compared with", "end", "faint"),
    ]
    # On a long axis, the labels of all lines would touch.
    step = 2 if high - low > LABELS_MAX else 1
    for power in range(low + low % step, high + 1, step):
        x = x_of(2**power)
        parts.append(f'<path class="{"grid" if power else "mark"}" d="M{x} {TOP}V{bottom}"/>')
        parts.append(text(x, TOP - 7, f"{2**power}" if power >= 0 else f"1/{2**-power}", "middle", "faint"))
    for number, one in enumerate(first.values()):
        y, ratios = TOP + ROW_HEIGHT * number + ROW_HEIGHT // 2, one.ratios()
        lowest, median, highest = map(one.advantage, [min(ratios), statistics.median(ratios), max(ratios)])
        left, right = sorted([x_of(1), x_of(median)])
        parts += [
            text(WORK_END, y + 4, one.work, "end"),
            text(PEER_END, y + 4, one.peer, "end", "faint"),
            f'<rect class="{"ahead" if median >= 1 else "behind"}" x="{left}" y="{y - 6}" width="{right - left:.1f}" height="12"/>',
            f'<path class="mark" d="M{x_of(lowest)} {y}H{x_of(highest)}"/>',
            text(WIDTH - 14, y + 4, f"{median:.2f}" if median < 10 else f"{median:.0f}", "end"),
        ]
    return "\n".join([*parts, "</svg>\n"])


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    comparisons = read(sys.argv[2:])
    Path(sys.argv[1]).write_text(chart(comparisons))
    print(table(comparisons))


if __name__ == "__main__":
    main()
