#!/bin/sh
# Builds the guest's image: Debian 12 with systemd, sshd and cryptsetup, and the addresses of the first node. It has no Holdfast.
#   build-image.sh FOLDER   leaves root.raw, vmlinuz, initrd and root's ssh key there
set -eu
# In a mount namespace, so that an interrupted debootstrap leaves no /proc mounted in the folder.
if [ "${IN_BUILD:-}" != yes ]; then IN_BUILD=yes exec unshare --mount --propagation private "$0" "$@"; fi
cd "$1"
packages=systemd-sysv,udev,dbus,openssh-server,cryptsetup,e2fsprogs,iproute2,adduser,libatomic1,linux-image-cloud-amd64
# Without a Debian mirror in apt's configuration, debootstrap uses its default.
# shellcheck disable=SC2016 # apt expands it
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
debootstrap --variant=minbase --include=$packages bookworm root ${mirror:+"$mirror"}

network() { printf '[Match]\nName=%s\n[Network]\nAddress=%s\nIPv6AcceptRA=no\n' "$1" "$2" >"root/etc/systemd/network/$1.network"; }
network eth0 192.0.2.11/24
network eth1 10.10.10.1/24
systemctl --root root enable systemd-networkd
echo mbx01-node1 >root/etc/hostname
echo '/dev/vda / ext4 defaults 0 1' >root/etc/fstab
: >root/etc/resolv.conf
ssh-keygen -q -t ed25519 -N '' -C '' -f key
install -D -m 0600 key.pub root/root/.ssh/authorized_keys
# A session of logind takes seconds in emulation.
echo 'UsePAM no' >root/etc/ssh/sshd_config.d/test.conf

cp root/boot/vmlinuz-* vmlinuz
cp root/boot/initrd.img-* initrd
rm root/var/cache/apt/archives/*.deb
mke2fs -q -t ext4 -d root root.raw 4G
rm -r --one-file-system root
