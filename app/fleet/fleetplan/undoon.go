package fleetplan

import (
	"slices"
	"strings"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/util/compat"
)

// PublishedUndoOn returns the undo_on of the catalog that is published for the hosts of an
// approval, or "" if the hub does not know it. The hosts are sorted.
func PublishedUndoOn(settings release.UndoSettings, v *view.Fleet, hosts []string) (string, error) {
	var values []string
	for _, h := range v.Hosts {
		_, isChosen := slices.BinarySearch(hosts, h.Name)
		if value := settings.Of(h.ReleasedAt); isChosen && value != "" && !slices.Contains(values, value) {
			values = append(values, value)
		}
	}

	if len(values) > 1 {
		return "", exit.Usage("the staged catalog changes undo_on, so these hosts have %s; choose one with --undo-on",
			strings.Join(values, " and "))
	}
	return strings.Join(values, ""), nil
}

// IgnoringUndoOn returns the hosts whose gyrum is too old to know an approval's undo_on.
func IgnoringUndoOn(v *view.Fleet) map[string]bool {
	isOld := map[string]bool{}
	for _, h := range v.Hosts {
		isOld[h.Name] = compat.Before(compat.OfProgram(h.Gyrum), approval.UndoOnSince)
	}
	return isOld
}

// Undoing says what the hosts of an approval undo by themselves, and names those that are too old
// for that. All versions obey undo_on_failure.
func Undoing(t *approval.Text, v *view.Fleet, hosts []string) string {
	var tooOld []string
	isOld := IgnoringUndoOn(v)
	for _, host := range hosts {
		if isOld[host] && t.UndoOn != "" && !t.UndoOnFailure {
			tooOld = append(tooOld, host)
		}
	}

	if len(tooOld) == 0 {
		return t.Undoing()
	}
	return t.Undoing() + "\nThese hosts ignore undo_on until they have gyrum " + approval.UndoOnSince + ": " +
		text.SomeNames(tooOld)
}
