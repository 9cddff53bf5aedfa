"""One result, and the JSON file of a run."""

import json
from dataclasses import asdict, dataclass
from pathlib import Path


@dataclass
class Figure:
    row: str
    interface: str
    size: str
    latency_ms: int
    # The median of the samples, or the limit if `is_over`. The counts are those of the median sample.
    seconds: float = 0
    requests: int = 0
    bytes: int = 0
    samples: int = 0
    is_over: bool = False
    error: str = ""
    floor: str = ""
    floor_seconds: float | None = None


def save(figures: list[Figure], path: Path) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps([asdict(figure) for figure in figures], indent=1) + "\n")


def load(path: Path) -> list[Figure]:
    return [Figure(**fields) for fields in json.loads(path.read_text())]
