package upgrade

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog/owntype"
	"gyrum.ai/engine/plugin/lock"
	"gyrum.ai/internal/drift"
)

const lockFile = "srv/catalog/gyrum.lock"

// The tapes replay under the lock of their release, so this also fails if an old manifest needs a new capability.
func TestTapesGiveTheRecordedVerdicts(t *testing.T) {
	eachRelease(t, func(t *testing.T, release string) {
		f := unpack(t, release)
		for name, code := range map[string]int{"bare": 2, "converged": 0, "drifted": 2} {
			then := decode[drift.Report](t, f.read("srv/out/"+name+".json"))
			now := decode[drift.Report](t, f.gyrum(code, "check -o json --replay srv/out/"+name+".tape").stdout)
			for _, d := range drift.Differences(drift.Summarize(&then), drift.Summarize(&now)) {
				t.Errorf("%s: was %s, is %s", name, verdict(d.Then), verdict(d.Now))
			}
		}
		contains(t, f.gyrum(0, "test").all, "3 of 3")

		f.edit("srv/catalog/tests/converged.jsonl", `"format":"gyrum-tape/1",`, "")
		f.gyrum(0, "check --replay srv/catalog/tests/converged.jsonl")
		f.edit("srv/catalog/host-roles/site.yaml", "port=2", "port=9")
		contains(t, f.gyrum(1, "check --replay srv/out/converged.tape").all, "not-on-tape", "#port")
	})
}

func verdict(l *drift.SummaryLine) string {
	if l == nil {
		return "in sync"
	}
	return fmt.Sprintf("%s %s %s (%s, %s)", l.Verb, l.ID, l.Params, l.Severity, l.Reason)
}

func TestCatalogsStayValid(t *testing.T) {
	eachRelease(t, func(t *testing.T, release string) {
		f := unpack(t, release)
		before := f.read(lockFile)
		f.gyrum(0, "validate")
		f.gyrum(0, "plugin verify")
		f.gyrum(0, "init --update srv/catalog")
		if f.read(lockFile) != before {
			t.Error("the lock was changed")
		}
		f.gyrum(0, "lock --add")
		f.gyrum(0, "lock --check")
		if said := f.gyrum(0, "validate").all; strings.Contains(said, "gyrum.lock") {
			t.Errorf("after lock --add: %s", said)
		}
	})
}

func TestOnlyNewFeaturesAreBlocked(t *testing.T) {
	t.Parallel()
	f := unpack(t, "0.1.0")
	f.declare(
		`{type: directory, path: SITE/new, OWNED}`,
		`{type: file, path: SITE/new/file, content: applied, OWNED}`,
		`{type: directory, path: SITE/private, mode: "0700", only_declared: true, OWNED}`,
		`{type: command, id: "command:remove", run: [/bin/rm, SITE/mark], removes: SITE/mark}`,
		`{type: download, path: SITE/absent, state: absent}`,
	)
	want := map[string]string{"directory": "undeclared_entries", "command": "path_exists", "download": "file_stat"}
	for range 2 { // the second check finds the traces of the first
		o := f.gyrum(1, "check -o json")
		contains(t, o.all, "written for release 0.1.0")
		items := decode[drift.Report](t, o.stdout).Items
		if len(items) != 5 {
			t.Fatal(o.all)
		}
		for _, it := range items {
			if !strings.Contains(it.Resource.ID, "/site/new") {
				contains(t, it.Reason.Text, want[it.Resource.Type], "gyrum lock --add")
			} else if it.Severity != drift.SeverityDrift {
				t.Errorf("%s is blocked: %s", it.Resource.ID, it.Reason.Text)
			}
		}
	}
	f.gyrum(1, "apply --auto-confirm --only command")
	f.gyrum(1, "apply --auto-confirm --skip command") // any command with an error holds back its role
	contains(t, f.read("srv/site/new/file")+f.read("srv/site/private/plain")+f.read("srv/site/mark"), "appliedplain")

	// With the query but without the effect, the drift is visible and its action is blocked.
	f.edit(lockFile, `"directory_entries": [`, `"undeclared_entries": ["path"], "directory_entries": [`)
	contains(t, f.gyrum(1, "check -o json").stdout, `"blocked":"it needs the capability directory_clean`)

	old := f.read(lockFile)
	f.gyrum(0, "lock --add")
	f.gyrum(0, "apply --auto-confirm")
	if left, err := os.ReadDir(f.path("srv/site/private")); err != nil || len(left) > 0 {
		t.Errorf("left: %v, %v", left, err)
	}
	f.gyrum(0, "check")
	write(t, f.path(lockFile), old)
	f.gyrum(1, "check") // a trace must not answer what the lock withholds
}

