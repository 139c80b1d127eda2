"""The URL on localhost, between a real client and a server on the socket at which the tunnel would end."""

from __future__ import annotations

import asyncio
import ssl
from contextlib import asynccontextmanager

import aiohttp
import pytest
from aiohttp import web

from colonnade.components.tls.api import issue
from colonnade.model.layout import Certificate
from colonnade.trial.proxy import Proxy
from colonnade.trial.tunnel import Tunnel
from tests.trial.test_site import session_of, spec  # noqa: F401


async def answer(request):
    if request.path == "/socket":
        socket = web.WebSocketResponse()
        await socket.prepare(request)
        await socket.send_str(await socket.receive_str() * 2)
        return socket
    if request.path == "/events":
        stream = web.StreamResponse(headers={"Content-Type": "text/event-stream"})
        await stream.prepare(request)
        await stream.write(b"data: first\n")
        await asyncio.Event().wait()
    size = len(await request.read())
    return web.Response(text=f'<a href="https://{request.host}/é">{size}</a>', content_type="text/html")


@asynccontextmanager
async def proxied(session, folder, exchanges):
    leaf = issue(session.vault, Certificate("haproxy", "try", "/", "root", "root", ("any",), "any"))
    (folder / "leaf.pem").write_text(leaf.certificate + leaf.key)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "leaf.pem")
    runner = web.ServerRunner(web.Server(answer, handler_cancellation=True), shutdown_timeout=0.1)
    await runner.setup()
    await web.UnixSite(runner, folder / "https", ssl_context=context).start()
    proxy = Proxy(Tunnel(folder / "https", session.layout()), exchanges.append)
    proxy.is_open.set()
    try:
        async with aiohttp.ClientSession(url := await proxy.url_of(session.site.domain)) as client:
            yield url, client
    finally:
        proxy.close()
        await runner.cleanup()


@pytest.mark.timeout(60)
def test_pages_uploads_streams_and_websockets_pass(spec, tmp_path_factory):  # noqa: F811
    exchanges = []

    async def visit():
        async with proxied(session_of(spec), tmp_path_factory.mktemp("p"), exchanges) as (url, client):
            assert await (await client.get("/")).text() == f'<a href="{url}/é">0</a>'
            assert (await client.head("/")).status == 200
            body = b'filename="a.png"' + bytes(500_000)
            assert f">{len(body)}<" in await (await client.post("/", data=body, expect100=True)).text()
            async with client.get("/events") as events:
                assert await events.content.readline() == b"data: first\n"
            async with client.ws_connect("/socket") as socket:
                await socket.send_str("a")
                assert await socket.receive_str() == "aa"
            assert (await client.get("/", headers={"Host": "other.example.com"})).status == 421

    asyncio.run(visit())
    assert [exchange.has_file for exchange in exchanges] == [False, False, True, False, False]
