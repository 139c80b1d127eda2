"""What a rotation says: what it does to the site, its steps, how to go on."""

from __future__ import annotations

from pathlib import Path

from colonnade.components.public_certificates.api import CertificateOptions
from colonnade.errors import Exit, UserError
from colonnade.model.custom_domains import apps_with_custom_domains
from colonnade.model.site import Site
from colonnade.model.vault import Vault
from colonnade.spec.secrets.contents import KeyChoice, Rotation, Secret
from colonnade.spec.secrets.former_keys import has_generated_key, is_renewable

NAMES = {
    Secret.DATABASE: "the database password of {}",
    Secret.CACHE: "the cache password of {}",
    Secret.KEY: "the SECRET_KEY of {}",
    Secret.CA: "the site's CA",
    Secret.ALL: "all secrets",
}
STEPS = {
    "accept": "1/3 daemons accept the new secrets too",
    "use": "2/3 clients use the new secrets",
    "revoke": "3/3 the old secrets are revoked",
}
# Workers read the former key from SECRET_KEY_FALLBACKS, so two steps are enough.
KEY_STEPS = {
    "accept": "1/2 workers accept the new key too",
    "revoke": "2/2 workers use the new key, and accept the former one for two weeks",
}
DONE = "rotated {}; commit the secrets file, other copies of it are refused from now on"

WORKERS = "The workers of {} restart, one server after the other."
ONCE = "Running programs, such as jobs, may finish first; --now does not wait for them."
LEAKED = "Running programs, such as jobs, lose their connections."
FALLBACKS = (
    "The former key is in SECRET_KEY_FALLBACKS for two weeks. An app that does not read this variable logs its "
    "visitors out."
)
LOGGED_OUT = "The former key is revoked immediately: visitors of {} are logged out."
STORED = "Data that is encrypted with the former key needs that key: `colonnade secrets list` shows it as FORMER_…."
KEPT = "The SECRET_KEY of {} stays. Whoever knows that key can forge sessions."
CERTIFICATES = (
    "Every daemon gets new certificates. Those that read them only when they start restart, server by server."
)
TRUST = "Browsers and programs that trust the old CA alone fail from step 2 on. From step 1 on both CAs are in {}"
ACME_ACCOUNT = "The site gets a new account at its CA. If the CA's `eab` is for one use, as Google's is, set a new one."
CUSTOM_DOMAINS = "Custom domains get new keys afterwards, 80 names in an hour. Add no load balancer meanwhile."
VALUES = "Only you can renew these, where they come from, and then with `colonnade secrets set`: {}"


def require_key_choice(site: Site, choice: KeyChoice | None, command: str) -> KeyChoice:
    """Returns the choice. Raises UserError if it is missing: only the operator knows what the apps do with the key."""
    apps = " and ".join(app.spec_name for app in site.apps if has_generated_key(app))
    if choice or not apps:
        return choice or KeyChoice.REPLACE
    problem = f"say what happens to the SECRET_KEY of {apps}; nothing was changed"
    detail = (
        "replace: nobody can forge sessions with the former key, but an app cannot read what it has encrypted with it\n"
        "keep: for an app that encrypts stored data with the key, until you have encrypted that data anew"
    )
    hint = f"{command} --secret-key replace, or --secret-key keep"
    raise UserError("--secret-key", problem, hint, detail=detail, exit_code=Exit.USAGE)


def name(rotation: Rotation) -> str:
    """Returns the name of what the rotation replaces, for messages."""
    return NAMES[rotation.secret].format(rotation.app)


def command(rotation: Rotation) -> str:
    """Returns the command line that continues the rotation."""
    return " ".join(filter(None, ("colonnade secrets rotate", rotation.secret, rotation.app)))


def step(rotation: Rotation, now: bool) -> str:
    """Describe the step that begins."""
    texts = {**STEPS, **KEY_STEPS} if rotation.secret is Secret.KEY and not now else STEPS
    return texts[rotation.step]


def effect(site: Site, rotation: Rotation, vault: Vault, ca_path: Path, now: bool) -> str:
    """Describe what the rotation does to the site, for the confirmation."""
    apps = " and ".join(app.name for app in site.apps) if rotation.secret is Secret.ALL else rotation.app or ""
    lines = [f"This replaces {name(rotation)}. The site serves meanwhile."]
    if rotation.secret is not Secret.CA and apps:
        lines.append(WORKERS.format(apps))
    if rotation.secret in (Secret.CA, Secret.ALL):
        lines += [CERTIFICATES, TRUST.format(ca_path)]
    if rotation.secret is Secret.KEY:
        lines += [LOGGED_OUT.format(apps) if now else FALLBACKS, STORED]
    elif rotation.secret is not Secret.CA:
        lines.append(LEAKED if now else ONCE)
    if rotation.secret is Secret.ALL:
        if keyed := " and ".join(app.name for app in site.apps if has_generated_key(app)):
            is_kept = rotation.secret_key is KeyChoice.KEEP
            lines += [KEPT.format(keyed)] if is_kept else [LOGGED_OUT.format(keyed), STORED]
        if site.option(CertificateOptions).eab:
            lines.append(ACME_ACCOUNT)
        if apps_with_custom_domains(site) and site.option(CertificateOptions).directory:
            lines.append(CUSTOM_DOMAINS)
        if names := ", ".join(key for key, _ in vault.values if is_renewable(key)):
            lines.append(VALUES.format(names))
    return "\n".join(lines)
