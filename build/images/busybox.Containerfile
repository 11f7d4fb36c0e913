# A shell, a web server and a web client for e2e tests of the cluster itself.
FROM scratch
COPY files/ /
ENTRYPOINT ["/bin/busybox"]
