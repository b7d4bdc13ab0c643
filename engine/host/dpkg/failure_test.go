package dpkg

import "testing"

func TestAnErrorKeepsItsReason(t *testing.T) {
	for said, want := range map[string]string{
		"W: twice\nW: No Hash entry\nE: weak\nW: later\n":               "W: No Hash entry / E: weak",
		"Err:1 a\n  404  Not Found\nHit:2 b\nW: twice\nE: no Release\n": "Err:1 a 404 Not Found / E: no Release",
		"Err:1 a\n  402  Pay\nE: Failed to fetch a  402  Pay\n":         "E: Failed to fetch a 402 Pay",
		"Unpacking\ndpkg: error processing a:\n no space left\nMore\n":  "dpkg: error processing a: no space left",
		"Err:1 a\n  refused\nkilled\n":                                  "Err:1 a / refused / killed",
	} {
		if got := errorLines(said); got != want {
			t.Errorf("%q: got %q", said, got)
		}
	}
}
