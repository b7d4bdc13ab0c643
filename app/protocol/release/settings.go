package release

import (
	"fmt"
	"time"

	"gyrum.ai/engine/catalog"
)

const settingsFile = "catalog.yaml"

// SettingsID identifies what catalog.yaml says about the host. It is empty if that is nothing, and too short to download the file with.
func (e *Entry) SettingsID() string { return fmt.Sprintf("%.16s", e.Files[settingsFile]) }

// SettingsID returns what Entry.SettingsID would for a release of the plan at the given time.
func SettingsID(p *catalog.HostPlan, at time.Time) (string, error) {
	files, err := p.Alone(at, largeSources(p))
	if files[settingsFile] == nil {
		return "", err
	}
	return (&Entry{Files: map[string]string{settingsFile: sum(files[settingsFile])}}).SettingsID(), err
}
