package remote

//lint:file-ignore SA1019 gyrum's age keys are X25519 keys

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"gyrum.ai/app/author/secrets"
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
	"gyrum.ai/plugins"
)

func put(t *testing.T, path, content string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o755)); err != nil {
		t.Fatal(err)
	}
}

func TestDestinationsAreNeitherOptionsNorCode(t *testing.T) {
	for _, good := range []string{"web-1", "a.b@web.example.org", "ssh://root@web:2222", "root@2001:db8::1", "me@corp@web"} {
		if err := CheckDestination(good); err != nil {
			t.Error(err)
		}
	}
	for _, bad := range []string{"", "-oProxyCommand=x", "ssh://-x", "a@-x", "a b", "a;b", "$(a)", "`a`", "a\n", "ssh://a%20b@c", "a@"} {
		if CheckDestination(bad) == nil {
			t.Errorf("%q is accepted", bad)
		}
	}
}

func TestTheCommandNeedsNoQuotingInAnyShell(t *testing.T) {
	command := (&Client{ProgramDir: "/a", StateDir: "/b"}).remoteCommand("marker")
	if strings.ContainsAny(command, "\\!\n") || strings.Count(command, "'") != 4 || !strings.Contains(command, LoginArgument) {
		t.Error(command)
	}
}

// TestAHostWithoutDpkgIsToldWhatGyrumManages runs the login's command with a PATH that has only the shell.
func TestAHostWithoutDpkgIsToldWhatGyrumManages(t *testing.T) {
	dir := t.TempDir()
	if err := os.Symlink("/bin/sh", dir+"/sh"); err != nil {
		t.Fatal(err)
	}
	put(t, dir+"/ssh", "#!/bin/sh\nfor command; do :; done; exec sh -c \"$command\"\n")
	c := &Client{Env: []string{"PATH=" + dir}, ProgramDir: dir + "/a", StateDir: dir + "/b", ConnectTimeout: time.Minute, Timeout: time.Minute,
		Programs: &Programs{Self: dir + "/ssh"}, Build: "own"}
	_, err := c.Call(t.Context(), &Target{Destination: "mock.invalid", Progress: func(string) {}}, Request{})
	if err == nil || !strings.Contains(err.Error(), "has no dpkg; gyrum manages Debian 12 and 13") {
		t.Errorf("got %v", err)
	}
}

func TestEachPlatformGetsItsProgram(t *testing.T) {
	for platform, arch := range map[string]string{"Linux x86_64": "amd64", "Linux aarch64": "arm64"} {
		for _, layout := range []string{"bin", "lib/gyrum"} {
			dir := t.TempDir()
			find := func() (*program, error) { return (&Programs{Self: dir + "/bin/gyrum", Cache: dir}).find(platform) }
			path := dir + "/bin/gyrum"
			put(t, path, "controller")
			if runtime.GOOS != "linux" || runtime.GOARCH != arch {
				if _, err := find(); err == nil || !strings.Contains(err.Error(), "make host-programs") {
					t.Errorf("%s without its program: %v", platform, err)
				}
				path = filepath.Join(dir, layout, "linux-"+arch, "gyrum")
			}
			for _, content := range []string{"first", "rebuilt"} {
				put(t, path, content)
				if p, err := find(); err != nil || p.Digest != digestOf([]byte(content)) {
					t.Errorf("%s in %s: %+v, %v", platform, layout, p, err)
				}
			}
		}
	}
}

func TestSealedFramesFollowEachOther(t *testing.T) {
	key, _ := age.GenerateX25519Identity()
	var wire bytes.Buffer
	frames := []string{"", "plain words", strings.Repeat("x", 1<<20)}
	for _, frame := range frames {
		if err := seal(&wire, key.Recipient(), []byte(frame)); err != nil || strings.Contains(wire.String(), "plain words") {
			t.Fatalf("not sealed: %v", err)
		}
	}
	in := bufio.NewReader(&wire)
	for _, frame := range frames {
		var got strings.Builder
		if err := unseal(&got, in, key); err != nil || got.String() != frame {
			t.Errorf("got %d bytes of %d: %v", got.Len(), len(frame), err)
		}
	}
}

