#!/bin/sh
# A machine with systemd as its first process, without touching this one: namespaces of its own, whose root is a copy of this one in
# memory. It is gone when the process that was started is killed.
#   in-systemd.sh NAME FOLDER [NETWORK]   FOLDER is seen inside as /shared; nsenter leads in. NETWORK is a namespace of
#                                         `ip netns`; without one, loopback is its only network
#   in-systemd.sh NAME --clean            afterwards: takes its empty control groups away
set -eu
if [ "${IN_SYSTEMD:-}" != yes ]; then
  # systemd wants a tree of control groups that is its own.
  groups=$(findmnt --types cgroup2 --noheadings --output TARGET --first-only)/holdfast-test-$1
  if [ "$2" = --clean ]; then exec find "$groups" -depth -type d -exec rmdir {} ';'; fi
  mkdir -p "$groups"
  echo $$ >"$groups/cgroup.procs"
  export IN_SYSTEMD=yes
  if [ -n "${3:-}" ]; then network="nsenter --net=/run/netns/$3"; else network='unshare --net'; fi
  exec $network unshare --mount --propagation private --uts --ipc --cgroup --pid --fork --kill-child "$0" "$@"
fi
top=/mnt
mount -t tmpfs tmpfs "$top"
mkdir "$top/upper" "$top/work" "$top/root"
mount -t overlay overlay -o "lowerdir=/,upperdir=$top/upper,workdir=$top/work" "$top/root"
cd "$top/root"
mkdir shared old
mount --bind "$2" shared
rm -f etc/hostname etc/resolv.conf
echo "$1" >etc/hostname
echo 127.0.0.1 localhost >etc/hosts
mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
for folder in run tmp dev; do mount -t tmpfs -o mode=1777 tmpfs "$folder"; done
# Copies, not bind mounts: a container runtime changes the owner of /dev/null, which must not affect this machine's.
for device in null zero full random urandom tty; do cp --archive "/dev/$device" dev; done
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
ip link set lo up
# Nothing of this machine's own services is started.
printf '[Unit]\nDescription=Only what is started by hand\n' >etc/systemd/system/test.target
pivot_root . old
umount --lazy /old
exec env -i container=test PATH=/usr/sbin:/usr/bin:/sbin:/bin /lib/systemd/systemd --unit=test.target --log-target=null
