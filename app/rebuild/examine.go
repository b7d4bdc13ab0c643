package rebuild

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/discover"
	"gyrum.ai/engine"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// ExamineArgument starts the child process that calls Examine.
const ExamineArgument = "examine-fresh-system"

type finding = verdict.Finding

// question is the input of Examine. Before is nil until the system has rebooted.
type question struct {
	Host              string
	Secrets           map[string][]byte
	Selection         change.Selection
	Before            *examination
	Release, StateDir string
	IsCopy            bool
}

// examination is the output of Examine. Before the reboot, it has only the first three fields.
type examination struct {
	Snapshot verdict.Snapshot
	Units    map[string]verdict.UnitStatus
	// Programs is set only in a copy of a machine.
	Programs []programUse

	Check           *drift.Report
	Lost, Unhealthy []finding
	ProbeTime       time.Duration
	HasProbes       bool
}

func (r *run) examine(before *examination) (*examination, error) {
	input, err := json.Marshal(question{r.host, r.secrets, r.Selection, before, r.release, r.stateDir, r.isCopy})
	if err != nil {
		return nil, err
	}
	out, err := r.Gyrum(input, ExamineArgument)
	if err != nil {
		return nil, err
	}
	x := new(examination)
	if json.Unmarshal(out.Stdout, x) != nil {
		return nil, fmt.Errorf("the system cannot be examined (exit code %d): %s", out.Exit, strings.TrimSpace(out.Stderr))
	}
	return x, nil
}

// Examine runs in the fresh system, before and after its reboot.
func Examine(ctx context.Context, plugins fs.FS, in io.Reader, out io.Writer) error {
	var q question
	if err := json.NewDecoder(in).Decode(&q); err != nil {
		return err
	}
	settled := time.After(verdict.BeforeProbesAfterBoot.Proof())
	e, err := engine.Open(engine.Config{Catalog: catalogDir, Host: q.Host, CacheDir: cacheDir, Plugins: plugins, Decrypted: q.Secrets,
		Release: q.Release, StateDir: q.StateDir})
	if err != nil {
		return err
	}
	defer e.Close()
	var x examination
	var probes []doctor.Finding
	var unstable []finding
	if q.Before != nil {
		begin := time.Now()
		if unstable, err = verdict.WatchAfterReboot(func() (map[string]verdict.UnitStatus, error) { return readUnits(ctx) }, time.Sleep); err != nil {
			return err
		}
		<-settled
		probes = e.Judge().ProbeUnits(ctx, true)
		x.ProbeTime = time.Since(begin)
		x.HasProbes = slices.ContainsFunc(e.Target().Resources, func(r drift.Resource) bool {
			probe, _ := host.HealthOf(&r) // the apply has reported an error
			return probe != nil
		})
		if x.Check, err = e.Check(ctx, engine.CheckOptions{Selection: q.Selection.Plan()}); err != nil {
			return err
		}
	}
	x.Snapshot = e.Judge().Snapshot(ctx)
	x.Snapshot.Findings = slices.DeleteFunc(x.Snapshot.Findings, func(f finding) bool { // disks and the clock are this machine's
		hidesOutage := f.Kind == verdict.Unanswered && (f.Subject == "systemd" || f.Subject == "journal")
		return !isOutage(f) && f.Kind != verdict.Port && !hidesOutage
	})
	id, up := change.BootState(ctx)
	x.Snapshot.BootID, x.Snapshot.Booting = id, !up
	if x.Units, err = readUnits(ctx); err != nil {
		return err
	}
	var unanswered error
	j := systemJobs(ctx, &unanswered)
	if q.IsCopy {
		x.Programs = j.programUses(x.Units)
	}
	if q.Before != nil {
		x.judge(ctx, e, q, j, probes, unstable)
	}
	if unanswered != nil {
		return fmt.Errorf("it is unknown whether the jobs can start: %w", unanswered)
	}
	return json.NewEncoder(out).Encode(x)
}

func isOutage(f finding) bool { return f.Kind == verdict.Failed || f.Kind == verdict.CrashLoop }

// judge compares the system with its state before the reboot.
func (x *examination) judge(ctx context.Context, e *engine.Engine, q question, j jobs, probes []doctor.Finding, unstable []finding) {
	found := verdict.Judge(q.Before.Snapshot, x.Snapshot, verdict.Change{Reboot: true, Settling: true}).Findings
	lost := verdict.LostAtReboot(q.Before.Units, x.Units)
	for i, f := range lost {
		if at := slices.IndexFunc(found, func(other finding) bool { return other.Subject == f.Subject && isOutage(other) }); at >= 0 {
			lost[i].Text += ": " + found[at].Text
		}
	}
	about := func(all []finding, unit string) bool {
		return slices.ContainsFunc(all, func(f finding) bool { return f.Subject == unit })
	}
	lost = append(lost, slices.DeleteFunc(unstable, func(f finding) bool { return about(lost, f.Subject) })...)
	keeps := q.Selection.Plan().Keeper()
	j.assumesCron = q.IsCopy
	lost = slices.Concat(lost, j.brokenServices(x.Units), j.brokenCronJobs(x.Units, e.Target().Resources))
	for _, f := range probes {
		res, _ := e.Resource(x.Snapshot.Units[f.Subject].Resource)
		if keeps(res) && !slices.Contains(q.Selection.Ignore, res.ID) {
			x.Unhealthy = append(x.Unhealthy, finding{Kind: f.Kind, Subject: f.Subject, Resource: res.ID, Text: f.What, Log: f.Details})
		}
	}
	x.Lost = append(lost, slices.DeleteFunc(found, func(f finding) bool { return about(lost, f.Subject) || about(x.Unhealthy, f.Subject) })...)
	for i, f := range x.Lost {
		if f.Subject != "" {
			x.Lost[i].Log = e.Judge().UnitLog(ctx, f.Subject)
		}
	}
}

// readUnits returns the loaded services, sockets, timers and path units by name.
func readUnits(ctx context.Context) (map[string]verdict.UnitStatus, error) {
	shown, err := discover.ThisHost().Reader().Show(ctx, verdict.StatusProperties(), "*.service", "*.socket", "*.timer", "*.path")
	if err != nil {
		return nil, err
	}
	if len(shown) == 0 {
		return nil, errors.New("systemctl lists no units")
	}
	return verdict.UnitStatuses(shown), nil
}
