"""An mdBook preprocessor for the links that work only in a clone, where the pages are plain Markdown."""

import json
import os
import posixpath
import re
import sys

FENCE = "```"
LINK = re.compile(r"\]\((?!\w+:)([^)#]+)")


def in_book(link: str, page: str) -> str:
    folder = posixpath.join("docs", posixpath.dirname(page))
    path = posixpath.normpath(posixpath.join(folder, link))
    root = posixpath.relpath("docs", folder)

    # In the book, the table of contents is the sidebar.
    if path == "docs/SUMMARY.md":
        return f"{root}/toc.html"
    if path.startswith("docs/"):
        is_folder = os.path.isdir(f"../{path}")
        return f"{link}/index.html" if is_folder else re.sub(r"README\.md$", "index.html", link)
    if crate := re.fullmatch(r"(glomer-[\w-]+)/src/lib\.rs", path):
        return f"{root}/api/{crate[1].replace('-', '_')}/index.html"
    if repository := os.environ.get("BOOK_REPOSITORY"):
        return f"{repository}/{'raw' if path.endswith('.png') else 'blob'}/main/{path}"
    # mdBook would turn `.md` into `.html` in a relative link.
    return "file://" + os.path.abspath(f"../{path}")


def rewrite(items: list[dict]) -> None:
    for chapter in (item["Chapter"] for item in items if "Chapter" in item):
        parts = chapter["content"].split(FENCE)
        parts[::2] = [LINK.sub(lambda link: "](" + in_book(link[1], chapter["source_path"]), prose) for prose in parts[::2]]
        chapter["content"] = FENCE.join(parts)
        rewrite(chapter["sub_items"])


# mdBook first asks whether the preprocessor supports its renderer.
if sys.argv[1:2] != ["supports"]:
    _, book = json.load(sys.stdin)
    rewrite(book["items"])
    json.dump(book, sys.stdout)
