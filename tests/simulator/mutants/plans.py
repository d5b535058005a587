"""For each mutant: a fault profile, the checks that must catch it, and a budget.

Choose a profile under which at least half of all seeds catch the mutant, and write a
script if random faults cannot do that. ``python -m tests.simulator.mutants --measure``
shows the share. No plan names a seed.
"""

from dataclasses import dataclass
from functools import partial
from typing import Any

from cartnet.config.shop import Terms
from cartnet.verification.simulator.catalogue_limits import CatalogueLimits
from cartnet.verification.simulator.disk import DiskSpeed
from cartnet.verification.simulator.offsite.options import OffsiteOptions
from tests.simulator.mutants import (
    books_scripts,
    copy_scripts,
    hold_scripts,
    opening_scripts,
    product_scripts,
    scripts,
    shard_scripts,
    staff_scripts,
    stripe_scripts,
    swap_scripts,
)
from tests.simulator.profiles import DEFAULTS, Profile, random_faults, scripted
from tests.simulator.restored_shop import RestoreProfile


@dataclass(frozen=True)
class Plan:
    """The search for one mutant.

    :ivar checks: words, one of which must be in the name of the check that fails.
    :ivar budget: how many seeds to try. If half of all seeds catch the mutant, a
        search of 20 misses it once in a million times.
    """

    profile: str
    checks: str
    budget: int = 20


SINGLE = {"lb": 1, "s1": 1, "it": 1}
TWO_SHARDS = {"lb": 1, "s1": 1, "s2": 1, "it": 1}
SLOW_DISK = DiskSpeed(job=0.000_3, sync=0.02)
HOLD = Terms(payment_seconds=2)
MARKET: dict[str, Any] = {"sizes": SINGLE, "users": 0}
MARKETER: dict[str, Any] = {
    "sizes": SINGLE,
    "terms": HOLD,
    "stock": 1_000,
    "settings": True,
    "offers": True,
}

