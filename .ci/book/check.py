"""Checks the book in target/book: each link has its target, options keep their dashes, and a browser finds timers with the search."""

import functools
import html
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from urllib.parse import unquote, urljoin, urlsplit

BOOK = Path("target/book").resolve()


@functools.cache
def anchors(page: Path) -> set[str]:
    text = page.read_text()
    # rustdoc redirects from the private path of an item.
    if redirect := re.search(r'http-equiv="refresh" content="0;URL=([^"]*)"', text):
        return anchors((page.parent / redirect[1]).resolve())
    return set(re.findall(r' id="([^"]*)"', text))


def has_target(page: Path, link: str) -> bool:
    url = urlsplit(urljoin(page.as_uri(), html.unescape(link)))
    if url.scheme != "file":
        return True
    target = Path(unquote(url.path))
    # In a page of source code, the fragment is a range of lines.
    has_anchor = url.fragment and target.suffix == ".html" and not target.name.endswith(".rs.html")
    return target.exists() and (not has_anchor or unquote(url.fragment) in anchors(target))


def search(word: str) -> list[str]:
    """Returns the pages that the book's search lists."""
    browser = shutil.which("chromium-headless-shell") or shutil.which("google-chrome") or "chromium"
    with tempfile.TemporaryDirectory() as profile:
        options = ["--headless", "--no-sandbox", "--log-level=3", f"--user-data-dir={profile}", "--virtual-time-budget=10000", "--dump-dom"]
        url = f"{(BOOK / 'index.html').as_uri()}?search={word}"
        page = subprocess.run([browser, *options, url], check=True, stdout=subprocess.PIPE, text=True, timeout=120).stdout
    return re.findall(rf'href="([^"?]*)\?highlight={word}', page)


# The page for missing addresses has absolute links, which need a server.
pages = [page for page in BOOK.rglob("*.html") if BOOK / "api" not in page.parents and page.name != "404.html"]
pages += [*BOOK.glob("api/glomer*/index.html"), *BOOK.glob("api/glomer_runtime/guide/**/index.html"), *BOOK.glob("api/glomer_runtime/attr.*.html")]
links = [(page, link) for page in pages for link in re.findall(r'<(?:a|img) [^>]*?(?:href|src)="([^"]*)"', page.read_text())]
problems = [f"{page.relative_to(BOOK)}: {link} has no target" for page, link in links if not has_target(page, link)]
problems += [f"{page.relative_to(BOOK)}: {link} is raw Markdown" for page, link in links if re.search(r"/glomer-(macros|runtime)/src/.*\.md", link)]
problems += [f"{page.relative_to(BOOK)}: {option} has a dash" for page in pages for option in re.findall(r"\s–[a-z-]+", page.read_text())]
for page in BOOK.glob("api/glomer*/**/*.html"):
    problems += [f"{page.relative_to(BOOK)}: {path} is no link" for path in re.findall(r"<code>(docs/[^<]*)", page.read_text())]

found = search("timer")
if "how-to/handlers.html" not in found:
    problems.append(f'The search for "timer" misses the guide to handlers. It finds {found}')

if problems:
    sys.exit("\n".join(problems))
print(f'{len(links)} links on {len(pages)} pages have their targets, and the search for "timer" has {len(found)} results.')
