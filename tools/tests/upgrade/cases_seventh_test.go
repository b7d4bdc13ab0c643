package upgrade

// seventhCases continue the cases of testdata/write-0.7.0.sh, as sixthCases do for the release before.
var seventhCases = map[string]string{
	// Only the stored owners show that one of two undeclared files belongs to this catalog.
	"owners": `gyrum history -o json $at >history.now
		sed -i '/owners.shop/d' catalog/host-roles/site.yaml
		gyrum apply --auto-confirm $at
		test ! -e shop
		grep -x made blog`,
	// The removal was taken back, so the next apply that succeeds repeats it.
	"returned": `gyrum history -o json $at >history.now
		systemctl start site-returned
		sed -i /site-successor/d catalog/host-roles/site.yaml
		gyrum apply --auto-confirm $at
		if systemctl is-active site-returned; then exit 1; fi
		test ! -e /etc/systemd/system/site-returned.service
		grep -x stays file`,
	// Only the journal names the image from before the patch.
	"images": `bin/stand-in start
		trap 'bin/stand-in stop' EXIT
		gyrum show last -o json $at >patch.now
		gyrum check $at
		gyrum undo last --auto-confirm $at
		grep "\"Image\": \"sha256:$(printf %064d 1)\"" containers/web
		gyrum check $at`,
}
