# Only Python and its driver, so that a deploy has little to read and to send.
FROM localhost/colonnade-test-life AS debian
RUN mkdir -p /small/tmp /small/etc /small/usr/lib /small/usr/lib64 /small/usr/bin \
    && ln -s usr/bin usr/lib usr/lib64 /small \
    && files="/usr/bin/python3 /usr/bin/env /usr/bin/sh /usr/lib/python3.13 /usr/lib/python3/dist-packages" \
    && libraries=$(ldd /usr/bin/python3 $(find $files -name '*.so') | grep -o '/lib[^ :]* (' | tr -d '(' | sort -u) \
    && cp --parents -rL $files $(printf '/usr%s ' $libraries) /small

FROM scratch AS index
COPY --from=debian /small /
COPY index.py /
WORKDIR /data
CMD ["/usr/bin/python3", "/index.py"]

FROM scratch AS app
COPY --from=debian /small /
ENV PATH=/usr/bin
WORKDIR /app
ARG PROGRAM
COPY ledger.py release.json ./
RUN --mount=type=secret,id=BUILD_TOKEN test -s /run/secrets/BUILD_TOKEN && python3 $PROGRAM build collect
