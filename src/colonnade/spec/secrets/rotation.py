"""The steps of a rotation. Pure.

First daemons accept the new secrets too, then clients use them, then the old ones end. Each step is one apply of the
changed secrets. Whatever interrupts it, both the old and the new secrets are valid.
"""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

from colonnade.model.site import Site
from colonnade.spec.secrets.contents import Contents, Former, KeyChoice, Root, Rotation, Secret
from colonnade.spec.secrets.former_keys import has_generated_key, with_former

SESSIONS = timedelta(days=14)
"""How long the former SECRET_KEY is accepted: Django's sessions, and most others, live at most two weeks."""


def password_purpose(secret: Secret, app: str) -> str:
    """Returns the purpose under which the vault derives this password of an app."""
    return {
        Secret.DATABASE: f"postgres/app/{app}",
        Secret.CACHE: f"valkey/{app}",
        Secret.KEY: f"app/{app}/secret_key",
    }[secret]


def begin(contents: Contents, rotation: Rotation, site: Site, now: datetime) -> Contents:
    """Begins a rotation: daemons also accept the new secrets."""
    renewed = _renewed(contents.root, rotation, site, now)
    return _next(contents, also=renewed, rotation=rotation, values=_with_ending_keys(contents, rotation, site))


def _with_ending_keys(contents: Contents, rotation: Rotation, site: Site) -> dict[str, str]:
    """Returns the values, with each SECRET_KEY that an app has had and that this rotation may end."""
    # With the fallbacks whose time is over.
    vault, values = contents.vault(datetime.min.replace(tzinfo=UTC)), contents.values
    for app in filter(has_generated_key, site.apps):
        if rotation.secret is Secret.ALL or (rotation.secret, rotation.app) == (Secret.KEY, app.name):
            present, *fallbacks = vault.secret_keys(app.name, app.secret_key_length)
            keys = fallbacks if rotation.secret_key is KeyChoice.KEEP else [present, *fallbacks]
            values = with_former(values, f"SECRET_KEY_OF_{app.name.upper().replace('-', '_')}", reversed(keys))
    return values


def next_step(contents: Contents, now: datetime, keep: timedelta) -> Contents:
    """Advances the rotation, once its step has reached every server. A former SECRET_KEY is accepted for `keep`."""
    rotation, new = contents.rotation, contents.also
    if rotation is None or rotation.step == "revoke":
        return contents.model_copy(update={"rotation": None})
    revoked = rotation.model_copy(update={"step": "revoke"})
    if rotation.step == "use":
        return _next(contents, also=None, rotation=revoked, former=_kept(contents.former, rotation))
    if rotation.secret is Secret.KEY and keep:
        # Workers accept the former key in both steps, so they need no restart between them.
        former = _former(contents, rotation, now, keep)
        return _next(contents, root=new, also=None, rotation=revoked, former=former)
    used = rotation.model_copy(update={"step": "use"})
    return _next(contents, root=new, also=contents.root, rotation=used)


def _next(contents: Contents, **changes: object) -> Contents:
    """Returns the contents with these changes, and the next revision."""
    return contents.model_copy(update={"revision": contents.revision + 1, **changes})


def _renewed(root: Root, rotation: Rotation, site: Site, now: datetime) -> Root:
    """Returns the root with new values for what the rotation replaces."""
    # Cryptography takes longer to load than most verbs take.
    from colonnade.spec.secrets.generate import create_ca, create_site_key

    if rotation.secret in (Secret.CA, Secret.ALL):
        ca_key, ca_cert = create_ca(site.name, now)
        root = root.model_copy(update={"ca_key": ca_key, "ca_cert": ca_cert, "shared_ca": False})
    if rotation.secret is Secret.ALL:
        # Higher than the number of any login until now: the next login of each user must be another one.
        number = root.site_rotations + max(root.rotations.values(), default=0) + 1
        apps = site.apps if rotation.secret_key is KeyChoice.KEEP else ()
        purposes = (password_purpose(Secret.KEY, app.name) for app in apps)
        kept = {purpose: root.vault().password(purpose) for purpose in purposes}
        new = {"site_key": create_site_key(), "rotations": {}, "site_rotations": number, "kept": kept}
        return root.model_copy(update=new)
    if rotation.app is not None:
        name = password_purpose(rotation.secret, rotation.app)
        rotations = {**root.rotations, name: root.rotations.get(name, 0) + 1}
        kept = {purpose: password for purpose, password in root.kept.items() if purpose != name}
        return root.model_copy(update={"rotations": rotations, "kept": kept})
    return root


def _kept(former: tuple[Former, ...], rotation: Rotation) -> tuple[Former, ...]:
    """Returns the former passwords without those that this rotation ends."""
    if rotation.secret is Secret.ALL:
        return ()
    ended = f"app/{rotation.app}/secret_key" if rotation.secret is Secret.KEY else ""
    return tuple(secret for secret in former if secret.purpose != ended)


def _former(contents: Contents, rotation: Rotation, now: datetime, keep: timedelta) -> tuple[Former, ...]:
    """Returns the former keys that are still accepted, with the key that is replaced now first."""
    name = password_purpose(rotation.secret, rotation.app or "")
    ended = Former(purpose=name, password=contents.root.vault().password(name), until=now + keep)
    return (ended, *(former for former in contents.former if now < former.until))
