"""The options of a simulation run, drawn at random from its seed.

This follows "swarm testing" (Groce et al., 2012): leaving features out at random finds
more bugs than enabling all of them in every run.
"""

from dataclasses import dataclass, fields, replace
from pathlib import Path
from random import Random
from typing import Final

from cartnet.base.limits import OBJECTS_CACHED_MAX
from cartnet.config.shop import Terms
from cartnet.verification.simulator.catalogue_limits import CatalogueLimits
from cartnet.verification.simulator.disk import DiskSpeed
from cartnet.verification.simulator.network import NetworkLink
from cartnet.verification.simulator.offsite.options import OffsiteOptions
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.scope import Scope

OPERATOR_PASSWORD: Final = "correct horse battery staple"

GROUP_SIZES: Final = (1, 2, 3, 3, 3, 3, 3, 4, 5, 5)

WORKING_SETS: Final = (1, 20, OBJECTS_CACHED_MAX, OBJECTS_CACHED_MAX)

TIMINGS: Final = ((0.1, 0.6), (0.1, 0.6), (0.05, 0.3), (0.1, 1.0), (0.2, 0.8))
"""Pairs of heartbeat interval and election timeout, in seconds."""

FAULTS: Final = (
    "crash",
    "crash leader",
    "crash all",
    "power cut",
    "crash at statement",
    "crash after commit",
    "crash at message",
    "crash at checkout",
    "pause",
    "product pause",
    "isolate",
    "transfer",
    "partition",
    "one-way cut",
    "partial cut",
    "client cut",
    "group cut",
    "reset",
    "late connection",
    "slow link",
    "replay",
    "slow disk",
    "stalled disk",
    "full disk",
    "write error",
    "wiped disk",
    "lost group",
    "old copy",
    "flipped byte",
    "clock jump",
    "corrupt line",
    "cut line",
    "long line",
    "clock strobe",
    "sync error",
    "torn write",
    "failpoint",
    "bridge",
    "ring",
    "lossy link",
    "pause all",
)
"""All fault kinds. Each run enables a random subset."""

FAULT_FRACTIONS: Final = (0.1, 0.2, 0.45)
"""The possible fractions of fault kinds to enable. Each simulation picks one. With
fewer kinds, each kind occurs more often.
"""

MEMBER_CHANGE_PROBABILITY: Final = 0.4
"""The probability that a simulation adds and removes replicas, unless it tests an
upgrade.
"""

SHARD_CHANGE_PROBABILITY: Final = 0.35
"""The probability that a simulation adds, closes and reopens shards."""

STARVATION_PROBABILITY: Final = 0.3
"""The probability that processes are starved of CPU time."""

STARVED_STRIPE_REQUEST_SECONDS: Final = 3.0
"""The request timeout of a starved shop with Stripe. It equals the product's default.
A cancellation there makes seven calls in a row, and each can wait for a stall. With a
shorter timeout, the response to every retry can come too late.
"""

FAULTY_MINORITY_PROBABILITY: Final = 0.6
"""The probability that a minority of each group is healed only after the others have
accepted writes and finished the pending orders.
"""

UPGRADE_PROBABILITY: Final = 1 / 3
"""The probability that a simulation starts on the previous release, if it is given."""

RAISED_MINIMUM_PROBABILITY: Final = 0.5
"""The probability that a shop already requires the previous release when it is
upgraded.
"""

FINISH_PROBABILITY: Final = 0.5
"""The probability that the operator of a simulated upgrade runs ``finish-upgrade``."""

SETTINGS_PROBABILITY: Final = 0.7
"""The probability that a simulated owner changes the shop's settings. It applies only
to simulations that pay and cancel orders and have no flash sale.
"""

OFFERS_PROBABILITY: Final = 0.6
"""The probability that a simulation with an owner also has dated sales, rules for codes
and tax tables.
"""

REVIEWS_PROBABILITY: Final = 0.8
"""The probability that a simulation with an owner also has reviews of products."""

VISITS_PROBABILITY: Final = 0.8
"""The probability that two web servers count visits."""

BOOKS_PROBABILITY: Final = 0.7
"""The probability that the workload includes a simulated accountant. It applies only to
simulations that pay and cancel orders.
"""

