"""``cartnet init``: writes any missing deployment files, and prints the next steps."""

import argparse
import os
import shlex
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from cartnet.base.manual import cite_manual
from cartnet.base.resources import resource
from cartnet.config.configuration import Configuration, load, parse
from cartnet.config.demo_defaults import FILE_NAME
from cartnet.config.ini_text import decode
from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.address import split
from cartnet.replication.cluster.endpoint_strings import parse_endpoint
from cartnet.tools import certificates
from cartnet.tools.init import caddyfile, expect_data, ini_file, service
from cartnet.tools.init.option_types import parse_domain

_CERTIFICATE_DAYS: Final = 730

_FIRST_HOST_FILE: Final = "first-host.ini"
"""A temporary configuration for a shop that grows from one server to several hosts.

The first host runs with it until the other hosts' replicas are added.
"""

_NEXT_STEPS: Final = """
Next:
- Point {domain} to the shop, and open ports 80 and 443.
- Log in at https://{domain}/operator. The password is under [operator] in
  {file}.
- Fill in the bucket, [mail] and [alerts] in that file. Test them before you restart:
  {doctor}"""

_KEEP_A_COPY: Final = """
Keep a private, current copy of {file} off the server.
Without it, the off-site backup cannot be read."""


def run(parsed: argparse.Namespace, token_bytes: Callable[[int], bytes]) -> None:
    """Write the missing files, then print or run the commands that start the shop."""
    folder: Path = parsed.folder
    file = folder / FILE_NAME
    if parsed.source is not None and not parsed.hosts:
        parsed.misused("--from needs --hosts")
    if parsed.start:
        service.require_server(folder)
    with _reporting_errors():
        is_new = not file.exists()
        text = _new_text(parsed, token_bytes) if is_new else _read(file)
        configuration = parse(text, str(parsed.source or file), os.environ)
        _check(configuration, parsed.hosts)
        domain = _domain(configuration, parsed.domain)
        files = {
            FILE_NAME: text.encode(),
            "cartnet.service": resource("deploy/cartnet.service").read_bytes(),
            "Caddyfile": _caddyfile(configuration, domain).encode(),
        }
        if parsed.hosts:
            _write_hosts(parsed, configuration, files)
        else:
            _write_missing(folder, files)
    if parsed.source is not None:
        section = cite_manual("operator/cluster", "Growing from one server")
        print(f"\nContinue with {section}.")
        return
    if parsed.hosts:
        _print_distribution(folder, parsed.hosts)
    elif parsed.start:
        _start(configuration, parsed.domain)
    else:
        _print_start(folder, configuration, parsed.domain)
    if not (parsed.start or configuration.expect_data):
        print(expect_data.ADVICE.format(file=file))
    # An attempt that failed to start has written the file, but not shown this advice.
    if is_new or (parsed.start and parsed.domain is not None):
        doctor = f"cd {service.FOLDER} && {service.PROGRAM} doctor"
        print(_NEXT_STEPS.format(domain=domain, file=file, doctor=doctor))
        print(_KEEP_A_COPY.format(file=file))


def _new_text(parsed: argparse.Namespace, token_bytes: Callable[[int], bytes]) -> str:
    if parsed.source is not None:
        text = _read(parsed.source)
    elif parsed.domain is not None:
        text = ini_file.for_one_server(parsed.domain, token_bytes)
    else:
        raise ToolError(
            f"{parsed.folder} has no {FILE_NAME}. For a new shop, add --domain NAME. To"
            " bring a shop back, put your copy of the file there."
        )
    if not parsed.hosts:
        return text
    return ini_file.for_hosts(text, str(parsed.source), parsed.hosts)


def _read(file: Path) -> str:
    load(file)  # This explains why a file is unreadable or invalid.
    return decode(file.read_bytes())


