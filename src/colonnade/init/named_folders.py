"""Folders and files that a project mounts, makes, writes or wants copied. The site has only those of the spec."""

from __future__ import annotations

import re
from pathlib import PurePosixPath

from colonnade.init import shared_questions
from colonnade.init.account import Risk
from colonnade.init.found_app import FoundApp
from colonnade.init.project_texts import ProjectTexts
from colonnade.init.volumes import OF_RELEASE

MOUNT = re.compile(
    r"""(?m)(?:(?:^[ \t#]*-|[ \t]-v|--volume)[ \t=]+["']?[\w./~${}()<>"-]+:(?!//)|mountPath: *|--mount \S*target=)"""
    r"""(/[\w.][\w./-]*)(?=["'\s:,]|$)"""
)
OF_SERVICE = re.compile(
    r"/(var/lib/(postgres|mysql|redis)|var/run|etc/(nginx|caddy|traefik|letsencrypt|localtime|timezone|ssl)|bitnami"
    r"|docker-entrypoint|usr/share/nginx|tmp$|dev/)"
)
WRITE = re.compile(
    r"\b(?:[mM]kdir(?:Sync|All|_p!?)?|makedirs|create_dir_all|createDirectories|[wW]riteFile(?:Sync)?|createWriteStream"
    r"|os\.Create|File(?:\.write!?|\.cp!?|::create)|file_put_contents|move_uploaded_file|write_(?:text|bytes))[( ]"
    r"|\b(?:diskStorage|SaveUploadedFile)\(|\bBundle\([^()]*\boutput=|\bstorage :file\b|\bhas_attached_file\b"
    r"""|\bopen\([^()\n]+, *["'][wa]b?["']"""
)
"""Calls that write, and those that make a library write uploads or assets."""
SETTINGS_FILE = re.compile(r"\w\.(toml|ya?ml|json|ini|conf|cfg|py)$")
MOUNTED_FILE = "the project mounts this file, and the site does not. Does the app need it in the release?"
OF_VARIABLES = re.compile(r"(^|[/.])env([.-](example|sample|template|dist))?$")
"""A template whose variables are asked one by one."""


def ask_about_folders(app: FoundApp, texts: ProjectTexts) -> None:
    known = {entry.name.rstrip("/") for entry in app.account.entries if entry.kind in ("volume", "file")}
    for source, text in texts.instructions.items():
        for folder in (folder.rstrip("/") for folder in MOUNT.findall(text)):
            is_kept = app.uploads and folder.endswith(f"/{app.uploads.lstrip('/')}")
            if not (folder in known or is_kept or OF_SERVICE.match(folder) or _is_of_release(folder)):
                known.add(folder)
                question = MOUNTED_FILE if SETTINGS_FILE.search(folder) else shared_questions.FOLDER
                app.account.declare("volume", folder, source).ask(question, Risk.FAILURE)
    for source, text in texts.served.items():
        if "X-Accel-Redirect" in text and "/-/uploads/" not in text:
            question = "nginx sends only files below /-/uploads/. Can the app name that, or send its files itself?"
            app.account.declare("setting", "X-Accel-Redirect", source).ask(question, Risk.FAILURE)
    for source in (source for source in texts.templates if source not in known and not OF_VARIABLES.search(source)):
        question = "it is a template, and the site has no copy. Does the app need one in the release, or variables?"
        app.account.declare("file", source, source).ask(question, Risk.FAILURE if ".py" in source else Risk.REVIEW)
    named = {entry.source for entry in app.account.questions if entry.kind == "volume"}
    for source, text in texts.served.items():
        if source not in named and WRITE.search(text):
            app.account.declare("volume", source, source).ask(shared_questions.FOLDER, Risk.FAILURE)


def _is_of_release(folder: str) -> bool:
    return bool(OF_RELEASE.fullmatch(PurePosixPath(folder).name))
