package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"

	"gyrum.ai/app/adopt/ansiblerun"
	"gyrum.ai/app/agent/schedule"
	"gyrum.ai/app/author/tapes"
	"gyrum.ai/app/change"
	"gyrum.ai/app/fleet/hostagent"
	"gyrum.ai/app/rebuild"
	"gyrum.ai/app/rehearse"
	"gyrum.ai/app/rehearse/dryrun"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/preview"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
)

// child is one way in which gyrum executes itself. Installed units use some of the arguments, so those stay as they are.
type child struct {
	// bare and plain recognize their process themselves and do not return in it. bare runs before any set-up, and plain before signals
	// are caught.
	bare, plain func()
	// run serves a process that has this first argument and at least so many more.
	argument string
	values   int
	run      func(ctx context.Context, p *program, values []string) error
}

var children = []child{
	{bare: plugin.ServeModule},  // the module of a custom type
	{bare: preview.Serve},       // validators on a copy of the files
	{bare: remote.ServeAskpass}, // the question of a jump host
	{plain: tapes.Serve},        // the writer of check --record
	{plain: rehearse.Serve},     // a copy of the machine
	{plain: ansiblerun.Serve},   // Ansible or the proof of its roles inside that copy
	{plain: dryrun.Serve},       // a command inside that copy

	{plain: query("serve-postgres-query", host.ServePostgres)}, // gyrum-postgres@.service
	{plain: query("serve-firewall-query", serveFirewall)},      // gyrum-firewall@.service
	{argument: hostagent.PatchOrderArgument, values: 1, run: servePatchOrder},
	{argument: rebuild.ExamineArgument, run: serveFreshExamination},
	{argument: rebuild.InventoryArgument, run: func(ctx context.Context, p *program, skip []string) error {
		return rebuild.PrintInventory(ctx, skip, p.in, p.out.f)
	}},
	{argument: schedule.Argument, values: 1, run: serveSchedule}, // gyrum-schedule.service
	{argument: scheduledCheckChild, values: 2, run: serveScheduledCheck},
	{argument: scheduledDoctorChild, values: 1, run: serveScheduledDoctor},
	{argument: remote.LoginArgument, values: 1, run: serveLogin},
	{argument: remote.RelayArgument, values: 1, run: func(_ context.Context, p *program, socket []string) error {
		return remote.Relay(socket[0], p.in, p.out.f)
	}},
	{argument: remote.JobArgument, run: serveJob},
	{argument: change.SecretsArgument, values: 1, run: runWithSecrets}, // a rehearsal over SSH
	{argument: rebuild.ReleaseArgument, values: 2, run: func(ctx context.Context, p *program, args []string) error {
		p.release = args[0]
		return runWithSecrets(ctx, p, args[1:])
	}},
}

// runWithSecrets runs a command line whose decrypted secrets are on standard input.
func runWithSecrets(ctx context.Context, p *program, args []string) error {
	if err := json.NewDecoder(p.in).Decode(&p.decrypted); err != nil {
		return err
	}
	return exit.With(p.run(ctx, args), nil)
}

// serveOrRun serves as a child if the arguments ask for that, and otherwise runs a command.
func (p *program) serveOrRun(ctx context.Context, args []string) int {
	for _, c := range children {
		if c.run != nil && len(args) > c.values && args[0] == c.argument {
			code, message := exit.Split(c.run(ctx, p, args[1:]))
			if message != nil {
				fmt.Fprintln(p.err, message)
			}
			return code
		}
	}
	return p.run(ctx, args)
}

// query returns a child that answers one query from standard input.
func query(argument string, serve func(context.Context, io.Reader, io.Writer) error) func() {
	return func() {
		if len(os.Args) != 2 || os.Args[1] != argument {
			return
		}
		err := serve(context.Background(), os.Stdin, os.Stdout)
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
		}
		os.Exit(drift.ErrorCode(err))
	}
}

func servePatchOrder(ctx context.Context, p *program, file []string) error {
	return hostagent.ServePatchOrder(ctx, file[0], func(catalog, host, stateDir string) change.Runner {
		p.flags = commonFlags{catalog: catalog, host: host, stateDir: stateDir, format: choice{value: formatText}, catalogGiven: true}
		return p.runner(p.newPrinter(ctx, newApplyFlags(change.Patch)))
	})
}
