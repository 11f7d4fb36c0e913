# Pod sandbox image for netns clusters: one static binary, built from e2e/tools/pause.
FROM scratch
COPY pause /pause
USER 65535:65535
ENTRYPOINT ["/pause"]
