"""The twistd plugin. It must import quickly, since twistd loads every plugin."""

from twisted.application.service import ServiceMaker

cartnet = ServiceMaker(
    name="cartnet",
    module="cartnet.tap",
    description="A sharded, replicated shop: balancers, shards, inventory.",
    tapname="cartnet",
)
