# shellcheck shell=bash
# What the steps inside both test hosts share: waiting, and customers who keep buying. The script defines `api`, which is curl
# with the credentials, `front`, the front end's URL, and `diagnose`.

[ -e "${TEST_FILES:-/test}/is-test-host" ] || { echo "run make test-systemd or make test-kubernetes instead" >&2; exit 1; }
STOCK=1000000
work=$(mktemp -d)
touch "$work/sold" "$work/retries"

step() { printf '\n== %3d s  %s\n' "$SECONDS" "$*"; }
fail() { echo "FAILED: $*" >&2; exit 1; }
trap 'echo "FAILED: line $LINENO: $BASH_COMMAND" >&2' ERR
trap '[ $? -eq 0 ] || { touch "$work/stop"; diagnose >&2 || true; }' EXIT

# Waits until a command succeeds.
eventually() {
    local deadline=$((SECONDS + 300))
    until "$@" >"$work/attempt" 2>&1; do
        [ "$SECONDS" -lt "$deadline" ] || fail "$* did not succeed in time: $(tail -n 20 "$work/attempt")"
        sleep 1
    done
}

# Whether a command prints a line that matches $1, whatever its status.
prints() {
    local pattern=$1 said
    shift
    said=$("$@" 2>&1) || true
    grep -E -- "$pattern" <<<"$said" || { echo "no '$pattern' in: $said" >&2; return 1; }
}

# Buys one unit after another. An order without an outcome is sent again under its key, as a shop would.
customer() {
    local count=0 key status began
    until [ -e "$work/stop" ]; do
        key=$1-$((count += 1))
        began=${EPOCHREALTIME/./}
        for _ in $(seq 100); do
            status=$(api -o /dev/null -w '%{http_code}' -H "Idempotency-Key: $key" -H 'Content-Type: application/json' \
                -d "{\"lines\": [{\"item_number\": $item, \"quantity\": 1}]}" "${front:?}/v1/orders" 2>/dev/null) || true
            [[ $status = 000 || $status = 50[34] ]] || break
            echo "$status" >>"$work/retries"
            sleep 0.3
        done
        [ "$status" = 201 ] || fail "the order $key got the status $status"
        echo "$key" >>"$work/sold"
        echo $(((${EPOCHREALTIME/./} - began) / 1000)) >>"$work/times"
        sleep 0.1
    done
}

add_item() {
    item=$(api --fail -H 'Content-Type: application/json' -H 'Idempotency-Key: item' "$front/v1/items" \
        -d "{\"title\": \"Paxos Made Live\", \"topic\": \"Replication\", \"cost\": 40, \"quantity\": $STOCK}" |
        grep -oP '"item_number":\K\d+')
}

# Orders under the key $1, as the customer who triggers the planted bug `order:unlucky`.
unlucky() {
    api -H 'Content-Type: application/json' -H "Idempotency-Key: $1" "$front/v1/orders" \
        -d "{\"lines\": [{\"item_number\": $item, \"quantity\": 1}], \"customer\": \"unlucky\"}"
}

start_customers() {
    rm -f "$work/stop"
    customers=()
    for _ in 1 2; do
        customer "order-$SECONDS-${#customers[@]}" &
        customers+=($!)
    done
    keeps_selling
}

sold() { wc -l <"$work/sold"; }
has_sold() { [ "$(sold)" -ge "$1" ]; }
keeps_selling() {
    eventually has_sold $(($(sold) + 10))
    echo "$(sold) orders so far; since the last count $(wc -l <"$work/retries") retries$(sed 's/.*/ (&)/' "$work/retries" | sort -u | tr -d '\n')," \
        "and the slowest order took $(sort -n "$work/times" | tail -n 1) ms"
    truncate --size 0 "$work/retries" "$work/times"
}

stop_customers() {
    local customer
    touch "$work/stop"
    for customer in "${customers[@]}"; do wait "$customer"; done
}

# Each acknowledged order is there, and the stock shows that there is no other.
check_orders() {
    local found left
    found=$(sed "s|.*|url = \"$front/v1/orders/&?read=linearizable\"|" "$work/sold" | api -K - -w '\n' | grep -c '"state":"placed"')
    left=$(api --fail "$front/v1/items/$item?read=linearizable" | grep -oP '"quantity":\K\d+')
    [ "$found" -eq "$(sold)" ] || fail "$found of $(sold) acknowledged orders are there"
    [ "$left" -eq $((STOCK - found)) ] || fail "$found orders have taken $((STOCK - left)) units"
    echo "all $found acknowledged orders are there, each once"
}
