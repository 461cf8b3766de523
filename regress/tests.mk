# The targets that test.  Makefile.in includes this file.
#
#   make check [G=groups]   regress/run, built in check/; installs nothing
#   make coverage [G=groups]    the lines of each folder that those tests reach
#   make unit [T=raft]      regress/unit/*_test.c and *.t
#   make tap [T=040]        regress/t/*.t whose name begins with T
#   make torture [MINUTES=10] [SEED=n] [NODES=3] [MODE=auto|required|preferred|async]
#                           faults at random on three real nodes
#   make marathon [N=100]    one failover after the other, each has to heal
#   make rewinds [RUNS=50]   random rewinds, each compared with its source
#   make sim [T=name]       regress/sim: programs with a main(), and *.t
#   make sim SEED=n [NODES=n]   one seed, with its whole trace
#   make sim RUNS=n [NODES=n] [FROM=n]   so many seeds, on all cores
#                           SITES=1, OPERATOR=1 and MACHINES=1 choose other
#                           kinds of run
#   make pairs [P=pattern] [STRIDE=n]
#                           each operation or fault at each step of another
#   make mutants [M=name]   every rule of the core switched off, one by one
#   make fuzz [F=wire] [S=600]
#                           regress/fuzz/*_fuzz.c, S seconds (5) each
#   make replay             the corpora alone, without clang
#   make corpus             what the fuzzers begin with, and new fixtures
#   make sanitize           unit, sim and the corpora with sanitizers
#   make bench              what the programs of regress/bench need
#   make purity             src/core calls nothing but memory and strings
#   make lint [FILES=...]   the linters on new files, or on these
#   make format             clang-format on the C files that the lint checks
#   PROVEFLAGS=-v shows every test.

PROVE		= prove
PROVEFLAGS	= -j2 --timer
ALL_LIBS	= $(AGENT_LIBS) $(IMAGE_LIBS) $(PROVISION_LIBS)

SIM		:= $(call sources,regress/sim)
HELPERS		:= $(call sources,regress/t)
BENCHES		:= $(call sources,regress/bench)
MAINS		+= $(call mains,$(SIM))
BACKUP_TESTS	= backup_catalog_test backup_corruption_test \
		  backup_clone_test backup_owner_test restore_leftovers_test \
		  backup_plan_test backup_place_test \
		  backup_retention_test backup_settings_test

T		=
UNIT_SRC	:= $(wildcard $(srcdir)/regress/unit/$(or $T,*)_test.c)
UNIT		= $(patsubst $(srcdir)/%.c,obj/%,$(UNIT_SRC)) \
		  $(wildcard $(srcdir)/regress/unit/$(or $T,*).t)
SIMS		= $(filter obj/regress/sim/$(or $T,%),$(basename $(MAINS))) \
		  $(wildcard $(srcdir)/regress/sim/$(or $T,*).t)
# Tests from 700 on need two versions of PostgreSQL, which regress/run provides.
TAP		= $(sort $(wildcard $(srcdir)/regress/t/$(or $T,[0-6])*.t))
HELPER_PROGRAMS	= $(patsubst $(srcdir)/%.c,obj/%,$(HELPERS)) \
		  obj/regress/t/shim/host.so
BENCH_PROGRAMS	= $(patsubst $(srcdir)/%.c,obj/%,$(BENCHES))

F		=
S		= 5
FUZZ_SRC	:= $(wildcard $(srcdir)/regress/fuzz/$(or $F,*)_fuzz.c)
MUTANTS		= $(addprefix obj/mutants/,sim raft_test gate_test hold_test \
		  clone_options_test \
		  children_test gateway_rule_test remedy_test \
		  former_config_test forming_rule_test slot_copy_rule_test \
		  damage_test decide_damage_test login_check_test \
		  archive_test decide_test decide_member_test rejoin_test \
		  reach_test rewind_rule_test changed_pages_test \
		  replay_check_test postgres_wal_tail_test sync_steps_test \
		  wal_end_test copies_test crash_loop_test \
		  refusal_test decide_sync_test decide_job_test decide_restore_test \
		  decide_upgrade_test \
		  handover_test handover_steps_test wal_memory_test losses_test \
		  decide_backup_test archive_push_test replication_tls_test \
		  site_wait_test decide_site_test sections_test page_record_test \
		  page_compare_test checksums_test checksum_rule_test \
		  tablespace_disks_test doubt_test file_record_test wal_reader_test \
		  directory_walk_test own_files_test saving_test $(BACKUP_TESTS))