PROFILES: dict[str, Profile] = {
    "restored shop": RestoreProfile(DEFAULTS, seconds=0),
    # Workloads without faults.
    "calm": random_faults(seconds=3),
    "four replicas": random_faults(seconds=1, sizes={**SINGLE, "s1": 4}),
    "short log": random_faults(seconds=3, log_kept=5),
    "slow apply": random_faults(seconds=3, objects_kept=1, disk=SLOW_DISK, users=6),
    "many digests": random_faults(seconds=3, many_digests=True),
    "shoppers": random_faults(seconds=3, sizes=SINGLE, users=5, stock=1_000),
    "rush": random_faults(
        seconds=3, sizes=SINGLE, users=15, think_seconds=0.005, disk=SLOW_DISK
    ),
    "small cache": random_faults(sizes=SINGLE, objects_kept=1),
    "two shards": random_faults(seconds=3, sizes=TWO_SHARDS, users=4),
    "operator": random_faults(
        seconds=3, sizes=SINGLE, users=0, think_seconds=0.005, stock=20
    ),
    "bulk editor": random_faults(
        seconds=3, sizes=SINGLE, users=0, think_seconds=0.005, stock=20, bulk_edits=True
    ),
    "merchant": random_faults(
        seconds=8, sizes=SINGLE, terms=HOLD, users=3, stock=1_000
    ),
    "owner": random_faults(
        seconds=8, sizes=SINGLE, terms=HOLD, users=3, stock=1_000, settings=True
    ),
    "reviewer": random_faults(
        seconds=8,
        sizes=SINGLE,
        terms=HOLD,
        users=0,
        stock=1_000,
        settings=True,
        reviews=True,
    ),
    "visitors": random_faults(sizes=SINGLE, users=0, visits=True),
    "accountant": random_faults(
        seconds=8, sizes=SINGLE, terms=HOLD, users=3, stock=1_000, books=True
    ),
    "clerk with two shards": random_faults(
        seconds=8, sizes=TWO_SHARDS, terms=HOLD, users=1, stock=1_000, books=True
    ),
    "importer": random_faults(
        seconds=8, sizes=SINGLE, users=3, stock=1_000, catalogue=CatalogueLimits()
    ),
    "marketer": random_faults(users=3, books=True, **MARKETER),
    "marketer alone": random_faults(seconds=8, users=0, **MARKETER),
    "rename during a sale": scripted(scripts.rename_during_sale, sizes=SINGLE, users=1),
    "marketer in a rush": random_faults(users=8, disk=SLOW_DISK, **MARKETER),
    "marketer and importer": random_faults(
        seconds=15, users=0, catalogue=CatalogueLimits(step_seconds=0.4), **MARKETER
    ),
    "added shards": random_faults(
        sizes=SINGLE, terms=HOLD, users=1, stock=1_000, shard_changes=True
    ),
    # Random faults.
    "unreliable bucket": random_faults(
        sizes=SINGLE,
        users=1,
        offsite=OffsiteOptions(read_bytes=2_000, faults=("unreliable bucket",)),
    ),
    "crashes": random_faults("crash", log_kept=5),
    "leader crashes": random_faults("crash leader", disk=SLOW_DISK),
    "balancer crashes": random_faults("crash", sizes={**SINGLE, "lb": 3}, target="lb"),
    "transfers": random_faults("transfer", lexical=True, disk=SLOW_DISK),
    "hangs": random_faults("pause", "product pause"),
    "starved partitions": random_faults(
        "partition", "one-way cut", seconds=3, starved=True, faulty_minority=True
    ),
    "replays": random_faults("replay"),
    "clock jumps": random_faults("clock jump", sizes=SINGLE),
    "sync errors": random_faults("sync error"),
    "lost inventory": random_faults("lost group", sizes=SINGLE, target="it", users=0),
    "lost shard disk": random_faults("lost group", seconds=15, sizes=SINGLE, users=1),
    "old copies": random_faults("old copy"),
    "upgrade": random_faults(upgrade=True),
    "finished upgrade": random_faults(upgrade=True, finishes_upgrade=True),
    # Scripts.
    "re-election": scripted(scripts.reelect_with_uncommitted_entry),
    "conflicting entry": scripted(scripts.return_with_conflicting_entry),
    "deposed leader": scripted(scripts.depose_leader_with_replicated_entry),
    "preferred is behind": scripted(
        scripts.elect_while_preferred_is_behind, lexical=True
    ),
    "starved leader hears nobody": scripted(
        scripts.deafen_starved_leader, seconds=0, faulty_minority=True
    ),
    "paused machine": scripted(
        scripts.pause_only_machine, request_timeout=3.0, users=4, stock=1_000
    ),
    "one of three machines paused": scripted(
        scripts.pause_leading_machine,
        sizes={"lb": 3, "s1": 3, "it": 3},
        lexical=True,
        request_timeout=3.0,
        users=4,
        stock=1_000,
    ),
    "split vote": scripted(scripts.split_vote, lexical=True),
    "two campaigns": scripted(scripts.separate_all_twice, seconds=0),
    "paused leader": scripted(scripts.resume_deposed_leader),
    "preferred follows": scripted(scripts.transfer_from_preferred, lexical=True),
    "busy transfer": scripted(scripts.transfer_with_uncommitted_entry),
    "snapshot": scripted(scripts.catch_up_by_snapshot, log_kept=5),
    "replayed snapshot": scripted(scripts.replay_snapshot, log_kept=5, split=0.0),
    "restarts": scripted(scripts.restart_follower_often, log_kept=5),
    "damaged log": scripted(scripts.damage_log),
    "damaged table": scripted(scripts.damage_table),
    "stalled leader": scripted(scripts.stall_leader_disk, seconds=0, users=4),
    "empty disk": scripted(scripts.elect_with_empty_disk, log_kept=5),
    "failed table write": scripted(scripts.fail_table_write),
    "lost request": scripted(scripts.lose_checkout_request),
    "lost decision": scripted(scripts.lose_checkout_decision, stock=1_000),
    "lost reply": scripted(scripts.crash_shard_before_reply),
    "contested names": scripted(scripts.race_for_usernames, sizes=TWO_SHARDS),
    "closing shard": scripted(scripts.assign_while_shard_closes, sizes=TWO_SHARDS),
    "dead shard": scripted(shard_scripts.sign_up_during_outage, sizes=TWO_SHARDS),
    "lost shard": scripted(
        shard_scripts.take_names_of_lost_shard, sizes={**TWO_SHARDS, "lb": 3}
    ),
    "expiry": scripted(scripts.leave_order_unpaid, terms=HOLD),
    "repeated reports": scripted(
        scripts.repeat_reports_to_inventory, sizes=SINGLE, terms=HOLD
    ),
    "lost numbers": scripted(
        books_scripts.crash_while_numbering, sizes=SINGLE, terms=HOLD, stock=1_000
    ),
    "erased while indexing": scripted(
        staff_scripts.erase_while_indexing, sizes=SINGLE, users=0
    ),
    "welcome code": scripted(staff_scripts.reuse_welcome_code, sizes=SINGLE, users=0),
    "on invoice": scripted(staff_scripts.sell_on_invoice, **MARKET),
    "twenty successors": scripted(copy_scripts.race_to_replace, users=0),
    "interrupted move": scripted(copy_scripts.kill_leader_before_move, users=0),
    "chain of successors": scripted(copy_scripts.replace_along_chain, **MARKET),
    "inherited code": scripted(copy_scripts.replace_with_spent_code, **MARKET),
    "waiting pre-order": scripted(
        staff_scripts.leave_preorder_waiting, books=True, **MARKET
    ),
    "early checkout": scripted(product_scripts.buy_before_drop, sizes=SINGLE),
    "removed choice": scripted(product_scripts.buy_removed_choice, sizes=SINGLE),
    "renamed group": scripted(product_scripts.buy_after_regrouping, sizes=SINGLE),
    "two exchanges": scripted(copy_scripts.exchange_twice, **MARKET),
    "interrupted swap": scripted(swap_scripts.swap_amid_failover, users=0),
    "cancelled swap": scripted(swap_scripts.cancel_after_swap, **MARKET),
    "cancelled original": scripted(swap_scripts.cancel_after_exchange, **MARKET),
    "refunded goods": scripted(
        hold_scripts.refund_before_shipping, settings=True, terms=HOLD, **MARKET
    ),
    "statement on a dead shard": scripted(
        hold_scripts.ship_while_statement_is_away,
        sizes=TWO_SHARDS,
        users=0,
        settings=True,
        terms=HOLD,
    ),
    "repeated refusal": scripted(scripts.repeat_refused_call, sizes=SINGLE),
    "slow checkout": scripted(scripts.shop_during_checkout, sizes=SINGLE),
    "wrong total": scripted(scripts.check_out_at_wrong_total, sizes=SINGLE),
    "too much taken out": scripted(scripts.take_out_too_much_stock, sizes=SINGLE),
    "early login": scripted(scripts.log_in_before_operator_exists, sizes=SINGLE),
    "early changes": scripted(scripts.change_members_too_early, changes=True),
    "only a learner": scripted(scripts.leave_leader_with_learner, changes=True),
    "members by snapshot": scripted(
        scripts.add_voter_while_follower_is_away, changes=True, log_kept=5
    ),
    "leader removed": scripted(scripts.remove_leader_with_slow_follower, changes=True),
    "removed campaigns": scripted(
        scripts.campaign_after_own_removal, seconds=2, changes=True
    ),
    "abandoned removal": scripted(scripts.abandon_removal, changes=True),
    "many payments": scripted(
        stripe_scripts.pay_cancel_and_dispute,
        sizes=SINGLE,
        terms=HOLD,
        users=1,
        settings=True,
    ),
    "old followers": scripted(
        scripts.lead_old_followers, seconds=3, upgrade=True, lexical=True
    ),
    "first leader dies": scripted(
        partial(opening_scripts.crash_while_opening, moment="elected", everyone=False),
        sizes={"lb": 3, "s1": 3, "it": 3},
    ),
    "old release returns": scripted(
        scripts.return_with_old_release, seconds=3, upgrade=True
    ),
}

