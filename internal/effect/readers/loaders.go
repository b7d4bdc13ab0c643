package readers

import (
	"context"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/sysctl"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/tool"
)

// This file loads the files that no process keeps in memory, and that would wait for a boot.

const sysctlUnit = services.Sysctl + ".service"

// isRefusedValue reports whether a record is that of a failed load of sysctl.d. Setting has the
// program's message then.
func (d dueLoad) isRefusedValue() bool { return d.Unit == sysctlUnit && d.Setting != "" }

// loaderOf returns the installed service that has a Loader for a path, and false if there is none.
func (s *Survey) loaderOf(p string) (services.Service, bool) {
	for _, service := range services.Readers(p) {
		if service.Loader != "" && s.loads != nil && (diskFiles{s.host}).exists(service.Program) {
			return service, true
		}
	}
	return services.Service{}, false
}

// LoaderNote returns what a plan says about the loading of a resource's new content, or "".
func (s *Survey) LoaderNote(ctx context.Context, res *drift.Resource) string {
	p := declares.FilePath(res)
	service, hasLoader := s.loaderOf(p)
	isRemoval := declares.Absent(res) && !declares.Part(res)
	if !hasLoader || isRemoval || (p == sysctl.ConfPath && s.bootMissesSysctlConf(ctx)) {
		return ""
	}
	return "the apply loads the change with " + service.Name
}

// prepareLoader remembers the script that loads an edit, which has not happened yet.
func (a *Apply) prepareLoader(ctx context.Context, e Edit) {
	s := a.survey
	service, hasLoader := s.loaderOf(e.Path)
	res := s.host.ByID(e.Resource)
	if !hasLoader || res == nil || declares.Path(res) == "" { // the type sysctl sets its own values
		return
	}

	// Another program may have changed what the file's other lines describe.
	before, after := s.loadedText(e.Path), a.textAfter(ctx, e)
	changed := changedPaths(before, after)
	if service.Name == services.Sysctl {
		changed = s.changedKeys(e.Path, before, after)
	}
	if len(changed) > 0 {
		a.loaders[e.Path] = "set -- " + tool.ShellWords(append([]string{e.Path}, changed...)) + "\n" + service.Loader
	}
}

// changedPaths returns the paths of the new lines of a file in tmpfiles.d.
func changedPaths(before, after string) (paths []string) {
	isOld := map[string]bool{}
	for line := range strings.Lines(before) {
		isOld[strings.TrimSpace(line)] = true
	}

	for line := range strings.Lines(after) {
		fields := strings.Fields(line)
		if len(fields) > 1 && fields[0][0] != '#' && !isOld[strings.TrimSpace(line)] {
			paths = append(paths, fields[1])
		}
	}
	return paths
}

// changedKeys returns the arguments of the loader of sysctl.d for an edit of a path.
func (s *Survey) changedKeys(p, loaded, after string) []string {
	text := string(diskFiles{s.host}.Read(p))
	if s.undoing { // a load that has failed may still have set some keys
		loaded = text
	}

	present, next := sysctl.Keys(text), sysctl.Keys(after)
	keys := sysctl.ChangedKeys(loaded, after)
	for i, key := range keys {
		switch {
		case !present[key]:
			keys[i] = "+" + key
		case !next[key] && s.undoing:
			keys[i] = "-" + key
		}
	}
	return keys
}

// loadedText returns the present content of a file, or "" if its last load has failed.
func (s *Survey) loadedText(p string) string {
	recorded, _ := s.recordedLoads() // checks report that
	if slices.ContainsFunc(recorded, func(d dueLoad) bool { return d.Path == p && d.isRefusedValue() }) {
		return ""
	}
	return string(diskFiles{s.host}.Read(p))
}

// textAfter returns the content to which an edit leads.
func (a *Apply) textAfter(ctx context.Context, e Edit) string {
	if e.IsRemoval {
		return ""
	}
	owner := a.survey.host.Owner(e.Path)
	if owner != nil && owner.LinkTarget() != "" {
		files := declaredFiles{diskFiles: diskFiles{a.survey.host}, catalog: a.survey.host, ctx: ctx,
			at: a.survey.resourcesByPath()}
		return string(files.Read(e.Path))
	}
	return a.survey.settingsIn(e.Staged)
}

// Load has the program of a changed path load it, if it has a Loader. The result is a note if that
// has failed. Load must not run at the same time as MarkLoadsDue.
func (a *Apply) Load(ctx context.Context, p string) (note string) {
	script := a.loaders[p]
	if script == "" {
		return ""
	}

	said, err := a.writer.Output(ctx, "failure=$({\n"+script+"\n} 2>&1) || echo \"${failure:-it has failed}\"")
	if err != nil {
		said = err.Error()
	}
	if said == "" {
		delete(a.loaders, p)
		delete(a.failedLoads, p)
		return ""
	}
	reason, _, _ := strings.Cut(a.writer.Hide(ctx, said), "\n")
	a.failedLoads[p] = reason
	return "it could not be loaded, so the apply tries once more at its end: " + reason
}

// LoadAgain repeats the loads that have failed, because later actions may have brought what they
// lacked, such as a user. It records the files with a value that the kernel still refuses.
func (a *Apply) LoadAgain(ctx context.Context) error {
	recorded, err := a.survey.readDueLoads()
	if err != nil {
		return nil // checks report that
	}
	isReplaced := func(d dueLoad) bool { return d.isRefusedValue() && a.edited[d.Path] != "" }
	due := slices.DeleteFunc(slices.Clone(recorded), isReplaced)

	for _, p := range slices.Sorted(maps.Keys(a.failedLoads)) {
		service, _ := a.survey.loaderOf(p)
		if a.Load(ctx, p) != "" && service.Name == services.Sysctl {
			due = append(due, dueLoad{Path: p, Resource: a.edited[p], At: a.writer.Now(), Unit: sysctlUnit,
				Load: services.Restart, Setting: a.failedLoads[p]})
		}
	}
	if slices.Equal(due, recorded) {
		return nil
	}
	return a.writeDueLoads(due)
}
