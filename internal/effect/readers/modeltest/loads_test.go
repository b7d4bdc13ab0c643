package modeltest

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/readers"
)

const units = "/etc/systemd/system/"

// server is a machine with a catalog. Only the units in running run, and the first resource
// changes.
type server struct {
	*machine
	paths     []string
	resources []*drift.Resource
	running   []string
}

func (s *server) write(p, text string) {
	s.fs.AddFile(p, text, 0o755)
	s.paths = append(s.paths, p)
}

func (s *server) declare(typ, name, fields string) {
	declared := fmt.Sprintf(`{"name":%q,%s}`, name, fields)
	if typ == "file" {
		declared = fmt.Sprintf(`{"path":%q}`, name)
	}
	s.resources = append(s.resources, &drift.Resource{Type: typ, ID: typ + ":" + name, Declared: []byte(declared)})
}

func (s *server) Resources() []*drift.Resource          { return s.resources }
func (s *server) Owner(p string) *drift.Resource        { return s.ByID("file:" + p) }
func (s *server) UnitOwner(name string) *drift.Resource { return s.ByID("systemd_unit:" + name) }
func (s *server) KeepsContent(*drift.Resource) bool     { return true }
func (s *server) Instances(context.Context) []string    { return s.running }

func (s *server) ByID(id string) *drift.Resource {
	for _, res := range s.resources {
		if res.ID == id {
			return res
		}
	}
	return nil
}

func (s *server) Glob(pattern string) (found []string, err error) {
	for _, p := range s.paths {
		if matches, _ := path.Match(pattern, p); matches {
			found = append(found, p)
		}
	}
	return found, nil
}

func (s *server) Planned(context.Context, *drift.Resource, *readers.PathChange) (readers.PathChange, error) {
	return readers.PathChange{}, nil
}

func (s *server) UnitInputs(res *drift.Resource) (readers.Unit, error) {
	return readers.Unit{Name: res.Text("name"), Inputs: []readers.Input{{Path: res.Text("input")}}}, nil
}

func (s *server) DigestAt(p string) (string, bool, error) {
	text, exists := s.fs.Content(p)
	return text, exists, nil
}

func (s *server) ConfigurationLoaded(_ context.Context, unit, _ string) (int64, bool, error) {
	if slices.Contains(s.running, unit) {
		return 1, true, nil
	}
	return 0, false, nil
}

func (s *server) survey() *readers.Survey {
	return readers.NewSurvey(readers.Config{Host: s, StateDir: stateDir, Loads: s, Starts: s})
}

// change edits the file of the first resource as an apply does.
func (s *server) change(t *testing.T) {
	res := s.resources[0]
	edits := []readers.Edit{{Path: res.Text("path"), Resource: res.ID}}
	if _, err := readers.NewApply(s.survey(), s, nil).MarkLoadsDue(t.Context(), edits); err != nil {
		t.Fatal(err)
	}
	s.write(res.Text("path"), "changed")
}

func (s *server) expectWarnings(t *testing.T, when string, willChange bool, want int) {
	t.Helper()
	if got := s.survey().Unloaded(t.Context(), s.resources[0], willChange); len(got) != want {
		t.Errorf("%s: got the warnings %v, want %d", when, got, want)
	}
}

func TestADeclaredReaderEndsTheGuesses(t *testing.T) {
	const file = "/etc/metrics/server.yml"
	for _, c := range []struct {
		typ, name, fields string
		want              int
	}{
		{"systemd_unit", "server.service", `"input":"` + file + `"`, 0},
		{"command", "load", `"run":"pkill -HUP server","run_on":["file:` + file + `"]`, 0},
		{"command", "count", `"run":"wc","run_on":["file:` + file + `"]`, 2},
		{"systemd_unit", "other.service", `"input":"` + file + `","state":"stopped"`, 2},
	} {
		s := &server{machine: newMachine(), running: []string{"server.service", "alerts.service"}}
		s.write(file, "old")
		s.write("/var/lib/dpkg/info/metrics.list", "/etc/metrics\n/lib/systemd/system/server.service\n")
		s.write("/var/lib/dpkg/info/metrics-alerts.list", "/etc/metrics\n/lib/systemd/system/alerts.service\n")
		s.declare("file", file, "")
		s.change(t)
		s.expectWarnings(t, "a check without a declared reader", false, 2)

		s.declare(c.typ, c.name, c.fields)
		s.expectWarnings(t, "a plan with "+c.name, true, c.want)
		s.expectWarnings(t, "a check with "+c.name, false, c.want)
	}
}

func TestAnEnvironmentFileOfADeclaredServiceGetsNoWarning(t *testing.T) {
	const file = "/etc/default/proxy"
	s := &server{machine: newMachine(), running: []string{"proxy.service"}}
	s.write(file, "old")
	s.write("/lib/systemd/system/proxy.service", "[Service]\nEnvironmentFile=-"+file+"\n")
	s.declare("file", file, "")
	s.expectWarnings(t, "a plan without the service", true, 1)

	s.declare("systemd_unit", "proxy.service", `"state":"started"`)
	s.expectWarnings(t, "a plan that restarts it", true, 0)
}

