package sshd

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/internal/effect/sshdconfig"
	"gyrum.ai/engine/internal/manifest/declares"
	"gyrum.ai/internal/linediff"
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
	files := srv.plannedFiles(ctx, srv.host.Resources(), func(p, real string, text []byte) { s.real[p], s.texts[real] = real, text })
	options, err := srv.options()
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

// plannedFiles returns sshd's files as they will be when some resources are applied. It calls seen for each file that is read.
func (srv *Server) plannedFiles(ctx context.Context, resources []*drift.Resource, seen func(p, real string, text []byte)) sshdconfig.Source {
	declared, paths := map[string][]*drift.Resource{}, []string{}
	for _, res := range resources {
		if p := declares.Path(res); mayConfigure(p) {
			declared[srv.host.RealPath(p)], paths = append(declared[srv.host.RealPath(p)], res), append(paths, p)
		}
	}
	read := func(p string) (text []byte, err error) {
		real := srv.host.RealPath(p)
		if found, target, err := srv.host.Tree().Follow(p); err == nil && found.Exists && declared[real] == nil { // reading it reports the error
			real = target
		}
		text, err = srv.plannedText(ctx, p, declared[real])
		seen(p, real, text)
		return text, err
	}
	glob := func(pattern string) ([]string, error) {
		found, err := srv.host.Glob(pattern)
		for _, p := range paths {
			if matches, _ := path.Match(pattern, p); matches && path.Base(p)[0] != '.' {
				found = append(found, p)
			}
		}
		slices.Sort(found)
		return slices.Compact(found), err
	}
	return sshdconfig.Source{Read: read, Glob: glob}
}

// plannedText returns the content of a file after its resources are applied, or nil if there will be none. A resource that cannot be
// applied changes nothing, and reports that itself.
func (srv *Server) plannedText(ctx context.Context, p string, resources []*drift.Resource) ([]byte, error) {
	text, err := srv.host.ReadSettings(p)
	for _, res := range resources {
		switch {
		case !declares.Part(res) && declares.Absent(res):
			return nil, nil
		case declares.Content(res) && !srv.host.KeepsContent(res):
			if content, failure := srv.host.Content(ctx, res); failure == nil {
				text, err = append([]byte{}, content...), nil
			}
		}
	}
	for _, res := range resources {
		if !declares.Part(res) || text == nil && !srv.host.CreatesFile(res) {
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
		if edited, failure := edit(text); failure == nil {
			text = edited
		}
	}
	return text, err
}

// ownLines returns the lines of a file that a resource declares, by number.
func (srv *Server) ownLines(ctx context.Context, res *drift.Resource, text []byte) map[int]string {
	var rest []byte
	if declares.Part(res) {
		entry, err := srv.host.Part(ctx, res)
		if err == nil {
			rest, err = entry.Remove(text)
		}
		if err != nil {
			return nil // the resource reports it
		}
	}
	split := func(text []byte) []string { return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n") }
	all, own := split(text), map[int]string{}
	for i, other := range linediff.Kept(all, split(rest)) {
		if other < 0 {
			own[i+1] = all[i]
		}
	}
	return own
}

// declaresLine reports whether a resource declares the line of a directive, or its whole file.
func (srv *Server) declaresLine(s *plannedConfig, d sshdconfig.Directive) bool {
	real := s.real[d.File]
	return slices.ContainsFunc(srv.host.Resources(), func(res *drift.Resource) bool {
		if !mayConfigure(declares.Path(res)) || srv.host.RealPath(declares.Path(res)) != real || !declares.Part(res) && !declares.Content(res) {
			return false
		}
		return srv.ownLines(context.Background(), res, s.texts[real])[d.Line] != ""
	})
}

// Override returns why sshd will not use what a resource declares in one of its configuration files, or "". It quotes no value.
func (srv *Server) Override(ctx context.Context, res *drift.Resource) string {
	p := declares.Path(res)
	if !mayConfigure(p) || declares.Absent(res) || !declares.Part(res) && (!declares.Content(res) || srv.host.KeepsContent(res)) {
		return ""
	}
	s, real := srv.declaredConfig(ctx), srv.host.RealPath(p)
	text, read := s.texts[real]
	standard := p == sshdconfig.Main || strings.HasPrefix(p, sshdDropIns)
	switch {
	case s.err != nil && (read || standard):
		return "cannot tell whether sshd uses these values: " + s.err.Error()
	case !read && standard && len(s.Files) > 0 && !slices.ContainsFunc(s.All, func(d sshdconfig.Directive) bool { return slices.Contains(d.Args, p) }):
		return "sshd does not read this file: no Include line of " + s.Files[0] + " matches it"
	case !read:
		return ""
	}
	own := srv.ownLines(ctx, res, text)
	placed := !declares.Part(res) || res.Text("after") != "" || res.Text("before") != ""
	var found []string
	for _, d := range s.All {
		line := own[d.Line]
		if s.real[d.File] != real || line == "" {
			continue
		}
		indented := line[0] == ' ' || line[0] == '\t'
		name := fmt.Sprint("line ", d.Line)
		if len(res.Secrets) == 0 {
			name = strings.FieldsFunc(line, func(c rune) bool { return c == ' ' || c == '\t' || c == '=' })[0]
		}
		wider, widened := s.Widening(d, func(other sshdconfig.Directive) bool { return srv.declaresLine(s, other) })
		switch winner, lost := s.Overriding(d); {
		case d.Rejected():
			found = append(found, fmt.Sprintf("sshd will not start, because %s is not allowed in the Match block at %s:%d", name, d.Match.File, d.Match.Line))
		case lost && winner.File == "":
			found = append(found, "sshd ignores "+name+" here, because its command line sets another value")
		case lost:
			found = append(found, fmt.Sprintf("sshd ignores %s here, because %s:%d sets another value that wins", name, winner.File, winner.Line))
		case widened && wider.File != "":
			found = append(found, fmt.Sprintf("sshd adds the undeclared values at %s:%d to %s; remove or declare that line", wider.File, wider.Line, name))
		case standard && d.Match.File != "" && d.Match.File != d.File:
			return fmt.Sprintf("sshd includes this file only for the Match block at %s:%d; move the Include line to the top", d.Match.File, d.Match.Line)
		case d.Match.File == d.File && own[d.Match.Line] == "" && !placed && !indented:
			found = append(found, fmt.Sprintf("%s applies only to the Match block at %s:%d (indent it if that is intended)", name, d.File, d.Match.Line))
		}
	}
	const most = 5
	if len(found) > most {
		found = append(found[:most], fmt.Sprint(len(found)-most, " more lines have no effect"))
	}
	return strings.Join(found, "; ")
}
