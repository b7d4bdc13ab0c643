package vm

// worksWithYama checks all that managesLiveTypes has applied. The value 3 lasts until the next boot.
func (g *guest) worksWithYama() {
	g.shell("sysctl kernel.yama.ptrace_scope=2")
	g.ends(g.startGyrum("check"), 0, "1 in sync")

	g.shell("sysctl kernel.yama.ptrace_scope=3")
	g.declare(liveResources() + "\n- {type: mysql_database, name: hardened}")
	g.ends(g.startGyrum("apply", "--auto-confirm", "--only=mysql_database:hardened"), 0, "1 host converged")
	g.prints(`mariadb -Ne "SHOW DATABASES LIKE 'hardened'"`, "hardened")
}

// blockOverlayScript follows the CIS benchmarks. Docker has loaded the module.
const blockOverlayScript = `docker kill $(docker ps -q) >/dev/null
systemctl stop docker.socket docker.service containerd.service
printf 'install overlay /bin/false\nblacklist overlay\n' >/etc/modprobe.d/cis.conf
`

// countBanners prints how often the guest's running sshd shows its banner to a new client.
const countBanners = `ssh -o BatchMode=yes -o StrictHostKeyChecking=no nobody@127.0.0.1 2>&1 |
grep -cFf /etc/issue.net || true`

// worksWithoutOverlay changes a file of sshd, which gyrum would test on a copy of the guest. The
// catalog does not declare ssh.service, so the reload is left to the administrator.
func (g *guest) worksWithoutOverlay() {
	const (
		file   = "/etc/ssh/sshd_config.d/banner.conf"
		only   = "--only=file:" + file
		reload = "systemctl reload ssh.service"
		remedy = "the kernel module overlay is blocked or missing (no such device); allow it in /etc/modprobe.d"
	)
	g.shell(blockOverlayScript)
	g.await("rmmod overlay")
	g.declare(liveResources() + "\n- {type: file, path: " + file + `, content: "Banner /etc/issue.net\n"}`)

	g.ends(g.startGyrum("rehearse", only), 1, remedy)
	g.ends(g.startGyrum("apply", "--auto-confirm", only), 2, "not tested", remedy, "run "+reload)
	g.prints(countBanners, "0")

	g.shell(reload)
	g.ends(g.startGyrum("check", only), 0)
	g.prints(countBanners, "1")
	g.shell("test ! -e /sys/module/overlay")
}
