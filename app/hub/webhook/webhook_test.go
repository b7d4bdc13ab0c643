package webhook

import (
	"net/http"
	"testing"
	"time"
)

func TestRetryAfter(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	in := func(d time.Duration) string { return now.Add(d).Format(http.TimeFormat) }
	for _, c := range []struct {
		value, date string
		want        time.Duration
	}{
		{"120", "", 2 * time.Minute}, {"", "", 0}, {"-5", "", 0}, {"soon", "", 0}, {"86400", "", time.Hour}, {"99999999999999999999", "", time.Hour},
		{in(time.Minute), "", time.Minute}, {in(-time.Minute), "", 0}, {in(time.Minute), in(-time.Minute), 2 * time.Minute},
	} {
		if got := retryAfter(http.Header{"Retry-After": {c.value}, "Date": {c.date}}, now); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
