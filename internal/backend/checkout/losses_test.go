//go:build linux

package checkout

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/backend/unpack"
)

// commits runs each script in a new repository and commits the result.
func commits(t *testing.T, scripts ...string) (url string, ids []string) {
	url = t.TempDir()
	shell(t, url, "git init -q")
	for _, script := range scripts {
		shell(t, url, script)
		shell(t, url, "git add -Af; git commit -qm x")
		ids = append(ids, shell(t, url, "git rev-parse HEAD"))
	}
	return url, ids
}

func (s *site) mustUpdate(commit string) {
	s.t.Helper()
	s.Commit = commit
	if err := s.update(); err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) mustFail(want string) {
	s.t.Helper()
	if err := s.update(); err == nil || !strings.Contains(err.Error(), want) {
		s.t.Fatalf("got %v, want %q", err, want)
	}
}

func TestIgnoredFilesSurviveARollback(t *testing.T) {
	url, ids := commits(t, "echo 1 >a; mkdir data; touch data/.keep", "rm -r data; echo uploads/ >.gitignore")
	for name, damage := range map[string]string{
		"in place":       "true",
		"shared .git":    "chmod o+w .git/config",
		"damaged commit": "rm -f .git/objects/" + ids[1][:2] + "/" + ids[1][2:],
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, url, "")
			s.Force = true
			s.mustUpdate(ids[1])
			s.Claims = map[string]unpack.Claim{"data": {Access: "directory"}}
			shell(t, s.Path, "mkdir uploads data; touch uploads/p data/db junk; "+damage)
			s.mustUpdate(ids[0])
			shell(t, s.Path, "touch uploads/later")
			s.mustUpdate(ids[0])
			shell(t, s.Path, "ls uploads/p uploads/later data/db; test ! -e junk; git fsck")
			if got := s.state(); !slices.Equal(got.Kept, []string{"data/db", "uploads"}) || got.Local != nil {
				t.Errorf("kept %q, local %q", got.Kept, got.Local)
			}
		})
	}
}

func TestAFetchAddsNothingToThePlan(t *testing.T) {
	url, ids := commits(t, "echo 1 >a; echo local.ini >.gitignore")
	s := newSite(t, url, "")
	s.Force = true
	s.mustUpdate(ids[0])
	s.Commit = shell(t, url, "echo 2 >a; git commit -qam x; git rev-parse HEAD")
	err := s.Update(t.Context(), s.host(), func(_ context.Context, args ...string) error {
		_, err := run(s.Path, append([]string{"sh", "-c", `touch meanwhile; git "$@"`, "sh"}, args...)...)
		return err
	})
	if err == nil || !strings.Contains(err.Error(), "did not name (untracked meanwhile)") {
		t.Errorf("a file that appears during the fetch: %v", err)
	}
	s.Commit = shell(t, url, "echo theirs >local.ini; git add -f .; git commit -qm x; git rev-parse HEAD")
	shell(t, s.Path, "echo mine >local.ini; chmod o+w .git/config")
	s.mustFail("did not name (modified local.ini)")
	shell(t, s.Path, "chmod o-w .git/config")
	s.mustFail("did not name (modified local.ini)")
	shell(t, s.Path, "grep -qx mine local.ini; grep -qx 1 a; test -e meanwhile")
	if got := s.state().Local; !slices.Contains(got, "modified local.ini") {
		t.Errorf("the next plan has %q", got)
	}
}

func TestTheOldRepositoryOutlivesAFailedFetch(t *testing.T) {
	url, ids := commits(t, "echo 1 >a")
	s := newSite(t, url, "")
	s.mustUpdate(ids[0])
	shell(t, s.Path, "echo 2 >a; git stash -q; chmod o+w .git/config; chmod 750 .")
	if got := s.state(); got.Unusable == "" || !slices.Contains(got.Local, "unpushed refs/stash") {
		t.Errorf("the plan does not name the stash: %+v", got)
	}
	s.Force, s.URL = true, url+"/unreachable"
	s.mustFail("git fetch")
	if got := shell(t, s.Path, "git show stash:a; ls -A; stat -c %a ."); got != "2\n.git\na\n750" {
		t.Errorf("after the failure: %q", got)
	}
	s.URL = url
	s.mustUpdate(ids[0])
	if got := shell(t, s.Path, "git fsck; git status -s; ls -A; git rev-parse --show-toplevel"); got != ".git\na\n"+s.Path {
		t.Errorf("after the exchange: %q", got)
	}
}

