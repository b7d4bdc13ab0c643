package change_test

import (
	"os"
	"path/filepath"
	"testing"

	"gyrum.ai/cmd/gyrum/internal/change/changetest"
	"gyrum.ai/engine/drift"
)

var siteWithTypo = lines(entry{kind: "site", name: "new", port: 1, hasTypo: true})

func unitFile(name, text string) string { return changetest.File("/etc/systemd/system/"+name, text) }

func startedUnit(name string) string {
	return "- {type: systemd_unit, name: '" + name + "', state: started}\n"
}

const blockedSSHD = "- {type: file, path: /etc/ssh/sshd_config, content: Port 22, owner: nobody, validate: sshd -t}\n"

const blockedFile = "- {type: file, path: /srv/client, content: a, owner: nobody}\n"

func TestARemovalReturnsIfAServiceMayNeedIt(t *testing.T) {
	const reload = `- {type: command, id: "command:reload", run: fail, run_on: ["file:/srv/client"]}` + "\n"
	client := changetest.File("/srv/client", "another backend")
	for name, c := range map[string]struct {
		rest       string
		unit, site bool
	}{
		"a refused site":           {siteWithTypo, true, true},
		"a blocked file":           {blockedFile, true, false},
		"a file that is held back": {failingCommand + client, true, false},
		"a blocked file of sshd":   {blockedSSHD, true, false},
		"a failed reload":          {client + reload, true, false},
		"a unit that exits":        {lines(entry{kind: "unit", name: "other", hasTypo: true}), true, true},
		"a failed last command":    {client + failingCommand, false, false},
		"a blocked account":        {"- {type: user, name: cy, group: missing}\n", false, false},
	} {
		t.Run(name, func(t *testing.T) {
			onServer(t, annsRule, func(b *bench) {
				b.converge(prunes, lines(entry{kind: "unit", name: "api"}, entry{kind: "site", name: "old", port: 1}))

				b.declareWith(prunes, kept, lines(entry{kind: "unit", name: "new"}), c.rest)
				r := b.do(apply()).want(drift.ExitError)
				b.wantFacts(c.unit, "api.service")
				b.wantFacts(c.site, changetest.Sites+"/old.conf")
				b.wantFacts(true, "new.service", "/srv/old/index.html")
				if c.unit {
					r.want(drift.ExitError, "systemd_unit:api.service", "beside what is back: systemd_unit:new.service")
				}
			})
		})
	}
}

func TestAFileOfAnotherRoleBringsAUnitBackOnlyForAService(t *testing.T) {
	const (
		blockedRule = "- {type: file, path: /etc/sudoers.d/cy, content: a, owner: nobody, validate: visudo -c}\n"
		waitingSSHD = "- {type: systemd_unit, name: ssh.service, state: started, restart_on: ['file:/srv/client']}\n"
	)
	refusedSite := changetest.File(changetest.Sites+"/proxy.conf", changetest.Broken)

	for name, c := range map[string]struct {
		resources string
		returns   bool
	}{
		"a file that no service tests": {blockedFile, false},
		"a site without its unit":      {refusedSite, true},
		"a rule of sudo":               {blockedRule, false},
		"a file of sshd":               {blockedSSHD, false},
		"the unit of sshd":             {failingCommand + changetest.File("/srv/client", "a") + waitingSSHD, false},
		"a rule of sudo and a site":    {blockedRule + refusedSite, true},
	} {
		t.Run(name, func(t *testing.T) {
			onServer(t, annsRule, func(b *bench) {
				b.converge(prunes, lines(entry{kind: "unit", name: "api"}))

				b.declareWith(prunes, kept)
				for name, text := range map[string]string{
					"host-roles/other.yaml":     "role: other\nversion: 1\nresources:\n" + c.resources,
					"hosts/" + b.Name + ".yaml": "name: " + b.Name + "\nroles: [site, other]\n",
				} {
					err := os.WriteFile(filepath.Join(b.catalog, name), []byte(text), 0o644)
					if err != nil {
						b.t.Fatal(err)
					}
				}
				b.do(apply()).want(drift.ExitError)
				b.wantFacts(c.returns, "api.service")
			})
		})
	}
}

func TestARetiredJobDoesNotRunAgain(t *testing.T) {
	const job = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/usr/sbin/daemon seed\n"
	dependent := unitFile("api.service", "[Unit]\nRequires=seed.service\n[Service]\nExecStart=/usr/sbin/daemon\n") +
		startedUnit("api.service")
	successor := lines(entry{kind: "unit", name: "new"})

	for name, c := range map[string]struct {
		text, alsoPruned, rest string
		returns                bool
	}{
		"a job":                   {job, "", siteWithTypo, false},
		"beside a new unit":       {job, "", successor + siteWithTypo, false},
		"a wrapper":               {job + "ExecStop=/usr/sbin/daemon down\n", "", siteWithTypo, true},
		"a backend requires it":   {job, dependent, siteWithTypo, true},
		"its successor exits":     {job, "", lines(entry{kind: "unit", name: "new", hasTypo: true}), true},
		"its successor must wait": {job, "", failingCommand + successor, true},
	} {
		t.Run(name, func(t *testing.T) {
			onServer(t, annsRule, func(b *bench) {
				b.converge(prunes, unitFile("seed.service", c.text), startedUnit("seed.service"), c.alsoPruned)

				b.declareWith(prunes, kept, c.rest)
				r := b.do(apply()).want(drift.ExitError)
				if b.Runs("seed.service") != c.returns {
					b.t.Errorf("the units are %v after:\n%s", b.Units.State(), r.text)
				}
			})
		})
	}
}

