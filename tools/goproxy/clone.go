package main

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

//go:embed installable.sh
var installableScript string

// clone is a temporary copy of the repository.
type clone struct {
	url string
	dir string
}

// newClone copies every ref of a repository into the empty directory dir, and checks out nothing.
func newClone(ctx context.Context, url, dir string) (*clone, error) {
	c := &clone{url: url, dir: dir}

	// A local clone copies object files, and fails if git's automatic gc packs them meanwhile.
	cmd := exec.CommandContext(ctx, "git", "clone", "--quiet", "--mirror", "--no-local",
		"--config", "core.autocrlf=false", "--config", "gc.auto=0", "--config", "maintenance.auto=false", "--", url, filepath.Join(dir, ".git"))
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("cannot clone %s: %w", url, err)
	}
	if _, err := c.git(ctx, "--git-dir=.git", "config", "core.bare", "false"); err != nil {
		return nil, err
	}
	return c, nil
}

// run runs a program in the clone and returns its output.
func (c *clone) run(ctx context.Context, program string, args ...string) (string, error) {
	var problem strings.Builder
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = c.dir
	cmd.Env = append(cmd.Environ(), "GOWORK=", "CGO_ENABLED=0", "GOOS=", "GOARCH=")
	cmd.Stderr = &problem
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", program, err, strings.TrimSpace(problem.String()))
	}
	return strings.TrimSpace(string(out)), nil
}

func (c *clone) git(ctx context.Context, args ...string) (string, error) {
	return c.run(ctx, "git", args...)
}

func (c *clone) checkOut(ctx context.Context, revision string) error {
	_, err := c.git(ctx, "checkout", "--quiet", "--force", "--detach", revision, "--")
	return err
}

func (c *clone) has(file string) bool {
	_, err := os.Stat(filepath.Join(c.dir, file))
	return err == nil
}

// checkOutModule leaves the target's installable module in the work tree. That is the commit which
// make release has tagged, or else one that it derives in the same way.
func (c *clone) checkOutModule(ctx context.Context, t target) error {
	tag, err := c.git(ctx, "tag", "--list", t.version)
	if err != nil {
		return err
	}
	if tag != "" {
		return c.checkOut(ctx, "refs/tags/"+tag)
	}

	if err := c.checkOut(ctx, t.commit); err != nil {
		return err
	}
	if !c.has("go.mod") {
		return fmt.Errorf("the commit %.12s has no go.mod at its top; for 0.11.0 or an earlier version, "+
			"check that out and run its own tools/goproxy", t.commit)
	}

	fmt.Fprintf(os.Stderr, "Building the plugins of %.12s, which takes a few minutes\n", t.commit)
	if _, err := c.run(ctx, "go", "run", "-buildvcs=false", "./tools/pluginbuild"); err != nil {
		return fmt.Errorf("cannot build the plugins: %w", err)
	}
	if _, err := c.run(ctx, "sh", "-c", installableScript, "installable.sh", t.programVersion); err != nil {
		return fmt.Errorf("cannot make the module installable: %w", err)
	}
	return nil
}
