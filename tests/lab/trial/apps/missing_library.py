import ctypes

from right import app


def page():
    return str(ctypes.CDLL("libvips.so.42"))


app.view_functions["page"] = page
