package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// source is a repository that is laid out like gyrum's: a program embeds a file that only a build
// creates. tools/tests/release does the same with the real sources.
type source struct {
	t   *testing.T
	dir string
}

var sourceFiles = map[string]string{
	"CHANGELOG.md": "## 1.0.0 (2026-12-20)\n",
	".gitignore":   "/plugins/built\n",
	"go.work":      "go 1.27.0\n\nuse (\n\t.\n\t./tools\n)\n",
	"go.mod":       "module gyrum.ai\n\ngo 1.27.0\n",

	"cmd/gyrum/main.go": `package main

import "gyrum.ai/plugins"

var version = "unset"

func main() { println(version, plugins.Built) }
`,
	"plugins/source": "first",
	"plugins/embed.go": `package plugins

import _ "embed"

//go:embed built
var Built string
`,
	"tools/go.mod": "module gyrum.ai/tools\n\ngo 1.27.0\n",
	"tools/pluginbuild/main.go": `package main

import "os"

func main() {
	if err := os.Link("plugins/source", "plugins/built"); err != nil {
		panic(err)
	}
}
`,
}

func newSource(t *testing.T) *source {
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	t.Setenv("GOPROXY", "off")
	s := &source{t: t, dir: t.TempDir()}
	for name, content := range sourceFiles {
		s.write(name, content)
	}
	script, err := os.ReadFile("../../packaging/version")
	if err != nil {
		t.Fatal(err)
	}
	s.write("packaging/version", string(script))
	s.write("packaging/sources", "#!/bin/sh\necho sum\n")
	s.shell("chmod +x packaging/sources")
	s.shell("git init -q -b main; git config user.name t; git config user.email t@example.org; git config maintenance.auto false")
	return s
}

func (s *source) write(name, content string) {
	s.t.Helper()
	file := filepath.Join(s.dir, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		s.t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(content), 0o644); err != nil {
		s.t.Fatal(err)
	}
}

