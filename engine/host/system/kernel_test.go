package system

import (
	"strings"
	"testing"
)

func TestInvalidFirewallQueriesRunNothing(t *testing.T) {
	for _, query := range []string{
		`{}`, `{"Kind":"other"}`, `{"Kind":"table"}`,
		`{"Kind":"table","Table":{"Family":"inet","Name":"a; list tables"}}`,
		`{"Kind":"table","Table":{"Family":"-v","Name":"a"}}`,
		`{"Kind":"table","Table":{"Family":"inet","Name":"a\n"}}`,
	} {
		var out strings.Builder
		if err := ServeFirewall(t.Context(), strings.NewReader(query), &out); err != nil || !strings.Contains(out.String(), "invalid firewall query") {
			t.Errorf("%s: %s, %v", query, &out, err)
		}
	}
}
