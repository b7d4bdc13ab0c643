package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/tool"
	"gyrum.ai/plugins"
)

// version is the first version in CHANGELOG.md. make replaces it with the output of packaging/version, which names the commit of a version that is not a release.
var version = "0.12.0"

// sourceSum is the output of packaging/sources. It is empty after a plain go build.
var sourceSum string

type versionInfo struct {
	Version  string       `json:"version"`
	Revision string       `json:"revision,omitempty"`
	Sources  string       `json:"sources,omitempty"`
	Go       string       `json:"go"`
	Wazero   string       `json:"wazero"`
	Boundary string       `json:"boundary"`
	Platform string       `json:"platform"`
	Types    []moduleInfo `json:"types"`
}

type moduleInfo struct {
	Type    string `json:"type"`
	Observe string `json:"observe"`
	Apply   string `json:"apply"`
}

// addVersionFlag adds --version, which prints the first line of the version command.
func addVersionFlag(root *cobra.Command) {
	root.Version = buildInfo().engine()
	root.SetVersionTemplate("{{.Name}} {{.Version}}\n")
	root.Flags().Bool("version", false, "print the version")
}

func newVersionCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version of gyrum, its runtime and its plugins",
		Args:  noArgs,
		RunE: func(*cobra.Command, []string) error {
			v := buildInfo()
			if p.flags.format.value != formatJSON {
				p.printVersion(v)
				return nil
			}
			store, err := p.store()
			if err != nil {
				return err
			}
			defer store.Close()
			v.Types = []moduleInfo{}
			for _, t := range store.Types() {
				v.Types = append(v.Types, moduleInfo{t.Type, t.Observe, t.Apply})
			}
			p.json(v)
			return nil
		},
	}
}

// printVersion only counts the types, because reading their manifests takes as long as the start of the program.
func (p *program) printVersion(v versionInfo) {
	manifests, _ := fs.Glob(plugins.Modules(), "*.json") // the pattern is valid
	fmt.Fprintf(p.out, "gyrum %s\n  go        %s\n  wazero    %s\n  boundary  %s\n  platform  %s\n  types     %d\n",
		v.engine(), v.Go, v.Wazero, v.Boundary, v.Platform, len(manifests))
	if v.Sources != "" {
		fmt.Fprintf(p.out, "  sources   %s\n", v.Sources)
	}
}

// upgraded returns both versions if another gyrum has taken the place of this program since it started.
func upgraded() *drift.ProgramUpgrade {
	self, err := os.Readlink("/proc/self/exe")
	program, replaced := strings.CutSuffix(self, " (deleted)")
	if err != nil || !replaced {
		return nil
	}
	installed := versionInfo{Version: "no gyrum that works"}
	out, err := tool.Output(context.Background(), time.Minute, program, "version", "--output", "json")
	if err == nil {
		_ = json.Unmarshal([]byte(out), &installed) // otherwise the text above is right
	}
	return upgradeBetween(buildInfo(), installed)
}

// upgradeBetween returns nil if both are the same program. The commits that lead up to a release share its version, so it also compares
// the checksums of the sources.
func upgradeBetween(running, installed versionInfo) *drift.ProgramUpgrade {
	if running.Version != installed.Version {
		return &drift.ProgramUpgrade{FinishedBy: running.Version, Installed: installed.Version}
	}
	if running.Sources != installed.Sources {
		return &drift.ProgramUpgrade{FinishedBy: running.Version, Installed: installed.Version + " (another build)"}
	}
	return nil
}

// buildInfo returns the versions that the Go linker stored in the program.
func buildInfo() versionInfo {
	v := versionInfo{Version: version, Sources: sourceSum, Go: runtime.Version(), Boundary: plugin.Boundary, Platform: runtime.GOOS + "/" + runtime.GOARCH}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return v
	}
	for _, d := range info.Deps {
		if d.Path == "github.com/tetratelabs/wazero" {
			v.Wazero = d.Version
		}
	}
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision" && len(s.Value) >= 12:
			v.Revision = s.Value[:12] + v.Revision
		case s.Key == "vcs.modified" && s.Value == "true":
			v.Revision += "+dirty"
		}
	}
	return v
}
