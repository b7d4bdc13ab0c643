package watched

import (
	"strings"
	"testing"

	"gyrum.ai/app/rehearse"
)

func TestOnlyFilesThatNeedADeclarationAreReported(t *testing.T) {
	recording := &rehearse.Recording{Services: []rehearse.RecordedService{{Unit: "app.service", Files: []rehearse.OpenedFile{
		{Path: "/etc/hosts"}, {Path: "/etc/passwd"}, {Path: "/etc/ssh/ssh_host_rsa_key"}, {Path: "/run/app.pid"}, {Path: "/srv/app.log", Written: true},
		{Path: "/srv/ignored"}, {Path: "/srv/my key"}, {Path: "/usr/bin/app"},
	}}}}
	host := Host{AdoptCommand: "gyrum adopt", Ignores: func(path string) bool { return path == "/srv/ignored" }}
	var out strings.Builder
	Print(&out, host.judge(recording, func(path string) bool { return path == "/usr/bin/app" }), false)
	const want = "\napp.service reads files that neither a package nor the catalog provides:\n      /srv/my key\n  To declare them: gyrum adopt 'file:/srv/my key'\n"
	if out.String() != want {
		t.Errorf("got %q\nwant %q", out.String(), want)
	}
}

func TestAMissingRecordingIsNotTakenForAnEmptyOne(t *testing.T) {
	var out strings.Builder
	Print(&out, Host{}.judge(&rehearse.Recording{Unavailable: "the kernel lacks fanotify"}, nil), false)
	if !strings.Contains(out.String(), "Not recorded: which files the services read, because the kernel lacks fanotify.") {
		t.Errorf("got %q", out.String())
	}
}