func (s *source) shell(script string, env ...string) string {
	s.t.Helper()
	cmd := exec.Command("sh", "-euc", script)
	cmd.Dir = s.dir
	cmd.Env = append(cmd.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

// commit commits everything, with a text that the installed program prints.
func (s *source) commit(text string) string {
	s.t.Helper()
	s.write("plugins/source", text)
	return s.shell("git add .; git commit -qm change; git rev-parse HEAD")
}

func (s *source) publish(revision, proxy string) string {
	s.t.Helper()
	version, err := run(s.t.Context(), "file://"+s.dir, revision, proxy)
	if err != nil {
		s.t.Fatal(err)
	}
	return version
}

// installer returns a function that installs a version from the proxy and returns what the program prints. Its calls share a module cache.
func (s *source) installer(proxy string) func(query string) string {
	home := s.t.TempDir()
	env := []string{"GOPROXY=file://" + proxy, "GONOSUMDB=gyrum.ai", "GONOPROXY=none", "GOMODCACHE=" + home + "/modules", "GOBIN=" + home}
	return func(query string) string {
		s.t.Helper()
		return s.shell(`cd "$GOBIN"; go install -modcacherw gyrum.ai/cmd/gyrum@`+query+` 2>log || { cat log; exit 1; }; ./gyrum`, env...)
	}
}

func TestCommitsWithoutTagsInstall(t *testing.T) {
	s := newSource(t)
	proxy := t.TempDir()
	install := s.installer(proxy)

	first := s.commit("first")
	version := s.publish("HEAD", proxy)
	if !regexp.MustCompile(`^v0\.0\.0-\d{14}-` + first[:12] + `$`).MatchString(version) {
		t.Errorf("the version is %s", version)
	}
	if got := install("latest"); got != "1.0.0 first" {
		t.Errorf("the latest version prints %q", got)
	}

	// Both commits report 1.0.0, and the module cache still has the first.
	fix := s.commit("fix")
	if got := install(s.publish("main", proxy)); got != "1.0.0 fix" {
		t.Errorf("the fix prints %q", got)
	}
	if got := install(first[:8]); got != "1.0.0 first" {
		t.Errorf("the first commit prints %q", got)
	}

	s.write("packaging/released-commits", "# A comment.\n1.0.0 "+fix+"\n")
	s.write("CHANGELOG.md", "## 1.1.0 (unreleased)\n"+sourceFiles["CHANGELOG.md"])
	later := s.commit("later")
	if got := install(s.publish("v1.0.0", proxy)); got != "1.0.0 fix" {
		t.Errorf("the release prints %q", got)
	}
	if got := install(s.publish(later[:8], proxy)); got != "1.1.0~3.g"+later[:12]+" later" {
		t.Errorf("a later commit prints %q", got)
	}
}

func TestRevisionsResolve(t *testing.T) {
	s := newSource(t)
	recorded := s.commit("recorded")
	s.write("packaging/released-commits", "1.0.0 "+recorded+"\n")
	s.write("CHANGELOG.md", "## 1.1.0~rc.1 (2026-12-21)\n")
	tagged := s.commit("tagged")
	s.shell("git tag -a -m candidate v1.1.0-rc.1 $(git commit-tree -p HEAD -m module HEAD^{tree}); git tag various")
	dropped := s.commit("on no branch")
	s.shell("git reset -q --hard HEAD^")
	s.write("CHANGELOG.md", "## 1.1.0 (2026-12-22)\n")
	head := s.commit("dated")

	resolve := func(revision string) (target, error) {
		c, err := newClone(t.Context(), "file://"+s.dir, t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		return c.resolve(t.Context(), revision)
	}
	const pseudo = "v1.1.0-rc.1.0.TIME-"
	for _, want := range []struct{ revision, commit, version, programVersion string }{
		{"v1.0.0", recorded, "v1.0.0", "1.0.0"},
		{"1.0.0", recorded, "v1.0.0", "1.0.0"},
		{recorded[:8], recorded, "v1.0.0", "1.0.0"},
		{"1.1.0~rc.1", tagged, "v1.1.0-rc.1", "1.1.0~rc.1"},
		{"various", tagged, "v1.1.0-rc.1", "1.1.0~rc.1"},
		{dropped, dropped, pseudo + dropped[:12], "1.1.0~rc.1+1.g" + dropped[:12]},
		{"HEAD", head, pseudo + head[:12], "1.1.0"},
		{"v1.1.0", head, "v1.1.0", "1.1.0"},
	} {
		got, err := resolve(want.revision)
		version := strings.Replace(got.version, got.time.Format("20060102150405"), "TIME", 1)
		if err != nil || got.commit != want.commit || version != want.version || got.programVersion != want.programVersion {
			t.Errorf("got %+v and %v, want %+v", got, err, want)
		}
	}

	for revision, want := range map[string]string{
		"v1.2.0":                "one of the releases [v1.0.0 v1.1.0-rc.1]",
		"typo":                  `has no commit "typo"`,
		"":                      `has no commit ""`,
		"--all":                 `has no commit "--all"`,
		strings.Repeat("0", 40): "has no commit",
	} {
		if _, err := resolve(revision); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", revision, err, want)
		}
	}
}

func TestAPublishedVersionIsNotReplaced(t *testing.T) {
	s := newSource(t)
	proxy := t.TempDir()
	s.commit("first")
	s.publish("v1.0.0", proxy)
	s.publish("v1.0.0", proxy)
	contents := "cd " + proxy + "; find . -type f | sort | xargs cksum"
	before := s.shell(contents)

	s.commit("fix")
	_, err := run(t.Context(), "file://"+s.dir, "v1.0.0", proxy)
	if err == nil || !strings.Contains(err.Error(), "gyrum.ai v1.0.0 with other content") {
		t.Errorf("got %v", err)
	}
	if after := s.shell(contents); after != before {
		t.Errorf("the proxy has changed from\n%s\nto\n%s", before, after)
	}
}

func TestACommitWithSeveralModulesIsRefused(t *testing.T) {
	s := newSource(t)
	s.shell("mv go.mod plugins")
	s.commit("first")

	_, err := run(t.Context(), "file://"+s.dir, "HEAD", t.TempDir())
	if err == nil || !strings.Contains(err.Error(), "run its own tools/goproxy") {
		t.Errorf("got %v", err)
	}
}
