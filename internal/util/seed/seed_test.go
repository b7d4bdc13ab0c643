package seed

import (
	"slices"
	"strconv"
	"testing"
)

func TestTheSeedDecidesAllChoices(t *testing.T) {
	t.Setenv(Env, "")
	first := Rand(t).Uint64()
	firstCases := slices.Collect(Cases(3))
	if again := Rand(t).Uint64(); again != first {
		t.Errorf("one seed drew %d and %d", first, again)
	}

	t.Setenv(Env, "2")
	if Rand(t).Uint64() == first {
		t.Error("another seed drew the same number")
	}
	otherCases := slices.Collect(Cases(3))
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(firstCases, otherCases))))
	if len(all) != 6 {
		t.Errorf("two seeds have the cases %d and %d", firstCases, otherCases)
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{"", "0", "7", "-1", "x", "4294967296"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		value, err := Parse(text)
		if err != nil {
			return
		}
		again, err := Parse(strconv.FormatUint(value, 10))
		if value == 0 || again != value || err != nil {
			t.Errorf("%q is read as %d, and that as %d: %v", text, value, again, err)
		}
	})
}
