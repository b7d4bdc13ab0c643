package tool

import (
	"errors"
	"fmt"
)

// Failure is the way in which a program has failed to answer.
type Failure int

// The failures. The zero value stands for no error, or for one that is not of this package.
const (
	Missing     Failure = iota + 1 // there is no such program
	Invalid                        // it is no program, or its working directory is no directory
	System                         // the kernel refused to start it or to wait for it, or output was lost
	TimedOut                       // the timeout or the context's deadline has ended it
	Interrupted                    // the context was canceled
	Killed                         // a signal has ended it
	Exited                         // its exit status is not an answer
	Truncated                      // it printed more than the limit
)

// Error says why a program gave no answer.
type Error struct {
	Failure Failure
	text    string
	cause   error
}

func newError(failure Failure, cause error, format string, args ...any) *Error {
	return &Error{Failure: failure, text: fmt.Sprintf(format, args...), cause: cause}
}

func (e *Error) Error() string { return e.text }

// Unwrap returns the error of the kernel or the context, if there is one.
func (e *Error) Unwrap() error { return e.cause }

// FailureOf returns the failure that an error describes, or zero.
func FailureOf(err error) Failure {
	e, found := errors.AsType[*Error](err)
	if !found {
		return 0
	}
	return e.Failure
}
