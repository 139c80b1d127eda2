"""Which run has which of the tests that need machines or time. The quick tests are in the gate."""

from __future__ import annotations

import re
from dataclasses import dataclass, replace
from fnmatch import fnmatch
from typing import NamedTuple

from tests.promises.releases import TAKEN_OVER


class Cost(NamedTuple):
    """What an area takes alone on two cores. `scripts/test` prints both numbers after a run."""

    minutes: int
    load: float
    """The mean load of the computer."""


@dataclass(frozen=True)
class Area:
    cost: Cost
    tests: str
    """Files and folders below tests/, in the order in which they run. Neighbours from one folder share its site."""
    sources: str = ""
    """Beginnings of the paths below src/colonnade/ whose change calls for it."""
    case: str = ""
    """Where areas share a file: the parameter of its tests that this area runs."""
    options: tuple[str, ...] = ("-m", "lab or long", "-vv")
    """For pytest."""
    alone: bool = False
    """It has failed beside another area, and passed alone."""

    @property
    def paths(self) -> list[str]:
        return [f"tests/{name}" for name in self.tests.split()]

    def has(self, path: str) -> bool:
        return any(path == own or path.startswith(f"{own}/") for own in self.paths)

    def covers(self, path: str) -> bool:
        """A component's programs count as files of the component too."""
        names = (path, re.sub(r"onhost/programs/(\w+)/", r"components/\1/programs/", path))
        patterns = (f"src/colonnade/{source}*" for source in self.sources.split())
        return self.has(path) or any(fnmatch(name, pattern) for pattern in patterns for name in names)


def _in(folder: str, names: str) -> str:
    return " ".join(f"{folder}/test_{name}.py" for name in names.split()) + " "


GATE = Area(
    Cost(15, 10.1),
    "lab/gate",
    # What every site, or every command, goes through.
    "__init__ errors version model/ spec/ cli/common cli/main cli/output components/__init__ components/shared/ "
    "cli/__init__ cli/apply cli/check cli/deploy cli/explain cli/lab cli/plan cli/releases cli/rollback cli/schema "
    "cli/status apply/__init__ apply/database_notes apply/facts apply/file_diffs apply/plan apply/read apply/scripts "
    "apply/side_effects onhost/__init__ onhost/steps/apply onhost/steps/content onhost/steps/lock "
    "onhost/steps/site_identity observe/site_identity "
    "onhost/steps/plan_steps onhost/steps/probe onhost/steps/patroni_probe "
    "onhost/steps/compiled_programs "
    "onhost/steps/read.py onhost/steps/replace_files onhost/lib/ onhost/steps/__init__ onhost/programs/__init__ "
    "operations/__init__ operations/deploy/__init__ operations/deploy/*/__init__ "
    "operations/opening operations/operator operations/scripts operations/selection operations/session "
    "operations/commands operations/own_addresses operations/site_state operations/status",
)

UPGRADE = Area(
    Cost(13, 8.5),
    "lab/upgrade",
    "upgrade model/upgrade onhost/lib/document_versions onhost/lib/manifest model/document_versions",
)

ENDPOINTS = "components/local_proxy/files/etc/colonnade/endpoints"
ADMISSION_RULES = ("admission", "overload-rule", "queue-rule", "slot-rule", "pages", "slowdown")

ALWAYS = ("slow", "ten-servers")
"""CI runs these areas after each change."""

