# The store's commands. Each is explained by `make help`; the program behind most of them is cluster-config.

ifneq ($(shell uname -s),Linux)
$(error The store needs Linux, Rust 1.89 and a C++ compiler. On this system, run: docker compose up --build)
endif

# Where cargo builds. Shared by all clones on this machine, so that dependencies are compiled once; CARGO_TARGET_DIR in the
# environment wins.
CARGO_TARGET_DIR ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/catalog-store/target
export CARGO_TARGET_DIR

# `source` compiles RocksDB even where micromamba could install a prebuilt one. What ships or is measured always compiles it.
ROCKSDB ?=
export ROCKSDB
bench growth questions microbench test-systemd test-kubernetes: override ROCKSDB = source

# The layout: a number for cluster-config/config_N.toml or a path. Empty: the one that runs here, else 4.
LAYOUT ?=
NODE ?=
# `yes` has `make up`, `make compose-up` and `make faults` use TLS and tokens.
SECURE ?=
# `no` has `make up` start a new store without the seven books.
EXAMPLES ?=
# Where `make add` and `make replace` have a new replica, if not here: host:port of its two ports.
CLIENT ?=
PEER ?=
# Where `make backup` puts a backup, and which one `make restore` is to begin with.
TO ?= backups
BACKUP ?=
# What `make demo` kills: a catalog, `leader`, or empty for catalog-2 and then the leader.
VICTIM ?=
# How many customers of `make drop` want how many units.
CUSTOMERS ?=
UNITS ?=
# How long `make faults` goes on, from which seed, in episodes of how many seconds (25). How long `make overload` does (60).
MINUTES ?=
SEED ?=
EPISODES ?=
SECONDS ?=
# How many seeds `make simulate` runs; with MINUTES it goes on for so long instead.
SEEDS ?= 100
# Narrows a run: to some tests, one planted bug of `make faults-mutants`, or rows of `make bench` and `make microbench`.
ONLY ?=
# The commit of the release that `make test-upgrade` starts from.
FROM ?= 8f07379
# A folder of built programs, which `make test-systemd` and `make test-kubernetes` then take instead of building them.
PROGRAMS ?=
# How often `make bench` takes each figure (3), for how long (SECONDS, 3), and how often a replica is killed or stopped (20).
ROUNDS ?=
TIMES ?=
# `yes` has `make bench` replace all figures of docs/benchmarks.md; use it with ONLY=page.
DOCS ?=
# `yes` has `make bench` continue its last run.
RESUME ?=
# How large the store becomes that `make growth` measures.
ITEMS ?=
ORDERS ?=
WATCHERS ?=
# How `make microbench` builds: dist, or dev.
PROFILE ?=
# `loadgen` drives by it what wrk would.
DRIVER ?=
# A folder with the programs of another version, which `make bench` then measures too.
BASELINE ?=

# The tag of images; where this machine's clients find the containers' front end (127.0.0.1:35303); `yes` has `make
# compose-down` remove the data too.
TAG ?= local
PUBLISH ?=
VOLUMES ?=

# Freshly built programs of this clone; a running cluster has copies of its own.
BUILT := run/built
INSTALLED := run/bin/cluster-config
CARGO := .ci/build/with-target cargo
layout := $(if $(LAYOUT),-c '$(LAYOUT)')
$(if $(filter-out yes no,$(SECURE)),$(error SECURE is yes or no, not $(SECURE)))
secure := $(if $(filter yes,$(SECURE)),--secure)
$(if $(filter-out yes no,$(EXAMPLES)),$(error EXAMPLES is yes or no, not $(EXAMPLES)))
$(if $(filter-out source,$(ROCKSDB)),$(error ROCKSDB is source or empty, not $(ROCKSDB)))
examples := $(if $(filter no,$(EXAMPLES)),--no-examples)

.DEFAULT_GOAL := help
.PHONY: help up demo drop test test-full test-rules test-upgrade status kill stop restart upgrade backup restore pause resume logs down clean check fix bench growth questions bench-peers microbench faults faults-mutants overload simulate simulation tools build harness browser page images compose-up compose-demo compose-down dist replace add remove

help: ## shows this list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "make %-15s %s\n", $$1, $$2 }' $(firstword $(MAKEFILE_LIST))

