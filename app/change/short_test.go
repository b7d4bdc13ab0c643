package change_test

import (
	"slices"
	"testing"

	"gyrum.ai/internal/util/seed"
)

// fewerIfShort returns the cases of a table. Under -short, it returns a fifth of them, rounded up, which the seed chooses.
func fewerIfShort[T any](t *testing.T, cases []T) []T {
	if !testing.Short() {
		return cases
	}
	shuffled := slices.Clone(cases)
	seed.Rand(t).Shuffle(len(shuffled), func(i, j int) { shuffled[i], shuffled[j] = shuffled[j], shuffled[i] })
	return shuffled[:(len(shuffled)+4)/5]
}
