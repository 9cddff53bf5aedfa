# shellcheck shell=bash
# Machines with a real systemd, each in $scratch/MACHINE and with a network of its own. New ones are copies of $scratch/root.

: "${scratch:?}" "${name:?}"

cgroups() {
    local hierarchy
    for hierarchy in /sys/fs/cgroup{,/systemd,/unified}; do
        [ ! -e "$hierarchy/cgroup.procs" ] || echo "$hierarchy/$name-$1"
    done
}

init_of() { pgrep --parent "$(<"$scratch/$1.pid")" --exact systemd; }

# Runs the command line $2 in root's home on the machine $1.
on() { nsenter --target "$(init_of "$1")" --all env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin bash -ec "cd /root; $2"; }

# $2 is a function that gives the machine its network.
boot() {
    local deadline=$((SECONDS + 120)) connect=${2:-true} cgroup
    [ -d "$scratch/$1" ] || cp -a --reflink=auto "$scratch/root" "$scratch/$1"
    (
        # Its systemd takes over the cgroup in which it starts.
        for cgroup in $(cgroups "$1"); do
            mkdir "$cgroup"
            echo "$BASHPID" >"$cgroup/cgroup.procs"
        done
        # nspawn keeps its state in /run.
        # shellcheck disable=SC2016
        exec unshare --mount sh -ec 'mount -t tmpfs tmpfs /run; exec "$@"' - systemd-nspawn --boot --register=no --keep-unit \
            --private-network --resolv-conf=off --link-journal=no --console=pipe --machine localhost --directory "$scratch/$1"
    ) </dev/null >"$scratch/$1.console" 2>&1 &
    echo $! >"$scratch/$1.pid"
    until [[ $(on "$1" 'systemctl is-system-running' 2>/dev/null) =~ ^(running|degraded)$ ]]; do
        if ! kill -0 $! 2>/dev/null || [ "$SECONDS" -ge "$deadline" ]; then
            cat "$scratch/$1.console" >&2
            echo "FAILED: $1 did not boot" >&2
            return 1
        fi
        if init_of "$1" >/dev/null; then
            "$connect" "$1"
            connect=true
        fi
        sleep 0.3
    done
    "$connect" "$1"
}

# Ends all its processes at once.
kill_machine() {
    local cgroup deadline=$((SECONDS + 60))
    kill -KILL "$(init_of "$1")" 2>/dev/null || true
    for cgroup in $(cgroups "$1"); do
        while [ -d "$cgroup" ] && ! find "$cgroup" -depth -type d -delete 2>/dev/null; do
            [ "$SECONDS" -lt "$deadline" ] || return 1
            sleep 0.2
        done
    done
    rm "$scratch/$1.pid"
}

running_machines() { find "$scratch" -maxdepth 1 -name '*.pid' -exec basename {} .pid \; | sort; }
