package sshd

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/manifest/declares"
)

const sshdDropIns = "/etc/ssh/sshd_config.d/"

// plannedConfig is sshd's configuration as it will be when all resources are applied.
type plannedConfig struct {
	*sshdconfig.Directives
	err error
	// texts has the contents by real path, and real the real path of each of the Files.
	texts map[string][]byte
	real  map[string]string
}

// declaredConfig is planConfig with a cache.
func (srv *Server) declaredConfig(ctx context.Context) *plannedConfig {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	if srv.planned == nil {
		srv.planned = srv.planConfig(ctx)
	}
	return srv.planned
}

// mayConfigure keeps the checks of other files from reading sshd's configuration.
func mayConfigure(p string) bool { return strings.Contains(p, "ssh") }

func (srv *Server) planConfig(ctx context.Context) *plannedConfig {
	s := &plannedConfig{Directives: &sshdconfig.Directives{}, texts: map[string][]byte{}, real: map[string]string{}}
	files := srv.plannedFiles(ctx, srv.host.Resources(), func(p, real string, text []byte) {
		s.real[p] = real
		s.texts[real] = text
	})

	options, err := srv.Options()
	if err != nil {
		s.err = err
		return s
	}
	s.Directives, err = sshdconfig.LoadAll(files, options)

	// OpenSSH 9.8, which has split off sshd-session, takes the first value.
	session, _, unknown := srv.host.Tree().Exists("/usr/lib/openssh/sshd-session")
	s.LastSourceLimitWins = !session
	s.err = cmp.Or(err, unknown)
	return s
}

// plannedFiles returns sshd's files as they will be when some resources are applied. It calls seen
// for each file that is read.
func (srv *Server) plannedFiles(
	ctx context.Context, resources []*drift.Resource, seen func(p, real string, text []byte),
) sshdconfig.Source {
	declared, paths := map[string][]*drift.Resource{}, []string{}
	for _, res := range resources {
		p := declares.Path(res)
		if mayConfigure(p) {
			real := srv.host.RealPath(p)
			declared[real] = append(declared[real], res)
			paths = append(paths, p)
		}
	}

	read := func(p string) (text []byte, err error) {
		real := srv.host.RealPath(p)
		found, target, failure := srv.host.Tree().Follow(p) // reading it reports the error
		if failure == nil && found.Exists && declared[real] == nil {
			real = target
		}
		text, err = srv.plannedText(ctx, p, declared[real])
		seen(p, real, text)
		return text, err
	}

	glob := func(pattern string) ([]string, error) {
		found, err := srv.host.Glob(pattern)
		for _, p := range paths {
			matches, _ := path.Match(pattern, p)
			if matches && path.Base(p)[0] != '.' {
				found = append(found, p)
			}
		}
		slices.Sort(found)
		return slices.Compact(found), err
	}
	return sshdconfig.Source{Read: read, Glob: glob}
}

// plannedText returns the content of a file after its resources are applied, or nil if there will
// be none. A resource that cannot be applied changes nothing, and reports that itself.
func (srv *Server) plannedText(ctx context.Context, p string, resources []*drift.Resource) ([]byte, error) {
	text, err := srv.host.ReadSettings(p)
	for _, res := range resources {
		switch {
		case !declares.Part(res) && declares.Absent(res):
			return nil, nil
		case declares.Content(res) && !srv.host.KeepsContent(res):
			content, failure := srv.host.Content(ctx, res)
			if failure == nil {
				text, err = append([]byte{}, content...), nil
			}
		}
	}

	for _, res := range resources {
		if !declares.Part(res) || (text == nil && !srv.host.CreatesFile(res)) {
			continue
		}
		entry, failure := srv.host.Part(ctx, res)
		if failure != nil {
			continue
		}

		edit := entry.Put
		if declares.Absent(res) {
			edit = entry.Remove
		}

		edited, failure := edit(text)
		if failure == nil {
			text = edited
		}
	}
	return text, err
}
