package leftover

import (
	"fmt"

	"gyrum.ai/internal/util/tool"
)

// IsProblem reports whether the access is known to work. Otherwise its warning is a note.
func (a Access) IsProblem() bool { return !a.IsUnit && !a.IsUnverified }

// CountProblems counts the problems among some access. The lines of one file are one problem.
func CountProblems(all []Access) int {
	names := map[string]bool{}
	for _, a := range all {
		if a.IsProblem() {
			names[a.Name()+" "+a.KeyFile] = true
		}
	}
	return len(names)
}

func (a Access) isLine() bool { return a.Line != "" || a.IsInFile }

// Name returns the words for the access, without the key or the rule itself.
func (a Access) Name() string {
	switch {
	case a.Field != "":
		return "the " + a.Field + " of " + a.ID
	case a.Opens != "" && a.EarlierKey == "":
		return "the revoked key of " + a.ID
	case a.isLine() && a.Opens == "":
		return "a key or a sudo rule of " + a.ID
	case a.EarlierKey != "":
		return "the earlier key of " + a.ID
	}
	return a.ID
}

// Warning returns the sentence about the access with this name, and its remedy. place is empty or
// names hosts, as in " on web-1", and command words a command of gyrum for them.
func (a Access) Warning(name, place string, command func(name string) string) string {
	switch {
	case a.Opens != "":
		return a.copyWarning(name, place)
	case a.SessionOf != "":
		return a.sessionWarning(name, place)
	case a.HasReturned:
		return name + " was removed, but has returned" + place + ", and its sudo rules work; " +
			"to revoke them, declare the file with state: absent, and apply; to keep them, declare it again"
	}

	declared := "no longer"
	if a.isLine() { // somebody else may have written it into the dropped file
		declared = "not"
	}

	state := "still works"
	if a.IsUnverified {
		state = "could not be observed, so it may still work"
	} else if a.IsUnit {
		state = "still runs"
	}

	if a.IsLastLogin {
		return fmt.Sprintf("%s is %s in the catalog, but %s%s, and removing it may lock out the last administrator; "+
			"to keep it, declare it again; otherwise, first log in as an administrator without it, and only then, %s",
			name, declared, state, place, a.remedy(command))
	}

	text := fmt.Sprintf("%s is %s in the catalog, but %s%s; %s", name, declared, state, place, a.remedy(command))
	if a.IsProblem() && a.EndedBy != Apply {
		text += "; to keep it, declare it again"
	}
	return text
}

func (a Access) copyWarning(name, place string) string {
	if a.IsUnverified {
		return fmt.Sprintf("%s may still open the account %s%s, because %s cannot be read; look for the key there",
			name, a.Opens, place, a.KeyFile)
	}

	if a.IsLastLogin {
		return fmt.Sprintf("%s still opens the account %s%s, but removing it may lock out the last administrator; "+
			"to keep it, declare it for %[2]s; to revoke it, first give an administrator another key, "+
			"log in with that, and only then remove this one from %[4]s", name, a.Opens, place, a.KeyFile)
	}

	remedy := "delete its line from " + a.KeyFile
	if !a.IsInFile { // an ssh_key never edits a file of several accounts
		remedy = "declare it for " + a.Opens + " with state: absent and apply, or " + remedy
	}
	return fmt.Sprintf("%s still opens the account %s%s; to revoke it, %s; to keep it, declare it for %[2]s",
		name, a.Opens, place, remedy)
}

func (a Access) sessionWarning(name, place string) string {
	end := "loginctl terminate-user "
	if a.IsOutsideLogind {
		end = "pkill -KILL -u "
	}
	return name + " is deleted, but still has an open session" + place + ", which can run commands; " +
		"to end it, run " + end + tool.ShellQuote(a.SessionOf)
}

func (a Access) remedy(command func(name string) string) string {
	switch {
	case a.IsUnit && a.EndedBy != "":
		return "to stop it, run " + command(a.EndedBy)
	case a.IsUnit:
		return "to stop it, declare it with state: stopped and enabled: false, and apply, or if it was adopted, run " +
			command(Cleanup) + " --adopted " + tool.ShellQuote(a.ID) + "; to keep it, run " + command(Cleanup)
	case a.HeldBy != "":
		return "to take it from running processes, run loginctl terminate-user " + tool.ShellQuote(a.HeldBy) +
			", and restart the user's services"
	case a.Field != "":
		return "to revoke it, declare the user with " + a.Revocation + ", and apply"
	case a.EndedBy != "":
		return "to revoke it, run " + command(a.EndedBy)
	case a.isLine(): // the file itself may have other people's keys
		return "to revoke it, declare it with state: absent in a line resource of its own, and apply"
	case a.EarlierKey != "":
		return "to revoke it, declare it with state: absent under another name, and apply"
	}
	return "to revoke it, declare it with state: absent, and apply"
}
