package runnable_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/access"
	"gyrum.ai/internal/effect/runnable"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/system/services"
)

// machine is a directory that stands for a host. Its user app owns nothing there, and its group own is that of all files.
type machine struct {
	livestate.Host
	root   string
	inputs []string
}

const appID = 54321

func (m machine) Resources() []*drift.Resource          { return nil }
func (m machine) Owner(string) *drift.Resource          { return nil }
func (m machine) Tree() files.Tree                      { return files.Tree{FS: fsys.System(m.root)} }
func (m machine) Glob(p string) ([]string, error)       { return services.Disk(m.root).Glob(p), nil }
func (m machine) ReadSettings(p string) ([]byte, error) { return services.Disk(m.root).Read(p), nil }
func (m machine) InputsOf(string) []string              { return slices.Clone(m.inputs) }
func (m machine) UserName(id uint32) (string, error)    { return fmt.Sprint(id), nil }
func (m machine) GroupName(id uint32) (string, error)   { return fmt.Sprint(id), nil }

func (m machine) UserID(name string) (uint32, bool, error) {
	return 0, name == "root" || name == "app", nil
}
func (m machine) GroupID(name string) (uint32, bool, error) {
	return uint32(os.Getgid()), name == "own", nil
}

func (m machine) Identity(name string) (access.User, bool, error) {
	if name == "root" {
		return access.User{Name: name, GIDs: []uint32{0}}, true, nil
	}
	return access.User{Name: name, UID: appID, GIDs: []uint32{appID}}, true, nil
}

func (m machine) write(t *testing.T, file, content string, mode os.FileMode) {
	for _, err := range []error{os.MkdirAll(filepath.Dir(m.root+file), 0o755), os.WriteFile(m.root+file, []byte(content), mode), os.Chmod(m.root+file, mode)} {
		if err != nil {
			t.Fatal(err)
		}
	}
}

func newMachine(t *testing.T) machine {
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	m := machine{root: root}
	m.write(t, "/usr/bin/python3", "", 0o755)
	m.write(t, "/lib/systemd/system/multi-user.target", "[Unit]\n", 0o644)
	m.write(t, "/lib/systemd/system/timers.target", "[Unit]\n", 0o644)
	m.write(t, "/srv/private", "", 0o600)
	m.write(t, "/srv/shared", "", 0o640)
	m.write(t, "/srv/script", "#!/usr/bin/pyton3 -u\n", 0o755)
	m.write(t, "/home/ops/site/index.html", "", 0o644)
	m.write(t, "/var/lib/app/state", "", 0o600)
	for dir, mode := range map[string]os.FileMode{"": 0o755, "/home/ops": 0o700} {
		if err := os.Chmod(root+dir, mode); err != nil {
			t.Fatal(err)
		}
	}
	return m
}

func (m machine) needs() string {
	search := runnable.NewSearch(m, services.Disk(m.root))
	var needs []string
	for _, unit := range search.Enabled() {
		for _, o := range search.Obstacles(unit) {
			needs = append(needs, o.Need)
		}
	}
	return strings.Join(needs, ",")
}

