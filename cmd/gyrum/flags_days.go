package main

import (
	"github.com/spf13/pflag"

	"gyrum.ai/app/rollout/filter"
)

// withDays is a duration flag that also takes days.
type withDays struct{ pflag.Value }

// Set sets the value from the command line.
func (v withDays) Set(s string) error {
	d, err := filter.ParseDuration(s)
	if err != nil {
		return err
	}
	return v.Value.Set(d.String())
}

func allowDays(f *pflag.Flag) {
	if f.Value.Type() != "duration" {
		return
	}
	if f.Value = (withDays{f.Value}); f.DefValue == "0s" {
		f.DefValue = "0" // help omits 0s only for pflag's own type
	}
}
