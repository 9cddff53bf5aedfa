"""Keeps the comments of Rust and JavaScript within 120 columns, which rustfmt and ESLint leave alone.

With `--fix`, wraps the paragraphs that are too wide. ruff checks Python.
"""

import os
import re
import sys
import textwrap
from collections.abc import Iterator
from pathlib import Path

WIDTH = 120
ROOT = Path(__file__).resolve().parents[2]
SKIPPED_FOLDERS = {".git", "run", "target", "node_modules"}
LINE = re.compile(r"(\s*(?://[/!]?|\*(?= |$)) ?)(.*)")
ONE_LINE_BLOCK = re.compile(r"(\s*)(/\*\*?) ((?:(?!\*/).)*) \*/$")
TRAILING = re.compile(r"[;,{)\]] +// [^\"'`]*$")
# What begins a new paragraph although no empty line precedes it: an item of a list, a JSDoc tag, a heading or a table.
START = re.compile(r" *(?:[-*] |\d+\. )|@|# |\||```")


def sources() -> Iterator[Path]:
    exempt = (ROOT / ".ci/check/lint-exempt.txt").read_text().splitlines()
    for folder, folders, names in os.walk(ROOT):
        folders[:] = sorted(set(folders) - (SKIPPED_FOLDERS if folder == str(ROOT) else set()))
        for path in sorted(Path(folder, name) for name in names):
            if path.suffix in (".rs", ".js", ".mjs", ".ts") and str(path.relative_to(ROOT)) not in exempt:
                yield path


def is_too_wide(line: str) -> bool:
    return len(line) > WIDTH and bool(LINE.match(line) or line.lstrip().startswith("/*") or TRAILING.search(line))


def wrapped(lines: list[str]) -> list[str]:
    """Wraps each paragraph from its first wide line on. Tables and code blocks are left for a person to shorten."""
    result: list[str] = []
    is_code = False
    rest = [part for line in lines for part in opened(line)]
    while rest:
        line = rest.pop(0)
        match = LINE.match(line)
        is_code = bool(match) and is_code != (match is not None and match[2].startswith("```"))
        if not match or len(line) <= WIDTH or is_code or match[2].startswith("|"):
            result.append(line)
            continue
        prefix, text = match.groups()
        while rest and (more := LINE.match(rest[0])) and more[1] == prefix and more[2] and not START.match(more[2]):
            text += " " + more[2].strip()
            rest.pop(0)
        indent = " " * len(re.split(r"[^-*\d. ]|(?<=[-*.] )", text)[0]) if text[0] == " " or START.match(text) else ""
        result += textwrap.wrap(
            text,
            WIDTH,
            initial_indent=prefix,
            subsequent_indent=prefix + indent,
            break_long_words=False,
            break_on_hyphens=False,
        )
    return result


def opened(line: str) -> list[str]:
    """Spreads a `/** … */` that is too wide over three lines, so that its text can be wrapped."""
    match = ONE_LINE_BLOCK.match(line)
    if not match or len(line) <= WIDTH:
        return [line]
    indent, opening, text = match.groups()
    return [indent + opening, f"{indent} * {text}", indent + " */"]


def main() -> int:
    wide = 0
    for path in sources():
        lines = path.read_text().split("\n")
        if "--fix" in sys.argv and any(map(is_too_wide, lines)):
            lines = wrapped(lines)
            path.write_text("\n".join(lines))
        for number, line in enumerate(lines, 1):
            if is_too_wide(line):
                print(f"{path.relative_to(ROOT)}:{number}: the comment has {len(line)} columns", file=sys.stderr)
                wide += 1
    if wide:
        print(f"comments have at most {WIDTH} columns: run make fix, and shorten what it leaves", file=sys.stderr)
        return 1
    print(f"comments: all are within {WIDTH} columns")
    return 0


if __name__ == "__main__":
    sys.exit(main())
