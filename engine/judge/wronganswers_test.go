package judge

import "testing"

func TestOnlyTheStatusOfABrokenServiceIsAnOutage(t *testing.T) {
	for status, want := range map[int]bool{
		204: false, 301: false, 302: false, 401: false, 403: false, 410: false, 429: false, 503: false,
		404: true, 500: true, 502: true, 504: true,
	} {
		if showsOutage(status) != want {
			t.Errorf("the status %d: want %t", status, want)
		}
	}
}
