package drift_test

import (
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// FuzzText compares the shortcut for plain strings with a scan of all members.
func FuzzText(f *testing.F) {
	for _, declared := range []string{
		`{"id":"a","path":"/etc/a"}`, `{"path":"/etc/a"}`, `{"id":"a","path":""}`, `{"id":"a","path":"a\"b"}`, `{"id":"a","path":"a\\"}`,
		`{"id":"a","path":1}`, `{"a":{"id":"b","path":"inner"}}`, `{"a":[{"id":"b","path":"inner"}],"path":"outer"}`,
		`{"content":",\"path\":\"inner\"","path":"outer"}`,
	} {
		f.Add([]byte(declared))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		declared, err := canonical.Transform(raw)
		if err != nil {
			return
		}
		r := drift.Resource{Declared: declared}
		got, want := r.Text("path"), canonical.Members(declared).Text("path")
		if got != want {
			t.Errorf("the path of %s is %q, not %q", declared, want, got)
		}
	})
}