IMPORTS_PROBABILITY: Final = 0.8
"""The probability that import jobs run and the catalogue becomes large, unless the
simulation has a flash sale.
"""

BULK_EDITS_PROBABILITY: Final = 0.3
"""The probability that the operator edits several items in one call, unless the
simulation has a flash sale or tests an upgrade.
"""

OFFSITE_PROBABILITY: Final = 0.3
"""The probability that a simulation has an off-site backup."""

LONG_MINUTES: Final = 15 / 60
SHORT_MINUTES: Final = 5 / 60
SHORT_PAUSE_SECONDS: Final = 0.3
"""The durations of the faults in a quick simulation, and the mean time between two
faults of a short one.
"""

LONG_SEED_INTERVAL: Final = 4
"""A quick simulation is long if its seed is a multiple of this number."""

LABELS: Final = {
    "lexical": "preferred_leader",
    "objects_kept": "cache_size",
    "faults_while_forming": "bootstrap_faults",
    "former": "upgrade_from",
    "changes": "member_changes",
    "sale": "flash_sale_stock",
    "roaming": "roaming_watcher",
    "following": "watch_carts",
    "settings": "saved_settings",
    "books": "accountant",
}
"""Display names for the options whose field name is not used as their label."""


@dataclass(frozen=True)
class SimulationOptions:
    """The cluster layout, workload and faults of one run.

    :ivar sizes: the number of replicas in each group.
    :ivar lexical: whether the replica with the lowest address is preferred as leader.
    :ivar delay_min: see :class:`NetworkLink`, also for ``delay_mean`` and ``split``.
    :ivar disk: the speed of all disks.
    :ivar objects_kept: the size of each replica's object cache.
    :ivar many_digests: whether replicas record a digest every few entries.
    :ivar target: the only group that gets faults, or None for all groups.
    :ivar faults: the enabled fault kinds.
    :ivar pause_seconds: the mean time between two faults.
    :ivar users: see :class:`LoadProfile`, also for ``think_seconds`` and ``stock``.
    :ivar drift: the maximum rate error of a replica's clock, as a fraction.
    :ivar starved: whether processes begin to stall repeatedly, until the run ends.
    :ivar faulty_minority: whether the cluster must work again before the wall clocks
        and a minority of each group are healed.
    :ivar faults_while_forming: whether faults are also injected during bootstrap.
    :ivar user_timeout: whether the connecting side closes a connection whose writes
        stay unacknowledged, as on Linux.
    :ivar former: the directory of the release to upgrade from, or None for no upgrade.
    :ivar requires_former: whether that release's format is the shop's minimum version
        before the upgrade. A new shop of that release has no minimum.
    :ivar finishes_upgrade: whether an upgrade ends with ``finish-upgrade``.
    :ivar large_files: whether replicas start without verifying their files first, as
        they do with large files. Ignored if the "flipped byte" fault is enabled.
    :ivar changes: whether members are added and removed. Ignored during an upgrade.
    :ivar shard_changes: whether shards are added, closed and reopened.
    :ivar sale: see :class:`LoadProfile`, also for ``roaming``, ``following``,
        ``terms``, ``settings``, ``offers``, ``reviews``, ``books`` and ``bulk_edits``.
    :ivar visits: whether two web servers count visits.
    :ivar catalogue: the catalogue's limits, or None if the run has no import jobs.
    :ivar offsite: the limits and faults of the off-site backup, or None if the run has
        no off-site backup.
    """

    sizes: dict[str, int]
    heartbeat: float
    election_timeout: float
    request_timeout: float
    log_kept: int
    lexical: bool
    delay_min: float
    delay_mean: float
    split: float
    disk: DiskSpeed
    target: str | None
    faults: tuple[str, ...]
    pause_seconds: float
    users: int
    think_seconds: float
    stock: int
    objects_kept: int = OBJECTS_CACHED_MAX
    drift: float = 0.0
    starved: bool = False
    faulty_minority: bool = False
    faults_while_forming: bool = False
    user_timeout: bool = True
    former: Path | None = None
    requires_former: bool = False
    finishes_upgrade: bool = False
    large_files: bool = False
    changes: bool = False
    shard_changes: bool = False
    many_digests: bool = False
    sale: int = 0
    roaming: bool = False
    following: bool = False
    terms: Terms | None = None
    settings: bool = False
    offers: bool = False
    reviews: bool = False
    books: bool = False
    bulk_edits: bool = False
    visits: bool = False
    catalogue: CatalogueLimits | None = None
    offsite: OffsiteOptions | None = None

    @property
    def configuration(self) -> str:
        """The text of the cluster's ``cartnet.ini``."""
        sections = [
            "[cluster]\nname = simulated\ndata = nowhere\n"
            "secret = a secret of simulated replicas only\n"
            f"prefer = {'lexical' if self.lexical else 'none'}",
            f"[timing]\nheartbeat = {self.heartbeat}\n"
            f"election_timeout = {self.election_timeout}\n"
            f"request_timeout = {self.request_timeout}\nlog_kept = {self.log_kept}",
            "[admin]\nchaos = yes",
            f"[operator]\npassword = {OPERATOR_PASSWORD}",
        ]
        for number, (group, size) in enumerate(self.sizes.items()):
            names = {"lb": "balancer", "it": "inventory"}
            hosts = " ".join(f"10.0.{number}.{i + 1}:5005" for i in range(size))
            section = names.get(group, f"shard:{group}")
            sections.append(f"[{section}]\nreplicas = {hosts}")
        return "\n\n".join(sections) + "\n"

    @property
    def load_profile(self) -> LoadProfile:
        """The load that customers put on the cluster."""
        imports = self.catalogue is not None
        return LoadProfile(
            self.users,
            self.think_seconds,
            self.stock,
            OPERATOR_PASSWORD,
            sale=self.sale,
            roaming=self.roaming,
            following=self.following,
            terms=self.terms,
            settings=self.settings,
            offers=self.offers and self.settings,
            reviews=self.reviews and self.settings,
            books=self.books,
            bulk_edits=self.bulk_edits and not self.sale,
            deliveries=self.bulk_edits and not self.sale and self.former is None,
            delivery_digests=self.former is None,
            # With a fifth item, the operator's edits can make the catalogue large.
            scope=Scope(items=tuple("ABCED")) if imports else Scope(),
            imports=imports,
        )

    def link(self) -> NetworkLink:
        """Create a link with this run's normal, fault-free behaviour."""
        return NetworkLink(self.delay_min, self.delay_mean, split=self.split)

    def lines(self) -> list[str]:
        """Format the options for display, one per line."""
        lines = []
        for each in fields(self):
            value = getattr(self, each.name)
            if each.name == "sizes":
                value = " ".join(f"{group}={size}" for group, size in value.items())
            elif each.name == "faults":
                value = ", ".join(value)
            lines.append(f"{LABELS.get(each.name, each.name):17} {value}")
        return lines


