# `make help` lists the commands. Most of them run the program cluster-config.

ifneq ($(shell uname -s),Linux)
$(error The store needs Linux, Rust 1.89 and a C++ compiler. On this system, run: docker compose up --build)
endif

# All clones on this machine share cargo's target folder, so that dependencies are compiled once. The environment can override it.
CARGO_TARGET_DIR ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/catalog-store/target
export CARGO_TARGET_DIR

# `source` compiles RocksDB even where micromamba could install a prebuilt one. Release builds always compile it.
ROCKSDB ?=
export ROCKSDB
growth questions microbench test-systemd test-kubernetes: override ROCKSDB = source
ifneq ($(ONLY) $(PROFILE),width dev)
bench: override ROCKSDB = source
endif

# A number for cluster-config/config_N.toml, or a path. Default: the layout that is running, or else 4.
LAYOUT ?=
NODE ?=
# SECURE=yes turns on TLS and tokens for `make up`, `make compose-up` and `make faults`.
SECURE ?=
# EXAMPLES=no starts a new store without the seven example books.
EXAMPLES ?=
# The two addresses (host:port) of the new replica in `make add` and `make replace`. Default: free ports on this machine.
CLIENT ?=
PEER ?=
# The folder that `make backup` writes to, and the file that `make restore` reads.
TO ?= backups
BACKUP ?=
# FORCE=yes has `make rescue` go on although acknowledged orders may be lost.
FORCE ?=
# The replica that `make demo` kills: a name or `leader`. Default: catalog-2, then the leader.
VICTIM ?=
# The size of the sale in `make drop`.
CUSTOMERS ?=
UNITS ?=
# For `make faults`: its duration, first seed, number of episodes, and seconds per episode (25). SECONDS is also the duration of
# `make overload` (60).
MINUTES ?=
SEED ?=
EPISODES ?=
SECONDS ?=
# A failing history that `make fuzz-rules` has kept. Without it, that target runs for MINUTES.
INPUT ?=
# The number of seeds that `make simulate` runs, unless MINUTES is set.
SEEDS ?= 100
# STEADY=yes simulates only faults that must cause no election.
STEADY ?=
# SICK=yes gives `make faults` and `make simulate` only episodes in which a machine is unwell for 30 seconds.
SICK ?=
# The round trip between the machines of `make faults`, in milliseconds; or the only one of `make bench ONLY=zones`.
ROUND_TRIP ?=
# Selects tests by name, one planted bug of `make faults-mutants`, or rows of `make bench` and `make microbench`.
ONLY ?=
# One part of `make test-full`: long, hosts or simulation.
SUITE ?=
# Some stages of `make release-check`, separated by spaces, to run even if they have passed.
STAGES ?=
# The commit of the release that `make test-upgrade` starts from: 04c470fa for 1.2.0. Default: the newest release.
FROM ?=
# A folder of built programs, for `make test-systemd` and `make test-kubernetes`. Default: build them.
PROGRAMS ?=
# For `make bench`: samples per figure (3, or 9 for ONLY=page), each of SECONDS (3), and the number of failovers (20).
ROUNDS ?=
TIMES ?=
# DOCS=yes replaces the figures in docs/benchmarks.md, and the README's picture. Use it with `make bench ONLY=page` and `ONLY=width`.
DOCS ?=
# RESUME=yes continues the last run of `make bench`.
RESUME ?=
# The final size of the store in `make growth`.
ITEMS ?=
ORDERS ?=
WATCHERS ?=
# Some rows of `make bench ONLY=width`, separated by commas. SEED changes its data.
ROWS ?=
is_width = $(filter width,$(ONLY))
# The cargo profile of `make cost`, `make microbench` and `make bench ONLY=width`: dist (default) or dev.
PROFILE ?=
# The profile of the programs that are measured. Only counts, not times, can be compared between development builds.
measured := dist
cost: measured := $(or $(PROFILE),dist)
bench: measured := $(or $(and $(is_width),$(PROFILE)),dist)
# DRIVER=loadgen uses our load generator instead of wrk and h2load.
DRIVER ?=
# Another version for `make bench` and `make cost` to compare with: a release such as 1.4.0, or a folder with its programs.
BASELINE ?=
baseline_commit = $(shell .ci/build/releases | awk '$$2 == "$(BASELINE)" { print $$1 }')
baseline_programs = $(if $(baseline_commit),"$$(.ci/build/released $(baseline_commit) $(measured:dev=like-dev))",'$(BASELINE)')

