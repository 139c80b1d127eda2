"""Creates the tables, with 100 users, 50 projects and 5,000 tasks. Does nothing if they exist."""

from datetime import date, timedelta

import django
from django.core.management import call_command
from django.db import connection

USERS, PROJECTS, TASKS, MEMBERS = 100, 50, 5000, 6


def main() -> None:
    django.setup()
    from django.contrib.auth.hashers import make_password
    from django.contrib.auth.models import User

    from tracker.models import Note, Project, Task

    call_command("migrate", verbosity=0)
    if Task._meta.db_table in connection.introspection.table_names():
        return
    with connection.schema_editor() as editor:
        for model in (Project, Task, Note):
            editor.create_model(model)
    names = (f"user{number}" for number in range(USERS))
    users = User.objects.bulk_create(User(username=name, password=make_password(name)) for name in names)
    projects = Project.objects.bulk_create(Project(name=f"Project {number}") for number in range(PROJECTS))
    for number, project in enumerate(projects):
        project.members.set(users[(2 * number + offset) % USERS] for offset in range(MEMBERS))
    Task.objects.bulk_create(
        Task(
            project=projects[number % USERS // 2],
            assignee=users[number % USERS],
            title=f"Review the draft of chapter {number}",
            due=date(2026, 1, 1) + timedelta(days=number % 365),
            is_done=number % 3 == 0,
        )
        for number in range(TASKS)
    )
    connection.cursor().execute("ANALYZE auth_user, tracker_project, tracker_project_members, tracker_task")


if __name__ == "__main__":
    main()
