from flask import request
from right import app

app.view_functions["upload"] = lambda: request.files["file"].save("/tmp/picture.png") or "stored"
