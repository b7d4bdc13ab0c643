package readers

import (
	"bytes"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/sysctl"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/services"
)

// This file finds the declared files that no program reads, although their place shows that one should.

// Unread returns the warning about a resource's file that its program never reads.
func (s *Survey) Unread(ctx context.Context, res *drift.Resource, willChange bool) []drift.Reason {
	file := declares.FilePath(res)
	if s.undoing || !strings.HasPrefix(file, "/etc/") || declares.Absent(res) {
		return nil
	}
	if file == sysctl.ConfPath {
		return s.unreadSysctlConf(ctx, res, willChange)
	}

	warning := drift.Reason{Code: drift.SkippedFile, Predicted: willChange}
	switch {
	case !unitfile.Holds(file):
		warning.Text = s.missedPattern(ctx, res, file)
	case !willChange: // otherwise the apply may bring the unit
		warning = drift.Reason{Code: drift.Uncertain, Text: s.missingUnit(file)} // it may be meant to wait
	}
	if warning.Text == "" || declares.IsSetAside(file) {
		return nil
	}
	return []drift.Reason{warning}
}

// missingUnit describes a drop-in of a unit that does not exist, and returns "" for any other file.
func (s *Survey) missingUnit(file string) string {
	d, isDefinition := unitfile.DefinitionAt(file)
	kind := path.Ext(d.Name)
	needsFile := slices.Contains([]string{".service", ".socket", ".target", ".timer", ".path"}, kind) && !strings.HasSuffix(d.Name, "-"+kind)
	if s.running == nil || !isDefinition || !d.DropIn || !needsFile || s.host.UnitOwner(d.Name) != nil {
		return ""
	}
	disk := diskFiles{s.host}
	for _, dir := range unitfile.Directories() {
		for _, name := range unitfile.FileNames(d.Name) {
			unit := path.Join(dir, name)
			hasInstance := strings.Contains(name, "@.") && len(disk.Glob(strings.Replace(unit, "@.", "@*.", 1))) > 0
			if hasInstance || s.host.Owner(unit) != nil || disk.exists(unit) {
				return ""
			}
		}
	}
	return fmt.Sprintf("systemd does not read this drop-in, because there is no unit %s; correct the name of the directory, or install the unit", d.Name)
}

// missedPattern describes a file whose name misses the pattern by which a service includes its directory, and returns "" for any other file.
func (s *Survey) missedPattern(ctx context.Context, res *drift.Resource, file string) string {
	if !slices.ContainsFunc(services.Readers(file), func(service services.Service) bool { return maySkip(service, file) }) || s.host.KeepsContent(res) {
		return ""
	}
	text := ""
	real := s.resolve(file).real
	for _, service := range s.installedServices(ctx) {
		if service.config.Mentions(file) || service.config.Mentions(real) {
			return ""
		}
		missed := service.config.Missed(file)
		if len(missed) > 0 && service.Covers(file) && maySkip(service.Service, file) && !s.mayReferTo(service, file) {
			text = fmt.Sprintf("%s does not read this file, because it includes only %s from this directory; "+
				"rename the file, or delete its resource if it is an old copy",
				service.Name, strings.Join(missed, " and "))
		}
	}
	if text == "" || len(s.commandLines()[file]) > 0 || s.isNamedByOthers(res, file) {
		return ""
	}
	return text
}

// maySkip decides from the names alone, so that a check of the usual files reads no configuration. Package sshd reports the files of sshd.
func maySkip(service services.Service, file string) bool {
	if len(service.Main) == 0 || service.Name == services.SSHD || service.LoadOf(file) == services.AtEachUse {
		return false
	}
	main := service.Main[0]
	return path.Dir(file) != path.Dir(main) && path.Ext(file) != path.Ext(main)
}

// mayReferTo reports whether a configuration has the end of a file's path, or a part that this process may not read.
func (s *Survey) mayReferTo(service installedService, file string) bool {
	end := path.Base(file)
	if path.Ext(end) == "" { // it could be any word
		end = path.Join(path.Base(path.Dir(file)), end)
	}
	return slices.ContainsFunc(service.config.Included, func(included string) bool {
		text, err := s.host.ReadSettings(included)
		if err != nil {
			return fault.Of(err).Code == fault.PermissionDenied
		}
		return bytes.Contains(text, []byte(end))
	})
}

// isNamedByOthers reports whether the content or the script of another resource has a path.
func (s *Survey) isNamedByOthers(res *drift.Resource, file string) bool {
	return slices.ContainsFunc(s.host.Resources(), func(other *drift.Resource) bool {
		if other.ID == res.ID || other.Content == nil || other.Content.Open == nil {
			return strings.Contains(declares.Script(other), file)
		}
		text, err := other.Content.Open()
		return err == nil && bytes.Contains(text, []byte(file))
	})
}