# The tag of the container images.
TAG ?= local
# The address at which the containers' front end is published (127.0.0.1:35303). Beyond loopback, it needs SECURE=yes.
PUBLISH ?=
# VOLUMES=yes makes `make compose-down` remove the data too.
VOLUMES ?=

# This clone's latest build. A running cluster has its own copies in run/bin.
BUILT := run/built
INSTALLED := run/bin/cluster-config
CARGO := .ci/build/with-target cargo
layout := $(if $(LAYOUT),-c '$(LAYOUT)')
$(if $(filter-out yes no,$(SECURE)),$(error SECURE is yes or no, not $(SECURE)))
secure := $(if $(filter yes,$(SECURE)),--secure)
$(if $(filter-out yes no,$(EXAMPLES)),$(error EXAMPLES is yes or no, not $(EXAMPLES)))
$(if $(filter-out source,$(ROCKSDB)),$(error ROCKSDB is source or empty, not $(ROCKSDB)))
$(if $(filter-out long hosts simulation,$(SUITE))$(word 2,$(SUITE)),$(error SUITE is long, hosts or simulation, not $(SUITE)))
$(if $(and $(filter cost $(if $(is_width),bench),$(MAKECMDGOALS)),$(filter-out dist dev,$(PROFILE))),$(error PROFILE is dist or dev, not $(PROFILE)))
$(if $(filter-out yes no,$(FORCE)),$(error FORCE is yes or no, not $(FORCE)))
$(if $(filter-out yes no,$(VOLUMES)),$(error VOLUMES is yes or no, not $(VOLUMES)))
force := $(if $(filter yes,$(FORCE)),--force)
sick := $(if $(filter yes,$(SICK)),--sick)
examples := $(if $(filter no,$(EXAMPLES)),--no-examples)

.DEFAULT_GOAL := help
.PHONY: help up demo drop test test-full test-rules test-upgrade status kill stop restart upgrade backup restore rescue pause resume logs down clean check fix bench cost growth questions bench-peers microbench faults faults-mutants overload simulate simulation tools build harness browser page images compose-up compose-demo compose-down dist replace add remove

# A line that begins with `##@` names the group of the targets below it. Lines with the same name form one group.
help:
	@awk -F ':.*## ' '/^##@ / { group = substr($$0, 5); if (!(group in text)) order[++count] = group; text[group] = text[group] "" } \
		/^[a-z-]+:.*## / { text[group] = text[group] sprintf("  make %-15s %s\n", $$1, $$2) } \
		END { for (at = 1; at <= count; at++) printf "%s:\n%s\n", order[at], text[order[at]] }' $(firstword $(MAKEFILE_LIST))
	@echo 'Options are in brackets, as in: make kill NODE=leader. The manual begins at docs/index.md.'

##@ Run a cluster on this machine
up: ## builds, starts the cluster, waits until it serves [LAYOUT=4 SECURE=yes EXAMPLES=no ROCKSDB=source]
	@if [ -x $(INSTALLED) ] && [ -z '$(secure)$(examples)' ]; then \
		$(INSTALLED) $(layout) up --check && exit 0; \
		[ $$? -eq 3 ] || exit 1; \
	fi; \
	$(MAKE) --no-print-directory build && $(BUILT)/cluster-config $(layout) up --from $(BUILT) $(secure) $(examples)

