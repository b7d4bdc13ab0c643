package undo

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// ExplainRotations returns the list of what an undo cannot restore, with the consequence and the remedy after each password that restored files
// need. Each line begins with its subject and a colon. items are those of the run. An undo restores the files that have a
// password, but an account keeps its new one.
func ExplainRotations(lost []string, items []drift.Item) []string {
	if len(lost) == 0 || !slices.ContainsFunc(items, func(it drift.Item) bool { return newPassword(it) != "" }) {
		return lost
	}

	restored := slices.DeleteFunc(slices.Clone(items), func(it drift.Item) bool { return lineAbout(lost, "file "+declaredPathOf(it)) >= 0 })
	lost = slices.Clone(lost)
	for _, w := range RotationWarnings(restored) {
		at := lineAbout(lost, w.Account)
		if at >= 0 {
			lost[at] += "; " + w.Text
		}
	}
	return lost
}

// RotationWarning describes what an undo does to the logins of one account.
type RotationWarning struct {
	// Account is the id of its resource.
	Account string
	// Text has the consequence and the remedy.
	Text string
}

// RotationWarnings returns one warning for each account whose password some items change together with files that may have it.
func RotationWarnings(items []drift.Item) (all []RotationWarning) {
	for _, account := range items {
		ref := newPassword(account)
		isKnown := slices.ContainsFunc(all, func(w RotationWarning) bool { return w.Account == account.Resource.ID })
		if ref == "" || isKnown {
			continue
		}
		outlook := "will"
		paths := rewrittenPaths(items, func(it drift.Item) bool { return namesSecret(it, ref) })
		isUser := (&drift.Resource{Type: account.Resource.Type}).Traits().OwnsA(drift.User)
		if len(paths) == 0 && !isUser { // a user's secret is a hash, which no client has
			outlook = "may"
			paths = rewrittenPaths(items, func(it drift.Item) bool { return refIn(it, "content") != "" })
		}
		if len(paths) == 0 {
			continue
		}
		text := fmt.Sprintf("after an undo, %s %s not match the account, and logins %[2]s fail; to return to the old password, %s and apply instead",
			strings.Join(paths, ", "), outlook, rotationRemedy(ref))
		all = append(all, RotationWarning{Account: account.Resource.ID, Text: text})
	}
	return all
}

// mismatched returns Result.Mismatched for the things that the undo of a run takes back.
func (a Applied) mismatched(
	f *facts, log *journal.Log, things []*thing, records map[string]recordPair, unchanged Unchanged,
) []RotationWarning {
	byID, byName := map[string][]*thing{}, map[string][]*thing{}
	for _, t := range things {
		if t.OldContent() != "" {
			byID[t.id], byName[t.Name] = append(byID[t.id], t), append(byName[t.Name], t)
		}
	}

	var files []drift.Item
	for _, it := range log.Items {
		record := records[it.Resource.ID]
		keepsSecrets := record.after != nil && record.before.Secrets.Same(record.after.Secrets)
		if keepsSecrets || !bytes.Contains(it.Declared, []byte(`"secret_ref"`)) {
			continue
		}

		isRestored := func(t *thing) bool { return !t.isAsBefore(unchanged) }
		if slices.ContainsFunc(slices.Concat(byID[it.Resource.ID], byName[declaredPathOf(it)]), isRestored) {
			files = append(files, it)
		}
	}
	if len(files) == 0 {
		return nil
	}

	items := passwordsSetIn(log)
	for i, accounts := range a.rotationsAhead(f, log.RunID, files) {
		items = append(append(items, files[i]), accounts...)
	}
	return RotationWarnings(items)
}

// rotationsAhead returns, for each of some files, the items with which earlier runs have given an
// account a password that the file has got only in one run, as when an apply has failed between the
// two.
func (a Applied) rotationsAhead(f *facts, run string, files []drift.Item) [][]drift.Item {
	accounts := make([][]drift.Item, len(files))
	wasWritten := map[string]bool{}
	isOpen := func(file drift.Item) bool { return !wasWritten[file.Resource.ID] }
	visit := func(s journal.Summary, log *journal.Log) bool {
		if log == nil || s.RunID >= run {
			return true
		}
		for _, it := range log.Items {
			if isApplied(it) {
				wasWritten[it.Resource.ID] = true
			}
		}

		for _, it := range passwordsSetIn(log) {
			for i, file := range files {
				if isOpen(file) && namesSecret(file, newPassword(it)) {
					accounts[i] = append(accounts[i], it)
				}
			}
		}
		return slices.ContainsFunc(files, isOpen)
	}
	_ = journal.Backward(f.system, a.StateDir, "", visit) // the undone run alone then decides
	return accounts
}

func passwordsSetIn(log *journal.Log) []drift.Item {
	return slices.DeleteFunc(slices.Clone(log.Items), func(it drift.Item) bool { return !hasSetPassword(it) })
}

func isApplied(it drift.Item) bool { return it.Result != nil && it.Result.Status == drift.Applied }

// hasSetPassword reports whether a run's item has replaced a password, or was interrupted in that.
func hasSetPassword(it drift.Item) bool {
	return newPassword(it) != "" && (it.Result == nil || isApplied(it))
}

func namesSecret(it drift.Item, ref string) bool {
	return bytes.Contains(it.Declared, []byte(`"`+ref+`"`))
}

// newPassword returns the secret with which an item replaces the password of an existing account, or "".
func newPassword(it drift.Item) string {
	was := canonical.Members(it.Observed).Text("password")
	if was == "" || was == "match" || it.Blocked != "" {
		return ""
	}
	return refIn(it, "password")
}

// rewrittenPaths returns the sorted paths of the existing files that get a new content from the matching items.
func rewrittenPaths(items []drift.Item, matches func(drift.Item) bool) []string {
	var paths []string
	for _, it := range items {
		existed := canonical.Members(it.Observed) != nil
		isWritten := it.Action.Verb == drift.Write && it.Blocked == ""
		if existed && isWritten && declaredPathOf(it) != "" && matches(it) {
			paths = append(paths, declaredPathOf(it))
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

func rotationRemedy(ref string) string {
	file, isInCatalog := strings.CutPrefix(ref, "age:")
	if isInCatalog {
		return "restore " + file + " from git"
	}
	return "store it in the secret " + ref
}

// refIn returns the secret that is the whole value of a declared field, or "".
func refIn(it drift.Item, field string) string {
	return canonical.Members(canonical.Members(it.Declared).Get(field)).Text("secret_ref")
}

func declaredPathOf(it drift.Item) string { return canonical.Members(it.Declared).Text("path") }

func lineAbout(lines []string, subject string) int {
	subject += ": "
	return slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, subject) })
}
