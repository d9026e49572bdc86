"""An mdBook preprocessor for the links that work only in a clone, where the pages are plain Markdown."""

import json
import os
import posixpath
import re
import sys

FENCE = "```"
# The target of an inline link, or of a link's definition.
LINK = re.compile(r"(\]\(|^\[.*\]: )(?!\w+:)([^)#\s]+)", re.MULTILINE)
# Markdown files that rustdoc renders.
API_PAGES = {
    "glomer-macros/src/every.md": "glomer_runtime/attr.every.html",
    "glomer-macros/src/expansion.md": "glomer_macros/index.html",
    "glomer-macros/src/handler.md": "glomer_runtime/attr.handler.html",
    "glomer-macros/src/handlers.md": "glomer_runtime/attr.handlers.html",
    "glomer-macros/src/parts.md": "glomer_runtime/derive.Parts.html",
    "glomer-runtime/src/guide/clock.md": "glomer_runtime/guide/clock/index.html",
}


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
    if path in API_PAGES:
        return f"{root}/api/{API_PAGES[path]}"
    if crate := re.fullmatch(r"(glomer-[\w-]+)/src/lib\.rs", path):
        return f"{root}/api/{crate[1].replace('-', '_')}/index.html"
    if repository := os.environ.get("BOOK_REPOSITORY"):
        return f"{repository}/{'raw' if path.endswith('.png') else 'blob'}/main/{path}"
    # mdBook would turn `.md` into `.html` in a relative link.
    return "file://" + os.path.abspath(f"../{path}")


def rewrite(items: list[dict]) -> None:
    for chapter in (item["Chapter"] for item in items if "Chapter" in item):
        parts = chapter["content"].split(FENCE)
        parts[::2] = [LINK.sub(lambda link: link[1] + in_book(link[2], chapter["source_path"]), prose) for prose in parts[::2]]
        chapter["content"] = FENCE.join(parts)
        rewrite(chapter["sub_items"])


# mdBook first asks whether the preprocessor supports its renderer.
if sys.argv[1:2] != ["supports"]:
    _, book = json.load(sys.stdin)
    rewrite(book["items"])
    json.dump(book, sys.stdout)