##@ Try failures
demo: build ## demonstrates a crash and recovery, with timings [VICTIM=catalog-2|leader]
	@$(BUILT)/cluster-config $(layout) demo --from $(BUILT) $(if $(VICTIM),--victim '$(VICTIM)')

drop: build ## demonstrates a limited sale with failing payments and a killed leader [CUSTOMERS=10000 UNITS=500]
	@$(BUILT)/cluster-config $(layout) drop --from $(BUILT) $(if $(CUSTOMERS),--customers '$(CUSTOMERS)') $(if $(UNITS),--units '$(UNITS)')

# For commands on an existing cluster. They never build.
define installed
	@if [ ! -x $(INSTALLED) ]; then echo 'no cluster here: run make up first' >&2; exit 1; fi
	@$(INSTALLED) $(layout)
endef
define needs_node
	@if [ -z '$(NODE)' ]; then echo 'name a node: make $@ NODE=catalog-2 (or order-1, frontend-1, leader, all)' >&2; exit 1; fi
endef

##@ Run a cluster on this machine
status: ## shows all nodes: up or down, role, term, applied, lag
	$(installed) status

##@ Try failures
kill: ## kills a node (SIGKILL); it stays down until make restart [NODE=catalog-2, leader, all]
	$(needs_node)
	$(installed) kill '$(NODE)'

stop: ## stops a node (SIGTERM), after a leader has handed over; it stays down until make restart [NODE=...]
	$(needs_node)
	$(installed) stop '$(NODE)'

##@ Run a cluster on this machine
restart: ## starts a node on its own data, waits until it has caught up [NODE=...]
	$(needs_node)
	$(installed) restart '$(NODE)'

upgrade: build ## installs this clone's version and restarts the nodes one by one, without downtime
	@$(BUILT)/cluster-config $(layout) restart all --from $(BUILT)

##@ Back up and restore
backup: ## backs up everything, without downtime [TO=backups]
	@if [ ! -x run/bin/catalogctl ]; then echo 'no cluster here: run make up first' >&2; exit 1; fi
	@run/bin/catalogctl $(layout) backup '$(TO)/'

restore: build ## prepares a backup, which the next make up restores; first run make down, and move run/catalog-* aside [BACKUP=FILE]
	@if [ -z '$(BACKUP)' ]; then echo 'name a backup: make restore BACKUP=backups/...' >&2; exit 1; fi
	@$(BUILT)/cluster-config $(layout) restore --from $(BUILT) '$(BACKUP)'

rescue: ## makes the store sell again after its replicas have halted, or most disks are lost; run it again to resume [FORCE=yes]
	$(installed) rescue $(force)

##@ Try failures
pause: ## freezes a node (SIGSTOP) [NODE=...]
	$(needs_node)
	$(installed) pause '$(NODE)'

resume: ## resumes a frozen node (SIGCONT) [NODE=...]
	$(needs_node)
	$(installed) resume '$(NODE)'

at := $(if $(CLIENT),--client '$(CLIENT)') $(if $(PEER),--peer '$(PEER)')

##@ Change the replicas
replace: ## replaces a replica whose disk is lost; run it again to resume [NODE=catalog-2]
	$(needs_node)
	$(installed) replace '$(NODE)' $(at)

add: ## adds a replica, on free ports or at CLIENT and PEER; run it again to resume [NODE=... CLIENT=host:port PEER=host:port]
	$(installed) add $(if $(NODE),'$(NODE)') $(at)

remove: ## removes a replica permanently, but keeps its data; a leader hands over first [NODE=catalog-4, leader]
	$(needs_node)
	$(installed) remove '$(NODE)'

##@ Run a cluster on this machine
logs: ## follows a node's log [NODE=...]
	$(needs_node)
	$(installed) logs '$(NODE)'

# `down` and `clean` succeed if nothing is running. A clone that has only run tests or the demo has no INSTALLED.
program = $(firstword $(wildcard $(INSTALLED) $(BUILT)/cluster-config))

