"""Which failed requests to a bucket are repeated, and for how long."""

import socket
import ssl
from http.client import RemoteDisconnected
from types import SimpleNamespace

import pytest

from colonnade.onhost.lib import bucket
from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.steps import takeover_record
from colonnade.onhost.steps.try_bucket import attempt

PLACE = {"bucket": {"folder": "shop"}, "key": "secret"}


@pytest.fixture
def storage(monkeypatch):
    """Gives its `answers` in turn, and the last one for ever. Time passes only in the client's pauses."""
    storage = SimpleNamespace(answers=[], requests=0, now=0.0)

    def send_once(*_):
        answer = storage.answers[min(storage.requests, len(storage.answers) - 1)]
        storage.requests += 1
        if isinstance(answer, Exception):
            raise answer
        return answer, b""

    def sleep(seconds):
        storage.now += seconds

    monkeypatch.setattr(bucket, "_send_once", send_once)
    monkeypatch.setattr(bucket, "time", SimpleNamespace(monotonic=lambda: storage.now, sleep=sleep))
    return storage


@pytest.mark.parametrize(
    "failure",
    [500, 503, 429, TimeoutError(), ConnectionRefusedError(), RemoteDisconnected(), socket.gaierror(socket.EAI_AGAIN)],
)
def test_a_passing_failure_is_not_the_answer(storage, failure):
    storage.answers = [failure, failure, 404, failure, 200]
    assert takeover_record.fetch(PLACE) is None
    assert attempt({}, "write", "PUT", "key") is None
    assert storage.requests == 5


@pytest.mark.parametrize(("failure", "words"), [(503, "answers 503"), (TimeoutError(), "does not answer: Timeout")])
def test_a_bucket_that_keeps_failing_is_given_up_after_half_a_minute(storage, failure, words):
    storage.answers = [failure]
    with pytest.raises(Failed, match=words):
        takeover_record.fetch(PLACE)
    assert 25 < storage.now <= 30


@pytest.mark.parametrize("failure", [403, ssl.SSLCertVerificationError(), socket.gaierror(socket.EAI_NONAME, "")])
def test_a_wrong_setting_is_not_repeated(storage, failure):
    storage.answers = [failure, 404]
    with pytest.raises(Failed):
        takeover_record.fetch(PLACE)
    assert storage.requests == 1