func TestADeclaredServiceReadsTheFilesWithItsName(t *testing.T) {
	for file, want := range map[string]int{
		"/etc/cache.conf": 1, "/etc/cache.d/local": 1, "/etc/default/cache": 1,
		"/etc/motd": 0, "/etc/cache/client.conf": 0, "/etc/other.d/cache.conf": 0, "/srv/etc/cache.conf": 0,
	} {
		s := &server{machine: newMachine(), running: []string{"cache.service"}}
		s.write(file, "old")
		s.declare("file", file, "")
		s.expectWarnings(t, file+" without the service", true, 0)

		s.declare("systemd_unit", "cache.service", `"state":"started"`)
		s.expectWarnings(t, "a plan for "+file, true, want)
		s.change(t)
		s.expectWarnings(t, "a check of "+file, false, want)
	}
}

func TestAServiceWithAnInitScriptReadsItsPackagesDirectory(t *testing.T) {
	const file = "/etc/radio/server.xml"
	s := &server{machine: newMachine(), running: []string{"radio.service"}}
	s.write(file, "old")
	s.write("/var/lib/dpkg/info/radio.list", "/etc/radio\n/etc/init.d/radio\n")
	s.declare("file", file, "")
	s.expectWarnings(t, "a plan", true, 1)
}

func TestAPathUnitLoadsACertificate(t *testing.T) {
	const file = "/etc/ssl/certs/www.pem"
	s := &server{machine: newMachine(), running: []string{"nginx.service"}}
	s.write("/usr/sbin/nginx", "")
	s.write("/etc/nginx/nginx.conf", "ssl_certificate "+file+";\n")
	s.write(file, "old")
	s.write(units+"www.path", "[Path]\nPathChanged="+file+"\nUnit=load.service\n")
	s.write(units+"load.service", "[Service]\nExecStart=/usr/bin/systemctl reload nginx\n")
	s.declare("file", file, "")
	s.expectWarnings(t, "a plan that does not start the path unit", true, 1)
	s.declare("systemd_unit", "www.path", `"state":"started"`)
	s.expectWarnings(t, "a plan that starts it", true, 0)

	s.change(t)
	s.expectWarnings(t, "after a failed reload", false, 1)
	s.running = append(s.running, "load.service")
	s.expectWarnings(t, "during the reload", false, 0)
}

func TestATemplateIsTestedWithItsInstances(t *testing.T) {
	s := &server{machine: newMachine(), running: []string{"run@running.service", "other@a.service"}}
	s.write("/usr/bin/systemd-analyze", "")
	s.declare("systemd_unit", "run@declared.service", `"state":"started"`)
	for _, output := range []string{"", "warning: there was nothing to test"} {
		var arguments []string
		preview := func(_ context.Context, _ []readers.PathChange, all []readers.Command) ([]readers.Outcome, error) {
			arguments = all[0].Argv[4:]
			return []readers.Outcome{{Output: output}}, nil
		}
		survey := s.survey()
		apply := readers.NewApply(survey, s, preview)
		tests := survey.TestsOf(t.Context(), []readers.Touched{{Path: units + "run@.service"}})
		if _, _, err := apply.Test(t.Context(), tests, nil); err != nil {
			t.Fatal(err)
		}

		got := strings.ReplaceAll(strings.Join(arguments, " "), units, "")
		if got != "run@.service run@running.service run@declared.service" {
			t.Errorf("the test got %s", got)
		}
		if hasPassed := len(apply.Passed()) > 0; hasPassed != (output == "") {
			t.Errorf("with the output %q, these tests have passed: %v", output, apply.Passed())
		}
	}
}

func TestATestThatSkippedAFileHasNotPassed(t *testing.T) {
	s := &server{machine: newMachine()}
	s.write("/usr/bin/systemd-analyze", "")
	var outcome readers.Outcome
	preview := func(context.Context, []readers.PathChange, []readers.Command) ([]readers.Outcome, error) {
		return []readers.Outcome{outcome}, nil
	}
	survey := s.survey()
	apply := readers.NewApply(survey, s, preview)

	for _, c := range []struct {
		file            string
		runs, hasPassed bool
	}{{"a.service", false, false}, {"b.service", true, false}, {"a.service", true, true}} {
		outcome = readers.Outcome{Failed: !c.runs, Unable: !c.runs}
		tests := survey.TestsOf(t.Context(), []readers.Touched{{Path: units + c.file}})
		if _, _, err := apply.Test(t.Context(), tests, nil); err != nil {
			t.Fatal(err)
		}
		if got := apply.Passed(); len(got) > 0 != c.hasPassed {
			t.Errorf("after %+v, these tests have passed: %v", c, got)
		}
	}
}

func TestAnInstanceThatWasStartedByHandIsNamed(t *testing.T) {
	for file, named := range map[string]string{"/etc/w.env": "/etc/w.env", "/etc/w/1.env": "-/etc/w/%i.env"} {
		s := &server{machine: newMachine(), running: []string{"w@1.service", "w@2.service", "other@1.service"}}
		s.write(file, "old")
		s.write(units+"w@.service", "[Service]\nEnvironmentFile="+named+"\n")
		s.declare("file", file, "")
		s.declare("systemd_unit", "w@2.service", `"state":"started","input":"`+file+`"`)

		got := s.survey().Unloaded(t.Context(), s.resources[0], true)
		if len(got) != 1 || !strings.Contains(got[0].Text, "w@1.service") {
			t.Errorf("the plan for %s has the warnings %v", file, got)
		}
		s.change(t)
		s.expectWarnings(t, "a check after the change of "+file, false, 1)
	}
}
