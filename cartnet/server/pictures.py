"""Assembles the parts of the picture store that one process runs."""

from pathlib import Path

from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.config.configuration import Configuration
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.server.clients import group_client
from cartnet.shop.pictures.cache import DiskCache
from cartnet.shop.pictures.folder import PictureFolder, folder_beside
from cartnet.shop.pictures.legacy_folder import LegacyFolder
from cartnet.shop.pictures.library import PictureLibrary
from cartnet.shop.pictures.replica import PictureReplica
from cartnet.shop.pictures.replicated_store import ReplicatedStore
from cartnet.shop.pictures.store import PictureStore


def connect_to_replicas(
    name: str,
    configuration: Configuration,
    environment: Environment,
    membership: MembershipView,
) -> ReplicatedStore:
    """Return a client of the replicas' picture store, with connections of its own."""
    inventory = group_client(
        configuration,
        environment,
        name,
        "client",
        membership,
        configuration.topology.inventory,
    )
    return ReplicatedStore(inventory, membership, environment)


def make_picture_replica(
    name: str,
    database: Path,
    configuration: Configuration,
    environment: Environment,
    membership: MembershipView,
    logger: Logger,
) -> PictureReplica:
    """Create an inventory replica's picture store, next to its database file."""
    peers = connect_to_replicas(name, configuration, environment, membership)
    folder = PictureFolder(folder_beside(database))
    return PictureReplica(name, folder, peers, environment, logger)


def make_picture_library(
    store: PictureStore,
    configuration: Configuration,
    environment: Environment,
    logger: Logger,
) -> PictureLibrary:
    """Create the library through which the web server reads and stores pictures."""
    cache = DiskCache(
        configuration.data / "picture-cache", configuration.picture_cache_mib * 1024**2
    )
    legacy = LegacyFolder(configuration.picture_folder)
    return PictureLibrary(store, cache, legacy, environment, logger)
