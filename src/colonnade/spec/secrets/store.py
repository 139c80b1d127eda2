"""The secrets file: made by the first command that changes something, opened with the operator's key."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from datetime import UTC, datetime

from colonnade.components.pgbackrest.api import PASSPHRASE, backup_servers
from colonnade.components.public_certificates.api import CertificateOptions
from colonnade.errors import Exit, UserError
from colonnade.model.option_values import VARIABLE
from colonnade.model.variable_sizes import size_problem
from colonnade.model.vault import Vault
from colonnade.spec import atomic_files as files
from colonnade.spec.checks.problems import Problem, fail_on, nearest
from colonnade.spec.developers import explain_closed_secrets
from colonnade.spec.loading import Loaded
from colonnade.spec.secrets.contents import Contents, Root
from colonnade.spec.secrets.former_keys import with_changes
from colonnade.spec.secrets.history import caught_up, newer, recorded
from colonnade.spec.tables.model import sections
from colonnade.spec.tables.values import RULES
from colonnade.spec.toml.positions import Keys

# Encryption and certificates are imported where they are needed: they take longer than reading the spec.


def open_vault(loaded: Loaded, now: datetime) -> Vault:
    """Returns the secrets like `read_vault`, and creates the file and the operator's key if there are none."""
    open_contents(loaded, now)
    vault = read_vault(loaded, now)
    store_vault(loaded, vault)
    return vault


def read_vault(loaded: Loaded, now: datetime) -> Vault:
    """Returns the site's secrets as of `now` (UTC).

    It writes nothing: what the file lacks is generated, for `store_vault`.

    Raises UserError when the file cannot be opened, lacks a secret that the spec names, or has the wrong key for a
    certificate.
    """
    exists = loaded.secrets_path.exists()
    contents = open_contents(loaded) if exists else Contents(root=_new_root(loaded, now), operators={})
    if backup_servers(loaded.site) and PASSPHRASE not in contents.values:
        # Derived, so that a recovery sheet from before the apply has the passphrase that the apply stores.
        passphrase = contents.root.vault().derive("backups/passphrase").hex()
        contents = _with_value(contents, PASSPHRASE, passphrase)
    vault = contents.vault(now)
    require_secrets(loaded, vault)
    if loaded.site.option(CertificateOptions).files:
        from colonnade.spec.checks import certificates

        fail_on(certificates.problems(loaded.site, vault), loaded.positions)
    return vault


def store_vault(loaded: Loaded, vault: Vault) -> None:
    """Saves what `read_vault` has generated, before servers get it. Raises UserError if the file has other secrets."""
    if not loaded.secrets_path.exists():
        _make(loaded, _first_root(vault.site_key, vault.ca_key, vault.ca_cert))
    contents, passphrase = open_contents(loaded), vault.value(PASSPHRASE)
    if contents.root.site_key != vault.site_key or contents.values.get(PASSPHRASE, passphrase) != passphrase:
        problem = "another command has changed the file meanwhile; no server was changed"
        raise UserError(loaded.secrets_path.name, problem, "run the command again")
    if passphrase and PASSPHRASE not in contents.values:
        change(loaded, lambda old: _with_value(old, PASSPHRASE, passphrase))


def doubtful_certificates(loaded: Loaded, vault: Vault) -> tuple[Problem, ...]:
    """Returns the problems of supplied certificates that browsers would not accept."""
    if not loaded.site.option(CertificateOptions).files:
        return ()
    from colonnade.spec.checks import certificates

    return tuple(certificates.doubts(loaded.site, vault))


def require_secrets(loaded: Loaded, vault: Vault) -> None:
    """Raises UserError, at the name in the spec, for every secret that the spec names and that is not usable."""
    fail_on(_unusable(loaded, vault), loaded.positions)


