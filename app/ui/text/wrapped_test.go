package text

import (
	"strings"
	"testing"
)

func TestWrappingKeepsWhatIsCopiedWhole(t *testing.T) {
	for _, whole := range []string{
		"gyrum cleanup --host web-1", "sudo gyrum apply --only a,b", "gyrum fleet plan --against . web-1",
		"systemctl restart nginx.service", "/etc/nginx/sites-enabled/a-long-name", "sha256:" + strings.Repeat("0", 64),
	} {
		sentence := "this is one of the sentences that a plan can have; run " + whole + ", and then go on with the rest"
		for width := 20; width < 100; width++ {
			for _, got := range []string{Style{Width: width}.Wrapped(sentence), strings.Join(wrap(sentence, width), "\n")} {
				if !strings.Contains(got, whole) || strings.Join(strings.Fields(got), " ") != sentence {
					t.Fatalf("at %d columns:\n%s", width, got)
				}
				for line := range strings.SplitSeq(got, "\n") {
					if len(line) > width && strings.TrimSpace(line) != whole+"," {
						t.Fatalf("%q exceeds %d columns", line, width)
					}
				}
			}
		}
	}
}
