"""A site of the last release follows the page on Compose: upgrade, backup, lost volume, restore."""

import pytest
from helpers.deployments.backend import history, send
from helpers.deployments.cache import RELEASE, RELEASED, TODAY
from helpers.deployments.machine import LOWER_LIMITS
from helpers.deployments.manual import commands, examples, table_commands
from helpers.real.running_cluster import wait_for
from helpers.real.two_builds import export

PAGE = "operate/deploy"
COMPOSE, BACKUPS = "Docker Compose", "Backups with Compose"
INIT = """zmqim init --cores 1 --memory 2G
sed -i 's/^cluster = .*/cluster = "shop"/' topology.toml"""


@pytest.fixture
def server(new_machine):
    machine = new_machine("server")
    machine.start_engine()
    return machine


def test_a_site_of_the_last_release_upgrades_and_survives_the_loss_of_its_volume(server, tmp_path):
    render, change_folder, up = commands(PAGE, COMPOSE)

    def run(command):
        return server.run(f"{change_folder}\n{command.removeprefix('sudo ')}")

    def version():
        return run("docker compose exec zmqim zmqim --version")

    released = f"export PYTHONPATH={export(RELEASE, tmp_path / 'released')}"
    server.run(f"{released}\n{INIT}\n{render.replace('IMAGE', RELEASED)}")
    override = server.home / "compose/compose.override.yaml"
    override.write_text(LOWER_LIMITS)
    run(up)
    assert RELEASE in version()
    key = run("docker compose exec zmqim cat zmqim-data/secrets/api_key")
    assert send(server, key) == 1

    server.run(render.replace("IMAGE", TODAY))
    run(f"docker compose {table_commands(PAGE, COMPOSE, 'upgrade')[-1]}")
    assert version() == server.run("zmqim --version")
    assert send(server, key) == 2
    assert (server.home / "compose/witness/had-data").exists()

    make_folder, back_up, *restore = commands(PAGE, BACKUPS)
    run(make_folder)
    run(back_up)
    (follow,) = examples(PAGE, BACKUPS, "yaml")
    follow = follow.replace("/backup]", '/backup, --every, "2"]')  # The default is a minute.
    limits = LOWER_LIMITS.removeprefix("\nservices:\n")
    override.write_text(follow + limits.removeprefix("  zmqim:\n") + limits)
    run(up)
    assert send(server, key) == 3
    # Only the archived log has this message.
    into_memory = (
        "backup restore /backup /etc/zmqim-topology/topology.toml --data /tmp/a --at latest"
    )
    trial = f"docker compose run --rm -v /var/backups/zmqim:/backup:ro zmqim {into_memory} || true"
    wait_for(lambda: "3 messages" in run(trial), 90, "the archive lacks the third message")

    run("docker compose down --volumes")
    for command in restore[-2:]:
        run(command)
    assert history(server, key) == [1, 2, 3]
    assert send(server, key) > 3
