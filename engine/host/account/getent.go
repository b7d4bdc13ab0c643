package account

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/host/process"
)

// getentTimeout limits a lookup, so that a directory service that does not answer cannot block a check.
const getentTimeout = 15 * time.Second

// Getent is a Lookup that runs getent(1), which asks every source in nsswitch.conf. An account counts as missing only if
// all of them answer.
func Getent(ctx context.Context, database, key string) (string, bool, error) {
	line, found, err := getent(ctx, database, key)
	if err != nil || found {
		return line, found, err
	}
	others, err := sources(database)
	if err == nil {
		err = checkAnswering(ctx, database, others)
	}
	if err != nil {
		return "", false, fault.Of(fmt.Errorf("cannot tell whether %s exists: %w", key, err))
	}
	return "", false, nil
}

func getent(ctx context.Context, database, key string, options ...string) (string, bool, error) {
	var stdout, stderr bytes.Buffer
	end, err := process.Run(ctx, process.Spec{
		Argv: slices.Concat([]string{"getent"}, options, []string{database, "--", key}), Env: process.ToolEnv(), Timeout: getentTimeout,
		Stdout: &stdout, Stderr: &stderr,
	})
	switch {
	case err != nil && fault.Of(err).Code == fault.NotAvailable:
		return "", false, fault.New(fault.Unavailable, "getent is not installed, so gyrum cannot find out whether %s has %s",
			database, key)
	case err != nil:
		return "", false, err
	case end.TimedOut:
		return "", false, fault.New(fault.Timeout, "getent %s %s gave no answer within %s", database, key, getentTimeout)
	case end.Exit == 2:
		return "", false, nil // getent(1): one or more keys could not be found
	case end.Exit != 0:
		return "", false, fault.New(fault.Unavailable, "getent %s %s exited with status %d: %s", database, key, end.Exit,
			strings.TrimSpace(stderr.String()))
	}
	return strings.TrimSuffix(stdout.String(), "\n"), true, nil
}
