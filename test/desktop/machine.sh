#!/bin/bash
# A copy of this machine's files that lives in memory and is gone with this process, with a desktop in it.
#   machine.sh DISPLAY SHARED COMMAND…   runs the command there; SHARED is the one folder that both sides see
set -eu
display=$1 shared=$2
shift 2
mount --make-rprivate /
mount -t tmpfs tmpfs /mnt
mkdir /mnt/upper /mnt/work /mnt/root
mount -t overlay overlay -o lowerdir=/,upperdir=/mnt/upper,workdir=/mnt/work /mnt/root
for place in dev sys; do mount --rbind "/$place" "/mnt/root/$place"; done
mount -t proc proc /mnt/root/proc
mount -t tmpfs tmpfs /mnt/root/dev/shm
mkdir -p "/mnt/root$shared"
mount --bind "$shared" "/mnt/root$shared"
mkdir "$shared/home"
mount --bind "$shared/home" /mnt/root/root
export DISPLAY=$display HOME=/root LANG=en_GB.UTF-8
# Without -noreset, Xvfb restarts when its last client leaves, and drops those that are connecting.
exec chroot /mnt/root bash -c '
  Xvfb "$DISPLAY" -screen 0 1280x800x24 -nolisten tcp -noreset >/dev/null 2>&1 &
  until xdotool getdisplaygeometry >/dev/null 2>&1; do sleep 0.2; done
  exec dbus-run-session -- bash -c "
    openbox >/dev/null 2>&1 &
    dunst 2>/dev/null &
    trayer --edge top --align left --widthtype request --height 32 --SetDockType false 2>/dev/null &
    exec \"\$@\"" session "$@"
' desktop "$@"
