package verdict

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Result is how a host compares with its state before a change.
type Result string

// The results. Unknown is never good.
const (
	Good    Result = "good"
	Worse   Result = "worse"
	Unknown Result = "unknown"
)

// Verdict is a result with the findings that it rests on.
type Verdict struct {
	Result   Result    `json:"result"`
	Findings []Finding `json:"findings,omitempty"`
}

// Why returns the first finding, or "" for a good host.
func (v Verdict) Why() string {
	if len(v.Findings) == 0 {
		return ""
	}
	return v.Findings[0].Text
}

// Change is what has happened between two snapshots.
type Change struct {
	// Resources are those that the change has brought into sync. What was wrong with them before is no excuse.
	Resources []string
	// Started are the resources that the change has started, restarted or reloaded, with or
	// without success.
	Started []string
	// Partial is set if the change left out resources.
	Partial bool
	// Patch must pass all probes. Undo need not pass those that failed before, which may describe only the newer version.
	Patch, Undo bool
	// Reboot is set if the host must have booted again.
	Reboot bool
	// Settling is set if the later snapshot is from the end of the change. A service may not listen yet, and may have been restarted
	// once because its neighbour was.
	Settling bool
}

// Judge compares two snapshots.
func Judge(before, now Snapshot, c Change) Verdict {
	if why := before.Unanswered(); why != "" {
		return Verdict{Unknown, []Finding{{Kind: Unanswered, Text: "before the change: " + why}}}
	}
	if c.Reboot && (now.BootID == "" || now.BootID == before.BootID) {
		return Verdict{Unknown, []Finding{{Kind: Boot, Text: "the host has not rebooted"}}}
	} else if c.Reboot && now.Booting {
		return Verdict{Unknown, []Finding{{Kind: Boot, Text: "the host has not finished booting"}}}
	}
	var worse []Finding
	for _, f := range slices.Concat(now.Findings, c.unitFindings(before, now), c.containerFindings(before, now), resolverFindings(before, now)) {
		f.Resource = now.Units[f.Subject].Resource
		if f.Kind == Drift {
			f.Resource = f.Subject
		}
		derived := f.Kind == Down || f.Kind == Restarted
		if derived && slices.ContainsFunc(worse, f.isOutageOfSameUnit) {
			continue
		}
		s := suspect{Finding: f, change: c, before: before, now: now}
		if !s.isExcused() {
			worse = append(worse, f)
		}
	}
	if c.Reboot && now.RebootDue != "" {
		worse = append(worse, Finding{Kind: Boot, Text: "a reboot is still due after the reboot: " + now.RebootDue})
	}
	if len(worse) > 0 {
		return Verdict{Worse, worse}
	}
	if why := now.Unanswered(); why != "" {
		return Verdict{Unknown, []Finding{{Kind: Unanswered, Text: why}}}
	}
	return Verdict{Result: Good}
}

// unitFindings returns the declared units and their parts that have stopped or were restarted.
func (c Change) unitFindings(before, now Snapshot) (found []Finding) {
	for _, name := range slices.Sorted(maps.Keys(now.Units)) {
		was, is := before.Units[name], now.Units[name]
		if is.Resource == "" || is.Container != nil {
			continue
		}
		// A check of the whole host judges the declared unit itself. What an undo stops may still be declared.
		if was.Running && is.Inactive && !c.Undo && (c.Partial || !strings.HasSuffix(is.Resource, ":"+name)) {
			found = append(found, Finding{Kind: Down, Subject: name, Text: name + " has stopped"})
		}
		isDeclared := strings.HasSuffix(is.Resource, ":"+name)
		if isDeclared && !c.Undo && slices.Contains(c.Started, is.Resource) && hasLostProcesses(was, is) {
			found = append(found, Finding{Kind: Down, Subject: name,
				Text: name + " is active, but its processes have ended; " +
					"if it needs none any more, stop it before the apply"})
		}
		n := is.Restarts - was.Restarts - was.Forgiven
		if n < 0 || c.Reboot && c.Settling { // systemd has reset the counter
			n = is.Restarts
		}
		if n > 1 && !(c.Settling && was.Restarts > 0) { // while the change ran, an old cause may have lasted
			found = append(found, Finding{Kind: Restarted, Subject: name, Text: fmt.Sprintf("%s exited and systemd restarted it %d times", name, n)})
		} else if n == 1 && !c.Settling {
			found = append(found, Finding{Kind: Restarted, Subject: name, Text: name + " exited and systemd restarted it 1 time"})
		}
	}
	return found
}

// resolverFindings returns a finding if the name servers answer less than they did.
func resolverFindings(before, now Snapshot) []Finding {
	if now.Resolver == NotAsked || now.Resolver >= before.Resolver {
		return nil
	}
	text := "no name server of /etc/resolv.conf answers any more"
	if now.Resolver == Refusing {
		text = "the name servers of /etc/resolv.conf answer only with errors now"
	}
	return []Finding{{Kind: NameServers, Resolver: before.Resolver, Text: text}}
}
