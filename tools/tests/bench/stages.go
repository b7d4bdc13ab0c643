package main

// step has shell commands for the host, and then for the desk. Either may be empty.
type step struct{ host, desk string }

// stage is a group of commands that begin with the same saved state. Each stage builds on the one before.
type stage struct {
	commands []command
	// isOnHost is set if the commands run on the host, and isRemote if they make gyrum work on another machine.
	isOnHost, isRemote bool
	setUp, restore     []step
}

// functions are those that the steps and the commands can call.
const functions = `
export EDITOR='sed -i s/^/x/'
STATE='/etc/many /etc/gyrum /etc/gyrum-hub /var/lib/gyrum /var/lib/gyrum-hub /var/cache/gyrum'
save() { rm -rf /var/tmp/saved; mkdir -p /var/tmp/saved $STATE; env -C / cp -a --parents $STATE /var/tmp/saved; }
restore() {
	mkdir -p $STATE; find $STATE -mindepth 1 -delete
	for dir in $STATE; do cp -a /var/tmp/saved$dir/. $dir; done
	sync -f /c
}
commit() { git add -A; git commit -q --allow-empty -m change; }
save_catalog() { commit; git tag -f saved; }
restore_catalog() { git reset -q --hard saved; git clean -qffdx; }

# These change the catalog.
edit_role() { sed -i 's/"port = /"listen = /' host-roles/$ROLE.yaml; }
add_file() { echo '  - {type: file, path: /etc/many/new, content: "edition = second"}' >>host-roles/many.yaml; }
change_files() { grep -rl 'edition = first' host-roles | xargs sed -i 's/edition = first/edition = second/'; }
delete_files() { sed -i '/^  - type: file/,$d' host-roles/many.yaml; }
drop_role() { sed -i 's/, many]/]/' hosts/h0.yaml; }
drop_other_hosts() { git rm -qr hosts host-roles ':!hosts/h0.yaml' ':!host-roles/many*'; }
empty_catalog() { git rm -qr hosts host-roles secrets recipients; }

# These change the host.
edit_files() { find /etc/many -type f | sort | sed -n '0~10p' | xargs sed -i 's/edition = first/edition = second/'; }
start_with_files_only() {
	printf 'name: h0\nroles: [many]\n' >hosts/h0.yaml
	find /var/lib/gyrum /etc/many -mindepth 1 -delete
	rm -rf /var/cache/gyrum/traces-* # a first apply has no cached results
}
outdate_package() { dpkg -i /srv/repo/with-conf_1.0_all.deb; }

# has EDITION COUNT DIRECTORY tests how many lines name an edition.
has() { test "$(grep -r "edition = $1" ${3:-/etc/many} | wc -l)" = $2; }
is_patched() { dpkg -s with-conf | grep -x 'Version: 2.0'; }

apply() { gyrum apply -q --auto-confirm "$@"; }
ssh_apply() { gyrum ssh apply h0 -q --auto-confirm "$@"; }

await() {
	for try in $(seq 600); do gyrum fleet status host:h0 | grep "$1" && return; sleep 0.2; done
	gyrum fleet status host:h0; false
}
publish_change() { add_file; commit; gyrum fleet publish "$@"; await '1 differs'; }
roll_out() { gyrum fleet approve host:h0 --yes --soak 0s --wait; }
start_hub() { systemctl reset-failed; chown -R gyrum-hub: /var/lib/gyrum-hub; systemctl start gyrum-hub; }
start_agent() { systemctl reset-failed; systemctl start gyrum-agent; }
leave_hub() { systemctl stop gyrum-agent; rm -rf /var/lib/gyrum/fleet; }
`

// writeSecrets makes the keys, and encrypts each role's secret for the operator and the role's hosts.
const writeSecrets = `
git init -q -b main; git config user.name op; git config user.email op@example.org
mkdir -p ~/.ssh; ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519; cp ~/.ssh/id_ed25519.pub operator.pub
printf 'StrictHostKeyChecking accept-new\nLogLevel ERROR\nKexAlgorithms curve25519-sha256\n' >~/.ssh/config
gyrum secret generate first
for role in $(grep -l secret_ref host-roles/*.yaml); do cp secrets/first.age secrets/$(basename $role .yaml).age; done
rm secrets/first.age
echo "host h0 $(cat h0.pub)" >>recipients; rm h0.pub
for n in $(seq $(ls hosts | wc -l) | head -n -1); do
	echo "host h$n $(gyrum secret key /tmp/key$n 2>/dev/null)"
done >>recipients
gyrum secret rekey --force`

// admitOperator lets the desk log in. Lingering keeps systemd from starting a manager for some logins only.
const admitOperator = `mkdir -p ~/.ssh; cp operator.pub ~/.ssh/authorized_keys; systemctl start ssh
systemd-run -q --wait loginctl enable-linger root`

// install does what the Debian packages do, from their sources in /mnt.
const install = `mkdir -p /usr/lib/gyrum $STATE
cp /opt/gyrum/gyrum /opt/gyrum/gyrum-hub /usr/bin
cp /opt/gyrum/gyrum-link /opt/gyrum/gyrum-eval /mnt/report /usr/lib/gyrum
cp /mnt/units/* /mnt/hub/gyrum-hub.service /usr/lib/systemd/system; cp /mnt/etc/default/gyrum /etc/default
cp /mnt/hub/config.yaml /etc/gyrum-hub; systemd-sysusers /mnt/hub/sysusers.conf; systemctl daemon-reload
`

var stages = []stage{
	{
		commands: catalogCommands,
		setUp: []step{
			{host: "gyrum secret key >h0.pub", desk: writeSecrets},
			{desk: "save_catalog; gyrum validate"},
		},
		restore: []step{{desk: "restore_catalog"}},
	},
	{
		commands: localCommands,
		isOnHost: true,
		setUp: []step{{host: `sh -e /var/tmp/furnish; start_with_files_only; apply; restore_catalog; apply
			for run in $(seq $((2 * SIZE))); do chmod 775 /etc/many; apply --only directory:/etc/many; done
			gyrum check --record /var/tmp/h0.tape; save`}},
		restore: []step{{host: "restore_catalog; restore"}},
	},
	{
		commands: sshCommands,
		isRemote: true,
		setUp: []step{
			{host: admitOperator},
			{desk: "add_file; ssh_apply; gyrum ssh undo h0 --auto-confirm; restore_catalog; ssh_apply"},
			{host: "save"},
		},
		restore: []step{{host: "restore_catalog; restore"}},
	},
	{
		commands: hubCommands,
		isRemote: true,
		setUp: []step{
			{host: install, desk: install + admitOperator},
			{desk: "gyrum fleet init root@desk; save_catalog; gyrum fleet publish"},
			{desk: "gyrum ssh join h0; await '1 in sync'"},
			{host: "systemctl stop gyrum-agent; save", desk: "systemctl stop gyrum-hub; save; start_hub"},
			{host: "start_agent", desk: "await '1 in sync'"},
		},
		restore: []step{
			{host: "systemctl stop gyrum-agent; restore_catalog; restore"},
			{desk: "systemctl stop gyrum-hub; restore; start_hub"},
			{host: "start_agent", desk: "await '1 in sync'"},
		},
	},
}
