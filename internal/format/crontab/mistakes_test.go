package crontab

import (
	"fmt"
	"strings"
	"testing"
)

func TestMistakes(t *testing.T) {
	const cut = "first %"
	for text, want := range map[string]string{
		"* * * * mon-sun a": "write 1-7", "* * * * Sat-Sun a": "write 6-7", "* 22-9 * * * a": "write 22-23,0-9", "0 1,5-3/2 * * * a": "5-3/2 matches no hour",
		"0 0 * nov-feb * a": "write 11-12,1-2", "0 0 30 feb * a": "never has", "0 0 */45 * * a": "only the first", "@daily a\r": "carriage return",
		"5-55/10 7-23 * jan-dec sun-sat a": "", "0 0 * * fri-7 a": "", "0 0 30 2 1 a": "", "0 0 29 2 * a": "", "@daily a # b\r": "",

		"*/60 * * * * a": "", "5-59/60 9-17 * * * a": "", "0 */24 * * * a": "", "0 0 1 */12 * a": "", "0 0 * * 1-5/7 a": "", "*/120 */2 * * * a": "",
		"*/90 * * * * a": "only the first", "*/120 * * * * a": "only the first", "*/300 */5 * * * a": "only the first", "0 */48 * * * a": "only the first",
		"0 0 */31 * * a": "only the first", "0-9/30 * * * * a": "only the first",

		"@daily touch /a-$(date +%F)": cut, "@daily a `date +%F`": cut, "@daily date +%F": cut, `@daily a "5% b"`: cut, "@daily a ${b%c}": cut,
		"@daily curl http://a/b%20c": cut, "@daily find -printf %p": cut, "@daily a --max 80% -v": cut, "@daily a b%": cut, "@daily a b%c >/dev/null": cut,
		`@daily a $(date +\%F)`: "", `@daily mail -s "It's $(date)" ann%Ann,%%it is late.%`: "", "@daily psql %select 2 > 1": "", "@daily a # 5% more": "",
		"@daily cat >/a%b": "",
	} {
		job := ParseLine(text, User)
		found := append(job.Mistakes(), job.IdleSteps()...)
		if len(found) != min(1, len(want)) || !strings.Contains(fmt.Sprint(found), want) {
			t.Errorf("%q: got %+v, want %q", text, found, want)
		}
	}
}

func FuzzMistakes(f *testing.F) {
	f.Add(`1-0/2 * 31 feb mon-sun a "$(b \' %c" # d`)
	f.Fuzz(func(t *testing.T, text string) {
		job := ParseLine(text, User)
		job.IdleSteps()
		job.Mistakes()
		escaped := Line{Kind: Job, Schedule: "@daily", Command: Escape(text) + ";"}
		if found := escaped.Mistakes(); len(found) > 0 {
			t.Errorf("%q: %+v", escaped.Command, found)
		}
	})
}
