package hostname

import (
	"context"
	"testing"

	"gyrum.ai/internal/drift"
)

// oldHost is a machine with the name old, which its /etc/hosts has too.
type oldHost struct {
	Host
	resources []*drift.Resource
}

func (h oldHost) Resources() []*drift.Resource                { return h.resources }
func (h oldHost) RunningName(context.Context) (string, error) { return "old", nil }

func (h oldHost) ReadSettings(path string) ([]byte, error) {
	files := map[string]string{"/etc/hosts": "127.0.1.1 old\n", "/proc/cmdline": "systemd.hostname=old"}
	return []byte(files[path]), nil
}

func TestANameThatAResourceAddsToHostsIsNotUnresolved(t *testing.T) {
	line := func(fields string) *drift.Resource { return &drift.Resource{Type: "line", Declared: []byte(fields)} }
	file := func(text string) *drift.Resource {
		return &drift.Resource{Type: "file", Declared: []byte(`{"path":"/etc/hosts"}`),
			Content: &drift.Content{Open: func() ([]byte, error) { return []byte(text), nil }}}
	}
	name := &drift.Resource{Type: "hostname", Declared: []byte(`{"name":"web-1"}`)}

	for about, c := range map[string]struct {
		other      *drift.Resource
		unresolved bool
	}{
		"a line":                  {line(`{"line":"127.0.1.1 web-1","path":"/etc/hosts"}`), false},
		"a block":                 {line(`{"block":"10.0.0.5 db\n127.0.1.1 web-1\n","path":"/etc/hosts"}`), false},
		"the whole file":          {file("127.0.1.1 web-1\n"), false},
		"a file without the name": {file("127.0.1.1 old\n"), true},
		"another name":            {line(`{"line":"10.0.0.5 web-10","path":"/etc/hosts"}`), true},
		"another file":            {line(`{"line":"127.0.1.1 web-1","path":"/etc/motd"}`), true},
		"an absent line":          {line(`{"line":"127.0.1.1 web-1","path":"/etc/hosts","state":"absent"}`), true},
	} {
		reply, err := State(t.Context(), oldHost{resources: []*drift.Resource{name, c.other}}, name)
		if err != nil || reply.Unresolved != c.unresolved {
			t.Errorf("%s: %+v, %v", about, reply, err)
		}
	}
}
