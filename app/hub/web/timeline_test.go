package web

import (
	"testing"
	"time"
)

func TestLengthsHaveTwoUnits(t *testing.T) {
	for d, want := range map[time.Duration]string{7 * time.Second: "7 s", 5 * time.Minute: "5 min 0 s",
		90 * time.Minute: "1 h 30 min", 25 * time.Hour: "1 d 1 h"} {
		if got := length(d); got != want {
			t.Errorf("%v: got %s", d, got)
		}
	}
}
