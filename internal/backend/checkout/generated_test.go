//go:build linux

package checkout

import (
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
)

// generator writes the shell scripts of a seeded scenario.
type generator struct{ *rand.Rand }

func (g generator) pick(from ...string) string { return from[g.IntN(len(from))] }

func (g generator) path() string {
	return g.pick("a", "run.bat", "x.log", "lib/y", "lib/z.bat", "lib/x.log", "uploads/p", "uploads/2026/q", "cache", "cache/c", "with space")
}

// put defines a function that writes a file in place of whatever is in its way.
const put = `put() { test -d "${1%%/*}" || rm -f "${1%%/*}"; rm -rf "$1"; mkdir -p "$(dirname "$1")"; printf "$2" >"$1"; }; `

// history makes commits that differ in their files, ignore rules and attributes, and prints their ids.
func (g generator) history(commits int) string {
	script := put + "git init -q -b main; put README 'x\\n'; put lib/keep ''\n"
	for i := range commits {
		for range 3 {
			content := g.pick(`%d\nb\n`, `%d\nb\n`, `%d\r\nb\n`, `%d\0\n`)
			script += fmt.Sprintf(g.pick("put '%s' '"+content+"'", "put '%s' '"+content+"'", "put '%s' '%d\\n'; chmod +x '%[1]s'",
				"put '%s' %d; ln -sf README '%[1]s'", "put '%s' %d; rm '%[1]s'")+"\n", g.path(), i)
		}
		script += fmt.Sprintf("put .gitignore '%s\\n%s\\n'; put .gitattributes '%s\\n'\n", g.pick("", "uploads/", "/uploads/*"), g.pick("", "*.log", "cache"),
			g.pick("", "*.bat text eol=crlf", "* text=auto eol=crlf\\n.git* -text", "[attr]dos eol=crlf\\n*.bat dos\\nlib/* binary", "* text=auto"))
		script += "git add -Af; git add --renormalize .; git commit -q --allow-empty -m x; git rev-parse HEAD\n"
	}
	return script
}

// clone makes the directory app as a user would, from $url at $commit.
func (g generator) clone(reftable bool) string {
	options := g.pick("", "", "", "", "", "", "", "-c core.splitIndex=true", "-c index.version=4", `--reference "$url"`, "--sparse", "--filter=blob:none")
	if reftable && g.IntN(8) == 0 {
		options = "--ref-format=reftable"
	}
	if g.IntN(3) == 0 { // it lacks later commits
		return `git init -q app; cd app; git remote add origin "$url"; git fetch -q origin $commit:refs/remotes/origin/main; git checkout -q $commit`
	}
	return `git clone -q ` + options + ` -u 'git -c uploadpack.allowFilter=true upload-pack' "file://$url" app; cd app; git remote set-url origin "$url"
		git -c remote.origin.uploadpack='git -c uploadpack.allowAnySHA1InWant=true upload-pack' checkout -q $commit`
}

// work is something that an application or a person does in a checkout.
func (g generator) work() string {
	file := fmt.Sprintf("put '%s' 'local %d\\n'", g.path(), g.Int())
	return g.pick(file, file, file, "put uploads/new upload", "put lib/new.log log", "rm -f README", file+"; git add -A", "git gc -q",
		"put README stashed; git stash -q", "git branch -f mine $(git commit-tree -m mine HEAD^{tree})", "put README mine; git commit -q --allow-empty -am mine",
		"put .venv/bin/python ''; put .venv/.gitignore '*\\n'", "chmod o+w .git/config", "git update-index --split-index")
}

