// Command compat records the public interface of a release, and reports what later sources break of it. scripts/compat runs it:
//
//	compat record SOURCE-DIR SNAPSHOT-DIR PREVIOUS-SNAPSHOT-DIR
//	compat definitions SOURCE-DIR FILE
//	compat check SOURCE-DIR SNAPSHOT-DIR
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const usage = `usage: compat check SOURCE-DIR SNAPSHOT-DIR
       compat record SOURCE-DIR SNAPSHOT-DIR PREVIOUS-SNAPSHOT-DIR
       compat definitions SOURCE-DIR FILE`

func main() {
	args := os.Args[1:]
	isCall := func(verb string, operands int) bool { return len(args) == 1+operands && args[0] == verb }

	var err error
	switch {
	case isCall("check", 2):
		err = check(args[1], args[2])
	case isCall("record", 3):
		err = record(args[1], args[2], args[3])
	case isCall("definitions", 2):
		err = recordDefinitions(args[1], args[2])
	default:
		fmt.Fprintln(os.Stderr, usage)
		os.Exit(64)
	}

	if err != nil {
		fmt.Fprintln(os.Stderr, "compat:", err)
		os.Exit(1)
	}
}

// check returns an error that lists what the sources break of a snapshot.
func check(source, snapshot string) error {
	now, err := inspect(source)
	if err != nil {
		return err
	}
	return now.covers(snapshot)
}

// record replaces the previous snapshot with one of the sources, unless they break it. The newest
// snapshot thus stands for all releases.
func record(source, snapshot, previous string) error {
	now, err := inspect(source)
	if err != nil {
		return err
	}

	err = now.covers(previous)
	isSameRelease := filepath.Clean(snapshot) == filepath.Clean(previous)
	isRenewal := isSameRelease && errors.Is(err, errExportData)
	isRefused := err != nil && !isRenewal
	if isRefused {
		return fmt.Errorf("nothing was recorded: %w", err)
	}

	err = now.save(snapshot)
	if err != nil {
		return err
	}
	if isSameRelease {
		return nil
	}
	return os.RemoveAll(previous)
}

// covers returns an error unless the surface has all that a snapshot has.
func (s *surface) covers(snapshot string) error {
	old, err := load(snapshot)
	if err != nil {
		return fmt.Errorf("%s: %w", snapshot, err)
	}

	release := filepath.Base(snapshot)
	found := breaks(old, s)
	if len(found) > 0 {
		return fmt.Errorf("incompatible with %s (see CONTRIBUTING.md):\n  %s", release, strings.Join(found, "\n  "))
	}

	fmt.Printf("compatible with %s\n", release)
	return nil
}
