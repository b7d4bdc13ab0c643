package rebuild

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/agent/schedule"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/app/rehearse/watched"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/backups"
	"gyrum.ai/internal/util/subpath"
	"gyrum.ai/internal/util/tool"
)

// InventoryArgument makes the program print the inventory of its system. Further arguments are paths to skip, and its input
// has the manifests of custom types in JSON.
const InventoryArgument = "take-inventory"

// PrintInventory serves InventoryArgument.
func PrintInventory(ctx context.Context, skip []string, in io.Reader, out io.Writer) error {
	var custom []*plugin.Manifest
	if err := json.NewDecoder(in).Decode(&custom); err != nil {
		return err
	}
	inventory, err := hostscan.Take(ctx, custom, nil, skip...)
	if err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(inventory)
}

// Compare is Run, followed by a comparison of this machine with the rebuilt system. adoptCommand begins the commands that it suggests.
// The report has no comparison if the system did not get to the end of its first apply.
func Compare(ctx context.Context, o Options, adoptCommand string) (*Report, error) {
	host := o.Engine.Target().Host
	if !o.Live {
		return nil, fmt.Errorf("--compare needs the live host, and this machine is not %s; run gyrum ssh rehearse --fresh --compare %[1]s", host)
	}
	skip := o.ownPaths()
	custom := hostscan.CustomTypes(o.Config.Catalog)
	manifests, err := json.Marshal(custom)
	if err != nil {
		return nil, err
	}
	var rebuilt *hostscan.Inventory
	o.Inspect = func(s *System) error {
		o.Working("fresh system: inventory")
		out, err := s.Gyrum(manifests, append([]string{InventoryArgument}, skip...)...)
		if err == nil && (json.Unmarshal(out.Stdout, &rebuilt) != nil || rebuilt == nil) {
			err = errors.New("the rebuilt system returned no inventory: " + strings.TrimSpace(out.Stderr))
		}
		return err
	}
	report, err := Run(ctx, o)
	if err != nil || rebuilt == nil {
		return report, err
	}
	o.Working("this machine: inventory")
	live, err := hostscan.Take(ctx, custom, backups.Cover("", o.Engine.HostPlan().Backups()), skip...)
	if err != nil {
		return nil, err
	}
	catalog := hostscan.Catalog{Accepted: o.Engine.HostPlan().AcceptedDifferences(),
		Declares: func(id string) bool { _, declared := o.Engine.Resource(id); return declared },
		Adopt: func(ids ...string) string {
			if hostscan.ThisHost().CheckRequest(ids, "") != nil {
				return ""
			}
			command := adoptCommand
			for _, id := range ids {
				command += " " + tool.ShellQuote(id)
			}
			return command
		}}
	for _, remark := range report.NotShown {
		if !strings.HasPrefix(remark.Subject, "file:") { // files are written even if they have no effect
			catalog.Unapplied = append(catalog.Unapplied, remark.Subject)
		}
	}
	for _, res := range o.Engine.Target().Resources {
		if len(res.Secrets) > 0 {
			catalog.WithSecrets = append(catalog.WithSecrets, res.ID)
		}
		if res.Role == schedule.Name { // gyrum ssh installs the timer, but the rebuilt system applies the catalog by itself
			catalog.Unapplied = append(catalog.Unapplied, res.ID)
		}
	}
	if apply := report.unfinishedApply(); apply != nil { // the report of that step has them
		for _, it := range apply.After.Items {
			catalog.Unapplied = append(catalog.Unapplied, it.Resource.ID)
		}
	}
	if report.Comparison = hostscan.Compare(live, rebuilt, catalog); report.Result != Failed {
		report.Exit = cmp.Or(report.Comparison.ExitCode(), report.Exit)
	}
	o.Working("a copy of this machine: what the services read")
	declared := watched.HostOf(o.Engine, adoptCommand)
	declared.Ignores = acceptedOr(declared.Ignores, report.Comparison)
	report.Reads = declared.Judge(declared.RecordRunning(ctx))
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return report, nil
}

// acceptedOr extends a test for ignored files by the files and data directories whose difference the host record accepts.
func acceptedOr(ignores func(path string) bool, c *hostscan.Comparison) func(path string) bool {
	return func(path string) bool {
		return ignores(path) || slices.ContainsFunc(c.Accepted, func(d hostscan.Difference) bool {
			_, name, _ := strings.Cut(d.ID, ":")
			return name == path || d.Kind == hostscan.Data && subpath.Within(path, name)
		})
	}
}

// unfinishedApply returns the apply that ran to its end and failed, or nil. Its system is still worth comparing, because what the
// catalog lacks is often the cause.
func (r *Report) unfinishedApply() *Step {
	for _, s := range r.Steps {
		isApply := s.Name == stepApply || s.Name == stepAgain
		if isApply && s.Exit != drift.ExitOK && s.After != nil {
			return s
		}
	}
	return nil
}

// ownPaths returns what is on this machine only for gyrum's sake.
func (o *Options) ownPaths() (paths []string) {
	program, _ := os.Executable() // Run reports the error
	dir := filepath.Dir(program)
	for _, path := range []string{o.Config.Catalog, o.Config.StateDir, o.Config.CacheDir, o.Base, program, dir + "/gyrum-link", dir + "/gyrum-eval"} {
		if abs, err := filepath.Abs(path); path != "" && err == nil {
			paths = append(paths, abs)
		}
	}
	return paths
}
