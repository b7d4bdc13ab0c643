package hosts

import (
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestLibraryChoosesTheComposeThatAptHas offers packages with the names of Debian's and Ubuntu's, which have no programs.
func TestLibraryChoosesTheComposeThatAptHas(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := boot(t)
	m.Shell("gyrum role add compose --catalog /c --host t")
	docker := realhost.Deb{Name: "docker.io", Version: "1",
		Files:   map[string]string{"/lib/systemd/system/docker.service": "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n"},
		Scripts: map[string]string{"prerm": "systemctl disable --now docker", "postrm": "systemctl daemon-reload"}}
	debian := []realhost.Deb{docker, {Name: "docker-compose", Version: "1"}}
	ubuntu := append([]realhost.Deb{{Name: "docker-compose-v2", Version: "2"}}, debian...)
	const installed = "dpkg-query -Wf '${db:Status-Status} ${Package}\n' 'docker-compose*' | sed -n 's/^installed //p' | xargs"
	const blank = "dpkg --purge docker.io docker-compose docker-compose-v2; rm -r /var/lib/apt/lists/*"
	for _, c := range []struct {
		offered      []realhost.Deb
		before, want string
	}{
		{debian, blank, "docker-compose"},
		{ubuntu, "true", "docker-compose docker-compose-v2"},
		{ubuntu, blank, "docker-compose-v2"},
	} {
		m.Publish(c.offered...)
		m.Shell(c.before)
		if o := m.gyrum("apply", "--confirm-plan", m.check().last().PlanHash); o.code != 0 { // a confirmed plan gets no second pass
			t.Fatalf("apply: %s", o)
		}
		m.prints(installed, c.want)
	}
}
