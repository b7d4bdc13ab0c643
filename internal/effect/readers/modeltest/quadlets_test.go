package modeltest

import (
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
)

const quadlets = "/etc/containers/systemd/"

// withQuadlets returns a server on which Podman has generated some services.
func withQuadlets() *server {
	s := &server{machine: newMachine(), running: []string{"store.service", "w@1.service", "job.service"}}
	for unit, rest := range map[string]string{
		"store":        "sub/db.container\nRequires=engine-image.service",
		"engine-image": "engine.image",
		"w@":           "w@.container",
		"idle":         "idle.container",
		"job":          "job.container\n[Service]\nType=oneshot",
	} {
		s.write("/run/systemd/generator/"+unit+".service", "[Unit]\nSourcePath="+quadlets+rest+"\n")
	}
	return s
}

func TestAChangedQuadletOfAnUndeclaredServiceIsAProblem(t *testing.T) {
	for _, c := range []struct{ file, declared, restarts string }{
		{"sub/db.container", "", "store.service"},
		{"sub/db.container", `"enabled":true`, "store.service"},
		{"sub/db.container", `"state":"started"`, ""},
		{"db.container.d/a.conf", "", "store.service"},
		{"sub/container.d/a.conf", "", "store.service"},
		{"engine.image", "", "engine-image.service store.service"},
		{"engine.image.d/a.conf", "", "engine-image.service store.service"},
		{"w@.container", "", "w@1.service"},
		{"idle.container", "", ""},
		{"job.container", "", ""},
		{"new.container", "", ""},
		{"sub/conf.d/mounted.conf", "", ""},
	} {
		s := withQuadlets()
		s.write(quadlets+c.file, "old")
		s.declare("file", quadlets+c.file, "")
		if c.declared != "" {
			s.declare("systemd_unit", "store.service", c.declared)
		}
		s.change(t)

		var restarts []string
		for _, warning := range s.survey().Unloaded(t.Context(), s.resources[0], false) {
			_, units, _ := strings.Cut(warning.Text, "run systemctl restart ")
			restarts = append(restarts, units)
			if !drift.IsProblemCode(warning.Code) || warning.Predicted {
				t.Errorf("%+v: this is no problem: %s", c, warning.Text)
			}
		}
		if got := strings.Join(restarts, ", "); got != c.restarts {
			t.Errorf("%+v: the advice is to restart %q", c, got)
		}
	}
}
