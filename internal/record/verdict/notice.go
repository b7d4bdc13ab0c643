package verdict

import (
	"context"
	"fmt"
	"sync"

	"gyrum.ai/internal/util/words"
)

// watchNotices tells the user about long watches, once for units and once for containers.
type watchNotices struct {
	tell              func(notice string)
	units, containers sync.Once
}

type noticesKey struct{}

// AnnouncingWatches returns a context in which tell gets a sentence when a long watch begins. Any
// goroutine may call it.
func AnnouncingWatches(ctx context.Context, tell func(notice string)) context.Context {
	return context.WithValue(ctx, noticesKey{}, &watchNotices{tell: tell})
}

// AnnounceUnits announces the watch that AfterRestart demands of some units, if there are any.
func AnnounceUnits(ctx context.Context, names []string) {
	if n, ok := ctx.Value(noticesKey{}).(*watchNotices); ok && len(names) > 0 {
		n.units.Do(func() {
			const text = "watching that %s up for %.0f s; this ends sooner if a unit has health with http or tcp, " +
				"or reports readiness with Type=notify"
			n.tell(fmt.Sprintf(text, subjectOfStay(names, "unit"), AfterRestart.Proof().Seconds()))
		})
	}
}

// AnnounceContainers is like AnnounceUnits for started containers that only time can prove.
func AnnounceContainers(ctx context.Context, names []string) {
	if n, ok := ctx.Value(noticesKey{}).(*watchNotices); ok && len(names) > 0 {
		n.containers.Do(func() {
			const text = "watching that container %s up for %.0f s; this ends sooner if it has a health check " +
				"with a short interval"
			n.tell(fmt.Sprintf(text, subjectOfStay(names, "container"), AfterContainerStart.Proof().Seconds()))
		})
	}
}

// subjectOfStay returns "a stays" or "a and 2 other units stay".
func subjectOfStay(names []string, noun string) string {
	if len(names) == 1 {
		return names[0] + " stays"
	}
	return names[0] + " and " + words.Count(len(names)-1, "other "+noun) + " stay"
}
