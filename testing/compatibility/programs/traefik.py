"""Traefik reads its routes from the store and watches them."""
# needs: conda-forge::traefik==3.7.1

from compatibility.harness import CA, CERT, ENDPOINTS, KEY, PASSWORD, USER, actdctl, free_port, http, restart_members, start, wait_for

address = f"127.0.0.1:{free_port()}"


def route(name):
    """Routes /NAME to Traefik's own ping service, which responds with OK."""
    actdctl("put", f"traefik/http/routers/{name}/service", "ping@internal")
    actdctl("put", f"traefik/http/routers/{name}/rule", f"Path(`/{name}`)")


def await_route(name):
    wait_for(f"/{name} is routed", lambda: http(f"http://{address}/{name}") == "OK")


route("initial")
options = {"endpoints": ",".join(url.partition("//")[2] for url in ENDPOINTS)}
if CA:
    options |= {"tls.ca": CA, "tls.cert": CERT, "tls.key": KEY, "username": USER, "password": PASSWORD}
start("traefik", "traefik", f"--entrypoints.web.address={address}", "--ping.manualrouting", "--global.checknewversion=false",
      *(f"--providers.etcd.{name}={value}" for name, value in options.items()))  # fmt: skip
await_route("initial")
route("added")
await_route("added")
print("passed: routes are loaded and watched")

restart_members()
route("later")
await_route("later")
print("passed: a new route after the restart")
