package upgrade

// sixthCases continue the cases of testdata/write-0.6.0.sh, as fifthCases do for the release before.
var sixthCases = map[string]string{
	// Only pins.lock shows that the digest belongs to another URL.
	"pins": `gyrum pin --check --catalog catalog
		sed -i 's,127.0.0.1/app,127.0.0.1/other,' catalog/host-roles/site.yaml
		exits 1 gyrum pin --check --catalog catalog
		grep 'resolved from http://127.0.0.1/app.tar.gz' said`,
	// The catalog drops a file, which is pruned, and a running unit. Only declared-types makes the host ask for the module of that type.
	"declared": `systemctl start site-dropped
		trap 'systemctl stop site-dropped' EXIT
		sed -i '/pruned\|site-dropped/d' catalog/host-roles/site.yaml
		programs=/opt/declared
		exits 2 remote check web-1
		grep site-dropped.service said
		grep -w systemd_unit $programs/gyrum-*/verified
		gyrum apply --auto-confirm $at
		test ! -e pruned
		grep -x stays file`,
	// A check examines a service only while the record names it.
	"complaints": `systemctl enable --no-reload site-hindered
		trap 'systemctl disable --no-reload site-hindered' EXIT
		exits 2 gyrum check $at
		grep "site-hindered.service cannot run its program $PWD/program" said
		rm state/complaints.json
		exits 0 gyrum check $at
		if grep site-hindered said; then exit 1; fi`,
	// The files are newer than the container, so only the record shows that the project was brought up with them.
	"compose": `bin/stand-in start
		trap 'bin/stand-in stop' EXIT
		gyrum show $(basename state/runs/0*.json .json) -o json $at >check.now
		gyrum show last -o json $at >apply.now
		gyrum check $at
		rm state/projects.json
		exits 2 gyrum check $at
		grep 'changed since it was last brought up' said`,
	// The edit is repaired and the unit still fails. Neither is new to the scheduled check, which runs here without its unit.
	"alerts": `mkdir aside
		mv /etc/gyrum /etc/systemd/system/gyrum-schedule.* aside
		trap 'rm -rf /etc/gyrum; mv aside/gyrum /etc; mv aside/* /etc/systemd/system; systemctl reset-failed site-broken' EXIT
		cp units/* /etc/systemd/system
		touch /run/site-broken
		systemctl start site-broken
		until systemctl is-failed site-broken; do sleep 0.1; done
		since() { grep -o '"subject":"site-broken.service"[^}]*' state/ssh/schedule/problems.json | grep -o '"since":"[^"]*'; }
		stored=$(since)
		printf declared >file
		rm message
		gyrum serve-scheduled-check $PWD/state
		test "$(since)" = "$stored"
		sed -n '/^Ended:/,/^$/p' message | grep file:$PWD/file
		sed -n '/^Ongoing:/,/^$/p' message | grep site-broken.service`,
	// A bootstrap replaces a directory with files only if it has claimed that directory.
	"fetched": `cp /etc/default/gyrum default
		trap 'cp default /etc/default/gyrum' EXIT
		rm state/bootstrap/fetch.done file
		gyrum bootstrap --catalog $PWD/catalog.tar.gz --into $PWD/into --state-dir $PWD/state
		grep -x fetched file`,
}
