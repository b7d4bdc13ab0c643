package main

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"gyrum.ai/app/ssh/controller"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/util/words"
)

// takesCommand is the annotation of a command whose last arguments are those of another program.
const takesCommand = "takes-command"

type sshRunOptions struct {
	remote.Exec
	filters      []string
	onlyFailures bool
}

// executor is controller.Controller.
type executor interface {
	Exec(words string, e remote.Exec) ([]controller.Execution, error)
}

func newSSHRunCmd(p *program, f *sshFlags) *cobra.Command {
	var o sshRunOptions
	cmd := &cobra.Command{
		Use:   "run [flags] FILTER... -- COMMAND...",
		Short: "Run a command on the hosts, without a plan or a record",
		Long: `run executes a command on several hosts at once, as the user of each record's
login. It prints one block for each host, and joins equal ones. With -q, it
prints only the failures. It uploads nothing, and no undo reverts the command.

A filter is required, and a bare word is a whole name; 'host:*' selects all
hosts. Filters that exclude hosts follow a --, and the command a second one.

No shell reads the arguments, so use sh -c for pipes and patterns. A file that
is redirected to standard input becomes the command's input on every host.
--timeout and Ctrl-C end the wait, but a command that has started may go on.

Exit codes: 0 the command has succeeded on all hosts, 1 otherwise.`,
		Example: `  gyrum ssh run role:web -- uptime
  gyrum ssh run web-1 web-2 --sudo -- systemctl restart nginx
  gyrum ssh run 'host:*' -- -role:db -- sh -c 'ls /srv/* | wc -l'
  gyrum ssh run web-1 --timeout 30m -- sh <migrate.sh`,
		Annotations:       map[string]string{takesCommand: ""},
		ValidArgsFunction: p.completeHosts,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			o.filters, o.Argv = controller.CutCommand(args, cmd.ArgsLenAtDash())
			o.onlyFailures = p.flags.quiet
			if err := o.validate(); err != nil {
				return err
			}

			if f.PasswordFile != "-" {
				if o.Input, err = p.caller.commandInput(p.in); err != nil {
					return err
				}
				defer p.warnOfPipe()
			}
			return f.control(cmd, p, func(c *controller.Controller) error { return runSSHRun(o, c, p) })
		},
	}
	cmd.Flags().BoolVar(&o.Sudo, "sudo", false, "run the command as root")
	return cmd
}

func (o sshRunOptions) validate() error {
	switch {
	case len(o.Argv) == 0 || o.Argv[0] == "":
		return usage("write a command after the filters and --, as in gyrum ssh run role:web -- uptime")
	case strings.TrimSpace(strings.Join(o.filters, " ")) == "":
		return usage("name the hosts before --, as in gyrum ssh run role:web -- uptime; 'host:*' selects all")
	}
	return nil
}

// commandResult is a controller.Execution in JSON.
type commandResult struct {
	Host     string `json:"host"`
	ExitCode *int   `json:"exit_code"`
	Output   string `json:"output"`
	// OutputBase64 has the exact bytes of an output that is not UTF-8.
	OutputBase64 []byte `json:"output_base64,omitempty"`
	Messages     string `json:"messages,omitempty"`
}

func runSSHRun(o sshRunOptions, hosts executor, out presenter) error {
	executions, err := hosts.Exec(strings.Join(o.filters, " "), o.Exec)
	if err != nil {
		return err
	}

	var document struct {
		Results []commandResult `json:"results"`
	}
	var blocks []text.Block
	var failed []string
	for _, e := range executions {
		r := resultOfCommand(e)
		document.Results = append(document.Results, r)
		ending, succeeded := o.ending(e)
		if !succeeded {
			failed = append(failed, e.Host)
		}
		if !succeeded || !o.onlyFailures {
			blocks = append(blocks, text.Block{Host: e.Host, Ending: ending, Output: r.Output})
		}
	}
	out.present(document, func(s text.Style) string { return s.Blocks(blocks) })

	if len(failed) > 0 {
		return fmt.Errorf("%d of %s failed: %s", len(failed), words.Count(len(executions), "host"), someHosts(failed))
	}
	return nil
}

func resultOfCommand(e controller.Execution) commandResult {
	r := commandResult{Host: e.Host, ExitCode: e.Exit, Output: string(e.Output)}
	if !utf8.Valid(e.Output) {
		r.OutputBase64 = e.Output
	}
	if e.Err != nil {
		r.Messages = e.Err.Error()
	}
	return r
}

// commandNotFound is the shell's exit code for a program that does not exist.
const commandNotFound = 127

// ending says how the command has ended on a host.
func (o sshRunOptions) ending(e controller.Execution) (ending string, succeeded bool) {
	switch {
	case e.Exit == nil:
		return e.Err.Error(), false
	case e.Err != nil:
		return fmt.Sprintf("exit code %d, but %v", *e.Exit, e.Err), false
	case *e.Exit == commandNotFound && strings.Contains(o.Argv[0], " "):
		return fmt.Sprintf("exit code %d; to run a line of a shell, write sh -c before it", *e.Exit), false
	case *e.Exit != 0:
		return fmt.Sprintf("exit code %d", *e.Exit), false
	}
	return "ok", true
}
