package change_test

import (
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/engine"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

// This file judges the properties of TestAHostDependsOnItsCatalogAndNotOnItsHistory.

// judgeConvergence judges the first property, and the advice of the fourth.
func (s *sequence) judgeConvergence() {
	e, err := engine.Open(s.host.Runner(s.catalog, terminal).Config)
	if err != nil {
		s.Fatal(err)
	}
	defer e.Close()
	left, err := e.Pruner().Leftovers(s.Context())
	if err != nil {
		s.Fatal(err)
	}
	named := s.listed + strings.Join(left.Dropped, "\n")
	for _, access := range left.Access {
		named += "\n" + access.ID
		wasDeclared := slices.ContainsFunc(slices.Collect(maps.Keys(s.declared)), func(subject string) bool { return isNamedIn(access.ID, subject) })
		if !wasDeclared {
			s.Fatalf("property 4: the check advises removing %s, which no catalog has declared", access.ID)
		}
	}
	now, wanted := factsOf(s.host), s.subjects()
	for subject := range wanted {
		if now[subject] == "" {
			s.Fatalf("property 1: %s is missing", subject)
		}
	}
	for _, subject := range differences(s.blank, now) {
		isEdited := strings.Contains(now[subject], "mine") || strings.Contains(subject, "mine")
		holdsData := slices.ContainsFunc(slices.Collect(maps.Keys(now)), func(other string) bool { return path.Dir(other) == subject })
		switch {
		case wanted[subject] || !s.declared[subject] && isEdited || holdsData:
		case !isNamedIn(named, subject):
			s.Fatalf("property 1: %s is %q, and gyrum names only %q", subject, now[subject], named)
		case strings.HasPrefix(now[subject], fsys.KindFile) && !isEdited && s.listed == "":
			s.Fatalf("property 1: %s stays, although it is as gyrum has written it", subject)
		}
	}
}

// judgeFailure judges the second property.
func (s *sequence) judgeFailure(before hostFacts, r result) {
	now, wanted := factsOf(s.host), s.subjects()
	for _, subject := range differences(before, now) {
		isMissing := before[subject] != "" && !wanted[subject] && !isAccess(subject)
		if isMissing && s.mustReturn(subject, before, r) && !s.cannotReturn(subject, before, r) {
			s.Fatalf("property 2: %s was %q, and is %q", subject, before[subject], now[subject])
		}
	}

	isCommand := func(id string) bool { return strings.HasPrefix(id, "command:") }
	hasTypo := slices.ContainsFunc(s.entries, func(e entry) bool { return e.hasTypo })
	isUnrelated := !hasTypo && len(slices.DeleteFunc(unfinished(r), isCommand)) == 0
	hasBackend := slices.ContainsFunc(slices.Collect(maps.Keys(s.portsBefore)), func(unit string) bool {
		return strings.Contains(r.text, "is back: systemd_unit:"+unit)
	})
	for line := range strings.Lines(r.text) {
		_, id, isBack := strings.Cut(strings.TrimSpace(line), "is back: ")
		mayBeNeedless := isBack && isUnrelated && !hasBackend
		if mayBeNeedless && !s.unitMustReturn(strings.TrimPrefix(id, "systemd_unit:"), before, r) {
			s.Fatalf("property 2: %s was put back after an unrelated failure", id)
		}
	}

	for _, it := range r.Result.Executed.Items {
		key := canonical.Members(it.Declared)
		isRevoked := it.Pruned != "" && it.Resource.Type == "ssh_key" && it.Result.Status == drift.Applied
		if isRevoked && strings.Contains(s.host.Content("/home/"+key.Text("user")+"/.ssh/authorized_keys"), key.Text("key")) {
			s.Fatalf("property 2: %s works again", it.Pruned)
		}
	}
	if why := s.host.NginxError(); why != "" {
		s.Fatalf("property 2: nginx would not start: %s", why)
	}
}

// unfinished returns the ids of the resources other than removals whose actions have not succeeded.
func unfinished(r result) (ids []string) {
	for _, it := range r.Result.Executed.Items {
		hasProblem := it.Result.Status == drift.Failed || it.Result.Status == drift.Blocked || it.HeldBack != ""
		if hasProblem && it.Pruned == "" {
			ids = append(ids, it.Resource.ID)
		}
	}
	return ids
}

// mustReturn reports whether a failed apply has to put back a subject that it has pruned.
func (s *sequence) mustReturn(subject string, before hostFacts, r result) bool {
	switch {
	case path.Dir(subject) == changetest.Sites:
		return strings.Contains(strings.Join(unfinished(r), " "), "nginx")
	case strings.HasPrefix(subject, "/srv/path-"):
		return strings.Contains(strings.Join(unfinished(r), " "), strings.TrimSuffix(subject, "/page"))
	case strings.HasSuffix(subject, ".service"):
		return s.unitMustReturn(path.Base(subject), before, r)
	}

	// The other removals come last, so they precede only a failure that shows at the end.
	return len(unfinished(r)) > 0 || strings.Contains(r.text, "is back")
}

// unitMustReturn reports whether a unit has run, and its port is vacant, or its successor is down or
// does not exist.
func (s *sequence) unitMustReturn(unit string, before hostFacts, r result) bool {
	if !strings.Contains(before[unit], "running") {
		return false
	}
	if port := s.portsBefore[unit]; port != "" {
		return !slices.Contains(slices.Collect(maps.Values(s.host.Ports())), port)
	}

	roles := map[string]string{}
	for _, it := range r.Result.Executed.Items {
		roles[strings.TrimPrefix(it.Resource.ID, "systemd_unit:")] = it.Role
	}
	var all, ofRole []bool // whether each new unit runs
	for _, e := range s.entries {
		name := e.name + ".service"
		hadFailed := s.failedBefore[name] && roles["file:/etc/systemd/system/"+name] == ""
		isSelected := e.kind == "unit" && roles[name] != ""
		if !isSelected || hadFailed || strings.Contains(before[name], "running") {
			continue
		}
		all = append(all, s.host.Runs(name))
		if e.role == roles[unit] {
			ofRole = append(ofRole, s.host.Runs(name))
		}
	}
	if len(ofRole) > 0 {
		return slices.Contains(ofRole, false)
	}
	return len(all) == 0 || slices.Contains(all, false)
}

// cannotReturn reports whether gyrum has named a site whose port another one has by now, or a unit
// whose file is broken.
func (s *sequence) cannotReturn(subject string, before hostFacts, r result) bool {
	_, content, _ := strings.Cut(before[subject], `"`)
	old := host.PathChange{Path: subject, Content: []byte(strings.ReplaceAll(content, `\n`, "\n"))}
	_, notBack, _ := strings.Cut(r.text, "could not be put back")
	hasObstacle := s.host.NginxError(old) != "" || s.host.Units.Exits(subject)
	return hasObstacle && strings.Contains(notBack, subject)
}

// judgeUndo judges the third property.
func (s *sequence) judgeUndo(before hostFacts, r result) {
	now := factsOf(s.host)
	for _, subject := range differences(before, now) {
		if !isNamedIn(strings.Join(r.Lost, "\n"), subject) {
			s.Fatalf("property 3: %s was %q, and is %q", subject, before[subject], now[subject])
		}
	}
}

// judgeForeign judges the fourth property for what gyrum has not created.
func (s *sequence) judgeForeign(before hostFacts, r result) {
	now, wanted := factsOf(s.host), s.subjects()
	if page := linkTarget + "/page"; now[page] != s.blank[page] {
		s.Fatalf("property 4: %s was changed through a link", page)
	}

	_, later, _ := strings.Cut(r.text, "changed again since that run")
	for _, subject := range differences(before, now) {
		file, _, _ := strings.Cut(subject, " ")
		isForeign := s.blank[subject] != "" || strings.Contains(subject+before[subject], "mine")
		isNamed := strings.Contains(later, file)
		if isForeign && now[subject] == "" && !wanted[subject] && !isNamed {
			s.Fatalf("property 4: %s was removed: %s", subject, r.text)
		}
	}
}

// judgeRemovals judges the fourth property after an apply or a cleanup.
func (s *sequence) judgeRemovals(before hostFacts, r result) {
	s.judgeForeign(before, r)

	hadKey := slices.ContainsFunc(slices.Collect(maps.Keys(before)), func(subject string) bool { return strings.HasPrefix(subject, annsKeys) })
	if hadKey && s.host.Content(annsKeys) == "" {
		s.Fatal("property 4: the only administrator has lost her last key")
	}
}

// judgeLaterWork judges the sixth property after the undo of a run.
func (s *sequence) judgeLaterWork(run string, all map[string]work, before hostFacts) {
	now := factsOf(s.host)
	for _, subject := range differences(before, now) {
		if w := all[subject]; w.run > run && w.state == before[subject] {
			s.Fatalf("property 6: %s was %q after run %s, and is %q", subject, w.state, w.run, now[subject])
		}
	}
}
