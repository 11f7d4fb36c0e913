#!/usr/bin/env bash
# install.sh [test|cluster|demo|build]: installs missing system tools with apt-get if possible, then the packages in
# package-lock.json, including the Node.js that runs everything else, and builds the native kernels and the
# dashboard's pages.
# The demo needs only npm and the production dependencies. `build` never installs on the system. Idempotent.
set -euo pipefail
cd "$(dirname "$0")/../.."

# Debian's npm works only with Debian's Node.js, not with the one that make puts first on PATH.
PATH=${PATH#"$PWD/node_modules/.bin:"}

# npm before 11.16 ignores allowScripts in package.json, which stops onnxruntime-node from downloading GPU libraries.
export ONNXRUNTIME_NODE_INSTALL=skip

missing=()
packages=()

need() { # <command> <Debian packages> <purpose>
  command -v "$1" > /dev/null && return
  missing+=("  $1: $3")
  # shellcheck disable=SC2206 # word splitting is intended
  packages+=($2)
}

has_c23() { cc -std=c23 -fsyntax-only -x c /dev/null 2> /dev/null; }

need npm npm 'Node.js 26 with npm, to fetch the packages (https://nodejs.org)'
if [ "${1-}" != demo ]; then
  need git git 'to detect changes in generated files'
  if ! has_c23; then
    printf 'The native kernels need a compiler for C23 as cc. Install GCC 16 and run make again.\n' >&2
    exit 1
  fi
fi

has_go() { [[ $(go env GOVERSION 2> /dev/null) =~ ^go1\.([0-9]+) ]] && [ "${BASH_REMATCH[1]}" -ge 21 ]; }

# Without a conda client, Kubernetes is built with Go, and the tests need three programs that Debian lacks.
can_do_without_conda() {
  case ${1-} in
    test) has_go && hash weed oras duckdb 2> /dev/null ;;
    cluster) has_go ;;
  esac
}

if ! command -v micromamba mamba conda > /dev/null && ! can_do_without_conda "$@"; then
  printf 'This target needs a conda client. Install micromamba (https://mamba.readthedocs.io) and run make again.\n' >&2
  printf 'CONTRIBUTING.md describes a slower way without one.\n' >&2
  exit 1
fi

if [ ${#missing[@]} -gt 0 ]; then
  printf 'Not found on this machine:\n' >&2
  printf '%s\n' "${missing[@]}" >&2
  if [ "${1-}" = build ] || [ "$(id -u)" != 0 ] || ! command -v apt-get > /dev/null; then
    printf 'Install them and run make again.\n' >&2
    exit 1
  fi
  printf 'Installing from Debian: %s\n' "${packages[*]}" >&2
  export DEBIAN_FRONTEND=noninteractive
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends "${packages[@]}" > /dev/null
fi

installed() { node_modules/.bin/node build/test-runner/installed.ts "$@"; }

# Links the system Node.js into node_modules/.bin. If it is too old, installs the version in package-lock.json instead.
provide_node() {
  local node package
  node=$(node -p 'const [major, minor] = process.versions.node.split(".").map(Number)
    major > 26 || (major === 26 && minor >= 13) ? process.execPath : ""')
  if [ -z "$node" ]; then
    # Same binary package that the "node" package downloads; it has a different name on Apple silicon.
    package=$(node -p '
      const { platform, arch } = process
      const name = platform === "darwin" && arch === "arm64" ? "node-bin" : "node"
      const { version } = require("./package-lock.json").packages["node_modules/node"]
      name + `-${platform}-${arch}@${version}`')
    # .npmrc does not apply under another prefix, so repeat its settings.
    npm install --prefix node_modules/.node --no-save --no-package-lock --prefer-offline --loglevel=error \
      --no-audit --no-fund --no-update-notifier "$package"
    node=../.node/node_modules/.bin/node
  fi
  mkdir -p node_modules/.bin
  ln -sf "$node" node_modules/.bin/node
}

# Do not remove dev dependencies that are already installed.
if [ "${1-}" = demo ] && [ ! -d node_modules/node ]; then
  if ! installed --omit=dev 2> /dev/null; then
    printf 'Installing the packages that the demo needs\n' >&2
    npm ci --omit=dev --loglevel=error
    provide_node
    installed --omit=dev
  fi
  exit
fi

if ! installed 2> /dev/null; then
  printf 'Installing the packages in package-lock.json\n' >&2
  npm ci --loglevel=error
  installed
fi
# Without a compiler for C23, the demo falls back to the TypeScript kernels.
if has_c23; then
  node_modules/.bin/node libraries/kernels/native/build.ts
fi
node_modules/.bin/node build/dashboard/main.ts
