"""Runs and stops child processes."""

import os
import queue
import signal
import subprocess
import sys
import threading
import time

TIMEOUT_SECONDS = 900  # for one run of a program, and for each step of its installation


class Skipped(Exception):
    """A program cannot run on this machine; the message gives the reason."""


def terminate(process, first_signal):
    """Signals the process group of a child and waits for it; sends SIGKILL after 30 seconds."""
    for each in (first_signal, signal.SIGKILL):
        try:
            os.killpg(process.pid, each)
            process.wait(30)
        except ProcessLookupError:
            return
        except subprocess.TimeoutExpired:
            continue


def output_lines(process):
    """Yields the output lines of a process until it exits or times out. Prints the latest line every 30 seconds as progress."""
    printed = queue.SimpleQueue()

    def read():
        for line in process.stdout:
            printed.put(line)
        printed.put(None)

    threading.Thread(target=read, daemon=True).start()
    start = reported = time.monotonic()
    last = ""
    while True:
        now = time.monotonic()
        if now - start > TIMEOUT_SECONDS:
            terminate(process, signal.SIGTERM)
            yield f"timed out after {TIMEOUT_SECONDS} s\n"
            return
        if now - reported > 30:
            reported = now
            print(f"   ({now - start:.0f} s) {last.strip()[-100:]}", flush=True)
        try:
            line = printed.get(timeout=1)
        except queue.Empty:
            if process.poll() is None:
                continue
            return  # a descendant still holds the pipe open
        if line is None:
            process.wait()
            return
        last = line
        yield line


def run(*command, cwd=None):
    """Returns the output of a command. Raises Skipped if it is not installed, and exits if it fails."""
    try:
        process = subprocess.Popen(command, cwd=cwd, text=True, start_new_session=True,
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)  # fmt: skip
    except FileNotFoundError:
        raise Skipped(f"needs {command[0]}") from None
    try:
        output = "".join(output_lines(process)).strip()
    finally:
        terminate(process, signal.SIGTERM)
    if process.returncode:
        sys.exit(f"works-with: {' '.join(map(str, command))}\n{output[-2000:]}")
    return output
