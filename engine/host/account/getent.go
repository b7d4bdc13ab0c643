package account

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/util/tool"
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
	const notFound = 2 // getent(1): one or more keys could not be found
	argv := slices.Concat([]string{"getent"}, options, []string{database, "--", key})
	answer, err := tool.Query{Argv: argv, Name: "getent " + database + " " + key, Timeout: getentTimeout, Answers: []int{notFound}}.Run(ctx)
	switch failure := tool.FailureOf(err); {
	case failure == tool.Missing:
		return "", false, fault.New(fault.Unavailable, "getent is not installed, so gyrum cannot find out whether %s has %s",
			database, key)
	case failure == tool.Exited, failure == tool.Killed:
		return "", false, fault.New(fault.Unavailable, "%w", err)
	case err != nil:
		return "", false, fault.Of(err)
	case answer.Exit == notFound:
		return "", false, nil
	}
	return strings.TrimSuffix(answer.Output, "\n"), true, nil
}
