"""Generates clients from both OpenAPI files into build/generated, and compiles them.

This needs the package registries, but starts no server. The checks beside this file then need no
network. `make test-generated` runs both.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from itertools import product
from pathlib import Path

from helpers.clients.me_rig import MeRig
from helpers.repository import ROOT

HERE = Path(__file__).parent
BUILT = ROOT / "build/generated"
GENERATOR = "openapi-generator-cli"
GENERATOR_VERSION = "7.27.0"
DOCUMENTS = {"me": "/me/docs/openapi.json", "backend": "/docs/openapi.json"}
LANGUAGES = ("java", "kotlin", "swift6", "dart", "go")
JAVA_OPTIONS = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
"""These short runs take less processor time without the optimizing compiler."""
EXAMPLE_CLASS_PATH = f"{BUILT}/example/target/classes:{BUILT}/example/target/dependency/*"
CLASS_PATH = f"{BUILT}/target/classes:{BUILT}/target/dependency/*:{BUILT}/example/target/classes"


def main() -> None:
    shutil.rmtree(BUILT, ignore_errors=True)
    BUILT.mkdir(parents=True)
    for steps in (
        [write_documents],
        [generate],
        [compile_example, compile_kotlin],
        [compile_java, compile_go],
    ):
        began = time.monotonic()
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda step: step(), steps))
        names = ", ".join(step.__name__ for step in steps)
        print(f"{names}: {time.monotonic() - began:.0f} s", flush=True)


def write_documents() -> None:
    with MeRig() as rig:
        for name, path in DOCUMENTS.items():
            (BUILT / f"{name}.json").write_bytes(rig.client.get(path).content)


def generate() -> None:
    """Write each client to a folder such as java-me, and the generator's output to java-me.log."""
    shutil.copy(HERE / "pom.xml", BUILT)
    artifact = f"org.openapitools:{GENERATOR}:{GENERATOR_VERSION}"
    maven("dependency:copy", f"-Dartifact={artifact}", "-DoutputDirectory=.")
    # The generator's own command `batch` is faster, but hides the warnings.
    with ThreadPoolExecutor(2) as pool:
        list(pool.map(generate_one, product(LANGUAGES, DOCUMENTS)))


def generate_one(client: tuple[str, str]) -> None:
    language, name = client
    log = run(
        "java", *JAVA_OPTIONS, "-jar", f"{GENERATOR}-{GENERATOR_VERSION}.jar", "generate",
        "--generator-name", language, "--input-spec", f"{name}.json",
        "--output", f"{language}-{name}",
        "--global-property", "apiDocs=false,apiTests=false,modelDocs=false,modelTests=false",
        *(f"--additional-properties={option}" for option in options_of(language, name)),
    )  # fmt: skip
    (BUILT / f"{language}-{name}.log").write_text(log)


def options_of(language: str, name: str) -> list[str]:
    if language == "kotlin":  # As in examples/kotlin/pom.xml.
        return [f"packageName=zmqim.{name}", "enumUnknownDefaultCase=true"]
    if language == "java":
        package = f"zmqim.java.{name}"
        return [
            f"invokerPackage={package}",
            f"apiPackage={package}.apis",
            f"modelPackage={package}.models",
        ]
    if language == "go":  # Otherwise the values of two enums would have one name.
        return ["enumClassPrefix=true"]
    return []


def compile_example() -> None:
    """Build the example as its README says. This also compiles the Kotlin client for /me/."""
    example = BUILT / "example"
    shutil.copytree(ROOT / "examples/kotlin", example, ignore=shutil.ignore_patterns("target"))
    maven(f"-Dopenapi={BUILT}/me.json", folder=example)


def compile_kotlin() -> None:
    """Compile the Kotlin client for the backend, and fetch the libraries of the Java clients."""
    maven("kotlin:compile", "dependency:copy-dependencies")


def compile_java() -> None:
    sources = [*BUILT.glob("java-*/src/main/java/**/*.java"), HERE / "Caller.java"]
    options = [f"-J{option}" for option in JAVA_OPTIONS]
    run("javac", *options, "--release", "25", "-cp", CLASS_PATH, "-d", "target/classes", *sources)


def compile_go() -> None:
    for name in DOCUMENTS:
        folder = BUILT / f"go-{name}"
        # Only the generated tests need the modules that the generator names.
        (folder / "go.mod").write_text("module client\n\ngo 1.27\n")
        run("go", "build", ".", folder=folder)


def maven(*words: str, folder: Path = BUILT) -> None:
    run("mvn", "--batch-mode", "--no-transfer-progress", *words, folder=folder)


def run(*command: str | Path, folder: Path = BUILT) -> str:
    """Return the output of a command. If the command fails, print its output and exit."""
    options = " ".join([os.environ.get("MAVEN_OPTS", ""), *JAVA_OPTIONS])
    done = subprocess.run(
        ["nice", "-n", "3", *command],
        cwd=folder,
        env={**os.environ, "MAVEN_OPTS": options},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    if done.returncode:
        sys.exit(f"{done.stdout}\n{command[0]} failed in {folder} with code {done.returncode}")
    return done.stdout


if __name__ == "__main__":
    main()