func TestUnsupportedRepositoriesStayUntouched(t *testing.T) {
	url, ids := commits(t, "echo 1 >a", "echo 2 >a")
	for script, want := range map[string]string{
		"git clone -q --ref-format=reftable $url . || { git clone -q $url .; git config extensions.refStorage reftable; }": "reftable",
		"git init -q --object-format=sha256":                          "SHA-1",
		"git clone -q --shared $url .":                                "alternates",
		"git clone -q --sparse $url .":                                "sparse",
		"git clone -q --filter=blob:none file://$url .":               "partial",
		"git clone -q $url .; git config extensions.future true":      "future",
		"git clone -q $url .; git config core.worktree /elsewhere":    "another work tree",
		"git clone -q $url ../main; git -C ../main worktree add $PWD": "linked work tree",
	} {
		s := newSite(t, url, ids[0])
		s.Force = true
		shell(t, filepath.Dir(s.Path), "mkdir app; cd app; url="+url+"; "+script)
		const all = "find . -type f | sort | xargs sha1sum"
		before := shell(t, s.Path, all)
		if s.mustFail(want); shell(t, s.Path, all) != before {
			t.Errorf("%s: changed", script)
		}
	}
}

func TestADamagedBlobStopsTheUpdateBeforeItBegins(t *testing.T) {
	url, ids := commits(t, "echo 1 >a; echo 1 >z", "echo 2 >a; echo 3 >z")
	s := newSite(t, url, "")
	s.mustUpdate(ids[0])
	shell(t, s.Path, "rm -f .git/objects/$(git rev-parse "+ids[1]+":z | sed 's|..|&/|')")
	s.Commit = ids[1]
	s.mustFail("git fsck")
	shell(t, s.Path, "git diff-index --quiet HEAD")
}

func TestWhatAnUpdateCannotProvideIsListed(t *testing.T) {
	url, ids := commits(t, `printf '*.png filter=lfs\n*.c ident\n' >.gitattributes; echo '$Id$' >v.c; echo 1 >a
		printf 'version https://git-lfs.github.com/spec/v1\noid sha256:%s\nsize 6\n' $(echo image | sha256sum | cut -c-64) >logo.png
		git init -q lib; git -C lib commit -q --allow-empty -m x`)
	s := newSite(t, url, "")
	s.mustUpdate(ids[0])
	expect := func(incomplete, local string) {
		t.Helper()
		if got := s.state(); strings.Join(got.Incomplete, ", ") != incomplete || strings.Join(got.Local, ", ") != local {
			t.Errorf("incomplete %q, local %q", got.Incomplete, got.Local)
		}
	}
	expect("filter=lfs for logo.png, ident for v.c, submodule lib", "")
	missing := strings.Join(s.state().Missing, " ")
	if missing != "lib logo.png" {
		t.Errorf("missing %q", missing)
	}
	shell(t, s.Path, "echo image >logo.png; touch lib/provided")
	stillMissing := s.state().Missing
	if len(stillMissing) > 0 {
		t.Errorf("missing %q, although somebody has provided all", stillMissing)
	}
	s.Claims = map[string]unpack.Claim{"lib": {Whole: true}}
	shell(t, s.Path, `echo image >logo.png; rm v.c; git checkout -q v.c; printf '1\r\n' >a`)
	expect("ident for v.c", "modified a (only its line endings), modified v.c (or converted by ident)")
	shell(t, s.Path, "echo other >logo.png; git checkout -q a; echo '$Id$' >v.c")
	expect("filter=lfs for logo.png, ident for v.c", "modified logo.png (or converted by filter=lfs)")
}

func TestASplitIndexAgreesWithGit(t *testing.T) {
	url, ids := commits(t, "for i in $(seq 100 399); do echo 1 >$i; done")
	s := newSite(t, url, "")
	s.mustUpdate(ids[0])
	shell(t, s.Path, "git config splitIndex.maxPercentChange 100; git update-index --split-index")
	for _, script := range []string{"true", "touch new; git add new", "echo 2 >333; git add 333; git rm -q --cached 101", "touch 1?? 2??; git add -u"} {
		want := strings.Fields(shell(t, s.Path, script+"; git diff --cached --name-only --no-renames"))
		var got []string
		for _, text := range s.state().Local {
			if name, staged := strings.CutPrefix(text, "staged "); staged || strings.HasPrefix(text, "unreadable") {
				got = append(got, name)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: staged %q, git says %q", script, got, want)
		}
	}
}

func TestManyChangesAreNamedByTheirDirectories(t *testing.T) {
	url, ids := commits(t, "mkdir public; echo 1 >public/a")
	s := newSite(t, url, "")
	s.mustUpdate(ids[0])
	shell(t, s.Path, "mkdir -p public/uploads/1 public/uploads/2; touch z public/b public/uploads/1/a public/uploads/1/b public/uploads/2/a")
	got := s.state()
	if text := fmt.Sprint(got.Summary(3), got.Untracked); text != "[untracked public/b 3 changes in public/uploads/ untracked z] [public/b public/uploads z]" {
		t.Error(text)
	}
}

func TestAnInterruptedCloneLeavesNothingBehind(t *testing.T) {
	url, ids := commits(t, "echo 1 >a")
	s := newSite(t, url, "")
	if err := os.MkdirAll(filepath.Join(s.Path, s.host().TempName(), "objects"), 0o755); err != nil {
		t.Fatal(err)
	}
	if s.mustUpdate(ids[0]); shell(t, s.Path, "ls -A") != ".git\na" {
		t.Error(shell(t, s.Path, "ls -A"))
	}
}
