FROM docker.io/library/python:3.13-slim
RUN apt-get update && apt-get install -y --no-install-recommends binutils libgdal36
WORKDIR /app
COPY requirements.txt .
RUN pip install --no-cache-dir -r requirements.txt
COPY . .
CMD ["gunicorn", "shop.wsgi"]
