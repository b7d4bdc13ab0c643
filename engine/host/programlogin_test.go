package host_test

import (
	"strings"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/backend/program"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history"
)

func TestWhichPasswordAClientGets(t *testing.T) {
	const (
		socket = "/run/mysqld/mysqld.sock"
		file   = "/etc/mysql/root-password"
	)
	for name, c := range map[string]struct {
		socket, onHost string
		// role declares the file, unless it is empty.
		role string
		// first and second are the variables of two queries, between which the file changes.
		first, second string
	}{
		"no file":           {socket, "", "", "", "MYSQL_PWD=later"},
		"the host's file":   {socket, " a\"b \n", "", "MYSQL_PWD= a\"b ", "MYSQL_PWD=later"},
		"before its action": {socket, "", "db", "MYSQL_PWD=declared", "MYSQL_PWD=declared"},
		"a new password":    {socket, "old", "db", "MYSQL_PWD=declared", "MYSQL_PWD=declared"},
		"an undo":           {socket, "present", history.UndoRole, "MYSQL_PWD=present", "MYSQL_PWD=present"},
		"another server":    {"/run/other.sock", "present", "db", "", ""},
	} {
		h := hosttest.NewHost()
		h.Secrets["file:/s"] = "declared\n"
		h.FS.AddDir("/etc/mysql", 0o755, 0, 0)
		if c.onHost != "" {
			h.FS.AddFile(file, c.onHost, 0o600)
		}
		resources := []drift.Resource{{ID: "x_a:1", Type: "x_a", Declared: []byte(`{}`)}}
		if c.role != "" {
			resources = append(resources, drift.Resource{ID: "file:" + file, Type: "file", Role: c.role,
				Declared: []byte(`{"path":"` + file + `","state":"present"}`),
				Secrets:  map[string]drift.SecretRef{"content": {Provider: "file", Name: "/s"}}})
		}
		p := &oneProgram{set: program.Set{Queries: map[string]program.Template{
			"first":  {Run: []string{"/bin/first"}, Socket: c.socket},
			"second": {Run: []string{"/bin/second"}, Socket: c.socket},
		}}}
		config, _ := h.Configs()
		config.Templates = p
		config.Programs = p
		reader := host.NewReader(config, resources)

		for _, query := range [][2]string{{"first", c.first}, {"second", c.second}} {
			if _, err := reader.Ask(t.Context(), "program_query", []byte(`{"id":"x_a:1","query":"`+query[0]+`"}`)); err != nil {
				t.Fatal(err)
			}
			ran := p.ran[len(p.ran)-1]
			if got := strings.Join(ran.Env, "\n"); got != query[1] || ran.String() != "/bin/"+query[0] {
				t.Errorf("%s: %s has %q, want %q", name, ran, got, query[1])
			}
			h.FS.AddFile(file, "later", 0o600)
		}
	}
}
