"""The log command that keeps a session alive."""

from cartnet.replication.objects.commands import Command
from cartnet.shop.machines.locks import Lock


class ExtendSession(Command, frozen=True, tag="keep_session"):
    """Restart the idle timeout of a session, so that it expires in ``seconds``."""

    locks = (Lock.SESSION_ACCOUNT,)

    session: str
    seconds: int
