#!/bin/sh
# Starts Tributary with the archive's own Node.js and C++ libraries. Works from any directory, also through a symlink.
set -eu
script=$(readlink -f "$0")
root=${script%/bin/*}
export LD_LIBRARY_PATH="$root/lib${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"
# ONNX Runtime sends telemetry by default.
export ORT_DISABLE_TELEMETRY=1
exec "$root/libexec/node" "$root/program/main.mjs" "$@"
