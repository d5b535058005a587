"""Reads an uploaded table in one step, without blocking the reactor."""

import io
import operator
from collections.abc import Callable

import msgspec

from cartnet.base.child_process import TookTooLong, limit_memory, serve_calls
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.worker_process import WorkerProcess
from cartnet.importer.rows.code_pages import code_page_of
from cartnet.importer.rows.encodings import EncodingSample, parse_encoding
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.sheets import find_encoding_doubt
from cartnet.importer.rows.wxr import is_wxr
from cartnet.shop.assembly.shop_info import GET_SHOP, ShopLocale
from cartnet.web.files.plan_runners import (
    WORKBOOK_MEMORY_BYTES_MAX,
    WORKBOOK_SECONDS_MAX,
    needs_child,
)
from cartnet.web.files.shop_client import ShopClient


async def read_upload[T](
    environment: Environment,
    shop: ShopClient,
    function: Callable[..., T | UnreadableFile],
    data: bytes,
    *arguments: object,
    encoding: str | None,
    is_costly: bool = False,
) -> tuple[T, EncodingSample | None]:
    """Read an upload in a thread or, if it is large or costly, in a child process.

    Return the function's result, and the words by which to check the file's encoding.

    :param function: takes ``data``, ``arguments`` and the chosen codec as ``encoding``.
        It must be importable by name.
    :param encoding: the request's parameter of that name.
    :raises ApiError: ``bad_request`` if the file cannot be read.
    """
    try:
        codec = parse_encoding(encoding) if encoding else None
    except UnreadableFile as error:
        raise ApiError("bad_request", str(error)) from None
    plan: T | UnreadableFile
    info = await shop.send(GET_SHOP().decoded_as(ShopLocale))
    job = function, data, arguments, codec, code_page_of(info.country, info.language)
    if is_costly or needs_child(io.BytesIO(data)):
        child = WorkerProcess(__name__, "reads the file", environment)
        try:
            plan, sample = await child.call(_read, *job)
        except TookTooLong, ApiError:
            plan = UnreadableFile("it needs too much time or memory: save it as CSV")
            sample = None
        finally:
            child.stop()
    else:
        plan, sample = await environment.in_thread(_read, *job)
    if isinstance(plan, UnreadableFile):
        # A wrong encoding can be the cause, as when it garbles the column titles.
        details = {"encoding": msgspec.to_builtins(sample)} if sample else None
        message = f"the file cannot be used, because {plan}"
        raise ApiError("bad_request", message, details)
    return plan, sample


def _read[T](
    function: Callable[..., T],
    data: bytes,
    arguments: tuple[object, ...],
    codec: str | None,
    code_page: str,
) -> tuple[T, EncodingSample | None]:
    # WordPress's exports are always read as Unicode.
    file = io.BytesIO(data)
    doubt = None if is_wxr(data) else find_encoding_doubt(file, codec, code_page)
    if doubt is not None:
        codec = parse_encoding(doubt.sample.name)
    return function(data, *arguments, encoding=codec), doubt.sample if doubt else None


def serve() -> None:
    """Run in a child process, and read uploads for the parent process."""
    limit_memory(WORKBOOK_MEMORY_BYTES_MAX)
    serve_calls(operator.call, int(WORKBOOK_SECONDS_MAX))