// A script takes the place of ssh and plays the host.
func TestRepliesAreUntrusted(t *testing.T) {
	key, _ := age.GenerateX25519Identity()
	const ready = `echo "$marker Linux x86_64"; echo "$marker ready"; `
	hello := ready + fmt.Sprintf(`echo '{"Hello":{"Build":"own","Key":"%s"}}'; `, key.Recipient())
	otherMachine := map[string]string{"amd64": "aarch64", "arm64": "x86_64"}[runtime.GOARCH]
	for want, script := range map[string]string{
		"manages Linux":        `echo "$marker ../../etc"`,
		"not the same version": ready + `echo '{"Hello":{"Build":"other"}}'`,
		"invalid key":          ready + `echo '{"Hello":{"Build":"own"}}'`,
		"built without make":   `echo "$marker Linux ` + otherMachine + `"`,
		"unexpected output":    hello + `echo nonsense`,
		"not offered":          hello + `echo '{"Need":["hosts/other.yaml"]}'`,
		"2 million values":     hello + `head -c 3000000 /dev/zero | tr '\0' ,; echo`,
		"64 MiB":               hello + `exec cat /dev/zero >&2`,
	} {
		dir := t.TempDir()
		put(t, dir+"/linux-amd64/gyrum", "program")
		put(t, dir+"/linux-arm64/gyrum", "program")
		put(t, dir+"/ssh", "#!/bin/sh\nPATH=/usr/bin:/bin; all=$*; all=${all% /a /b}; marker=${all##* }\n"+script+"\ncat >/dev/null\n")
		c := &Client{Env: []string{"PATH=" + dir}, ProgramDir: "/a", StateDir: "/b", ConnectTimeout: time.Minute, Timeout: time.Minute,
			Programs: &Programs{Self: dir + "/ssh"}}
		if want != "built without make" {
			c.Build = "own"
		}
		if _, err := c.Call(t.Context(), &Target{Destination: "mock.invalid", Progress: func(string) {}}, Request{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func FuzzMessage(f *testing.F) {
	f.Add(`{"Reply":{"exit_code":256,"plan":{"items":[{}]}}}`)
	f.Add(`{"Hello":{"Jobs":[null]}}`)
	f.Fuzz(func(t *testing.T, line string) {
		if m, err := parseMessage([]byte(line)); err == nil && m.Reply != nil && uint(m.Reply.Exit) > drift.ExitLocked {
			t.Errorf("exit code %d", m.Reply.Exit)
		}
	})
}

func TestAnAdoptedHostWritesOnlyItsOwnRoles(t *testing.T) {
	store, err := engine.OpenPlugins(plugins.Modules(), "", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	const record, role = "name: a\nroles: []\n", "role: own\nversion: 1\n"
	r := Request{Host: "a", TakenRoles: []string{"shared"}, Files: map[string][]byte{"hosts/a.yaml": []byte(record)}}
	for i, file := range [][2]string{
		{"host-roles/own.yaml", role + "resources: []"}, // the only valid one
		{"host-roles/own.yaml", role + "requires: [shared]\nresources: []"},
		{"host-roles/own.yaml", role + `resources: [{type: file, path: /x, mode: "0600", content: {secret_ref: "age:secrets/b.age"}}]`},
		{"host-roles/shared/files/x"}, {"host-roles/own/files/../../shared.yaml"}, {"host-roles/own/files/.Git/config"},
		{"host-roles/own.cue"}, {"hosts/b.yaml"}, {".git/config"},
	} {
		dir := t.TempDir()
		put(t, dir+"/hosts/a.yaml", record)
		_, err := StoreAdopted(dir, r, &Reply{Written: map[string][]byte{file[0]: []byte(file[1])}}, store, nil, Revision{})
		_, missing := os.Stat(filepath.Join(dir, file[0]))
		if (err == nil) != (i == 0) || (missing == nil) != (i == 0) {
			t.Errorf("%q: %v; the file: %v", file, err, missing)
		}
	}
}

func TestAnAdoptedHostAddsOnlyNewSecretsOfItsOwn(t *testing.T) {
	store, err := engine.OpenPlugins(plugins.Modules(), "", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	key := t.TempDir() + "/key"
	_, err = secrets.EnsureKey(key, "")
	id, unread := secrets.ReadIdentity(key, nil)
	if err != nil || unread != nil {
		t.Fatal(err, unread)
	}
	const record = "name: a\nroles: []\n"
	for i, name := range []string{"secrets/a/new.age", "secrets/a/old.age", "secrets/a/OLD.age", "secrets/b/new.age", "secrets/new.age", "secrets/a/../b.age", "secrets/a/new"} {
		dir, work := t.TempDir(), t.TempDir()
		put(t, dir+"/hosts/a.yaml", record)
		put(t, dir+"/secrets/a/old.age", "old")
		r := Request{Host: "a", Files: map[string][]byte{"hosts/a.yaml": []byte(record)}, Secrets: map[string][]byte{"value": []byte("hunter2")}}
		receiver, err := AskForSecrets(dir, &r, id, "ann")
		root, unopened := os.OpenRoot(work)
		if err != nil || unopened != nil || r.WriteSecrets(root, []string{"value"}) != nil {
			t.Fatal(err, unopened)
		}
		sealed, _ := root.ReadFile("value")
		root.Close()
		role := `{role: own, version: 1, resources: [{type: file, path: /x, mode: "0600", content: {secret_ref: "age:` + name + `"}}]}`
		written := map[string][]byte{"host-roles/own.yaml": []byte(role), name: sealed}
		_, err = StoreAdopted(dir, r, &Reply{Written: written}, store, receiver, Revision{})
		stored, _ := os.ReadFile(filepath.Join(dir, name))
		if value, _ := id.Decrypt(stored); (err == nil) != (i == 0) || (string(value) == "hunter2") != (i == 0) {
			t.Errorf("%s: %v; the value is %q", name, err, value)
		}
	}
	dir := t.TempDir()
	colleague, _ := secrets.EnsureKey(dir+"/key", "")
	put(t, dir+"/recipients", "person bob "+colleague+"\n")
	for _, id := range []*secrets.Identity{nil, id} {
		r := Request{Host: "a"}
		if receiver, err := AskForSecrets(dir, &r, id, "ann"); receiver != nil || err != nil || r.SecretsTo != "" {
			t.Errorf("secrets were requested that the user cannot decrypt: %v", err)
		}
	}
}

func TestRolloutStops(t *testing.T) {
	for _, c := range []struct {
		fails, decays, plans string
		allowed, failures    int
		want                 string
	}{{want: "abcde"}, {fails: "a", failures: 1, want: "a"}, {fails: "b", failures: 1, want: "ab"}, {decays: "b", failures: 1, want: "abc"},
		{fails: "bd", allowed: 1, failures: 2, want: "abcd"}, {decays: "b", allowed: 1, failures: 1, want: "abcde"},
		{fails: "a", plans: "12345", allowed: 9, failures: 1, want: "a"}, {decays: "a", plans: "12345", allowed: 9, failures: 1, want: "a"},
		{fails: "b", plans: "12121", allowed: 9, failures: 1, want: "ab"}, {decays: "b", plans: "12121", allowed: 9, failures: 1, want: "abc"},
		{fails: "b", plans: "12111", allowed: 9, failures: 1, want: "abcde"}} {
		began, plans := "", map[string]string{}
		for i, plan := range c.plans {
			plans["abcde"[i:i+1]] = string(plan)
		}
		failures := Rollout{Waves: [][]string{{"a"}, {"b", "c"}, {"d", "e"}}, Plans: plans, Forks: 1, MaxFailures: c.allowed, Soak: 1, Begin: func(int) {},
			Change: func(host string) bool { began += host; return !strings.Contains(c.fails, host) },
			Verify: func(host string) bool { return host != c.decays },
		}.Run(t.Context())
		if began != c.want || failures != c.failures {
			t.Errorf("%+v: began %s, %d failures", c, began, failures)
		}
	}
}

func TestEachIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		Each(make([]int, 10), 3, func(int) { time.Sleep(time.Second) })
		if took := time.Since(start); took != 4*time.Second {
			t.Errorf("10 calls, 3 at a time, took %s of simulated time", took)
		}
	})
}

func TestAJobThatDiedIsReported(t *testing.T) {
	s := &Server{StateDir: t.TempDir()}
	put(t, s.jobFile("cut"), `{"exit_code":0,"std`)
	if jobs := s.jobs(); len(jobs) != 1 || jobs[0].Reply == nil || jobs[0].Reply.Exit != drift.ExitError {
		t.Errorf("%+v", jobs)
	}
}
