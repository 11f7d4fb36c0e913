# Pod sandbox image for netns clusters: one static binary, built from pause.c.
FROM scratch
COPY pause /pause
USER 65535:65535
ENTRYPOINT ["/pause"]
