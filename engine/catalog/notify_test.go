package catalog_test

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// Security claim: After a scheduled check has ended, its service runs only the programs of notify.
// They must be declared files, and are not run if another user could have changed them.
func TestNotifyNamesADeclaredProgram(t *testing.T) {
	const (
		hourly  = "check_schedule: hourly\n"
		asks    = hourly + "notify: /opt/tell"
		program = `{type: file, path: /opt/tell, content: x, mode: "0755"}`
	)
	heartbeat := strings.Replace(program, "tell", "tell-heartbeat", 1)
	for _, test := range []struct{ ofCatalog, ofHost, resources, want string }{
		{asks, "", program, "[/opt/tell ]"},
		{asks, "", program + ", " + heartbeat, "[/opt/tell /opt/tell-heartbeat]"},
		{hourly, "notify: /opt/tell", program, "[/opt/tell ]"},
		{hourly, "", program, "[ ]"},
		{asks, "notify: never", "", "[ ]"},
		{asks, "check_schedule: never", "", "[ ]"},
		{asks, "", "", "no role of t declares"},
		{asks, "", "{type: file, path: /opt/tell, state: absent}", "no role of t declares"},
		{asks, "", "{type: file, path: /opt/tell, content: x}", "must be executable"},
		{asks, "", strings.Replace(program, "}", ", owner: daemon}", 1), "only root may change"},
		{asks, "", strings.Replace(program, "0755", "0775", 1), "only root may change"},
		{asks, "", program + ", " + strings.Replace(heartbeat, "0755", "0644", 1), "tell-heartbeat runs as root"},
		{"notify: /opt/tell", "", program, "check_schedule"},
		{hourly + "notify: tell", "", program, "absolute path"},
		{hourly + "notify: /opt/tell -v", "", program, "without spaces"},
		{hourly + "notify: /opt/../opt/tell", "", program, "absolute path"},
		{hourly + `notify: "/opt/tell\nUser=x"`, "", program, "absolute path"},
	} {
		c := openWithSchedule(t, test.ofCatalog, test.ofHost, test.resources)
		p, found := c.Host("t")
		got := fmt.Sprint(found)
		if validated := fmt.Sprint(c.Validate()); validated != got {
			t.Errorf("%+v: the catalog has %s, and the host %s", test, validated, got)
		}
		if p != nil {
			notify, heartbeat := p.AlertPrograms()
			got = fmt.Sprint([]string{notify, heartbeat})
			files, err := p.Alone(time.Now(), nil)
			if err != nil || strings.Contains(fmt.Sprintf("%s", files), "notify") {
				t.Errorf("%+v: the host's part is %q, %v", test, files, err)
			}
		}
		if !strings.Contains(got, test.want) {
			t.Errorf("%+v: %s", test, got)
		}
	}
}
