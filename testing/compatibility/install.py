"""Installs a program's dependencies with the package manager of its language."""

import os
import re
import shutil
import sys

from .processes import run


def install(source, directory):
    """Installs the packages of the source's "needs:" lines into the directory; returns the command that runs the program."""
    needs = [line.split() for line in re.findall(r"needs: (.+)", source.read_text())]
    copy = shutil.copy(source, directory)
    match source.suffix:
        case ".sh":
            return ["sh", source]
        case ".py" if needs[0][0].startswith("conda-forge::"):
            if not (directory / "env/bin").exists():
                run("micromamba", "create", "--yes", "--prefix", directory / "env", "--channel", "conda-forge", *needs[0])
            path = f"PATH={directory}/env/bin:{os.environ['PATH']}"
            return ["env", path, f"PYTHONPATH={source.parents[2]}", sys.executable, "-u", source]
        case ".py":
            # The system's Python, because PostgreSQL runs as another user who may not be able to read root's home.
            run(shutil.which("python3", path="/usr/bin") or sys.executable, "-m", "venv", "venv", cwd=directory)
            run("venv/bin/pip", "install", "--quiet", *needs[0], cwd=directory)
            return [directory / "venv/bin/python", "-u", source]
        case ".go":
            if not (directory / "go.mod").exists():
                run("go", "mod", "init", "program", cwd=directory)
            run("go", "get", *needs[0], cwd=directory)
            run("go", "build", "-o", "program", copy, cwd=directory)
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
            run("mvn", "-q", plugin, "-Dmdep.outputFile=classpath", cwd=directory)
            return ["java", "-cp", (directory / "classpath").read_text(), source]