up: ## builds, starts the cluster, waits until it serves [LAYOUT=4 SECURE=yes EXAMPLES=no ROCKSDB=source]
	@if [ -x $(INSTALLED) ] && [ -z '$(secure)$(examples)' ]; then \
		$(INSTALLED) $(layout) up --check && exit 0; \
		[ $$? -eq 3 ] || exit 1; \
	fi; \
	$(MAKE) --no-print-directory build && $(BUILT)/cluster-config $(layout) up --from $(BUILT) $(secure) $(examples)

demo: build ## demonstrates a crash and recovery, with timings [VICTIM=catalog-2|leader]
	@$(BUILT)/cluster-config $(layout) demo --from $(BUILT) $(if $(VICTIM),--victim '$(VICTIM)')

drop: build ## demonstrates a limited sale with failing payments and a killed leader [CUSTOMERS=10000 UNITS=500]
	@$(BUILT)/cluster-config $(layout) drop --from $(BUILT) $(if $(CUSTOMERS),--customers '$(CUSTOMERS)') $(if $(UNITS),--units '$(UNITS)')

# What needs a cluster that is here already: never builds.
define installed
	@if [ ! -x $(INSTALLED) ]; then echo 'no cluster here: run make up first' >&2; exit 1; fi
	@$(INSTALLED) $(layout)
endef
define needs_node
	@if [ -z '$(NODE)' ]; then echo 'name a node: make $@ NODE=catalog-2 (or order-1, frontend-1, leader, all)' >&2; exit 1; fi
endef

status: ## shows all nodes: up or down, role, term, applied, lag
	$(installed) status

kill: ## kills a node (SIGKILL); it stays down until make restart [NODE=catalog-2, leader, all]
	$(needs_node)
	$(installed) kill '$(NODE)'

stop: ## stops a node (SIGTERM), after a leader has handed over; it stays down until make restart [NODE=...]
	$(needs_node)
	$(installed) stop '$(NODE)'

restart: ## starts a node on its own data, waits until it has caught up [NODE=...]
	$(needs_node)
	$(installed) restart '$(NODE)'

upgrade: build ## installs this clone's version and restarts the nodes one by one, without downtime
	@$(BUILT)/cluster-config $(layout) restart all --from $(BUILT)

backup: ## backs up everything, without downtime [TO=backups]
	@if [ ! -x run/bin/catalogctl ]; then echo 'no cluster here: run make up first' >&2; exit 1; fi
	@run/bin/catalogctl $(layout) backup '$(TO)/'

restore: build ## stages a backup for the next make up; run make down and make clean first [BACKUP=FILE]
	@if [ -z '$(BACKUP)' ]; then echo 'name a backup: make restore BACKUP=backups/...' >&2; exit 1; fi
	@$(BUILT)/cluster-config $(layout) restore --from $(BUILT) '$(BACKUP)'

pause: ## freezes a node (SIGSTOP) [NODE=...]
	$(needs_node)
	$(installed) pause '$(NODE)'

resume: ## resumes a frozen node (SIGCONT) [NODE=...]
	$(needs_node)
	$(installed) resume '$(NODE)'

at := $(if $(CLIENT),--client '$(CLIENT)') $(if $(PEER),--peer '$(PEER)')

replace: ## replaces a replica whose disk is lost; run it again to resume [NODE=catalog-2]
	$(needs_node)
	$(installed) replace '$(NODE)' $(at)

add: ## adds a replica, on free ports or at CLIENT and PEER; run it again to resume [NODE=... CLIENT=host:port PEER=host:port]
	$(installed) add $(if $(NODE),'$(NODE)') $(at)

remove: ## removes a replica permanently, but keeps its data; a leader hands over first [NODE=catalog-4, leader]
	$(needs_node)
	$(installed) remove '$(NODE)'

logs: ## follows a node's log [NODE=...]
	$(needs_node)
	$(installed) logs '$(NODE)'

# Down and clean are content when there is nothing to do. A clone that only ran tests or the demo has no INSTALLED.
program = $(firstword $(wildcard $(INSTALLED) $(BUILT)/cluster-config))

down: ## stops everything, keeps data
	@if [ ! -x $(INSTALLED) ]; then echo 'nothing is running'; else $(INSTALLED) $(layout) down; fi

