package readers

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/tool"
)

// restartsNeededFor returns the running services of which an edit alters a setting that a reload does not apply, such as PostgreSQL's
// max_connections. The catalog's inputs do not matter: a declared restart ends the warning like any other. Each doubt names a service
// for which that is unknown.
func (a *Apply) restartsNeededFor(ctx context.Context, e Edit) (all []dueLoad, doubts []string) {
	if e.Staged == "" && !e.IsRemoval {
		return nil, nil
	}
	for _, service := range a.survey.installedServices(ctx) {
		due := dueLoad{Path: e.Path, Unit: service.Unit, Load: services.Restart}
		knowsRestarts := service.StartSettings != "" || service.SkippedByReload != ""
		isRead := service.config.Loads(e.Path) || (service.Inspection != "" && service.Covers(e.Path))
		if !knowsRestarts || !isRead || !a.survey.mayRun(ctx, due) {
			continue
		}
		var err error
		due.Setting, due.Command, err = a.causeOfRestart(ctx, service.Service, e)
		switch {
		case err != nil:
			doubts = append(doubts, fmt.Sprintf("gyrum cannot tell whether %s needs a restart for this change: %v", service.Unit, err))
		case due.Setting != "":
			all = append(all, due)
		}
	}
	return all, doubts
}

// causeOfRestart returns the setting or the kind of file for which an edit needs a restart, or "", and what to do before that restart.
func (a *Apply) causeOfRestart(ctx context.Context, service services.Service, e Edit) (cause, first string, err error) {
	if service.SkippedByReload != "" {
		variables := fmt.Sprintf("file=%s removed=%t\n", tool.ShellQuote(e.Path), e.IsRemoval)
		answer, err := a.writer.Output(ctx, variables+service.SkippedByReload)
		cause, first, _ = strings.Cut(strings.TrimSpace(answer), "\n")
		if err != nil || cause != "" {
			return cause, first, err
		}
	}
	if service.StartSettings == "" {
		return "", "", nil
	}
	after := ""
	if !e.IsRemoval {
		after = a.survey.settingsIn(e.Staged)
	}
	cause, err = a.firstStartSetting(ctx, service, services.ChangedSettings(a.survey.settingsIn(e.Path), after))
	return cause, "", err
}

// settingsIn returns the text of a regular file. Anything else has no settings, so all those of the other side count as changed.
func (s *Survey) settingsIn(file string) string {
	text, err := s.host.ResourceTree().Read(file, drift.MaxContentSize)
	if err != nil {
		return ""
	}
	return string(text)
}

// firstStartSetting returns one of the settings that the service applies only when it starts, or "".
func (a *Apply) firstStartSetting(ctx context.Context, service services.Service, settings []string) (string, error) {
	if len(settings) == 0 {
		return "", nil
	}
	listing, err := a.writer.Output(ctx, service.StartSettings)
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(listing) {
		words := strings.Fields(line)
		if len(words) > 0 && slices.Contains(settings, strings.ToLower(words[0])) {
			return words[0], nil
		}
	}
	return "", nil
}

// isRestartDue reports whether the unit has run since before the change.
func (s *Survey) isRestartDue(ctx context.Context, d dueLoad) (bool, error) {
	if s.starts == nil {
		return false, nil
	}
	started, err := s.starts.StartedAt(ctx, d.Unit)
	if err != nil {
		return false, err
	}
	return started != 0 && started < d.At, nil
}

// neverCompiled returns the tables that have a source which no resource declares, and no compiled form.
func (s *Survey) neverCompiled(service installedService) (all []dueLoad) {
	disk := diskFiles{s.host}
	for _, t := range service.config.Tables {
		if s.host.Owner(t.Source) == nil && len(disk.Glob(t.Source)) > 0 && len(disk.Glob(t.Compiled)) == 0 {
			all = append(all, dueLoad{Path: t.Source, Compiled: t.Compiled, Command: strings.Join(t.Command, " ")})
		}
	}
	return all
}
