# Changes the checkout in the working directory so that "go install" accepts its modules, and prints their directories:
#   sh installable.sh MODULE-VERSION PROGRAM-VERSION
# The plugins must have been built. tools/goproxy embeds this script and runs it on old commits too, so it assumes little about the checkout.
set -eu
module_version=$1 program_version=$2
: "${GO:=go}"
unset GOWORK

sources=
[ ! -e packaging/sources ] || sources=$(packaging/sources)
modules=$(sed -n 's|^[[:space:]]*\./||p' go.work | grep -v -e '^tools$' -e '^examples/')

# Each module gets the versions of its dependencies that the workspace was tested with.
"$GO" work sync
for module in $modules; do
	for sibling in $modules; do
		if grep -q "gyrum.ai/$sibling v0.0.0" "$module/go.mod"; then
			"$GO" mod edit -require="gyrum.ai/$sibling@$module_version" "$module/go.mod"
		fi
		"$GO" mod edit -dropreplace="gyrum.ai/$sibling" "$module/go.mod"
	done
	[ ! -e LICENSE ] || cp LICENSE "$module"
done

# The programs embed only the packed copy of a module, in the commits that have one.
for file in plugins/dist/*.wasm; do
	[ ! -e "$file.delta" ] || rm "$file"
done

# go install passes no -ldflags.
for file in $(grep -ls '^var version = "' cmd/*/*.go bundle/gyrum-eval/*.go fleet/gyrum-link/*.go); do
	sed -e "s/^var version = \".*\"/var version = \"$program_version\"/" \
		-e "s/^var sourceSum string/var sourceSum = \"$sources\"/" "$file" >"$file.new"
	mv "$file.new" "$file"
done

echo "$modules"
