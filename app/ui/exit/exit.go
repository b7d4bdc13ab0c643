// Package exit decides how the program ends: with the exit code of an error, after a signal, or after a crash.
package exit

import (
	"context"
	"errors"
	"fmt"

	"gyrum.ai/internal/drift"
)

// Error ends the program with an exit code. If Err is nil, nothing more is printed.
type Error struct {
	Code int
	Err  error
}

func (e *Error) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("gyrum ended with exit code %d", e.Code)
	}
	return e.Err.Error()
}

func (e *Error) Unwrap() error { return e.Err }

// With returns an error with an exit code. err may be nil.
func With(code int, err error) error { return &Error{code, err} }

// For returns the exit code of a report or another result as an error, or nil for success.
func For(result interface{ ExitCode() int }) error {
	if code := result.ExitCode(); code != drift.ExitOK {
		return With(code, nil)
	}
	return nil
}

// Usage returns an error for a wrong command line.
func Usage(format string, args ...any) error {
	return With(drift.ExitUsage, fmt.Errorf(format, args...))
}

// NoHost returns the error for a filter that selects nothing.
func NoHost(words string) error {
	return Usage("no host matches %s; a host must match all terms", words)
}

// Split returns the exit code of an error and its message, which is nil if there is nothing more to print.
func Split(err error) (code int, message error) {
	if e, is := errors.AsType[*Error](err); is {
		return e.Code, e.Err
	} else if err != nil {
		return drift.ExitError, err
	}
	return drift.ExitOK, nil
}

// UntilStopped returns what read returns, or an error as soon as the program is told to stop. It leaves read behind, which may
// have a huge catalog before it, or wait for a file system whose server has gone. So read must change nothing.
func UntilStopped[T any](ctx context.Context, read func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	var none T
	interrupted := errors.New("interrupted while it was reading")
	if ctx.Err() != nil { // an earlier read may still block its thread, and the confinement in this one would wait for that thread
		return none, interrupted
	}
	results := make(chan result, 1)
	go func() {
		defer ReportCrash()
		value, err := read()
		results <- result{value, err}
	}()
	select {
	case r := <-results:
		return r.value, r.err
	case <-ctx.Done():
		return none, interrupted
	}
}

// ForProblems returns the error of a check or an apply that ends with nothing but some problems, or
// nil if there are none.
func ForProblems(count int) error {
	if count == 0 {
		return nil
	}
	return With(drift.ExitDrift, nil)
}
