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

# Prints the rules file $1 and the files that it includes.
with_includes() {
    cat "$1"
    echo
    sed -n 's/^[^#]*include[[:space:]]*"\([^"]*\)".*/\1/p' "$1" | while IFS= read -r pattern; do
        IFS=
        for file in $pattern /etc/$pattern; do
            [ ! -f "$file" ] || with_includes "$file"
        done
    done
}

# Prints the loaded tables that the new rules name. Other tables belong to ufw, Docker and so on, and may change.
named_tables() {
    nft list tables | while read -r _ family name; do
        before=$family
        [ "$family" != ip ] || before='ip|table|chain|rule|set|map|element'
        if grep -Eq "^([^#]*[^#[:alnum:]])?($before)[[:space:]]+$name([^[:alnum:]_./-]|\$)" all.nft; then
            echo "$family $name"
        fi
    done | sort
}

loaded_rules() {
    named_tables | while read -r family name; do nft --stateless list table "$family" "$name" || exit; done
}

# Prints one nft transaction that restores the old rules.
way_back() {
    named_tables | sed 's/^/delete table /'
    cat old.nft
}

# The trial unit's main process: loads the new rules for at most $1 seconds. Taking the file `open` ends the trial.
run() {
    exec >>log 2>&1 9>>$LOCK
    flock 9
    loaded_rules >old.nft
    way_back | nft --check --file - || { echo "nft could not put today's rules back, so the new ones were not loaded"; exit 1; }
    ls /proc >processes
    : >armed
    nft --file trial.nft
    if cmp -s firewall.nft $INSTALLED && loaded_rules | cmp -s - old.nft; then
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
        way_back | nft --file - >>log 2>&1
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
    with_includes trial.nft >all.nft
    if grep -Eq '^([^#]*;)?[[:space:]]*flush[[:space:]]+ruleset' all.nft; then
        fail "firewall.nft includes a file with \`flush ruleset\`, which would delete the rules of ufw and Docker: remove that line"
    fi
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
