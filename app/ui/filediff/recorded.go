package filediff

import (
	"gyrum.ai/internal/record/rundiff"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// Shown is the diff of one resource in a recorded run.
type Shown struct {
	Lines []string `json:"lines,omitempty"`
	// Remark is the reason why there are no lines, or not all.
	Remark string `json:"remark,omitempty"`
}

// Recorded returns the diffs that a host has kept of a run, by the ids of their resources. They show no secret.
// With reverse, they go from the later content to the earlier one.
func Recorded(stateDir, run string, reverse bool) (map[string]Shown, error) {
	diffs, err := rundiff.ReadRun(files.Own(fsys.System("/")), stateDir, run)
	shown := map[string]Shown{}
	for _, d := range diffs {
		if d.Remark != "" {
			shown[d.Resource] = Shown{Remark: d.Remark}
			continue
		}
		if reverse {
			d.Before, d.After = d.After, d.Before
		}
		shown[d.Resource] = Shown{Lines: withoutSecrets(d.Texts())}
	}
	return shown, err
}
