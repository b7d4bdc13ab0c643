package copyjob

import (
	"encoding/json"
	"path"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
)

func declare(t *testing.T, typ, field string, value any) drift.Resource {
	t.Helper()
	declared, err := json.Marshal(map[string]any{field: value})
	if err != nil {
		t.Fatal(err)
	}
	return drift.Resource{Type: typ, ID: typ + ":x", Declared: declared}
}

// diskWith returns a disk with one file.
func diskWith(file, text string) unitfile.Source {
	names := map[string][]string{path.Dir(file): {path.Base(file)}}
	contents := map[string][]byte{file: []byte(text)}
	return unitfile.Source{
		Names:  func(dir string) ([]string, error) { return names[dir], nil },
		Target: func(string) string { return "" },
		Read:   func(name string) ([]byte, error) { return contents[name], nil },
	}
}

func TestProjectsAndCommandsThatNeedDocker(t *testing.T) {
	for _, c := range []struct {
		typ, field string
		value      any
		want       bool
	}{
		{"compose", "path", "/opt/shop", true},
		{"systemd_unit", "name", "docker.service", true},
		{"systemd_unit", "name", "docker.socket", true},
		{"systemd_unit", "name", "containerd.service", true},
		{"systemd_unit", "name", "docker-registry.service", false},
		{"package", "name", "docker.io", false},
		{"file", "path", "/etc/docker/daemon.json", false},
		{"command", "run", "docker network create proxy", true},
		{"command", "run", []string{"/usr/bin/docker", "volume", "create", "data"}, true},
		{"command", "run", "cd /opt/shop && docker-compose pull", true},
		{"command", "run", "timeout 60 /usr/bin/docker exec db true", true},
		{"command", "run", "adduser deploy docker", false},
		{"command", "run", "usermod -aG docker deploy", false},
		{"command", "run", "mkdir -p /etc/docker && touch /etc/docker/x", false},
		{"command", "run", "mkdir /etc/docker other", false},
	} {
		got := needDocker([]drift.Resource{declare(t, c.typ, c.field, c.value)}, diskWith("/none", ""))
		if (len(got) == 1) != c.want {
			t.Errorf("%s %v: got %q", c.typ, c.value, got)
		}
	}
}

func TestUnitsThatNeedDocker(t *testing.T) {
	const file = "/etc/systemd/system/app.service"
	unit := declare(t, "systemd_unit", "name", "app.service")
	for text, want := range map[string]bool{
		"[Service]\nExecStart=/usr/bin/docker compose up -d\n":                       true,
		"[Service]\nExecStart=/bin/sh -c 'docker run --rm app'\n":                    true,
		"[Service]\nExecStartPre=docker pull app\nExecStart=/bin/app\n":              true,
		"[Service]\nExecStartPre=-/usr/bin/docker rm app\nExecStart=/bin/app\n":      false,
		"[Unit]\nRequires=docker.service\n[Service]\nExecStart=/usr/sbin/nginx\n":    false,
		"[Service]\nExecStart=/usr/bin/docker-registry serve /etc/docker/conf.yml\n": false,
	} {
		onDisk := needDocker([]drift.Resource{unit}, diskWith(file, text))
		declared := declare(t, "file", "path", file)
		declared.Content = &drift.Content{Open: func() ([]byte, error) { return []byte(text), nil }}
		inCatalog := needDocker([]drift.Resource{declared, unit}, diskWith(file, "[Service]\nExecStart=/bin/old\n"))
		if (len(onDisk) == 1) != want || (len(inCatalog) == 1) != want {
			t.Errorf("%q: got %q on the disk, and %q in the catalog", text, onDisk, inCatalog)
		}
	}
}