func TestARetiredTimerStaysStoppedAfterATypo(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge(prunes, unitFile("job.service", "[Service]\nExecStart=/usr/sbin/daemon\n"),
			unitFile("job.timer", "[Timer]\nOnBootSec=1\n"), startedUnit("job.timer"))

		b.declareWith(prunes, kept, siteWithTypo)
		r := b.do(apply()).want(drift.ExitError)
		if b.Runs("job.timer") {
			b.t.Errorf("the timer runs after:\n%s", r.text)
		}
	})
}

func TestARenamedWorkerRunsOnce(t *testing.T) {
	const work = "[Service]\nExecStart=/usr/sbin/daemon work%i\n"
	worker := func(name string) string {
		return unitFile(name, "[Unit]\nDescription="+name+"\n"+work+"SyslogIdentifier=%N\n")
	}
	job := func(name string) string {
		return worker(name+".service") + unitFile(name+".timer", "[Timer]\nOnCalendar=daily\n")
	}
	otherQueue := "- {type: file, path: /etc/systemd/system/b.service.d/q.conf, parents: true, " +
		`content: "[Service]\nEnvironment=QUEUE=2\n"}` + "\n"

	for name, c := range map[string]struct {
		old, oldFiles, new, newFiles string
		returns                      bool
	}{
		"a service":        {"a.service", worker("a.service"), "b.service", worker("b.service"), false},
		"a timer":          {"a.timer", job("a"), "b.timer", job("b"), false},
		"another drop-in":  {"a.service", worker("a.service"), "b.service", worker("b.service") + otherQueue, true},
		"another instance": {"w@1.service", worker("w@.service"), "w@2.service", worker("w@.service"), true},
	} {
		// A unit's exit shows only at the end, when the files of the old worker are gone.
		for _, failure := range []string{siteWithTypo, lines(entry{kind: "unit", name: "other", hasTypo: true})} {
			t.Run(name, func(t *testing.T) {
				onServer(t, annsRule, func(b *bench) {
					b.converge(prunes, c.oldFiles, startedUnit(c.old))

					b.declareWith(prunes, kept, c.newFiles, startedUnit(c.new), failure)
					r := b.do(apply()).want(drift.ExitError)
					if b.Runs(c.old) != c.returns || !b.Runs(c.new) {
						b.t.Errorf("the units are %v after:\n%s", b.Units.State(), r.text)
					}
				})
			})
		}
	}
}

// Otherwise systemd would start it without a record, and no later apply would stop it.
func TestARenamedWorkerReturnsWithAUnitThatStartsIt(t *testing.T) {
	unit := func(name, text string) string { return unitFile(name, text) + startedUnit(name) }
	service := func(name, work, dependency string) string {
		return unit(name+".service", "[Unit]\n"+dependency+"\n[Service]\nExecStart=/usr/sbin/daemon "+work+"\n")
	}
	api := service("api", "serve", "Requires=a.service")
	renamedAPI := service("api2", "serve", "Requires=b.service")

	for name, c := range map[string]struct {
		old, new string
		returns  bool
	}{
		"its socket":               {unit("a.socket", "[Socket]\nListenStream=81\n"), "", true},
		"a socket of another name": {unit("s.socket", "[Socket]\nListenStream=81\nService=a.service\n"), "", true},
		"a path unit":              {unit("a.path", "[Path]\nPathChanged=/srv\n"), "", true},
		"a unit that requires it":  {api, "", true},
		"a unit that follows it":   {service("api", "serve", "After=a.service"), "", false},
		"a renamed unit":           {api, renamedAPI, false},
		"through a renamed unit":   {api + service("web", "front", "Wants=api.service"), renamedAPI, true},
	} {
		t.Run(name, func(t *testing.T) {
			onServer(t, annsRule, func(b *bench) {
				b.converge(prunes, service("a", "work", "Wants=api.service"), c.old)

				b.declareWith(prunes, kept, service("b", "work", ""), c.new, siteWithTypo)
				r := b.do(apply()).want(drift.ExitError)
				if b.Runs("a.service") != c.returns || !b.Runs("b.service") {
					b.t.Errorf("the units are %v after:\n%s", b.Units.State(), r.text)
				}

				b.converge(prunes, service("b", "work", ""), c.new)
				if b.Runs("a.service") {
					b.t.Error("the old worker runs after the corrected apply")
				}
			})
		})
	}
}

func TestAWorkerReturnsIfItExitsUnderItsNewName(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		const work = "[Service]\nExecStart=/usr/sbin/daemon work\n"
		b.converge(prunes, unitFile("a.service", work), startedUnit("a.service"))

		b.Units.Exits = func(unit string) bool { return unit == "b.service" }
		b.declareWith(prunes, kept, unitFile("b.service", work), startedUnit("b.service"))
		b.do(apply()).want(drift.ExitError)
		if !b.Runs("a.service") {
			b.t.Error("no worker runs")
		}
	})
}

func TestAListOfAllowedClientsDoesNotReturn(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		const list, site = changetest.Sites + "/guest.conf", changetest.Sites + "/internal.conf"
		b.converge(prunes, changetest.File(list, "allow 192.0.2.1;\n"),
			changetest.File(site, "listen 1;\nallow 192.0.2.2;\n"))

		b.declareWith(prunes, kept, lines(entry{kind: "unit", name: "other", hasTypo: true}))
		b.do(apply()).want(drift.ExitError, "they govern access: file "+list)
		b.wantFacts(false, list)
		b.wantFacts(true, site)
	})
}