clean: ## removes the data of a cluster that is down
	@if [ -z '$(program)' ]; then echo 'nothing to clean'; else $(program) clean; fi

tools:
	@.ci/setup/tools

build: tools
	@.ci/build/programs $(BUILT)

# With what drives fault tests.
harness: tools
	@.ci/build/programs $(BUILT) --harness

tests = AXE_JS='$(AXE_JS)' ONLY='$(ONLY)' .ci/check/tests '$(CURDIR)/$(BUILT)'

test: tools ## runs the tests of the whole product, and ends with a summary [ONLY=part_of_a_name]
	@$(tests) quick

test-full: tools ## runs the other tests, which need root or a second build: hosts, containers, 1.0.0, the simulation [ONLY=...]
	@$(tests) full

test-rules: tools ## runs only the tests of the rules [ONLY=part_of_a_name]
	@$(CARGO) test --locked --quiet -p catalog-rules --lib -- $(ONLY)

test-upgrade: tools ## tests a rolling upgrade from the real programs of an earlier release [FROM=8f07379]
	@$(tests) upgrade '$(FROM)'

.PHONY: test-systemd test-kubernetes
test-systemd: $(if $(PROGRAMS),,build) ## tests the Debian package under a real systemd; needs root [PROGRAMS=FOLDER]
	@tests/deploy/systemd '$(or $(PROGRAMS),$(BUILT))'

test-kubernetes: $(if $(PROGRAMS),,build) ## tests the Helm chart on a real Kubernetes; needs root, Docker and micromamba [PROGRAMS=FOLDER]
	@tests/deploy/kubernetes '$(or $(PROGRAMS),$(BUILT))'

# What the tests of the page need; without it they are skipped by name.
AXE_JS ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/catalog-store/axe.min.js
browser:
	@.ci/setup/browser '$(AXE_JS)' || true

page: tools build browser ## runs only the browser tests; screenshots go to run/page
	@CATALOG_STORE_BIN='$(CURDIR)/$(BUILT)' AXE_JS='$(AXE_JS)' $(CARGO) test --locked --workspace --test page -- --nocapture

check: tools ## checks formatting, lints, imports, documentation and licences; changes nothing
	@cargo fmt --all --check
	@.ci/check/floors
	@.ci/check/lint
	@.ci/check/chart
	@python3 .ci/check/cycles.py
	@.ci/build/mutants
	@$(CARGO) clippy --locked --workspace --all-targets -- -D warnings
	@$(CARGO) clippy --locked -p simulation --features simulation --all-targets -- -D warnings
	@RUSTDOCFLAGS='-D warnings' $(CARGO) doc --locked --workspace --no-deps
	@.ci/check/deny

fix: tools ## formats, and applies what lints suggest
	@cargo fmt --all
	@$(CARGO) clippy --workspace --all-targets --fix --allow-dirty --allow-staged

# Of what runs on this machine itself only the program behind these targets is needed, which has no RocksDB in it.
compose = $(CARGO) run --quiet --locked -p local-cluster -- compose --tag '$(TAG)' $(if $(PUBLISH),--publish '$(PUBLISH)')

images: ## builds the three container images [TAG=local BUILDER=rust:1-bookworm]
	@.ci/setup/engine
	@.ci/build/images '$(TAG)'

compose-up: images ## starts the store in containers, waits until it serves [PUBLISH=127.0.0.1:35303 SECURE=yes]
	@$(compose) up $(secure)

compose-demo: images ## runs make demo in separate containers [VICTIM=catalog-2|leader]
	@$(CARGO) run --quiet --locked -p local-cluster -- demo --compose compose.yaml --tag '$(TAG)' $(if $(VICTIM),--victim '$(VICTIM)')

compose-down: ## stops and removes the containers, keeps their data [VOLUMES=yes removes it]
	@$(compose) down $(if $(VOLUMES),--volumes)

dist: tools ## builds a tarball and a Debian package in run/dist
	@.ci/build/dist

