"""Reads the control API without Askee's client."""

import http.client
import json
import os
import socket


def request(method, path, body=None):
    connection = http.client.HTTPConnection("askee")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(os.path.join(os.environ["XDG_DATA_HOME"], "askee", "control.sock"))
    connection.request(method, path, body and json.dumps(body), {"content-type": "application/json"} if body else {})
    response = connection.getresponse()
    return response.status, json.load(response)


assert {"runs", "queue", "volunteers"} <= set(request("GET", "/v1/status")[1]["features"])
assert request("GET", "/v1/volunteers?limit=1&sort=seen")[1]["matches"] == 1
status, plan = request("POST", "/v1/runs/plan", {"f": 0})
assert (status, plan["purpose"], plan["kind"], plan["replicas"]) == (200, os.environ["PURPOSE"], "scientific-compute", 1), plan
assert request("GET", "/v1/campaigns/ffffffff")[0] == 404
