package text

import (
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
)

func TestEachCauseIsListedWithWhatItHasHeldBack(t *testing.T) {
	var items []drift.Item
	add := func(cause string, held ...string) {
		failed := drift.Item{Result: &drift.Result{Status: drift.Failed}}
		failed.Resource.ID = cause
		items = append(items, failed)
		for _, id := range held {
			it := drift.Item{HeldBack: cause, Result: &drift.Result{Status: drift.Skipped}}
			it.Resource.ID = id
			items = append(items, it)
		}
	}
	expect := func(want string) {
		t.Helper()
		var b strings.Builder
		Style{}.heldBackByCause(&b, items)
		if b.String() != want {
			t.Errorf("got %q, want %q", b.String(), want)
		}
	}

	add("web", "a", "b", "c", "d", "e")
	expect("held back: a, b, c and 2 more\n")
	add("dns", "f")
	expect("held back by web: a, b, c and 2 more\nheld back by dns: f\n")
}
