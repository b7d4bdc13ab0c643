package hosts

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// imageHook is a customize hook of mmdebstrap. $1 is the image.
const imageHook = `mkdir "$1/opt/gyrum"; cp "$PROGRAM"/gyrum "$1/opt/gyrum"; cp -r c "$1/c"; cp -r "$BASE/srv/repo" "$1/srv"
echo 'deb [trusted=yes] file:/srv/repo ./' >"$1/etc/apt/sources.list.d/test.list"; chroot "$1" apt-get -qq update
chroot "$1" /opt/gyrum/gyrum apply --image --catalog /c --host t --auto-confirm`

func TestAnImageFromMmdebstrapBootsInSync(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	dir := t.TempDir()
	m := &managed{t: t, catalog: filepath.Join(dir, "c")}
	base, err := realhost.Base().Build(t.Context())
	if err := errors.Join(err, os.CopyFS(m.catalog+"/host-roles/nginx", os.DirFS(repository()+"/examples/host-roles/nginx"))); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"host-roles/gyrum-prober.yaml", "examples/host-roles/nginx.yaml"} {
		text, err := readRepository(name)
		if err != nil {
			t.Fatal(err)
		}
		m.put("host-roles/"+filepath.Base(name), string(text))
	}
	m.resources(`
		- {type: file, path: /etc/systemd/system/spare.service, content: "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n"}
		- {type: file, path: /srv/www/www.example.org/index.html, content: "It works.\n"}
		- {type: systemd_unit, name: spare.service, state: stopped, enabled: false}
		- {type: systemd_unit, name: systemd-firstboot.service, masked: true}
		- {type: systemd_unit, name: systemd-networkd-wait-online.service, masked: true}
	`)
	m.put("hosts/t.yaml", "name: t\nroles: [gyrum-prober, nginx, t]\nvalues: {nginx: {sites: {www.example.org: {}}}}\n")
	// Without a machine ID, systemd applies its presets at the first boot.
	build := exec.CommandContext(t.Context(), "unshare", "--mount", "--pid", "--kill-child", "--mount-proc", "sh", "-ec",
		`mmdebstrap --variant=apt --include=systemd-sysv,dbus --dpkgopt=force-unsafe-io --customize-hook="set -e; $1" "$2" root $`+realhost.MirrorEnv+`
		rm -f root/etc/machine-id root/var/lib/dbus/machine-id`, "sh", imageHook, realhost.Base().Suite)
	build.Dir, build.Env = dir, append(os.Environ(), "PROGRAM="+program, "BASE="+base)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out[max(0, len(out)-4000):])
	}
	for _, pattern := range []string{"var/*/gyrum", "run/gyrum*", "tmp/*", "root/.cache", "usr/sbin/policy-rc.d*"} {
		if left, _ := filepath.Glob(filepath.Join(dir, "root", pattern)); left != nil {
			t.Errorf("the image contains %s", left)
		}
	}

	m.Host = realhost.Boot(t, realhost.Options{Root: filepath.Join(dir, "root"), Hostname: "t", Binds: []realhost.Bind{ownCache(t)}})
	if r := m.Run("bash", "-c", `exec 3<>/dev/tcp/127.0.0.1/80; printf 'GET / HTTP/1.0\r\nHost: www.example.org\r\n\r\n' >&3; cat <&3`); !strings.HasSuffix(r.Stdout, "It works.\n") {
		t.Errorf("nginx: %s", r)
	}
	if r := m.Try("systemctl is-active gyrum-prober spare; systemctl is-enabled spare systemd-firstboot.service"); r.Stdout != "active\ninactive\ndisabled\nmasked\n" {
		t.Errorf("systemd: %s", r)
	}
	if o := m.check(); o.code != 0 || len(o.last().Items) != 0 {
		t.Errorf("the first check: %s", o)
	}
}