PLANS = {
    "M1": Plan("calm", "S1"),
    "M2": Plan("calm", "R7"),
    "M3": Plan("re-election", "R4"),
    "M4": Plan("replays", "R3 S1"),
    "M5": Plan("crashes", "S4 R5"),
    "M6": Plan("paused leader", "R12"),
    "M7": Plan("snapshot", "S4"),
    "M8": Plan("lost decision", "S7"),
    "M9": Plan("calm", "S4"),
    "M10": Plan("too much taken out", "S7 F3"),
    "M11": Plan("replayed snapshot", "R8 S4 S1"),
    "M12": Plan("contested names", "S9"),
    "M13": Plan("failed table write", "S4 R13 S1"),
    "M14": Plan("calm", "R7 S1"),
    "M15": Plan("preferred is behind", "R4"),
    "M16": Plan("four replicas", "S1 R1"),
    "M17": Plan("leader crashes", "R7"),
    "M18": Plan("conflicting entry", "S3 R3"),
    "M19": Plan("busy transfer", "R2"),
    "M20": Plan("preferred follows", "R11"),
    "M21": Plan("two campaigns", "L1"),
    "M23": Plan("empty disk", "R9"),
    "M24": Plan("old copies", "S4 L1 R11"),
    "M25": Plan("leader crashes", "R12"),
    "M26": Plan("slow apply", "R12"),
    "M27": Plan("damaged log", "S3 S4 R3"),
    "M28": Plan("damaged table", "S4"),
    "M30": Plan("shoppers", "S5 O1 K1 S1"),
    "M31": Plan("shoppers", "S6 O1"),
    "M32": Plan("operator", "S7"),
    "M33": Plan("wrong total", "S7 F3"),
    "M34": Plan("slow checkout", "K1 S1"),
    "M35": Plan("shoppers", "K1 S5"),
    "M36": Plan("wrong total", "S10 S6 K1"),
    "M37": Plan("shoppers", "S1"),
    "M38": Plan("shoppers", "S6 O1 P1"),
    "M39": Plan("clock jumps", "S6"),
    "M40": Plan("deposed leader", "S10"),
    "M41": Plan("lost request", "S8 S6"),
    "M42": Plan("lost decision", "S8 S5"),
    "M43": Plan("shoppers", "S8"),
    "M44": Plan("operator", "F3"),
    "M45": Plan("shoppers", "F1"),
    "M46": Plan("shoppers", "F1"),
    "M47": Plan("balancer crashes", "F2"),
    "M48": Plan("shoppers", "S5 R12"),
    "M50": Plan("paused leader", "R12"),
    "M51": Plan("lost reply", "S10"),
    "M52": Plan("shoppers", "S6 S1"),
    "M53": Plan("shoppers", "S5"),
    "M54": Plan("two shards", "S9 S5 S10"),
    "M55": Plan("shoppers", "S10 S6 W4"),
    "M56": Plan("split vote", "R1"),
    "M57": Plan("sync errors", "S1"),
    "M58": Plan("shoppers", "O2"),
    "M59": Plan("shoppers", "K2"),
    "M60": Plan("shoppers", "K4"),
    "M61": Plan("lost decision", "O1 S6"),
    "M62": Plan("early login", "S1"),
    "M63": Plan("calm", "S1"),
    "M64": Plan("empty disk", "R7"),
    "M65": Plan("short log", "L1"),
    "M66": Plan("crashes", "S4"),
    "M67": Plan("repeated refusal", "K3 S6"),
    "M68": Plan("wrong total", "O3"),
    "M69": Plan("expiry", "L1"),
    "M70": Plan("shoppers", "W7"),
    "M71": Plan("slow checkout", "O5"),
    "M72": Plan("shoppers", "S6"),
    "M73": Plan("shoppers", "S5"),
    "M74": Plan("empty disk", "L1"),
    "M75": Plan("hangs", "piles"),
    "M76": Plan("transfers", "twisted.internet.defer.CancelledError:"),
    "M77": Plan("shoppers", "I1"),
    "M78": Plan("shoppers", "K2"),
    "M79": Plan("shoppers", "O2"),
    "M80": Plan("busy transfer", "R2"),
    "M81": Plan("preferred follows", "R8"),
    "M82": Plan("empty disk", "R7"),
    "M83": Plan("old followers", "S4"),
    "M84": Plan("upgrade", "R13 O1 S6"),
    "M85": Plan("old followers", "msgspec.ValidationError:"),
    "M86": Plan("old release returns", "S4"),
    "M87": Plan("old followers", "S4"),
    "M468": Plan("finished upgrade", "S4"),
    "M469": Plan("finished upgrade", "S4"),
    "M582": Plan("first leader dies", "S4"),
    "M88": Plan("empty disk", "L1"),
    "M89": Plan("leader crashes", "S4 S1"),
    "M90": Plan("crashes", "S4 R5"),
    "M91": Plan("calm", "R12 S4"),
    "M92": Plan("repeated reports", "S7"),
    "M93": Plan("expiry", "S4"),
    "M94": Plan("merchant", "I3 I4 O2"),
    "M95": Plan("merchant", "I3"),
    "M96": Plan("repeated reports", "F1"),
    "M97": Plan("merchant", "F1"),
    "M98": Plan("merchant", "O2"),
    "M99": Plan("expiry", "I7"),
    "M100": Plan("merchant", "S7"),
    "M101": Plan("merchant", "O1 O2 S8"),
    "M102": Plan("merchant", "F1 F3 O2"),
    "M103": Plan("merchant", "A1"),
    "M104": Plan("merchant", "I4 O2 O1 O5 F1"),
    "M105": Plan("operator", "S5 S4 S7"),
    "M110": Plan("small cache", "S6 S4 R5 K3 O1"),
    "M111": Plan("calm", "R5 S4"),
    "M112": Plan("restarts", "S4"),
    "M113": Plan("paused leader", "R12"),
    "M114": Plan("stalled leader", "R8"),
    "M115": Plan("many digests", "S4 R5"),
    "M116": Plan("lost inventory", "S1"),
    "M117": Plan("lost shard disk", "S1"),
    "M120": Plan("early changes", "R9"),
    "M121": Plan("early changes", "R9"),
    "M122": Plan("early changes", "R9"),
    "M123": Plan("abandoned removal", "R9"),
    "M124": Plan("abandoned removal", "R9"),
    "M125": Plan("members by snapshot", "R9"),
    "M126": Plan("only a learner", "R9"),
    "M127": Plan("leader removed", "R9"),
    "M128": Plan("early changes", "R9"),
    "M129": Plan("removed campaigns", "R9"),
    "M130": Plan("owner", "P1 C1"),
    "M131": Plan("owner", "P2"),
    "M132": Plan("owner", "P2"),
    "M133": Plan("owner", "S7 S8 P4 B3"),
    "M134": Plan("owner", "S7 F3"),
    "M135": Plan("owner", "P5"),
    "M136": Plan("owner", "S7"),
    "M137": Plan("owner", "P6"),
    "M138": Plan("owner", "S8"),
    "M139": Plan("owner", "P3"),
    "M140": Plan("owner", "P5"),
    "M141": Plan("owner", "P4"),
    "M142": Plan("many payments", "P7"),
    "M143": Plan("many payments", "P7"),
    "M144": Plan("many payments", "P7"),
    "M145": Plan("many payments", "P3 P5"),
    "M350": Plan("many payments", "P5"),
    "M149": Plan("owner", "P6", budget=40),
    "M150": Plan("importer", "S7"),
    "M151": Plan("importer", "S7"),
    "M152": Plan("importer", "F3"),
    "M153": Plan("importer", "S7"),
    "M154": Plan("importer", "S7"),
    "M155": Plan("importer", "S7"),
    "M156": Plan("importer", "F3 S5"),
    "M157": Plan("importer", "L1"),
    "M160": Plan("closing shard", "D4"),
    "M161": Plan("added shards", "D5"),
    "M162": Plan("added shards", "S11"),
    "M163": Plan("added shards", "S11"),
    "M164": Plan("added shards", "L6"),
    "M165": Plan("dead shard", "L7"),
    "M166": Plan("dead shard", "S11"),
    "M167": Plan("dead shard", "D3"),
    "M168": Plan("lost shard", "L8"),
    "M169": Plan("lost shard", "D6"),
    "M260": Plan("lost shard", "D7"),
    "M261": Plan("lost shard", "D7"),
    "M262": Plan("lost shard", "D7"),
    "M263": Plan("lost shard", "D8"),
    "M264": Plan("lost shard", "D1"),
    "M170": Plan("rush", "S7 F3"),
    "M171": Plan("rush", "S8 S5"),
    "M300": Plan("lost numbers", "B1"),
    "M301": Plan("accountant", "B2"),
    "M302": Plan("accountant", "B3"),
    "M303": Plan("accountant", "B3"),
    "M304": Plan("accountant", "B4"),
    "M305": Plan("accountant", "B2"),
    "M306": Plan("lost numbers", "B4"),
    "M307": Plan("accountant", "B4"),
    "M320": Plan("owner", "W1"),
    "M321": Plan("owner", "W1"),
    "M340": Plan("unreliable bucket", "U1"),
    "M341": Plan("unreliable bucket", "U2"),
    "M342": Plan("unreliable bucket", "U3"),
    "M343": Plan("unreliable bucket", "U3"),
    "M344": Plan("unreliable bucket", "U4"),
    "M345": Plan("unreliable bucket", "U5"),
    "M346": Plan("bulk editor", "S5 S7"),
    "M370": Plan("restored shop", "P8"),
    "M371": Plan("restored shop", "P8"),
    "M380": Plan("marketer in a rush", "C1"),
    "M381": Plan("marketer", "C1"),
    "M382": Plan("marketer", "C2"),
    "M383": Plan("marketer", "F3"),
    "M384": Plan("marketer", "C2"),
    "M385": Plan("marketer", "C3"),
    "M386": Plan("marketer", "C4"),
    "M387": Plan("marketer and importer", "C4"),
    "M388": Plan("marketer in a rush", "C5"),
    "M389": Plan("marketer", "C5"),
    "M390": Plan("marketer", "C6"),
    "M391": Plan("marketer", "C7"),
    "M392": Plan("marketer", "C8"),
    "M393": Plan("marketer and importer", "C4"),
    "M400": Plan("marketer", "C1"),
    "M401": Plan("accountant", "I3"),
    "M402": Plan("marketer", "C1"),
    "M403": Plan("accountant", "B3"),
    "M404": Plan("clerk with two shards", "S6 O1"),
    "M405": Plan("welcome code", "C1 C9"),
    "M406": Plan("welcome code", "C9"),
    "M407": Plan("erased while indexing", "O6"),
    "M408": Plan("accountant", "O6"),
    "M610": Plan("on invoice", "O14"),
    "M611": Plan("on invoice", "O14"),
    "M420": Plan("rename during a sale", "C2"),
    "M421": Plan("marketer alone", "C2 C3"),
    "M430": Plan("starved partitions", "L1 bootstrap,"),
    "M431": Plan("starved leader hears nobody", "L1"),
    "M440": Plan("accountant", "uncancelled"),
    "M441": Plan("chain of successors", "uncancelled"),
    "M442": Plan("interrupted move", "refunded"),
    "M443": Plan("interrupted move", "elsewhere,"),
    "M444": Plan("interrupted move", "promised"),
    "M445": Plan("twenty successors", "uncancelled"),
    "M446": Plan("two exchanges", "exchanges"),
    "M447": Plan("chain of successors", "P3"),
    "M448": Plan("chain of successors", "P10"),
    "M449": Plan("marketer", "C1"),
    "M450": Plan("inherited code", "C1"),
    "M451": Plan("accountant", "P10"),
    "M460": Plan("accountant", "unpacked"),
    "M461": Plan("accountant", "arrival"),
    "M462": Plan("accountant", "behind"),
    "M463": Plan("accountant", "listed"),
    "M464": Plan("accountant", "texts"),
    "M465": Plan("accountant", "S7"),
    "M466": Plan("waiting pre-order", "expected"),
    "M467": Plan("accountant", "unpacked"),
    "M490": Plan("waiting pre-order", "hand"),
    "M500": Plan("paused machine", "L9"),
    "M501": Plan("one of three machines paused", "L9"),
    "M520": Plan("statement on a dead shard", "O8"),
    "M521": Plan("statement on a dead shard", "O7"),
    "M522": Plan("refunded goods", "O7"),
    "M523": Plan("refunded goods", "O8"),
    "M540": Plan("reviewer", "C10"),
    "M541": Plan("reviewer", "O10"),
    "M542": Plan("reviewer", "O11"),
    "M543": Plan("reviewer", "O13"),
    "M560": Plan("interrupted swap", "S7"),
    "M561": Plan("cancelled swap", "S7"),
    "M562": Plan("accountant", "S7"),
    "M563": Plan("cancelled original", "S7"),
    "M580": Plan("visitors", "V1"),
    "M581": Plan("visitors", "V2"),
    "M600": Plan("early checkout", "S7"),
    "M601": Plan("removed choice", "P11"),
    "M602": Plan("renamed group", "C1 C2"),
}
