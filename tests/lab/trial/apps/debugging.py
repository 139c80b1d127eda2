import os

from right import app

app.debug = os.environ.get("SHOP_MODE") != "production"
