//go:build !linux

package rehearse

import (
	"context"
	"errors"
)

// Missing returns in one line what this machine lacks for a rehearsal.
func Missing() string { return "only Linux can rehearse" }

// Run returns an error.
func Run(context.Context, Options) (*Result, error) { return nil, errors.New(Missing()) }

// Serve returns at once.
func Serve() {}

// Boot returns an error.
func Boot(context.Context, Fresh) (*System, error) { return nil, errors.New(Missing()) }
