"""Prints the header Authorization that botocore gives each request on stdin. Needs an environment with botocore."""

import json
import sys

from botocore.auth import S3SigV4Auth, SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials


def authorization(service, method, url, headers, body):
    signer = {"s3": S3SigV4Auth, "ec2": SigV4Auth}[service](Credentials("id", "key"), service, "eu-central-1")
    request = AWSRequest(method, url, headers, body.encode())
    # add_auth would read the clock.
    request.context["timestamp"] = headers["x-amz-date"]
    signature = signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request)
    names = signer.signed_headers(signer.headers_to_sign(request))
    return f"AWS4-HMAC-SHA256 Credential={signer.scope(request)}, SignedHeaders={names}, Signature={signature}"


print(json.dumps([authorization(*request) for request in json.load(sys.stdin)]))
