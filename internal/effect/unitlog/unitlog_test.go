package unitlog

import (
	"strings"
	"testing"
	"unicode/utf8"
)

const crashLoop = `{"__REALTIME_TIMESTAMP":"4","_PID":"9","MESSAGE":"starting again","_SYSTEMD_INVOCATION_ID":"b"}
{"__REALTIME_TIMESTAMP":"3","_PID":"1","MESSAGE":"Failed.","UNIT_RESULT":"exit-code","INVOCATION_ID":"a"}
{"__REALTIME_TIMESTAMP":"2","_PID":"8","MESSAGE":[27,91,51,49,109,98,97,100],"_SYSTEMD_INVOCATION_ID":"a"}
{"__REALTIME_TIMESTAMP":"1","_PID":"8","MESSAGE":"starting","_SYSTEMD_INVOCATION_ID":"a"}`

func TestMessages(t *testing.T) {
	for since, want := range map[int64]string{0: "starting\nbad|Failed.", 2: "bad|Failed.", 4: "starting again|", 5: "|"} {
		if own, manager := messages(crashLoop, since); own+"|"+manager != want {
			t.Errorf("since %d: got %q and %q, want %q", since, own, manager, want)
		}
	}
}

func TestALineWithoutAnInvocationBelongsToTheRunBeforeIt(t *testing.T) {
	const journal = `{"_PID":"9","MESSAGE":"of the next run"}
{"_PID":"1","MESSAGE":"Started.","INVOCATION_ID":"c"}
{"_PID":"8","MESSAGE":"later"}
{"_PID":"1","MESSAGE":"Failed.","UNIT_RESULT":"exit-code","INVOCATION_ID":"b"}
{"_PID":"8","MESSAGE":"late"}
{"_PID":"7","MESSAGE":"in time","_SYSTEMD_INVOCATION_ID":"b"}
{"_PID":"6","MESSAGE":"of an earlier run"}
{"_PID":"1","MESSAGE":"Started.","INVOCATION_ID":"a"}`

	own, _ := messages(journal, 0)
	if own != "in time\nlate\nlater" {
		t.Errorf("got %q", own)
	}
}

func TestExcerpt(t *testing.T) {
	long := strings.Repeat("x ", maxLength/2-2)
	for text, want := range map[string]string{
		"a\nb\n\na\nb":                    "a|b",
		"panic: nil\n1\n2\n3\n4\n5\n6":    "panic: nil|2|3|4|5|6",
		"old error\n1\n2\n3\n4\nfatal: x": "1|2|3|4|fatal: x",
		long + "hunter2":                  long + "***",
	} {
		if got := strings.Join(excerpt(text, strings.NewReplacer("hunter2", "***").Replace), "|"); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func FuzzJournal(f *testing.F) {
	f.Add(crashLoop)
	f.Fuzz(func(t *testing.T, journal string) {
		own, _ := messages(journal, 0)
		for i, line := range excerpt(own, nil) {
			if i > maxLines || !utf8.ValidString(line) || utf8.RuneCountInString(line) > maxLength {
				t.Errorf("line %d: %q", i, line)
			}
		}
	})
}
