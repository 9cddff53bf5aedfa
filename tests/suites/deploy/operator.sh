# shellcheck shell=bash
# The operator of `make test-systemd`, who follows the manual. The scripts that source this run in a network namespace that has only
# the machines and a bucket.

here=$(dirname "${BASH_SOURCE[0]}")
# shellcheck source=tests/suites/deploy/steps.sh
source "$here/steps.sh"
# shellcheck source=tests/suites/deploy/machines.sh
source "$here/machines.sh"

MANUAL=$scratch/package/usr/share/doc/catalog-store/operator
machines=(10.1.0.11 10.1.0.12 10.1.0.13)
with_ufw=10.1.0.13
front=https://shop.example:35303
api() {
    curl --silent --show-error --max-time 20 --cacert shop/tls/ca.crt --resolve "shop.example:35303:${at:-10.1.0.13}" \
        -H "Authorization: Bearer $staff" "$@"
}
ctl() { catalogctl -c shop/layout.toml "$@"; }
apply() { cluster-config apply "$@" </dev/null; }
customer() { python3 "$here/customer.py" "$1"; }
each() { local machine; for machine in "${machines[@]}"; do "$1" "$machine" "${@:2}"; done; }
diagnose() {
    for machine in $(running_machines); do
        echo "-- $machine"
        on "$machine" "journalctl --no-pager --output cat --lines 400 | grep -vE 'Bought|session|publickey|isconnect|COMMAND=' | tail -n 20"
    done
}
# Runs a command that must fail, with a message that matches $1.
refuses() {
    if "${@:2}" >refusal 2>&1; then fail "${*:2} succeeded: $(<refusal)"; fi
    prints "$1" cat refusal
}
# Kills the command line $2 once it has printed $1. Its output is in the file `interrupted`.
interrupt() {
    : >interrupted
    setsid bash -c "$2" >interrupted 2>&1 </dev/null &
    until grep -q "$1" interrupted; do kill -0 $! || fail "$(<interrupted)"; sleep 0.05; done
    kill -KILL -- -$!
    cat interrupted
}
lacks() { if grep -E -- "$1" "$2"; then fail "$2 has '$1'"; fi; }
logs_in() { ssh -S none -o ConnectTimeout=20 "$1" true; }
accepts() { at=$2 staff=$1 api --fail --output /dev/null "$front/v1/access" && at=$2 staff=$1 api "$front/v1/access" | grep -q '"name":"'; }
assert_refused_by() { local machine; for machine in "${@:2}"; do ! accepts "$1" "$machine" 2>/dev/null || fail "$machine accepts a removed token"; done; }
is_fit() { ctl status --production; }
is_unfit() { refuses "$1" is_fit; }
is_closed() { refuses 'nothing can be bought: the store is closed' ctl status; }
# Follows the last command of the section $2 of the page $1, which reopens the restored store.
reopen() {
    eventually is_closed
    commands "$@" | tail -n 1 | grep ' reopen$' | follow
}

# The first section of the page $1 whose heading begins with $2, with its subsections.
section() {
    awk -v title="$2" '
        /^##+ / && level && length($1) <= level { exit }
        /^##+ / && !level && index($0, $1 " " title) == 1 { level = length($1) }
        level { print }
        END { exit !level }' "$MANUAL/$1"
}
# The commands of the section $2 of the page $1, with their prompts.
commands() { section "$@" | grep -E '^ *[a-z]+\$ ' | sed 's/^ *//'; }
# The example in the language $3 of that section.
block() { section "$1" "$2" | sed -n "/^\`\`\`$3/,/^\`\`\`\$/p" | sed '1d;$d'; }
# Runs each line where its prompt says. Any prompt but `you` and `each` stands for the machine $1.
follow() {
    local prompt command
    while read -r prompt command; do
        # An operator confirms this one at a terminal.
        [[ $command != *' reopen' ]] || command+=' --yes'
        echo "$prompt $command"
        case $prompt in
            you\$) eval "$command" ;;
            each\$) each on "$command" ;;
            *) on "$1" "$command" ;;
        esac </dev/null
    done
}
give() { cp -p "${2:-shop/machines/$1.bundle}" "$scratch/$1/root/"; }