// contents returns the files of a work tree with their modes and contents.
func contents(t *testing.T, top string) map[string]string {
	found := map[string]string{}
	err := filepath.WalkDir(top, func(p string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			if err == nil && d.Name() == ".git" {
				return fs.SkipDir
			}
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		text, err := os.Readlink(p)
		if err != nil {
			var data []byte
			data, err = os.ReadFile(p)
			text = string(data)
		}
		found[strings.TrimPrefix(p, top+"/")] = info.Mode().String() + " " + text
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// verdict is what git says about a checkout.
type verdict struct {
	head, refs string
	// changed has the paths that git status lists, and ignored those that it ignores.
	changed, ignored []string
	files            map[string]string
}

func (s *site) askGit() verdict {
	s.t.Helper()
	parts := strings.Split(shell(s.t, s.Path, `git fsck --no-dangling >/dev/null 2>&1; git rev-parse HEAD; echo ==
		git for-each-ref refs/heads refs/stash; git stash list; echo ==; git --no-optional-locks status -z --no-renames -uall --ignored 2>/dev/null`), "==")
	v := verdict{head: strings.TrimSpace(parts[0]), refs: strings.TrimSpace(parts[1]), files: contents(s.t, s.Path)}
	for line := range strings.SplitSeq(strings.TrimPrefix(parts[2], "\n"), "\x00") {
		if name, ignored := strings.CutPrefix(line, "!! "); ignored {
			v.ignored = append(v.ignored, name)
		} else if line != "" {
			v.changed = append(v.changed, line[3:])
		}
	}
	return v
}

// agrees fails the test unless gyrum finds the checkout clean exactly if git does.
func (s *site) agrees(git verdict) {
	s.t.Helper()
	at := *s
	at.Commit = git.head
	if got := at.state(); got.Unsupported+got.Unusable == "" && (len(got.Local)+len(got.Kept) == 0) != (len(git.changed) == 0) {
		s.t.Fatalf("git status lists %q; gyrum finds %q and keeps %q", git.changed, got.Local, got.Kept)
	}
}

// step updates the checkout. Either git confirms the result and nothing is lost that the plan did not name, or nothing has changed.
func (s *site) step(fresh map[string]string) (updated bool) {
	t := s.t
	before, plan := s.askGit(), s.state()
	s.agrees(before)
	err := s.update()
	if err == nil { // before git status can refresh anything
		shell(t, s.Path, "git diff-index --quiet HEAD")
	}
	after := s.askGit()
	if err != nil {
		if after.head != before.head || after.refs != before.refs || !maps.Equal(after.files, before.files) || !slices.Equal(after.changed, before.changed) {
			t.Fatalf("%v, but the checkout changed from\n%q to\n%q", err, before, after)
		}
		_, unreachable := os.Stat(s.URL)
		if plan.Unsupported == "" && unreachable == nil && (s.Force || len(before.changed)+len(before.ignored)+len(plan.Local) == 0 && plan.Unusable == "") &&
			!strings.Contains(err.Error(), "did not name") {
			t.Fatalf("refused without a reason: %v", err)
		}
		return false
	}
	if after.head != s.Commit || after.refs != before.refs && plan.Unusable == "" {
		t.Fatalf("HEAD and refs: %q, before %q", after, before)
	}
	if strings.Contains(before.refs, "stash") && after.refs == "" && !slices.Contains(plan.Local, "unpushed refs/stash") {
		t.Fatalf("the plan %q does not name the stash", plan.Local)
	}
	for name, want := range fresh {
		if got := after.files[name]; got != want && (got != before.files[name] || slices.Contains(after.changed, name)) {
			t.Fatalf("%s is %q, and %q in git's own checkout", name, got, want)
		}
	}
	for _, name := range slices.Concat(before.changed, before.ignored) {
		named := slices.Contains(slices.Collect(maps.Values(plan.paths)), name)
		if text, existed := before.files[name]; existed && after.files[name] != text && (!named || !s.Force) && !slices.Contains(plan.obsolete, name) {
			t.Fatalf("%s is lost; the plan named %q", name, plan.Local)
		}
	}
	s.agrees(after)
	if next := s.state(); len(next.Local)+len(next.Repairs) > 0 || next.Unusable != "" {
		t.Fatalf("a second pass would discard %q and repair %q %s", next.Local, next.Repairs, next.Unusable)
	}
	return true
}

// TestSoakCheckouts lets git judge generated checkouts. GYRUM_SOAK_ROUNDS sets the number of histories. With git 2.45 or later in
// PATH, some clones use reftable.
func TestSoakCheckouts(t *testing.T) {
	if testing.Short() {
		t.Skip("runs git hundreds of times")
	}
	rounds := 2
	if text := os.Getenv("GYRUM_SOAK_ROUNDS"); text != "" {
		var err error
		if rounds, err = strconv.Atoi(text); err != nil {
			t.Fatalf("GYRUM_SOAK_ROUNDS=%q is not a number of rounds", text)
		}
	}
	_, noReftable := run(t.TempDir(), "git", "init", "--ref-format=reftable")
	outcomes := map[bool]int{}
	for seed := range seed.Cases(rounds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			g, url := generator{rand.New(rand.NewPCG(seed, 40))}, t.TempDir()
			commits := strings.Fields(shell(t, url, "exec 2>/dev/null; "+g.history(4)))
			fresh := map[string]map[string]string{}
			for _, commit := range commits {
				dir := t.TempDir()
				shell(t, dir, "git clone -qn "+url+" .; git checkout -q "+commit)
				fresh[commit] = contents(t, dir)
			}
			for range 6 {
				s := newSite(t, url, "")
				script := fmt.Sprintf("url=%s commit=%s; %s", url, g.pick(commits...), g.clone(noReftable == nil))
				shell(t, filepath.Dir(s.Path), script)
				for range 3 {
					work := put
					for range g.IntN(3) {
						work += g.work() + "\n"
					}
					s.URL, s.Commit, s.Force = g.pick(url, url, url, url+"/unreachable"), g.pick(commits...), g.IntN(2) == 0
					t.Logf("%s\n%s%+v", script, work[len(put):], s.Target)
					shell(t, s.Path, work)
					outcomes[s.step(fresh[s.Commit])]++
					script = ""
				}
			}
		})
	}
	if t.Logf("%d updates, %d refusals", outcomes[true], outcomes[false]); !t.Failed() && len(outcomes) < 2 {
		t.Error("the generator must produce both")
	}
}
