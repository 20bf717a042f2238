"""A cluster of actd or etcd members on loopback."""

import base64
import json
import shutil
import signal
import socket
import subprocess
import sys
import time
import urllib.request

from .processes import run, terminate

PASSWORD = "secret"


class Cluster:
    """Each member has a plaintext port for administration and, if tls names a TLS version, another port for the programs."""

    def __init__(self, server, directory, members, tls):
        self.directory, self.processes = directory, [None] * members
        plain, peer, secure = ([f"127.0.0.1:{port}" for port in free_ports(members)] for _ in range(3))
        self.tls = tls
        self.plain = [f"http://{address}" for address in plain]
        self.urls = [f"https://{address}" for address in secure] if tls else self.plain
        cluster = ",".join(f"m{i}=http://{address}" for i, address in enumerate(peer))
        self.commands = [
            [server, f"--name=m{i}", f"--data-dir={directory}/m{i}.etcd", f"--initial-cluster={cluster}",
             f"--listen-peer-urls=http://{peer[i]}", f"--initial-advertise-peer-urls=http://{peer[i]}",
             f"--listen-client-urls={','.join({self.plain[i], self.urls[i]})}", f"--advertise-client-urls={self.urls[i]}",
             "--watch-progress-notify-interval=5s"]
            for i in range(members)
        ]  # fmt: skip
        self.variables = {"ETCDCTL_ENDPOINTS": ",".join(self.urls), "ACTD_SERVER": str(server)}
        if tls:
            create_certificates(directory)
            # At the default bcrypt cost, some programs time out while they authenticate on a slow machine.
            for command in self.commands:
                command += [f"--cert-file={directory}/member.crt", f"--key-file={directory}/member.key", "--client-cert-auth",
                            f"--trusted-ca-file={directory}/ca.crt", f"--tls-min-version={tls}", f"--tls-max-version={tls}",
                            "--bcrypt-cost=4"]  # fmt: skip
            self.variables |= {"ETCDCTL_CACERT": f"{directory}/ca.crt", "ETCDCTL_CERT": f"{directory}/client.crt",
                               "ETCDCTL_KEY": f"{directory}/client.key", "ETCDCTL_USER": "root", "ETCDCTL_PASSWORD": PASSWORD}  # fmt: skip

    def bootstrap(self):
        self.start(range(len(self.processes)))
        if self.tls:
            self.enable_auth()

    def reset(self):
        for i, process in enumerate(self.processes):
            terminate(process, signal.SIGKILL)
            shutil.rmtree(self.directory / f"m{i}.etcd")
        self.bootstrap()

    def start(self, members):
        for i in members:
            with open(self.directory / f"m{i}.log", "a") as log:
                self.processes[i] = subprocess.Popen(
                    self.commands[i], stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)  # fmt: skip
        for i in members:
            deadline = time.monotonic() + 120
            while not self.healthy(i):
                if self.processes[i].poll() is not None or time.monotonic() > deadline:
                    sys.exit(f"works-with: a member did not become healthy, see {self.directory}/m{i}.log")
                time.sleep(0.1)

    def healthy(self, i):
        try:
            return json.loads(self.request(i, "/health"))["health"] == "true"
        except OSError:
            return False

    def request(self, i, path, message=None, **headers):
        data = None if message is None else json.dumps(message).encode()
        with urllib.request.urlopen(urllib.request.Request(self.plain[i] + path, data, headers), timeout=10) as response:
            return response.read().decode()

    def enable_auth(self):
        self.request(0, "/v3/auth/user/add", {"name": "root", "password": PASSWORD})
        self.request(0, "/v3/auth/role/add", {"name": "root"})
        self.request(0, "/v3/auth/user/grant", {"user": "root", "role": "root"})
        self.request(0, "/v3/auth/enable", {})

    def restart(self, leader_signal):
        is_leader = ["\netcd_server_is_leader 1" in self.request(i, "/metrics") for i in range(len(self.plain))]
        for i in sorted(range(len(is_leader)), key=lambda i: not is_leader[i]):
            terminate(self.processes[i], leader_signal if is_leader[i] else signal.SIGTERM)
            self.start([i])

    def compact(self):
        headers = {}
        if self.tls:
            login = self.request(0, "/v3/auth/authenticate", {"name": "root", "password": PASSWORD})
            headers["Authorization"] = json.loads(login)["token"]
        for _ in range(2):  # so that the revision after a watch's last event is compacted too
            put = json.loads(self.request(0, "/v3/kv/put", {"key": base64.b64encode(b"unwatched").decode()}, **headers))
        self.request(0, "/v3/kv/compaction", {"revision": put["header"]["revision"], "physical": True}, **headers)
        time.sleep(2)  # A watch should get no response now, so there is no condition to wait for.

    def stop(self):
        for process in filter(None, self.processes):
            terminate(process, signal.SIGTERM)


def free_ports(count):
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [each.getsockname()[1] for each in sockets]
    for each in sockets:
        each.close()
    return ports


def create_certificates(directory):
    """Writes ca.crt and {member,client,tenant}.{crt,key}, world-readable because some programs run as another user."""
    new = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2"]
    # Python's default TLS context refuses a CA without a key usage.
    run(*new, "-subj", "/CN=works-with", "-addext", "keyUsage=critical,keyCertSign", "-keyout", "ca.key", "-out", "ca.crt", cwd=directory)
    # With authentication on, a CommonName names a user, and etcd's JSON gateway rejects client certificates that have one.
    for name, attribute in {"member": "O", "client": "O", "tenant": "CN"}.items():
        run(*new, "-subj", f"/{attribute}={name}", "-addext", "subjectAltName=IP:127.0.0.1,DNS:localhost",
            "-addext", "basicConstraints=critical,CA:FALSE", "-CA", "ca.crt", "-CAkey", "ca.key",
            "-keyout", f"{name}.key", "-out", f"{name}.crt", cwd=directory)  # fmt: skip
        (directory / f"{name}.key").chmod(0o644)
