// Package fault has the error type of all host packages: a stable code for programs and a text for people.
//
//	return fault.New(fault.Busy, "%s is being executed: %w", path, err)
//
// The package does not know what was asked.
package fault

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/util/tool"
)

// The codes of a fault. Each one means that the host could not answer or act. None means "absent".
const (
	PermissionDenied = "permission-denied"
	Unavailable      = "unavailable" // the service or tool that has the answer is missing
	UnsafePath       = "unsafe-path" // an unprivileged user could change where the path leads
	Invalid          = "invalid"     // the request is invalid, or does not fit what is at the path
	IO               = "io"
	Busy             = "busy"
	ReadOnly         = "read-only"
	NoSpace          = "no-space"
	Timeout          = "timeout"
	NotAvailable     = "not-available" // no repository offers it
	Held             = "held"
	Virtual          = "virtual"
	WouldRemove      = "would-remove"
	Failed           = "failed"
	Interrupted      = "interrupted"
	SecretUnresolved = "secret-unresolved"
)

// Error is a failed question or effect.
type Error struct {
	Code string `json:"code"`
	Text string `json:"text"`
	// Cause is the error of the kernel or a tool, for errors.Is. It is in no reply.
	Cause error `json:"-"`
}

// Error returns the text.
func (e *Error) Error() string { return e.Text }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Cause }

// New returns a fault. The text is formatted as by fmt.Errorf; an error for %w becomes the cause.
func New(code, format string, args ...any) *Error {
	err := fmt.Errorf(format, args...)
	return &Error{Code: code, Text: err.Error(), Cause: errors.Unwrap(err)}
}

// Of returns err as a fault: err itself if it is one, otherwise a new fault with the code for its errno.
func Of(err error) *Error {
	var f *Error
	if errors.As(err, &f) {
		if f.Text == err.Error() {
			return f
		}
		return &Error{Code: f.Code, Text: err.Error(), Cause: err}
	}
	return &Error{Code: CodeOf(err), Text: err.Error(), Cause: err}
}

// CodeOf returns the code for an error of the kernel, the context or a program.
func CodeOf(err error) string {
	switch tool.FailureOf(err) {
	case tool.Missing:
		return NotAvailable
	case tool.Invalid, tool.Truncated:
		return Invalid
	case tool.Exited, tool.Killed:
		return Failed
	}
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return Timeout
	case errors.Is(err, context.Canceled):
		return Interrupted
	case errors.Is(err, syscall.EROFS):
		return ReadOnly
	case errors.Is(err, syscall.EBUSY), errors.Is(err, syscall.ETXTBSY), errors.Is(err, syscall.EXDEV):
		return Busy
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT), errors.Is(err, syscall.EFBIG):
		return NoSpace
	case errors.Is(err, fs.ErrPermission):
		return PermissionDenied
	case errors.Is(err, syscall.ENAMETOOLONG), errors.Is(err, syscall.EINVAL), errors.Is(err, syscall.EISDIR),
		errors.Is(err, syscall.ENOTDIR), errors.Is(err, state.ErrDamaged), errors.Is(err, state.ErrNewer):
		return Invalid
	}
	return IO
}
