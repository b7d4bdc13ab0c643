package discover

import (
	"cmp"
	"context"
	"crypto/md5"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// fate returns what adopt does with a file.
func fate(s *Survey, path string) string {
	for _, r := range s.Roles {
		if slices.Contains(r.Notes, path+unprovenNote) {
			return "doubtful"
		}
	}
	for _, o := range s.Omitted {
		if slices.Contains(o.Adopt, "file:"+path) {
			return "listed"
		}
	}

	switch {
	case s.Declares("file:" + path):
		return "taken"
	case !s.Covers(path):
		return "listed"
	}
	return "the package's"
}

// dpkgRun returns the log of a run that takes ten seconds from a minute after 10:00.
func dpkgRun(minute int, action, name, oldVersion string) string {
	return fmt.Sprintf(`2020-01-01 10:%02[1]d:00 startup archives unpack
2020-01-01 10:%02[1]d:00 %[2]s %[3]s:all %[4]s 1
2020-01-01 10:%02[1]d:01 status unpacked %[3]s:all 1
2020-01-01 10:%02[1]d:01 startup packages configure
2020-01-01 10:%02[1]d:01 configure %[3]s:all 1 <none>
2020-01-01 10:%02[1]d:10 status installed %[3]s:all 1
`, minute, action, name, oldVersion)
}

func md5Of(text string) string { return fmt.Sprintf("%x", md5.Sum([]byte(text))) }

// changedWhenWritten lets the inodes of all files have changed with their contents. A test cannot
// set that time.
func changedWhenWritten(t *testing.T) {
	actual := changed
	changed = os.FileInfo.ModTime
	t.Cleanup(func() { changed = actual })
}

// agedMachine has the service of nginx-common, which was installed at 10:00 and upgraded at 10:02.
// tree was installed at 10:04 and upgraded at 10:06.
func agedMachine(t *testing.T, files map[string]string, written map[string]string) Host {
	t.Helper()
	changedWhenWritten(t)
	all := map[string]string{
		"/var/log/dpkg.log": dpkgRun(0, "install", "nginx-common", "<none>") + dpkgRun(2, "upgrade", "nginx-common", "1") +
			dpkgRun(4, "install", "tree", "<none>") + dpkgRun(6, "upgrade", "tree", "1"),
		"/var/lib/dpkg/info/nginx-common.postinst": "/etc/nginx/own.conf /etc/nginx/client.cnf",
		"/etc/nginx/nginx.conf":                    "include /etc/nginx/o*.conf;\ninclude /etc/nginx/*.cnf;\ninclude /etc/nginx/instance/*;\n",
		"/var/lib/dpkg/info/tree.postinst":         "/etc/tree.conf /etc/treerc /etc/nginx/own.conf",
		"/var/lib/dpkg/info/tree.list":             "/usr/share/nginx/own.conf\n",
		"/var/lib/dpkg/info/nginx-common.md5sums": md5Of("template\n") + "  usr/share/nginx/own.conf\n" +
			md5Of("variant\n") + "  usr/share/nginx/own.conf-off\n" + md5Of("sample\n") + "  usr/share/nginx/ident.sample\n",
	}
	maps.Copy(all, files)

	h := machine(t, all)
	for path, clock := range written {
		err := os.Chtimes(h.path(path), clockTime(t, clock), clockTime(t, clock))
		if err != nil {
			t.Fatal(err)
		}
	}
	return h
}

func TestOnlyAFirstInstallationOrATemplateProvesAFile(t *testing.T) {
	const own, long = "/etc/nginx/own.conf", 600
	const beforeLog, firstInstallation, byHand, upgrade = "09:00:00", "10:00:05", "10:01:00", "10:02:05"
	for name, c := range map[string]struct {
		path, content, written, want string
		// recorded is the content that ucf has recorded, where "same" is that of the file.
		recorded  string
		isPrivate bool
		isStopped bool
		// isUnknown is set if the table of services lacks the unit.
		isUnknown bool
	}{
		"from the first installation":     {written: firstInstallation, want: "the package's"},
		"generated for ucf then":          {written: firstInstallation, recorded: "same", want: "the package's"},
		"edited":                          {written: byHand, want: "taken"},
		"edited, and recorded since":      {written: byHand, recorded: "same", want: "doubtful"},
		"rewritten by an upgrade":         {written: upgrade, want: "doubtful"},
		"merged by ucf":                   {written: upgrade, recorded: "template\n", want: "taken"},
		"rewritten by a new package":      {written: "10:04:05", want: "doubtful"},
		"older than the log":              {written: beforeLog, want: "doubtful"},
		"the template after an upgrade":   {written: upgrade, content: "template\n", want: "the package's"},
		"the template before the log":     {written: beforeLog, content: "template\n", want: "the package's"},
		"edited into another template":    {written: upgrade, content: "variant\n", recorded: "same", want: "doubtful"},
		"of a disabled service":           {path: "/etc/nginx/off.conf", written: upgrade, isStopped: true, want: "listed"},
		"not loaded by its service":       {path: "/etc/nginx/unused", written: upgrade, want: "listed"},
		"of an unknown service":           {path: "/etc/nginx/unused", written: upgrade, isUnknown: true, want: "doubtful"},
		"of no service":                   {path: "/etc/tree.conf", written: "10:06:05", want: "doubtful"},
		"of no service, and new":          {path: "/etc/tree.conf", written: "10:04:05", want: "the package's"},
		"named by no script":              {path: "/etc/nginx/other.conf", written: upgrade, want: "doubtful"},
		"named by no script, and old":     {path: "/etc/nginx/other.conf", written: beforeLog, want: "taken"},
		"of the system, by a new package": {path: "/etc/nsswitch.conf", written: "10:04:05", want: "listed"},
		"generated credentials": {
			path: "/etc/nginx/client.cnf", content: "password = Kq7x-19ab\n", isPrivate: true, written: upgrade, want: "listed",
		},
		"settings of a program, with a password": {
			path: "/etc/treerc", content: "password Kq7x-19ab\n", isPrivate: true, written: beforeLog, want: "doubtful",
		},
		"settings with a password": {content: "password = Kq7x-19ab\n", isPrivate: true, written: upgrade, want: "doubtful"},
		"long, and recorded with its edit": {
			content: strings.Repeat("a=1\n", long), recorded: "same", written: byHand, want: "doubtful",
		},
		"long, and edited again": {
			content: strings.Repeat("a=1\n", long) + "b=2\n", recorded: strings.Repeat("a=1\n", long), written: byHand, want: "taken",
		},
	} {
		t.Run(name, func(t *testing.T) {
			path := cmp.Or(c.path, own)
			content := cmp.Or(c.content, "edit\n")
			files := map[string]string{path: content}
			if !c.isUnknown {
				files["/usr/sbin/nginx"] = ""
			}
			if c.recorded != "" {
				recorded := strings.Replace(c.recorded, "same", content, 1)
				files["/var/lib/ucf/hashfile"] = md5Of(recorded) + "  " + path + "\n"
				files["/var/lib/ucf/cache/"+strings.ReplaceAll(path, "/", ":")] = recorded
			}
			h := agedMachine(t, files, map[string]string{path: c.written})
			if c.isPrivate && os.Chmod(h.path(path), 0o600) != nil {
				t.Fatal("chmod has failed")
			}
			if c.isUnknown {
				h.Run = replacing(h.Run, "Id=nginx.service", "Id=other.service")
			}
			if c.isStopped {
				h.Run = replacing(h.Run, runningNginx, disabledNginx)
			}

			s := readMachine(t, h).Survey(Declared{})
			got := fate(s, path)
			isInRole := got == "taken" || got == "doubtful"
			if got != c.want || isInRole != s.Declares("file:"+path) {
				t.Errorf("the file is %s, want %s; declared whole: %v", got, c.want, s.Declares("file:"+path))
			}
		})
	}
}

const (
	runningNginx  = "ActiveState=active\nUnitFileState=enabled"
	disabledNginx = "ActiveState=inactive\nUnitFileState=disabled"
)

type runFunc = func(context.Context, ...string) (string, error)

func replacing(run runFunc, old, new string) runFunc {
	return func(ctx context.Context, argv ...string) (string, error) {
		out, err := run(ctx, argv...)
		return strings.ReplaceAll(out, old, new), err
	}
}

func TestTheFilesOfAGeneratedInstanceAreDoubtfulWithoutALog(t *testing.T) {
	const dir = "/etc/nginx/instance/"
	files := map[string]string{dir + "ident": "sample\n", dir + "start": "auto\n", dir + "added": "mine\n"}
	written := map[string]string{dir + "ident": "08:00:00", dir + "start": "08:00:02", dir + "added": "09:00:00"}
	s := readMachine(t, agedMachine(t, files, written)).Survey(Declared{})

	for name, want := range map[string]string{"ident": "listed", "start": "doubtful", "added": "taken"} {
		got := fate(s, dir+name)
		if got != want {
			t.Errorf("%s is %s, want %s", name, got, want)
		}
	}
}

func TestAdoptListsWhatAnInstallationDoesNotRepeat(t *testing.T) {
	const credentials, certificate = "/etc/nginx/client.cnf", "/etc/ssl/certs/ssl-cert-snakeoil.pem"
	for written, want := range map[string]bool{"10:00:05": false, "10:01:00": true} {
		files := map[string]string{credentials: "password = Kq7x-19ab\n", certificate: "mine\n", "/etc/subuid": "root:500000:9\n"}
		h := agedMachine(t, files, map[string]string{credentials: "10:00:05", certificate: written})
		if os.Chmod(h.path(credentials), 0o600) != nil {
			t.Fatal("chmod has failed")
		}

		s := readMachine(t, h).Survey(Declared{})
		if s.Covers(credentials) || !s.Provides("/etc/subuid") || s.Provides(certificate) != want {
			t.Errorf("with a certificate from %s, adopt lists %v", written, s.Omitted)
		}
	}

	const own = "/etc/nginx/own.conf"
	h := agedMachine(t, map[string]string{own: "generated\n"}, map[string]string{own: "10:00:05"})
	changed = func(os.FileInfo) time.Time { return clockTime(t, "10:01:00") }
	if readMachine(t, h).Survey(Declared{}).Covers(own) {
		t.Error("a later change of the mode is not listed")
	}
}

func TestAnUpgradeDoesNotHideASocketThatSomeoneHasEnabled(t *testing.T) {
	const record = "/var/lib/systemd/deb-systemd-helper-enabled/sockets.target.wants/nginx.socket"
	const link = "/etc/systemd/system/sockets.target.wants/nginx.socket"
	for enabled, isDeclared := range map[string]bool{"10:01:00": true, "10:02:05": false} {
		h := agedMachine(t, map[string]string{record: "", link: ""}, map[string]string{record: "10:02:05", link: enabled})
		h.Run = replacing(h.Run, "Id=nginx.service", "Id=nginx.socket")

		got := readMachine(t, h).Survey(Declared{}).Declares("systemd_unit:nginx.socket")
		if got != isDeclared {
			t.Errorf("a socket that was enabled at %s is declared: %v", enabled, got)
		}
	}
}
