"""The steps of ``deploy/install`` that read the shop's configuration.

The script runs this module with the new release. The step ``check`` comes before the
shop is restarted, and the step ``wait`` afterwards.
"""

import sys

from cartnet.config.configuration import Configuration, load
from cartnet.config.placement import ProcessPlan
from cartnet.config.sections import ConfigurationError
from cartnet.ops.backups.upgrade_copy import check_room
from cartnet.ops.errors import ToolError
from cartnet.replication.storage.owner import StartError
from cartnet.tools.init.service import FOLDER, wait_until_open, wait_until_running
from cartnet.web.pages.theme import load_theme


def check(configuration: Configuration) -> None:
    """Check the theme, and the room for the upgrade's copy. A start needs both."""
    if configuration.theme is not None:
        load_theme(configuration.theme)
    # Data is copied only if all replicas share a host, so any of them identifies it.
    check_room(ProcessPlan(configuration, tuple(configuration.topology.names)[:1]))


def wait(configuration: Configuration) -> None:
    """Wait for the restarted shop. If it runs but stays closed, the doctor says why."""
    # The web server is asked first, because a host without replicas has no admin port.
    if not wait_until_open(configuration, is_new=False):
        wait_until_running(configuration)


def main(step_name: str) -> None:
    step = {"check": check, "wait": wait}[step_name]
    try:
        step(load(FOLDER / "cartnet.ini"))
    except (ConfigurationError, StartError, ToolError) as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main(sys.argv[1])
