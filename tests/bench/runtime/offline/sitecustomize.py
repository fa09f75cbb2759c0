"""A recording mock of HTTP, which every Python process loads at start-up if this folder is on its PYTHONPATH.

Ray requests cloud metadata addresses only if it finds no ``~/ray_bootstrap_config.yaml``. The tests keep that file in
HOME, and only this module hides it, after it has replaced HTTP. A process without the mock therefore finds the file.
"""

import json
import os
import sys

import requests


def record(**fields):
    with open(os.environ["MOCK_LOG"], "a") as log:
        log.write(json.dumps(fields) + "\n")


def refuse(session, method, url, **keywords):
    record(request=url)
    raise requests.ConnectionError("refused by the mock")


def hide(path, expand=os.path.expanduser):
    return expand(path) + ".hidden" if path == "~/ray_bootstrap_config.yaml" else expand(path)


requests.Session.request = refuse  # requests.get, post and request all end here.
if os.environ["MOCK_HIDES_THE_FILE"] == "yes":
    os.path.expanduser = hide
record(mocked=[os.path.basename(word) for word in sys.orig_argv[1:3]])
