package upgrade

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// corpusRun runs the programs of one release on a temporary copy of a catalog.
type corpusRun struct {
	corpusCatalog
	t               *testing.T
	bin, cache, tmp string
	// local has pairs of a placeholder and its value on this machine.
	local []string
}

func (c corpusCatalog) start(t *testing.T, bin, cache string) *corpusRun {
	tmp, err := os.MkdirTemp("", "corpus") // its path has no characters that need quotes
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(tmp) })
	r := &corpusRun{c, t, bin, cache, tmp, []string{"/SITE", filepath.Join(tmp, "site")}}
	if c.has("site") {
		r.local = append(r.local, `"UID"`, fmt.Sprintf(`"%d"`, os.Geteuid()), `"GID"`, fmt.Sprintf(`"%d"`, os.Getegid()))
		r.copy("site")
	}
	r.copy("catalog")
	return r
}

// copy copies a directory with fixed modes, and fills in the placeholders.
func (r *corpusRun) copy(dir string) {
	err := fs.WalkDir(os.DirFS(r.dir), dir, func(name string, d fs.DirEntry, err error) error {
		to := filepath.Join(r.tmp, name)
		if err != nil {
			return err
		} else if d.IsDir() {
			return errors.Join(os.Mkdir(to, 0o755), os.Chmod(to, 0o755))
		}
		write(r.t, to, strings.NewReplacer(r.local...).Replace(read(r.t, r.path(name))))
		return os.Chmod(to, 0o644)
	})
	if err != nil {
		r.t.Fatal(err)
	}
}

// gyrum returns the JSON output and the exit code of a command.
func (r *corpusRun) gyrum(args ...string) (string, int) {
	cmd := exec.Command(filepath.Join(r.bin, "gyrum"), append(args, "-o", "json", "--catalog", "catalog",
		"--state-dir", filepath.Join(r.tmp, "state"), "--cache-dir", r.cache)...)
	var stdout, stderr strings.Builder
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.Env = r.tmp, &stdout, &stderr, []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=" + r.tmp}
	if err := cmd.Run(); cmd.ProcessState == nil || !cmd.ProcessState.Exited() {
		r.t.Fatalf("gyrum %s: %v\n%s", args, err, &stderr)
	}
	code := cmd.ProcessState.ExitCode()
	if code == 1 {
		r.t.Logf("gyrum %s: %.1000s", args, &stderr)
	}
	return stdout.String(), code
}

// hosts returns the names of the catalog's host records.
func (r *corpusRun) hosts() []string {
	names := namesIn(r.path("catalog/hosts/*.yaml"))
	for i := range names {
		names[i] = strings.TrimSuffix(names[i], ".yaml")
	}
	return names
}

// withoutTapes returns all results but the plans of recorded hosts.
func (r *corpusRun) withoutTapes() results {
	all := results{}
	_, code := r.gyrum("lint")
	all["lint"] = fmt.Sprint("exit ", code)
	stdout, code := r.gyrum("validate")
	all["validate"] = fmt.Sprint("exit ", code)
	for _, f := range decode[struct {
		Findings []struct{ File, Rule, Severity string }
	}](r.t, stdout).Findings {
		if f.Severity == "error" {
			all["validate "+strings.TrimPrefix(f.File, "catalog/")+" "+f.Rule] = f.Severity
		}
	}
	for _, host := range r.hosts() {
		if stdout, code := r.gyrum("render", host); code == 0 {
			all.addManifests(r.t, host, stdout)
		}
		if r.has("site") {
			r.applyToSite(host, all)
		}
	}
	return r.portable(all)
}

// applyToSite checks and applies the catalog, whose paths are in the temporary directory. It adds the plan and the resulting files.
func (r *corpusRun) applyToSite(host string, all results) {
	stdout, code := r.gyrum("check", "--host", host)
	all.addPlan(r.t, host, stdout, code)
	_, code = r.gyrum("apply", "--auto-confirm", "--host", host)
	all[host+" apply"] = fmt.Sprint("exit ", code)
	err := fs.WalkDir(os.DirFS(r.tmp), "site", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		content, _ := os.Readlink(filepath.Join(r.tmp, name))
		if d.Type().IsRegular() {
			content = read(r.t, filepath.Join(r.tmp, name))
		}
		all[host+" applied "+name] = fmt.Sprintf("%s %+q", info.Mode(), content)
		return nil
	})
	if err != nil {
		r.t.Fatal(err)
	}
}

// portable returns results with the placeholders in place of this machine's values.
func (r *corpusRun) portable(all results) results {
	pairs := []string{r.local[1], r.local[0]}
	if r.has("site") {
		pairs = append(pairs, `"owner":`+r.local[3], `"owner":`+r.local[2], `"group":`+r.local[5], `"group":`+r.local[4])
	}
	back, out := strings.NewReplacer(pairs...), results{}
	for key, value := range all {
		out[back.Replace(key)] = back.Replace(value)
	}
	return out
}

func tapeName(release, host string) string { return "tapes/" + release + "-" + host + ".tape" }

// replay adds the plans for the hosts as a release has recorded them. If it refused a host, an earlier release's tape serves.
func (r *corpusRun) replay(release string, all results) {
	if r.has("site") {
		return
	}
	for _, host := range r.hosts() {
		recorded := slices.DeleteFunc(slices.Clone(r.releases), func(by string) bool {
			return !since(release, by) || !r.has(tapeName(by, host))
		})
		if len(recorded) == 0 {
			r.t.Fatalf("no release up to %s has recorded the host %s", release, host)
		}
		tape := filepath.Join(r.tmp, "host.tape")
		write(r.t, tape, read(r.t, r.path(tapeName(recorded[len(recorded)-1], host))))
		stdout, code := r.gyrum("check", "--replay", tape)
		all.addPlan(r.t, host, stdout, code)
	}
}