def _check(configuration: Configuration, hosts: tuple[str, ...]) -> None:
    """Raise ToolError if an existing cartnet.ini has relative paths or other hosts."""
    if not (configuration.data.is_absolute() and configuration.logs.is_absolute()):
        raise ToolError(
            f"{configuration.source} has relative paths for its data or logs, and the"
            " service cannot write there. Run cartnet init on an empty folder, or set"
            " [cluster] data = /var/lib/cartnet and logs = /var/log/cartnet."
        )
    if hosts and hosts != service.hosts_of(configuration):
        raise ToolError(
            f"The folder already has a {FILE_NAME} for other hosts. Run cartnet init"
            " on an empty folder. To reuse a single-server shop's settings, add"
            " --from FILE with its configuration file."
        )


def _domain(configuration: Configuration, given: str | None) -> str:
    """Return the domain of ``[shop] url``, with which ``--domain`` must agree."""
    source, url = configuration.source, configuration.shop.url
    if url is None:
        raise ToolError(
            f"{source} has no [shop] url. Set it to https://{given or 'shop.example'}."
        )
    try:
        domain = parse_domain(url)
    except argparse.ArgumentTypeError:
        raise ToolError(
            f"{source}: Caddy cannot serve [shop] url. Set it to a public address"
            " without a port or a path, such as https://shop.example."
        ) from None
    if given not in (None, domain):
        raise ToolError(
            f"{source} is for {domain}, and is never overwritten. To change the domain,"
            " edit [shop] url, delete the Caddyfile, and repeat the command."
        )
    return domain


def _caddyfile(configuration: Configuration, domain: str) -> str:
    listen = configuration.console_listen
    console = None if listen is None else parse_endpoint(listen)
    if console is None or console.encrypted or not console.port:
        raise ToolError(
            f"{configuration.source} has no plain HTTP port for Caddy to connect to."
            " Set [console] listen = tcp:8080:interface=127.0.0.1."
        )
    upstream = console.local_url(console.port).removesuffix("/")
    return caddyfile.render(domain, upstream, service.hosts_of(configuration))


def _write_hosts(
    parsed: argparse.Namespace, configuration: Configuration, files: Mapping[str, bytes]
) -> None:
    """Write the shared configuration, all certificates, and each host's folder."""
    folder, topology = parsed.folder, configuration.topology
    shared = {FILE_NAME: files[FILE_NAME]}
    if parsed.source is not None:
        text, first = _read(parsed.source), parsed.hosts[:1]
        text = ini_file.for_hosts(text, str(parsed.source), first)
        shared[_FIRST_HOST_FILE] = text.encode()
    _write_missing(folder, shared)
    issued = folder / "certs"
    issued.mkdir(mode=0o700, exist_ok=True)
    names = (*topology.names, "console")
    certificates.create_missing(issued, topology.cluster, names, _CERTIFICATE_DAYS)
    for host in parsed.hosts:
        own = [
            n for n in topology.names if split(topology.member(n).address)[0] == host
        ]
        pems = [f"{n}{end}.pem" for n in (*own, "console") for end in ("", "-key")]
        copies = {pem: (issued / pem).read_bytes() for pem in ("authority.pem", *pems)}
        _write_missing(folder / host, {**files, **copies})


def _write_missing(folder: Path, files: Mapping[str, bytes]) -> None:
    """Create those ``files`` that the folder lacks, readable only by their owner."""
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    kept = [name for name in files if os.path.lexists(folder / name)]
    missing = [name for name in files if name not in kept]
    for name in missing:
        _create(folder / name, files[name])
    for verb, names in (("Kept", kept), ("Wrote", missing)):
        if names:
            print(f"{verb} in {folder}: {' '.join(names)}")


def _create(path: Path, content: bytes) -> None:
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    try:
        with os.fdopen(descriptor, "wb") as file:
            file.write(content)
            file.flush()
            os.fsync(descriptor)
    except BaseException:
        # Delete the partial file, or the next run would keep it as it is.
        path.unlink()
        raise


