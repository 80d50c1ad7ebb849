"""MkDocs hooks that build the site from Markdown written for GitHub.

The navigation is read from docs/README.md. A file outside docs/ that a page links to becomes a page below
repository/, so the site is complete wherever it is hosted.
"""

import os
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files, InclusionLevel

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
IMAGES = {".png", ".svg", ".jpg"}
# Code is matched too, so that what looks like a link inside it is left alone.
CODE_OR_LINK = re.compile(r"^ *```.*?^ *```|`[^`]*`|\]\((?P<path>[^)#:\s]+)(?=[)#])", re.MULTILINE | re.DOTALL)
INDEX_ROW = re.compile(r"^\| \[([^]]+)\]\(([^)#]+)\) \|", re.MULTILINE)


def site_path(source: Path) -> str:
    """Return the path under which MkDocs knows a file or directory of the repository."""
    if source.is_relative_to(DOCS) and source.is_file():
        return source.relative_to(DOCS).as_posix()
    suffix = "" if source.suffix in {".md", *IMAGES} else ".md"
    return f"repository/{source.relative_to(ROOT).as_posix()}{suffix}"


def listing(source: Path) -> str:
    """Return a page that shows a source file, or the names in a directory."""
    if source.is_dir():
        text = "\n".join(sorted(entry.name for entry in source.iterdir()))
    else:
        text = source.read_text(encoding="utf-8").rstrip()
    head = f"---\nsearch:\n  exclude: true\n---\n# `{source.relative_to(ROOT)}`"
    return f"{head}\n\n`````{source.suffix[1:]}\n{text}\n`````\n"


def relink(page: Path) -> tuple[str, list[Path]]:
    """Return a page's Markdown with links that are valid in the site, and the targets of these links."""
    targets = []

    def replace(match: re.Match[str]) -> str:
        if not match["path"]:
            return match[0]
        target = (page.parent / match["path"]).resolve()
        if not (target.is_relative_to(ROOT) and target.exists()):
            return match[0]  # MkDocs reports it
        if (target / "README.md").is_file():
            target /= "README.md"
        targets.append(target)
        return "](" + os.path.relpath(site_path(target), Path(site_path(page)).parent)

    return CODE_OR_LINK.sub(replace, page.read_text(encoding="utf-8")), targets


def on_config(config: MkDocsConfig) -> None:
    """Make a navigation section of each section of the index whose table rows begin with a link."""
    index, _ = relink(DOCS / "README.md")
    config.nav = [{"Overview": "README.md"}]
    for section in index.split("\n## ")[1:]:
        if pages := [{title: path} for title, path in INDEX_ROW.findall(section)]:
            config.nav.append({section.partition("\n")[0]: pages})


def on_files(files: Files, config: MkDocsConfig) -> None:
    """Add every file that can be reached from the manual by links."""
    pending = {DOCS / file.src_uri for file in files.documentation_pages()}
    done = set()
    while pending:
        source = pending.pop()
        done.add(source)
        path = site_path(source)
        file = files.get_file_from_path(path)
        if file is None:
            file = File.generated(config, path, abs_src_path=str(source), inclusion=InclusionLevel.NOT_IN_NAV)
            files.append(file)
        if source.suffix == ".md":
            file.content_string, targets = relink(source)
            pending |= set(targets) - done
        elif file.is_documentation_page():
            file.content_string = listing(source)


def on_page_content(html: str, **_: object) -> str:
    """Remove the backslash that GitHub needs before a vertical bar in a table cell, even in code."""
    return re.sub(r"<td\b.*?</td>", lambda cell: cell[0].replace("\\|", "|"), html)
