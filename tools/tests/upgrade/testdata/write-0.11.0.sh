# write.sh sources this file for 0.11.0 and later releases, after write-0.10.0.sh.
# shellcheck shell=sh disable=SC2086,SC2154 # begin sets $dir, and several flags in $at

# An apply has pruned a user, its key and a sudo rule. The user is still logged in, root has a copy
# of the key, and the rule has returned. Another key is still declared, as a line of a whole file.
ssh-keygen -q -t ed25519 -N '' -C leaver -f /root/leaver
ssh-keygen -q -t ed25519 -N '' -C filed -f /root/filed
useradd -m -p '*' keeper
mkdir -p /etc/sudoers.d
install -d -o keeper /home/keeper/.ssh
begin access <<END
  - {type: user, name: leaver, shell: /bin/sh, home: /home/leaver, create_home: true}
  - {type: ssh_key, user: leaver, name: laptop, key: "$(cat /root/leaver.pub)"}
  - {type: file, path: /etc/sudoers.d/leaver, mode: "0440", content: "keeper ALL=(ALL) ALL\\n"}
  - {type: file, path: /home/keeper/.ssh/authorized_keys, owner: keeper, content: "$(cat /root/filed.pub)\\n"}
END
printf 'roles: [site]\nprune: true\n' >$dir/catalog/catalog.yaml
cp /root/filed.pub $dir
gyrum apply --auto-confirm $at

# The unit's name is that of a connection to sshd, so its process stands in for a login.
systemd-run --collect -u sshd@leaver -p Type=exec --uid leaver sleep infinity
cat /root/leaver.pub >>/root/.ssh/authorized_keys
cp -p /etc/sudoers.d/leaver $dir/rule
redeclare /leaver/d
gyrum apply --auto-confirm $at
cp -p $dir/rule /etc/sudoers.d/leaver
gyrum check --save $at
systemctl stop sshd@leaver