def draw(seed: int, former: Path | None = None) -> SimulationOptions:
    """Generate the options for a seed.

    :param former: the directory of the previous release, which some runs start on.
    """
    random = Random(f"{seed} options")
    fraction = Random(f"{seed} faults").choice(FAULT_FRACTIONS)
    shards = random.choice((1, 1, 2, 3))
    groups = ["lb", *(f"s{n + 1}" for n in range(shards)), "it"]
    sizes = {group: random.choice(GROUP_SIZES) for group in groups}
    target = random.choice(groups) if random.random() < 0.5 else None
    if target is not None:
        # The other groups get no faults, so keep them small and fast to simulate.
        sizes = {g: n if g == target else min(n, 3) for g, n in sizes.items()}
    heartbeat, election_timeout = random.choice(TIMINGS)
    drawn = SimulationOptions(
        sizes=sizes,
        heartbeat=heartbeat,
        election_timeout=election_timeout,
        request_timeout=random.choice((1.0, 2.0, 3.0)),
        log_kept=random.choice((5, 15, 100, 10_000)),
        lexical=random.random() < 0.85,
        delay_min=random.choice((0.000_1, 0.000_2, 0.001)),
        delay_mean=random.choice((0.000_2, 0.000_5, 0.002, 0.01)),
        split=random.choice((0.0, 0.02, 0.2)),
        disk=DiskSpeed(
            job=random.choice((0.000_1, 0.000_3)),
            sync=random.choice((0.000_5, 0.001, 0.005, 0.02)),
        ),
        target=target,
        faults=tuple(kind for kind in FAULTS if random.random() < fraction)
        or ("crash",),
        pause_seconds=random.choice((0.3, 1.0, 3.0)),
        users=random.randrange(1, 5),
        think_seconds=random.choice((0.05, 0.2, 0.6)),
        stock=random.choice((20, 100, 1_000)),
        objects_kept=Random(f"{seed} memory").choice(WORKING_SETS),
        drift=random.choice((0.0, 0.0, 0.01)),
        starved=Random(f"{seed} starved").random() < STARVATION_PROBABILITY,
        faulty_minority=Random(f"{seed} core").random() < FAULTY_MINORITY_PROBABILITY,
        faults_while_forming=Random(f"{seed} birth").random() < 0.3,
        user_timeout=Random(f"{seed} user timeout").random() < 0.7,
        former=former
        if Random(f"{seed} upgrade").random() < UPGRADE_PROBABILITY
        else None,
        requires_former=Random(f"{seed} minimum").random() < RAISED_MINIMUM_PROBABILITY,
        finishes_upgrade=Random(f"{seed} finish").random() < FINISH_PROBABILITY,
        large_files=Random(f"{seed} large files").random() < 0.3,
        many_digests=Random(f"{seed} digests").random() < 0.3,
        changes=Random(f"{seed} changes").random() < MEMBER_CHANGE_PROBABILITY,
        shard_changes=Random(f"{seed} shard map").random() < SHARD_CHANGE_PROBABILITY,
        bulk_edits=Random(f"{seed} bulk edits").random() < BULK_EDITS_PROBABILITY,
        visits=Random(f"{seed} visits").random() < VISITS_PROBABILITY,
        sale=random.choice((0, 0, 0, 8, 30)),
        roaming=random.random() < 0.5,
        following=random.random() < 0.4,
    )
    terms = _terms(seed, is_sale=drawn.sale > 0)
    may_save = terms is not None and not drawn.sale
    is_saved = may_save and Random(f"{seed} settings").random() < SETTINGS_PROBABILITY
    if is_saved and drawn.starved:
        drawn = replace(drawn, request_timeout=STARVED_STRIPE_REQUEST_SECONDS)
    books = terms is not None and Random(f"{seed} books").random() < BOOKS_PROBABILITY
    random = Random(f"{seed} catalogue")
    catalogue = None
    if not drawn.sale and random.random() < IMPORTS_PROBABILITY:
        catalogue = CatalogueLimits.draw(random, has_owner=is_saved)
    random = Random(f"{seed} offsite")
    has_offsite = random.random() < OFFSITE_PROBABILITY
    return replace(
        drawn,
        terms=terms,
        settings=is_saved,
        offers=is_saved and Random(f"{seed} offers").random() < OFFERS_PROBABILITY,
        reviews=is_saved and Random(f"{seed} reviews").random() < REVIEWS_PROBABILITY,
        books=books,
        catalogue=catalogue,
        offsite=OffsiteOptions.draw(random) if has_offsite else None,
    )


def draw_quick(
    seed: int, former: Path | None = None
) -> tuple[SimulationOptions, float]:
    """Generate the options of a quick simulation, and its minutes of faults.

    Most seeds are short and dense with faults. The others are long, and leave the
    cluster time to recover between faults.
    """
    options = draw(seed, former)
    if seed % LONG_SEED_INTERVAL == 0:
        return options, LONG_MINUTES
    return replace(options, pause_seconds=SHORT_PAUSE_SECONDS), SHORT_MINUTES


def _terms(seed: int, *, is_sale: bool) -> Terms | None:
    """Generate random payment, shipping and tax settings.

    Return None if the simulation is not to pay, ship or cancel orders.
    """
    random = Random(f"{seed} terms")
    if random.random() < 0.4:
        return None
    payment_seconds = random.choice((0, 2, 5, 10))
    return Terms(
        # In a flash sale, stock from an expired order could be bought a second time.
        payment_seconds=0 if is_sale else payment_seconds,
        shipping=random.choice((None, 0, 390)),
        shipping_free_from=random.choice((None, 1_000)),
        tax=random.choice((None, 770, 1_900)),
    )
