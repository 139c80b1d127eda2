"""The pages that Rails' scaffold has, too."""

import json

from django.http import JsonResponse
from django.urls import path
from django.views.decorators.csrf import csrf_exempt

from notes.models import Note


@csrf_exempt
def add(request):
    return JsonResponse({"id": Note.add(json.loads(request.body)["text"]).id}, status=201)


def show(request, number):
    note = Note.objects.get(id=number)
    return JsonResponse({"text": note.text, **note.results()})


urlpatterns = [path("healthz", lambda request: JsonResponse({})), path("notes", add), path("notes/<int:number>", show)]
