#!/bin/sh
# Takes the place of systemd, which would change the test machine's cgroups. It starts the unit's command with the unit's
# user, capability and environment.
unit=/etc/systemd/system/askee-server.service
setting() { sed -n "s/^$1=//p" $unit; }
pid=$(cat /run/service.pid 2> /dev/null)
is_active() { grep -qs '^State:.[^Z]' "/proc/${pid:-none}/status"; }
case $1 in
  daemon-reload) systemd-analyze verify $unit ;;
  is-active) is_active ;;
  stop)
    if is_active; then kill "$pid"; fi
    while is_active; do sleep 0.1; done ;;
  enable)
    user=$(setting User)
    capabilities=-all$(setting AmbientCapabilities | sed 's/CAP_/,+/' | tr A-Z a-z)
    cd /
    setsid setpriv --reuid "$user" --regid "$user" --init-groups --reset-env --no-new-privs \
      --inh-caps "$capabilities" --ambient-caps "$capabilities" \
      sh -ac ". $(setting EnvironmentFile); exec $(setting ExecStart)" < /dev/null >> /run/service.log 2>&1 &
    echo $! > /run/service.pid ;;
  *) exit 1 ;;
esac
