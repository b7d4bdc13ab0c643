package fault

import (
	"testing"
	"time"

	"gyrum.ai/internal/util/tool"
)

func TestTheCodesOfAProgramsFailures(t *testing.T) {
	for want, q := range map[string]tool.Query{
		NotAvailable:     {Argv: []string{"no-such-program"}},
		PermissionDenied: {Argv: []string{"/etc/passwd"}},
		Failed:           {Argv: []string{"false"}},
		Invalid:          {Argv: []string{"echo", "long"}, Limit: 1},
		Timeout:          {Argv: []string{"sleep", "60"}, Timeout: time.Millisecond},
	} {
		_, err := q.Run(t.Context())
		if got := Of(err).Code; got != want {
			t.Errorf("%v has the code %s, want %s", err, got, want)
		}
	}
}
