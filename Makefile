# Entry point for all development tasks; see `make help`. Everything runs on the Node.js that npm installs into node_modules.
SHELL := bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory
export PATH := $(CURDIR)/node_modules/.bin:$(PATH)

# T limits a target to a directory or a file: make test T=operator/kube, make lint T=libraries/federation/wire.
T ?=
FOLDERS := $(wildcard libraries crds hub operator edge-agent site-agent cli charts build e2e examples bench)
GENERATED := version additions crds wire chart cli openapi
LINTS := rules types imports unused format python
CHECKS := $(LINTS:%=lint-%) $(GENERATED:%=verify-%)
SUITES := node build/test-runner/main.ts $(if $(T),--path $(T))
# Each further checker repeats a part of the work, which costs processor time and memory.
TSC := tsc --checkers 1
# T may list files that these tools ignore or cannot parse.
OXLINT := oxlint --no-error-on-unmatched-pattern
OXFMT := oxfmt --no-error-on-unmatched-pattern

DEMO := .tributary/demo

##@ Run it
demo: deps-demo ## Train and serve a federated model on this machine, without a cluster (about a minute)
	@rm -rf $(DEMO)
	node cli/main.ts new traffic $(DEMO)
	node cli/main.ts run $(DEMO)

demo-city: deps-demo ## Run the smart city on this machine until Ctrl-C: sensors, training, signals, twins and a live map
	@rm -rf $(DEMO)-city
	node cli/main.ts new city $(DEMO)-city
	node cli/main.ts run $(DEMO)-city --allow-programs

demo-cluster: deps-cluster ## Start a real cluster, install Tributary, then train and serve a model on the edge nodes
	node e2e/demo/main.ts

demo-city-cluster: deps-cluster ## Run the smart city on that cluster until Ctrl-C
	node e2e/demo/city/main.ts

up: deps-cluster ## Start the cluster (without a conda client, the first run builds Kubernetes)
	node e2e/cluster/main.ts up

status: deps ## Show the cluster status
	node e2e/cluster/main.ts status

down: deps ## Stop the cluster and remove all its resources
	node e2e/cluster/main.ts down

##@ Test it
test: deps-test ## Run all checks, and all tests except the *.slow.* files [T=path runs every file there]
	@$(SUITES) $(CHECKS:%=--check %) --skip-slow

test-all: deps-test ## Run all checks and all unit, loopback, cluster and e2e tests, as before a release [T=path]
	@$(SUITES) $(CHECKS:%=--check %)

test-changed: deps-cluster ## Run the checks and the nearest tests that the changes since a commit can affect [SINCE=HEAD] [MINUTES=4]
	@$(SUITES) $(CHECKS:%=--check %) --since '$(or $(SINCE),HEAD)' --minutes '$(or $(MINUTES),4)'

test-unit: deps ## Run the unit and loopback tests, which need no cluster [T=path]
	@$(SUITES) unit loopback

test-cluster: deps-cluster ## Run the tests against a real kube-apiserver [T=path]
	@$(SUITES) cluster

test-e2e: deps-cluster ## Run the e2e tests on a real cluster with edge nodes [T=path]
	@$(SUITES) e2e

bench: deps-cluster ## Run the benchmarks, including comparisons with other systems, and write docs/reference/performance.md [T=bench/one]
	node e2e/cluster/main.ts tools --for apiserver
	node bench/main.ts $(T)

faults: deps-cluster ## Run the fault-injection suites and write docs/reference/reliability.md [T=e2e/faults/one]
	node e2e/cluster/main.ts tools --for apiserver
	vitest run --project oracle --passWithNoTests $(T)
	node e2e/faults/main.ts $(T)

fuzz: deps ## Check gradients of random nodes of every operator family, and the .tflite reader (takes minutes) [CASES=10000] [SEED=1] [FAMILY=pools]
	node libraries/training/testing/main.ts $(or $(CASES),10000) $(or $(SEED),1) $(if $(FAMILY),'$(FAMILY)')
	$(if $(FAMILY),,node libraries/training/tflite/testing/main.ts $(or $(CASES),10000) $(or $(SEED),1))

##@ Change it
presubmit: test-changed ## Run the checks and tests that must pass before a commit

lint: $(LINTS:%=lint-%) ## Check types, lint rules, import boundaries, dead code and formatting [T=path limits lint rules and formatting]

lint-types: deps
	$(TSC)
	$(TSC) --project cli/libraries/dashboard/web
	$(TSC) --project examples/city/app/web

lint-rules: deps
	$(OXLINT) $(or $(T),.)

lint-imports: deps
	depcruise --config .dependency-cruiser.mjs $(FOLDERS)

lint-unused: deps
	knip

lint-python: deps
	node e2e/python-lint/main.ts

lint-format: deps
	$(OXFMT) --check $(or $(T),.)

fmt: deps ## Format the code and apply automatic lint fixes [T=path]
	$(OXFMT) --write $(or $(T),.)
	$(OXLINT) --fix $(or $(T),.)

generate: $(GENERATED:%=generate-%) ## Regenerate all generated files

verify: $(GENERATED:%=verify-%) ## Fail if a generated file is out of date

generate-version: deps
	node build/release/version.ts

generate-additions: deps
	node e2e/compatibility/surface/additions.ts

generate-crds: deps
	node crds/generate.ts

generate-wire: deps
	buf generate --template libraries/federation/wire/buf.gen.yaml

generate-chart: deps
	node charts/main.ts

generate-cli: deps
	node cli/reference/main.ts

generate-openapi: deps
	node build/openapi/main.ts
	oxfmt docs/reference/twins.openapi.json

verify-%: deps
	node build/test-runner/verify.ts $*

##@ Build it
build: deps ## Bundle the operator, the edge agent and the tributary CLI into dist/
	node build/images/bundle.ts

package: deps-build ## Build the self-contained npm package of the tributary CLI into dist/
	node build/release/main.ts package

release: deps-build ## Build the release into dist/release: chart, images, CLI, device archives, krew manifest and SBOM [RELEASE_URL=https://host/path]
	node build/release/main.ts

publish: deps-build ## Build the release and push its images and chart: REGISTRY=host/path [CA_FILE=ca.pem] [PLAIN_HTTP=1] [FROM=dist/release]
	@node build/release/publish/main.ts --registry='$(REGISTRY)' --ca-file='$(CA_FILE)' --plain-http='$(PLAIN_HTTP)' --from='$(FROM)'

images: deps ## Build both container images for this machine's cluster
	node build/images/build.ts

deps: ## Install dependencies (other targets do this automatically)
	@build/test-runner/install.sh

deps-test:
	@build/test-runner/install.sh $(if $(T),cluster,test)

deps-cluster:
	@build/test-runner/install.sh cluster

deps-build:
	@build/test-runner/install.sh build

deps-demo:
	@build/test-runner/install.sh demo

clean: ## Remove build and test output, but keep the cluster tools (.tributary)
	rm -rf dist coverage cli/libraries/dashboard/assets .tributary/test-results libraries/kernels/native/*.node "$${TMPDIR:-/tmp}/tributary-compile-cache"

help: ## Print this help
	@awk 'BEGIN { FS = ":.*## " } \
	  /^##@ / { printf "\n%s\n", substr($$0, 5) } \
	  /^[a-z0-9-]+:.*## / { printf "  make %-18s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

.PHONY: $(shell awk -F: '/^[a-z0-9-]+:/ { print $$1 }' Makefile)
