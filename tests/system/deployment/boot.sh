# Usage, in new mount and PID namespaces: boot.sh ROOT [SOURCE TARGET]...
# Builds a file system in memory at ROOT, with each SOURCE mounted read-only at its
# TARGET. Then runs the commands on standard input there. Nothing outside is written.
set -eu
root=$1
shift

share() {
    mkdir -p "$root$2"
    mount --bind "$1" "$root$2"
    mount -o remount,bind,ro "$root$2"
}

mount -t tmpfs -o mode=755 root "$root"
cd "$root"
mkdir -p dev etc opt proc root run srv tmp var/{lib,log}/nginx .etc/{upper,work}
mount -t tmpfs tmp tmp
mount -t overlay etc -o "lowerdir=/etc,upperdir=.etc/upper,workdir=.etc/work" etc
mount -t proc proc proc
for device in null random urandom zero; do
    touch "dev/$device"
    mount --bind "/dev/$device" "dev/$device"
done
ln -s /proc/self/fd dev/fd
for folder in /usr /bin /sbin /lib*; do
    if [ -L "$folder" ]; then cp -P "$folder" .; else share "$folder" "$folder"; fi
done
while [ $# -gt 0 ]; do
    share "$1" "$2"
    shift 2
done
exec chroot "$root" bash
