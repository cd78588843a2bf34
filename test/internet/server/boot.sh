#!/bin/sh
# Turns private mount and PID namespaces into a fresh server with the account `lab`, and runs sshd as their first process.
set -eu
[ $$ = 1 ]
folder=$1
mount -t tmpfs -o mode=755 none /run
mkdir -p /run/sshd /run/systemd/system /run/etc /run/work
mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/work none /etc
mount --bind "$folder/prefix" /usr/local
rm -f /etc/resolv.conf /etc/hosts
cp "$folder/resolv.conf" "$folder/hosts" /etc
install "$(dirname "$0")/systemctl.sh" /usr/local/bin/systemctl
useradd --no-log-init --home-dir "$folder/lab" --shell /bin/bash --password '*' lab
chown -R lab "$folder/lab"
echo 'lab ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/lab
exec /usr/sbin/sshd -D -e -f "$folder/sshd_config"
