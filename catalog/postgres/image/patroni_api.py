"""The REST API of this member's Patroni."""

import base64
import json
import urllib.request

import settings


def call(method, path, body=None, timeout=3):
    """Returns the response's text. It raises OSError unless the request succeeds."""
    login = base64.b64encode(settings.API_LOGIN.encode()).decode()
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://127.0.0.1:8008{path}", data, {"Authorization": f"Basic {login}"}, method=method)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=timeout) as response:
        return response.read().decode()


def get(path):
    return json.loads(call("GET", path))


def members():
    """All members by name, as this one sees them."""
    return {member["name"]: member for member in get("/cluster")["members"]}


def leader():
    return next((member for member in members().values() if member["role"] == "leader"), None)
