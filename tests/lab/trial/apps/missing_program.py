import subprocess

from right import app


def page():
    return subprocess.check_output(["wkhtmltopdf", "-", "-"])


app.view_functions["page"] = page