# Runs the rows of $(1), unless ONLY names others. What is measured is built as it ships. Data lies where it outlives a reboot:
# where temporary files are kept in memory, syncing costs nothing.
define measure
	@.ci/build/programs $(BUILT)-dist --bench --profile dist
	@CATALOG_STORE_BIN='$(CURDIR)/$(BUILT)-dist' TMPDIR="$${TMPDIR:-/var/tmp}" \
		$(BUILT)-dist/bench --only '$(or $(ONLY),$(1))' $(if $(ROUNDS),--rounds '$(ROUNDS)') \
		$(if $(SECONDS),--seconds '$(SECONDS)') $(if $(TIMES),--times '$(TIMES)') $(if $(ITEMS),--items '$(ITEMS)') \
		$(if $(ORDERS),--orders '$(ORDERS)') $(if $(WATCHERS),--watchers '$(WATCHERS)') $(if $(RESUME),--resume) \
		$(if $(filter loadgen,$(DRIVER)),--loadgen) $(if $(MINUTES),--minutes '$(MINUTES)') \
		$(if $(BASELINE),--baseline $(if $(filter 1.0.0,$(BASELINE)),"$$(.ci/build/released 819eff5 dist)",'$(BASELINE)')) \
		$(if $(DOCS),--docs docs/benchmarks.md)
endef

bench: tools ## measures the store beside its peers [ROUNDS=3 SECONDS=3 TIMES=20 ONLY=lookup,buy,failover,growth,... DRIVER=loadgen BASELINE=1.0.0|FOLDER DOCS=yes RESUME=yes]
	$(call measure,peers)

bench-peers: tools ## installs the peers of make bench that are missing
	@.ci/setup/peers

growth: tools ## measures the store as it grows [ITEMS=1000000 ORDERS=10000000 WATCHERS=1000 and those of make bench]
	$(call measure,growth)

questions: tools ## measures what caching gains and costs, and what a crash does [those of make bench]
	$(call measure,questions)

# Built as what ships by default; PROFILE=dev is a quick look at what tests run.
microbench: tools ## runs microbenchmarks: apply, codecs, log store, cache [PROFILE=dev ONLY=apply]
	@$(CARGO) bench --locked --profile '$(or $(PROFILE),dist)' -p microbench -- '$(ONLY)'

faults: harness ## injects random faults under load, and checks the history [MINUTES=10 SEED=... EPISODES=... SECONDS=25 SECURE=yes THREADS=4]
	@CATALOG_STORE_BIN='$(CURDIR)/$(BUILT)' $(BUILT)/faults --minutes '$(or $(MINUTES),10)' --seconds '$(or $(SECONDS),25)' \
		$(if $(SEED),--seed '$(SEED)') $(if $(EPISODES),--episodes '$(EPISODES)') $(if $(THREADS),--threads '$(THREADS)') $(secure)

# Built apart, since cargo adds features up within one build: nothing that ships has a simulated network or disk in it.
simulation: tools
	@.ci/build/with-target cargo build --locked -p simulation --features simulation
	@mkdir -p $(BUILT)-simulation && cp "$$CARGO_TARGET_DIR/debug/simulate" $(BUILT)-simulation/.new && mv $(BUILT)-simulation/.new $(BUILT)-simulation/simulate

simulate: simulation ## runs the store in one process, with simulated network, disks and time [SEEDS=100 MINUTES=... SEED=... SECONDS=12]
	@$(BUILT)-simulation/simulate --seeds '$(SEEDS)' $(if $(MINUTES),--minutes '$(MINUTES)') \
		$(if $(SEED),--seed '$(SEED)') $(if $(SECONDS),--seconds '$(SECONDS)')

# One build of a copy of the sources has all broken variants. Its programs have a folder of their own: nothing that is started by
# another target comes from there.
faults-mutants: harness ## plants each bug of tests/mutants, and reports which check finds it [ONLY=dedup-skipped]
	@.ci/build/mutants run/mutants/sources
	@.ci/build/with-target env TARGET_IS_OURS=yes run/mutants/sources/.ci/build/programs '$(CURDIR)/$(BUILT)-mutants'
	@CATALOG_STORE_BIN='$(CURDIR)/$(BUILT)-mutants' RUST_BACKTRACE=0 $(BUILT)/mutants $(if $(ONLY),--only '$(ONLY)')

overload: build ## sends ten times the load that the store can serve, and reports latencies [SECONDS=60]
	@CATALOG_STORE_BIN='$(CURDIR)/$(BUILT)' OVERLOAD_SECONDS='$(or $(SECONDS),60)' \
		$(CARGO) test --locked --quiet -p tests --test faults -- --nocapture overload::
