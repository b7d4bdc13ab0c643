package adopt

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/ui/text"
)

// maxSteps is the number of lines that may follow the last heading of the report.
const maxSteps = 9

// printSteps ends the report with what the owner must do.
func (result *Result) printSteps(w io.Writer, command string) {
	steps := result.steps()
	if len(result.Encrypted) > 0 {
		steps = append(steps, "to keep files of the last list as text, read them, "+
			"leave out each that still shows a secret, and run: "+plainCommand(result.Encrypted, command))
	}
	if len(result.Offered) > 0 {
		again := commandFor(discover.Omission{Role: result.OnlyRole}, command)
		steps = append(steps, "to share the similar roles as shown above, run: "+again+" --auto-confirm")
	}
	additions := result.additions(command)
	if len(additions)+len(steps) > maxSteps {
		additions = []string{strings.Join(additions, " && ")}
	}

	if len(additions)+len(steps) > 0 {
		fmt.Fprintln(w, "what to do now:")
	}
	for _, addition := range additions {
		fmt.Fprintln(w, "  unless you have left these out on purpose, run:", text.Clean(addition))
	}
	for _, step := range steps {
		fmt.Fprintln(w, "  "+text.Clean(step))
	}
}

// plainCommand returns the command that takes some encrypted files as text.
func plainCommand(files []discover.Encrypted, command string) string {
	var all discover.Omission
	for _, f := range files {
		all.Adopt = append(all.Adopt, "file:"+f.Path)
	}
	return commandFor(all, command+" --plain")
}

// additions returns one command for each existing role that lacks resources.
func (result *Result) additions(command string) (commands []string) {
	for _, role := range result.Kept {
		lacking := discover.Omission{Role: role}
		for _, o := range result.Omitted {
			if o.Role == role {
				lacking.Adopt = append(lacking.Adopt, o.Adopt...)
			}
		}
		if len(lacking.Adopt) > 0 {
			commands = append(commands, commandFor(lacking, command))
		}
	}
	return commands
}

// steps returns one line for each part of the report that needs the owner.
func (result *Result) steps() (steps []string) {
	if len(result.LackingOnce) > 0 {
		steps = append(steps, "add once: true to these copies of certbot's files, or an apply undoes their renewal: "+
			strings.Join(result.LackingOnce, ", "))
	}
	if len(result.Drift)+len(result.Differing)+len(result.Pending) > 0 {
		steps = append(steps, "run a check, and read what the next apply would change on this machine")
	}
	if len(result.Problems) > 0 {
		steps = append(steps, `end or accept what the lines that begin with "problem:" name; a check prints their ids`)
	}
	if len(result.Rejections) > 0 {
		steps = append(steps, `correct what the lines that begin with "invalid:" name, in the roles, and apply; `+
			"until then, a rebuild fails, and a restart of the service may fail too")
	}
	if len(result.Notes)+len(result.MachineSpecific) > 0 {
		steps = append(steps, `read the lines that begin with "note:"`)
	}

	for _, h := range headings {
		isListed := slices.ContainsFunc(result.Omitted, func(o discover.Omission) bool { return o.Reason == h.reason })
		if isListed {
			steps = append(steps, fmt.Sprintf(h.step, h.text))
		}
	}
	return steps
}
