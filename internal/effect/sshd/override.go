package sshd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/declares"
)

// reasonWidened is the note that sshd admits more than a declared list does.
const reasonWidened = "list-extended"

// Override returns why sshd will not use what a resource declares in one of its configuration
// files. The text is empty if there is no such reason. It quotes no value.
func (srv *Server) Override(ctx context.Context, res *drift.Resource) drift.Reason {
	p := declares.Path(res)
	if !mayConfigure(p) || declares.Absent(res) {
		return drift.Reason{}
	}
	if !declares.Part(res) && (!declares.Content(res) || srv.host.KeepsContent(res)) {
		return drift.Reason{}
	}

	s := srv.declaredConfig(ctx)
	real := srv.host.RealPath(p)
	text, read := s.texts[real]
	standard := p == sshdconfig.Main || strings.HasPrefix(p, sshdDropIns)
	switch {
	case s.err != nil && (read || standard):
		return reason(drift.Uncertain, "cannot tell whether sshd uses these values: %v", s.err)
	case !read && standard && s.Skips(p) && !declares.IsSetAside(p):
		return unread(p, s.Files[0])
	case !read:
		return drift.Reason{}
	}

	own := srv.host.OwnLines(ctx, res, text)
	var found []drift.Reason
	for _, d := range s.All {
		if s.real[d.File] != real || own[d.Line] == "" {
			continue
		}
		why := srv.overrideOf(s, res, own, d)
		if why.Text != "" && !slices.Contains(found, why) {
			found = append(found, why)
		}
	}
	return summary(found)
}

func reason(code, format string, args ...any) drift.Reason {
	return drift.Reason{Code: code, Text: fmt.Sprintf(format, args...)}
}

// unread returns the problem of a file in sshd's usual places that is not a part of the
// configuration in another one.
func unread(p, main string) drift.Reason {
	const lead = "sshd does not read this file, because no Include line of %s matches it; "
	if strings.HasPrefix(p, sshdDropIns) && !strings.HasSuffix(p, ".conf") {
		return reason(drift.Overridden, lead+"give it a name that ends in .conf", main)
	}

	pattern := p
	if p != sshdconfig.Main {
		pattern = p[:strings.LastIndex(p, "/")] + "/*.conf"
	}
	return reason(drift.Overridden, lead+"add Include %s at the top of that file and reload sshd", main, pattern)
}

// summary joins the reasons of a resource's lines. If some are problems, it omits the others.
func summary(found []drift.Reason) drift.Reason {
	if len(found) == 0 {
		return drift.Reason{}
	}

	code := found[max(0, slices.IndexFunc(found, isProblem))].Code
	var texts []string
	for _, why := range found {
		if isProblem(why) == drift.IsProblemCode(code) {
			texts = append(texts, why.Text)
		}
	}

	const most = 5
	if len(texts) > most {
		texts = append(texts[:most], fmt.Sprint(len(texts)-most, " more lines have no effect"))
	}
	return drift.Reason{Code: code, Text: strings.Join(texts, "; ")}
}

func isProblem(why drift.Reason) bool { return drift.IsProblemCode(why.Code) }

// overrideOf judges a directive in one of a resource's own lines.
func (srv *Server) overrideOf(
	s *plannedConfig, res *drift.Resource, own map[int]string, d sshdconfig.Directive,
) drift.Reason {
	line := own[d.Line]
	name := fmt.Sprint("line ", d.Line)
	if len(res.Secrets) == 0 {
		name = strings.FieldsFunc(line, func(c rune) bool { return c == ' ' || c == '\t' || c == '=' })[0]
	}

	isDeclared := func(at sshdconfig.Position) bool {
		if at.File == "" {
			return srv.declaresOptions()
		}
		return srv.host.DeclaresLine(at.File, s.texts[s.real[at.File]], at.Line)
	}
	wider, widened := s.Widening(d, func(other sshdconfig.Directive) bool { return isDeclared(other.Position) })
	winner, lost := s.Overriding(d)
	isRestricted := d.Match.File != "" && !s.HoldsForAll(d)
	isInDropIn := strings.HasPrefix(d.File, sshdDropIns) && strings.HasSuffix(d.File, ".conf")

	switch {
	case d.Rejected():
		return reason(drift.Overridden, "sshd will not start, because %s is not allowed in the Match block at %s; "+
			"move it above that line", name, d.Match)
	case lost && isDeclared(winner.Position):
		return reason(drift.Overruled, "sshd ignores %s here, because %s sets another value that wins, as declared",
			name, winner.Position)
	case lost && winner.File == "":
		return reason(drift.Overridden, "sshd ignores %s here, because its command line sets another value; "+
			"remove that option from %s or %s and restart sshd",
			name, sshdDefaults, sshService)
	case lost:
		return reason(drift.Overridden, "sshd ignores %s here, because %s sets another value that wins; "+
			"remove that line and reload sshd", name, winner.Position)
	case isRestricted && d.Match.File != d.File && isInDropIn:
		code := drift.Overridden
		owner := srv.host.Owner(d.Match.File)
		if owner != nil && declares.Content(owner) {
			code = drift.Overruled
		}
		return reason(code, "sshd includes this file only for the Match block at %s; "+
			"move the Include line to the top and reload sshd", d.Match)
	case isRestricted && d.Match.File == d.File && own[d.Match.Line] == "" && srv.isMeantForAll(res, line):
		return reason(drift.Overridden, "%s applies only to the Match block at %s; "+
			"move it above the first Match line and reload sshd, or declare it indented if that is intended",
			name, d.Match)
	case widened && wider.File != "":
		return reason(reasonWidened, "sshd adds the undeclared values at %s to %s; remove or declare that line",
			wider.Position, name)
	}
	return drift.Reason{}
}

// declaresOptions reports whether a resource declares a file with sshd's command line.
func (srv *Server) declaresOptions() bool {
	return slices.ContainsFunc(srv.host.Resources(), func(res *drift.Resource) bool {
		p := declares.Path(res)
		unit, _ := unitfile.DefinitionAt(p) // any other path has no unit
		if declares.Absent(res) || (p != sshdDefaults && unit.Name != sshService) {
			return false
		}
		text, _ := srv.host.ReadSettings(p) // the resource reports it
		return strings.Contains(string(text), "-o")
	})
}
