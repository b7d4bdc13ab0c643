package text

import (
	"fmt"
	"strings"
	"time"

	"gyrum.ai/app/agent"
	"gyrum.ai/internal/util/words"
)

// Agent returns the state of an agent as text. process is 0 if it does not run.
func Agent(s *agent.State, process int, now time.Time) string {
	var b strings.Builder
	if process == 0 {
		b.WriteString("The agent is not running; systemctl start gyrum-agent starts it.\n")
	} else {
		fmt.Fprintf(&b, "The agent runs as process %d, started %s.\n", process, ago(now, s.StartedAt))
	}
	if s.Problem != "" {
		fmt.Fprintf(&b, "It cannot complete a full check: %s\n", Clean(s.Problem))
	}
	if !s.CheckedAt.IsZero() {
		fmt.Fprintf(&b, "It checked everything %s, because %s.", ago(now, s.CheckedAt), Clean(s.Why))
		if process != 0 {
			fmt.Fprintf(&b, " The next time is %s at the latest.", s.NextAt.Local().Format(time.TimeOnly))
		}
		b.WriteString("\n")
	}
	switch {
	case s.Stopped != "":
		fmt.Fprintf(&b, "It has stopped applying: %s.\nFind out who changes the host. If the changes are right, make them yourself: gyrum apply\nThen resume enforcement: systemctl reload gyrum-agent\n", Clean(s.Stopped))
	case len(s.Enforced) == 0:
		b.WriteString("It changes nothing, because the catalog lists no role of this host under enforce.\n")
	case s.Waits != "":
		fmt.Fprintf(&b, "It does not apply %s at present: %s.\n", Clean(strings.Join(s.Enforced, ", ")), Clean(s.Waits))
	default:
		fmt.Fprintf(&b, "It applies %s, and made %s within the last hour. The limit is %d.\n", Clean(strings.Join(s.Enforced, ", ")),
			words.Count(s.Changes(now), "change"), s.MaxChanges)
	}
	return b.String()
}
