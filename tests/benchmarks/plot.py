"""Draws the plots of docs/lab/benchmarks.md from the results of run.py. Needs matplotlib."""

import argparse
import json
import re
from pathlib import Path
from typing import Any

import matplotlib
from matplotlib.figure import Figure
from matplotlib.ticker import LogLocator

from run import RESULTS

# For each series, its value in each row. The first series has all rows.
Series = dict[str, dict[str, float]]

# Text stays text, and the same results give the same file.
matplotlib.rcParams["svg.fonttype"] = "none"
matplotlib.rcParams["svg.hashsalt"] = "spinglass"
matplotlib.rcParams["font.sans-serif"] = ["DejaVu Sans"]
METADATA = {"Date": None, "Creator": None}
ONE_SENDER = r"1 KB, \d+ members"


def messages(results: Any) -> Series:
    ours = {load: systems[0] for load, systems in results["messages"].items()}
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
    loads = (it for load, it in results["messages"].items() if re.fullmatch(ONE_SENDER, load))
    cases = {
        "Each member can send 25 Mbit/s": results["limited_links"],
        "Unlimited links, two shared cores": [it for systems in loads for it in systems],
    }
    figure = Figure(figsize=(7.5, 3.6), layout="constrained")
    for index, (title, medians) in enumerate(cases.items()):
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
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--results", type=Path, default=RESULTS, help="default: %(default)s")
    path = parser.parse_args().results
    results, folder = json.loads(path.read_text()), path.parent / "figures"
    folder.mkdir(exist_ok=True)
    for name, (title, series) in PLOTS.items():
        if series.__name__ in results:
            file = folder / f"{path.stem}-{name}.svg"
            draw(title, series(results), file)
            print(file)
    if {"messages", "limited_links"} <= results.keys():
        file = folder / f"{path.stem}-group-sizes.svg"
        draw_group_sizes(results, file)
        print(file)


if __name__ == "__main__":
    main()
