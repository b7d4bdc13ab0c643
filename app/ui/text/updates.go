package text

import (
	"fmt"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/words"
)

// updates writes the patch level of a host. u may be nil.
func (s Style) updates(b *strings.Builder, u *drift.Updates, now time.Time) {
	if u == nil {
		return
	}
	line := "Pending updates are unknown: " + strings.TrimSuffix(u.Unknown, ".") + "."
	if u.Pending != nil && u.Security != nil {
		line = fmt.Sprintf("%s pending (%d security).", words.Count(*u.Pending, "update"), *u.Security)
	}
	if !u.ListsAt.IsZero() {
		line += " Package lists updated " + ago(now, u.ListsAt) + "."
	}
	s.paragraph(b, line)
	var security, held []string
	for _, p := range u.Packages {
		if p.Security {
			security = append(security, p.Name)
		}
		if p.HeldBack != "" {
			held = append(held, heldBack(p))
		}
	}
	b.WriteString(s.List("security updates", security, true))
	for _, line := range held {
		s.paragraph(b, "Held back: "+line+".")
	}
	for _, note := range u.Notes {
		s.paragraph(b, "Note: "+note+".")
	}
	if u.RebootDue != "" {
		s.paragraph(b, "A reboot is due: "+u.RebootDue+".")
	}
}

// updateMetrics reports the patch level of a host. It omits what is unknown.
func updateMetrics(u *drift.Updates, metric func(name, help string, value any)) {
	if u == nil {
		return
	}
	if u.Pending != nil && u.Security != nil {
		metric("updates_pending", "Number of packages with a pending update.", *u.Pending)
		metric("updates_security", "Number of packages with a pending security update.", *u.Security)
		metric("updates_notes", "Number of reasons why the host may need updates that are not counted.", len(u.Notes))
	}
	if !u.ListsAt.IsZero() {
		metric("package_lists_timestamp_seconds", "When the package lists were last known to be current.", u.ListsAt.Unix())
	}
	metric("reboot_due", "1 while the host needs a reboot.", min(1, len(u.RebootDue)))
}

// heldBack describes an update with the reason why it is held back.
func heldBack(u drift.Update) string {
	if u.Security {
		u.To += " (security)"
	}
	return fmt.Sprintf("%s %s: %s", u.Name, u.To, u.HeldBack)
}

// nothingPatched summarizes a patch without actions.
func nothingPatched(p *drift.Patch) string {
	if n := len(TroubledProjects(p)); n > 0 {
		return "nothing can be patched, " + words.Count(n, "project") + " held back or down"
	}
	if p.Images != nil && len(p.Images.Updates) > 0 {
		return "nothing can be patched, " + words.Count(len(p.Images.Updates), "image") + " held back"
	}
	if len(p.HeldBack) > 0 {
		return "nothing can be patched, " + words.Count(len(p.HeldBack), "update") + " held back"
	}
	return "nothing to patch"
}

// patchNotes writes what a patch leaves undone. p may be nil.
func (s Style) patchNotes(b *strings.Builder, p *drift.Patch) {
	if p == nil {
		return
	}
	for _, u := range p.HeldBack {
		s.paragraph(b, "held back: "+heldBack(u))
	}
	for _, note := range p.Notes {
		s.paragraph(b, "note: "+note)
	}
	for _, line := range ProjectTroubles(p) {
		s.paragraph(b, line)
	}
	if len(p.Drifted) > 0 {
		s.paragraph(b, "earlier drift, left to "+advice.Command("apply")+": "+strings.Join(p.Drifted, ", "))
	}
	if len(p.Unmanaged) > 0 && !p.Rebooting {
		s.paragraph(b, "left running with old libraries; restart these or reboot: "+strings.Join(p.Unmanaged, ", "))
	}
	if p.Rebooting {
		s.paragraph(b, "rebooting in a few seconds: "+p.RebootDue)
	} else if p.RebootDue != "" {
		s.paragraph(b, "a reboot is due: "+p.RebootDue)
	}
}
