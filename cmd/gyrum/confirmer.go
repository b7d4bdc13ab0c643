package main

import (
	"os"
	"os/user"
	"strconv"
	"strings"

	"gyrum.ai/app/agent"
	"gyrum.ai/app/ui/term"
	"gyrum.ai/engine/journal"
)

// confirmer returns who runs this apply, for the journal. systemd.exec(5) describes the variables that systemd sets for a
// service.
func confirmer(p *program) journal.Confirmer {
	c := journal.Confirmer{User: strconv.Itoa(os.Getuid()), SudoUser: p.getenv("SUDO_USER"), Via: "script",
		Approval: p.getenv(agent.ApprovalVariable), People: p.getenv(agent.PeopleVariable)}
	if u, err := user.LookupId(c.User); err == nil {
		c.User = u.Username
	}
	switch {
	case strings.HasSuffix(p.getenv("TRIGGER_UNIT"), ".timer"):
		c.Via = "timer"
	case p.getenv("INVOCATION_ID") != "" && !term.IsTerminal(p.in):
		c.Via = "unit"
	case term.IsTerminal(p.in):
		c.Via = "terminal"
	}
	return c
}

// isOfPerson reports whether somebody may have given the command. Nobody gives that of a timer or a
// unit, and an approval has signatures.
func isOfPerson(c journal.Confirmer) bool {
	return c.Approval == "" && c.Via != "timer" && c.Via != "unit"
}
