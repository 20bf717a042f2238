"""Installs a program's dependencies with the package manager of its language."""

import json
import os
import re
import shutil
import sys
from pathlib import Path

from .processes import Skipped, run

KUBERNETES = "k8s.io/kubernetes"
MAVEN = Path(__file__).resolve().parents[2] / "node/src/main/scripts/maven.sh"


def build_kubernetes(package, version, directory):
    """Builds a command of Kubernetes into env/bin. "go install" cannot, because the module replaces its staging modules by directories."""
    (directory / "go.mod").unlink(missing_ok=True)
    run("go", "mod", "init", "program", cwd=directory)
    original = Path(json.loads(run("go", "list", "-m", "-json", f"{KUBERNETES}@{version}", cwd=directory))["GoMod"]).read_text()
    staging = [f"-replace={name}={name}@v0{version.removeprefix('v1')}" for name in re.findall(r"(\S+) => \./staging/", original)]
    run("go", "mod", "edit", f"-require={KUBERNETES}@{version}", *staging, cwd=directory)
    run("go", "build", "-mod=mod", f"-ldflags=-X k8s.io/component-base/version.gitVersion={version}", "-o", "env/bin/", package, cwd=directory)


def unpack_debian(needs, directory):
    """Unpacks Debian's packages, and the dependencies that this machine lacks, into root/."""
    name, version = needs[0].removeprefix("debian::").split("==")
    if f" {version}-" not in run("apt-cache", "madison", name):
        raise Skipped(f"apt has no {name} {version}")
    plan = run("apt-get", "install", "--simulate", "--reinstall", "--no-install-recommends", f"{name}={version}-*", *needs[1:])
    packages = re.findall(r"^Inst (\S+) [^(]*\((\S+)", plan, re.MULTILINE)
    run("apt-get", "download", *map("=".join, packages), cwd=directory)
    for package in directory.glob("*.deb"):
        run("dpkg", "--extract", package, directory / "root")


def install(source, directory):
    """Installs the packages of the source's "needs:" lines into the directory; returns the command that runs the program."""
    needs = [line.split() for line in re.findall(r"needs: (.+)", source.read_text())]
    copy = shutil.copy(source, directory)
    with_harness = [f"PYTHONPATH={source.parents[2]}", sys.executable, "-u", source]
    match source.suffix:
        case ".sh":
            return ["sh", source]
        case ".py" if not needs:
            return ["env", *with_harness]
        case ".py" if needs[0][0].startswith(("conda-forge::", KUBERNETES)):
            if needs[0][0].startswith(KUBERNETES):
                build_kubernetes(*needs[0][0].split("@"), directory)
            elif not (directory / "env/bin").exists():
                run("micromamba", "create", "--yes", "--prefix", directory / "env", "--channel", "conda-forge", *needs[0])
            path = f"PATH={directory}/env/bin:{os.environ['PATH']}"
            return ["env", path, *with_harness]
        case ".py" if needs[0][0].startswith("debian::"):
            unpack_debian(needs[0], directory)
            usr = directory / "root/usr"
            return ["env", f"PYTHONPATH={usr}/lib/python3/dist-packages", "/usr/bin/python3", "-u", source, usr / "bin"]
        case ".py":
            # The system's Python, because PostgreSQL runs as another user who may not be able to read root's home.
            run(shutil.which("python3", path="/usr/bin") or sys.executable, "-m", "venv", "venv", cwd=directory)
            run("venv/bin/pip", "install", "--quiet", *needs[0], cwd=directory)
            return [directory / "venv/bin/python", "-u", source]
        case ".go":
            if not (directory / "go.mod").exists():
                run("go", "mod", "init", "program", cwd=directory)
            run("go", "get", *needs[0], cwd=directory)
            run("go", "build", "-o", "program", copy, shutil.copy(source.parents[1] / "harness.go", directory), cwd=directory)
            return [directory / "program"]
        case ".mjs":
            run("npm", "install", "--silent", *needs[0], cwd=directory)
            return ["node", copy]
        case ".rs":
            run("protoc", "--version")
            if not (directory / "Cargo.toml").exists():
                run("cargo", "init", "--name", "program", cwd=directory)
            for package in needs:
                run("cargo", "add", *package, cwd=directory)
            shutil.copy(source, directory / "src/main.rs")
            run("cargo", "build", cwd=directory)
            return [directory / "target/debug/program"]
        case ".java":
            group, name, version = needs[0][0].split(":")
            (directory / "pom.xml").write_text(
                "<project><modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>"
                f"<dependencies><dependency><groupId>{group}</groupId><artifactId>{name}</artifactId><version>{version}</version>"
                "</dependency></dependencies></project>")  # fmt: skip
            plugin = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath"
            run(MAVEN, "-q", plugin, "-Dmdep.outputFile=classpath", cwd=directory)
            return ["java", "-cp", (directory / "classpath").read_text(), source]
