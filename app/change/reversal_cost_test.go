package change_test

import (
	"fmt"
	"testing"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/internal/drift"
)

// Half of the resources stay, because a search among those for each one that goes is the likely mistake.
func TestAPruneAndAnUndoAllocateLikeTheirApply(t *testing.T) {
	const count = 200
	const allowed = 1.6
	kinds := map[string]func(int) string{
		"files": func(i int) string { return changetest.File(fmt.Sprintf("/etc/%03d.conf", i), "value") },
		"lines": func(i int) string {
			const line = `- {type: line, path: /etc/%d.list, key: k%d, line: "k%[2]d 1", ` +
				`match: "^k%[2]d ", create: "0644"}`
			return fmt.Sprintf(line+"\n", i%10, i)
		},
	}

	store := changetest.Plugins(t)
	for name, resourceOf := range kinds {
		t.Run(name, func(t *testing.T) {
			var resources []string
			for i := range 2 * count {
				resources = append(resources, resourceOf(i))
			}

			b := newBench(t, store)
			change := func(resources []string) (run string) {
				b.declareWith("id: measured\n"+prunes, resources...)
				done := b.do(apply()).want(drift.ExitOK)
				if executed := len(done.Result.Executed.Items); executed != count {
					t.Fatalf("the apply has executed %d actions, want %d", executed, count)
				}
				return done.run()
			}
			change(resources[:count])

			applying := allocationsOf(func() { change(resources) })
			pruning := allocationsOf(func() { change(resources[:count]) })
			run := change(resources)
			undoing := allocationsOf(func() { b.do(undoOf(run)).want(drift.ExitOK) })

			report := t.Logf
			if float64(max(pruning, undoing)) > allowed*float64(applying) {
				report = t.Errorf
			}
			report("the apply allocates %d times, the prune %d, and the undo %d", applying, pruning, undoing)
		})
	}
}
