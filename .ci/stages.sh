# shellcheck shell=bash
# Runs named stages, remembers which have passed on which inputs, and ends with a table. Sourced from the top of the clone.
#
#   stage NAME DESCRIPTION INPUTS COMMAND...   declares a stage
#   run_stages FOLDER [NAME...]                runs the named stages, or else all that have not passed on their present inputs
#
# Every file is an input of every stage, unless it matches `optional_inputs`: then it is an input of the stages whose INPUTS match it.
# Both are git pathspecs, separated by spaces. FOLDER keeps the last result of each stage. With CI=true, no earlier result counts.

stage_names=()
declare -A stage_descriptions stage_inputs stage_commands
optional_inputs=
# Any further text on which all stages depend.
common_settings=

stage() {
    stage_names+=("$1")
    stage_descriptions[$1]=$2
    stage_inputs[$1]=$3
    stage_commands[$1]=$(printf '%q ' "${@:4}")
}

# Usage: on_inputs NAME COMMAND...   runs a git command on the common inputs, and then on the stage's own
on_inputs() {
    local optional own
    read -ra optional <<<"$optional_inputs"
    read -ra own <<<"${stage_inputs[$1]}"
    "${@:2}" -- . "${optional[@]/#/:!}"
    [ ${#own[@]} -eq 0 ] || "${@:2}" -- "${own[@]}"
}

# Usage: with_all_files COMMAND...   for that command, git's index has all files that git does not ignore, committed or not
with_all_files() (
    scratch=$(mktemp -d)
    trap 'rm -rf "$scratch"' EXIT
    # With an index and objects of its own, this leaves the repository alone. The index is a copy, so only changed files are hashed.
    cp -p "$(git rev-parse --git-path index)" "$scratch/index"
    GIT_ALTERNATE_OBJECT_DIRECTORIES=$(realpath "$(git rev-parse --git-path objects)")
    export GIT_INDEX_FILE=$scratch/index GIT_OBJECT_DIRECTORY=$scratch GIT_ALTERNATE_OBJECT_DIRECTORIES
    git add --all
    "$@"
)

# A hash of the stage's inputs, of its command, and of the settings that change what it tries.
key_of_stage() {
    {
        with_all_files on_inputs "$1" git ls-files --stage
        echo "${stage_commands[$1]} $common_settings"
        rustc -vV
        env | { grep -E '^(ROCKSDB|RUSTFLAGS|CARGO_PROFILE_\w+|PROPTEST_\w+|TESTS_\w+)=.' || true; } | sort
    } | sha256sum | cut -c-16
}

# Usage: why_outdated NAME COMMIT
why_outdated() {
    local files
    if [[ $2 = *+changes ]] || ! git cat-file -e "$2^{commit}" 2>/dev/null; then
        echo "an input or a setting has changed"
        return
    fi
    mapfile -t files < <(with_all_files on_inputs "$1" git diff --cached --name-only --no-renames "$2" | sort -u)
    case ${#files[@]} in
        0) echo "its command, the compiler or a setting has changed" ;;
        1) echo "${files[0]} has changed" ;;
        *) echo "${files[0]} and $((${#files[@]} - 1)) more have changed" ;;
    esac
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
    [ -f "$stage_folder/$1" ] && read -r result key _ <"$stage_folder/$1" && [ "$result $key" = "passed $(key_of_stage "$1")" ]
}

# Its caller must not test its status: bash would then ignore `set -e` within the stage.
run_stage() {
    local name=$1 started=$SECONDS key commit status result=passed
    key=$(key_of_stage "$name")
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
    elif [ "$key" != "$(key_of_stage "$name")" ]; then
        echo "an input of the stage $name changed while it ran, so it does not count: run it again" >&2
        result=disturbed
    fi
    echo "$result $key $commit $((SECONDS - started))" >"$stage_folder/$name"
    echo "=== stage $name: $result after $(minutes $((SECONDS - started)))"
    [ "$result" = passed ] || stages_status=1
}

minutes() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }

print_stages() {
    local name result key commit seconds remark passed=0 row='%-20s %-12s %7s  %-18s %s\n'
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
        remark=${stage_descriptions[$name]}
        if has_passed "$name"; then
            passed=$((passed + 1))
        elif [ "$result" = passed ]; then
            result=outdated
            remark=$(why_outdated "$name" "$commit")
        fi
        print_row "$name" "$result" "$(minutes "$seconds")" "$commit" "$remark"
    done
    echo "$passed of ${#stage_names[@]} stages have passed on their present inputs. This run took $(minutes "$SECONDS")."
}

# Prints "STAGE FILE" for each input. It fails if a pathspec matches nothing, as after a file was renamed.
print_inputs() {
    local name
    for name in "${stage_names[@]}"; do
        on_inputs "$name" git ls-files --error-unmatch | sort -u | sed "s/^/$name /"
    done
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
        --inputs) with_all_files print_inputs; exit ;;
    esac
    for name in "$@"; do
        if [ -z "$name" ] || [ -z "${stage_commands[$name]:-}" ]; then
            echo "there is no stage '$name'. Name some of these, or none for all, or --status or --inputs: ${stage_names[*]}" >&2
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
            echo "=== stage $name: skipped, because it has passed on these inputs"
            continue
        fi
        run_stage "$name"
    done
    print_stages
    exit "$stages_status"
}
