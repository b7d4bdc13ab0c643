package preview

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/tool"
)

// A copy reaches no directory service, such as LDAP or SSSD. This file copies their accounts into its account files. It does so only
// after a command has failed, because listing a directory can be slow.

const (
	// mostRounds limits how often commands are repeated with further accounts.
	mostRounds = 50
	// mostListed limits the bytes in a list of accounts.
	mostListed = 16 << 20
)

// databases has the names that getent has for the account files.
var databases = map[string]string{passwd.UsersFile: "passwd", passwd.GroupsFile: "group"}

// namedAccount matches the name of an account in an error. It is strict, since other words of an error may be secrets.
var namedAccount = lazy.Regexp(`(?i)\b(?:user|group|getpwnam|getgrnam)(?: name| value| id| for| doesn't exist)*[ :(]+(?:"([^"\n]+)"|'([^'\n]+)'|([\w.@-]+))`)

// repeatWithAccounts replaces the outcomes of failed commands for as long as the machine has accounts that they may have missed. These
// are first all that it lists. SSSD and winbind list none by default, so the accounts that errors name are looked up too.
func (c *Copy) repeatWithAccounts(ctx context.Context, commands []host.CommandSpec, outcomes []host.CommandOutcome) error {
	known := directory{}
	for round := range mostRounds {
		var again order
		var failed []int
		var names []string
		for i, o := range outcomes {
			if commands[i].LikeHost && o.Exit != 0 && !o.TimedOut {
				failed = append(failed, i)
				again.Commands = append(again.Commands, commands[i])
				names = append(names, accountsIn(printed(o))...)
			}
		}
		if len(failed) == 0 {
			return nil
		}
		again.Accounts = map[string]string{}
		if round == 0 {
			known.lookUp(ctx, nil, again.Accounts)
		}
		if len(names) > 0 {
			known.lookUp(ctx, names, again.Accounts)
		}
		if len(again.Accounts) == 0 {
			return nil
		}
		repeated, err := c.ask(ctx, again)
		if err != nil {
			return err
		}
		for n, i := range failed {
			outcomes[i] = repeated[n]
		}
	}
	return nil
}

// accountsIn returns the words of an output that may be names of accounts.
func accountsIn(output string) (names []string) {
	for _, match := range namedAccount().FindAllStringSubmatch(output, -1) {
		names = append(names, strings.Join(match[1:], ""))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// directory has the names that need not be copied, by the path of their account file.
type directory map[string]map[string]bool

// lookUp adds to lines the accounts with some names that are not known yet. Without names, it adds all that the machine lists.
func (d directory) lookUp(ctx context.Context, names []string, lines map[string]string) {
	for file, database := range databases {
		if d[file] == nil {
			local, err := os.ReadFile(file)
			if err != nil {
				continue
			}
			d[file] = map[string]bool{}
			d.newLines(file, string(local)+"\n")
		}
		// What a slow or failing source has listed is still right, and a test on the machine would miss the rest too.
		listed, _ := tool.Query{Argv: slices.Concat([]string{"getent", database, "--"}, names), Timeout: factTime, Limit: mostListed}.Run(ctx)
		if added := d.newLines(file, listed.Output); added != "" {
			lines[file] += added
		}
	}
}

// newLines returns the complete lines of a text whose accounts are not known yet, and records them.
func (d directory) newLines(file, text string) string {
	var added strings.Builder
	for line := range strings.Lines(text) {
		name, _, _ := strings.Cut(line, ":")
		if !d[file][name] && strings.HasSuffix(line, "\n") {
			d[file][name] = true
			added.WriteString(line)
		}
	}
	return added.String()
}

// addAccounts appends lines to the account files. It must be called in the copy.
func addAccounts(lines map[string]string, r *room) error {
	for file, text := range lines {
		r.keep(file)
		f, err := os.OpenFile(file, os.O_WRONLY|os.O_APPEND, 0)
		if err != nil {
			return err
		}
		_, err = f.WriteString(text)
		err = errors.Join(err, f.Close())
		if err != nil {
			return err
		}
	}
	return nil
}