FUZZ_FLAGS	= -O1 -g1 -fno-omit-frame-pointer -fsanitize=address,undefined \
		  -fno-sanitize-recover=all
FUZZERS		= $(if $(FUZZ_CC),$(patsubst $(srcdir)/%.c,obj/fuzz/%, \
		  $(FUZZ_SRC)))
REPLAYS		= $(patsubst $(srcdir)/%.c,obj/%,$(FUZZ_SRC))

# --- Building -------------------------------------------------------------

obj/libsim.a: $(call rest,regress/sim) $(srcdir)/regress/sim
obj/pure/libcore.a: $(patsubst $(srcdir)/%.c,obj/pure/%.o,$(CORE)) \
		$(call folders,$(CORE_DIRS))

# As it would be without the run-time checks, which call into libc.
obj/pure/%.o: $(srcdir)/%.c Makefile config.h
	$(made)
	$(call say,CC)
	$(Q)$(CC) $(LANGUAGE) $(WARNINGS) -O2 -fstack-protector-strong \
	    -fno-pie -U_FORTIFY_SOURCE -MMD -MP -c -o $@ $<

# Most tests take far longer to optimize than to run.  Unoptimized, the compiler
# guesses wrong about the lengths of strings.
PLAIN		= -O0 -U_FORTIFY_SOURCE -Wno-unknown-warning-option \
		  -Wno-format-truncation -Wno-format-overflow
LABORIOUS	= lease quorum raft raftio state step wire
plain		= $(if $(filter $(LABORIOUS:%=%_test.o),$(@F)),,$(PLAIN))
obj/regress/unit/%.o obj/mutants/regress/unit/%.o obj/regress/fuzz/%.o: \
    CFLAGS += $(plain)
# With sanitizers the same holds for all code that the simulator does not run.
RARELY_RUN	= $(addprefix src/,alarms backup checks clients clone \
		  configuration control health host membership outages window \
		  pgbackrest postgres status takeover upgrade \
		  web $(addprefix bin/,$(filter-out failoverd,$(PROGRAMS))))
$(RARELY_RUN:%=obj/%/%.o): CFLAGS += $(if $(SANITIZERS),$(PLAIN))

# A test of src/core, src/lib or src/host links that much and no more.
low		= $(wildcard $(patsubst %,$(srcdir)/%/$(1:_test=).c, \
		  $(CORE_DIRS) src/lib src/host))
.SECONDEXPANSION:
obj/regress/unit/%: obj/regress/unit/%.o \
		$$(if $$(call low,$$*),$(BASE),$(ARCHIVES))
	$(call say,LD)
	$(link) $(ALL_LIBS)

PUSH_HELPERS	= obj/src/bin/failoverd-archive/directory.o obj/src/bin/failoverd-archive/pgbackrest.o $(BASE)
obj/regress/unit/archive_push_test: obj/regress/unit/archive_push_test.o \
		obj/src/bin/failoverd-archive/push.o $(PUSH_HELPERS)
	$(call say,LD)
	$(link) $(ALL_LIBS)

# This test replaces main() and one other function of failover-copy.
obj/regress/unit/changed_pages_test obj/mutants/changed_pages_test: \
    LDFLAGS += -Wl,-z,muldefs
COPY_HELPERS	= $(call main,src/bin/failover-copy) $(filter-out %/changed_pages.o, \
		  $(call rest,src/bin/failover-copy)) obj/libagent.a $(BASE)
obj/regress/unit/changed_pages_test: obj/regress/unit/changed_pages_test.o \
		obj/src/bin/failover-copy/changed_pages.o $(COPY_HELPERS)
	$(call say,LD)
	$(link) $(ALL_LIBS)

obj/regress/unit/probe_test: | failover-copy
obj/regress/unit/background_test obj/regress/unit/raftio_test: \
    LDFLAGS += -Wl,--wrap=workers_queue
obj/regress/unit/starting_server_test: LDFLAGS += -Wl,--wrap=file_load
$(patsubst %,obj/regress/unit/%_steps_test,promote seal sync) \
    obj/mutants/sync_steps_test: LDFLAGS += -Wl,--wrap=run_find
