package declares

import (
	"cmp"
	"path"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/crontab"
)

// CronLines returns the lines that a resource puts into one of cron's tables. It leaves secrets unresolved.
func CronLines(res *drift.Resource, file string) crontab.Table {
	format, isTable := crontab.FormatOf(file)
	isSkipped := format == crontab.System && strings.Contains(path.Base(file), ".")
	if !isTable || isSkipped || Absent(res) {
		return nil
	}
	text := cmp.Or(res.Text("line"), res.Text("block"))
	if res.Content != nil && res.Content.Open != nil {
		content, err := res.Content.Open()
		if err != nil {
			return nil // the resource's own item reports that
		}
		text = string(content)
	}
	table, _ := crontab.Parse(text, format) // cron itself is asked about malformed lines
	return table
}