func TestExactLocks(t *testing.T) {
	t.Parallel()
	f := unpack(t, "0.1.0")
	f.edit(lockFile, `"lock": 1`, `"lock": 2, "exact": true`)
	contains(t, f.gyrum(1, "check --replay srv/out/converged.tape").all, "the host was not checked")
	f.gyrum(0, "lock")
	contains(t, f.read(lockFile), `"lock": 2`, `"exact": true`)
	f.gyrum(0, "check --replay srv/out/converged.tape")
	contains(t, f.gyrum(0, "lock --exact=false").stdout, "exact: false")
	contains(t, f.read(lockFile), `"lock": 1`)
	f.gyrum(1, "lock --check --exact")
	f.gyrum(0, "lock --exact")
	f.gyrum(0, "lock --check --exact")
}

func TestStoredExactLock(t *testing.T) {
	t.Parallel()
	f := unpack(t, "0.3.0")
	const file, catalog = "srv/cases/exact/catalog/gyrum.lock", " --catalog srv/cases/exact/catalog"
	stored, err := lock.Parse([]byte(f.read(file)))
	if err != nil || !stored.Exact {
		t.Fatalf("%+v, %v", stored, err)
	}
	keepsAll(t, file, f.read(file), stored)

	// It admits the plugin only while that is the build of the release.
	pinned, current := stored.Plugins["file"].Accept[0], f.gyrum(0, "version -o json").stdout
	if strings.Contains(current, pinned.Observe) && strings.Contains(current, pinned.Apply) {
		f.gyrum(0, "plugin verify file"+catalog)
	} else {
		contains(t, f.gyrum(1, "check"+catalog).all, "the host was not checked")
	}
	f.gyrum(0, "lock --add"+catalog)
	contains(t, f.read(file), `"exact": true`, pinned.Observe)
	f.gyrum(0, "plugin verify file"+catalog)
}

func TestCustomTypesWorkUnchanged(t *testing.T) {
	eachRelease(t, func(t *testing.T, release string) {
		f := unpack(t, release)
		const role = "srv/custom/host-roles/notes.yaml"
		f.edit(role, "NOTES", f.path("srv/site"), "UID", fmt.Sprint(os.Getuid()), "GID", fmt.Sprint(os.Getgid()),
			`content: "hello`, `tags: [a], rank: 9, extra: {a: b}, content: "hello`)
		f.gyrum(0, "apply --auto-confirm --catalog srv/custom")
		contains(t, f.read("srv/site/a"), "hello\n")
		if since(release, "0.8.0") {
			readSourceAndDefault(f)
		}

		valid := f.read(role)
		for _, c := range [][3]string{{"[a]", "[]", "tags"}, {"[a]", `[""]`, "tags"}, {"rank: 9", "rank: 10", "rank"}, {"{a: b}", "{A: b}", "extra"}} {
			write(t, f.path(role), strings.Replace(valid, c[0], c[1], 1))
			contains(t, f.gyrum(1, "check --catalog srv/custom").all, c[2])
		}
	})
}

// Security claim: A custom type needs its digest and capabilities in the lock, and a signature if
// the lock has keys.
func TestSigningKeys(t *testing.T) {
	if testing.Short() {
		t.Skip("each gyrum lock compiles the custom type")
	}
	t.Parallel()
	f := unpack(t, "0.1.0")
	const lock, signature, catalog = "srv/custom/gyrum.lock", "plugins/x_note/apply.wasm.minisig", " --catalog srv/custom"
	f.edit("srv/custom/host-roles/notes.yaml", "NOTES", f.path("srv/site"), "UID", "0", "GID", "0")
	key := strings.Split(f.read("srv/custom/minisign.pub"), "\n")[1]
	contains(t, f.gyrum(0, "plugin verify x_note"+catalog).all, "apply.wasm: signed by key")
	contains(t, f.gyrum(64, "lock --key nonsense"+catalog).all, "minisign public key")

	const other = "RWQf6LRCGA9i53mlYecO4IzT51TGPpvWucNSCh1CBM0QTaLn73Y7GFO3"
	f.edit(lock, key, other)
	contains(t, f.gyrum(1, "check"+catalog).all, "not signed by a key")
	f.gyrum(0, "lock --key "+key+catalog)
	contains(t, f.read(lock), key, other)

	types, err := owntype.Open(f.path("srv/custom"))
	if err != nil {
		t.Fatal(err)
	}
	defer types.Close()
	if files, err := types.Files([]string{"x_note"}); err != nil || files[signature] == nil {
		t.Errorf("a host's part of a published catalog lacks the signature: %v", err)
	}

	write(t, f.path("srv/custom/"+signature), f.read("srv/custom/plugins/x_note/observe.wasm.minisig"))
	contains(t, f.gyrum(1, "check"+catalog).all, "not that of these bytes")
	if err := os.Remove(f.path("srv/custom/" + signature)); err != nil {
		t.Fatal(err)
	}
	contains(t, f.gyrum(1, "check"+catalog).all, "must be signed")
}
