package drift

import "errors"

// The exit codes of the program. An error with a code of its own has a method ExitCode.
const (
	// ExitOK means in sync, or converged. Warnings are allowed.
	ExitOK = 0
	// ExitError means that something is invalid, could not be observed, is blocked, or failed.
	ExitError = 1
	// ExitDrift means that drift was found, or that an apply did not converge.
	ExitDrift = 2
	// ExitRefused means that the plan was refused or not confirmed.
	ExitRefused = 3
	// ExitLocked means that another apply runs on the host.
	ExitLocked = 4
	// ExitUsage means that the command line is wrong.
	ExitUsage = 64
)

// ExitCode returns the exit code of a check with this report.
func (r *Report) ExitCode() int {
	code := ExitOK
	for _, it := range r.Items {
		switch {
		case it.Severity == SeverityError || it.Blocked != "":
			return ExitError
		case it.Severity == SeverityDrift:
			code = ExitDrift
		}
	}
	return code
}

// ErrorCode returns the exit code of a command that ended with an error.
func ErrorCode(err error) int {
	var coded interface{ ExitCode() int }
	switch {
	case err == nil:
		return ExitOK
	case errors.As(err, &coded):
		return coded.ExitCode()
	}
	return ExitError
}
