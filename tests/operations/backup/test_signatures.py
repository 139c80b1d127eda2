"""colonnade signs its requests to AWS as botocore does, which is AWS's own client."""

import json
import subprocess
import sys
from datetime import UTC, datetime
from pathlib import Path

import pytest

from colonnade.onhost.lib.bucket import signed
from colonnade.onhost.programs.keepalived import claim_aws

pytestmark = [pytest.mark.slow, pytest.mark.timeout(600)]

REGION = "eu-central-1"
NOW = datetime(2026, 1, 15, 12, tzinfo=UTC).timestamp()


def bucket_request(method, path, query="", body=""):
    bucket, host = {"access_key": "id", "secret_key": "key", "region": REGION}, f"backups.s3.{REGION}.amazonaws.com"
    headers = signed(bucket, method, host, path, query, body.encode(), NOW)
    return "s3", method, f"https://{host}{path}?{query}", headers, body


def address_request():
    host, body = f"ec2.{REGION}.amazonaws.com", "Action=DescribeAddresses"
    keys = {"AccessKeyId": "id", "SecretAccessKey": "key", "Token": "token"}
    return "ec2", "POST", f"https://{host}/", claim_aws.signed(host, REGION, keys, body.encode(), NOW), body


def test_each_kind_of_request_has_the_signature_that_botocore_gives_it():
    requests = [
        bucket_request("PUT", "/shop/test", body="content"),
        bucket_request("GET", "/shop/test"),
        bucket_request("GET", "/", "list-type=2&prefix=shop%2Ftest"),
        bucket_request("DELETE", "/shop/test"),
        address_request(),
    ]
    ours = [headers.pop("authorization") for _, _, _, headers, _ in requests]
    uv = [Path(sys.executable).with_name("uv"), "run", "--quiet", "--no-project", "--with", "botocore"]
    program = Path(__file__).with_name("botocore_signature.py")
    printed = subprocess.check_output([*uv, "python", program], input=json.dumps(requests), text=True)
    assert ours == json.loads(printed)
