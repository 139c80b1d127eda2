"""Pictures that people upload through the applications' own pages, in a real browser."""

from __future__ import annotations

import struct
import zlib
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

from tests.observe.dashboard.pages import ARGUMENTS, CHROMIUM

if TYPE_CHECKING:
    from playwright.sync_api import Locator, Page

LOADED = "image => image.complete && image.naturalWidth > 0"


@contextmanager
def open_page(url: str, address: str) -> Iterator[Page]:
    """An empty page, on which paths belong to `url`. Its host has this address."""
    from playwright.sync_api import sync_playwright

    host = url.partition("://")[2]
    with sync_playwright() as playwright:
        rule = f"--host-resolver-rules=MAP {host} {address}"
        chromium = playwright.chromium.launch(executable_path=CHROMIUM, args=[*ARGUMENTS, rule])
        page = chromium.new_page(base_url=url, ignore_https_errors=True)
        page.set_default_timeout(60_000)
        yield page
        chromium.close()


def log_in(page: Page, path: str, **fields: str) -> None:
    page.goto(path)
    for name, value in fields.items():
        page.locator(f"[name={name}]").fill(value)
    page.keyboard.press("Enter")


def upload_to_wagtail(page: Page, picture: Path) -> str:
    """Into the library of images. The address of the smaller copy that its list shows."""
    page.locator("#fileupload").set_input_files(picture)
    page.locator(".upload-success").wait_for()
    page.goto("/admin/images/")
    return loaded_address(page.locator("img[src*='/media/']"))


def loaded_address(image: Locator) -> str:
    """Waits until the browser has loaded the image."""
    image.wait_for()
    image.page.wait_for_function(LOADED, arg=image.element_handle())
    return image.get_attribute("src") or ""


def write_red_square(file: Path, size: int = 200) -> Path:
    """PNG."""

    def chunk(kind: bytes, data: bytes) -> bytes:
        return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))

    rows = (b"\0" + b"\xff\0\0" * size) * size
    header = struct.pack(">IIBBBBB", size, size, 8, 2, 0, 0, 0)
    file.write_bytes(
        b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", header) + chunk(b"IDAT", zlib.compress(rows)) + chunk(b"IEND", b"")
    )
    return file
