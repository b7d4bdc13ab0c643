package fresh

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/cmd/gyrum/internal/change"
	"gyrum.ai/cmd/gyrum/internal/hostscan"
	"gyrum.ai/engine"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/internal/verdict"
)

// ExamineArgument starts the child process that calls Examine.
const ExamineArgument = "examine-fresh-system"

// settleTime is how long services must keep running after the reboot.
const settleTime = 2 * time.Second

type finding = verdict.Finding

// question is the input of Examine. Before is nil until the system has rebooted.
type question struct {
	Host      string
	Secrets   map[string][]byte
	Selection change.Selection
	Before    *examination
}

// examination is the output of Examine. Before the reboot, it has only the first two fields.
type examination struct {
	Snapshot verdict.Snapshot
	Units    map[string]unit

	Check           *drift.Report
	Lost, Unhealthy []finding
	ProbeTime       time.Duration
}

func (r *run) examine(before *examination) (*examination, error) {
	input, err := json.Marshal(question{r.host, r.secrets, r.Selection, before})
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
	settled := time.After(settleTime)
	e, err := engine.Open(engine.Config{Catalog: catalogDir, Host: q.Host, CacheDir: cacheDir, Plugins: plugins, Decrypted: q.Secrets})
	if err != nil {
		return err
	}
	defer e.Close()
	var x examination
	var probes []doctor.Finding
	var unstable []finding
	if q.Before != nil {
		begin := time.Now()
		if unstable, err = watchServices(func() (map[string]unit, error) { return readUnits(ctx) }, time.Sleep); err != nil {
			return err
		}
		<-settled
		probes = e.ProbeUnits(ctx, true)
		x.ProbeTime = time.Since(begin)
		if x.Check, err = e.Check(ctx, engine.CheckOptions{Selection: q.Selection.Plan()}); err != nil {
			return err
		}
	}
	x.Snapshot = e.Snapshot(ctx)
	x.Snapshot.Findings = slices.DeleteFunc(x.Snapshot.Findings, func(f finding) bool { // disks and the clock are this machine's
		return !isOutage(f) && f.Kind != verdict.Port && !(f.Kind == verdict.Unanswered && f.Subject == "systemd")
	})
	id, up := change.BootState(ctx)
	x.Snapshot.BootID, x.Snapshot.Booting = id, !up
	if x.Units, err = readUnits(ctx); err != nil {
		return err
	}
	if q.Before != nil {
		x.judge(ctx, e, q, probes, unstable)
	}
	return json.NewEncoder(out).Encode(x)
}

func isOutage(f finding) bool { return f.Kind == verdict.Failed || f.Kind == verdict.CrashLoop }

// judge compares the system with its state before the reboot.
func (x *examination) judge(ctx context.Context, e *engine.Engine, q question, probes []doctor.Finding, unstable []finding) {
	found := verdict.Judge(q.Before.Snapshot, x.Snapshot, verdict.Change{Reboot: true, Settling: true}).Findings
	lost := lostUnits(q.Before.Units, x.Units)
	for i, f := range lost {
		if at := slices.IndexFunc(found, func(other finding) bool { return other.Subject == f.Subject && isOutage(other) }); at >= 0 {
			lost[i].Text += ": " + found[at].Text
		}
	}
	about := func(all []finding, unit string) bool {
		return slices.ContainsFunc(all, func(f finding) bool { return f.Subject == unit })
	}
	lost = append(lost, slices.DeleteFunc(unstable, func(f finding) bool { return about(lost, f.Subject) })...)
	keeps, j := q.Selection.Plan().Keeper(), systemJobs(ctx)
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
			x.Lost[i].Log = e.UnitLog(ctx, f.Subject)
		}
	}
}

// unit has the properties of a systemd unit.
type unit map[string]string

// readUnits returns the loaded services, sockets and timers by name.
func readUnits(ctx context.Context) (map[string]unit, error) {
	units := parseUnits(process.Ask(ctx, time.Minute, "systemctl", "show", "--all",
		"--property=Id,ActiveState,SubState,UnitFileState,BusName,TriggeredBy,ConditionResult,ConditionTimestampMonotonic,FragmentPath,InvocationID,NRestarts,Result",
		"*.service", "*.socket", "*.timer", "*.path"))
	if len(units) == 0 {
		return nil, errors.New("systemctl lists no units")
	}
	return units, nil
}

func parseUnits(text string) map[string]unit {
	units := map[string]unit{}
	for block := range strings.SplitSeq(text, "\n\n") {
		u := unit{}
		for line := range strings.SplitSeq(block, "\n") {
			name, value, _ := strings.Cut(line, "=")
			u[name] = value
		}
		if u["Id"] != "" {
			units[u["Id"]] = u
		}
	}
	return units
}

func (u unit) active() bool { return u["ActiveState"] == "active" || u["ActiveState"] == "reloading" }

// skipped reports whether systemd has tested the unit's conditions, and one of them is not met.
func (u unit) skipped() bool {
	return u["ConditionResult"] == "no" && u["ConditionTimestampMonotonic"] != "0"
}

// lostUnits returns the units that were active before the reboot and are not now, whether or not the catalog declares them.
func lostUnits(before, after map[string]unit) (found []finding) {
	for _, name := range slices.Sorted(maps.Keys(before)) {
		was, is := before[name], after[name]
		own := slices.ContainsFunc([]string{"gyrum-rehearsal-", "user@", "user-runtime-dir@"}, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
		triggered := slices.ContainsFunc(strings.Fields(is["TriggeredBy"]), func(trigger string) bool { return after[trigger].active() })
		onDemand := is["ActiveState"] != "failed" && (triggered || was["BusName"] != "" && was["UnitFileState"] == "static")
		firstBootOnly := was["SubState"] == "exited" && is.skipped()
		if !was.active() || is.active() || own || onDemand || firstBootOnly || hostscan.StartedInVain(name, was["UnitFileState"]) {
			continue
		}
		text := name + " ran before the reboot and not after it"
		switch state := was["UnitFileState"]; {
		case is.skipped():
			text += "; one of its conditions is not met"
		case state == "disabled":
			text += "; it is not enabled"
		case state == "static" && is["ActiveState"] != "failed":
			text += "; it has no [Install] section, and no other unit starts it"
		}
		found = append(found, finding{Kind: verdict.Down, Subject: name, Text: text})
	}
	return found
}