down: ## stops everything, keeps data
	@if [ ! -x $(INSTALLED) ]; then echo 'nothing is running'; else $(INSTALLED) $(layout) down; fi

clean: ## moves the data and logs of a cluster that is down to run/before.TIME, so that make up starts a new store
	@if [ -z '$(program)' ]; then echo 'nothing to clean'; else $(program) clean; fi

tools:
	@.ci/setup/tools

build: tools
	@.ci/build/programs $(BUILT)

# The programs, and the fault injector.
harness: tools
	@.ci/build/programs $(BUILT) --harness

tests = AXE_JS='$(AXE_JS)' ONLY='$(ONLY)' .ci/check/tests '$(CURDIR)/$(BUILT)'

##@ Test and check
test: tools ## runs the quick tests of the whole product, and ends with a summary [ONLY=part_of_a_name]
	@$(tests) quick

test-full: tools ## runs the other tests: long fault and browser suites, hosts, containers, released programs, the simulation [SUITE=long|hosts|simulation ONLY=...]
	@$(tests) $(or $(SUITE),full)

test-rules: tools ## runs only the tests of the rules [ONLY=part_of_a_name]
	@$(CARGO) test --locked --quiet -p catalog-rules --lib -- $(ONLY)

test-upgrade: tools ## tests rolling upgrades from the real programs of the newest release, or the upgrade from 1.2.0 [FROM=04c470fa]
	@$(tests) upgrade '$(FROM)'

.PHONY: test-arm64 test-systemd test-kubernetes release-check
test-arm64: tools ## cross-builds the programs for arm64, and tests them under qemu-user; needs x86-64 and micromamba [ONLY=part_of_a_name]
	@$(tests) arm64

test-systemd: $(if $(PROGRAMS),,build) ## tests the Debian package under a real systemd; needs root and micromamba [PROGRAMS=FOLDER ONLY=units,by-hand,go-live,one-machine,access,recovery,rescue,upgrade,verdict SEED=1]
	@ONLY='$(ONLY)' SEED='$(SEED)' tests/suites/deploy/systemd '$(or $(PROGRAMS),$(BUILT))'

test-kubernetes: $(if $(PROGRAMS),,build) ## tests the Helm chart on a real Kubernetes; needs root, Docker and micromamba [PROGRAMS=FOLDER]
	@tests/suites/deploy/kubernetes '$(or $(PROGRAMS),$(BUILT))'

# Installs what the browser tests need. If that fails, they report themselves as skipped.
AXE_JS ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/catalog-store/axe.min.js
browser:
	@.ci/setup/browser '$(AXE_JS)' || true

page: tools build browser ## runs only the browser tests; screenshots go to run/page
	@CATALOG_STORE_BIN='$(CURDIR)/$(BUILT)' AXE_JS='$(AXE_JS)' TESTS_PICTURES=yes $(CARGO) test --locked --workspace --test page -- --nocapture

check: tools ## checks formatting, lints, imports, documentation and licences; changes nothing
	@cargo fmt --all --check
	@python3 .ci/check/imports.py
	@.ci/check/lint
	@.ci/check/chart
	@.ci/check/workflows
	@python3 .ci/check/comments.py
	@python3 .ci/check/target_names.py
	@python3 .ci/check/features.py
	@.ci/check/adoption
	@.ci/build/mutants
	@$(CARGO) clippy --locked --workspace --all-targets -- -D warnings
	@$(CARGO) clippy --locked -p simulation --features simulation --all-targets -- -D warnings
	@RUSTDOCFLAGS='-D warnings' $(CARGO) doc --locked --workspace --no-deps
	@.ci/check/deny

release-check: ## runs all that must pass before a release, for hours; run it again to resume [STAGES='dist package' or --status]
	@.ci/release/check $(STAGES)

fix: tools ## formats the code, and applies Clippy's suggestions
	@cargo fmt --all
	@python3 .ci/check/comments.py --fix
	@$(CARGO) clippy --workspace --all-targets --fix --allow-dirty --allow-staged

