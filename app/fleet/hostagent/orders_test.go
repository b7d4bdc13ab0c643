package hostagent

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"
)

func placed(t *testing.T) string {
	file := filepath.Join(t.TempDir(), "patch", "one")
	if err := placeOrder(file, "reboot"); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestAnOrderRunsOnce(t *testing.T) {
	file, result, runs := placed(t), "", 0
	do := func(order *string) any {
		if done, err := orderResult(file, &result); done || err != nil || pruneOrders(file+"*", 0) != 1 {
			t.Errorf("while it runs: %v, %v", done, err)
		}
		runs++
		return *order + "ed"
	}
	if first, second := runOrder(file, do), runOrder(file, do); first != nil || second == nil || runs != 1 {
		t.Errorf("%d runs: %v, %v", runs, first, second)
	}
	if done, err := orderResult(file, &result); !done || result != "rebooted" {
		t.Errorf("got %q, %v", result, err)
	}
	pruneOrders(file+"*", 0)
	if left, _ := filepath.Glob(file + "*"); len(left) > 0 {
		t.Errorf("not pruned: %v", left)
	}
}

func TestAnOrderThatWasGivenUpNeverRuns(t *testing.T) {
	for want, prepare := range map[error]func(string) error{
		ErrNotStarted:  func(file string) error { return os.Chtimes(file, time.Time{}, time.Now().Add(-time.Hour)) },
		ErrInterrupted: func(file string) error { return os.WriteFile(file+resultSuffix, nil, 0o600) },
	} {
		file := placed(t)
		if err := prepare(file); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if _, err := orderResult(file, new(string)); !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
		if runOrder(file, func(*string) any { return nil }) == nil {
			t.Errorf("it %v, and then ran", want)
		}
	}
}

func TestAnOrderIsNotWithdrawnWhileItIsPlaced(t *testing.T) {
	dir := t.TempDir()
	for i := range 500 {
		file, asked := filepath.Join(dir, strconv.Itoa(i)), make(chan error)
		go func() {
			err := fs.ErrNotExist
			for errors.Is(err, fs.ErrNotExist) {
				_, err = orderResult(file, new(string))
			}
			asked <- err
		}()
		if err := placeOrder(file, "reboot"); err != nil {
			t.Fatal(err)
		}
		if err := <-asked; err != nil {
			t.Fatalf("order %d: %v", i, err)
		}
	}
}
