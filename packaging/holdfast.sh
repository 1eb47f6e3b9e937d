#!/bin/sh
# The `holdfast` command of the container image, for both the entry point and `exec`.
set -eu

# On an empty volume the service waits until setup or join has filled it (src/tools/setup/start-service.ts).
if [ "$*" = 'host --data /var/lib/holdfast' ]; then
  rm -f "$HOLDFAST_START_FILE"
  if ! [ -w /var/lib/holdfast ]; then
    echo "Cannot start Holdfast: /var/lib/holdfast is not writable. Give the volume to user $(id -u)." >&2
    exit 1
  fi
  if ! [ -e /var/lib/holdfast/holdfast.yaml ]; then
    echo 'The volume has no host yet. Run "holdfast setup" or "holdfast join" in this container.'
    trap 'exit 0' TERM INT
    until [ -e "$HOLDFAST_START_FILE" ]; do sleep 0.5; done
  fi
fi

# Docker passes no capabilities to a user other than root. This copy of setpriv has them as file capabilities, and makes
# those that the container is allowed ambient, as AmbientCapabilities does in the systemd unit. File capabilities on Node
# itself would not reach `ip`.
setpriv=/usr/lib/holdfast/setpriv
allowed=
for each in net_bind_service net_admin net_raw; do
  if $setpriv --inh-caps +$each --ambient-caps +$each true 2>/dev/null; then allowed=$allowed,+$each; fi
done
[ -n "$allowed" ] || exec /usr/bin/holdfast "$@"
exec $setpriv --inh-caps "${allowed#,}" --ambient-caps "${allowed#,}" /usr/bin/holdfast "$@"