# The servers run in containers, so these targets build only cluster-config on the host.
compose = $(CARGO) run --quiet --locked -p cluster-config -- compose --tag '$(TAG)' $(if $(PUBLISH),--publish '$(PUBLISH)')

##@ Containers and packages
images: ## builds the container images: one for each server, and one with all programs [TAG=local BUILDER=rust:1-bookworm]
	@.ci/setup/engine
	@.ci/build/images '$(TAG)'

compose-up: images ## starts the store in containers, waits until it serves [PUBLISH=127.0.0.1:35303 SECURE=yes]
	@$(compose) up $(secure)

compose-demo: images ## runs make demo in separate containers [VICTIM=catalog-2|leader]
	@$(CARGO) run --quiet --locked -p cluster-config -- demo --compose compose.yaml --tag '$(TAG)' $(if $(VICTIM),--victim '$(VICTIM)')

compose-down: ## stops and removes the containers, keeps their data [VOLUMES=yes removes it]
	@$(compose) down $(if $(filter yes,$(VOLUMES)),--volumes)

dist: tools ## builds all files of a release in run/dist: tarball, Debian package, wheels, JavaScript package, image
	@.ci/build/dist

# Measures the programs with the rows $(1), unless ONLY names others. Data goes to /var/tmp, because /tmp may be in memory,
# where syncing costs nothing.
define measure
	@.ci/build/programs $(BUILT)-$(measured) --bench --profile $(measured)
	@CATALOG_STORE_BIN='$(CURDIR)/$(BUILT)-$(measured)' TMPDIR="$${TMPDIR:-/var/tmp}" \
		$(BUILT)-$(measured)/bench --only '$(or $(ONLY),$(1))' $(if $(ROUNDS),--rounds '$(ROUNDS)') \
		$(if $(SECONDS),--seconds '$(SECONDS)') $(if $(TIMES),--times '$(TIMES)') $(if $(ITEMS),--items '$(ITEMS)') \
		$(if $(ORDERS),--orders '$(ORDERS)') $(if $(WATCHERS),--watchers '$(WATCHERS)') $(if $(RESUME),--resume) \
		$(if $(filter loadgen,$(DRIVER)),--loadgen) $(if $(ROUND_TRIP),--round-trip '$(ROUND_TRIP)') \
		$(if $(BASELINE),--baseline $(baseline_programs)) $(if $(DOCS),--docs docs/benchmarks.md)
endef

width = tests/tools/width/run $(if $(SEED),--seed '$(SEED)') $(if $(ROWS),--rows '$(ROWS)')
# The baseline may lack a feature, so its failed rows are no failure of this target.
define measure_width
	@.ci/build/programs $(BUILT)-$(measured) --profile $(measured)
	$(if $(BASELINE),@rm -f run/bench/width-baseline.json; $(width) $(baseline_programs) --json run/bench/width-baseline.json || test -f run/bench/width-baseline.json)
	@$(width) $(BUILT)-$(measured) --json run/bench/width.json $(if $(DOCS),--docs docs/benchmarks.md)
	$(if $(BASELINE),@$(width) --show run/bench/width-baseline.json run/bench/width.json)
endef

##@ Measure
bench: tools ## measures the store beside its peers, or with ONLY=width each feature [ROUNDS=3 SECONDS=3 TIMES=20 ONLY=lookup,buy,failover,growth,... DRIVER=loadgen BASELINE=1.4.0|FOLDER DOCS=yes RESUME=yes]
	$(if $(is_width),$(measure_width),$(call measure,peers))

cost: tools ## counts the instructions, allocations, system calls, context switches and rows of one order [BASELINE=1.4.0|FOLDER PROFILE=dev]
	$(call measure,cost)

bench-peers: tools ## installs the peers of make bench that are missing
	@.ci/setup/peers

growth: tools ## measures the store as it grows [ITEMS=1000000 ORDERS=10000000 WATCHERS=1000, options of make bench]
	$(call measure,growth)

