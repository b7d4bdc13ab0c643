package hostagent

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/util/atomicfile"
)

// This file passes work from the sandboxed agent to a unit that may change the host, and the result
// back. Both are files, so they survive a restart of the agent and a reboot.

// startTime is how long systemd may take to start the unit.
const startTime = time.Minute

// An order's file is locked while it runs. The file with resultSuffix exists from its start.
const resultSuffix = ".result"

// The errors of orderResult for an order that will never have one.
var (
	ErrNotStarted  = errors.New("did not start")
	ErrInterrupted = errors.New("was interrupted")
)

// placeOrder stores an order. It appears whole, because orderResult takes an empty file for a
// withdrawn order.
func placeOrder(file string, order any) error {
	raw, err := json.Marshal(order)
	if err != nil {
		return err
	}
	return errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), atomicfile.Write(file, raw, atomicfile.Options{}))
}

// runOrder reads an order and stores what do returns for it. It refuses one that has run before,
// and waits for others in its directory.
func runOrder[T any](file string, do func(order *T) (result any)) error {
	in, err := state.Lock(file, state.Exclusive)
	if err != nil {
		return err
	}
	defer in.Close()
	order := new(T)
	if err := json.NewDecoder(in).Decode(order); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	out, err := os.OpenFile(file+resultSuffix, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("an order runs only once: %w", err)
	}
	defer out.Close()
	dir, err := state.Lock(filepath.Dir(file), state.Exclusive)
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := dir.Sync(); err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(out).Encode(do(order)), out.Sync())
}

// orderResult reads the result of an order, and reports whether it has one yet. It withdraws an
// order that has not started in time.
func orderResult(file string, result any) (done bool, err error) {
	in, err := state.Lock(file, state.Shared|state.NoWait)
	if errors.Is(err, state.ErrLocked) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	defer in.Close()
	raw, err := os.ReadFile(file + resultSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		if info, err := in.Stat(); err != nil || info.Size() > 0 && time.Since(info.ModTime()) < startTime {
			return false, err
		}
		return false, errors.Join(ErrNotStarted, os.Truncate(file, 0))
	}
	if err == nil && json.Unmarshal(raw, result) != nil {
		err = ErrInterrupted
	}
	return err == nil, err
}

// pruneOrders removes the matching orders that were placed longer ago than age, and returns how
// many others have no result yet.
func pruneOrders(pattern string, age time.Duration) (open int) {
	files, _ := filepath.Glob(pattern)
	for _, file := range files {
		info, err := os.Stat(file)
		if err != nil || filepath.Ext(file) == resultSuffix {
			continue
		}
		if done, err := orderResult(file, new(struct{})); !done && err == nil {
			open++
		} else if time.Since(info.ModTime()) > age && os.Remove(file) == nil {
			_ = os.Remove(file + resultSuffix) // there may be none
		}
	}
	return open
}
