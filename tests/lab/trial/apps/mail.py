import smtplib

from right import app


def page():
    return str(smtplib.SMTP("smtp.example.com", 2525, timeout=5))


app.view_functions["page"] = page
