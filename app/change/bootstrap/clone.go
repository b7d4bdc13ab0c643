package bootstrap

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
)

// clone clones the repository with its submodules into an empty directory.
func (s Source) clone(ctx context.Context, dir string) error {
	argv := []string{"git"}
	if run(ctx, "git", "-C", "/", "config", "--get", "core.sshCommand") != nil {
		// QUIET would hide the reason
		argv = append(argv, "-c", "core.sshCommand=ssh -o BatchMode=yes -o LogLevel=INFO")
	}
	place := s.Place
	if filepath.IsAbs(place) && !strings.HasSuffix(place, bundle) {
		place = "file://" + place // otherwise git copies all commits
	}
	if strings.HasPrefix(place, "file://") { // only a local repository may have local submodules
		argv = append(argv, "-c", "protocol.file.allow=always")
	}
	// With submodule.recurse, a later git pull also updates the submodules.
	argv = append(argv, "clone", "--quiet", "--recurse-submodules", "--config", "submodule.recurse=true")
	if s.Ref != "" {
		argv = append(argv, "--branch", s.Ref)
	}
	operands := []string{"--", place, dir}
	err := run(ctx, slices.Concat(argv, []string{"--depth", "1"}, operands)...)
	if err != nil && strings.Contains(err.Error(), "does not support shallow") { // as with a static web server
		return run(ctx, slices.Concat(argv, operands)...)
	}
	return err
}