AREAS = {
    "advice": Area(
        Cost(6, 3.9),
        _in("advice", "database etcd_full on_servers"),
        "components/patroni/diagnostics components/databases/analyze components/databases/programs/analyze",
    ),
    "alerts": Area(
        Cost(22, 2.1),
        _in("lab/guestbook", "doctor alerts"),
        "components/*/diagnostics components/exporters components/slo observe/doctor cli/doctor "
        "components/shared/lost_server",
    ),
    "apps": Area(
        Cost(17, 4.8),
        _in("lab", "day_to_day open_connections"),
        "components/app components/pgbouncer observe cli/exec cli/logs cli/psql cli/run_once cli/trace "
        "onhost/steps/run_attached onhost/steps/search_journal model/step_programs operations/deploy/run_command",
    ),
    "backups": Area(
        Cost(18, 5.5),
        _in("lab/backups", "beside rehearsal damage restore"),
        "components/pgbackrest operations/backup operations/restore operations/rehearse operations/database_servers "
        "cli/backup cli/restore",
    ),
    "balancing": Area(
        Cost(9, 9.3),
        _in("lab/guestbook", "addresses health_checks replicas slow_balancer access_log connection_pool")
        + _in("lab/guestbook", "deploy reboot patch"),
        "components/haproxy components/nginx components/local_proxy apply/drain "
        "operations/deploy/gates/ operations/deploy/record/step_back onhost/steps/https "
        "operations/drain cli/drain onhost/steps/drains onhost/steps/release onhost/steps/worker "
        "operations/deploy/deploy.py operations/deploy/releases operations/deploy/rollback "
        "operations/deploy/preflight operations/deploy/record/fleet_state operations/deploy/servers/roll "
        "operations/deploy/servers/server_ components/shared/generations components/shared/haproxy "
        "operations/patch/order",
    ),
    "bare": Area(
        Cost(16, 5.1),
        "lab/bare " + _in("lab", "cloud_images interrupted install app_packages"),
        "onhost/steps/packages apply/preflight remote onhost/steps/connect onhost/steps/listen onhost/steps/preflight "
        "onhost/steps/units "
        "onhost/steps/waiting */app_packages.py onhost/steps/access_lease apply/access_changes apply/confirm_access "
        "onhost/programs/app/mask_services components/app/*package_services",
    ),
    "browsers": Area(
        Cost(27, 11.2),
        "lab/browsers",
        "init/stacks/node_",
    ),
    "buckets": Area(
        Cost(23, 6.5),
        _in("lab/backups", "total_loss") + _in("lab", "uploads_in_bucket going_live earlier_bucket"),
        "operations/backup/*bucket operations/readiness operations/try_alerts onhost/lib/*bucket onhost/steps/*bucket "
        "operations/restore/from_bucket operations/backup/recovery_sheet operations/deploy/saved/kept_ cli/alerts "
        "onhost/steps/try_receivers operations/lab_bucket lab/bucket lab/s3_server observe/shared_bucket "
        "onhost/lib/versions operations/restore/earlier_bucket",
    ),
    "capacity": Area(
        Cost(9, 3.9), _in("lab", "capacity"), "drill/capacity lab/quota onhost/steps/usage components/slo/capacity"
    ),
    "certificates": Area(
        Cost(10, 2.1), _in("lab/certificates", "orders renewals outages"), "components/public_certificates"
    ),
    "ci": Area(
        Cost(6, 1.4),
        _in("lab", "deploy_key"),
        "components/deploy_keys onhost/programs/deploy_keys operations/deploy/access/*key model/deploy_key "
        "onhost/steps/release "
        "operations/deploy/access/connect operations/deploy/access/build_targets",
    ),
    "custom-domains": Area(
        Cost(6, 4.8),
        "lab/custom_domains",
        "components/custom_domains model/custom_domains onhost/programs/public_certificates/account "
        "onhost/programs/public_certificates/certificate",
    ),
    "damage": Area(
        Cost(7, 3.8),
        _in("operations/backup", "bad_pages archive_alerts lost_repository aged_archive")
        + _in("lab/backups", "full_disks"),
        "components/ballast components/reserved_blocks onhost/programs/pgbackrest/backup.py "
        "onhost/programs/pgbackrest/watch operations/backup/making operations/make_room "
        "onhost/programs/pgbackrest/damage onhost/programs/pgbackrest/segment_map onhost/lib/repository "
        "onhost/lib/wal_archive",
    ),
    "copies": Area(
        Cost(8, 3.8),
        _in("operations/dumps", "other_machine whole_dumps whole_follow vacuum_alerts postgresql_18")
        + _in("lab/backups", "dumps old_transactions"),
        "onhost/programs/databases/read_dump components/databases/alerts operations/dumps cli/db",
    ),
    "corruption": Area(
        Cost(9, 5.7),
        _in("daemons", "corruption") + _in("lab/healing", "corruption"),
        "components/patroni/corruption onhost/programs/patroni/corruption onhost/programs/patroni/pages "
        "onhost/programs/patroni/copy_anew onhost/programs/patroni/rewind",
    ),
    "dashboard": Area(
        Cost(3, 4.5),
        _in("lab", "dashboard"),
        "components/dashboard observe/dashboard observe/html cli/dashboard onhost/steps/watch",
    ),
    "defaults": Area(
        Cost(13, 7.0),
        "lab/defaults",
        f"components/local_proxy/relay {ENDPOINTS}/relay upgrade/plain_requests upgrade/scripts/*relay",
    ),
    "detached": Area(
        Cost(3, 2.2),
        _in("lab", "detached"),
        "cli/exec cli/output/detached */detached onhost/steps/in_use onhost/steps/transient",
    ),
    "developers": Area(
        Cost(7, 3.5),
        _in("lab", "developer"),
        "*/developer */removed_developers remote/own_keys onhost/steps/live_command "
        "onhost/programs/deploy_keys/deploy_key",
    ),
    "direct": Area(
        Cost(15, 4.0),
        _in("lab/sessions", "direct"),
        "components/shared/postgres/direct components/local_proxy/*steer",
    ),
    "disasters": Area(
        Cost(17, 2.8),
        _in("lab/disasters", "recover"),
        "operations/recover operations/visit onhost/programs/etcd/join apply/markers cli/recover",
    ),
    "drills": Area(
        Cost(17, 9.7),
        _in("lab/guestbook", "faults undoing workloads drills") + _in("lab", "zones"),
        "drill cli/drill onhost/steps/drill_files onhost/steps/fault onhost/steps/relay */*/*/zones.py",
    ),
    "edge": Area(
        Cost(8, 9.5),
        _in("golden", "edge_rules page_cache private_apps sticky static_files") + _in("lab", "edge"),
        "spec/edge components/haproxy/edge_rules components/haproxy/files/etc/haproxy/rules components/haproxy/logins "
        "components/haproxy/own_requests components/local_proxy/*private model/private_apps "
        "components/haproxy/*page?cache components/local_proxy/files/etc/colonnade/endpoints/page-versions",
        alone=True,
    ),
    "extensions": Area(
        Cost(10, 3.4),
        _in("daemons", "valkey valkey_writes lost_clients") + _in("lab/extensions", "extensions valkey"),
        "components/databases components/shared/postgres/extensions components/valkey/files */patch/extensions "
        "onhost/programs/valkey onhost/lib/valkey onhost/steps/cache_hand_over onhost/programs/databases/lost_clients "
        f"{ENDPOINTS}/caches {ENDPOINTS}/valkey- {ENDPOINTS}/write-barrier",
    ),
    "failover": Area(
        Cost(10, 8.1),
        _in("lab/guestbook", "watching site fast_failover"),
        "components/patroni components/valkey apply/execute apply/steps operations/apply apply/safety "
        "apply/unit_changes apply/first_start components/alertmanager",
    ),
    "finishing": Area(
        Cost(4, 1.7),
        _in("lab/finishing", "finishing") + _in("components", "job_runs"),
        "onhost/programs/app/stop onhost/programs/app/run_job onhost/programs/app/kill_timer "
        "onhost/programs/app/*-run components/app/*old?copies onhost/steps/old_copies "
        "operations/deploy/servers/old_copies operations/deploy/kill_old onhost/steps/schedules",
    ),
    "generated": Area(Cost(4, 1.3), _in("generated", "designs daemons"), "design spec/tables components/*/options.py"),
    "growing": Area(
        Cost(9, 2.4), _in("lab", "one_server"), "apply/markers apply/preconditions operations/dumps/copy_data"
    ),
    "generations": Area(
        Cost(10, 1.6),
        _in("lab/generations", "settings background"),
        "apply/generations cli/restart cli/maintenance operations/maintenance operations/deploy/restart "
        "operations/deploy/gates/process_gate onhost/steps/app_ onhost/steps/background onhost/steps/generations "
        "onhost/steps/in_use onhost/steps/pausing "
        "components/app/alerts components/app/background components/app/probes components/app/job_metrics "
        "components/app/settings",
    ),
    "healing": Area(
        Cost(18, 3.0),
        _in("lab/healing", "replicas copies archive"),
        "onhost/programs/patroni/received_wal "
        "onhost/programs/patroni/heal onhost/programs/patroni/progress onhost/programs/pgbackrest/push_wal "
        "onhost/programs/patroni/member onhost/programs/patroni/stalls",
    ),
    "images": Area(
        Cost(12, 6.4),
        _in("lab", "images guestbook_image"),
        "build/image build/layer onhost/steps/*layers onhost/steps/file_lists operations/deploy/files/send_release",
    ),
    "builds": Area(
        Cost(9, 4.1),
        _in("lab", "foreign_images container_engines"),
        "build/container build/build_ build/dockerignore",
    ),
    "interruptions": Area(
        Cost(5, 1.2),
        _in("lab/generations", "interruptions"),
        "onhost/steps/candidates onhost/lib/own_program onhost/steps/unfinished observe/unfinished_changes "
        "operations/deploy/servers/leases onhost/lib/transient_units",
    ),
    "interruptions-model": Area(
        Cost(12, 2.0),
        _in("operations/deploy", "interruptions absences"),
        "onhost/lib/generation onhost/steps/generation operations/deploy/servers/rollout onhost/lib/live_record "
        "operations/deploy/record/history operations/deploy/record/record_lines "
        "operations/deploy/saved/release_terms "
        "operations/deploy/record/change_numbers onhost/steps/change_number",
    ),
    "leases": Area(Cost(1, 3.8), _in("components", "lease"), "onhost/programs/app/*lease"),
    "life-apps": Area(Cost(15, 5.3), _in("lab/life", "apps")),
    "life-data": Area(
        Cost(12, 1.9), _in("operations/uploads", "mounts") + _in("lab/life", "data"), "operations/opening"
    ),
    "life-resets": Area(
        Cost(10, 5.2),
        _in("lab/life", "resets resets_of_three"),
        "operations/restore/new_archive operations/restore/one_app",
    ),
    "life-servers": Area(Cost(18, 3.0), _in("lab/life", "servers")),
    "lua": Area(
        Cost(5, 2.2),
        "lua",
        "components/local_proxy/files/etc/colonnade/endpoints/*.lua components/local_proxy/session_logins "
        "onhost/programs/app/colonnade_ onhost/programs/app/watch onhost/programs/app/read_scoreboard "
        "components/local_proxy/scripts",
    ),
    "machines": Area(
        Cost(6, 13.9),
        _in("golden", "accepted awkward_text") + _in("lab", "machines reboot_and_down disk firewall thirty_machines"),
        "lab/ components/nftables components/base design",
    ),
    "members": Area(Cost(9, 2.3), _in("lab/scaling", "databases"), "apply/decommission apply/members"),
    "migrations": Area(
        Cost(9, 5.4),
        _in("operations/deploy/migrations", "guard") + _in("lab/sessions", "migrations"),
        "operations/deploy/migrations/migration onhost/steps/migrate components/app/*migration",
    ),
    "model": Area(
        Cost(4, 1.0),
        _in("failover_model", "every_order elections reads") + _in("components", "mover"),
        "onhost/programs/patroni/failover.py onhost/programs/patroni/election",
    ),
    "networks": Area(
        Cost(11, 4.5),
        _in("daemons", "haproxy_watch") + _in("lab", "networks mover"),
        "components/keepalived spec/checks/networks operations/try_mover onhost/lib/threads",
    ),
    "kernel": Area(
        Cost(5, 1.4),
        "lab/kernel",
        "components/base/__init__ components/shared/kernel_limits onhost/lib/slices onhost/lib/database_volume "
        "onhost/programs/patroni/volume components/patroni/programs/postgres apply/preflight/volumes",
    ),
    "limits": Area(
        Cost(2, 2.5),
        _in("lab", "small_server"),
        "components/shared/sizing components/shared/postgres/memory design/limits design/memory_budget",
    ),
    "next-debian": Area(
        Cost(25, 10.0),
        _in("lab/standby", "next_debian"),
        "operations/standby/upgrade operations/standby/conversion onhost/programs/pgbackrest/convert "
        "onhost/programs/pgbackrest/followed_version apply/debian_versions operations/old_systems",
    ),
    "nextjs": Area(Cost(3, 5.0), "lab/nextjs", "init/stacks/node_ init/stacks/build_variables"),
    "observing": Area(
        Cost(7, 1.7),
        _in("lab/observing", "app_metrics slow events forwarding") + _in("golden", "forwarding"),
        "components/app_metrics components/events components/forwarding components/statements "
        "components/patroni/tuning */top operations/opening/run_record observe/*/sources/prometheus_events "
        "onhost/steps/sum_paths",
    ),
    "outages": Area(
        Cost(20, 1.8),
        _in("lab/outages", "runtimes long_work healthy_traffic survival repairs drills"),
        "observe/front_pages observe/refusals components/shared/concurrency "
        "observe/app_outages observe/visitors observe/connections */status_report onhost/steps/visitor_results "
        "components/patroni/scripts/integer-keys operations/deploy/servers/free_connections "
        "drill/*overload drill/fault/flood "
        "operations/deploy/servers/scripts onhost/programs/app/abandoned_ onhost/programs/app/worker_ "
        "onhost/programs/databases/*connection onhost/programs/databases/long_work onhost/programs/databases/watch_ "
        + " ".join(f"{ENDPOINTS}/{name}" for name in ADMISSION_RULES),
        alone=True,
    ),
    "own-python": Area(
        Cost(3, 1.5),
        _in("lab", "own_python"),
        "build/interpreter build/conda_forge build/pythons "
        "operations/effective_settings operations/old_python onhost/steps/bytecode onhost/steps/collect",
    ),
    "patch": Area(
        Cost(13, 4.8),
        _in("lab/trio", "patch"),
        "operations/patch cli/patch onhost/steps/needs_restart onhost/steps/updates",
    ),
    "placement": Area(
        Cost(11, 3.6),
        _in("lab/placement", "processes disk") + _in("components", "disks"),
        "components/disks onhost/programs/disks components/app/*once "
        "onhost/programs/app/*lease */placement.py model/app_disks",
    ),
    "patience": Area(Cost(15, 2.2), "lab/patience", "components/shared/timeouts lab/rough drill/undisturbed"),
    "power": Area(
        Cost(13, 7.3),
        _in("lab/disasters", "power_cuts restore"),
        "onhost/programs/patroni/replay operations/opening/unfinished_restore operations/restore/restore.py "
        "remote/marks operations/restore/closing operations/caches onhost/steps/cached_keys",
    ),
    "programs": Area(Cost(20, 7.2), "lab/programs", "components/databases onhost/programs/databases/apply_roles"),
    "promotion": Area(
        Cost(24, 4.8),
        _in("daemons", "etcd_member promotion resets elections unconfirmed_commits pool query_watch tools sockets")
        + _in("lab/healing", "hang_detector failover former_primary")
        + _in("lab", "hang_detector_disk"),
        "onhost/programs/patroni/election onhost/programs/patroni/forks onhost/programs/patroni/stalls "
        "onhost/programs/patroni/before_promotion onhost/lib/patroni onhost/lib/etcd onhost/lib/https "
        "onhost/programs/patroni/on_role_change onhost/programs/patroni/reload_tags onhost/programs/patroni/reset "
        "onhost/programs/patroni/forget onhost/steps/patroni_keys "
        "onhost/programs/patroni/hang_detector onhost/programs/patroni/rewind "
        "onhost/programs/patroni/commit_probe onhost/programs/patroni/launcher onhost/programs/etcd/crashes "
        "onhost/programs/pgbouncer/reconnect onhost/programs/patroni/stamps onhost/lib/sessions",
    ),
    "reads": Area(
        Cost(12, 9.0),
        "lab/reads",
        "components/positions components/local_proxy/files/etc/colonnade/endpoints/barrier drill/*/reads.py",
    ),
    "recipes": Area(
        Cost(9, 6.8),
        _in("build", "bundle mistakes") + _in("apps", "recipes") + _in("lab", "recipes compose_readings"),
        "build/ init cli/init",
    ),
    "recipes-queues": Area(
        Cost(12, 7.8),
        _in("lab/queues", "libraries"),
        "init/translate/processes components/app/process_index onhost/programs/app/watch_processes "
        "onhost/programs/app/primary_changes onhost/programs/app/replace_process onhost/programs/app/state_folder "
        "drill/checker/work drill/workload/app_work observe/stuck_work",
    ),
    "recipes-uploads": Area(
        Cost(10, 5.5),
        _in("lab", "recipes_with_uploads"),
        "build/static_files onhost/steps/collect onhost/lib/opened_files "
        "operations/deploy/files/collect_static "
        "operations/deploy/files/kept_output",
    ),
    "recovery": Area(
        Cost(9, 2.7),
        _in("operations/recover", "new_etcd replay patroni") + _in("lab/disasters", "recover_from_bucket"),
        "operations/recover components/etcd/hashes onhost/steps/etcd_hashes onhost/steps/replay_wal "
        "onhost/steps/new_etcd onhost/steps/fetch_archived onhost/steps/list_archived onhost/lib/wal",
    ),
    "renaming": Area(
        Cost(6, 1.7), "lab/renaming", "apply/stored_data */delete_data operations/unused_data spec/checks/app_names"
    ),
    "restores": Area(
        Cost(6, 1.8),
        _in("operations/restore", "programs"),
        "onhost/steps/choose_backup onhost/programs/pgbackrest operations/backup/server_programs",
    ),
    "restores-resets": Area(
        Cost(9, 4.2),
        _in("operations/restore", "reset_disk last_copy one_app conversion timescale") + _in("daemons", "replacement"),
        "onhost/programs/pgbackrest onhost/lib/void_backups onhost/steps/kept_data operations/dumps/*exact "
        "operations/dumps/dump_entries operations/dumps/carry_over operations/sequences onhost/steps/offline_sql",
    ),
    "rules": Area(
        Cost(6, 2.6),
        _in("golden", "rules receivers ntfy test_alert"),
        "components/*/alerts.py components/prometheus */alertmanager/ntfy",
    ),
    "scaling": Area(
        Cost(9, 3.7),
        _in("lab/scaling", "scaling"),
        "apply/decommission apply/new_servers spec/scaling operations/scale operations/maintenance "
        "cli/maintenance cli/scale",
    ),
    "secrets": Area(
        Cost(9, 4.4),
        _in("lab", "rotation intruder"),
        "spec/secrets components/tls operations/rotat cli/rotate cli/secrets onhost/steps/processes_with_passwords",
    ),
    "sessions": Area(
        Cost(3, 8.5),
        _in("lab/sessions", "sessions pools top"),
        "components/local_proxy/*login components/shared/postgres/c components/patroni/diagnostics/pooling",
    ),
    "settings": Area(
        Cost(12, 4.9),
        _in("lab/healing", "settings full_cache"),
        "onhost/programs/patroni/apply_dynamic onhost/programs/valkey/find_primary",
    ),
    "slow": Area(
        Cost(6, 3.0),
        "",
        options=("-m", "(slow or browser) and not lab and not long", "-n", "auto", "--dist", "worksteal"),
    ),
    "sql-access": Area(
        Cost(6, 2.8),
        _in("lab/sql_access", "one_server three_servers"),
        "operations/sql_access cli/db_access model/readers components/*/readers.py components/databases/programs/grant",
    ),
    "standby": Area(
        Cost(26, 10.6),
        _in("lab/standby", "operations"),
        "components/standby apply/standby design/standby observe/standby operations/serving_site onhost/steps/follower "
        "onhost/lib/standby_ onhost/programs/standby/standby_ components/shared/standby_",
    ),
    "standby-roles": Area(
        Cost(14, 2.6),
        _in("operations/standby", "every_fault") + _in("lab/standby", "separate_roles three_members"),
        "onhost/programs/standby/role operations/standby/take_over operations/standby/decide onhost/steps/server_role",
    ),
    "takeover-faults": Area(Cost(6, 1.9), _in("lab/standby", "worst_days"), "operations/standby onhost/lib/bucket"),
    "takeovers": Area(
        Cost(12, 2.7),
        _in("lab/standby", "takeovers"),
        "operations/standby cli/standby onhost/steps/takeover_ onhost/programs/pgbackrest/follow "
        "components/*/partner "
        "operations/deploy/saved/release_copies",
    ),
    "ten-servers": Area(Cost(15, 7.2), _in("lab/ten_servers", "apply http deploy failures rotation django")),
    "trio": Area(
        Cost(23, 7.5),
        _in("lab/trio", "site addresses etcd_restart memory_limit ports timeline releases"),
        "components/etcd onhost/programs/etcd design/ports operations/deploy/visitors/ onhost/steps/visitor_ "
        "components/local_proxy/*record?watch onhost/programs/app/watch_record onhost/programs/app/missed "
        "onhost/steps/held",
    ),
    "try": Area(
        Cost(7, 2.9),
        _in("lab/trial", "facts rounds on_host image"),
        "trial cli/trial cli/output/trial onhost/steps/trace_unit onhost/steps/trial_server lab/image",
    ),
    "sudo": Area(
        Cost(11, 3.9),
        "lab/other_computer",
        "lab/sudo lab/root_process lab/requirements lab/network lab/apt_sources spec/state_owner trial/machine",
    ),
    "tutorial": Area(Cost(10, 9.3), _in("lab", "tutorial first_server")),
    **{f"upgrade-{commit[:7]}": replace(UPGRADE, case=commit[:7]) for commit in TAKEN_OVER},
    "uploads": Area(
        Cost(8, 5.1),
        _in("lab/trio", "uploads uploads_failures"),
        "components/uploads onhost/steps/uploads operations/uploads apply/send_program cli/uploads "
        "onhost/steps/install_program "
        "operations/deploy/files/fetch_programs",
    ),
    "week": Area(
        Cost(3, 3.8),
        _in("lab", "week"),
        "*/events.py */operators.py */operator_access operations/remove_operator remote/command_event "
        "onhost/steps/logins "
        "onhost/lib/ssh_keys cli/common/recorded_commands spec/secrets/departures spec/secrets/merge",
    ),
}
