"""The pages and their addresses."""

from collections.abc import Callable

from django.contrib.auth.decorators import login_required
from django.contrib.auth.models import User
from django.contrib.auth.views import LoginView
from django.db import connection
from django.db.models import Count
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect, render
from django.urls import path
from django.views.decorators.cache import cache_control
from django.views.decorators.http import require_POST

from tracker.models import Note, Project, Task

View = Callable[[HttpRequest], HttpResponse]


def count_queries(view: View) -> View:
    """Returns a middleware that tells the benchmark how many queries a request has made."""

    def counted(request: HttpRequest) -> HttpResponse:
        queries = []

        def execute(run: Callable[..., object], sql: str, *arguments: object) -> object:
            queries.append(sql)
            return run(sql, *arguments)

        with connection.execute_wrapper(execute):
            response = view(request)
        response["X-Queries"] = len(queries)
        return response

    return counted


@login_required
def overview(request: HttpRequest) -> HttpResponse:
    return _render_overview(request, request.user)


@cache_control(public=True, max_age=3600)
def public_overview(request: HttpRequest, name: str) -> HttpResponse:
    """Shows a user's overview to visitors without a login."""
    return _render_overview(request, User.objects.get(username=name))


def _render_overview(request: HttpRequest, user: User) -> HttpResponse:
    """Makes nine queries. The tenth has loaded the user."""
    projects = list(Project.objects.filter(members=user).order_by("name"))
    project, tasks = projects[0], Task.objects.filter(assignee=user)
    context = {
        "owner": user,
        "projects": projects,
        "open_tasks": tasks.filter(is_done=False).select_related("project").order_by("due")[:15],
        "done_tasks": tasks.filter(is_done=True).order_by("-due")[:5],
        "open_count": tasks.filter(is_done=False).count(),
        "project": project,
        "project_count": project.task_set.count(),
        "next_task": project.task_set.filter(is_done=False).order_by("due").first(),
        "progress": project.task_set.values("is_done").annotate(count=Count("id")).order_by("is_done"),
        "members": User.objects.filter(project=project).order_by("username"),
        "notes": Note.objects.filter(author=user).order_by("-id")[:5],
    }
    return render(request, "overview.html", context)


@login_required
@require_POST
def add_note(request: HttpRequest) -> HttpResponse:
    Note.objects.create(author=request.user, text=request.POST["text"])
    return redirect("/")


urlpatterns = [
    path("", overview),
    path("users/<name>", public_overview),
    path("notes", add_note),
    path("login", LoginView.as_view(template_name="login.html")),
    path("healthz", lambda request: HttpResponse("ok\n")),
]
