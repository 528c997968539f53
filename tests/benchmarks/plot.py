"""Draws the plots of docs/lab/benchmarks.md from the recorded results. Needs matplotlib."""

import json
from pathlib import Path
from typing import Any

import matplotlib
from matplotlib.figure import Figure
from matplotlib.ticker import LogLocator

LAB = Path(__file__).resolve().parents[2] / "docs/lab"

# For each series, its value in each row. The first series has all rows.
Series = dict[str, dict[str, float]]

# Text stays text, and the same results give the same file.
matplotlib.rcParams["svg.fonttype"] = "none"
matplotlib.rcParams["svg.hashsalt"] = "spinglass"
matplotlib.rcParams["font.sans-serif"] = ["DejaVu Sans"]
METADATA = {"Date": None, "Creator": None}
LOADS = {
    "16x100B": "100 B, 16 members",
    "2x1KB": "1 KB, 2 members",
    "8x1KB": "1 KB, 8 members",
    "16x1KB": "1 KB, 16 members",
    "32x1KB": "1 KB, 32 members",
    "32x7KB": "7 KB, 32 members",
    "all8": "1 KB, 8 members that all send",
}


def messages(results: Any) -> Series:
    ours = {load: results[f"messages.{label}"]["ours"][0] for label, load in LOADS.items()}
    fields = {"peers in clear": "rate_over_best", "peers with TLS": "rate_over_best_tls"}
    return {
        name: {load: it[field] for load, it in ours.items() if it[field] is not None}
        for name, field in fields.items()
    }


def wide_area(results: Any) -> Series:
    series: Series = {"Spinglass": {}, "NATS": {}}
    for result in results["wide_area"]:
        link = result["link"]
        row = f"{link['rate'] / 1e6:g} Mbit/s, {2000 * link['delay']:g} ms"
        row += f", {100 * link['loss']:g} % loss" if link["loss"] else ""
        for name, values in series.items():
            values[row] = result[name]["bits_per_second"] / link["rate"]
    return series


def store(results: Any) -> Series:
    series: Series = {}
    for it in results["store"]:
        row = f"{it['operation']}, {it['clients']} client{'s' if it['clients'] > 1 else ''}"
        series.setdefault(f"at the {it['at']}", {})[row] = it["ours"] / it["etcd"]
    return series


def draw(title: str, series: Series, path: Path) -> None:
    """Draws ratios as groups of horizontal bars, with a line at 1."""
    rows = list(next(iter(series.values())))
    figure = Figure(figsize=(7.5, 1.1 + 0.42 * len(rows)), layout="constrained")
    axes = figure.subplots()
    height = 0.8 / len(series)
    for index, (name, values) in enumerate(series.items()):
        positions = [rows.index(row) - 0.4 + (index + 0.5) * height for row in values]
        bars = axes.barh(positions, list(values.values()), height, label=name)
        axes.bar_label(bars, fmt="%.2f", padding=3, fontsize=9)
    axes.axvline(1, color="silver", linestyle="--", zorder=0)
    axes.set_yticks(range(len(rows)), rows)
    axes.invert_yaxis()
    axes.spines[["top", "right"]].set_visible(False)
    figure.suptitle(title)
    figure.legend(loc="outside lower center", ncols=len(series), frameon=False)
    figure.savefig(path, metadata=METADATA)


def draw_group_sizes(results: Any, path: Path) -> None:
    """Draws each system's rate against the group's size, with limited and with unlimited links."""
    cases = {
        "Each member can send 25 Mbit/s": [f"limited.{size}" for size in (4, 8, 16, 32, 64)],
        "Unlimited links, two shared cores": [f"messages.{size}x1KB" for size in (2, 8, 16, 32)],
    }
    figure = Figure(figsize=(7.5, 3.6), layout="constrained")
    for index, (title, runs) in enumerate(cases.items()):
        medians = [it for run in runs for it in results[run]["ours"] + results[run]["others"]]
        axes = figure.add_subplot(1, len(cases), index + 1, title=title, xlabel="members")
        for name, marker in {"Spinglass": "o", "Zenoh": "s", "NATS": "^"}.items():
            own = [it for it in medians if it["name"].startswith(name) and it["role"] != "peer_tls"]
            sizes = [it["members"] for it in own]
            rates = [it["messages_per_second"] for it in own]
            axes.loglog(sizes, rates, marker=marker, label=None if index else name)
            axes.set_xticks(sizes, map(str, sizes))
        axes.yaxis.set_major_locator(LogLocator(subs=(1, 3)))
        axes.yaxis.set_major_formatter("{x:,.0f}")
        axes.minorticks_off()
        axes.grid(axis="y", color="gainsboro")
        axes.spines[["top", "right"]].set_visible(False)
    figure.suptitle("Messages of 1 KB per second, from one publisher to every member")
    figure.legend(loc="outside lower center", ncols=3, frameon=False)
    figure.savefig(path, metadata=METADATA)


PLOTS = {
    "messages": ("Spinglass's message rate, relative to the faster of Zenoh and NATS", messages),
    "wide-area": ("Delivered payload, as a share of the link's capacity", wide_area),
    "store": ("The store's operations per second, relative to etcd's JSON gateway", store),
}


def main() -> None:
    recorded = json.loads((LAB / "benchmarks.json").read_text())
    results = {name.removeprefix("deployed."): it.get("report") for name, it in recorded.items()}
    for name, (title, series) in PLOTS.items():
        draw(title, series(results), LAB / f"figures/benchmarks-{name}.svg")
    draw_group_sizes(results, LAB / "figures/benchmarks-group-sizes.svg")


if __name__ == "__main__":
    main()
