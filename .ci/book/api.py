"""Makes the links between Glomer's crates that lead to docs.rs stay in the book's API reference.

rustdoc also writes such links, from `html_root_url`, to each crate whose pages it has not built yet.
"""

import os
import re
from pathlib import Path

API = Path("target/book/api")
LINK = re.compile(r'href="https://docs\.rs/(glomer-[\w-]+)(?:/latest/([^"]+))?"')


def target(link: re.Match[str]) -> str:
    return link[2] or link[1].replace("-", "_") + "/index.html"


for page in API.glob("glomer*/**/*.html"):
    root = os.path.relpath(API, page.parent)
    text = page.read_text()
    page.write_text(LINK.sub(lambda link: f'href="{root}/{target(link)}"', text))