def _unusable(loaded: Loaded, vault: Vault) -> Iterator[Problem]:
    """Yields a problem for each secret that the spec names, and that is missing or has an unusable value."""
    environment = f" -e {loaded.environment}" if loaded.environment else ""
    for keys, name in _named(loaded):
        has_own_command = name in loaded.secret_commands and not is_inherited(loaded, name)
        command = f"colonnade secrets {'pull' if has_own_command else 'set'}{environment}"
        value = vault.value(name)
        if value is None:
            yield Problem(keys, f"the secret {name} is not set", f"{command} {name}")
        elif keys[-1] in ("access_key", "secret_key") and "\n" in value.rstrip():
            # Each further line would be a line of a configuration file.
            yield Problem(keys, f"the secret {name} has several lines, and a bucket's key has one", f"{command} {name}")


def is_inherited(loaded: Loaded, name: str) -> bool:
    """Return whether an environment has the secret's command from the spec, where it prints production's value."""
    # A standby has the secrets of its partner.
    return (
        bool(loaded.first.environment) and loaded.positions.value(("secrets", name, "command")).file == loaded.path.name
    )


def named_secrets(loaded: Loaded) -> set[str]:
    """Return the names of the secrets that reach the servers or a build."""
    return {PASSPHRASE, *(name for _, name in _named(loaded))}


def _named(loaded: Loaded) -> Iterator[tuple[Keys, str]]:
    """Yields (keys, name) for every secret that the spec names, in apps and in the components' tables."""
    for app in loaded.site.apps:
        yield from ((("apps", app.spec_name, "secrets", i), name) for i, name in enumerate(app.secrets))
        if app.image:
            build = enumerate(app.image.build_secrets)
            yield from ((("apps", app.spec_name, "build_secrets", i), name) for i, name in build)
        if app.uploads and (bucket := app.uploads.bucket):
            keys = ("apps", app.spec_name, "uploads")
            yield from (((*keys, "access_key"), bucket.access_key), ((*keys, "secret_key"), bucket.secret_key))
    for rule in loaded.site.edge.access:
        yield from ((("access", rule.name, "users", user), name) for user, name in rule.users)
    for section, options in zip(sections(), loaded.site.options, strict=True):
        yield from (((section, *keys), name) for keys, name in getattr(options, "secrets", ()))


def list_names(loaded: Loaded) -> tuple[str, ...]:
    """Returns the names of the secrets that are set, or none while there is no file."""
    return tuple(sorted(stored_values(loaded)))


def stored_values(loaded: Loaded) -> Mapping[str, str]:
    """Return the values by name. Makes no file."""
    return open_contents(loaded).values if loaded.secrets_path.exists() else {}


def get_secret(loaded: Loaded, name: str) -> str:
    """Return a secret's value. Raises UserError if it is not set."""
    values = stored_values(loaded)
    if name not in values:
        raise UserError(loaded.secrets_path.name, f"the secret {name} is not set", nearest(name, values))
    return values[name]


def set_secret(loaded: Loaded, name: str, value: str, *, replace_passphrase: bool = False) -> None:
    """Sets one secret, anew or for the first time.

    Raises UserError for a name or value that no process could have, and for another passphrase of the backups.
    """
    if not re.fullmatch(VARIABLE, name):
        raise UserError(
            "", f"{name!r} cannot be a secret's name", f"a name has {RULES[VARIABLE]}", exit_code=Exit.USAGE
        )
    if not value or "\0" in value:
        raise UserError("", f"{name}: the value is empty or has a zero byte", "give some text", exit_code=Exit.USAGE)
    _require_passable({name: value})
    if not replace_passphrase:
        _require_same_passphrase(loaded, {name: value})
    change(loaded, lambda old: newer(_with_value(old, name, value)))


def set_secrets(loaded: Loaded, values: Mapping[str, str]) -> set[str]:
    """Returns the names whose values are new. Without any the file stays as it is, and so do colleagues' copies."""
    _require_passable(values)
    _require_same_passphrase(loaded, values)
    present = open_contents(loaded).values
    changed = {name: value for name, value in values.items() if present.get(name) != value}
    if changed:
        change(loaded, lambda old: newer(old.model_copy(update={"values": with_changes(old.values, changed)})))
    return set(changed)