// The chroot shares /run and /proc with a booted host, which must not notice the apply.
func TestAnImageChangesNothingOutside(t *testing.T) {
	t.Parallel()
	base, err := realhost.Base().Build(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	m := boot(t, realhost.Bind{Outside: base, Inside: "/base"})
	m.unit("outer.service", "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n")
	m.Publish(realhost.Deb{Name: "intrusive", Version: "1", Scripts: map[string]string{"postinst": `touch /run/intrusion
		sysctl net.ipv4.ip_default_ttl=7 || true; systemctl daemon-reload; systemctl restart outer; policy-rc.d intrusive start || echo $? >/srv/denied`}})
	m.Shell(`systemctl enable -q --now outer; mkdir /layers /image; mount -t tmpfs tmpfs /layers; mkdir -m 755 /layers/upper /layers/work
		mount -t overlay overlay -o lowerdir=/base,upperdir=/layers/upper,workdir=/layers/work /image
		cp -a /etc/systemd /image/etc; cp -a /srv/repo /image/srv; mkdir /image/c /image/cache; mount --bind /var/cache/gyrum /image/cache
		for d in dev proc run opt c; do mount --rbind /$d /image/$d; done
		chroot /image apt-get -qq update; echo 'exit 0' | install /dev/stdin /image/usr/sbin/policy-rc.d
		echo hunter2hunter2 | install -m 600 /dev/stdin /image/root/secret`)
	m.resources(`
		- {type: package, name: intrusive}
		- {type: package, name: eager-daemon}
		- {type: systemd_unit, name: eager-daemon.service, state: started, health: {tcp: 9}}
		- {type: systemd_unit, name: outer.service, state: stopped, enabled: false}
		- {type: user, name: app, password: {secret_ref: "file:/root/secret"}}
		- {type: file, path: /srv/private, mode: "0600", content: {secret_ref: "file:/root/secret"}}
		- {type: file, path: /srv/public, owner: app, content: text, validate: "test -e /srv/private"}
		- {type: command, id: "command:later", run: "touch /srv/later", run_on: ["file:/srv/public"]}
		- {type: file, path: /run/app.conf, content: text}
		- {type: file, path: /dev/shm/app.conf, content: text}
		- {type: systemd_unit, name: ctrl-alt-del.target, masked: true}
		- {type: sysctl, name: net.ipv4.ip_default_ttl, value: 9}
		- {type: nftables_table, family: inet, name: t, rules: "chain c { }"}
		- {type: postgres_role, name: app}
		- {type: postgres_database, name: app}
	`)
	inside := func(code int, arguments string, want ...string) string {
		t.Helper()
		r := m.Try("chroot /image gyrum --catalog /c --host t --cache-dir /cache " + arguments + " 2>&1")
		for _, text := range want {
			if r.Code != code || !strings.Contains(strings.Join(strings.Fields(r.Stdout), " "), text) {
				t.Fatalf("%s: want exit code %d and %q: %s", arguments, code, text, r)
			}
		}
		return r.Stdout
	}
	const outer = `systemctl show -P InvocationID outer; systemctl is-enabled outer; systemctl show -P UnitsLoadTimestampMonotonic
		sysctl net.ipv4.ip_default_ttl; ls /run /dev/shm; cat /proc/1/mounts; pgrep -c sleep`
	before := m.Shell(outer)
	if r := m.Run(command("check", "--image")...); r.Code != 1 || !strings.Contains(r.Stderr+r.Stdout, "systemd runs on this root") {
		t.Errorf("--image on a booted host: %s", r)
	}
	inside(1, "check", "--image")
	inside(64, "check --image --save", "cannot be combined")
	_, hash, _ := strings.Cut(inside(2, "check --image", "--image --confirm-plan"), "--confirm-plan ")
	t.Log(inside(0, "apply --image --confirm-plan "+strings.TrimSpace(hash), "12 deferred", "file:/run/app.conf: the path is not on disk",
		"file:/srv/private: it holds a secret", "user:app (password)",
		"sysctl:net.ipv4.ip_default_ttl: live state", "eager-daemon.service (state, health): without enabled: true"))
	inside(0, "check --image", "in sync")
	inside(0, "check --image -o json", `"deferred"`)
	if after := m.Shell(outer); after != before {
		t.Errorf("the outer host had\n%s\nand has\n%s", before, after)
	}
	if r := m.Try("cd /layers/upper; ls srv; cat srv/denied usr/sbin/policy-rc.d*; grep -rl hunter2 .; find . -name gyrum -o -name '*.key'; systemctl --root=/image is-enabled outer ctrl-alt-del.target"); r.Stdout != "denied\npublic\nrepo\n101\nexit 0\n./root/secret\ndisabled\nmasked\n" {
		t.Errorf("the image: %s", r)
	}
	for _, change := range []string{"systemctl --root=/image enable outer", "rm -r /image/etc/systemd/system-preset"} {
		m.Shell(change)
		inside(2, "check --image", "outer.service")
		inside(0, "apply --image --auto-confirm", "1 applied")
	}

	m.resources(`- {type: command, id: "command:kill", run: "kill -KILL $PPID", creates: /srv/never}`)
	m.Try("chroot /image gyrum apply --image --catalog /c --host t --cache-dir /cache --auto-confirm")
	m.Shell("grep -q 101 /image/usr/sbin/policy-rc.d")
	m.resources(`- {type: file, path: /srv/public, content: wrong, validate: "grep text /srv/public"}`)
	for range 2 {
		inside(1, "apply --image --auto-confirm", "refused", "not converged")
	}
	if got := m.Shell("cat /image/usr/sbin/policy-rc.d*"); got != "exit 0" {
		t.Errorf("after a killed and a failed apply, the policy is %q", got)
	}
}
