FROM scratch
COPY busybox-pool /bin/busybox
RUN ["/bin/busybox", "--install", "-s", "/bin"]
WORKDIR /app
COPY . .
ENTRYPOINT ["./start.sh"]
