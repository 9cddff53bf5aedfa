# shellcheck shell=sh
# A machine for firewall trials: the real nft, and stand-ins for systemd. main.rs runs it in new network and mount
# namespaces, with the trial's $script and $rules in the environment, and appends the steps of a test.
set -eu
mount -t tmpfs tmpfs /run
mkdir /run/bin
cd /run
NFT=$(command -v nft)
export NFT PATH="/run/bin:$PATH"

cat >bin/systemd-run <<'END'
#!/bin/sh
while [ "$1" != /bin/sh ]; do shift; done
: >/run/active
{ "$@"; /bin/sh script undo; rm /run/active; } >/dev/null 2>&1 &
END
cat >bin/systemctl <<'END'
#!/bin/sh
if [ -e /run/active ]; then echo active; else echo inactive; fi
END
# In place of the trial's load, this nft runs the commands in $AT_LOAD. Their `load` does the real load.
cat >bin/nft <<'END'
#!/bin/sh
load() { "$NFT" --file trial.nft; }
[ "$*" = '--file trial.nft' ] || exec "$NFT" "$@"
eval "${AT_LOAD:-load}"
END
chmod +x bin/*

call() { sh -c "${script:?}" sh "$@" 2>&1; }
ruleset() { nft list tables | sort | while read -r _ family name; do nft --stateless list table "$family" "$name"; done; }

# Fails unless the output of the command after $1 has the text $1.
prints() {
    wanted=$1
    shift
    said=$("$@") || true
    case $said in
        *"$wanted"*) ;;
        *) echo "$* has not printed \"$wanted\", but: $said"; exit 1 ;;
    esac
}

remember() { ruleset >remembered; }
is_as_remembered() { ruleset | diff remembered -; }
begin() { prints 'response open' call begin trial 600; }
confirm() { prints 'response confirmed' call confirm trial; }
