package readers

import (
	"context"
	"path"
	"slices"

	"gyrum.ai/internal/backend/sysctl"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
)

// This file finds a declared /etc/sysctl.conf that no boot reads, as on Debian 13.

const unreadSysctlConf = "no boot reads /etc/sysctl.conf, so its settings do not survive a reboot; " +
	"declare {type: symlink, path: /etc/sysctl.d/99-sysctl-link.conf, target: /etc/sysctl.conf, parents: true}, " +
	"or move the settings to a file in /etc/sysctl.d"

// unreadSysctlConf returns the warning for a resource that declares that file or a part of it. Only
// the first of several has it.
func (s *Survey) unreadSysctlConf(ctx context.Context, res *drift.Resource, willChange bool) []drift.Reason {
	declaring := s.resourcesByPath()[sysctl.ConfPath]
	first := slices.IndexFunc(declaring, func(other *drift.Resource) bool {
		return !declares.Absent(other) && isSelected(ctx, other)
	})
	isFirst := first >= 0 && declaring[first].ID == res.ID
	if !isFirst || !s.bootMissesSysctlConf(ctx) {
		return nil
	}
	return []drift.Reason{{Code: reasonNotLoaded, Text: unreadSysctlConf, Predicted: willChange}}
}

// bootMissesSysctlConf is sysctl.BootMissesConf for the host with its declared files in place.
// Without systemd, an init script loads the file.
func (s *Survey) bootMissesSysctlConf(ctx context.Context) bool {
	files := declaredFiles{diskFiles: diskFiles{s.host}, catalog: s.host, ctx: ctx, at: s.resourcesByPath()}
	if !files.exists("/lib/systemd/systemd-sysctl") {
		return false
	}

	misses, err := sysctl.BootMissesConf(declaredSettings{s, files})
	return misses || err != nil
}

// declaredSettings implements sysctl.Settings. Unlike its files, it follows a link whose target the
// plan has yet to create.
type declaredSettings struct {
	survey *Survey
	files  declaredFiles
}

func (d declaredSettings) Glob(pattern string) ([]string, error) {
	present, err := d.survey.host.Glob(pattern)
	return append(present, d.files.Glob(pattern)...), err
}

func (d declaredSettings) ReadSettings(file string) ([]byte, error) {
	target, isLink := d.survey.isLink(file)
	if !isLink || d.survey.host.Owner(file) != nil {
		return d.files.Read(file), nil
	}

	if !path.IsAbs(target) {
		target = path.Join(path.Dir(file), target)
	}
	return d.files.Read(target), nil
}
