// Package release makes a release in a scratch repository and installs it with the go command.
package release

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/tools/internal/plugincache"
)

// shell runs scripts with more environment variables.
type shell struct {
	t   *testing.T
	env []string
}

// run runs a script that must succeed and print each of the texts.
func (s shell) run(script string, texts ...string) string {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), "sh", "-euc", `fails() { if "$@"; then echo "succeeded: $*"; exit 1; fi; }; `+script)
	cmd.Env = append(os.Environ(), s.env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	for _, text := range texts {
		if !strings.Contains(string(out), text) {
			s.t.Errorf("%s does not print %q:\n%s", script, text, out)
		}
	}
	return strings.TrimSpace(string(out))
}

// newClone returns a shell in which $W/clone is a new repository with the sources in $SOURCE.
func newClone(t *testing.T) shell {
	work := t.TempDir()
	s := shell{t, []string{"W=" + work, "CACHE=" + plugincache.New(t), "MAKEFLAGS=", "CGO_ENABLED=0", "GIT_CONFIG_GLOBAL=" + work + "/gitconfig"}}
	// With -trimpath, the build cache serves the dependencies in any module cache. Without "direct", go asks no module's own host.
	s.env = append(s.env, "GOFLAGS="+s.run("go env GOFLAGS")+" -trimpath -buildvcs=false -modcacherw",
		"GOPROXY="+strings.ReplaceAll(s.run("go env GOPROXY"), "direct", "off"), "GONOPROXY=none", "SOURCE="+s.run("cd ../../.. && pwd"))
	s.run(`git config --global user.name t; git config --global user.email t@example.org; git config --global core.compression 0
		git config --global pack.window 0; git config --global safe.directory '*'
		git config --global gc.autoDetach false # a background gc would outlive the step that started it
		git init -q -b main $W/clone; git init -q --bare -b main $W/origin.git
		cd "$SOURCE"; git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x --no-same-owner -C $W/clone
		cd $W/clone; echo '## Unreleased' >CHANGELOG.md; git add --all --force; git commit -qm source`)
	return s
}

func TestGoInstallOfARelease(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles all programs")
	}
	s := newClone(t)
	work := s.run("echo $W")
	s.run(`mkdir -p $W/c/hosts $W/c/host-roles; printf 'name: t\nroles: [r]\n' >$W/c/hosts/t.yaml
		printf 'role: r\nversion: 1\nresources:\n  - {type: directory, path: %s, owner: "%s", group: "%s"}\n' $W/made $(id -un) $(id -gn) >$W/c/host-roles/r.yaml`)

	s.run(`cd $W/clone; go build -o $W/plain ./cmd/gyrum; $W/plain version`, "without its resource types", "make build")
	s.run(`fails $W/plain check --catalog $W/c --host t`, "make build")
	s.run(`fails $W/plain lock --catalog $W/c; test ! -e $W/c/gyrum.lock`, "make build")

	s.run(`cd $W/clone; fails make release`, "Name the version")
	s.run(`cd $W/clone; echo '## 1.999.0 (2026-12-20)' >CHANGELOG.md; fails make release`, "Commit them first")
	s.run(`cd $W/clone; cp "$SOURCE"/plugins/dist/* plugins/dist; mkdir .cache; cp "$SOURCE"/.cache/pluginbuild.json .cache
		sed -i '/^test-all:/,+1c test-all:\n\ttest -e $$W/all-passes' Makefile
		sed -i '/^test-deep:/,+1c test-deep:\n\ttest -e $$W/deep-passes' Makefile # this test is one of them
		touch cue/nul; git add .; git commit -qm version
		fails make release ARCHITECTURES=; test -z "$(git tag)"`, "make test-all failed")
	s.run(`cd $W/clone; touch $W/all-passes; fails make release ARCHITECTURES=; test -z "$(git tag)"`, "make test-deep failed")
	s.run(`cd $W/clone; touch $W/deep-passes; fails make release ARCHITECTURES=; test -z "$(git tag)"`, `"nul" disallowed`)
	s.run(`cd $W/clone; git rm -q cue/nul; git commit -qm "a fix after the date"; head=$(git rev-parse HEAD)
		make release ARCHITECTURES=
		test "$(git rev-parse main v1.999.0^ | uniq)" = $head; test "$(git tag)" = v1.999.0
		test -z "$(git status --porcelain; git log main v1.999.0 -- 'plugins/dist/*.wasm')"
		git push -q $W/origin.git main v1.999.0
		go run ./tools/goproxy file://$W/origin.git v1.999.0 $W/proxy; diff -r $W/proxy dist/goproxy`)
	// Without the tag, goproxy derives the same module from the sources.
	s.run(`cd $W/clone; git tag -d $(git tag); go run ./tools/goproxy file://$W/clone v1.999.0 $W/untagged; diff -r $W/untagged $W/proxy
		rm -rf $W/clone $W/untagged`)

	// A program can embed the engine of a clone. This also fills the module cache for the next go
	// mod tidy, which needs what the tests of the dependencies import.
	s.run(`mkdir $W/local; cd $W/local; cp "$SOURCE"/examples/embed/main.go .; go mod init example.invalid/local
		go mod edit -replace gyrum.ai="$SOURCE"; go mod tidy; go run . $W/c t`, "write directory:"+work+"/made")

	// From here on nothing leaves the machine. Dependencies come from the module cache, and this HTTP proxy answers the question where
	// the repository is. It forwards nothing.
	discovery := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		fmt.Fprint(w, `<meta name="go-import" content="gyrum.ai git https://git.invalid/origin.git">`)
	}))
	defer discovery.Close()
	s.env = append(s.env, "GOPROXY=file://"+filepath.Join(s.run("go env GOMODCACHE"), "cache/download"), "GOSUMDB=off", "GOWORK=off",
		"HTTP_PROXY="+discovery.URL, "HTTPS_PROXY="+discovery.URL, "NO_PROXY=", "no_proxy=", "GIT_ALLOW_PROTOCOL=file",
		"GONOPROXY=gyrum.ai", "GOINSECURE=gyrum.ai", "GOMODCACHE="+work+"/modules", "GOBIN="+work+"/bin")
	s.run(`cd $W; git config --global url.file://$W/.insteadOf https://git.invalid/
		go install gyrum.ai/cmd/...@v1.999.0
		for program in bin/*; do $program --version; done`, "gyrum 1.999.0\n", "gyrum-hub 1.999.0\n", "gyrum-eval 1.999.0\n", "gyrum-link 1.999.0\n")
	s.run(`mkdir $W/embed; cd $W/embed; cp "$SOURCE"/examples/embed/main.go .; go mod init example.invalid/embed
		go get gyrum.ai@v1.999.0; go mod tidy; go run . $W/c t`, "write directory:"+work+"/made")
	s.run(`cd $W/c; ../bin/gyrum role to-cue r; test -f host-roles/r.cue
		../bin/gyrum apply --host t --state-dir $W/state --cache-dir $CACHE --auto-confirm; test -d $W/made`)

	// The proxy directory has the same module as git: go.sum accepts it.
	s.run(`export GONOPROXY=none GOPROXY=file://$W/proxy,$GOPROXY; rm -r $GOMODCACHE/gyrum.ai@* $GOMODCACHE/cache/download/gyrum.ai $W/origin.git
		cd $W/embed; go mod download gyrum.ai; go install gyrum.ai/cmd/gyrum@latest; $W/bin/gyrum version`, "gyrum 1.999.0\n")
}
