"""Users work on tasks in projects, and keep notes."""

from django.contrib.auth.models import User
from django.db import models


class Project(models.Model):
    name = models.CharField(max_length=100)
    members = models.ManyToManyField(User)


class Task(models.Model):
    project = models.ForeignKey(Project, models.CASCADE)
    assignee = models.ForeignKey(User, models.CASCADE)
    title = models.CharField(max_length=200)
    due = models.DateField()
    is_done = models.BooleanField()


class Note(models.Model):
    author = models.ForeignKey(User, models.CASCADE, db_index=False)
    text = models.TextField()
    written = models.DateTimeField(auto_now_add=True)

    class Meta:
        indexes = [models.Index(fields=["author", "-id"], name="latest_notes")]
