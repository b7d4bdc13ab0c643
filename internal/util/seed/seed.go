// Package seed provides the one seed from which tests draw their random choices, so that a run can be repeated.
package seed

import (
	"flag"
	"fmt"
	"hash/fnv"
	"iter"
	"math/rand/v2"
	"os"
	"strconv"
)

const (
	// Env is the environment variable with the seed of a run. Without it, the seed is Default.
	Env = "GYRUM_SEED"
	// FullEnv is the environment variable that make test-deep sets to 1, so that sweeps try every case instead of a sample.
	FullEnv = "GYRUM_FULL"
	// Default is the seed of CI.
	Default = 1
)

// Parse reads a seed as it is written in Env. Zero is refused, because rapid takes it as a request for a random seed.
func Parse(text string) (uint64, error) {
	if text == "" {
		return Default, nil
	}
	value, err := strconv.ParseUint(text, 10, 32)
	if err != nil || value == 0 {
		return 0, fmt.Errorf("%s=%q is not a seed: use a number from 1 to 4294967295", Env, text)
	}
	return value, nil
}

// Value returns the seed of this run. It panics if Env is malformed.
func Value() uint64 {
	value, err := Parse(os.Getenv(Env))
	if err != nil {
		panic(err)
	}
	return value
}

// Full reports whether a sweep or generator should try all of its cases, and not only a sample.
func Full() bool {
	return os.Getenv(FullEnv) == "1"
}

// T is the part of testing.TB that Rand needs.
type T interface {
	Helper()
	Name() string
	Logf(format string, args ...any)
}

// Rand returns a generator that depends only on the seed of the run and the name of the test.
func Rand(t T) *rand.Rand {
	t.Helper()
	t.Logf("repeat with %s=%d", Env, Value())
	name := fnv.New64a()
	name.Write([]byte(t.Name()))
	return rand.New(rand.NewPCG(Value(), name.Sum64()))
}

// Cases returns the seeds for count generated cases. Runs with different seeds have no case in common.
func Cases(count int) iter.Seq[uint64] {
	first := (Value() - 1) << 32
	return func(yield func(uint64) bool) {
		for i := range uint64(count) {
			if !yield(first + i) {
				return
			}
		}
	}
}

// Rapid makes pgregory.net/rapid use the seed of the run, unless -rapid.seed names another. A package whose tests import rapid calls it from
// an init function.
func Rapid() {
	if err := flag.Set("rapid.seed", strconv.FormatUint(Value(), 10)); err != nil {
		panic(err)
	}
}
