"""Helpers for the Python programs that test a server program, such as Vault, on top of the cluster."""

import atexit
import json
import os
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path

ENDPOINTS = os.environ["ETCDCTL_ENDPOINTS"].split(",")
CA, CERT, KEY, USER, PASSWORD = (os.environ.get(f"ETCDCTL_{name}") for name in ("CACERT", "CERT", "KEY", "USER", "PASSWORD"))
_directory = tempfile.TemporaryDirectory(dir=".")
WORK = Path(_directory.name).resolve()


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def write(name, content):
    """Writes text, or anything else as JSON, into the working directory; returns the path."""
    (WORK / name).write_text(content if isinstance(content, str) else json.dumps(content))
    return str(WORK / name)


def start(name, *command):
    """Starts a process that logs to NAME.log and is killed when the program exits."""
    with open(WORK / f"{name}.log", "a") as log:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    atexit.register(kill, process)
    return process


def kill(process):
    process.kill()
    process.wait()


def run(*command, **variables):
    """Returns the output of a command; raises OSError if it fails."""
    result = subprocess.run(command, env=os.environ | variables, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if result.returncode:
        raise OSError(f"{' '.join(command[:4])}: {result.stderr[-500:]}")
    return result.stdout


def actdctl(*arguments):
    return run(f"{os.environ['ACTD']}/bin/actdctl", "--dial-timeout=30s", "--command-timeout=30s", *arguments)


def http(url, body=None, **headers):
    """Sends a GET, or a POST with a JSON body; returns the response's text and raises OSError for an error status."""
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {name.replace("_", "-"): value for name, value in headers.items()})
    with urllib.request.urlopen(request, timeout=20) as response:
        return response.read().decode()


def wait_for(description, condition, seconds=180):
    """Polls until the condition returns a true value without raising OSError; exits with the end of all logs on timeout."""
    deadline, error = time.monotonic() + seconds, None
    while time.monotonic() < deadline:
        try:
            if value := condition():
                return value
        except OSError as latest:
            error = latest
        time.sleep(0.5)
    for log in sorted(WORK.glob("*.log")):
        print(*(f"{log.stem}: {line[:280]}" for line in log.read_text().splitlines()[-4:]), sep="\n")
    sys.exit(f"timed out waiting until {description}: {error}")


def restart_members():
    print("restart")
    input()
