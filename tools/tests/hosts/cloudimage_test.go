package hosts

import "gyrum.ai/tools/tests/realhost"

// localCloudInit keeps cloud-init from asking a metadata service, and from replacing the network,
// the name, the keys and the apt source of a test host.
const localCloudInit = `mkdir -p /etc/cloud/cloud.cfg.d
cat >/etc/cloud/cloud.cfg.d/99_test.cfg <<END
datasource_list: [NoCloud, None]
network: {config: disabled}
preserve_hostname: true
ssh_deletekeys: false
disable_root: false
apt: {preserve_sources_list: true}
growpart: {mode: "off"}
resize_rootfs: false
END`

// cloudImage makes a host begin as Debian's cloud images do: with cloud-init, and without the logs
// of its installation. The provider allows password logins.
var cloudImage = serverRecipe{
	name:     "cloud-image",
	packages: []string{"cloud-init"},
	reboots:  true,
	script: `setup() {
	apt-get install -y --no-install-recommends cloud-init sudo
	mkdir -p /var/lib/cloud/seed/nocloud
	echo 'instance-id: first' >/var/lib/cloud/seed/nocloud/meta-data
	printf '#cloud-config\nssh_pwauth: true\n' >/var/lib/cloud/seed/nocloud/user-data
	rm /var/log/bootstrap.log /var/log/dpkg.log /var/log/apt/history.log
}
probe() { grep PasswordAuthentication /etc/ssh/sshd_config.d/50-cloud-init.conf; }
`,
}

// releaseUpgrade upgrades a server from Debian 12 to 13, and keeps its edited files.
var releaseUpgrade = serverRecipe{
	name:    "release-upgrade",
	reboots: true,
	script: `setup() {
	echo 'deb [trusted=yes] file:` + realhost.NextRepository + ` ./' >/etc/apt/sources.list
	apt-get update
	apt-get full-upgrade -y -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold
	apt-get autoremove -y
}
probe() { grep '^13' /etc/debian_version; }
`,
}