# See unit/wrap.h.
$(patsubst %,obj/regress/unit/%_test,assessment corrupt_nodes status \
    status_writes): LDFLAGS += $(shell \
    sed -n 's/^WRAP.[^,]*, \([a-z_]*\),.*/-Wl,--wrap=\1/p' \
    $(srcdir)/regress/unit/$(@F).c)

$(BACKUP_TESTS:%=obj/regress/unit/%): %: %.o obj/libbackup.a $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS) -pthread
$(BACKUP_TESTS:%=obj/mutants/%): obj/mutants/%: obj/mutants/regress/unit/%.o \
		obj/libbackup.a $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS) -pthread

obj/regress/t/%: obj/regress/t/%.o $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)

obj/regress/bench/%: obj/regress/bench/%.o $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)

# To be preloaded into programs of ours and of PostgreSQL.
obj/regress/t/shim/%.so: $(srcdir)/regress/t/shim/%.c Makefile
	$(made)
	$(call say,LD)
	$(Q)$(CC) $(LANGUAGE) $(WARNINGS) -O2 -g -fPIC -shared -o $@ $< -ldl

# The fuzz targets without libFuzzer: they run the files they are given.
obj/regress/fuzz/%_fuzz: obj/regress/fuzz/%_fuzz.o obj/regress/fuzz/replay.o \
		$(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)
# These have their own agent around the commands and frames.
obj/regress/fuzz/control_fuzz obj/fuzz/regress/fuzz/control_fuzz \
obj/regress/fuzz/link_fuzz obj/fuzz/regress/fuzz/link_fuzz: \
    LDFLAGS += -Wl,-z,muldefs
obj/regress/fuzz/seeds: obj/regress/fuzz/seeds.o $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)

# And with it, everything compiled once more by clang.
obj/fuzz/libfuzzed.a: $(patsubst obj/%,obj/fuzz/%,$(call objects,$(CORE) \
		$(LIB)) $(call rest,$(AGENT_DIRS) src/guard src/bin/failover-provision)) \
		obj/ui_page_bytes.o obj/version_commit.o
obj/fuzz/regress/fuzz/%_fuzz: obj/fuzz/regress/fuzz/%_fuzz.o \
		obj/fuzz/libfuzzed.a
	$(call say,LD)
	$(Q)$(FUZZ_CC) -fsanitize=fuzzer $(FUZZ_FLAGS) $(LDFLAGS) \
	    -o $@ $^ $(ALL_LIBS)
obj/fuzz/%.o: $(srcdir)/%.c Makefile config.h
	$(made)
	$(call say,CC)
	$(Q)$(FUZZ_CC) $(LANGUAGE) $(LIBRARY_CFLAGS) $(FUZZ_FLAGS) \
	    -fsanitize=fuzzer-no-link -MMD -MP -c -o $@ $<

# What has a switch for a rule is compiled once more; archives supply the rest.
switched	= $(patsubst $(srcdir)/%.c,obj/mutants/%.o, \
		  $(shell grep -lE 'RULE_OFF|MUTANTS' $1))
MUTANT_CORE	:= $(call switched,$(CORE))
MUTANT_OBJS	:= $(MUTANT_CORE) $(call switched,$(LIB) $(SIM) \
		   $(call sources,$(AGENT_DIRS) src/guard))
obj/mutants/%.o: $(srcdir)/%.c Makefile config.h
	$(made)
	$(call say,CC)
	$(Q)$(CC) $(ALL_CFLAGS) -DMUTANTS -MMD -MP -c -o $@ $<
obj/mutants/sim: $(MUTANT_OBJS) obj/libsim.a $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/former_config_test: obj/mutants/regress/unit/former_config_test.o \
		obj/mutants/src/takeover/manager.o $(BASE)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/directory_walk_test: \
		obj/mutants/regress/unit/directory_walk_test.o \
		obj/mutants/src/lib/directory.o $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/hold_test: obj/mutants/regress/unit/hold_test.o $(MUTANT_CORE) \
		obj/mutants/src/execute/fence/lease_hold.o $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/children_test: obj/mutants/regress/unit/children_test.o \
		obj/mutants/src/postgres/postgres_children.o $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/own_files_test: obj/mutants/regress/unit/own_files_test.o $(BASE)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/page_record_test obj/mutants/page_compare_test \
