package upgrade

import "strings"

// eighthCases continue the cases of testdata/write-0.8.0.sh.
var eighthCases = map[string]string{
	// Only the record shows that the catalog has given the group, and this very password.
	"granted": `gyrum status $at >said || true
		grep 'membership in site of user:granted' said
		useradd -G site -p "$(cat hash)" granted
		exits 2 gyrum apply --auto-confirm $at
		grep 'password of user:granted' said
		grep 'membership in site of user:granted' said
		cp state/declared.json declared.now
		usermod -p "$(tr 0 1 <hash)" granted
		exits 2 gyrum check $at
		if grep 'password of' said; then exit 1; fi`,
	// Only the baseline shows that the edited file is as it was last declared.
	"dropped": `cp -a state copy
		cp -r catalog more
		echo "  - {type: file, path: $PWD/added, content: added}" >>more/host-roles/site.yaml
		gyrum apply --auto-confirm --catalog more --state-dir $PWD/copy
		cp -a state bare
		rm bare/baseline.json
		gyrum cleanup --auto-confirm --catalog catalog --state-dir $PWD/bare
		test -e edited
		gyrum cleanup --auto-confirm $at
		test ! -e edited`,
	// A second undo restores the directory only because the record of the first names the apply.
	"undoing": `useradd -s /bin/sh restored
		run=$(basename $(ls state/runs/*.jsonl | head -n 1) .jsonl)
		rm -r tree
		cp -a state bare
		sed -i 's/,"undoes":"[^"]*"//' bare/unconfirmed.json
		gyrum undo $run --auto-confirm --catalog catalog --state-dir $PWD/bare || true
		test ! -e tree/file
		gyrum undo $run --auto-confirm $at
		grep -x kept tree/file`,
	// The failure names its project, whose update the undo of another one has left.
	"projects": `bin/stand-in start
		trap 'bin/stand-in stop; rm -rf /root/.local/state/gyrum' EXIT
		rm -rf /root/.local/state/gyrum
		gyrum show last -o json $at >patch.now
		gyrum history -o json $at >history.now
		gyrum history $at | grep 'partly undone'
		exits 2 remote check web-1
		grep 'gyrum ssh undo web-1 --rollout .* --project blog' said
		remote undo web-1 --project blog --auto-confirm
		grep "sha256:$(printf %064d 1)" containers/blog
		grep "sha256:$(printf %064d 2)" containers/shop`,
}

// readSourceAndDefault follows an apply of the custom type. It checks that the integer default and
// the digest of the source in its type.json are still understood.
func readSourceAndDefault(f *fixture) {
	contains(f.t, f.read(f.newest("var/lib/gyrum/runs/*.jsonl")), `"copies":3`)

	const outdated = "not known to be built from the present source"
	said := f.gyrum(0, "lint --catalog srv/custom").all
	if strings.Contains(said, outdated) {
		f.t.Errorf("the source is unchanged: %s", said)
	}

	write(f.t, f.path("srv/custom/plugins/x_note/added.go"), "package note\n")
	contains(f.t, f.gyrum(1, "lint --catalog srv/custom").all, outdated)
}
