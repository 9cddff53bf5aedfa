"""Draws a seeded sample of the product's comments or messages, for a reader who has not seen the code.

Usage: sample_texts.py comments|messages COUNT SEED

A comment comes with the signature that it belongs to. `messages` are errors and the texts of `--help`.
"""

import random
import re
import sys
from collections.abc import Iterator

from comments import ROOT, sources

PRODUCT = re.compile(r"(catalog-raft|order|frontend|cluster-config|common)/")
TESTS = re.compile(r"(^|/)(tests?|testing|golden|examples)(/|\.rs$)|_tests?(\.rs|/)")
COMMENT = re.compile(r"^[ ]*(?:(?://[/!]? ?.*\n[ ]*)+|/\*\*(?:(?!\*/)[\s\S])*\*/\n[ ]*)", re.MULTILINE)
ATTRIBUTES = re.compile(r"(?:\s*#\[(?:[^\[\]]|\[[^\[\]]*\])*\])*\s*")
# A type alone is no sentence.
JSDOC_TYPES = re.compile(r"(?m)@(?:type|typedef|template|param|returns|property) (?:\{.*\}(?: \S+(?= *$))?|\w+)")
CONTAINER = re.compile(r"(?m)^(?:pub\S* |export )?(?:async )?(?:struct|enum|impl|trait|fn|class|function|const)\b.*")
ERROR_CALL = r"(?:bail!|anyhow!|#\[error|Failure::\w+|bad_request|invalid|because|Refused::new)\((?:&\w+,)?"
ERROR = re.compile(
    rf'(?:{ERROR_CALL}|ensure!\([^;"]*?,|\) => \[[^\]]*\]|catalogctl:)\s*(?:format(?:_args)?!\(\s*)?'
    r'"((?:[^"\\]|\\[\s\S]){20,})"'
)
CLAP_TYPE = re.compile(r"(?ms)^#\[derive\([^)]*\b(?:Parser|Subcommand|Args)\b.*?^((?:pub|struct|enum)[^\n]*)(.*?)^}")
HELP = re.compile(rf"((?: +///.*\n)+)({ATTRIBUTES.pattern})(.*)")


def product() -> Iterator[tuple[str, str]]:
    for path in sources():
        name = str(path.relative_to(ROOT))
        if PRODUCT.match(name) and not TESTS.search(name):
            yield name, re.split(r"#\[cfg\(test\)\]\s*mod \w+ \{", path.read_text())[0]


def container(source: str, position: int) -> str:
    """The first line of the type or function that surrounds `position`."""
    found = CONTAINER.findall(source, 0, position)
    return found[-1] if found else ""


def comments(name: str, source: str) -> Iterator[str]:
    for match in COMMENT.finditer(source):
        lines = [line.strip() for line in match[0].strip().split("\n")]
        if not re.search(r"[a-z]{2}", JSDOC_TYPES.sub("", "\n".join(lines).replace("*/", ""))):
            continue
        if not lines[0].startswith("//!"):
            lines.append(ATTRIBUTES.sub("", source[match.end() :], count=1).split("\n")[0])
        if match[0].startswith(" "):
            lines = [container(source, match.start()), *("    " + line for line in lines)]
        yield "\n".join([name, *lines])


def messages(name: str, source: str) -> Iterator[str]:
    for match in ERROR.finditer(source):
        text = re.sub(r"\\\n\s*", "", match[1])
        if name.startswith("catalog-raft/rules/") and match[0].startswith("invalid"):
            text = corrupt_data(text)
        functions = re.findall(r"\bfn \w+", source[: match.start()])
        yield f"{name} {functions[-1] if functions else ''}\nerror: {text}"
    for command in CLAP_TYPE.finditer(source):
        # The attributes have the name and the possible values of an argument, which `--help` shows too.
        for help_text, attributes, argument in HELP.findall(command[2]):
            lines = [line.strip() for line in (help_text + attributes + argument).split("\n")]
            yield "\n".join([name, command[1], *lines]).replace("///", "help:")


def corrupt_data(cause: str) -> str:
    """The message that a user sees for a cause that the rules pass to `invalid`."""
    source = (ROOT / "catalog-raft/rules/src/rows/encoding.rs").read_text()
    return str(re.findall(r'"(.*\{cause\}.*)"', source)[0]).replace("{cause}", cause)


def main() -> None:
    kind, count, seed = sys.argv[1:] if len(sys.argv) == 4 else sys.exit(__doc__)
    draw = {"comments": comments, "messages": messages}.get(kind) or sys.exit(__doc__)
    texts = [text for name, source in product() for text in draw(name, source)]
    print(f"{count} of {len(texts)} {kind}, seed {seed}")
    for number, text in enumerate(random.Random(int(seed)).sample(texts, int(count)), 1):
        print(f"\n{number}. {text}")


if __name__ == "__main__":
    main()