func TestWhatAServiceLacks(t *testing.T) {
	const app = "User=app\nExecStart=python3\n"
	m := newMachine(t)
	m.write(t, "/etc/systemd/system/timers.target.wants/t.timer", "", 0o644)
	m.write(t, "/etc/systemd/system/t.timer", "[Timer]\nUnit=job.service\n", 0o644)
	for _, c := range []struct{ settings, input, want string }{
		{app, "/srv/private", "/srv/private"},
		{app, "/srv/absent", ""},
		{app, "/srv/shared", "/srv/shared"},
		{app + "SupplementaryGroups=own", "/srv/shared", ""},
		{app + "Group=nope", "", "group nope"},
		{app + "EnvironmentFile=-/srv/priv*", "/srv/private", ""},
		{app + "LoadCredential=key:/srv/private", "/srv/private", ""},
		{app + "AmbientCapabilities=CAP_DAC_READ_SEARCH", "/srv/private", ""},
		{app + "ExecStartPre=+python3 -m prepare", "/srv/private", ""},
		{app + "StateDirectory=app", "/var/lib/app/state", ""},
		{app + "EnvironmentFile=/srv/absent", "", "/srv/absent"},
		{app + "WorkingDirectory=/home/ops/site", "", "/home/ops/site"},
		{app + "ExecStartPre=-/srv/absent", "", ""},
		{app + "[Unit]\nRequires=dbb.service srv.mount", "", "dbb.service"},
		{"ExecStart=python3", "/srv/private", ""},
		{"User=app\nExecStart=!python3", "/srv/private", ""},
		{"DynamicUser=yes\nExecStart=python3 -m app --config=/srv/private", "", "/srv/private"},
		{"User=nope\nExecStart=python3", "", "user nope"},
		{"WorkingDirectory=/srv\nExecStart=python3 wroker.py", "", "/srv/wroker.py"},
		{"ExecStart=pyton3", "", "pyton3"},
		{"ExecStart=/srv/shared", "", "/srv/shared"},
		{"ExecStart=/srv/script", "", "/usr/bin/pyton3"},
		{"RootDirectory=/srv\nExecStart=/absent", "", ""},
		{"ExecStart=/absent\n[Unit]\nConditionPathExists=/absent", "", ""},
	} {
		m.inputs = strings.Fields(c.input)
		m.write(t, "/etc/systemd/system/job.service", "[Service]\n"+c.settings+"\n", 0o644)
		if got := m.needs(); got != c.want {
			t.Errorf("%q with the input %q lacks %q, want %q", c.settings, c.input, got, c.want)
		}
	}
}

func TestTheWorkersOfAWebServerReachItsSites(t *testing.T) {
	m := newMachine(t)
	m.write(t, "/etc/systemd/system/multi-user.target.wants/nginx.service", "", 0o644)
	m.write(t, "/etc/systemd/system/nginx.service", "[Service]\nExecStart=python3\n", 0o644)
	m.write(t, "/etc/nginx/nginx.conf", "user app;\nserver { root \"/home/ops/site\"; }\nserver { root /srv; }\nserver { root /srv/later; }", 0o644)
	if got := m.needs(); got != "/home/ops/site" {
		t.Errorf("nginx lacks %q", got)
	}
}

func TestAServiceReadsWhatItsConfigurationIncludes(t *testing.T) {
	m := newMachine(t)
	m.write(t, "/etc/systemd/system/multi-user.target.wants/mariadb.service", "", 0o644)
	m.write(t, "/etc/systemd/system/mariadb.service", "[Service]\nUser=app\nExecStartPre=+python3\nExecStart=python3\n", 0o644)
	m.write(t, "/etc/mysql/my.cnf", "!includedir /etc/mysql/conf.d/\n", 0o644)
	m.write(t, "/etc/mysql/conf.d/tune.cnf", "[mysqld]\n", 0o600)
	m.write(t, "/etc/mysql/conf.d/tune.bak", "[mysqld]\n", 0o600)
	m.write(t, "/etc/mysql/conf.d/login.cnf", "[client]\n", 0o600)
	if got := m.needs(); got != "/etc/mysql/conf.d/tune.cnf" {
		t.Errorf("MariaDB lacks %q", got)
	}
}

func TestAUnitIsEnabledForOneThatExists(t *testing.T) {
	for links, want := range map[string]string{
		"multiuser.target.wants/job.service":                                     "multiuser.target",
		"multi-user.wants/job.service":                                           "multi-user",
		"timer.target.wants/job.timer":                                           "timer.target",
		"multiuser.target.wants/job.service multi-user.target.wants/job.service": "",
		"dev-sda.device.wants/job.service":                                       "",
		"cloud-init.target.wants/packaged.service":                               "",
	} {
		m := newMachine(t)
		m.write(t, "/etc/systemd/system/job.service", "[Service]\nExecStart=python3\n", 0o644)
		m.write(t, "/etc/systemd/system/job.timer", "[Timer]\n", 0o644)
		m.write(t, "/lib/systemd/system/packaged.service", "[Service]\nExecStart=python3\n", 0o644)
		for _, link := range strings.Fields(links) {
			m.write(t, "/etc/systemd/system/"+link, "", 0o644)
		}
		if got := m.needs(); got != want {
			t.Errorf("with %s, the unit lacks %q, want %q", links, got, want)
		}
	}
}
