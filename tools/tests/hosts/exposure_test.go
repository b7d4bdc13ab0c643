package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// leakyPackage brings a public configuration file, a private one, and a private directory with data.
var leakyPackage = realhost.Deb{
	Name: "shop", Version: "1",
	Scripts: map[string]string{"postinst": `install -d /etc/shop
		echo '[db]' >/etc/shop/public.ini
		install -m 600 /etc/shop/public.ini /etc/shop/private.ini
		install -d -m 700 /var/lib/shop
		echo needle >/var/lib/shop/orders`},
}

// nobodyFinds asserts in which files the user nobody finds the word needle.
func (m *managed) nobodyFinds(files ...string) {
	m.t.Helper()
	const search = "runuser -u nobody -- grep -rls --exclude-dir=repo needle /srv /etc/shop /var/lib/shop | sort"
	m.prints(search, strings.Join(files, "\n"))
}

func TestWhatIsPrivateStaysPrivate(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	const (
		reference = `{secret_ref: "file:/root/password"}`
		entry     = `format: ini, section: db, key: password, value: "${secret:db}", secrets: {db: ` + reference + "}"
	)
	host := bootSSH(t, "t", realhost.WithArchive(), nil)
	host.Shell("umask 077; echo needle >/root/password")

	host.sshCase("a secret needs a mode", func(m *managed) {
		m.resources(`- {type: file, path: /srv/key, content: "${secret:db}", secrets: {db: ` + reference + "}}")
		plan := m.operator(1, "gyrum ssh check", "every user could read", `"0600"`)
		if strings.Contains(plan, "not world-readable") {
			m.t.Errorf("the plan calls a public file private: %s", plan)
		}
		m.operator(1, "gyrum ssh apply --auto-confirm")
		m.nobodyFinds()

		m.resources(`- {type: file, path: /srv/key, mode: "0644", content: ` + reference + "}")
		m.operator(0, "gyrum ssh apply --auto-confirm")
		m.nobodyFinds("/srv/key")

		m.resources(`- {type: file, path: /srv/key, content: ` + reference + "}")
		m.operator(2, "gyrum ssh check", "every user can read")
		m.resources(`- {type: file, path: /srv/key, mode: "0600", content: ` + reference + "}")
		m.operator(0, "gyrum ssh apply --auto-confirm")
		m.nobodyFinds()
	})

	t.Run("the modes that a package brings", func(t *testing.T) {
		m := host.in(t)
		m.Repository("/opt/repository", leakyPackage)
		m.Shell("echo deb [trusted=yes] file:/opt/repository ./ >/etc/apt/sources.list.d/shop.list; apt-get update -qq")
		m.declines(`
			- {type: package, name: shop}
			- {type: setting, path: /etc/shop/public.ini, `+entry+`}
			- {type: setting, path: /etc/shop/private.ini, `+entry+`}
			- {type: directory, path: /var/lib/shop}`, "every user could read the secret in /etc/shop/public.ini")
		m.nobodyFinds()
		m.prints("grep -rl needle /etc/shop", "/etc/shop/private.ini")
	})

	t.Run("a file system that is mounted on a public directory", func(t *testing.T) {
		m := host.in(t)
		const directory = "- {type: directory, path: /srv/data}\n"
		m.resources(directory)
		m.converge()

		const mount = "- {type: mount, path: /srv/data, device: /var/lib/shop, fstype: none, options: bind}"
		m.declines(directory+mount, "/srv/data is private")
		m.declines(directory+mount, "/srv/data is private") // now that it is mounted
		m.prints("cat /srv/data/orders", "needle")
		m.nobodyFinds()
	})
}
