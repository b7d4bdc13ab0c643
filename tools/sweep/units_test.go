package sweep

import (
	"testing"

	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

const service = `  - {type: file, path: /etc/systemd/system/web.service, content: "[Service]\nExecStart=/usr/bin/web\nEnvironmentFile=/etc/web.env\n[Install]\nWantedBy=multi-user.target\n"}
`

// declare returns a target with two roles: unit, and after it later.
func declare(t *testing.T, unit, later string) plan.Target {
	t.Helper()
	role := func(name, resources string) string {
		return "role: " + name + "\nversion: 1\ndescription: test\nrequires: []\nmutually_exclusive: []\nresources:\n" + resources
	}
	return read(t, map[string]string{"hosts/t.yaml": "name: t\nroles: [unit, later]\n", "host-roles/unit.yaml": role("unit", unit), "host-roles/later.yaml": role("later", later)})
}

// converges runs two applies. The first one must reach the declared state in one pass. The second one must neither act
// nor reload systemd.
func converges(t *testing.T, h *hosttest.Host, target plan.Target) {
	t.Helper()
	result, _, err := run(h, target, 1, nil)
	if err != nil || result.ExitCode() != drift.ExitOK {
		t.Fatalf("the apply: %v, %v\n%sleft:\n%s", err, result.Err, results(result.Executed), results(result.After))
	}
	if last := result.Executed.Items[len(result.Executed.Items)-1]; last.Pass != 1 {
		t.Errorf("the apply took %d passes:\n%s", last.Pass, results(result.Executed))
	}
	before, _ := h.Units.Loads(t.Context())
	result, actions, err := run(h, target, 1, nil)
	if after, _ := h.Units.Loads(t.Context()); err != nil || result.ExitCode() != drift.ExitOK || len(actions) > 0 || after != before {
		t.Errorf("the second apply did %v, %v; unit files were read at %v, then at %v", actions, err, before, after)
	}
}

// A unit that has a file of a later role in restart_on starts once, after that file exists.
func TestAUnitStartsWithTheFilesOfLaterRoles(t *testing.T) {
	for _, outdate := range []bool{false, true} {
		h := hosttest.NewHost()
		h.Units.LinksOutdate = outdate
		converges(t, h, declare(t, service+`  - {type: systemd_unit, name: web.service, state: started, enabled: true, restart_on: ["env:/etc/web.env"]}
`, `  - {type: env, path: /etc/web.env, vars: {PORT: "81"}}
`))
		if n := h.Units.Starts("web.service"); n != 1 {
			t.Errorf("it was started %d times", n)
		}
	}
}

// Without a declared state, restart_on restarts a running unit and does not start a stopped one.
func TestRestartOnWithoutState(t *testing.T) {
	target := declare(t, service+`  - {type: systemd_unit, name: web.service, enabled: true, restart_on: ["env:/etc/web.env"]}
`, `  - {type: env, path: /etc/web.env, vars: {PORT: "81"}}
`)
	for _, runs := range []bool{false, true} {
		h := hosttest.NewHost()
		h.FS.AddFile("/etc/web.env", "PORT=80\n", 0o640)
		h.FS.AddFile("/etc/systemd/system/web.service", "[Service]\nExecStart=/usr/bin/web\nEnvironmentFile=/etc/web.env\n[Install]\nWantedBy=multi-user.target\n", 0o644)
		if err := h.Units.Set("web.service", runs); err != nil {
			t.Fatal(err)
		}
		converges(t, h, target)
		from, running := h.Units.RunsFrom("web.service", "/etc/web.env")
		if running != runs || runs && from != "PORT=81\n" {
			t.Errorf("it ran: %t, it runs: %t, from %q", runs, running, from)
		}
	}
}
