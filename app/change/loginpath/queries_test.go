package loginpath

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/internal/util/tool/tooltest"
)

func TestOnlyAQueryWithoutAnAnswerIsAGap(t *testing.T) {
	var gaps Gaps
	ctx := gaps.Watch(t.Context())
	tooltest.Fake(t, "systemctl", "echo disabled; exit 1")
	askSystemd(ctx, "is-enabled", "a.service")
	observe(ctx, "no-such-program")
	observe(ctx, "false")
	if err := gaps.Err(); err != nil {
		t.Fatalf("a fact about the host is a gap: %v", err)
	}
	tooltest.Fake(t, "systemctl", tooltest.Dies)
	askSystemd(ctx, "is-enabled", "a.service")
	if gaps.Err() == nil {
		t.Error("a query without an answer is no gap")
	}
}

func TestAnIncompleteCopyOfTheFirewallDeletesNoTable(t *testing.T) {
	c := ParseConnection("192.0.2.1 1000 192.0.2.2 22")
	tooltest.Fake(t, "iptables-save", ":")
	tooltest.Fake(t, "nft", tooltest.Dies)
	copied := CopyKernelRules(t.Context(), c)

	tooltest.Fake(t, "nft", ":")
	tables, err := copied.Restore(t.Context(), c, Carrier{Rules: []string{"inet filter input, drop"}})
	if len(tables) > 0 || !strings.Contains(fmt.Sprint(err), "it was not copied before the change: nft was killed") {
		t.Errorf("restored %q: %v", tables, err)
	}
}