obj/mutants/checksums_test: obj/mutants/%: \
		obj/mutants/regress/unit/%.o $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/tablespace_disks_test: \
		obj/mutants/regress/unit/tablespace_disks_test.o \
		obj/mutants/src/postgres/data/tablespace_disks.o $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/file_record_test: obj/mutants/regress/unit/file_record_test.o \
		obj/mutants/src/postgres/data/file_record.o \
		obj/mutants/src/core/health/doubt.o $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/wal_reader_test: obj/mutants/regress/unit/wal_reader_test.o \
		obj/mutants/src/postgres/wal/wal_reader.o $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/saving_test: obj/mutants/regress/unit/saving_test.o \
		obj/mutants/src/postgres/config/postgres_conf.o $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/clone_options_test: \
		obj/mutants/regress/unit/clone_options_test.o \
		obj/mutants/src/clone/clone_options.o $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/losses_test: obj/mutants/regress/unit/losses_test.o \
		obj/mutants/src/control/losses.o $(BASE)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/archive_push_test: obj/mutants/regress/unit/archive_push_test.o \
		obj/mutants/src/bin/failoverd-archive/push.o $(PUSH_HELPERS)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/changed_pages_test: obj/mutants/regress/unit/changed_pages_test.o \
		obj/mutants/src/bin/failover-copy/changed_pages.o $(COPY_HELPERS)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/replay_check_test: obj/mutants/regress/unit/replay_check_test.o \
		obj/mutants/src/postgres/wal/replay_check.o obj/libagent.a \
		$(BASE)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/postgres_wal_tail_test: \
		obj/mutants/regress/unit/postgres_wal_tail_test.o \
		obj/mutants/src/postgres/wal/postgres_timeline.o \
		obj/mutants/src/postgres/wal/postgres_wal_tail.o \
		obj/mutants/src/postgres/wal/postgres_replay_end.o $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/replication_tls_test: \
		obj/mutants/regress/unit/replication_tls_test.o $(MUTANT_CORE) \
		$(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)
obj/mutants/%_test: obj/mutants/regress/unit/%_test.o $(MUTANT_CORE) \
		obj/libcore.a
	$(call say,LD)
	$(link)

# model_control.c, model_shutdown.c and guard.c in regress/sim replace these functions.
SIM_WRAPPED	= clock_wall_us pending_ask raftio_force request_awaits_losses \
		  request_names_differences upgrade_awaits_trial \
		  request_awaits_warm_cache services_end \
		  decide_awaits_silence
obj/regress/sim/sim obj/regress/sim/pairs obj/mutants/sim: \
    LDFLAGS += $(SIM_WRAPPED:%=-Wl,--wrap=%)
obj/regress/sim/%: obj/regress/sim/%.o obj/libsim.a $(ARCHIVES)
	$(call say,LD)
	$(link) $(ALL_LIBS)

# --- Testing --------------------------------------------------------------

# Tests find programs and sources by these two.
export FAILOVERD_BUILD	= $(CURDIR)
export FAILOVERD_SRC	= $(abspath $(srcdir))
prove		= $(if $(strip $1),$(PROVE) $(PROVEFLAGS) $1, \
		  @echo 'no test is called "$T"'; exit 1)
PURE		= obj/pure/libcore.a $(if $(call main,src/guard),failover-guard)

unit: $(UNIT) $(if $(filter %/purity.t,$(UNIT)),$(PURE)) \
		$(if $(filter %/rules.t %/protocol.t,$(UNIT)),failoverd failoverctl) \
		$(if $(filter %/man.t,$(UNIT)),failoverctl) \
		$(if $(filter %/layers.t,$(UNIT)),all)
	$(call prove,$(UNIT))
tap-programs: all $(HELPER_PROGRAMS)
tap: tap-programs
	$(call prove,$(TAP))
MINUTES		= 10
torture: all $(HELPER_PROGRAMS)
	TORTURE_SECONDS=$$((60 * $(MINUTES))) \
	    $(if $(SEED),TORTURE_SEED=$(SEED)) \
	    $(if $(MODE),TORTURE_MODE=$(MODE)) \
	    $(if $(NODES),TORTURE_NODES=$(NODES)) \
	    $(PROVE) -v --timer $(srcdir)/regress/t/290_torture.t
