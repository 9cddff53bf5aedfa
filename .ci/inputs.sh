# shellcheck shell=bash disable=SC2034 # the variables are for .ci/stages.sh, and for the scripts that declare stages
# Which files the stages of `.ci/run` and `make release-check` depend on. Sourced after .ci/stages.sh.
#
# A file that matches nothing in `optional_inputs` outdates every stage, so a new folder is never overlooked. When a test begins to
# read or run an optional file, add that file to the inputs of its stage.

manual='docs README.md ARCHITECTURE.md CHANGELOG.md CONTRIBUTING.md SECURITY.md LICENSE'
page=frontend/page
libraries=frontend/clients
deployment='deploy Dockerfile .dockerignore compose.yaml'
unit_tests='*/tests/* */tests.rs *_tests.rs'
checks='.ci/check .ci/release .ci/run .ci/stages.sh .ci/inputs.sh .config .github deny.toml rustfmt.toml'
optional_inputs="$manual $page $libraries $deployment $unit_tests $checks tests"

# The changelog's table decides which release the tests upgrade from.
common_settings=$(.ci/build/releases)

harness='tests/Cargo.toml tests/src tests/tools/mutants/mutant.rs'
runner='.ci/check/tests .config'
all_tests="tests :!tests/*.md :!tests/suites/deploy $unit_tests $runner $page $libraries $deployment"

declare -A inputs_of_ci=(
    [check]=.
    [test]=.
    [long]="$all_tests docs/checkout docs/go-client docs/developer/other-languages.md LICENSE"
    [hosts]="$all_tests docs/checkout LICENSE .ci/stages.sh .ci/inputs.sh .ci/run .ci/release/check"
    [simulation]="$harness tests/tools/simulation $runner"
)
