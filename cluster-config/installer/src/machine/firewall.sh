# shellcheck shell=sh
# Tests new firewall rules on a machine; apply/firewall.rs explains why. `apply` sends this script over ssh, so that it
# works on machines of any release. $1 names one of the functions below.
set -eu
export LC_ALL=C
INSTALLED=/etc/catalog-store/firewall.nft
LOCK=/run/catalog-store.lock

respond() { printf '\ncluster-config-response %s\n' "$*"; }
fail() { printf '\ncluster-config-failure\n%s\n' "$*"; exit 1; }

# Fails if the rules in $1 have a host name. Installed rules may keep names from /etc/hosts, as older releases allowed.
refuse_names() {
    hosts=/dev/null
    if cmp -s "$1" $INSTALLED; then hosts=/etc/hosts; fi
    printf 'hosts: files\n' >"$1.nsswitch"
    # shellcheck disable=SC2016
    said=$(unshare --mount sh -ec 'mount --bind "$1.nsswitch" /etc/nsswitch.conf; mount --bind "$2" /etc/hosts
        [ ! -d /run/nscd ] || mount -t tmpfs none /run/nscd; nft --check --file "$1"' sh "$1" $hosts 2>&1) && return
    case $said in
        *'resolve hostname'*)
            echo "firewall.nft has a host name. At boot it is loaded before DNS works, so the ports would stay open." \
                "Write the address instead: ${said#"${1%/*}/"}" >&2
            return 1
            ;;
        *) echo "WARNING: firewall.nft could not be checked for host names: $said" ;;
    esac
}

# Whether the kernel would accept the arguments as one transaction. Nothing is loaded. Such dry runs reveal what a rules
# file does, whatever its syntax and whatever it includes.
accepts() { printf '%s\n\n' "$@" | nft --check --file - >/dev/null 2>&1; }

# Fails if the rules in $1 delete tables that they do not name. Invalid rules pass, so that nft reports their error.
refuse_flush() {
    text=$(cat "$1")
    accepts "$text" || return 0
    for family in ip ip6 inet; do
        table="table $family catalog_store_probe"
        if accepts "add $table" && ! accepts "add $table" "$text" "delete $table"; then
            echo "firewall.nft or a file that it includes has \`flush ruleset\`, which would delete the rules of ufw" \
                "and Docker: remove that line" >&2
            return 1
        fi
    done
}

# Prints the loaded tables, as `table FAMILY NAME`. It omits those that their owner has locked, as firewalld does.
tables() {
    listed=$(nft list tables)
    printf '%s\n' "$listed" | while read -r table; do
        if accepts "delete $table"; then echo "$table"; fi
    done
}

# Whether the new rules neither create nor need the table $1, after the commands in $2 have deleted it.
is_foreign() { accepts "$2" "$(cat trial.nft)" "create $1"; }

# Prints the tables from before the trial that the new rules change or delete. The others belong to ufw, Docker and so
# on, and keep the changes that those programs make during the trial.
changed_tables() {
    while read -r table; do
        if ! is_foreign "$table" "delete $table" || ! accepts "$(cat trial.nft)" "delete $table"; then
            echo "$table"
        fi
    done <before
}

# Prints the tables that the new rules have added. It needs no record of the load, which a killed trial would lack.
added_tables() {
    tables >after
    grep -vxFf before after >appeared || true
    reset=$(way_back appeared)
    while read -r table; do
        is_foreign "$table" "$reset" || echo "$table"
    done <appeared
}

changed_rules() {
    while read -r _ family name; do nft --stateless list table "$family" "$name" || return; done <changed
}

# Prints one nft transaction that restores the changed tables, and deletes the tables listed in the file $1. A table is
# added before it is deleted, because deleting a missing table would fail the transaction.
way_back() {
    sed 's/.*/add &; delete &/' changed "$1"
    cat old.nft
}

# The trial unit's main process: loads the new rules for at most $1 seconds. Taking the file `open` ends the trial.
run() {
    exec >>log 2>&1 9>>$LOCK
    flock 9
    nft --check --file trial.nft
    tables >before
    changed_tables >changed
    changed_rules >old.nft
    way_back /dev/null | nft --check --file - || { echo "nft could not put today's rules back, so the new ones were not loaded"; exit 1; }
    ls /proc >processes
    : >armed
    nft --file trial.nft
    added_tables >added
    if cmp -s firewall.nft $INSTALLED && [ ! -s added ] && changed_rules | cmp -s - old.nft; then
        mv armed unchanged
        return
    fi
    : >open
    timeout "$1" sh -c 'while [ -e open ]; do sleep 0.1; done' || true
    undo
}

# Restores the old rules. systemd also runs this function, however the trial's unit ends.
undo() {
    rm -f open
    if [ -e armed ]; then
        added_tables >added 2>>log
        way_back added | nft --file - >>log 2>&1
        rm armed
    fi
}

is_running() { systemctl is-active "$1" | grep -qxE 'active|activating|deactivating'; }

# Starts a trial of the firewall rules in $rules for $2 seconds, as the systemd unit $1.
begin() {
    umask 077
    find /run -maxdepth 1 -name 'catalog-store-trial-*' -mtime +0 -exec rm -r {} +
    mkdir "/run/$1"
    cd "/run/$1"
    printf %s "${script:?}" >script
    printf %s "${rules?}" >firewall.nft
    refuse_names "$PWD/firewall.nft" >/dev/null 2>log || fail "$(cat log)"
    # Start from an empty table, as at boot, so that no old rule lets the operator in.
    printf 'table inet catalog_store; delete table inet catalog_store; %s\n' "$rules" >trial.nft
    refuse_flush trial.nft 2>log || fail "$(cat log)"
    systemd-run --quiet --collect --unit "$1" --description 'Catalog store firewall trial' --property "WorkingDirectory=$PWD" \
        --property 'ExecStopPost=/bin/sh script undo' /bin/sh script run "$2"
    while [ ! -e open ] && is_running "$1"; do sleep 0.1; done
    if [ -e open ]; then
        respond open
    elif [ -e unchanged ]; then
        rm -r "/run/$1"
        respond unchanged
    else
        fail "the trial has ended early. $(cat log)"
    fi
}

# Whether this connection comes out of an ssh tunnel that had entered this machine before the trial.
is_tunnelled() {
    # shellcheck disable=SC2086
    set -- ${SSH_CONNECTION:-}
    [ $# -eq 4 ] && ss -Htnp "sport = :$2 and dport = :$4" | sed -n 's/.*"sshd[^"]*",pid=\([0-9]*\).*/\1/p' | grep -qxFf processes
}

# Called over a new ssh connection to confirm that the rules admit it. A call after the trial has ended proves nothing.
confirm() {
    verdict=late
    if cd "/run/$1" 2>/dev/null; then
        if is_tunnelled; then
            verdict=tunnelled
        elif rm open 2>/dev/null; then
            verdict=confirmed
        fi
    fi
    end "$1" $verdict
}

# Ends trial $1, and responds with $2 or the client's address once the old rules are back. A reboot deletes its folder.
end() {
    while is_running "$1"; do
        rm -f "/run/$1/open"
        sleep 0.1
    done
    [ ! -e "/run/$1/armed" ] || fail "its old rules could not be put back, but a reboot loads them: $(cat "/run/$1/log")"
    rm -rf "/run/${1:?}"
    client=${SSH_CONNECTION:-unknown}
    respond "${2:-${client%% *}}"
}

"$@"
