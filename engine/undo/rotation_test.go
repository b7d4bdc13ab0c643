package undo

import (
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
)

func writingItem(id, declared, observed string) drift.Item {
	typ, _, _ := strings.Cut(id, ":")
	return drift.Item{Resource: drift.ResourceRef{Type: typ, ID: id}, Declared: []byte(declared), Observed: []byte(observed), Action: drift.Action{Verb: drift.Write}}
}

func TestALostPasswordNamesTheFilesThatNeedIt(t *testing.T) {
	const ref, lost = `{"secret_ref":"age:secrets/db.age"}`, "postgres_role:app: the old password"
	const remedy = " fail; to return to the old password, restore secrets/db.age from git and apply instead"
	role := writingItem("postgres_role:app", `{"password":`+ref+`}`, `{"password":"differs"}`)
	file := writingItem("file:/a", `{"path":"/a","secrets":{"db":`+ref+`}}`, `{"kind":"file"}`)
	env := writingItem("env:/b", `{"path":"/b","vars":{"DB":`+ref+`}}`, `{"kind":"file"}`)
	whole := writingItem("file:/c", `{"content":{"secret_ref":"age:secrets/c.age"},"path":"/c"}`, `{"kind":"file"}`)
	other := writingItem("file:/d", `{"path":"/d","secrets":{"db":{"secret_ref":"age:secrets/db.age2"}}}`, `{"kind":"file"}`)
	created := writingItem("file:/a", string(file.Declared), `null`)
	sameRole := writingItem("postgres_role:app", string(role.Declared), `{"password":"match"}`)
	for name, c := range map[string]struct {
		items []drift.Item
		want  string
	}{
		"two files":         {[]drift.Item{role, env, file, whole, role}, "; after an undo, /a, /b will not match the account, and logins will" + remedy},
		"an encrypted file": {[]drift.Item{role, whole}, "; after an undo, /c may not match the account, and logins may" + remedy},
		"another secret":    {[]drift.Item{role, other}, ""},
		"a new file":        {[]drift.Item{role, created}, ""},
		"the same password": {[]drift.Item{sameRole, file}, ""},
	} {
		got := ExplainRotations([]string{lost}, c.items)
		if got[0] != lost+c.want {
			t.Errorf("%s: %s", name, got[0])
		}
	}
	got := ExplainRotations([]string{lost, "file /a: its content was not kept"}, []drift.Item{role, file})
	if got[0] != lost {
		t.Errorf("a file that is not restored: %s", got[0])
	}
}