marathon: all $(HELPER_PROGRAMS)
	MARATHON_N=$(or $(N),100) $(PROVE) -v --timer \
	    $(srcdir)/regress/t/292_marathon.t
rewinds: tap-programs
	REWIND_SEED=$(or $(SEED),1) REWIND_RUNS=$(or $(RUNS),1) $(PROVE) -v \
	    --timer $(srcdir)/regress/t/067_rewind_random.t
SIM_ARGS	= $(if $(SEED),--seed $(SEED)) $(if $(RUNS),--runs $(RUNS)) \
		  $(if $(FROM),--from $(FROM)) $(if $(NODES),--nodes $(NODES)) \
		  $(if $(SITES),--sites) $(if $(OPERATOR),--operator) \
		  $(if $(MACHINES),--machines)
sim: $(SIMS)
	$(if $(SEED)$(RUNS),obj/regress/sim/sim $(SIM_ARGS), \
	    $(call prove,$(SIMS)))
pairs: obj/regress/sim/pairs
	obj/regress/sim/pairs '$(or $P,*)' $(STRIDE)
mutants: $(MUTANTS)
	obj/mutants/sim --mutants $(M)
fuzzers: $(FUZZERS)
fuzz: fuzzers
	$(if $(FUZZ_SRC),,@echo 'no fuzzer is called "$F"'; exit 1)
	$(if $(FUZZ_CC),,@echo 'make fuzz needs clang and its libFuzzer:' \
	    'apt-get install $(FUZZ_PACKAGES), then $(srcdir)/configure' >&2; \
	    exit 1)
	F='$F' S='$S' $(PROVE) -v --timer $(srcdir)/regress/fuzz/fuzz.t
corpus: obj/regress/fuzz/seeds
	obj/regress/fuzz/seeds $(srcdir)/regress
replay: $(REPLAYS)
	$(call prove,$(REPLAYS))
# A second build below this one.  What links nothing has no need of it, and
# warnings there are the other build's or the sanitizers' own.
sanitize: sanitize-build
	$(PROVE) -v --timer $(srcdir)/regress/tools/sanitize.t
sanitize-build:
	@mkdir -p sanitize
	cd sanitize && $(abspath $(srcdir))/configure CC='$(CC)' \
	    CFLAGS='-O1 -g1 -w' --enable-sanitize=address,undefined \
	    --enable-stop-points >configure.out
	+$(MAKE) -C sanitize T= F= sanitize-programs
# step_test would take minutes over one table, which the simulator reads as well.
SANITIZED	= $(filter-out %.t %/step_test,$(UNIT))
sanitize-programs: $(SANITIZED) $(SIMS) $(REPLAYS) $(PROGRAMS)
sanitize-unit: sanitize-programs
	$(call prove,$(SANITIZED))
bench: all $(HELPER_PROGRAMS) $(BENCH_PROGRAMS)
purity: $(PURE)
	$(call prove,$(srcdir)/regress/unit/purity.t)
lint: config.h
	$(PROVE) --timer $(srcdir)/regress/tools/lint.t :: $(FILES)
format:
	$(srcdir)/regress/tools/format $(FILES)
# Without _FORTIFY_SOURCE, whose macros hide the calls from the analyzer.
lint-flags:
	@echo $(LANGUAGE) $(LIBRARY_CFLAGS)
# Tests need stop points, which the programs to be installed must not have.
G		=
check:
	FAILOVERD_BUILD=$(CURDIR)/check CC='$(CC)' CFLAGS='$(CFLAGS)' \
	    $(srcdir)/regress/run --no-install $G
coverage:
	$(srcdir)/regress/tools/coverage $(CURDIR)/coverage $G
# The sanitized programs and the fuzzers are built by their tests, which lets
# the compiler work while other tests wait.
tests: all $(UNIT) $(SIMS) $(REPLAYS) $(HELPER_PROGRAMS) $(PURE) $(MUTANTS)

.PHONY: unit tap tap-programs torture marathon rewinds sim pairs mutants bench \
	fuzz fuzzers corpus replay sanitize sanitize-build sanitize-programs \
	sanitize-unit purity check tests lint lint-flags format coverage