questions: tools ## measures the gain and cost of caching, and the effect of a crash [options of make bench]
	$(call measure,questions)

microbench: tools ## runs microbenchmarks: apply, codecs, log store, cache [PROFILE=dev ONLY=apply]
	@$(CARGO) bench --locked --profile '$(or $(PROFILE),dist)' -p microbench -- '$(ONLY)'

##@ Test under faults and load
faults: harness ## injects random faults under load, and checks the history [MINUTES=10 SEED=... EPISODES=... SECONDS=25 SECURE=yes SICK=yes THREADS=4 ROUND_TRIP=20]
	@command -v minio >/dev/null || .ci/setup/conda minio >/dev/null || echo 'the episodes with S3 are skipped' >&2
	@CATALOG_STORE_BIN='$(CURDIR)/$(BUILT)' $(BUILT)/faults --archive --minutes '$(or $(MINUTES),10)' --seconds '$(or $(SECONDS),25)' \
		$(if $(SEED),--seed '$(SEED)') $(if $(EPISODES),--episodes '$(EPISODES)') $(if $(THREADS),--threads '$(THREADS)') $(secure) $(sick) \
		$(if $(ROUND_TRIP),--round-trip '$(ROUND_TRIP)')

# A separate build, because cargo unifies features: the real programs must not contain the simulated network and disk.
simulation: tools
	@.ci/build/with-target cargo build --locked -p simulation --features simulation
	@mkdir -p $(BUILT)-simulation && cp "$$CARGO_TARGET_DIR/debug/simulate" $(BUILT)-simulation/.new && mv $(BUILT)-simulation/.new $(BUILT)-simulation/simulate

simulate: simulation ## runs the store in one process, with simulated network, disks and time [SEEDS=100 MINUTES=... SEED=... SECONDS=12 STEADY=yes SICK=yes]
	@$(BUILT)-simulation/simulate --seeds '$(SEEDS)' $(if $(MINUTES),--minutes '$(MINUTES)') \
		$(if $(SEED),--seed '$(SEED)') $(if $(SECONDS),--seconds '$(SECONDS)') $(if $(filter yes,$(STEADY)),--steady) $(sick)

# One build of a patched copy of the sources contains all planted bugs. Its programs get their own folder, which no other target uses.
faults-mutants: harness ## plants each bug of tests/tools/mutants, and reports which check finds it [ONLY=dedup-skipped]
	@.ci/build/mutants run/mutants/sources
	@.ci/build/with-target run/mutants/sources/.ci/build/programs '$(CURDIR)/$(BUILT)-mutants'
	@$(CARGO) build --locked --manifest-path run/mutants/sources/Cargo.toml -p simulation --features simulation
	@mv "$$CARGO_TARGET_DIR/debug/simulate" $(BUILT)-mutants/
	@CATALOG_STORE_BIN='$(CURDIR)/$(BUILT)-mutants' CARGO_BUILD_RUSTC_WRAPPER='$(CURDIR)/.ci/build/rustc' RUST_BACKTRACE=0 \
		.ci/build/with-target $(BUILT)/mutants $(if $(ONLY),--only '$(ONLY)')

.PHONY: fuzz-rules
fuzz-rules: tools ## looks for a log that makes the rules panic, or replays one [MINUTES=10 INPUT=FILE]
	@$(if $(INPUT),RULES_HISTORY='$(abspath $(INPUT))' $(CARGO) test --locked --quiet -p catalog-rules --lib -- \
		--ignored the_given_history_plays,tests/tools/fuzzing/rules '$(or $(MINUTES),10)')

overload: build ## sends ten times the load that the store can serve, and reports latencies [SECONDS=60]
	@CATALOG_STORE_BIN='$(CURDIR)/$(BUILT)' OVERLOAD_SECONDS='$(or $(SECONDS),60)' \
		$(CARGO) test --locked --quiet -p tests --test faults -- --nocapture overload::
