package words

import (
	"testing"
	"time"
)

func TestAgo(t *testing.T) {
	const day = 24 * time.Hour
	for _, c := range []struct {
		age, firstDay time.Duration
		want          string
	}{
		{-time.Hour, day, "just now"},
		{59 * time.Second, day, "just now"},
		{time.Minute, day, "1 minute ago"},
		{day - 1, day, "23 hours ago"},
		{day, day, "1 day ago"},
		{day, 2 * day, "24 hours ago"},
		{2 * day, 2 * day, "2 days ago"},
	} {
		if got := Ago(c.age, c.firstDay); got != c.want {
			t.Errorf("%v, with days from %v: %q, want %q", c.age, c.firstDay, got, c.want)
		}
	}
}
