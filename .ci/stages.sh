# shellcheck shell=bash
# Runs named stages, remembers which have passed on which sources, and ends with a table. Sourced from the top of the clone.
#
#   stage NAME DESCRIPTION COMMAND...   declares a stage
#   run_stages FOLDER [NAME...]         runs the named stages, or else all that have not passed on these sources
#
# FOLDER keeps the last result of each stage. With CI=true, no earlier result counts.

stage_names=()
declare -A stage_descriptions stage_commands

stage() {
    stage_names+=("$1")
    stage_descriptions[$1]=$2
    stage_commands[$1]=$(printf '%q ' "${@:3}")
}

# A hash of all files that git does not ignore, committed or not, and of the settings that change what a stage tries.
sources_key() {
    local scratch
    scratch=$(mktemp -d)
    {
        # With an index and objects of its own, this leaves the repository alone.
        export GIT_INDEX_FILE=$scratch/index GIT_OBJECT_DIRECTORY=$scratch
        git add --all
        git write-tree
        rustc -vV
        env | { grep -E '^(ROCKSDB|RUSTFLAGS|CARGO_PROFILE_\w+|PROPTEST_\w+|TESTS_\w+)=.' || true; } | sort
    } | sha256sum | cut -c-16
    rm -rf "$scratch"
}

commit_label() {
    printf %s "$(git rev-parse --short=10 HEAD)"
    [ -z "$(git status --porcelain)" ] || printf +changes
}

# Make's options, such as ONLY, would narrow a stage, which would then count as passed.
forget_make_options() {
    local option
    unset MAKEFLAGS MAKELEVEL MFLAGS MAKEOVERRIDES
    while read -r option; do
        case $option in
            CARGO_TARGET_DIR | ROCKSDB | AXE_JS) ;;
            # It is also bash's clock, which would stop for good.
            SECONDS) export -n SECONDS ;;
            *) unset "$option" ;;
        esac
    done < <(sed -n 's/^\([A-Z_]*\) ?=.*/\1/p' Makefile)
}

has_passed() {
    local result key
    [ -f "$stage_folder/$1" ] && read -r result key _ <"$stage_folder/$1" && [ "$result $key" = "passed $(sources_key)" ]
}

# Its caller must not test its status: bash would then ignore `set -e` within the stage.
run_stage() {
    local name=$1 started=$SECONDS key commit status result=passed
    key=$(sources_key)
    commit=$(commit_label)
    printf '\n=== stage %s: %s\n' "$name" "${stage_descriptions[$name]}"
    echo "interrupted $key $commit 0" >"$stage_folder/$name"
    set +e
    (
        set -e
        eval "${stage_commands[$name]}"
    )
    status=$?
    set -e
    if [ "$status" -ne 0 ]; then
        result=FAILED
    elif [ "$key" != "$(sources_key)" ]; then
        echo "the sources changed while the stage $name ran, so it does not count: run it again" >&2
        result=disturbed
    fi
    echo "$result $key $commit $((SECONDS - started))" >"$stage_folder/$name"
    echo "=== stage $name: $result after $(minutes $((SECONDS - started)))"
    [ "$result" = passed ] || stages_status=1
}

minutes() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }

print_stages() {
    local name result key commit seconds present passed=0 row='%-20s %-12s %7s  %-18s %s\n'
    present=$(sources_key)
    # shellcheck disable=SC2059 # the format is a constant
    print_row() { printf "$row" "$@"; }
    echo
    print_row STAGE RESULT MIN:SEC COMMIT CHECKS
    for name in "${stage_names[@]}"; do
        if [ ! -f "$stage_folder/$name" ]; then
            print_row "$name" 'not run' '' '' "${stage_descriptions[$name]}"
            continue
        fi
        read -r result key commit seconds <"$stage_folder/$name"
        [ "$result" != passed ] || [ "$key" = "$present" ] || result=outdated
        [ "$result" != passed ] || passed=$((passed + 1))
        print_row "$name" "$result" "$(minutes "$seconds")" "$commit" "${stage_descriptions[$name]}"
    done
    echo "$passed of ${#stage_names[@]} stages have passed on these sources. This run took $(minutes "$SECONDS")."
}

run_stages() {
    local name
    stage_folder=$1
    shift
    if ! git rev-parse --verify --quiet HEAD >/dev/null; then
        echo "this needs a git clone with its history, from which earlier releases are built" >&2
        exit 2
    fi
    case ${1:-} in
        --names) printf '%s\n' "${stage_names[@]}"; exit ;;
        --status) print_stages; exit ;;
    esac
    for name in "$@"; do
        if [ -z "$name" ] || [ -z "${stage_commands[$name]:-}" ]; then
            echo "there is no stage '$name'. Name some of these, or none for all, or --status: ${stage_names[*]}" >&2
            exit 2
        fi
    done

    mkdir -p "$stage_folder"
    forget_make_options
    stages_status=0
    trap 'print_stages; exit 130' INT TERM
    for name in "${stage_names[@]}"; do
        if [ $# -gt 0 ]; then
            [[ " $* " = *" $name "* ]] || continue
        elif [ "${CI:-}" != true ] && has_passed "$name"; then
            echo "=== stage $name: skipped, because it has passed on these sources"
            continue
        fi
        run_stage "$name"
    done
    print_stages
    exit "$stages_status"
}
