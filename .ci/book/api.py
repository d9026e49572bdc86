"""Makes the links between Glomer's crates, which are written for docs.rs, lead into the book's API reference."""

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
