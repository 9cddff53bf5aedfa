"""Prints figures as tables."""

from .figure import Figure


def duration(seconds: float) -> str:
    if seconds >= 1:
        return f"{seconds:.1f} s"
    return f"{seconds * 1000:.0f} ms" if seconds >= 0.01 else f"{seconds * 1000:.2f} ms"


def time_of(figure: Figure | None) -> str:
    if figure is None:
        return "-"
    if figure.error:
        return "FAILED"
    return f"over {figure.seconds:g} s" if figure.is_over else duration(figure.seconds)


def traffic_of(figure: Figure | None) -> list[str]:
    """The requests and the bytes. Of an operation that was given up, only a part is known."""
    if figure is None or figure.error or (figure.is_over and not figure.requests):
        return ["-", "-"]
    more = ">" if figure.is_over else ""
    size = f"{figure.bytes / 1e6:.1f} MB" if figure.bytes >= 1e6 else f"{figure.bytes / 1e3:.1f} kB"
    return [f"{more}{figure.requests}", more + size]


def factor(value: float, prefix: str = "") -> str:
    return f"{prefix}{value:.0f}x" if value >= 10 else f"{prefix}{value:.1f}x"


def ratio(first: Figure | None, second: Figure | None) -> str:
    """How many times as long `first` took as `second`."""
    if first is None or second is None or first.error or second.error or (first.is_over and second.is_over):
        return "-"
    return factor(first.seconds / second.seconds, ">" if first.is_over else "<" if second.is_over else "")


def to_floor(figure: Figure | None) -> str:
    if figure is None or figure.error or not figure.floor_seconds:
        return "-"
    return factor(figure.seconds / figure.floor_seconds, ">" if figure.is_over else "")


def columns(lines: list[list[str]], texts: int) -> str:
    """Aligns the first `texts` columns to the left, and the others to the right."""
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    sides = "<" * texts + ">" * len(widths)
    aligned = ("  ".join(f"{cell:{sides[at]}{widths[at]}}" for at, cell in enumerate(line)) for line in lines)
    return "\n".join(line.rstrip() for line in aligned)


def progress(figure: Figure) -> str:
    requests, size = traffic_of(figure)
    what = f"{figure.size} +{figure.latency_ms} {figure.row} {figure.interface}"
    return f"{what}: {figure.error or f'{time_of(figure)}, {requests} requests, {size}'}"


def table(figures: list[Figure]) -> str:
    """One run: a line has each size, and the growth from the first to the last."""
    sizes = list(dict.fromkeys(figure.size for figure in figures))
    lines: dict[tuple[str, str, int], dict[str, Figure]] = {}
    for figure in figures:
        lines.setdefault((figure.row, figure.interface, figure.latency_ms), {})[figure.size] = figure
    head = [cell for size in sizes for cell in (size, "requests", "bytes", "to floor")]
    cells = [["row", "interface", "floor", "latency", *head, "growth"]]
    for (row, interface, latency), by_size in lines.items():
        line = [row, interface, next(iter(by_size.values())).floor, f"+{latency}"]
        for found in map(by_size.get, sizes):
            line += [time_of(found), *traffic_of(found), to_floor(found)]
        growth = ratio(by_size.get(sizes[-1]), by_size.get(sizes[0])) if len(sizes) > 1 else "-"
        cells.append([*line, growth])
    return "\n".join([columns(cells, texts=3), *(progress(figure) for figure in figures if figure.error)])


def comparison(before: list[Figure], after: list[Figure]) -> str:
    """Two runs side by side."""
    runs = [{(one.row, one.interface, one.size, one.latency_ms): one for one in run} for run in (before, after)]
    keys = list(runs[0] | runs[1])
    rows = list(dict.fromkeys(key[0] for key in keys))
    head = [cell for run in ("before", "after") for cell in (run, "requests", "bytes", "to floor")]
    cells = [["row", "interface", "size", "latency", *head, "faster"]]
    for key in sorted(keys, key=lambda key: (rows.index(key[0]), key[1])):
        old, new = (run.get(key) for run in runs)
        line = [*key[:3], f"+{key[3]}"]
        for found in (old, new):
            line += [time_of(found), *traffic_of(found), to_floor(found)]
        cells.append([*line, ratio(old, new)])
    return columns(cells, texts=3)
