import os

from right import app

app.config["TOKEN"] = os.environ["PAYMENT_TOKEN"]
