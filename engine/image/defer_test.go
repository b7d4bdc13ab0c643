package image

import (
	"testing"

	"gyrum.ai/internal/drift"
)

func TestAnImageGetsTheInputsOfItsPackages(t *testing.T) {
	all := []drift.Resource{
		{Type: "debconf", ID: "debconf:a/b", Declared: []byte(`{"package":"shop","question":"a/b","value":"c"}`)},
		{Type: "swap", ID: "swap:/swapfile", Declared: []byte(`{"path":"/swapfile"}`)},
	}
	_, deferred, err := Split(all, func(string) bool { return true })
	if err != nil || len(deferred) != 1 || deferred[0].Resource != "swap:/swapfile" {
		t.Errorf("want only the swap file deferred, got %v, %v", deferred, err)
	}
}