plug() {
    ip link add "to-$1" master lan up type veth peer name eth0 netns "$(init_of "$1")"
    nsenter --target "$(init_of "$1")" --net sh -ec "ip link set eth0 address 02:00:00:00:00:${1##*.} up; ip address add $1/24 dev eth0"
}
# The cable goes first, so that the others see no connection close.
power_off() { ip link delete "to-$1"; kill_machine "$1"; }
power_on() { boot "$1" plug; eventually ssh "$1" true; }
wipe() { power_off "$1"; rm -rf --one-file-system "${scratch:?}/$1"; }
prepare() {
    power_on "$1"
    # Each machine has rules already. One has ufw's, which close all ports that are not allowed.
    on "$1" 'nft add table inet existing'
    if [ "$1" = "$with_ufw" ]; then
        on "$1" 'ufw logging off; ufw allow 22/tcp; ufw --force enable' >/dev/null
        commands install.md 1 | grep ^ufw | sed 's/10.1.0.13;/10.1.0.13 10.1.0.14;/' | follow "$1" >/dev/null
    fi
}
# Reads the tokens from what `init` has printed, and writes the manual's client.
learn_tokens() {
    staff=$(grep -oP '^ +staff +\K\w{64}' init.out)
    SHOP_TOKEN=$(grep -oP '^ +shop +\K\w{64}' init.out)
    export SHOP_TOKEN
    block install.md Sell python >example.py
    echo first-order >>sold
}
init() {
    commands install.md 1 | grep ^you | follow | tee init.out
    block install.md 1 nft >shop/firewall.nft
    learn_tokens
}
# Writes the manual's firewall with one more rule: ssh from any address but $1 gets the statement $2.
ssh_only_from() { block install.md 1 nft | sed "/iif lo/a ip saddr != $1 tcp dport 22 $2" >shop/firewall.nft; }
drill() { commands install.md 3 | follow; }
go_live() {
    each prepare
    init >/dev/null
    commands install.md 2 | follow >applied 2>&1 || fail "$(<applied)"
    drill
    add_item
}

# The process of each server and archiver, by which a restart shows.
processes() { each on 'pgrep --list-name --uid catalog-store'; }
# Names the programs that have restarted since `processes >running`.
restarted() { processes | { grep -vxFf running || true; } | cut -d ' ' -f 2 | sort | uniq -c | xargs; }
assert_restarted() { [ "$(restarted)" = "$1" ] || fail "'$(restarted)' have restarted, and not '$1'"; }
archivers() {
    for machine in $(running_machines); do
        on "$machine" 'journalctl --boot --output cat --unit catalog-store-archive' |
            grep -oP '(INFO|WARN) \S+ \K(taking over|standing by|stopped)' | tail -n 1 | sed -n "s/taking over/$machine/p"
    done
}
one_archives() { [ "$(archivers | wc -l)" -eq 1 ]; }
has_archived() { [ "$(ctl -o json archive status | grep -oP '"last_revision": ?\K\d+' | sort -n | tail -n 1)" -ge "$1" ]; }
wait_archived() { eventually has_archived "$(ctl -o json status | grep -oP '"applied": ?\K\d+' | sort -n | tail -n 1)"; }
sell() { start_customers; stop_customers; check_orders; }

start_bucket() {
    MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY MINIO_UPDATE=off MINIO_BROWSER=off \
        "${minio:?}" server --quiet --certs-dir bucket-tls --address 10.1.0.2:9000 bucket >minio.log 2>&1 &
    echo $! >"$scratch/minio.id"
    eventually curl --fail --cacert "$AWS_CA_BUNDLE" "$AWS_ENDPOINT_URL/minio/health/cluster"
}
stop_bucket() {
    kill "$(<"$scratch/minio.id")"
    wait "$(<"$scratch/minio.id")" || true
}

cd "$work" || exit
cp "$scratch"/dist/*.deb .
ip link set lo up
ip link add lan address 02:00:00:00:00:02 up type bridge
ip address add 10.1.0.2/24 dev lan
ip address add 10.1.0.99/24 dev lan

# The real ssh, with a configuration of its own in place of this machine's.
mkdir bin
printf '#!/bin/sh\nexec %s -F %s "$@"\n' "$(command -v ssh)" "$work/ssh.conf" >bin/ssh
chmod +x bin/ssh
PATH=$work/bin:$PATH
echo "* $(<"$scratch/root/etc/ssh/ssh_host_ed25519_key.pub")" >known_hosts
cat >ssh.conf <<END
User admin
IdentityFile $scratch/ssh-key
IdentityAgent none
UserKnownHostsFile $work/known_hosts
StrictHostKeyChecking yes
BatchMode yes
END

mkdir -p bucket/shop-backups bucket-tls
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=bucket -addext subjectAltName=IP:10.1.0.2 \
    -addext basicConstraints=critical,CA:false -keyout bucket-tls/private.key -out bucket-tls/public.crt 2>/dev/null
export AWS_ACCESS_KEY_ID=archiver AWS_SECRET_ACCESS_KEY="a \$ecret+/$RANDOM" AWS_REGION=us-east-1
export AWS_ENDPOINT_URL=https://10.1.0.2:9000 AWS_CA_BUNDLE=$work/bucket-tls/public.crt
start_bucket
