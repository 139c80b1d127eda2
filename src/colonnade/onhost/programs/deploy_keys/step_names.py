"""The names by which a deploy key's requests call steps."""

from __future__ import annotations

from collections.abc import Callable

from colonnade.onhost.steps import (
    app_programs,
    app_survey,
    change_number,
    collect,
    detached,
    events,
    generations,
    https,
    in_use,
    lock,
    migrate,
    old_copies,
    receive_layers,
    release,
    sum_paths,
    unfinished,
    visitor_results,
)

# A request names a step by a verb, which the grant allows or refuses, and an `op`.
NAMES: dict[Callable[..., object], tuple[str, str]] = {
    lock.hold_lock: ("lock", ""),
    change_number.raise_number: ("number", ""),
    events.write_event: ("event", ""),
    app_survey.survey: ("release", "survey"),
    receive_layers.find_unknown_groups: ("release", "unknown"),
    receive_layers.find_missing_files: ("release", "lacking"),
    receive_layers.fill_layer: ("release", "fill"),
    release.add_release: ("release", "place"),
    release.set_links: ("release", "point"),
    release.write_intent: ("release", "intend"),
    release.mark_migrated: ("release", "migrated"),
    release.forget_migration: ("release", "forget_migration"),
    release.add_to_history: ("release", "note"),
    in_use.prune_releases: ("release", "prune"),
    generations.start_workers: ("release", "begin"),
    generations.start_release: ("release", "turn"),
    generations.retire_workers: ("release", "retire"),
    generations.renew_candidate: ("release", "renew"),
    generations.withdraw_candidate: ("release", "withdraw"),
    app_survey.read_states: ("release", "look"),
    app_survey.read_logs: ("release", "why"),
    visitor_results.count_answers: ("release", "answers"),
    migrate.run_migration: ("migrate", ""),
    collect.collect_static: ("collect", "collect"),
    collect.remove_collected: ("collect", "clear"),
    https.request_pages: ("pages", ""),
    # Only for developers.
    unfinished.mark_unfinished: ("restart", "mark"),
    unfinished.mark_finished: ("restart", "unmark"),
    generations.start_process: ("restart", "process"),
    old_copies.kill_units: ("restart", "kill"),
    detached.list_detached: ("detached", "list"),
    detached.stop_detached: ("detached", "stop"),
    app_programs.list_programs: ("status", "programs"),
    visitor_results.read_results: ("status", "results"),
    sum_paths.sum_access_log: ("status", "paths"),
}