@contextmanager
def _reporting_errors() -> Iterator[None]:
    try:
        yield
    except OSError as error:
        where = f"{error.filename}: " if error.filename else ""
        raise ToolError(
            f"{where}{error.strerror or error}. Check the folder and its permissions,"
            " then repeat the command."
        ) from None


def _start(configuration: Configuration, domain: str | None) -> None:
    """Start the shop. If the server has no data, restore the off-site backup first.

    :raises ToolError: if there is no data, no backup, and either ``expect_data`` or no
        ``domain``. The operator then expects an existing shop, not an empty one.
    """
    has_caddy = service.CADDYFILE.exists()
    bucket = service.find_backup(configuration)
    if bucket is None and service.is_empty_server(configuration):
        settings = configuration.offsite
        why = f"{configuration.source} has no [backup] bucket"
        why = why if settings is None else f"{settings.bucket} has no backup"
        if domain is None or configuration.expect_data:
            step = "add --domain"
            if configuration.expect_data:
                step = f"remove [cluster] expect_data, and {step}"
            raise ToolError(
                f"This server has no data, and {why}. To bring a shop back, correct"
                f" [backup] or run cartnet restore. To open an empty shop, {step}."
            )
        print(f"This server has no data, and {why}, so this starts a new shop.")
    commands = service.list_commands(bucket, with_caddy=has_caddy)
    # Retrying a failed restore must not open an empty shop.
    retry = service.start_command(domain if bucket is None else None)
    service.run_commands(commands, retry)
    service.wait_until_running(configuration)
    print("cartnet is running.")
    _expect_data_once_open(configuration)
    if not has_caddy:
        print(
            "Caddy is not installed, so nothing provides HTTPS. Install it and repeat"
            " this command, or set up another proxy."
        )


def _expect_data_once_open(configuration: Configuration) -> None:
    file, is_open = Path(configuration.source), service.wait_until_open(configuration)
    if not is_open:
        status = f"cd {service.FOLDER} && {service.PROGRAM} ctl status"
        print(f"The shop is not ready yet. To see why, run: {status}")
    if configuration.expect_data:
        return
    if is_open and expect_data.turn_on(file):
        print(f"{file} now has expect_data = yes, so the shop cannot start empty.")
    else:
        print(expect_data.ADVICE.format(file=file))


def _print_start(
    folder: Path, configuration: Configuration, domain: str | None
) -> None:
    if folder.resolve() != service.FOLDER.resolve():
        print(
            f"\nCopy these files into {service.FOLDER} on the server, and run as root:"
        )
        _print_commands([service.start_command(domain)])
        return
    bucket = service.find_backup(configuration)
    print("\nRun these commands as root, or repeat this one with --start to run them:")
    _print_commands(service.list_commands(bucket, with_caddy=True))


def _print_distribution(folder: Path, hosts: Iterable[str]) -> None:
    print("\nInstall cartnet and Caddy on each host, and then run here:")
    # This is the file that the owner edits, so it replaces the hosts' own copies.
    shared = shlex.quote(str((folder / FILE_NAME).absolute()))
    for host in hosts:
        target = f"[{host}]" if ":" in host else host
        # scp takes a relative path with a colon for a remote one.
        files = shlex.quote(str((folder / host).absolute()))
        _print_commands(
            [
                f"ssh root@{host} mkdir -p {service.FOLDER}",
                f"scp {files}/* root@{target}:{service.FOLDER}/",
                f"scp {shared} root@{target}:{service.FOLDER}/",
                f"ssh root@{host} {service.start_command()}",
            ]
        )
    print(f"Repeat these commands whenever you have changed {folder / FILE_NAME}.")
    print(
        f"Keep {folder / 'certs'} off the hosts: it holds the key that signs their"
        " certificates."
    )


def _print_commands(commands: Iterable[str]) -> None:
    print(*(f"    {command}" for command in commands), sep="\n")
