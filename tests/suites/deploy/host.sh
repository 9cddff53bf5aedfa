# shellcheck shell=bash
# What the two test hosts share. Sourced from the top of the clone, with the folder of built programs as $1.

[ "$(id -u)" -eq 0 ] || { echo "this test starts a host in namespaces of its own: run it as root" >&2; exit 1; }
for program in catalog-raft order frontend cluster-config catalogctl; do
    [ -x "${1:?name a folder of built programs}/$program" ] || { echo "$1 has no program $program" >&2; exit 1; }
done
root=$(.ci/setup/debian-root)
export root
name=catalog-test-$$
# Not in memory: the root and the volumes are large.
scratch=$(mktemp -d "/var/tmp/$name.XXXX")

# The kernel-wide settings that systemd, the kubelet and kube-proxy change if they may.
settings() {
    grep -s '' /proc/sys/vm/{overcommit_memory,panic_on_oom,max_map_count} /proc/sys/fs/{file-max,nr_open} \
        /proc/sys/kernel/{panic,panic_on_oops,pid_max,core_pattern,keys/root_max{keys,bytes}} \
        /proc/sys/net/ipv4/ip_forward /proc/sys/net/netfilter/nf_conntrack_max || true
}

# The script defines remove_host, and sets `before` to the settings once it has started all that it needs of this machine.
before=
finish() {
    local status=$?
    trap '' INT TERM
    remove_host || { echo "FAILED: the host $name could not be removed" >&2; status=1; }
    rm -rf --one-file-system "$scratch"
    if [ -n "$before" ] && ! diff <(echo "$before") <(settings); then
        echo "FAILED: these settings of this machine have changed" >&2
        status=1
    fi
    [ "$status" -ne 0 ] || echo "passed in $SECONDS s; the host is removed, and this machine's settings are unchanged"
    exit "$status"
}
trap finish EXIT
trap 'exit 130' INT TERM
