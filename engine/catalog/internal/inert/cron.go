package inert

import (
	"fmt"
	"slices"

	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/manifest/declares"
)

// jobs reports the mistakes in the cron jobs that a resource declares, each at its first line.
func (f *finder) jobs(d *manifest.Declared) {
	table := declares.CronLines(&d.Resource, d.Path)
	hasSeveral := len(table.Of(crontab.Job)) > 1
	var seen []crontab.Mistake
	for i, line := range table {
		report := func(rule string, mistakes []crontab.Mistake) {
			for _, m := range mistakes {
				if slices.Contains(seen, m) {
					continue
				}
				seen = append(seen, m)
				if hasSeveral {
					m.Message = fmt.Sprintf("in line %d, %s", i+1, m.Message)
				}
				f.warn(d, rule, m.Message, m.Hint).IsFact = m.IsCertain
			}
		}
		report(RuleStep, line.IdleSteps())
		report(RuleJob, line.Mistakes())
	}
}