def _require_passable(values: Mapping[str, str]) -> None:
    """Raises UserError for a value with which no program could be started."""
    for name, value in values.items():
        if problem := size_problem(name, value):
            hint = "compress it, or split it into several secrets"
            raise UserError(name, f"{problem}; no secret was changed", hint, exit_code=Exit.USAGE)


def _require_same_passphrase(loaded: Loaded, values: Mapping[str, str]) -> None:
    """Raises UserError if the values would replace the passphrase with which the backups are encrypted."""
    if PASSPHRASE in values and open_contents(loaded).values.get(PASSPHRASE) not in (None, values[PASSPHRASE]):
        environment = f" -e {loaded.environment}" if loaded.environment else ""
        problem = f"{PASSPHRASE} has another value, and the backups are encrypted with it; no secret was changed"
        command = f"colonnade secrets set {PASSPHRASE} --replace-passphrase" + environment
        hint = f"keep the passphrase; to enter the passphrase of a recovery sheet, or for a new bucket: {command}"
        raise UserError(loaded.secrets_path.name, problem, hint)


def _with_value(contents: Contents, name: str, value: str) -> Contents:
    return contents.model_copy(update={"values": with_changes(contents.values, {name: value})})


def unset_secret(loaded: Loaded, name: str) -> None:
    """Forgets one secret. Raises UserError when it is not set, or when backups could not be read without it."""
    if name == PASSPHRASE:
        raise UserError(loaded.secrets_path.name, f"{name} cannot be removed: the backups are encrypted with it")
    get_secret(loaded, name)
    change(loaded, lambda old: newer(_without_value(old, name)))


def _without_value(contents: Contents, name: str) -> Contents:
    return contents.model_copy(update={"values": {key: v for key, v in contents.values.items() if key != name}})


def open_contents(loaded: Loaded, now: datetime | None = None) -> Contents:
    """Decrypts the secrets file. It creates the file and the operator's key if there are none."""
    from colonnade.spec.secrets import encrypted_file as sealed

    if not loaded.secrets_path.exists():
        _make(loaded, _new_root(loaded, now or datetime.now(UTC)))
    try:
        return sealed.unseal(loaded.secrets_path)
    except sealed.NotForThisKey as error:
        raise explain_closed_secrets(loaded.site, error) from None


def change(loaded: Loaded, work: Callable[[Contents], Contents]) -> Contents:
    """Write what `work` makes of the file's contents, with a record of the change. The file is locked meanwhile."""
    from colonnade.spec.secrets import encrypted_file as sealed
    from colonnade.spec.secrets.operator_key import own_name

    open_contents(loaded)  # makes the file on first use
    with files.alone(loaded.secrets_path.parent):
        before = caught_up(sealed.unseal(loaded.secrets_path))
        changed = recorded(before, work(before), own_name(), datetime.now(UTC))
        files.replace(loaded.secrets_path, sealed.seal(changed))
    return changed


def _new_root(loaded: Loaded, now: datetime) -> Root:
    """Generates a new site key and CA."""
    from colonnade.spec.secrets.generate import create_ca, create_site_key

    ca_key, ca_cert = create_ca(loaded.site.name, now)
    return _first_root(create_site_key(), ca_key, ca_cert)


def _first_root(site_key: bytes, ca_key: str, ca_cert: str) -> Root:
    """Returns the root with which a new secrets file begins."""
    return Root(site_key=site_key, ca_key=ca_key, ca_cert=ca_cert, secret_key_length=64)


def _make(loaded: Loaded, root: Root) -> None:
    """Creates the secrets file, which only this operator can open."""
    from colonnade.spec.secrets import encrypted_file as sealed
    from colonnade.spec.secrets import operator_key as keyring

    contents = Contents(root=root, operators={keyring.public_key(): keyring.own_name()})
    files.private_folder(loaded.secrets_path.parent)
    files.create(loaded.secrets_path, sealed.seal(contents))
