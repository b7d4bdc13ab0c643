// Package tapes writes and reads the files of check --record, and checks them against catalogs.
package tapes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/change"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/catalogtest"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin/tape"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/tool"
	"gyrum.ai/internal/util/words"
)

// Player checks tapes against a catalog. If Config names no host, it uses the host of each tape.
type Player struct {
	Config   engine.Config
	Findings func([]catalog.Finding)
}

// Open opens an engine on a tape.
func (p Player) Open(ctx context.Context, t *tape.Tape) (*engine.Engine, error) {
	return change.Open(ctx, func() (*engine.Engine, error) { return engine.OpenTape(p.Config, t) }, p.Findings)
}

func (p Player) play(ctx context.Context, t *tape.Tape, o engine.CheckOptions) (*drift.Report, error) {
	e, err := p.Open(ctx, t)
	if err != nil {
		return nil, err
	}
	defer e.Close()
	return e.Check(ctx, o)
}

// unknownResources returns the ids of the resources for which a tape had too little data.
func unknownResources(report *drift.Report) []string {
	var ids []string
	for _, it := range report.Items {
		if tape.Unknown(it) {
			ids = append(ids, it.Resource.ID)
		}
	}
	return ids
}

// Summary returns whether the result is the recorded one and, if not, which inputs differ.
func Summary(e *engine.Engine, sel plan.Selection, h tape.Header, report *drift.Report) string {
	text := "replayed the tape of " + cmp.Or(h.Host, "a host")
	if !h.RecordedAt.IsZero() {
		text += " from " + h.RecordedAt.UTC().Format("2006-01-02 15:04:05 UTC")
	}
	if n := len(unknownResources(report)); n > 0 {
		text += fmt.Sprintf("; it has too little data about %s", words.Count(n, "resource"))
	}
	if report.PlanHash == h.Found.PlanHash && len(drift.Differences(h.Found, drift.Summarize(report))) == 0 {
		if report.PlanHash != "" {
			return text + ": the plan is the recorded one"
		}
		return text + ": the result is the recorded one"
	}
	var other []string
	if report.Host != h.Host {
		other = append(other, "another host record")
	}
	if report.Catalog.Digest != h.Catalog.Digest {
		other = append(other, "another catalog")
	}
	for _, typ := range e.ChangedPlugins() {
		other = append(other, "another version of the "+typ+" plugin")
	}
	if !slices.Equal(sel.Only, h.Only) || !slices.Equal(sel.Skip, h.Skip) {
		other = append(other, "another selection")
	}
	if len(other) == 0 {
		other = append(other, "an edited tape or another gyrum")
	}
	return text + "; the plan differs from the recorded one because of " + strings.Join(other, ", ")
}

// Forecast is the result of checking one tape against another catalog.
type Forecast struct {
	Tape string `json:"tape"`
	Host string `json:"host,omitempty"`
	// Then is the recorded number of items, and Now the number with the other catalog.
	Then    int                `json:"items_then"`
	Now     int                `json:"items_now"`
	Changes []drift.Difference `json:"changes"`
	// Unknown are the changed resources for which the tape has too little data.
	Unknown []string `json:"unknown"`
	Error   string   `json:"error,omitempty"`
}

// Forecast checks the tape in a file.
func (p Player) Forecast(ctx context.Context, file string) Forecast {
	f := Forecast{Tape: file, Changes: []drift.Difference{}, Unknown: []string{}}
	t, err := Read(file)
	if err != nil {
		f.Error = err.Error()
		return f
	}
	f.Host, f.Then = cmp.Or(p.Config.Host, t.Header.Host), len(t.Header.Found.Items)
	report, err := p.play(ctx, t, engine.CheckOptions{})
	if err != nil {
		f.Error = err.Error()
		return f
	}
	f.Now = len(report.Items)
	f.Changes = drift.Differences(t.Header.Found, drift.Summarize(report))
	unknown := unknownResources(report)
	for _, c := range f.Changes {
		if slices.Contains(unknown, c.ID) {
			f.Unknown = append(f.Unknown, c.ID)
		}
	}
	return f
}

// CaseResult is the result of one test case.
type CaseResult struct {
	Case string `json:"case"`
	OK   bool   `json:"ok"`
	// Updated is true if the file of the case was changed.
	Updated     bool                     `json:"updated,omitempty"`
	Differences []catalogtest.Difference `json:"differences,omitempty"`
	Error       string                   `json:"error,omitempty"`
}

// Test runs a case of the catalog.
func (p Player) Test(ctx context.Context, name string, update bool) CaseResult {
	v := CaseResult{Case: name}
	err := p.compareCase(ctx, &v, update)
	if err != nil {
		v.Error = err.Error()
	}
	v.OK = err == nil && len(v.Differences) == 0
	return v
}

// compareCase compares what a case expects with the current result, and updates the case if update is true.
func (p Player) compareCase(ctx context.Context, v *CaseResult, update bool) error {
	c, err := catalogtest.Read(p.Config.Catalog, v.Case)
	if err != nil {
		return err
	}
	t, err := readWithin(p.Config.Catalog, c.TapePath())
	if err != nil {
		return err
	}
	p.Config.Host = c.Host
	report, err := p.play(ctx, t, engine.CheckOptions{Selection: plan.Selection{Only: c.Only, Skip: c.Skip}})
	if err != nil {
		return err
	}
	found := drift.Summarize(report)
	switch {
	case c.Expect == nil && !update:
		return errors.New("the case has no field expect; gyrum test --update " + tool.ShellQuote(v.Case) + " writes it")
	case c.Expect != nil:
		v.Differences = c.Compare(found)
	}
	if update && (c.Expect == nil || len(v.Differences) > 0) {
		v.Updated, v.Differences = true, nil
		return c.Update(found)
	}
	return nil
}

// caseNamePattern matches the valid names of cases.
var caseNamePattern = lazy.Regexp(`^[a-zA-Z0-9][a-zA-Z0-9._-]*$`)

// AddCase creates a case from a tape. The case expects the current result. The tape is stored next to it in its readable form.
func (p Player) AddCase(ctx context.Context, file, name string, say func(string, ...any)) error {
	if !caseNamePattern().MatchString(name) {
		return exit.Usage("%q is not a valid name for a case: use letters, digits, dots, - and _", name)
	}
	t, err := Read(file)
	if err != nil {
		return err
	}
	report, err := p.play(ctx, t, engine.CheckOptions{})
	if err != nil {
		return err
	}
	dir := filepath.Join(p.Config.Catalog, catalogtest.Dir)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	beside := filepath.Join(dir, name+".jsonl")
	out, err := os.OpenFile(beside, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	err = errors.Join(t.WriteText(out), out.Close())
	if err == nil {
		err = catalogtest.Add(filepath.Join(dir, name+".yaml"), p.Config.Host, name+".jsonl", drift.Summarize(report))
	}
	if err != nil {
		return errors.Join(err, os.Remove(beside))
	}
	say("created %s.yaml and %s; the case expects %s", filepath.Join(dir, name), name+".jsonl", words.Count(len(report.Items), "item"))
	return nil
}
